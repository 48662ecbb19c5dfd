/**
 * Lost update: two adders read the same total, and the second one writes over what the first one wrote.
 *
 * A till compares what a writer has seen with what there is (compare and set). With the bug, it does not look.
 */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, sometimes, switchOf } from '../stage.ts';

const noneLost = always(
  'no addition is lost',
  ['till-written'],
  () => ({ additions: 0 }),
  (state, observation) => {
    const total = Number(observation.data['total']);
    state.additions += 1;
    if (total === state.additions) return satisfied;
    return violated(
      `${state.additions} additions were accepted and the total is ${total}`,
      factOf(observation, `the till holds ${total}`),
    );
  },
);

export const tillProtocol = defineProtocol({
  name: 'till',
  about: 'Adders read a total and write it back one higher.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of adders', byzantine: 'none' },
  messages: [
    defineMessage('TotalAsked', { attempt: CountSchema }, ['attempt']),
    defineMessage('TotalTold', { attempt: CountSchema, total: CountSchema }, ['attempt']),
    defineMessage('TotalWritten', { attempt: CountSchema, seen: CountSchema, total: CountSchema }, ['attempt']),
    defineMessage('WriteAnswered', { attempt: CountSchema, accepted: CountSchema }, ['attempt']),
  ],
  records: {
    'till-written': 'the till took a new total',
    'write-refused': 'the till refused a total that was made of an old one',
  },
  section: switchOf('till', 'A till that several write to.'),
  invariants: [noneLost],
  phrases: [sometimes('a write was refused', 'write-refused'), sometimes('a total was written', 'till-written')],
  measures: [],
});

type Context = { readonly planted: boolean; readonly total: number };

export default defineRole({
  name: 'till',
  about: 'Holds the total.',
  protocols: [tillProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: isPlanted(input, 'till'), total: 0 }),
    hear({ planted, total }, { type, from, message }) {
      if (type === 'TotalAsked') {
        return { commands: [send(from, { kind: 'TotalTold', attempt: message['attempt']!, total })] };
      }
      if (type !== 'TotalWritten') return {};
      const accepted = planted || message['seen'] === total;
      const answer = send(from, { kind: 'WriteAnswered', attempt: message['attempt']!, accepted: accepted ? 1 : 0 });
      if (!accepted) return { commands: [observe('write-refused', {}), answer] };
      return {
        context: { total: message['total']! },
        commands: [observe('till-written', { total: message['total']! }), answer],
      };
    },
  }),
});
