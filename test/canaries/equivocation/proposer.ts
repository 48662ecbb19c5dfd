/** Proposes a drawn value a round, six times. See acceptor.ts. */
import { defineRole, send } from '../../../src/authoring/actors/define.ts';
import { choose } from '../../../src/kernel/draws.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { proposalProtocol } from './acceptor.ts';

type Context = { readonly acceptors: readonly NodeId[]; readonly round: number };

const rounds = 6;

export default defineRole({
  name: 'proposer',
  about: 'Proposes values.',
  protocols: [proposalProtocol],
  knows: ['acceptor'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ acceptors: nodesOf(input, 'acceptor'), round: 0 }),
    hear: () => ({}),
    tick: {
      everyMs: 1_000,
      act({ acceptors, round }, { dice }) {
        if (round === rounds) return { context: { round: round + 1 } };
        const value = choose(dice, 'value', 3);
        return {
          context: { round: round + 1 },
          commands: acceptors.map((node) => send(node, { kind: 'ValueProposed', round: round + 1, value })),
        };
      },
    },
    done: ({ round }) => round > rounds,
  }),
});
