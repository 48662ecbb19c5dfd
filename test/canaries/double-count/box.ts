/**
 * Double count: a voter whose answer is late sends its ballot again, and the box counts it twice.
 *
 * A box remembers which ballots it has. With the bug, it counts every ballot that arrives.
 */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, sometimes, switchOf } from '../stage.ts';

const countedOnce = always(
  'a ballot is counted once',
  ['ballot-counted'],
  () => ({ counted: {} as Record<string, number> }),
  (state, observation) => {
    const { voter, ballot } = observation.data as { voter: string; ballot: number };
    const name = `ballot ${ballot} of ${voter}`;
    if (state.counted[name] === undefined) {
      state.counted[name] = observation.sequence;
      return satisfied;
    }
    return violated(
      `${name} was counted twice`,
      factOf(observation, `${name} was counted after event ${state.counted[name]} already`),
    );
  },
);

export const ballotProtocol = defineProtocol({
  name: 'ballots',
  about: 'Voters put ballots into a box and repeat those that get no answer.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of voters', byzantine: 'none' },
  messages: [
    defineMessage('BallotCast', { ballot: CountSchema, attempt: CountSchema }, ['ballot', 'attempt']),
    defineMessage('BallotTaken', { ballot: CountSchema }, ['ballot']),
  ],
  records: { 'ballot-counted': 'the box counted a ballot', 'ballot-repeated': 'a voter cast a ballot again' },
  section: switchOf('ballots', 'A box of ballots.'),
  invariants: [countedOnce],
  phrases: [sometimes('a ballot was repeated', 'ballot-repeated')],
  measures: [],
});

type Context = { readonly planted: boolean; readonly taken: readonly string[] };

export default defineRole({
  name: 'ballot-box',
  about: 'Counts ballots.',
  protocols: [ballotProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: isPlanted(input, 'ballots'), taken: [] }),
    hear({ planted, taken }, { type, from, message }) {
      if (type !== 'BallotCast') return {};
      const ballot = message['ballot']!;
      const name = `${from} ${ballot}`;
      const answer = send(from, { kind: 'BallotTaken', ballot });
      if (!planted && taken.includes(name)) return { commands: [answer] };
      return {
        context: { taken: [...taken, name] },
        commands: [observe('ballot-counted', { voter: from, ballot }), answer],
      };
    },
  }),
});
