/**
 * The *sides* of the market, which are the kinds of participant: sponsor, worker and auditor. Every run loads them with
 * the market's report, so this file imports nothing.
 */

/** What a participant can be, in the order of reports. */
export const sides = ['sponsor', 'worker', 'auditor'] as const;
export type Side = (typeof sides)[number];

/** The role whose nodes are the participants of a side. */
export const roleOfSide = { sponsor: 'requester', worker: 'provider', auditor: 'auditor' } as const;
