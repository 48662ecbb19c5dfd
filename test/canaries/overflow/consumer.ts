/** Tells the meter seven drawn amounts. See meter.ts. */
import { defineRole, send } from '../../../src/authoring/actors/define.ts';
import { choose } from '../../../src/kernel/draws.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { meterProtocol } from './meter.ts';

type Context = { readonly meter: string; readonly place: number };

const amounts = 7;
/** Two consumers come to 1.9 · 10^9 together on the average, and 32 bits hold 2.1 · 10^9. */
const amountMax = 1 << 28;

export default defineRole({
  name: 'consumer',
  about: 'Uses amounts.',
  protocols: [meterProtocol],
  knows: ['meter'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ meter: nodesOf(input, 'meter')[0]!, place: 0 }),
    hear: () => ({}),
    tick: {
      everyMs: 400,
      act: ({ meter, place }, { dice }) => ({
        context: { place: place + 1 },
        commands:
          place < amounts
            ? [send(meter, { kind: 'AmountUsed', place, amount: choose(dice, 'amount', amountMax) })]
            : [],
      }),
    },
    // One tick more, so that the last amount arrives before the run is over.
    done: ({ place }) => place > amounts,
  }),
});
