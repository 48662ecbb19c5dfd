/**
 * The fixed-point arithmetic of generated contracts, as lines of assembly.
 *
 * Before a matrix product, each operand is shifted by what its own peak demands, so no depth, width or outlier
 * overflows. "Bits" are those behind the binary point, and "digits" are all binary digits of a magnitude.
 */

/** The bits of activations, targets, errors and gradients. */
export const valueBits = 20;
/** A product has at most this many digits, which leaves room for a bias and a target. */
export const productDigits = 29;
/** The digits of both operands of `matmul` and of its inner side add up to at most this. */
export const matmulDigits = 30;
/** The digits of one operand of `matmul`, at most. */
export const factorDigits = 14;

/** A local of the machine, and the bits of its values. */
export type Operand = { readonly local: string; readonly bits: number };

/** ⌈log₂ count⌉ */
export const digitsOf = (count: number): number => 32 - Math.clz32(count - 1);

/** Limits the top of the stack to ±`most`. */
export const emitClamp = (most: number): string => `push ${most}, min, push ${-most}, max`;

/** Divides by 2 to the power of the local `shift`, which may be negative. */
export const shifted = 'load shift, relu, rescale i32, load shift, neg, relu, shl';

/** Rounds the top of the stack to `digits`, and stores the number of dropped bits in the local `shift`. */
export const emitNarrowing = (digits: number, shift: string): string =>
  `dup, peak, bits, push ${digits}, sub, relu, dup, store ${shift}, rescale i16`;

/**
 * Gives a product `valueBits`. Its operands had `bits` together, before they lost those in the locals `shiftA` and
 * `shiftB`. A product of more than `digitsMax` digits is scaled down to that many.
 */
export function emitWidening(bits: number, digitsMax: number = productDigits): string[] {
  return [
    `dup, peak, bits, push ${digitsMax}, sub`,
    `push ${bits - valueBits}, load shiftA, sub, load shiftB, sub, max, store shift`,
    shifted,
  ];
}

/** Leaves the matrix product of two locals, with `valueBits`. */
export function product(a: Operand, b: Operand, form: string, inner: number, digitsMax?: number): string[] {
  const digits = Math.min(factorDigits, (matmulDigits - digitsOf(inner)) >> 1);
  return [
    `load ${a.local}, ${emitNarrowing(digits, 'shiftA')}`,
    `load ${b.local}, ${emitNarrowing(digits, 'shiftB')}`,
    `matmul ${form}`,
    ...emitWidening(a.bits + b.bits, digitsMax),
  ];
}

/** The digits of the errors that a layer passes back. Their sum over a batch has to fit too. */
export const errorDigitsOf = (batch: number): number => productDigits - digitsOf(batch);
