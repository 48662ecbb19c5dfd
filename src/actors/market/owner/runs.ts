/** What an owner remembers of each lease: its training, and whether it will end the lease. */
import { assert } from '../../../kernel/assert.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { OwnerReason } from '../../../protocols/market/home/reasons.ts';
import type { RoundResult } from '../../../protocols/market/home/round.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { finishWork, markChanged, runPrefix, type LeaseRun, type OwnerState, type ProvedAt } from './state.ts';

/**
 * Names of work in `OwnerState.begun`, which limit each of these messages to one in a status period. The work on a
 * round is named by the id of its lease.
 */
export const askingForTerms = (lease: Digest): string => `ask ${lease}`;
export const givingResult = (lease: Digest): string => `give ${lease}`;
export const givingToAuditor = (lease: Digest, seat: number): string => `give seat ${seat} ${lease}`;

/** The newest proof of a lease on which the owner works. */
export function provedLease({ leases }: OwnerState, id: Digest): ProvedAt<DataLease> {
  const proved = leases[id];
  assert(proved !== undefined, 'an owner works only on a lease that a proof has shown');
  return proved;
}

/** Decides to end a lease. The first reason goes to the ledger, and `details` stay on the node. */
export function giveUpLease(
  step: ChainStep,
  own: Own<OwnerState>,
  lease: Digest,
  reason: OwnerReason,
  details: string = '',
): void {
  if (lease in own.state.stops) return;

  own.set({ stops: { ...own.state.stops, [lease]: reason } });
  step.observe('lease-given-up', { lease, reason, details });
}

/** Whether only an eighth of the turn is left. A waiting owner then ends the lease, before the ledger blames it. */
export const isTurnEnding = ({ height }: ChainStep, { deadline, turnBlocks }: DataLease): boolean =>
  deadline - height <= turnBlocks / 8;

/** Replaces the run of a lease. A run that has a plan also goes to the disk. */
export function storeRun(own: Own<OwnerState>, id: Digest, run: Omit<LeaseRun, 'height'>): void {
  const height = provedLease(own.state, id).at;
  own.set({ runs: { ...own.state.runs, [id]: { ...run, height } } });
  if (run.plan !== null) markChanged(own, runPrefix + id);
}

/** Removes a lease from the memory and the disk. */
export function forgetLease(own: Own<OwnerState>, id: Digest): void {
  const { runs, leases, stops, refused } = own.state;
  if (id in runs) markChanged(own, runPrefix + id);

  own.set({
    runs: omitKey(runs, id),
    leases: omitKey(leases, id),
    stops: omitKey(stops, id),
    refused: omitKey(refused, id),
  });

  // The save that erases the lease's record must wait for one that is under way.
  const works = Object.keys(own.state.begun).filter((work) => work.endsWith(id) && work !== runPrefix + id);
  for (const work of works) finishWork(own, work);
}

/** The trained round whose artifact has this hash. */
export const findResult = ({ results }: LeaseRun, artifact: Digest | undefined): RoundResult | undefined =>
  results.find(({ hash }) => hash === artifact);
