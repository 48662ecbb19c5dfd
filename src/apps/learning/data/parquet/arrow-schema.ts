/**
 * Reads what only the Arrow schema in a Parquet file's metadata says: which columns are dictionaries, and the units of
 * durations. It is a FlatBuffer (format/Message.fbs and format/Schema.fbs of Apache Arrow).
 */

/** What the Arrow schema says about one column. For a column of lists, it describes their items. */
export interface ArrowField {
  readonly isDictionary: boolean;
  /** Set for a duration. */
  readonly ticksPerSecond: number | undefined;
}

/** The places of the members that are read, in their tables. */
const slots = { header: 2, fields: 1, name: 0, typeTag: 2, type: 3, dictionary: 4, children: 5, unit: 0 };
const durationTag = 18;
/** By Arrow's `TimeUnit`, whose default for a duration is the millisecond. */
const ticksOfUnits = [1, 1e3, 1e6, 1e9];

/** A table of a FlatBuffer. Its methods throw `RangeError` for damaged bytes. */
class FlatTable {
  readonly #bytes: Buffer;
  readonly #at: number;

  /** `pointer` is where the table's offset is stored. */
  constructor(bytes: Buffer, pointer: number) {
    this.#bytes = bytes;
    this.#at = pointer + bytes.readUInt32LE(pointer);
  }

  /** Undefined for a member that is absent, or has its default. */
  #placeOf(slot: number): number | undefined {
    const offsets = this.#at - this.#bytes.readInt32LE(this.#at);
    const entry = 4 + 2 * slot;
    const offset = entry < this.#bytes.readUInt16LE(offsets) ? this.#bytes.readUInt16LE(offsets + entry) : 0;
    return offset === 0 ? undefined : this.#at + offset;
  }

  #vectorAt(slot: number): { readonly begin: number; readonly length: number } {
    const pointer = this.#placeOf(slot);
    if (pointer === undefined) return { begin: 0, length: 0 };
    const at = pointer + this.#bytes.readUInt32LE(pointer);
    return { begin: at + 4, length: this.#bytes.readUInt32LE(at) };
  }

  /** The lowest byte of an integer. */
  byte(slot: number): number | undefined {
    const at = this.#placeOf(slot);
    return at === undefined ? undefined : this.#bytes.readUInt8(at);
  }

  table(slot: number): FlatTable | undefined {
    const at = this.#placeOf(slot);
    return at === undefined ? undefined : new FlatTable(this.#bytes, at);
  }

  /** The first tables of a vector. */
  tables(slot: number, most: number): FlatTable[] {
    const { begin, length } = this.#vectorAt(slot);
    return Array.from({ length: Math.min(length, most) }, (_, at) => new FlatTable(this.#bytes, begin + 4 * at));
  }

  text(slot: number): string {
    const { begin, length } = this.#vectorAt(slot);
    return this.#bytes.toString('utf8', begin, begin + length);
  }
}

function describeField(field: FlatTable): ArrowField {
  const [item = field] = field.tables(slots.children, 1);
  const isDuration = item.byte(slots.typeTag) === durationTag;
  return {
    isDictionary: item.table(slots.dictionary) !== undefined,
    ticksPerSecond: isDuration ? ticksOfUnits[item.table(slots.type)?.byte(slots.unit) ?? 1] : undefined,
  };
}

/** The first `count` fields by name, from the value of the key `ARROW:schema`. Throws for damaged bytes. */
export function readArrowFields(base64: string, count: number): ReadonlyMap<string, ArrowField> {
  const bytes = Buffer.from(base64, 'base64');

  // A message begins with its length, and since Arrow 0.15 with a marker before that.
  const message = new FlatTable(bytes.subarray(bytes.readInt32LE(0) === -1 ? 8 : 4), 0);
  const fields = message.table(slots.header)?.tables(slots.fields, count) ?? [];
  return new Map(fields.map((field) => [field.text(slots.name), describeField(field)]));
}
