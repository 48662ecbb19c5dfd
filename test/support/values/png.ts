/** Writes PNG files of 8 bits, in grey or colour. */
import { crc32, deflateSync } from 'node:zlib';

function chunkOf(type: string, data: Uint8Array): Buffer {
  const chunk = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)]);
  chunk.writeUInt32BE(data.length);
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4);
  return chunk;
}

/** `planes` are one or three channels, each row by row. */
export function encodePng(planes: Uint8Array, height: number, width: number): Buffer {
  const area = height * width;
  const channels = planes.length / area;
  const header = Buffer.alloc(13);
  header.writeUInt32BE(width);
  header.writeUInt32BE(height, 4);
  header.set([8, channels === 1 ? 0 : 2], 8);

  // Each line begins with a 0, which stands for no filter.
  const lines = new Uint8Array(planes.length + height);
  for (let at = 0; at < planes.length; at += 1) {
    const pixel = at % area;
    lines[Math.floor(pixel / width) + 1 + pixel * channels + Math.floor(at / area)] = planes[at]!;
  }
  const chunks = [chunkOf('IHDR', header), chunkOf('IDAT', deflateSync(lines)), chunkOf('IEND', new Uint8Array())];
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), ...chunks]);
}
