/** The form in which ASERT's published vectors give their targets. */

/**
 * The target of Bitcoin's compact form: one byte of length and 23 bits of mantissa. Undefined if it is negative or too
 * large.
 */
export function targetOfBits(bits: number): bigint | undefined {
  const target = BigInt(bits & 0x7f_ffff) << BigInt(8 * ((bits >>> 24) - 3));
  const isNegative = (bits & 0x80_0000) !== 0 && target !== 0n;
  return isNegative || target >> 256n !== 0n ? undefined : target;
}

/** The compact form, which rounds down. */
export function bitsOfTarget(target: bigint): number {
  // One more bit, because the highest bit of the mantissa is a sign.
  const length = target === 0n ? 0 : Math.ceil((target.toString(2).length + 1) / 8);
  return length * 0x100_0000 + Number(target >> BigInt(8 * (length - 3)));
}
