/** Tells four drawn numbers to every summer. See summer.ts. */
import { defineRole, send } from '../../../src/authoring/actors/define.ts';
import { uniform } from '../../../src/kernel/draws.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { numbersOfSource, sumProtocol } from './summer.ts';

type Context = { readonly summers: readonly NodeId[]; readonly place: number };

export default defineRole({
  name: 'source',
  about: 'Tells numbers.',
  protocols: [sumProtocol],
  knows: ['summer'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ summers: nodesOf(input, 'summer'), place: 0 }),
    hear: () => ({}),
    tick: {
      everyMs: 500,
      act({ summers, place }, { dice }) {
        if (place >= numbersOfSource) return { context: { place: place + 1 } };
        const number = uniform(dice, 'number') * 1_000;
        return {
          context: { place: place + 1 },
          commands: summers.map((node) => send(node, { kind: 'NumberTold', place, number })),
        };
      },
    },
    // A node that exits loses its messages in flight, so it stays until the last number has arrived.
    done: ({ place }) => place > numbersOfSource + 4,
  }),
});
