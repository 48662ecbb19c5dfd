/**
 * The state of a requester. A scenario's job follows from its number, so its data and first model need not be saved.
 */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Prices, Sponsor } from '../../../protocols/market/entries.ts';
import type { RequesterOptions } from '../../../protocols/market/exchange/options.ts';
import { makeJobTask, type MadeJob } from '../../../protocols/market/exchange/tasks.ts';
import { pickWitnessLimit } from '../../../protocols/market/work-proof/referee.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { bundleLabel } from '../party/exchange.ts';
import { ensureComputedIn, putItem, stateLabel } from '../party/folders.ts';
import type { PartyState } from '../party/state.ts';
import type { Posts } from './posts.ts';

export type RequesterState = PartyState &
  Posts & {
    readonly options: RequesterOptions;
    /** This requester's place among all requesters, and how many there are. */
    readonly index: number;
    readonly requesters: number;
    /** For each of the scenario's jobs, the height from which it is posted. */
    readonly arrivals: readonly number[];
    /** The requester's entry and the market's prices, each with the height of its proof; null before the first. */
    readonly sponsor: Sponsor | null;
    readonly sponsorAt: number;
    readonly prices: Prices | null;
    readonly pricesAt: number;
    /** The proved status of consents, by hash: of the next job, of the owner's posts, and of jobs that are stopping. */
    readonly consents: {
      readonly [hash: Digest]: { readonly standing: 'unknown' | 'granted' | 'revoked'; readonly at: number };
    };
    readonly isFinished: boolean;
  };

export const numberLabel = 'number';

export const jobNumberIn = ({ folders }: RequesterState, id: Digest): number | undefined =>
  folders[id]?.items[numberLabel]?.value as number | undefined;

/** Whether the node's owner posted a job with `market.post`. The other jobs are the scenario's. */
export const isOwnersJob = (state: RequesterState, id: Digest): boolean =>
  (jobNumberIn(state, id) ?? -1) >= state.arrivals.length;

/** Computes a scenario's job, and then puts its bundle and its first model into the folder. */
export function ensureScenarioJob(
  step: ChainStep,
  own: Own<RequesterState>,
  id: Digest,
  number: number,
): MadeJob | undefined {
  const {
    options: { seed, batch, hidden, rate, train },
    workload: { kind, steps, stepGas },
    index,
    requesters,
    parameters,
  } = own.state;
  const recipe = { kind, steps, stepGas, batch, hidden, rate, train, seed: seed + number * requesters + index };
  const job = ensureComputedIn(step, own, { job: id, label: 'made', era: 0 }, makeJobTask, {
    ...recipe,
    ...pickWitnessLimit(parameters),
  });
  if (job === undefined) return undefined;
  putItem(own, id, bundleLabel, 0, job.bundle);
  putItem(own, id, stateLabel(job.state.blob), 0, job.state);
  return job;
}
