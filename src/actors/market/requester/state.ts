/** The state of a requester. A job of the scenario follows from its number, so it can make the same bytes again. */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Prices, Sponsor } from '../../../protocols/market/entries.ts';
import type { RequesterOptions } from '../../../protocols/market/exchange/options.ts';
import { makeJobTask, type MadeJob } from '../../../protocols/market/exchange/tasks.ts';
import type { Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { bundleLabel } from '../party/exchange.ts';
import { madeIn, putItem, stateLabel } from '../party/folders.ts';
import type { Party } from '../party/state.ts';
import type { Posts } from './posts.ts';

export type State = Party &
  Posts & {
    readonly options: RequesterOptions;
    /** Its place among the requesters, and their number. */
    readonly index: number;
    readonly requesters: number;
    /** The height from which it posts each of its jobs. */
    readonly arrivals: readonly number[];
    /** Null until a proof shows them, at these heights. */
    readonly sponsor: Sponsor | null;
    readonly sponsorAt: number;
    readonly prices: Prices | null;
    readonly pricesAt: number;
    /** The consents of its next job and, once it revokes, of its open ones. */
    readonly consents: {
      readonly [hash: Digest]: { readonly standing: 'unknown' | 'granted' | 'revoked'; readonly at: number };
    };
    readonly isFinished: boolean;
  };

export const numberLabel = 'number';

export const numberIn = ({ folders }: State, id: Digest): number | undefined =>
  folders[id]?.items[numberLabel]?.value as number | undefined;

/** Whether a job came by `market.post`. */
export const isOwners = (state: State, id: Digest): boolean => (numberIn(state, id) ?? -1) >= state.arrivals.length;

/** Puts the bundle and the first model into the folder. */
export function madeJobOf(step: Step, own: Own<State>, id: Digest, number: number): MadeJob | undefined {
  const {
    options: { seed, batch, hidden, rate, train },
    workload: { kind, steps, stepGas },
    index,
    requesters,
  } = own.state;
  const recipe = { kind, steps, stepGas, batch, hidden, rate, train, seed: seed + number * requesters + index };
  const job = madeIn(step, own, { job: id, label: 'made', era: 0 }, makeJobTask, recipe);
  if (job === undefined) return undefined;
  putItem(own, id, bundleLabel, 0, job.bundle);
  putItem(own, id, stateLabel(job.state.blob), 0, job.state);
  return job;
}
