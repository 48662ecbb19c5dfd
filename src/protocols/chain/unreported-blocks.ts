/**
 * Finds the final blocks that no validator has reported, for properties that add up the events of blocks.
 *
 * A validator reports a block once it is saved, but not a block that it restores. If all validators stop while they
 * save a block, that block can be final although its events were never observed.
 */

/** `height` is the height of the highest reported block. `hasGap` says whether a block was ever skipped. */
export type ReportedBlocks = { height: number; hasGap: boolean };

export const noneReported = (): ReportedBlocks => ({ height: 0, hasGap: false });

/** Notes the report of a block, in place. Returns true if the previous block is unreported. */
export function noteBlock(reported: ReportedBlocks, height: number): boolean {
  const followsGap = height > reported.height + 1;
  reported.height = Math.max(reported.height, height);
  reported.hasGap ||= followsGap;
  return followsGap;
}
