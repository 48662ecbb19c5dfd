/** How requesters date their consents, and how providers and owners read dates, on clocks that may differ. */
import type { Micros } from '../../../kernel/time.ts';
import { timestampOf } from '../../personal-data/documents.ts';

/**
 * A requester's consent is valid from a day before it is made, because a provider's clock may be behind, as one in a
 * wrong time zone is. This allows no earlier use: no job is offered before the ledger has its consent.
 */
const backdatingUs: Micros = 86_400_000_000;

/** The start of a consent that is made at `atUs`. None starts before time 0, at which simulated clocks begin. */
export const consentStartOf = (atUs: Micros): string => timestampOf(Math.max(0, atUs - backdatingUs));

/** The time at which a party checks a consent. The day before time 0 counts as 0, since no consent covers it. */
export const timeOfUse = (atUs: Micros): string => timestampOf(atUs < -backdatingUs ? atUs : Math.max(0, atUs));
