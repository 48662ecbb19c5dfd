/**
 * MurmurHash3_x64_128 with seed 0 (A. Appleby, SMHasher, 2011; public domain), in AssemblyScript: it multiplies words
 * of 64 bits.
 *
 * The state is the first 16 bytes of the memory, and the input stands behind it. `npm run assembly` compiles this file
 * into src/kernel/hashing/murmur-code.ts.
 */

const c1: u64 = ((<u64>0x87c37b91) << 32) | 0x114253d5;
const c2: u64 = ((<u64>0x4cf5ad43) << 32) | 0x2745937f;

function firstWordAt(at: u32): u64 {
  return rotl<u64>(load<u64>(at, 16) * c1, 31) * c2;
}

function secondWordAt(at: u32): u64 {
  return rotl<u64>(load<u64>(at, 24) * c2, 33) * c1;
}

function avalanche(word: u64): u64 {
  word = (word ^ (word >> 33)) * (((<u64>0xff51afd7) << 32) | 0xed558ccd);
  word = (word ^ (word >> 33)) * (((<u64>0xc4ceb9fe) << 32) | 0x1a85ec53);
  return word ^ (word >> 33);
}

/** Takes so many bytes of the input, a multiple of 16. */
export function absorb(bytes: u32): void {
  let h1 = load<u64>(0);
  let h2 = load<u64>(8);
  for (let at: u32 = 0; at < bytes; at += 16) {
    h1 = (rotl<u64>(h1 ^ firstWordAt(at), 27) + h2) * 5 + 0x52dce729;
    h2 = (rotl<u64>(h2 ^ secondWordAt(at), 31) + h1) * 5 + 0x38495ab5;
  }
  store<u64>(0, h1);
  store<u64>(8, h2);
}

/**
 * Takes the last bytes, which begin at `at` and are padded with zeros to 16, and leaves the hash in the place of the
 * state.
 */
export function finish(at: u32, totalBytes: u32): void {
  let h1 = load<u64>(0) ^ firstWordAt(at) ^ <u64>totalBytes;
  let h2 = load<u64>(8) ^ secondWordAt(at) ^ <u64>totalBytes;
  h1 += h2;
  h2 = avalanche(h2 + h1);
  h1 = avalanche(h1) + h2;
  store<u64>(0, h1);
  store<u64>(8, h2 + h1);
}
