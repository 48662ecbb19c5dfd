/**
 * Checks the run lengths in a page of a Parquet file. The library repeats a value as often as a run says, so one
 * damaged number could take all memory.
 */
import type { parquetHeader } from 'hyparquet/src/column.js';
import { readVarInt } from 'hyparquet/src/thrift.js';

/** The highest repetition level and definition level of a column. */
export type Levels = readonly [repetition: number, definition: number];

/** Writers fill the last run of packed bits up to a block. */
const paddingMax = 4_096;

/** Follows the runs from `offset` until they cover `count` values, or the page ends. */
function checkRuns(view: DataView, offset: number, bits: number, count: number): void {
  const reader = { view, offset };
  for (let seen = 0; seen < count && reader.offset < view.byteLength;) {
    const header = readVarInt(reader);
    const isPacked = (header & 1) === 1;
    const length = header >>> 1;
    seen += isPacked ? 8 * length : length;
    reader.offset += isPacked ? bits * length : Math.ceil(bits / 8);
    if (seen > count + paddingMax) throw new Error('a run is longer than its page');
  }
}

/** `view` is the unpacked page. Throws for a run that is longer than the page. */
export function checkPageRuns(
  view: DataView,
  header: ReturnType<typeof parquetHeader>,
  levels: Levels,
  isBoolean: boolean,
): void {
  const newer = header.data_page_header_v2;
  const data = newer ?? header.data_page_header;
  if (data === undefined) return;

  // The first version of a page has the length of its levels before them, and the second in its header.
  const lengths = newer && [newer.repetition_levels_byte_length, newer.definition_levels_byte_length];
  let offset = 0;
  for (const [at, level] of levels.entries()) {
    if (level > 0) checkRuns(view, lengths ? offset : offset + 4, 32 - Math.clz32(level), data.num_values);
    offset += lengths?.[at] ?? (level > 0 ? 4 + view.getUint32(offset, true) : 0);
  }

  if (!/RLE|DICTIONARY/u.test(data.encoding) || offset >= view.byteLength) return;
  const hasBits = newer === undefined ? isBoolean : data.encoding === 'RLE';
  checkRuns(view, offset + (hasBits ? 4 : 1), hasBits ? 1 : view.getUint8(offset), data.num_values);
}
