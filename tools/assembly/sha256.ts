/**
 * SHA-256 (FIPS 180-4) in AssemblyScript. `npm run assembly` compiles this file into src/crypto/sha256-code.ts.
 *
 * The state is the first 32 bytes of the memory. The compiler puts the constants between the schedule and the input.
 */

const scheduleAt: u32 = 64;
const inputAt: u32 = 2048;
const blockBytes: u32 = 64;

const firstState = memory.data<u32>([
  0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
]);

const roundConstants = memory.data<u32>([
  0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5, 0xd807aa98,
  0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786,
  0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8,
  0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13,
  0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819,
  0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a,
  0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7,
  0xc67178f2,
]);

/**
 * Copies two words, and reverses the bytes of each. Without SIMD, because runs that do not train must work without it.
 */
/* inline */ function copySwapped(to: u32, from: u32): void {
  store<u64>(to, rotl<u64>(bswap<u64>(load<u64>(from)), 32));
}

/** Expands a block into the 64 words of the schedule (§6.2.2, step 1). */
function expand(block: u32): void {
  for (let at: u32 = 0; at < blockBytes; at += 8) copySwapped(scheduleAt + at, block + at);
  for (let at: u32 = scheduleAt; at < scheduleAt + 192; at += 4) {
    const early = load<u32>(at, 4);
    const late = load<u32>(at, 56);
    const sigma0 = rotr(early, 7) ^ rotr(early, 18) ^ (early >> 3);
    const sigma1 = rotr(late, 17) ^ rotr(late, 19) ^ (late >> 10);
    store<u32>(at, load<u32>(at) + sigma0 + load<u32>(at, 36) + sigma1, 64);
  }
}

/** T1 of step 3, without h. `at` is four times the number of the round. */
/* inline */ function firstSum(e: u32, f: u32, g: u32, at: u32): u32 {
  const word = load<u32>(at, scheduleAt) + load<u32>(at, roundConstants);
  return word + (g ^ (e & (f ^ g))) + (rotr(e, 6) ^ rotr(e, 11) ^ rotr(e, 25));
}

/** T2 of step 3. */
/* inline */ function secondSum(a: u32, b: u32, c: u32): u32 {
  return (rotr(a, 2) ^ rotr(a, 13) ^ rotr(a, 22)) + (b ^ ((a ^ b) & (b ^ c)));
}

/** Steps 2 to 4. The variables change roles instead of values, and have their first roles again after eight rounds. */
function compress(): void {
  let a = load<u32>(0);
  let b = load<u32>(4);
  let c = load<u32>(8);
  let d = load<u32>(12);
  let e = load<u32>(16);
  let f = load<u32>(20);
  let g = load<u32>(24);
  let h = load<u32>(28);
  for (let at: u32 = 0; at < 256; at += 32) {
    h += firstSum(e, f, g, at);
    d += h;
    h += secondSum(a, b, c);
    g += firstSum(d, e, f, at + 4);
    c += g;
    g += secondSum(h, a, b);
    f += firstSum(c, d, e, at + 8);
    b += f;
    f += secondSum(g, h, a);
    e += firstSum(b, c, d, at + 12);
    a += e;
    e += secondSum(f, g, h);
    d += firstSum(a, b, c, at + 16);
    h += d;
    d += secondSum(e, f, g);
    c += firstSum(h, a, b, at + 20);
    g += c;
    c += secondSum(d, e, f);
    b += firstSum(g, h, a, at + 24);
    f += b;
    b += secondSum(c, d, e);
    a += firstSum(f, g, h, at + 28);
    e += a;
    a += secondSum(b, c, d);
  }
  store<u32>(0, load<u32>(0) + a);
  store<u32>(4, load<u32>(4) + b);
  store<u32>(8, load<u32>(8) + c);
  store<u32>(12, load<u32>(12) + d);
  store<u32>(16, load<u32>(16) + e);
  store<u32>(20, load<u32>(20) + f);
  store<u32>(24, load<u32>(24) + g);
  store<u32>(28, load<u32>(28) + h);
}

export function begin(): void {
  for (let at: u32 = 0; at < 32; at += 8) store<u64>(at, load<u64>(firstState + at));
}

/** Takes so many bytes of the input, a multiple of 64. */
export function absorb(bytes: u32): void {
  for (let at: u32 = 0; at < bytes; at += blockBytes) {
    expand(inputAt + at);
    compress();
  }
}

/** Pads and takes the last bytes of the input, and leaves the digest in the place of the state. */
export function finish(bytes: u32, totalBytes: f64): void {
  const paddedBytes = (bytes + 8 + blockBytes) & ~(blockBytes - 1);
  for (let at = bytes; at < paddedBytes; at += 8) store<u64>(at, 0, inputAt);
  store<u8>(bytes, 0x80, inputAt);
  store<u64>(paddedBytes - 8, bswap<u64>((<u64>totalBytes) << 3), inputAt);
  absorb(paddedBytes);
  for (let at: u32 = 0; at < 32; at += 8) copySwapped(at, at);
}
