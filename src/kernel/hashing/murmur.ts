/** A fast 128-bit hash. It detects accidental differences and is not cryptographic. */
import { loadWasm } from '../compiling/web-assembly.ts';
import { murmurCode } from './murmur-code.ts';

/** What tools/assembly/murmur.ts exports. */
interface Murmur {
  absorb(bytes: number): void;
  finish(at: number, totalBytes: number): void;
}

const blockBytes = 16;
/** Input is copied in chunks that stay in the processor's first cache. */
const chunkBytes = 16_384;

let loaded: { readonly murmur: Murmur; readonly buffer: Uint8Array } | undefined;

function load(): NonNullable<typeof loaded> {
  const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
  const murmur = loadWasm<Murmur>(murmurCode, memory);
  return { murmur, buffer: new Uint8Array(memory.buffer) };
}

/** MurmurHash3_x64_128 of some bytes. */
export function murmur128(bytes: Uint8Array): Uint8Array {
  const { murmur, buffer } = (loaded ??= load());
  buffer.fill(0, 0, blockBytes);
  for (let from = 0; ; from += chunkBytes) {
    const chunk = bytes.subarray(from, from + chunkBytes);
    const whole = chunk.length - (chunk.length % blockBytes);
    buffer.set(chunk, blockBytes);
    murmur.absorb(whole);
    if (chunk.length === chunkBytes) continue;
    buffer.fill(0, blockBytes + chunk.length, 2 * blockBytes + whole);
    murmur.finish(whole, bytes.length);
    return buffer.slice(0, blockBytes);
  }
}
