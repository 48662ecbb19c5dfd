/**
 * Order dependence: summers add what they hear in the order in which they hear it, and floating-point
 * numbers come to another sum in another order.
 *
 * A summer adds in the order of ids when it has everything. With the bug, it adds at once.
 */
import * as Schema from 'effect/Schema';
import { defineRole, observe } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { compareText } from '../../../src/kernel/ids.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, nodesOf, sometimes, switchOf } from '../stage.ts';

const sameSum = always(
  'all summers come to the same sum',
  ['sum-told'],
  () => ({ sums: [] as number[] }),
  (state, observation) => {
    const sum = Number(observation.data['sum']);
    state.sums.push(sum);
    if (Object.is(state.sums[0], sum)) return satisfied;
    const words = `the sums ${state.sums[0]} and ${sum} are of the same numbers`;
    return violated(words, factOf(observation, `${observation.node} came to ${sum}`));
  },
);

export const sumProtocol = defineProtocol({
  name: 'sums',
  about: 'Sources tell numbers to summers.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'none', byzantine: 'none' },
  messages: [defineMessage('NumberTold', { place: CountSchema, number: Schema.Finite }, ['place'])],
  records: { 'sum-told': 'a summer has heard every source' },
  section: switchOf('sums', 'Sums of the same numbers.'),
  invariants: [sameSum],
  phrases: [sometimes('a sum was told', 'sum-told')],
  measures: [],
});

/** Numbers that each source tells. */
export const numbersOfSource = 4;

type Context = {
  readonly planted: boolean;
  readonly expected: number;
  readonly numbers: Readonly<Record<string, number>>;
};

export default defineRole({
  name: 'summer',
  about: 'Adds numbers.',
  protocols: [sumProtocol],
  knows: ['source'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({
      planted: isPlanted(input, 'sums'),
      expected: nodesOf(input, 'source').length * numbersOfSource,
      numbers: {},
    }),
    hear({ planted, expected, numbers }, { type, from, message }) {
      if (type !== 'NumberTold') return {};
      const all = { ...numbers, [`${from} ${message['place']!}`]: message['number']! };
      if (Object.keys(all).length < expected) return { context: { numbers: all } };
      const names = planted ? Object.keys(all) : Object.keys(all).sort(compareText);
      return {
        context: { numbers: all },
        commands: [observe('sum-told', { sum: names.reduce((sum, name) => sum + all[name]!, 0) })],
      };
    },
    done: ({ expected, numbers }) => Object.keys(numbers).length === expected,
  }),
});
