/**
 * zlib's CRC-32, faster for large replies. Node's zlib computes it with tables on x86.
 *
 * With y = x^128, y^300 + y^155 + y^117 + y^89 + 1 is a multiple of the CRC's polynomial. A message therefore has the CRC
 * of its remainder by that multiple, and this division takes only four XORs for 16 bytes.
 * The method is Chorba (S. Russell, arXiv:2412.16398).
 */
import { crc32 as zlibCrc32 } from 'node:zlib';
import { canRunWasm, loadWasm } from '../../kernel/compiling/web-assembly.ts';
import { crc32Code } from './crc32-code.ts';

const remainderBytes = 16 * 300;
const blockBytes = 16_384;
const dividedBytesMin = 1024 * 1024;

type Kernels = { divide(bytes: number, into: number): void };

let kept: (Kernels & { readonly memory: Uint8Array }) | undefined;

function loadKernels(): typeof kept {
  if (!canRunWasm(crc32Code)) return undefined;
  const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
  return { ...loadWasm<Kernels>(crc32Code, memory), memory: new Uint8Array(memory.buffer) };
}

/** The CRC-32 of some bytes, as an unsigned integer. */
export function crc32(bytes: Uint8Array): number {
  const kernels = bytes.length < dividedBytesMin ? undefined : (kept ??= loadKernels());
  if (kernels === undefined) return zlibCrc32(bytes);
  const { memory, divide } = kernels;

  // A CRC begins by inverting four bytes. The first word of the memory is added to the message's first word only.
  memory.fill(0, 0, remainderBytes).fill(0xff, 0, 4);
  let at = 0;
  for (; at + blockBytes + remainderBytes <= bytes.length; at += blockBytes) {
    memory.set(bytes.subarray(at, at + blockBytes), remainderBytes);
    divide(blockBytes, remainderBytes);
    memory.copyWithin(0, blockBytes, blockBytes + remainderBytes);
  }

  // The quotient ends here, so its last words are carried into the rest of the message, and no further.
  memory.fill(0, remainderBytes, 2 * remainderBytes);
  divide(remainderBytes, 0);
  const rest = new Uint8Array(bytes.subarray(at));
  for (let index = 0; index < remainderBytes; index += 1) rest[index] = rest[index]! ^ memory[index]!;
  return zlibCrc32(rest, 0xffff_ffff); // From this value, zlib does not invert the first bytes again.
}
