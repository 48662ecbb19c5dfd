/** Keeps the privacy budget of one person on its disk, and trains on that person's rows while the budget lasts. */
import { defineRole, observe, save, type Effects, type IssuedCommand } from '../../../src/authoring/actors/define.ts';
import { primitivesPure } from '../../../src/crypto/primitives-pure.ts';
import { budgetOf, isWithin, withCharge, type Budget } from '../../../src/protocols/personal-data/budget.ts';
import { chartOf } from '../stage.ts';
import { partsWith } from './plants.ts';
import { knownFaultsProtocol, optionsOf } from './protocol.ts';

/** `budget` is null if its record is unusable. */
type Context = { readonly planted: string; readonly budget: Budget | null };

const charge = { samplingRate: 1, noiseMultiplier: 10, steps: 1 };
/** It pays for seven charges. */
const first = budgetOf(primitivesPure, { owner: 'person', limit: { epsilon: 1, delta: 1e-5 }, charges: [] });

/** A charge is on the disk before the rows are used. */
function nextCharge(budget: Budget | null, observed: IssuedCommand): Effects<Context> {
  const charges = withCharge(budget?.charges ?? [], charge);
  if (budget === null || !isWithin(charges, budget.limit)) return { commands: [observed] };
  const charged = budgetOf(primitivesPure, { owner: budget.owner, limit: budget.limit, charges });
  return { context: { budget: charged }, commands: [observed, save('budget', charged)] };
}

export default defineRole({
  name: 'keeper',
  about: 'Charges a privacy budget.',
  protocols: [knownFaultsProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: optionsOf(input).planted, budget: null }),
    hear({ planted, budget }, { type, records, damaged }) {
      if (type === 'saved') return nextCharge(budget, observe('rows-used', { charge, limit: first.limit }));
      if (type !== 'restored') return {};
      const record = damaged.includes('budget') ? null : (records['budget'] ?? first);
      return nextCharge(partsWith(planted).budgetIn(record, first), observe('part-tried', {}));
    },
  }),
});
