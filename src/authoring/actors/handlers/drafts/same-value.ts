/** Finds out whether a handler has changed something that no proxy watches. */
import type { Value } from '../../../../kernel/codec.ts';
import { isList } from '../../../../kernel/collections/sparse-tree.ts';
import { isRecord } from '../../../../kernel/values/rich-values.ts';

/** Shorter arrays are compared byte by byte, because a view of their words costs more than it saves. */
const wordwiseBytesMin = 256;

function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  const { length } = a;
  if (length !== b.length) return false;
  let at = 0;
  if (length >= wordwiseBytesMin) {
    const first = new DataView(a.buffer, a.byteOffset);
    const second = new DataView(b.buffer, b.byteOffset);
    for (; at + 4 <= length; at += 4) if (first.getInt32(at, true) !== second.getInt32(at, true)) return false;
  }
  for (; at < length; at += 1) if (a[at] !== b[at]) return false;
  return true;
}

/** Whether two plain values are equal, with their fields in the same order. Shared parts are not searched. */
export function isSameValue(a: Value | undefined, b: Value | undefined): boolean {
  if (Object.is(a, b)) return true;
  if (a instanceof Uint8Array) return b instanceof Uint8Array && isSameBytes(a, b);
  if (isList(a)) return isList(b) && a.length === b.length && a.every((item, index) => isSameValue(item, b[index]));
  if (!isRecord(a) || !isRecord(b)) return false;
  const keys = Object.keys(a);
  const others = Object.keys(b);
  if (keys.length !== others.length) return false;
  return keys.every((key, index) => key === others[index] && isSameValue(a[key], b[key]));
}
