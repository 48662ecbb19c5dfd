/** Turns a Parquet file into a typed table (ml/data/table/typed-table.ts), one column and one page at a time. */
import { sampleSideMax } from '../../../../ml/data/dataset.ts';
import { packColumn, packTable, usualListLength, type PackedColumn } from '../../../../ml/data/table/typed-table.ts';
import { ParquetRefused, parseFooter, refuseDamage, requireExtent, type Footer } from './footer.ts';
import { decodePages, findPages, type Chunk } from './pages.ts';
import { columnsOf, type Field } from './schema.ts';
import { ValueCollector } from './values.ts';

export interface DecodedTable {
  readonly bytes: Uint8Array;
  /** Columns that have no place in a table, such as images or lists of differing lengths. */
  readonly leftOut: readonly string[];
}

const unpackedBytesMax = 2 * 1024 * 1024 * 1024;

const countOf = (chunks: readonly Chunk[]): number =>
  chunks.reduce((sum, { metadata }) => sum + Number(metadata.num_values), 0);
const repeatedAt = ({ path }: Field): number =>
  path.findIndex(({ element }, depth) => depth > 0 && element.repetition_type === 'REPEATED');

/** The definition level at which the elements of a path down to `depth` are present. */
const levelAt = ({ path }: Field, depth: number): number =>
  path.slice(1, depth + 1).filter(({ element }) => element.repetition_type !== 'REQUIRED').length;

function decodePlain(view: DataView, field: Field, chunks: readonly Chunk[], rows: number): PackedColumn {
  const collector = new ValueCollector(field, rows);
  const valueLevel = levelAt(field, field.path.length);
  for (const { values, definitions } of decodePages(view, chunks, field)) {
    if (definitions.length <= values.length) for (let at = 0; at < values.length; at += 1) collector.add(values[at]);
    else {
      // The values of a record's field leave out its gaps.
      for (let at = 0, next = 0; at < definitions.length; at += 1) {
        collector.add(definitions[at] === valueLevel ? values[next++] : null);
      }
    }
  }
  if (collector.length !== rows) throw new Error(`a column has ${collector.length} values for ${rows} rows`);
  return packColumn({ ...field.meaning, ...collector.column });
}

/** The items of all lists of a column, and the length of each list; −1 for a null. */
function decodeItems(
  view: DataView,
  field: Field,
  chunks: readonly Chunk[],
  rows: number,
): { readonly items: ValueCollector; readonly lengths: Int32Array } {
  const itemLevel = levelAt(field, repeatedAt(field));
  const valueLevel = levelAt(field, field.path.length);
  const items = new ValueCollector(field, countOf(chunks));
  const lengths = new Int32Array(rows);
  let row = -1;
  for (const { values, definitions, repetitions } of decodePages(view, chunks, field)) {
    for (let at = 0, next = 0; at < definitions.length; at += 1) {
      const level = definitions[at]!;
      if (repetitions[at] === 0) row += 1;
      if (level < itemLevel - 1) lengths[row] = -1;
      if (level < itemLevel) continue;

      lengths[row]! += 1;
      items.add(level === valueLevel ? values[next] : null);
      if (level === valueLevel) next += 1;
    }
  }
  if (row + 1 !== rows) throw new Error(`a column has ${row + 1} lists for ${rows} rows`);
  return { items, lengths };
}

/** Lists of one length, such as embeddings, give a column for each item, in which a stray other length is Infinity. */
function decodeList(
  view: DataView,
  field: Field,
  chunks: readonly Chunk[],
  rows: number,
  width: number,
): PackedColumn[] {
  if (countOf(chunks) > rows * sampleSideMax) return [];
  const { items, lengths } = decodeItems(view, field, chunks, rows);
  const length = usualListLength(lengths.filter((one) => one >= 0));
  if (length === undefined) return [];
  const hasOtherLists = lengths.some((one) => one >= 0 && one !== length);
  requireExtent({ rows, values: rows * (width + length) });

  const { values: flat, texts } = items.column;
  return Array.from({ length }, (_, item) => {
    const values = new Float64Array(rows).fill(Number.NaN);
    for (let row = 0, at = item; row < rows; row += 1) {
      if (lengths[row]! < 0) continue;
      values[row] = lengths[row] === length ? flat[at]! : Infinity;
      at += lengths[row]!;
    }
    const name = `${field.meaning.name}[${item}]`;
    return packColumn({
      ...field.meaning,
      name,
      ...(hasOtherLists && { hasOtherLists }),
      ...withOwnTexts(values, texts),
    });
  });
}

/** Keeps only the texts that these values name. */
function withOwnTexts(
  values: Float64Array,
  texts: readonly string[] | undefined,
): { values: Float64Array; texts?: string[] } {
  if (texts === undefined) return { values };
  const used = [...new Set(values)].filter((place) => Number.isFinite(place));
  const places = new Map(used.map((place, at) => [place, at]));
  return { values: values.map((place) => places.get(place) ?? place), texts: used.map((place) => texts[place]!) };
}

/** The chunks of each field. Throws unless the pages have what the footer states before memory is taken. */
function findChunks(view: DataView, { metadata }: Footer, fields: readonly Field[]): Chunk[][] {
  const groups = metadata.row_groups.filter((group) => group.num_rows > 0);
  let unpackedBytes = 0;
  return fields.map((field) =>
    groups.map(({ columns, num_rows: rows }) => {
      const chunk = findPages(view, columns[field.chunk]!);
      const values = chunk.metadata.num_values;
      const isRepeated = repeatedAt(field) >= 0;
      const contradictsRowCount = isRepeated ? values < rows : values !== rows;
      if (contradictsRowCount) {
        throw new Error(`its footer states ${rows} rows for a column of ${values} values`);
      }
      unpackedBytes += chunk.unpackedBytes;
      if (unpackedBytes > unpackedBytesMax) throw new ParquetRefused('unpacked it takes more than 2 GiB');
      return chunk;
    }),
  );
}

function decodeTable(bytes: Uint8Array, footer: Footer): DecodedTable {
  const { rows } = footer;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const { fields, ranges, leftOut: unread } = columnsOf(footer.metadata);
  const chunks = findChunks(view, footer, fields);

  const columns: PackedColumn[] = [];
  const leftOut = new Set(unread);
  for (const [at, field] of fields.entries()) {
    const own = chunks[at]!;
    const decoded =
      repeatedAt(field) < 0
        ? [decodePlain(view, field, own, rows)]
        : decodeList(view, field, own, rows, columns.length);
    if (decoded.length === 0 && rows > 0) leftOut.add(field.meaning.name);
    columns.push(...decoded);
  }
  if (columns.length === 0) throw new ParquetRefused('it has no column of numbers or texts');

  requireExtent({ rows, values: rows * (columns.length + ranges.length) });
  for (const { name, start, step } of ranges) {
    const values = new Float64Array(rows).map((_, row) => start + step * row);
    columns.push(packColumn({ name, type: 'number', isIndex: true, values }));
  }
  return { bytes: packTable(rows, columns), leftOut: [...leftOut] };
}

/** Decodes a Parquet file into a table. Throws `ParquetRefused`. */
export function decodeParquet(bytes: Uint8Array): DecodedTable {
  const footer = parseFooter(bytes);
  return refuseDamage(() => decodeTable(bytes, footer));
}
