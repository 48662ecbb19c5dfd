/**
 * The inner loop of src/platform/subprocesses/crc32.ts, in AssemblyScript. `npm run assembly` compiles it into
 * crc32-code.ts beside that file.
 */

/**
 * Long division by y^300 + y^155 + y^117 + y^89 + 1, with words of 16 bytes as coefficients. The memory begins with the
 * last 300 words of the quotient. The `bytes` behind them are divided, and their quotient is written from `into` on.
 */
export function divide(bytes: usize, into: usize): void {
  for (let at: usize = 0; at < bytes; at += 16) {
    const far = v128.xor(v128.load(at), v128.load(at, 16 * 89));
    const near = v128.xor(v128.load(at, 16 * 117), v128.load(at, 16 * 155));
    v128.store(into + at, v128.xor(v128.load(at, 16 * 300), v128.xor(far, near)));
  }
}
