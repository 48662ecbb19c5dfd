/**
 * Names Orrery's version in a safetensors file, as `orrery.version` in its metadata.
 *
 * This happens only where a file is handed to the user. The files that roles and tasks make are hashed into traces and
 * blocks, and must have the same bytes in every version.
 */
import { version } from './version.ts';

const lengthBytes = 8;
const opening = '{"__metadata__":{';
const versionEntry = /^"orrery\.version":"[\w.+-]{1,64}",/u;

/** Returns the file with a version in it. A file of another format, or without metadata, is returned as it is. */
export const addVersion = (file: Uint8Array, named: string = version()): Uint8Array =>
  joinPieces(addVersionInPieces(file, named));

/** `addVersion` as consecutive pieces, which spares a copy of the tensors. */
export const addVersionInPieces = (file: Uint8Array, named: string = version()): Uint8Array[] =>
  replaceEntry(file, `"orrery.version":"${named}",`);

/** Returns the file as it was before `addVersion` of any version. */
export const removeVersion = (file: Uint8Array): Uint8Array => joinPieces(replaceEntry(file, ''));

const joinPieces = (pieces: Uint8Array[]): Uint8Array => (pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces));

function replaceEntry(file: Uint8Array, entry: string): Uint8Array[] {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length);
  const entriesAt = lengthBytes + opening.length;
  if (bytes.toString('utf8', lengthBytes, entriesAt + 1) !== `${opening}"`) return [file];

  const dataAt = lengthBytes + Number(bytes.readBigUInt64LE());
  const header = opening + entry + bytes.toString('utf8', entriesAt, dataAt).replace(versionEntry, '').trimEnd();

  // Spaces pad the header to a multiple of eight bytes, which keeps the tensors aligned.
  const headerBytes = Math.ceil(Buffer.byteLength(header) / 8) * 8;
  const head = Buffer.alloc(lengthBytes + headerBytes, ' ');
  head.writeBigUInt64LE(BigInt(headerBytes));
  head.write(header, lengthBytes);
  return [head, bytes.subarray(dataAt)];
}
