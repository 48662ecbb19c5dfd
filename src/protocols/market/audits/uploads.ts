/** The time that a defender has for uploading a witness to the ledger, one part in each transaction. */
import { partBytes } from '../calls.ts';
import type { MarketParameters } from '../parameters.ts';
import { witnessLimitOf } from '../work-proof/referee.ts';

/** An honest party needs up to four blocks for a part, and its wallet may have to serve three uploads in turn. */
const blocksPerPartMin = 16;
/** A part gets at least `moveBlocks` divided by this: a market with long moves has fast blocks or slow parties. */
const partsPerMove = 8;

/** The parts of the largest witness. */
export const countWitnessParts = (parameters: MarketParameters): number =>
  Math.ceil(witnessLimitOf(parameters) / partBytes);

/**
 * From version 5 of the rules on, the blocks from the first part of a witness to its last. They include one whole move,
 * so that the defender survives a restart. Under earlier rules each part only has to follow the one before within a
 * move.
 */
export function uploadBlocksOf(parameters: MarketParameters): number {
  const { moveBlocks } = parameters;
  const blocksPerPart = Math.max(blocksPerPartMin, Math.ceil(moveBlocks / partsPerMove));
  return moveBlocks + blocksPerPart * countWitnessParts(parameters);
}
