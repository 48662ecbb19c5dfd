/** The base fee of EIP-1559, with units of work in the place of gas. */

/** A block of twice the target raises the fee by an eighth, and an empty block lowers it by an eighth. */
const changeDenominator = 8n;

/** The base fee after a block that funded `used` units. A block above the target raises it by at least 1. */
export function nextBaseFee(baseFee: bigint, used: number, target: number): bigint {
  const change = (baseFee * BigInt(Math.abs(used - target))) / BigInt(target) / changeDenominator;
  if (used <= target) return baseFee - change;
  return baseFee + (change > 1n ? change : 1n);
}
