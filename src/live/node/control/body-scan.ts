/** Measures the JSON of an input as it arrives. Parsing a body of many tiny values would exhaust the heap. */
import { inputRefusalAt, tooDeep, tooManyItems, type InputRefusal } from '../../../host/operation-input.ts';
import { limits } from '../../../kernel/limits.ts';

const quote = 0x22;
const comma = 0x2c;
const backslash = 0x5c;
const openList = 0x5b;
const closeList = 0x5d;
const openMap = 0x7b;
const closeMap = 0x7d;
const nameBytesMax = 64;

/** Both are above what `judgeInput` accepts: a field of bytes is an object and three strings. */
const partsMax = 4 * limits.inputItemsMax;
const commasMax = limits.inputItemsMax + limits.inputBytesMax / 8;

export class BodyScan {
  readonly #bytesMax: number;
  /** The bytes so far. */
  bytes = 0;
  /** Set once the body has passed a limit. It names the field of the input in which that happened. */
  refusal: InputRefusal | undefined;
  #depth = 0;
  /** Strings, lists and objects. */
  #parts = 0;
  #commas = 0;
  #isInString = false;
  #isEscaped = false;
  #isName = true;
  #name: number[] = [];

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  take(chunk: Buffer): void {
    const isInValue = this.#isInString && !this.#isName && !this.#isEscaped;
    const changesNothing = isInValue && !chunk.includes(quote) && chunk.at(-1) !== backslash;
    const end = changesNothing ? 0 : Math.min(chunk.length, this.#bytesMax - this.bytes);
    for (let at = 0; at < end && this.refusal === undefined; at += 1) {
      if (this.#isInString) this.#inString(chunk[at]!);
      else this.#outside(chunk[at]!);
    }
    this.bytes += chunk.length;
    if (this.bytes <= this.#bytesMax) return;
    this.refusal ??= inputRefusalAt(this.#path, `goes past the ${this.#bytesMax} bytes of a request`, 'tooLarge');
  }

  get #path(): string[] {
    return this.#name.length === 0 ? [] : [Buffer.from(this.#name).toString()];
  }

  #inString(byte: number): void {
    if (byte === quote && !this.#isEscaped) this.#isInString = this.#isName = false;
    this.#isEscaped = byte === backslash && !this.#isEscaped;
    if (this.#isName && this.#name.length < nameBytesMax) this.#name.push(byte);
  }

  #outside(byte: number): void {
    if (byte === quote) {
      this.#isInString = true;
      this.#parts += 1;
      if (this.#isName) this.#name = [];
    } else if (byte === openList || byte === openMap) {
      this.#depth += 1;
      this.#parts += 1;
      if (this.#depth > limits.valueDepthMax) this.refusal = tooDeep(this.#path, limits.valueDepthMax);
    } else if (byte === closeList || byte === closeMap) {
      this.#depth -= 1;
    } else if (byte === comma) {
      this.#commas += 1;
      this.#isName = this.#depth === 1;
    }
    if (this.#parts > partsMax || this.#commas > commasMax) this.refusal = tooManyItems(this.#path);
  }
}
