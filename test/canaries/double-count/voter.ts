/** Casts eight ballots, one after another, each until it is taken. See box.ts. */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { ballotProtocol } from './box.ts';

type Context = { readonly box: string; readonly ballot: number; readonly attempt: number };

const ballots = 8;

export default defineRole({
  name: 'voter',
  about: 'Casts ballots until they are taken.',
  protocols: [ballotProtocol],
  knows: ['ballot-box'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ box: nodesOf(input, 'ballot-box')[0]!, ballot: 1, attempt: 0 }),
    hear: ({ ballot }, { type, message }) =>
      type === 'BallotTaken' && message['ballot'] === ballot ? { context: { ballot: ballot + 1, attempt: 0 } } : {},
    tick: {
      everyMs: 500,
      act({ box, ballot, attempt }) {
        const repeated = attempt === 0 ? [] : [observe('ballot-repeated', { ballot })];
        return {
          context: { attempt: attempt + 1 },
          commands: [...repeated, send(box, { kind: 'BallotCast', ballot, attempt })],
        };
      },
    },
    done: ({ ballot }) => ballot > ballots,
  }),
});
