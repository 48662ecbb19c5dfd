/**
 * A hash of 53 bits, which is a safe integer, over words, numbers and texts: two lanes of multiplications and
 * rotations, each ended as MurmurHash3 ends its own. The draws about frames follow from it. It is not cryptographic.
 */

const number = new DataView(new ArrayBuffer(8));

export class ShortHash {
  #low = 0;
  #high = 0;

  begin(): this {
    this.#low = 0x243f6a88;
    this.#high = 0x13198a2e;
    return this;
  }

  /** Takes 32 bits. */
  word(word: number): this {
    const low = Math.imul(this.#low ^ word, 0x9e3779b1);
    const high = Math.imul(this.#high + word, 0x85ebca77);
    this.#low = (low << 15) | (low >>> 17);
    this.#high = ((high << 13) | (high >>> 19)) ^ low;
    return this;
  }

  number(value: number): this {
    // One NaN, and −0 as 0, as in canonical bytes.
    number.setFloat64(0, value === value ? value + 0 : NaN);
    return this.word(number.getInt32(0)).word(number.getInt32(4));
  }

  /** Takes whole words, little-endian, and then each byte that is left. */
  bytes(view: DataView, from: number, end: number): this {
    let at = from;
    for (; at + 4 <= end; at += 4) this.word(view.getInt32(at, true));
    for (; at < end; at += 1) this.word(view.getUint8(at));
    return this;
  }

  text(text: string): this {
    for (let index = 0; index < text.length; index += 1) this.word(text.charCodeAt(index));
    return this.word(~text.length);
  }

  end(): number {
    const low = avalanche(this.#low + this.#high);
    return (low >>> 0) * 0x20_0000 + (avalanche(this.#high ^ low) >>> 11);
  }
}

/** The finalizer of MurmurHash3: every bit of the word affects every bit of the result. */
export function avalanche(word: number): number {
  const firstMix = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const twice = Math.imul(firstMix ^ (firstMix >>> 13), 0xc2b2ae35);
  return twice ^ (twice >>> 16);
}

const textHash = new ShortHash();

export const hashOfText = (text: string): number => textHash.begin().text(text).end();
