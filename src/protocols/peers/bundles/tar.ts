/**
 * Tar archives in memory (POSIX.1-2017, pax, "ustar Interchange Format").
 *
 * The reader takes the ustar, pax and GNU formats, and refuses the whole archive for one unsafe entry. It is
 * synchronous, because it runs inside the vault. The writer gives the same bytes for the same files: no times, no
 * owners, mode 0644.
 */
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { compareText } from '../../../kernel/ids.ts';
import { bundleLimits, refuseBundle } from './limits.ts';

export type BundleFile = { readonly path: string; readonly bytes: Uint8Array };

const blockBytes = 512;
/** The offset and length of each header field. */
const fields = {
  name: [0, 100],
  mode: [100, 8],
  user: [108, 8],
  group: [116, 8],
  size: [124, 12],
  time: [136, 12],
  checksum: [148, 8],
  type: [156, 1],
  magic: [257, 8],
  prefix: [345, 155],
} as const;
type Field = keyof typeof fields;

const utf8 = new TextEncoder();
const lenient = new TextDecoder('utf-8', { ignoreBOM: true });
const paddedLength = (bytes: number): number => Math.ceil(bytes / blockBytes) * blockBytes;
const fieldOf = (header: Uint8Array, field: Field): Uint8Array =>
  header.subarray(fields[field][0], fields[field][0] + fields[field][1]);
const textOf = (bytes: Uint8Array): string =>
  lenient.decode(bytes.includes(0) ? bytes.subarray(0, bytes.indexOf(0)) : bytes);
const sumOf = (bytes: Uint8Array): number => bytes.reduce((sum, byte) => sum + byte, 0);
/** The checksum counts its own field as eight spaces. */
const checksumOf = (header: Uint8Array): number => sumOf(header) - sumOf(fieldOf(header, 'checksum')) + 8 * 0x20;

function octalOf(header: Uint8Array, field: Field): number {
  const text = textOf(fieldOf(header, field)).trim();
  return /^[0-7]+$/u.test(text) ? Number.parseInt(text, 8) : refuseBundle('damagedArchive');
}

function entryOf(name: Uint8Array, type: string, bytes: Uint8Array): Uint8Array {
  const entry = new Uint8Array(blockBytes + paddedLength(bytes.length));
  const put = (field: Field, text: string): void => entry.set(utf8.encode(text), fields[field][0]);
  const putOctal = (field: Field, value: number): void =>
    put(field, value.toString(8).padStart(fields[field][1] - 1, '0'));
  entry.set(name.subarray(0, fields.name[1]));
  for (const field of ['user', 'group', 'time'] as const) putOctal(field, 0);
  putOctal('mode', 0o644);
  putOctal('size', bytes.length);
  put('type', type);
  put('magic', 'ustar\u000000');
  putOctal('checksum', checksumOf(entry.subarray(0, blockBytes)));
  entry.set(bytes, blockBytes);
  return entry;
}

export function writeTar(files: readonly BundleFile[]): Uint8Array {
  const entries = files.flatMap(({ path, bytes }) => {
    const name = utf8.encode(path);
    if (name.length <= fields.name[1]) return [entryOf(name, '0', bytes)];
    // A pax record begins with its own length, which has three digits for every allowed path.
    const record = utf8.encode(`${name.length + '000 path=\n'.length} path=${path}\n`);
    return [entryOf(utf8.encode('PaxHeader'), 'x', record), entryOf(name, '0', bytes)];
  });
  return concatBytes(...entries, new Uint8Array(2 * blockBytes));
}

/** The path in a pax header. Records that would change an entry's size or content are refused. */
function paxPathOf(body: Uint8Array): string | undefined {
  let path: string | undefined;
  for (let at = 0; at < body.length;) {
    const length = Number(/^[1-9]\d{0,5}(?= )/u.exec(lenient.decode(body.subarray(at, at + 7)))?.[0] ?? Infinity);
    const record =
      at + length <= body.length ? /^\d+ ([^=]+)=(.*)\n$/su.exec(lenient.decode(body.subarray(at, at + length))) : null;
    const [, key, value] = record ?? refuseBundle('damagedArchive');
    if (key === 'size' || key!.startsWith('GNU.sparse')) refuseBundle('specialEntry');
    if (key === 'path') path = value;
    at += length;
  }
  return path;
}

function headerPathOf(header: Uint8Array): string {
  // GNU's format, whose magic ends in spaces, keeps other data in place of the prefix.
  const prefix = textOf(fieldOf(header, 'magic')) === 'ustar' ? textOf(fieldOf(header, 'prefix')) : '';
  return (prefix === '' ? '' : `${prefix}/`) + textOf(fieldOf(header, 'name'));
}

/** The path without "." and empty segments. */
function safePath(path: string): string {
  const segments = path.split('/').filter((segment) => segment !== '' && segment !== '.');
  if (path.startsWith('/') || segments.includes('..')) refuseBundle('climbingPath');
  if (utf8.encode(path).length > bundleLimits.pathBytesMax || /[\p{Cc}\\:\uFFFD]/u.test(path)) {
    refuseBundle('invalidPath');
  }
  return segments.join('/');
}

function* entriesOf(archive: Uint8Array): Generator<BundleFile & { readonly type: string; readonly mode: number }> {
  let longPath: string | undefined;
  let at = 0;
  while (archive.subarray(at).some((byte) => byte !== 0)) {
    const header = archive.subarray(at, at + blockBytes);
    if (octalOf(header, 'checksum') !== checksumOf(header)) refuseBundle('damagedArchive');
    const size = octalOf(header, 'size');
    if (size > bundleLimits.archiveBytesMax) refuseBundle('oversizeBundle');
    const bytes = archive.subarray(at + blockBytes, at + blockBytes + size);
    const type = textOf(fieldOf(header, 'type')) || '0';
    at += blockBytes + paddedLength(size);
    if (type === 'L' || type === 'x') {
      longPath = type === 'L' ? textOf(bytes) : paxPathOf(bytes);
    } else if (type !== 'g' || paxPathOf(bytes) !== undefined) {
      yield { path: longPath ?? headerPathOf(header), bytes, type, mode: octalOf(header, 'mode') };
      longPath = undefined;
    }
  }
  if (at + 2 * blockBytes > archive.length || longPath !== undefined) refuseBundle('damagedArchive');
}

/** The files of an archive, sorted by path. Throws `ActRefused` with a key of `bundleRefusals`. */
export function readTar(archive: Uint8Array): BundleFile[] {
  if (archive.length > bundleLimits.archiveBytesMax) refuseBundle('oversizeBundle');
  const files: BundleFile[] = [];
  let entries = 0;
  for (const entry of entriesOf(archive)) {
    entries += 1;
    if (entries > bundleLimits.entriesMax) refuseBundle('tooManyEntries');
    if (['1', '2', 'K'].includes(entry.type)) refuseBundle('linkEntry');
    const path = safePath(entry.path);
    if (entry.type === '5') continue;
    if (entry.type !== '0') refuseBundle('specialEntry');
    if ((entry.mode & 0o7000) !== 0) refuseBundle('setuidEntry');
    if (path === '') refuseBundle('invalidPath');
    if (files.some((file) => `${file.path}/`.startsWith(`${path}/`) || path.startsWith(`${file.path}/`))) {
      refuseBundle('duplicatePath');
    }
    files.push({ path, bytes: entry.bytes });
  }
  return files.sort((a, b) => compareText(a.path, b.path));
}
