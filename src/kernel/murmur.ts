/** A fast hash of 128 bits. It tells apart what differs by accident, and is no defence against a forger. */
import { murmurCode } from './murmur-code.ts';

/** What assembly/murmur.ts exports. */
interface Murmur {
  absorb(bytes: number): void;
  finish(at: number, totalBytes: number): void;
}

const blockBytes = 16;
/** Input is copied in pieces that stay in the processor's first cache. */
const pieceBytes = 16_384;

let loaded: { readonly murmur: Murmur; readonly room: Uint8Array } | undefined;

function load(): NonNullable<typeof loaded> {
  const memory = new WebAssembly.Memory({ initial: 1 });
  const module = new WebAssembly.Module(Uint8Array.from(atob(murmurCode), (letter) => letter.charCodeAt(0)));
  const murmur = new WebAssembly.Instance(module, { env: { memory } }).exports as unknown as Murmur;
  return { murmur, room: new Uint8Array(memory.buffer) };
}

/** MurmurHash3_x64_128 of some bytes. */
export function murmur128(bytes: Uint8Array): Uint8Array {
  const { murmur, room } = (loaded ??= load());
  room.fill(0, 0, blockBytes);
  for (let from = 0; ; from += pieceBytes) {
    const piece = bytes.subarray(from, from + pieceBytes);
    const whole = piece.length - (piece.length % blockBytes);
    room.set(piece, blockBytes);
    murmur.absorb(whole);
    if (piece.length === pieceBytes) continue;
    room.fill(0, blockBytes + piece.length, 2 * blockBytes + whole);
    murmur.finish(whole, bytes.length);
    return room.slice(0, blockBytes);
  }
}
