/** Data leases as a protocol. Their rules are a part of the ledger, so validators observe their events. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { Property } from '../../../kernel/properties.ts';
import type { DataEvents } from './events.ts';
import { dataLeaseInvariants, honestOwnersKeepStake } from './invariants.ts';
import { dataLeaseGoals } from './liveness.ts';

/** With the type of the event's data. */
const sometimes = sometimesObserved as <Kind extends keyof DataEvents>(
  name: string,
  kind: Kind,
  holds?: (data: DataEvents[Kind]) => boolean,
) => Property<null>;

/** The phrases that say that a data lease was cut short. */
export const leaseFailures = [
  sometimes('a data lease was refused', 'data-lease-ended', ({ status }) => status === 'refused'),
  sometimes('a data lease was stopped', 'data-lease-ended', ({ status }) => status === 'stopped'),
  sometimes('a data lease was cancelled', 'data-lease-ended', ({ status }) => status === 'cancelled'),
  sometimes('a data lease expired', 'data-lease-ended', ({ status }) => status === 'expired'),
  sometimes('an owner was convicted', 'data-dispute-resolved', ({ verdict }) => verdict === 'withheld'),
];

export const dataLeasesProtocol = defineProtocol({
  name: 'data-leases',
  about: 'Requesters pay owners, round by round, for private training on data that stays with its owner.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any: every state of a lease has a deadline',
    byzantine:
      'any requesters, and under rules 4 owners that withhold files; owners are trusted to train as they state',
    liars: ['requester', 'owner'],
  },
  messages: [],
  records: { 'data-round-relayed': 'an auditor gave the files of a disputed round to its requester' },
  invariants: dataLeaseInvariants,
  phrases: [
    ...dataLeaseGoals,
    sometimes('a data lease was settled', 'data-lease-ended', ({ status }) => status === 'settled'),
    ...leaseFailures,
    sometimes('a disputed round was available', 'data-dispute-resolved', ({ verdict }) => verdict === 'available'),
    honestOwnersKeepStake,
  ],
  measures: [],
});
