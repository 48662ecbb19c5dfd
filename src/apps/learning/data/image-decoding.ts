/**
 * Decodes PNG and JPEG files by WebAssembly, which gives the same pixels on every machine. Loaded only where a folder
 * has images.
 */
import decodeJpeg, { init as startJpeg } from '@jsquash/jpeg/decode.js';
import { decode as decodePng } from '@jsquash/png/decode.js';
import { viewOf } from '../../../ml/data/arrays/stored-array.ts';
import { upright, type DecodedImage } from '../../../ml/data/images/pixel-planes.ts';
import type { ImageSize } from '../../../ml/data/own-options.ts';
import { orientationOf } from './image-orientation.ts';

/** A small file may declare any size, so the header is looked at before memory is taken. */
const pixelsMax = 64_000_000;
const sideMax = 65_535;
/** The place of the bit depth in the header of a PNG file. */
const pngDepthAt = 24;
const damaged = 'the image is cut short or damaged';

function restartJpeg(): Promise<void> {
  // libjpeg only warns where data are missing, and fills the rest of the image with grey.
  const printErr = (warning: string): void => {
    if (/premature end|bad huffman code/iu.test(warning)) throw new Error(warning);
  };
  // The library hands options that it does not declare to its codec.
  return startJpeg({ printErr } as Parameters<typeof startJpeg>[0]);
}
await restartJpeg();

/** The pixels of a file, turned as its metadata say, or why there are none. Its first bytes tell its format. */
export async function decodeImage(bytes: Uint8Array): Promise<DecodedImage | string> {
  const view = viewOf(bytes);
  if (bytes.length < 24) return damaged;
  const isPng = view.getUint32(0) === 0x89504e47;
  if (!isPng && view.getUint16(0) !== 0xffd8) return 'the file is neither a PNG nor a JPEG image, despite its name';
  const size = isPng ? { width: view.getUint32(16), height: view.getUint32(20) } : jpegSize(view);
  if (typeof size === 'string') return size;
  if (size.height * size.width > pixelsMax || Math.max(size.height, size.width) > sideMax) {
    return `an image of ${size.height} × ${size.width} has more than ${pixelsMax} pixels, or ${sideMax} a side`;
  }
  const { buffer } = new Uint8Array(bytes);
  try {
    if (!isPng) return upright(await decodeJpeg(buffer, { preserveOrientation: false }), orientationOf(bytes, 'jpeg'));
    const image = await (bytes[pngDepthAt] === 16 ? decodePng(buffer, { bitDepth: 16 }) : decodePng(buffer));
    return upright(image, orientationOf(bytes, 'png'));
  } catch {
    if (!isPng) await restartJpeg(); // After an error it has not freed its memory.
    return damaged;
  }
}

/** The size in the frame header (ITU-T T.81, B.2.2), or why the file is not read. */
function jpegSize(view: DataView): ImageSize | string {
  for (let at = 2; at + 10 <= view.byteLength;) {
    const marker = view.getUint16(at);
    if (marker >= 0xffc0 && marker <= 0xffc2) {
      if (view.getUint8(at + 9) === 4) return 'a JPEG image in CMYK is not read: convert it to RGB';
      return { height: view.getUint16(at + 5), width: view.getUint16(at + 7) };
    }
    if (marker > 0xffc2 && marker <= 0xffcf && marker !== 0xffc4) {
      return 'only baseline and progressive JPEG images are read';
    }
    const hasLength = marker === 0xffc4 || (marker >= 0xffda && marker < 0xffff);
    at += hasLength ? 2 + view.getUint16(at + 2) : 1;
  }
  return damaged;
}
