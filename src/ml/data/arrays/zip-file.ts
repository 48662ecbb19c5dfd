/**
 * The members of a zip archive (PKWARE, APPNOTE.TXT §4.3), as `numpy.savez` and `savez_compressed` write it.
 *
 * Only the directory is read here. A member has the stream, CRC-32 and length that a gzip file has (RFC 1952), so it is
 * framed as one, and the port that unpacks gzip inflates it, bounds its size and checks it.
 */
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { DatasetRefused, type NamedFile } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { quoted } from '../table/values.ts';
import { viewOf } from './stored-array.ts';

const signatures = { member: 0x04034b50, entry: 0x02014b50, end: 0x06054b50 } as const;
const fixedBytes = { member: 30, entry: 46, end: 22 } as const;
const methods = { stored: 0, deflated: 8 } as const;
const gzipHeader = Uint8Array.of(0x1f, 0x8b, methods.deflated, 0, 0, 0, 0, 0, 0, 0xff);
const lengthMax = 0xffff;

export const isZip = (bytes: Uint8Array): boolean =>
  bytes.length >= 4 &&
  [signatures.member, signatures.end].some((signature) => viewOf(bytes).getUint32(0, true) === signature);

/** For each name a function that unpacks the member. Both throw `DatasetRefused`. */
export function zipMembers({ name, bytes }: NamedFile, gunzip: Gunzip): ReadonlyMap<string, () => Uint8Array> {
  const view = viewOf(bytes);
  const u16 = (at: number): number => view.getUint16(at, true);
  const u32 = (at: number): number => view.getUint32(at, true);
  const is = (record: keyof typeof signatures, at: number): boolean =>
    at >= 0 && at + fixedBytes[record] <= bytes.length && u32(at) === signatures[record];
  const damageError = (): DatasetRefused =>
    new DatasetRefused(name, 'the archive is cut short or damaged: save or copy it again');
  let end = bytes.length - fixedBytes.end;
  for (const earliest = end - lengthMax; !is('end', end); end -= 1) if (end <= earliest) throw damageError();
  const unpack = (member: string, entry: number): Uint8Array => {
    const method = u16(entry + 10);
    const header = u32(entry + 42);
    if ((u16(entry + 8) & 1) !== 0 || (method !== methods.stored && method !== methods.deflated)) {
      throw new DatasetRefused(
        name,
        `${quoted(member)} is encrypted or packed in another way than numpy.savez_compressed does`,
      );
    }
    const begin = header + fixedBytes.member + u16(header + 26) + u16(header + 28);
    const data = bytes.subarray(begin, begin + u32(entry + 20));
    const checksum = bytes.subarray(entry + 16, entry + 20);
    const length = bytes.subarray(entry + 24, entry + 28);
    try {
      return gunzip(
        concatBytes(gzipHeader, ...(method === methods.stored ? storedBlocks(data) : [data]), checksum, length),
      );
    } catch (error) {
      if (error instanceof DatasetRefused) throw error;
      throw new DatasetRefused(name, `${quoted(member)} is damaged, or larger than 2 GiB when unpacked`);
    }
  };
  const members = new Map<string, () => Uint8Array>();
  for (let left = u16(end + 10), at = u32(end + 16); left > 0; left -= 1) {
    if (!is('entry', at)) throw damageError();
    const entry = at;
    const nameAt = at + fixedBytes.entry;
    const written = bytes.subarray(nameAt, nameAt + u16(entry + 28));
    const header = u32(entry + 42);
    // Names have no checksum, so compare the name in the directory with the copy in the local header.
    const again = is('member', header)
      ? bytes.subarray(header + fixedBytes.member).subarray(0, u16(header + 26))
      : undefined;
    if (again === undefined || !equalBytes(written, again)) throw damageError();
    const member = new TextDecoder().decode(written);
    members.set(member, () => unpack(member, entry));
    at = nameAt + u16(entry + 28) + u16(entry + 30) + u16(entry + 32);
  }
  return members;
}

/** Bytes as a deflate stream without compression (RFC 1951 §3.2.4). */
function storedBlocks(data: Uint8Array): readonly Uint8Array[] {
  return Array.from({ length: Math.floor(data.length / lengthMax) + 1 }, (_, index) => {
    const block = data.subarray(index * lengthMax, (index + 1) * lengthMax);
    const { length } = block;
    return [Uint8Array.of(length < lengthMax ? 1 : 0, length, length >> 8, ~length, ~length >> 8), block];
  }).flat();
}
