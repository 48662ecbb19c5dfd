/**
 * The market as a protocol. Its rules are a part of the ledger, so validators observe its events and its participants
 * judge them.
 */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { Property } from '../../kernel/properties.ts';
import type { MarketEvents } from './events.ts';
import { marketInvariants } from './invariants.ts';

/** With the type of the event's data. */
const sometimes = sometimesObserved as <Kind extends keyof MarketEvents>(
  name: string,
  kind: Kind,
  holds?: (data: MarketEvents[Kind]) => boolean,
) => Property<null>;

/** The phrases that say that a job delivered nothing. */
export const jobFailures = [
  sometimes('a job expired', 'job-closed', ({ status }) => status === 'expired'),
  sometimes('a job was cancelled', 'job-closed', ({ status }) => status === 'cancelled'),
  sometimes('a job failed', 'job-closed', ({ status }) => status === 'failed'),
];

const phrases = [
  sometimes('a job was settled', 'job-closed', ({ status }) => status === 'settled'),
  ...jobFailures,
  sometimes('a job passed to another lease', 'lease-begun', ({ lease }) => lease > 1),
  sometimes('a lease was paid', 'lease-ended', ({ outcome }) => outcome === 'paid'),
  sometimes('a worker fell silent', 'lease-ended', ({ outcome }) => outcome === 'silent' || outcome === 'unrevealed'),
  sometimes('a worker was refuted', 'lease-ended', ({ outcome }) => outcome === 'refuted'),
  sometimes('a job went back after a conviction', 'job-rewound'),
  sometimes('a lease was audited', 'challenge-drawn', ({ cause }) => cause !== null),
  sometimes('a secret of the beacon was withheld', 'beacon-closed', ({ withheld }) => withheld.length > 0),
  sometimes('an error was planted', 'trial-ended', ({ plant }) => plant !== null),
  sometimes('the referee ran a step', 'step-refereed'),
  sometimes('a challenger lost its dispute', 'dispute-resolved', ({ challenger, winner }) => winner !== challenger),
  sometimes(
    'an auditor was slashed for a false attestation',
    'market-charged',
    (data) => data.for === 'falseAttestation',
  ),
  sometimes('the base fee moved', 'base-fee-moved'),
  sometimes('a consent was cancelled', 'consent-cancelled'),
];

export const marketProtocol = defineProtocol({
  name: 'market',
  about: 'Sponsors pay workers for training steps, which auditors sample and the ledger referees.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any: every state of a job has a deadline',
    byzantine: 'any sponsors and workers; auditors up to `assumedColludingBps` of their stake',
    liars: ['requester', 'provider', 'auditor'],
  },
  messages: [],
  records: {},
  invariants: marketInvariants,
  phrases,
  measures: [],
});
