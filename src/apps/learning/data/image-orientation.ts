/** Finds the orientation of a PNG or JPEG file where Pillow's `exif_transpose` does: in EXIF data, or else in XMP. */
import { inflateSync } from 'node:zlib';

interface Metadata {
  exif?: Buffer;
  xmp?: string;
}

const orientationTag = 0x0112;
const exifPrefix = 'Exif\0\0';
const xmpPrefix = 'http://ns.adobe.com/xap/1.0/\0';
/** A compressed text of a PNG file is unpacked up to this size. */
const textBytesMax = 4 * 1024 * 1024;

/** The EXIF orientation, from 1 to 8. It is 1, upright, where the metadata are missing or damaged. */
export function orientationOf(bytes: Uint8Array, format: 'png' | 'jpeg'): number {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const { exif, xmp = '' } = format === 'png' ? pngMetadata(file) : jpegMetadata(file);
  const orientation = (exif && exifOrientation(exif)) ?? Number(/tiff:Orientation(?:=["']|>)(\d)/u.exec(xmp)?.[1]);
  return orientation >= 1 && orientation <= 8 ? orientation : 1;
}

const beginsWith = (bytes: Buffer, text: string): boolean => bytes.toString('latin1', 0, text.length) === text;

function jpegMetadata(file: Buffer): Metadata {
  const application1 = 0xffe1;
  const startOfScan = 0xffda;
  const found: Metadata = {};
  for (let at = 2; at + 4 <= file.length && file.readUInt16BE(at) !== startOfScan;) {
    const marker = file.readUInt16BE(at);
    const isPadding = marker < 0xffc0 || marker === 0xffff;
    const end = at + (isPadding ? 1 : 2 + file.readUInt16BE(at + 2));
    if (marker === application1) {
      const segment = file.subarray(at + 4, end);
      if (beginsWith(segment, exifPrefix)) found.exif ??= segment;
      if (beginsWith(segment, xmpPrefix)) found.xmp ??= segment.toString('latin1');
    }
    at = end;
  }
  return found;
}

function pngMetadata(file: Buffer): Metadata {
  const found: Metadata = {};
  for (let at = 8; at + 12 <= file.length; at += 12 + file.readUInt32BE(at)) {
    const type = file.toString('latin1', at + 4, at + 8);
    const chunk = file.subarray(at + 8, at + 8 + file.readUInt32BE(at));
    if (type === 'eXIf') found.exif = chunk;
    if (!['tEXt', 'zTXt', 'iTXt'].includes(type)) continue;
    if (beginsWith(chunk, 'XML:com.adobe.xmp\0')) found.xmp ??= textOf(type, chunk);
    // ImageMagick and GIMP write EXIF data as hexadecimal text, after three lines of heading.
    if (beginsWith(chunk, 'Raw profile type exif\0')) {
      found.exif ??= Buffer.from(textOf(type, chunk).split('\n').slice(3).join(''), 'hex');
    }
  }
  return found;
}

/** The text of a tEXt, zTXt or iTXt chunk; empty if it cannot be unpacked. */
function textOf(type: string, chunk: Buffer): string {
  const afterText = (from: number): number => chunk.indexOf(0, from) + 1;
  const afterKeyword = afterText(0);
  if (type === 'tEXt') return chunk.toString('latin1', afterKeyword);
  const content = chunk.subarray(type === 'zTXt' ? afterKeyword + 1 : afterText(afterText(afterKeyword + 2)));
  if (type === 'iTXt' && chunk[afterKeyword] === 0) return content.toString('latin1');
  try {
    return inflateSync(content, { maxOutputLength: textBytesMax }).toString('latin1');
  } catch {
    return '';
  }
}

/** The orientation in the first directory of a TIFF structure, whose entries have 12 bytes. */
function exifOrientation(exif: Buffer): number | undefined {
  const tiff = beginsWith(exif, exifPrefix) ? exif.subarray(exifPrefix.length) : exif;
  const isLittleEndian = beginsWith(tiff, 'II');
  const read = (at: number, bytes: number): number => {
    if (at + bytes > tiff.length) return 0;
    return isLittleEndian ? tiff.readUIntLE(at, bytes) : tiff.readUIntBE(at, bytes);
  };
  const directory = read(4, 4);
  for (let index = 0; index < read(directory, 2); index += 1) {
    const entry = directory + 2 + 12 * index;
    const isLong = read(entry + 2, 2) === 4;
    if (read(entry, 2) === orientationTag) return read(entry + 8, isLong ? 4 : 2);
  }
  return undefined;
}
