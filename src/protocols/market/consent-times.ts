/** How requesters date their consents and providers read those dates, on clocks that may differ. */
import type { Micros } from '../../kernel/time.ts';
import { timestampOf } from '../personal-data/documents.ts';

/** A consent is valid from an hour before it is made, because a provider's clock may be behind. */
const skewUs = 3_600_000_000;

/** The start of a consent that is made at `atUs`. None starts before time 0, at which simulated clocks begin. */
export const consentStartOf = (atUs: Micros): string => timestampOf(Math.max(0, atUs - skewUs));

/** The time at which a party checks a consent. The hour before time 0 counts as 0, since no consent covers it. */
export const timeOfUse = (atUs: Micros): string => timestampOf(atUs < -skewUs ? atUs : Math.max(0, atUs));
