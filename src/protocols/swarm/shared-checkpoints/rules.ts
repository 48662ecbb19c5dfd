/** The thresholds of a checkpoint with a given number of holders, and the order of checkpoints. */
import { compareText } from '../../../kernel/ids.ts';

/** How many peers may be lost or lie, given the number of all peers. */
export const thirdOf = (peers: number): number => Math.floor(peers / 3);

/**
 * How many holders must have saved their share. Without any third of all holders, more than a third still vouch for the
 * manifest.
 */
export const quorumOf = (holders: number): number => Math.max(holders - thirdOf(holders), 2 * thirdOf(holders) + 1);

/**
 * How many shares give the state: what remains of a quorum without any third. A third of two is one holder, who may be
 * lost too.
 */
export const neededOf = (holders: number): number => (holders === 2 ? 1 : quorumOf(holders) - thirdOf(holders));

/** `id` is the SHA-256 of the checkpoint's manifest. */
export type CheckpointName = { readonly step: number; readonly id: string };

/** A total order, so that two checkpoints of one step never replace each other. */
export const compareCheckpoints = (a: CheckpointName, b: CheckpointName): number =>
  a.step - b.step || compareText(a.id, b.id);
