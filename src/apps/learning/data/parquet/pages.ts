/** Decodes the pages of a Parquet column through hyparquet, after their headers are checked against the footer. */
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib';
import type { ColumnChunk, ColumnMetaData, Compressors, SchemaElement } from 'hyparquet';
import { compressors as inJavaScript } from 'hyparquet-compressors';
import { parquetHeader, readPage } from 'hyparquet/src/column.js';
import { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
import { decompressPage } from 'hyparquet/src/datapage.js';
import { getMaxDefinitionLevel, getMaxRepetitionLevel } from 'hyparquet/src/schema.js';
import { ParquetRefused } from './footer.ts';
import { checkPageRuns, type Levels } from './runs.ts';
import { annotationOf, type Field } from './schema.ts';
import { checkThrift } from './thrift-bounds.ts';

const pageBytesMax = 128 * 1024 * 1024;

/** Node's own codecs stop at the size that the header states. */
const compressors: Compressors = {
  ...inJavaScript,
  GZIP: (bytes, length) => gunzipSync(bytes, { maxOutputLength: length + 1 }),
  BROTLI: (bytes, length) => brotliDecompressSync(bytes, { maxOutputLength: length + 1 }),
  ZSTD: (bytes, length) => zstdDecompressSync(bytes, { maxOutputLength: length + 1 }),
};

/** A page whose header was read, and the place of its contents in the file. */
interface Page {
  readonly header: ReturnType<typeof parquetHeader>;
  readonly offset: number;
}

/** The pages of one column in one row group. */
export interface Chunk {
  readonly metadata: ColumnMetaData;
  readonly pages: readonly Page[];
  readonly unpackedBytes: number;
}

/** How many values a page of data holds, gaps included. Throws for a page that claims more than its bytes can hold. */
function valuesIn({ header }: Page): number {
  const {
    uncompressed_page_size: bytes,
    compressed_page_size: packedBytes,
    dictionary_page_header: dictionary,
  } = header;
  if (bytes > pageBytesMax) throw new ParquetRefused('it has a page of more than 128 MiB: write smaller pages');

  const values = (header.data_page_header ?? header.data_page_header_v2)?.num_values ?? 0;
  const nulls = header.data_page_header_v2?.num_nulls ?? 0;
  const isPossible = bytes >= 0 && packedBytes >= 0 && nulls >= 0 && values >= nulls;
  if (!isPossible || (dictionary?.num_values ?? 0) > 8 * bytes) throw new Error('a page has an impossible size');
  return values;
}

/** Reads the headers of a chunk's pages. Throws unless they hold as many values as the footer says. */
export function findPages(view: DataView, { meta_data: metadata }: ColumnChunk): Chunk {
  if (metadata === undefined) throw new Error('a column has no metadata');
  const offset = Number(metadata.dictionary_page_offset || metadata.data_page_offset);
  const end = offset + Number(metadata.total_compressed_size);

  const reader = { view, offset };
  const pages: Page[] = [];
  let values = 0;
  let unpackedBytes = 0;
  while (values < metadata.num_values && reader.offset < end) {
    checkThrift(view, reader.offset);
    const page = { header: parquetHeader(reader), offset: reader.offset };
    values += valuesIn(page);
    unpackedBytes += page.header.uncompressed_page_size;
    reader.offset += page.header.compressed_page_size;
    pages.push(page);
  }
  if (values === Number(metadata.num_values) && reader.offset <= view.byteLength) {
    return { metadata, pages, unpackedBytes };
  }
  throw new Error(`its footer states ${metadata.num_values} values for a column whose pages hold ${values}`);
}

/** Times and decimals stay the integers that they are stored as, because the library would round them. */
function withExactValues(element: SchemaElement): SchemaElement {
  const { converted_type: _, logical_type: __, ...plain } = element;
  const annotation = annotationOf(element);
  if (annotation === 'ENUM') return { ...plain, converted_type: 'UTF8' };
  return /^(?:DATE|TIME|DECIMAL)/u.test(annotation) ? plain : element;
}

/** For INT96, whose nanoseconds the library computes. */
const parsers = { ...DEFAULT_PARSERS, timestampFromNanoseconds: (nanoseconds: bigint) => nanoseconds };

/**
 * The values of a page. For a list, they leave out its gaps, and come with Parquet's definition and repetition levels.
 */
export interface DecodedPage {
  readonly values: ArrayLike<unknown>;
  readonly definitions: ArrayLike<number>;
  readonly repetitions: ArrayLike<number>;
}

/** Decodes the chunks of a column, one page at a time. Throws for damaged bytes. */
export function* decodePages(view: DataView, chunks: readonly Chunk[], field: Field): Generator<DecodedPage> {
  for (const chunk of chunks) yield* decodeChunk(view, chunk, field);
}

function* decodeChunk(view: DataView, { metadata, pages }: Chunk, { path }: Field): Generator<DecodedPage> {
  const decoder = {
    pathInSchema: metadata.path_in_schema,
    type: metadata.type,
    codec: 'UNCOMPRESSED' as const,
    element: withExactValues(path.at(-1)!.element),
    schemaPath: [...path],
    parsers,
    utf8: false,
  };
  const levels: Levels = [getMaxRepetitionLevel(decoder.schemaPath), getMaxDefinitionLevel(decoder.schemaPath)];
  let dictionary: ReturnType<typeof readPage>['data'];
  for (const page of pages) {
    const bytes = unpackPage(view, page, metadata.codec);
    const reader = { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 };
    checkPageRuns(reader.view, page.header, levels, metadata.type === 'BOOLEAN');

    const header = { ...page.header, compressed_page_size: bytes.length };
    const {
      data = [],
      definitionLevels = [],
      repetitionLevels = [],
    } = readPage(reader, header, decoder, dictionary, 0);
    if (header.type === 'DICTIONARY_PAGE') dictionary = convert(data, decoder);
    else yield { values: data, definitions: definitionLevels, repetitions: repetitionLevels };
  }
}

/** The second version of a page keeps its levels unpacked before the values, which may be unpacked too. */
function unpackPage(view: DataView, { header, offset }: Page, codec: ColumnMetaData['codec']): Uint8Array {
  const packed = new Uint8Array(view.buffer, view.byteOffset + offset, header.compressed_page_size);
  const newer = header.data_page_header_v2;
  if (newer === undefined) return decompressPage(packed, header.uncompressed_page_size, codec, compressors);

  const levelBytes = newer.repetition_levels_byte_length + newer.definition_levels_byte_length;
  const valueBytes = header.uncompressed_page_size - levelBytes;
  if (!(levelBytes >= 0 && valueBytes >= 0)) throw new Error('a page has an impossible size');
  if (newer.is_compressed === false || valueBytes === 0) return packed;
  const values = decompressPage(packed.subarray(levelBytes), valueBytes, codec, compressors);
  return Buffer.concat([packed.subarray(0, levelBytes), values]);
}
