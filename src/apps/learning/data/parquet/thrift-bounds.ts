/**
 * Walks a structure in Thrift's compact protocol, as a Parquet footer is one, without building it. The library takes
 * the memory for a list as soon as it has read its length.
 */
import { readVarInt } from 'hyparquet/src/thrift.js';

/** The list items that one footer or page header may have. */
const itemsMax = 2_000_000;
const depthMax = 32;

const types = { true: 1, false: 2, byte: 3, double: 7, binary: 8, list: 9, struct: 12 };

/** Throws unless a whole structure of a bounded size begins at `offset`. */
export function checkThrift(view: DataView, offset: number): void {
  const reader = { view, offset };
  let items = 0;
  const nextByte = (): number => {
    reader.offset += 1;
    return view.getUint8(reader.offset - 1);
  };

  const skipList = (depth: number): void => {
    const head = nextByte();
    const length = head >> 4 === 15 ? readVarInt(reader) >>> 0 : head >> 4;
    items += length;
    if (items > itemsMax) throw new Error(`its metadata list more than ${itemsMax} items`);

    // In a list, a truth value takes a byte.
    const type = head & 15;
    for (let item = 0; item < length; item += 1) skip(type <= types.false ? types.byte : type, depth + 1);
  };

  const skipStruct = (depth: number): void => {
    for (let head = nextByte(); (head & 15) !== 0; head = nextByte()) {
      if (head >> 4 === 0) readVarInt(reader);
      skip(head & 15, depth + 1);
    }
  };

  const skip = (type: number, depth: number): void => {
    if (depth > depthMax) throw new Error('its metadata are nested too deeply');
    if (type === types.struct) skipStruct(depth);
    else if (type === types.list) skipList(depth);
    else if (type === types.byte) reader.offset += 1;
    else if (type === types.double) reader.offset += 8;
    else if (type > types.false) {
      const number = readVarInt(reader) >>> 0;
      if (type === types.binary) reader.offset += number;
    }
  };
  skipStruct(0);
}
