/** Unpacks data files by node:zlib, with a limit on the unpacked size. */
import { gunzipSync } from 'node:zlib';

/** No data file of Orrery is larger when unpacked; a small file that unpacks to more is an attack. */
const unpackedBytesMax = 1024 * 1024 * 1024;

/** The unpacked bytes. Throws the error of node:zlib for bytes that are not a gzip file. */
export const gunzipData = (bytes: Uint8Array): Uint8Array =>
  new Uint8Array(gunzipSync(bytes, { maxOutputLength: unpackedBytesMax }));
