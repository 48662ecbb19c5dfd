/**
 * The candidate calls of the market's model. The model checker tries all of them, and the hunt for the seeded bugs draws
 * from them at random. The market's rules decide which of them succeed.
 */
import { memoizeByText } from '../../../../authoring/protocols/remembered.ts';
import { digestOf } from '../../../../protocols/chain/ledger/blocks.ts';
import type { Digest } from '../../../../protocols/chain/simplex/votes.ts';
import { commitmentTo } from '../../../../protocols/market/audits/beacon.ts';
import type { Call, CallOf } from '../../../../protocols/market/calls.ts';
import type { Dispute, Lease, MarketJob } from '../../../../protocols/market/entries.ts';
import { firstHalfOf, nextPartOf, revealOf } from '../../../../protocols/market/jobs/duties.ts';
import { witnessOf } from '../../../../protocols/market/work-proof/referee.ts';
import { grantConsent } from '../../../../protocols/personal-data/consent.ts';
import { committedIn, modelOf, terms, trainingsOf, work } from './work.ts';

/** A call that a party may try, with its description. It is dishonest if an honest worker would not send its contents. */
export type CandidateCall = { readonly call: Call; readonly words: string; readonly isDishonest: boolean };

const candidate = (call: Call, detail = '', isDishonest = false): CandidateCall => ({
  call,
  words: `${call.type} ${detail}`.trim(),
  isDishonest,
});

const witnessOfText = memoizeByText(1_024, (text) =>
  witnessOf(work, modelOf(text.slice(0, 64)), Number(text.slice(64))),
);

function listDisputeMoves(
  entry: MarketJob,
  lease: Lease,
  { range, subject }: Dispute,
  segments: number,
): CandidateCall[] {
  const turn = { job: entry.id, move: entry.move };
  const half = range.first + firstHalfOf(range).steps - lease.first;
  const middles = new Set(trainingsOf(lease, segments).map(({ digests }) => digests[half]!));
  const bytes = subject === 'delivery' ? modelOf(range.after) : witnessOfText(`${range.before}${range.first}`);
  return [
    ...Array.from(middles, (middle, place) =>
      candidate({ type: 'split', ...turn, middle }, place > 0 ? 'falsely' : 'truly', place > 0),
    ),
    ...(['first', 'second'] as const).map((chosen) =>
      candidate({ type: 'choose', ...turn, half: chosen }, `the ${chosen} half`),
    ),
    candidate(nextPartOf(entry, bytes), 'truly'),
    candidate(nextPartOf(entry, bytes.subarray(1)), 'falsely', true),
  ];
}

/** Lists every kind of call that names a job, with honest and dishonest contents, whatever the sender and the state. */
export function callsAbout(entry: MarketJob, segments: number): CandidateCall[] {
  const { id: job, offers: offer, lease, dispute } = entry;
  const leaseFields = { job, lease: entry.leases };
  const calls = [
    candidate({ type: 'fund', job, baseFeeMax: 1_000 }),
    candidate({ type: 'cancel', job }),
    candidate({ type: 'claim', job }),
    candidate({ type: 'accept', job, offer }),
    candidate({ type: 'decline', job, offer }),
    candidate({ type: 'approve', ...leaseFields }),
    ...(['sound', 'unavailable'] as const).map((finding) =>
      candidate({ type: 'attest', ...leaseFields, finding }, finding),
    ),
    ...([0, 'lease', 'delivery'] as const).map((about) =>
      candidate({ type: 'dispute', ...leaseFields, about }, about === 0 ? 'segment' : about),
    ),
  ];
  if (lease === null) return calls;
  for (const { root, skipped } of trainingsOf(lease, segments)) {
    calls.push(
      candidate(
        { type: 'commit', ...leaseFields, root },
        skipped === null ? 'truly' : `without step ${skipped}`,
        skipped !== null,
      ),
    );
  }
  if (lease.challenge !== null) calls.push(candidate(revealOf(job, lease, committedIn(lease, segments)!.checkpoints)));
  return dispute === null ? calls : [...calls, ...listDisputeMoves(entry, lease, dispute, segments)];
}

const secretOfText = memoizeByText(1_024, (text) => {
  const secret = digestOf('example-secret', text);
  return { secret, commitment: commitmentTo(text.slice(0, 64), secret) };
});

/**
 * The secret behind an auditor's commitment of this number. It is public: no participant here tries to foresee the
 * beacon.
 */
export const secretOf = (account: string, number: number): { secret: Digest; commitment: Digest } =>
  secretOfText(`${account}${number}`);

/** The call that reveals an account's secret for a round of the beacon, and commits to its next secret. */
export const beaconCall = (account: string, commitments: number, round: number): CallOf<'beacon'> => ({
  type: 'beacon',
  round,
  secret: secretOf(account, commitments).secret,
  next: secretOf(account, commitments + 1).commitment,
});

const manifestOfText = memoizeByText(1_024, (text) =>
  grantConsent({
    subject: text.slice(0, 64),
    dataProduct: `rows-${text.slice(64)}`,
    purpose: 'training',
    retention: { from: '1970-01-01T00:00:00Z', until: '2100-01-01T00:00:00Z' },
  }),
);

/** A sponsor that owns its data grants its consent of this number to itself. */
export const consentCall = (sponsor: string, number: number, until: number): CallOf<'grant-consent'> => ({
  type: 'grant-consent',
  manifest: manifestOfText(`${sponsor}${number}`),
  data: terms.data,
  sponsor,
  until,
});
