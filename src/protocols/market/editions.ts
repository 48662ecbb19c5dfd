/**
 * What each edition changes in the market. A scenario's *edition* selects its defaults and behaviours, so that earlier
 * runs stay reproducible (kernel/editions.ts).
 */
import { defineBehaviours } from '../../kernel/editions.ts';

/** The behaviours of the market. */
export const { behaviours, isEnabled } = defineBehaviours({
  requestersStateResults: {
    since: 5,
    about:
      'Requesters have `result: full` and `tuning: scaled`: a job states its result, and ' +
      '[its rate grows with its providers](../systems/market/jobs.md#defaults).',
  },
  ownersCountPersons: {
    since: 5,
    about:
      'Owners have `result: full` and `counts: persons`: a product publishes its number of persons, and ' +
      '[a leased model is scored](../systems/market/data-leases.md#scoring-the-model).',
  },
  providersMatchOne: {
    since: 6,
    about:
      'Requesters have `tuning: matched`: a job on several providers ' +
      '[learns as it does on one](../systems/market/jobs.md#defaults), at a higher price.',
  },
});
