/**
 * What the parties of a trial hide from each other, and how they are bound to it. The ledger and the parties share
 * this arithmetic; trials.ts has the rules.
 */
import { wholeBps } from '../../chain/ledger/amounts.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Challenge, Lease } from '../entries.ts';
import { drawBelow } from './draws.ts';

/**
 * A worker's commitment under version 2 of the rules. Without the secret, an auditor cannot test shown checkpoints
 * against it.
 */
export const hiddenRoot = (root: Digest, secret: Digest): Digest => digestOf('market-hidden-root', [root, secret]);

/**
 * The plant: the segment whose end the worker must falsify to test the auditors, or null. The worker fixed its secret
 * before the beacon drew the seed, so it cannot choose the plant, and no other party knows the plant.
 */
export function plantOf({ seed, segments }: Challenge, secret: Digest, plantRateBps: number): number | null {
  const plantSeed = digestOf('market-plant', [seed, secret]);
  if (drawBelow(plantSeed, 'plant', BigInt(wholeBps)) >= plantRateBps) return null;
  return Number(drawBelow(plantSeed, 'segment', BigInt(segments.length)));
}

/** `root` is the root of the checkpoints that the auditor holds to be true; null if the auditor got no data. */
export type SealedFinding = { readonly job: Digest; readonly lease: number; readonly root: Digest | null };

/** A seal names its auditor, as iExec's `resultSeal` does, so that another auditor cannot copy the seal and open it. */
export const sealOf = (auditor: string, { job, lease, root }: SealedFinding, secret: Digest): Digest =>
  digestOf('market-seal', [auditor, job, lease, root, secret]);

/**
 * The checkpoints of a lease with a trial, from its first state on: first as the worker showed them, later as revealed.
 */
export function publishedCheckpoints({ artifact, challenge, ends }: Lease): Digest[] {
  return [artifact, ...ends.map((_, segment) => ends[challenge!.segments.indexOf(segment)]!.after)];
}

/** The first segment whose end differs between two lists of checkpoints; null if they agree. */
export function firstDifference(checkpoints: readonly Digest[], otherCheckpoints: readonly Digest[]): number | null {
  const segment = checkpoints.slice(1).findIndex((digest, index) => digest !== otherCheckpoints[index + 1]);
  return segment < 0 ? null : segment;
}

/**
 * The checkpoints that a worker shows, with false digests from the end of the planted segment on. An auditor can detect
 * a false digest only by computing the true state.
 */
export const withPlantedError = (checkpoints: readonly Digest[], plant: number | null): Digest[] =>
  checkpoints.map((digest, index) => (index > (plant ?? Infinity) ? digestOf('market-planted', digest) : digest));
