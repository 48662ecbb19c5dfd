/**
 * LightSecAgg (J. So et al., MLSys 2022). A client cuts its one mask into U − T pieces, adds T random ones, and gives
 * each holder one symbol of an MDS code of them. Holders add up the survivors' symbols, and any U such sums decode to
 * the sum of their masks. U is the threshold and T the number of colluders.
 *
 * The paper's code needs a field, and masks here are modulo 2^64. So the code is that of Blaum and Roth ("New Array
 * Codes for Multiple Phased Burst Correction", 1993): polynomials over the ring Z[x] / (2^64, 1 + x + … + x^(p−1)),
 * evaluated at the powers of x. For an odd prime p their differences are invertible, and multiplying by one is a
 * rotation, so encoding only adds.
 */
import type { Primitives } from '../../../crypto/primitives.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import type { SumGroup } from './rules.ts';
import type { Scheme } from './scheme.ts';
import { addWords, applyMask, bytesOfWords, subtractWords, wordBytes, viewAsWords } from './words.ts';

/**
 * `width` ring elements side by side, as `prime` rows of coefficients. Adding the same vector to every row leaves the
 * elements as they are, because 1 + x + … + x^(p−1) is zero in the ring.
 */
type Symbols = BigUint64Array;

function isPrime(number: number): boolean {
  for (let divisor = 2; divisor * divisor <= number; divisor += 1) if (number % divisor === 0) return false;
  return true;
}

class ArrayCode {
  readonly #prime: number;
  readonly #width: number;
  readonly #needed: number;
  /** 1 / prime, modulo 2^64. */
  readonly #inverse: bigint;
  /** The words of a piece or share: all rows but the last, which is zero. */
  readonly shareWords: number;

  constructor({ members, threshold, colluders, length }: SumGroup) {
    let prime = Math.max(3, members.length);
    while (!isPrime(prime)) prime += 1;
    let inverse = 1n;
    for (let bits = 1; bits < 64; bits *= 2) inverse = BigInt.asUintN(64, inverse * (2n - BigInt(prime) * inverse));
    this.#prime = prime;
    this.#inverse = inverse;
    this.#needed = threshold;
    this.#width = Math.ceil(length / ((threshold - colluders) * (prime - 1)));
    this.shareWords = (prime - 1) * this.#width;
  }

  /** The mask comes first, and the last T pieces hide it from T holders. */
  piecesOf(primitives: Primitives, seed: Uint8Array): BigUint64Array {
    return viewAsWords(primitives.keystream(seed, this.#needed * this.shareWords * wordBytes));
  }

  #zero(): Symbols {
    return new BigUint64Array(this.#prime * this.#width);
  }

  #row(symbols: Symbols, row: number): BigUint64Array {
    return symbols.subarray(row * this.#width, (row + 1) * this.#width);
  }

  /** target ± x^power · source. The source may lack its last row. */
  #rotateInto(target: Symbols, source: BigUint64Array, power: number, combine: typeof addWords = addWords): Symbols {
    const shift = (power % this.#prime) * this.#width;
    combine(target.subarray(shift), source.subarray(0, target.length - shift));
    combine(target, source.subarray(target.length - shift));
    return target;
  }

  #subtractFromRows(symbols: Symbols, row: BigUint64Array): void {
    for (let index = 0; index < this.#prime; index += 1) subtractWords(this.#row(symbols, index), row);
  }

  #withoutLastRow(symbols: Symbols): BigUint64Array {
    this.#subtractFromRows(symbols, this.#row(symbols, this.#prime - 1).slice());
    return symbols.subarray(0, this.shareWords);
  }

  /** symbols / (x^high − x^low). Once the rows add up to zero, dividing by x^k − 1 is a running sum in steps of k. */
  #divide(symbols: Symbols, high: number, low: number): Symbols {
    const prime = this.#prime;
    const sum = new BigUint64Array(this.#width);
    for (let row = 0; row < prime; row += 1) addWords(sum, this.#row(symbols, row));
    this.#subtractFromRows(
      symbols,
      sum.map((word) => BigInt.asUintN(64, word * this.#inverse)),
    );
    const quotient = this.#zero();
    sum.fill(0n);
    for (let step = 1; step < prime; step += 1) {
      const row = (step * (high - low + prime)) % prime;
      subtractWords(sum, this.#row(symbols, (row + low) % prime));
      this.#row(quotient, row).set(sum);
    }
    return quotient;
  }

  /** The polynomial of the pieces at x^seat. */
  encode(pieces: BigUint64Array, seat: number): BigUint64Array {
    const { shareWords } = this;
    const value = this.#zero();
    for (let degree = 0; degree < this.#needed; degree += 1) {
      this.#rotateInto(value, pieces.subarray(degree * shareWords, (degree + 1) * shareWords), degree * seat);
    }
    return this.#withoutLastRow(value);
  }

  /** The pieces of U shares, by Newton's divided differences (Björck and Pereyra, 1970). */
  decode(shares: readonly (readonly [seat: number, share: BigUint64Array])[]): BigUint64Array {
    const seats = shares.map(([seat]) => seat);
    const values = shares.map(([, share]) => this.#rotateInto(this.#zero(), share, 0));
    for (let order = 1; order < seats.length; order += 1) {
      for (let index = seats.length - 1; index >= order; index -= 1) {
        subtractWords(values[index]!, values[index - 1]!);
        values[index] = this.#divide(values[index]!, seats[index]!, seats[index - order]!);
      }
    }
    for (let order = seats.length - 2; order >= 0; order -= 1) {
      for (let index = order; index < seats.length - 1; index += 1) {
        this.#rotateInto(values[index]!, values[index + 1]!, seats[order]!, subtractWords);
      }
    }
    const pieces = new BigUint64Array(seats.length * this.shareWords);
    for (const [degree, value] of values.entries()) pieces.set(this.#withoutLastRow(value), degree * this.shareWords);
    return pieces;
  }
}

export const codedMasks: Scheme = {
  shareBytes: (group) => new ArrayCode(group).shareWords * wordBytes,

  deal({ primitives }, group, _seat, { seed }) {
    const code = new ArrayCode(group);
    const pieces = code.piecesOf(primitives, seed);
    return group.members.map((_, holder) => bytesOfWords(code.encode(pieces, holder)));
  },

  mask(primitives, _group, _seat, { seed }, _neighbours, vector) {
    applyMask(primitives, seed, 'add', vector);
    return true;
  },

  reveal(group, held, survivors) {
    const sum = new BigUint64Array(new ArrayCode(group).shareWords);
    for (const survivor of survivors) addWords(sum, viewAsWords(held.get(survivor)!));
    return bytesOfWords(sum);
  },

  unmask(_primitives, group, { revealed }, total) {
    const code = new ArrayCode(group);
    const shares = [...revealed].filter(([, bytes]) => bytes.length === code.shareWords * wordBytes);
    if (shares.length < group.threshold) return false;
    const pieces = code.decode(shares.slice(0, group.threshold).map(([seat, bytes]) => [seat, viewAsWords(bytes)]));
    subtractWords(total, pieces.subarray(0, total.length));
    // No client has committed to its mask, so only the spare shares can show a wrong one.
    return shares
      .slice(group.threshold)
      .every(([seat, bytes]) => equalBytes(bytesOfWords(code.encode(pieces, seat)), bytes));
  },
};
