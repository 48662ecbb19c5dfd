/** Turns the stored values of a Parquet column into those of a typed table. */
import type { SchemaElement } from 'hyparquet';
import type { ColumnMeaning, DecodedColumn } from '../../../../ml/data/table/typed-table.ts';
import { ParquetRefused } from './footer.ts';
import { annotationOf, ticksPerSecondOf, type Field } from './schema.ts';

const daySeconds = 86_400;
/** The different texts of one column must fit into one string as JSON. */
const charactersMax = 256 * 1024 * 1024;

/** Whole seconds and the rest are converted apart, so that the result is the same for every unit. */
function secondsOf(ticks: bigint, ticksPerSecond: number): number {
  const unit = BigInt(ticksPerSecond);
  return Number(ticks / unit) + Number(ticks % unit) / ticksPerSecond;
}

/** A decimal is stored without its point: as an integer, or as big-endian bytes in two's complement. */
function unscaled(value: unknown): bigint {
  if (!(value instanceof Uint8Array)) return BigInt(value as number | bigint);
  return BigInt.asIntN(8 * value.length, BigInt(`0x0${Buffer.from(value).toString('hex')}`));
}

/** An integer that no double can hold becomes its digits. */
function exactly(integer: bigint): number | string {
  const value = Number(integer);
  return Number.isSafeInteger(value) ? value : String(integer);
}

function converterOf(element: SchemaElement, meaning: ColumnMeaning): (value: unknown) => number | string {
  const annotation = annotationOf(element);
  if (annotation === 'DATE') return (days) => daySeconds * Number(days);

  const ticksPerSecond = meaning.ticksPerSecond ?? ticksPerSecondOf(element);
  if (ticksPerSecond !== undefined) return (ticks) => secondsOf(BigInt(ticks as number | bigint), ticksPerSecond);

  if (annotation === 'DECIMAL') {
    const scale = element.scale ?? (element.logical_type?.type === 'DECIMAL' ? element.logical_type.scale : 0);
    const divisor = Number(`1e${scale}`);
    return (value) => (scale === 0 ? exactly(unscaled(value)) : Number(unscaled(value)) / divisor);
  }
  return (value) => {
    if (typeof value === 'bigint') return exactly(value);
    return typeof value === 'string' ? value : Number(value);
  };
}

/** Collects the values of a column. From the first text on, all of them are kept as places in a list of texts. */
export class ValueCollector {
  length = 0;
  readonly #values: Float64Array;
  readonly #convert: (value: unknown) => number | string;
  #places: Map<string, number> | undefined;
  #characters = 0;

  constructor({ meaning, path }: Field, capacity: number) {
    this.#values = new Float64Array(capacity);
    this.#convert = converterOf(path.at(-1)!.element, meaning);
  }

  /** Null and NaN are gaps. */
  add(stored: unknown): void {
    if (stored === undefined) throw new Error('a page lacks values');
    const value = stored === null ? Number.NaN : this.#convert(stored);
    if (typeof value === 'string' && this.#places === undefined) this.#beginTexts();
    this.#values[this.length] = this.#places === undefined ? (value as number) : this.#placeOf(value);
    this.length += 1;
  }

  get column(): Pick<DecodedColumn, 'values' | 'texts'> {
    return { values: this.#values.subarray(0, this.length), texts: this.#places && [...this.#places.keys()] };
  }

  #beginTexts(): void {
    this.#places = new Map();
    for (let at = 0; at < this.length; at += 1) this.#values[at] = this.#placeOf(this.#values[at]!);
  }

  #placeOf(value: number | string): number {
    if (Number.isNaN(value)) return Number.NaN;
    const places = this.#places!;
    const text = String(value);
    const known = places.get(text);
    if (known !== undefined) return known;

    this.#characters += text.length;
    if (this.#characters > charactersMax) throw new ParquetRefused('the texts of one column take more than 256 MiB');
    places.set(text, places.size);
    return places.size - 1;
  }
}
