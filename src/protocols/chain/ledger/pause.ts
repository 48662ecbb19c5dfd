/**
 * The council's pause of a chain, which only a genesis with `council.mayPause` allows.
 *
 * A pause begins after the block that carries the order `pause`, and ends after the block that carries `resume`. A
 * paused block carries only orders of the council, and its end does nothing but hand out their fees. The clock
 * (clock.ts) does not count it, so no module needs to know of pauses.
 */
import type { Ledger } from './blocks.ts';
import type { Pauses } from './clock.ts';
import type { Draft, Refusal } from './draft.ts';
import { pauseKey } from './entries.ts';
import type { Events } from './events.ts';
import type { Transaction } from './transactions.ts';

/** Whether the block after this ledger is paused. */
export const isPausedAfter = ({ header }: Ledger): boolean => header.isPaused === true;

/** Why the block after this ledger cannot carry a transaction, although a block after the pause may. */
export function pauseRefusal(parent: Ledger, { action }: Transaction): Refusal {
  return isPausedAfter(parent) && action.type !== 'council' ? 'chainPaused' : undefined;
}

/** The paused blocks up to and including that of the draft. */
function countPausedBlocks({ parent }: Draft): number {
  return (parent.header.pausedBlocks ?? 0) + (isPausedAfter(parent) ? 1 : 0);
}

/** Carries out an order that the council has approved. */
export function pauseOrResume(draft: Draft, order: 'pause' | 'resume', approval: Events['chain-paused']): Refusal {
  const entry = draft.get(pauseKey);
  if (entry === undefined) return 'pauseNotAllowed';
  const isPaused = order === 'pause';
  if (entry.isPaused === isPaused) return isPaused ? 'alreadyPaused' : 'notPaused';
  draft.set(pauseKey, { ...entry, isPaused });
  if (isPaused) draft.emit('chain-paused', approval);
  else draft.emit('chain-resumed', { ...approval, pausedBlocks: countPausedBlocks(draft) });
  return undefined;
}

/** What the header of a finished draft says of pauses. */
export function pausesAfter(draft: Draft): Pauses {
  const pausedBlocks = countPausedBlocks(draft);
  const isPaused = draft.get(pauseKey)?.isPaused === true;
  return { ...(pausedBlocks > 0 && { pausedBlocks }), ...(isPaused && { isPaused }) };
}
