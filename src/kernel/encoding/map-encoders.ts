/** An encoder for each frequent shape of map, with its keys sorted and encoded in advance (see generated-code.ts). */
import type { Value, ValueMap } from '../codec.ts';
import { compileFunction, isPlainIdentifier, usesBeforeGeneration } from '../compiling/generated-code.ts';
import { major, numberBytesMax, padding, putAscii, putHead, putNumber } from './canonical-items.ts';
import { compareKeys } from './key-orders.ts';

/**
 * What encoders need of a writer. After `putValue` and `putText` there is room for `slackBytes`, perhaps in other
 * `numbers`.
 */
export interface EncoderTarget {
  readonly numbers: DataView;
  mayNameBlobs: boolean;
  putValue(at: number, value: Value, depth: number): number;
  putText(at: number, text: string): number;
}

/** Returns the offset behind the map, or −1 if the map has another shape. */
type Encoder = (target: EncoderTarget, at: number, map: ValueMap, depth: number) => number;

/** Maps with more keys are mostly tables, whose keys seldom come again. */
const keysMax = 40;
const nameBytesMax = 34;
/**
 * The most bytes that an encoder writes without asking for room: names, numbers, two tags, and the head with some
 * padding.
 */
export const slackBytes = keysMax * (nameBytesMax + numberBytesMax) + 2 * nameBytesMax + 16;

interface Shape {
  readonly count: number;
  readonly firstKey: string;
  readonly lastKey: string;
  readonly encode: Encoder;
  readonly next: Shape | undefined;
}

/** Peers choose the keys of some maps, so the number of encoders is bounded, in all and for each hash. */
const slots = 2_048;
const shapesMax = 1_024;
const shapesPerSlotMax = 8;

export class MapEncoders {
  readonly #shapes = Array.from({ length: slots }, (): Shape | undefined => undefined);
  readonly #misses = new Uint8Array(slots);
  #count = 0;

  /** Writes a map where there is room for `slackBytes`. Returns −1, and writes nothing, if its shape has no encoder. */
  put(target: EncoderTarget, at: number, map: ValueMap, depth: number): number {
    let count = 0;
    let hash = 0;
    let firstKey = '';
    let lastKey = '';
    for (const key in map) {
      if (count === 0) firstKey = key;
      else if (count === keysMax) return -1;
      lastKey = key;
      hash = (hash * 37 + key.length) & (slots - 1);
      count += 1;
    }
    let tried = 0;
    for (let shape = this.#shapes[hash]; shape !== undefined; shape = shape.next, tried += 1) {
      if (shape.count !== count || shape.lastKey !== lastKey || shape.firstKey !== firstKey) continue;
      const end = shape.encode(target, at, map, depth);
      if (end >= 0) return end;
    }
    if (tried < shapesPerSlotMax && (this.#misses[hash]! += 1) === usesBeforeGeneration) this.#add(map, hash);
    return -1;
  }

  #add(sample: ValueMap, slot: number): void {
    this.#misses[slot] = 0;
    const keys = Object.keys(sample);
    if (
      this.#count === shapesMax ||
      Object.getPrototypeOf(sample) !== Object.prototype ||
      !keys.every(isPlainIdentifier)
    ) {
      return;
    }
    const encode = compileFunction<Encoder>({ putNumber }, sourceOf(sample, keys.toSorted(compareKeys)));
    if (encode === undefined) return;
    this.#count += 1;
    this.#shapes[slot] = {
      count: keys.length,
      firstKey: keys[0] ?? '',
      lastKey: keys.at(-1) ?? '',
      encode,
      next: this.#shapes[slot],
    };
  }
}

/**
 * The caller has counted the keys, so a map that has each of these has no other: all fields of a Value are enumerable.
 */
function sourceOf(sample: ValueMap, keys: readonly string[]): string {
  const head = (): number => putHead(scratch, 0, major.map, keys.length);
  const fields = keys.map(
    (key, index) =>
      `${generateCopyCode(putAscii(scratch, index === 0 ? head() : 0, key))} ${fieldSource(`v${index}`, key, sample[key])}`,
  );
  return `return function encodeMap(target, at, map, depth) {
    ${keys.map((key, index) => `const v${index} = map.${key}; if (v${index} === undefined) return -1;`).join('\n')}
    if (map.constructor !== Object || Object.getPrototypeOf(map) !== Object.prototype) return -1;
    ${keys.includes('blob') ? 'target.mayNameBlobs = true;' : ''}
    let view = target.numbers;
    ${keys.length === 0 ? generateCopyCode(head()) : fields.join('\n')}
    return at;
  }`;
}

/**
 * A field is expected to have the type that it has in the sample, and a tag the same value; any other value takes
 * longer.
 */
function fieldSource(name: string, key: string, sample: Value | undefined): string {
  const any = `{ at = target.putValue(at, ${name}, depth); view = target.numbers; }`;
  if (typeof sample === 'number') {
    return `if (typeof ${name} === 'number') at = putNumber(view, at, ${name}); else ${any}`;
  }
  if (typeof sample !== 'string') return any;
  const isTag = (key === 'kind' || key === 'type') && isPlainIdentifier(sample);
  if (isTag) return `if (${name} === '${sample}') { ${generateCopyCode(putAscii(scratch, 0, sample))} } else ${any}`;
  return `if (typeof ${name} === 'string') { at = target.putText(at, ${name}); view = target.numbers; } else ${any}`;
}

const scratch = new DataView(new ArrayBuffer(nameBytesMax + 16));

/**
 * Source code that writes the first `bytes` of `scratch` as float64 literals. The two high bytes of each are ASCII, so
 * no literal is a NaN, whose bits could change.
 */
function generateCopyCode(bytes: number): string {
  scratch.setFloat64(bytes, padding);
  let source = '';
  for (let at = 0; at < bytes; at += 8) {
    source += `view.setFloat64(at + ${at}, ${scratch.getFloat64(at, true)}, true); `;
  }
  return `${source}at += ${bytes};`;
}
