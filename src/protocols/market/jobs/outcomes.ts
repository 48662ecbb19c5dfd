/**
 * Under version 2 of the rules the end of a job outlasts its entry, so that its model can be proved long afterwards.
 */
import type { Key } from '../../chain/ledger/entries.ts';
import { stateLimits } from '../../chain/ledger/state-tree.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books } from '../books.ts';
import type { EndStatus, MarketJob } from '../entries.ts';
import { hasRules2 } from '../parameters.ts';

export type Outcome = Pick<MarketJob, 'sponsor' | 'done' | 'steps' | 'artifact' | 'reward' | 'spent'> & {
  readonly status: EndStatus;
  readonly reason: string;
  readonly endedAt: number;
};

export const outcomesPerSponsorMax = 128;
const outcomeBytesMax = 1_024;

export const outcomeKey = (job: Digest): Key<Outcome> => `market/outcome/${job}`;
/** The jobs of a sponsor that have an outcome, oldest first. */
const endedKey = (sponsor: string): Key<readonly Digest[]> => `market/ended/${sponsor}`;

/** A draft costs only its fee, so it leaves nothing. Nor does a job that ends in a full state. */
export function keepOutcome(books: Books, job: MarketJob, status: EndStatus, reason: string): void {
  const { draft, parameters, height: endedAt } = books;
  if (!hasRules2(parameters) || job.status === 'draft' || draft.bytes + outcomeBytesMax > stateLimits.entries) return;
  const { id, sponsor, done, steps, artifact, reward, spent } = job;
  const ended = [...books.list(endedKey(sponsor)), id];
  for (const old of ended.slice(0, -outcomesPerSponsorMax)) draft.set(outcomeKey(old), null);
  draft.set(endedKey(sponsor), ended.slice(-outcomesPerSponsorMax));
  draft.set(outcomeKey(id), { sponsor, status, reason, done, steps, artifact, reward, spent, endedAt });
}
