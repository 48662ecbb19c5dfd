/**
 * Philox4x32 with ten rounds (Salmon, Moraes, Dror, Shaw: "Parallel random numbers: as easy as 1, 2, 3", SC 2011,
 * §3.3), in AssemblyScript: each round wants two products of 64 bits, which JavaScript has to put together from halves.
 *
 * `npm run assembly` compiles it into src/kernel/numbers/philox-code.ts.
 */

const multiplier0: u64 = 0xd2511f53;
const multiplier1: u64 = 0xcd9e8d57;
/** Key schedule (§3.3): the golden ratio, and the square root of 3 less 1. */
const weyl0: u32 = 0x9e3779b9;
const weyl1: u32 = 0xbb67ae85;

/**
 * Mixes a counter of four words under a key of two. The four words of the result stand at the beginning of the memory.
 */
export function mix(word0: u32, word1: u32, word2: u32, word3: u32, keyLow: u32, keyHigh: u32): void {
  for (let round = 0; round < 10; round += 1) {
    const product0 = multiplier0 * <u64>word0;
    const product1 = multiplier1 * <u64>word2;
    word0 = <u32>(product1 >> 32) ^ word1 ^ keyLow;
    word1 = <u32>product1;
    word2 = <u32>(product0 >> 32) ^ word3 ^ keyHigh;
    word3 = <u32>product0;
    keyLow += weyl0;
    keyHigh += weyl1;
  }
  store<u32>(0, word0);
  store<u32>(0, word1, 4);
  store<u32>(0, word2, 8);
  store<u32>(0, word3, 12);
}
