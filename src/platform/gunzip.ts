/** Unpacks data files by node:zlib, with a limit on the unpacked size. */
import { gunzipSync } from 'node:zlib';
import { limits } from '../kernel/limits.ts';

/** The unpacked bytes. Throws the error of node:zlib for bytes that are not a gzip file. */
export const gunzipData = (bytes: Uint8Array): Uint8Array =>
  new Uint8Array(gunzipSync(bytes, { maxOutputLength: limits.dataFileBytesMax }));
