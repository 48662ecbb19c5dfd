// Compression at once, by callbacks, and in both kinds of streams.
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import zlib from 'node:zlib';

const text = Buffer.from(Array.from({ length: 20_000 }, (_, at) => (at * at) % 9_973).join(' '));
const quick = { params: { [zlib.constants.BROTLI_PARAM_QUALITY]: 2 } };
const wordsOf = (error) => [error instanceof Error, error.code, error.errno, error.message];

for (const [pack, unpack, Unpack, options] of [
  ['deflate', 'inflate', 'Inflate', { dictionary: Buffer.from('1 4 9') }],
  ['deflateRaw', 'inflateRaw', 'InflateRaw', { level: 1 }],
  ['gzip', 'unzip', 'Gunzip', {}],
  ['brotliCompress', 'brotliDecompress', 'BrotliDecompress', quick],
  ['zstdCompress', 'zstdDecompress', 'ZstdDecompress', {}],
]) {
  const packed = await promisify(zlib[pack])(text, options);
  const back = options === quick ? {} : options;
  const pieces = Readable.from([packed.subarray(0, 9), packed.subarray(9)]).pipe(new zlib[Unpack](back));
  console.log(pack, hash('sha1', packed), zlib[`${unpack}Sync`](packed, back).equals(text));
  console.log(Buffer.concat(await pieces.toArray()).equals(text));
  console.log(await promisify(zlib[unpack])(Buffer.alloc(40, 255)).catch(wordsOf));
  try {
    zlib[`${unpack}Sync`](packed.subarray(0, 30), back);
  } catch (error) {
    console.log(wordsOf(error));
  }
}

const deflate = zlib.createDeflateRaw();
deflate.write('abc');
await new Promise((done) => deflate.params(0, zlib.constants.Z_DEFAULT_STRATEGY, done));
deflate.write('def');
await new Promise((done) => deflate.flush(zlib.constants.Z_SYNC_FLUSH, done));
console.log(deflate.read(), zlib.crc32('abc'));
deflate.reset();
deflate.close();

const web = ReadableStream.from([text]).pipeThrough(new CompressionStream('gzip'));
console.log(Buffer.concat(await Array.fromAsync(web.pipeThrough(new DecompressionStream('gzip')))).equals(text));
