/**
 * Lets a property read the ledger's clock. An event names only the height of its block, but a validator reports
 * `block-finalized`, which has the number of paused blocks, before the events of that block.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';

/** By validator, the paused blocks up to the block that it is reporting. */
export type PausedBlocks = { [node: NodeId]: number };

/** Takes an observation `block-finalized`. */
export function notePausedBlocks(paused: PausedBlocks, { node, data }: Observation): void {
  const blocks = data['pausedBlocks'];
  if (typeof blocks === 'number') paused[node] = blocks;
  else if (node in paused) delete paused[node];
}

/** The clock in the block of an observed event. */
export function clockOfEvent(paused: PausedBlocks, { node, data }: Observation): number {
  return Number(data['height']) - (paused[node] ?? 0);
}
