/**
 * Turns a Parquet file into the text of a table, through hyparquet. So both formats share the rules of
 * ml/data/csv-file.ts, and a stored run does not depend on the decoder. Numbers keep all their bits.
 */
import { parquetMetadata, parquetReadObjects, parquetSchema, type FileMetaData, type SchemaTree } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { grouped, printable, truncated } from '../../../kernel/plain-words.ts';
import { sampleSideMax } from '../../../ml/data/dataset.ts';
import { cellsMax } from '../../../ml/data/table/cells.ts';

export interface DecodedTable {
  /** Comma-separated UTF-8 with a header. */
  readonly bytes: Uint8Array;
  /** Columns that have no place in a table, such as images or lists of differing lengths. */
  readonly leftOut: readonly string[];
}

interface Source {
  readonly file: ArrayBuffer;
  readonly metadata: FileMetaData;
}

/** A list of a fixed length, such as an embedding, gives `length` columns of the table. */
interface Column {
  readonly name: string;
  readonly length?: number;
}

/** pandas stores an index without a name so. */
const unnamedIndex = /^__index_level_\d+__$/u;
const pieceCharacters = 1024 * 1024;

/** The table, or why it cannot be read. */
export async function decodeParquet(bytes: Uint8Array, bytesMax: number): Promise<DecodedTable | string> {
  try {
    const { buffer: file } = new Uint8Array(bytes);
    const source = { file, metadata: parquetMetadata(file) };
    const chunks = source.metadata.row_groups.flatMap(({ columns }) => columns);
    const values = chunks.reduce((sum, chunk) => sum + Number(chunk.meta_data?.num_values ?? 0), 0);
    if (values > cellsMax) return `it has ${grouped(values)} values, and a table may have ${grouped(cellsMax)}`;
    const columns: Column[] = [];
    const leftOut: string[] = [];
    for (const field of parquetSchema(source.metadata).children) {
      if (unnamedIndex.test(field.element.name)) continue;
      const column = await columnOf(field, source);
      if (column === undefined) leftOut.push(field.element.name);
      else columns.push(column);
    }
    if (columns.length === 0) return 'it has no column of numbers or texts';
    const text = await textOf(source, columns, bytesMax);
    return text === undefined
      ? 'as text it takes more than 1 GiB: take fewer rows or columns'
      : { bytes: text, leftOut };
  } catch (error) {
    return `it is damaged, encrypted or of another format (${printable(truncated((error as Error).message, 200))})`;
  }
}

/** The rows of some columns, one row group at a time. */
async function* groupsOf(source: Source, columns: string[]): AsyncGenerator<readonly Record<string, unknown>[]> {
  let rowStart = 0;
  for (const { num_rows: rows } of source.metadata.row_groups) {
    const rowEnd = rowStart + Number(rows);
    if (rowEnd > rowStart) yield parquetReadObjects({ ...source, columns, rowStart, rowEnd, compressors, utf8: false });
    rowStart = rowEnd;
  }
}

const isScalar = (value: unknown): boolean => typeof value !== 'object' || value === null || value instanceof Date;

/** Undefined unless all values are scalars, or all are equally long lists of them. */
async function columnOf({ element, children }: SchemaTree, source: Source): Promise<Column | undefined> {
  const { name, type, converted_type: meaning, repetition_type: repetition } = element;
  const isSingle = children.length === 0 && repetition !== 'REPEATED';
  if (isSingle && (meaning === 'UTF8' || !type?.endsWith('BYTE_ARRAY'))) return { name };
  const lengths = new Set<number | undefined>();
  for await (const rows of groupsOf(source, [name])) {
    for (const { [name]: value = null } of rows) {
      if (value === null) continue;
      const list = Array.isArray(value) ? value : undefined;
      lengths.add(list?.length);
      if (lengths.size > 1 || !(list ?? [value]).every(isScalar)) return undefined;
    }
  }
  const [length] = lengths;
  if (length === undefined) return { name };
  return length >= 1 && length <= sampleSideMax ? { name, length } : undefined;
}

/** A row takes one line, so that a line's number tells the row. */
function fieldOf(value: unknown): string {
  if (typeof value === 'string') return `"${value.replaceAll('"', '""').replaceAll(/[\r\n]+/gu, ' ')}"`;
  return String((value instanceof Date ? value.toJSON() : value) ?? '');
}

function lineOf(columns: readonly Column[], valueOf: (name: string, index?: number) => unknown): string {
  const fields: string[] = [];
  for (const { name, length } of columns) {
    if (length === undefined) fields.push(fieldOf(valueOf(name)));
    else for (let index = 0; index < length; index += 1) fields.push(fieldOf(valueOf(name, index)));
  }
  return `${fields.join(',')}\n`;
}

async function textOf(source: Source, columns: readonly Column[], bytesMax: number): Promise<Uint8Array | undefined> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  let text = lineOf(columns, (name, index) => (index === undefined ? name : `${name}[${index}]`));
  for await (const rows of groupsOf(
    source,
    columns.map(({ name }) => name),
  )) {
    for (const row of rows) {
      text += lineOf(columns, (name, index) => (index === undefined ? row[name] : (row[name] as unknown[])?.[index]));
      if (text.length < pieceCharacters) continue;
      pieces.push(Buffer.from(text));
      text = '';
      bytes += pieces.at(-1)!.length;
      if (bytes > bytesMax) return undefined;
    }
  }
  return Buffer.concat([...pieces, Buffer.from(text)]);
}
