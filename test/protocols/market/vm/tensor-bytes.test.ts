import { expect, test } from 'vitest';
import { concatBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { decodeTensors, encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar } from '../../../../src/protocols/market/vm/tensors.ts';
import { forPrograms } from './programs.ts';

test('version 1 keeps its bytes', () => {
  const tensors = [
    scalar(-2),
    { shape: [2, 1], values: Int16Array.of(258, -1) },
    { shape: [1], values: Uint8Array.of(200) },
  ];
  expect(toHex(encodeTensors(tensors))).toBe(
    ['4f565401', '0300', '0300feffffff', '0202010000000201ffff', '00010000c8'].join(''),
  );
});

test('tensors come back with their types, at any offset of a buffer', async () => {
  await forPrograms(200, (programs) => {
    const tensors = Array.from({ length: programs.below(5) }, () => programs.tensor());
    const offset = programs.below(4);
    expect(decodeTensors(concatBytes(new Uint8Array(offset), encodeTensors(tensors)).subarray(offset))).toStrictEqual(
      tensors,
    );
  });
});

test('damaged bytes are refused, or are the one form of other tensors', async () => {
  let refused = 0;
  await forPrograms(2_000, (programs) => {
    const bytes = programs.damaged(encodeTensors([programs.tensor(), programs.tensor()]));
    const tensors = decodeTensors(bytes);
    refused += Number(tensors === undefined);
    expect(tensors === undefined || toHex(encodeTensors(tensors)) === toHex(bytes)).toBe(true);
  });
  expect(refused).toBeGreaterThan(1_000);
});

test('a shape or a count beyond the limits is refused, even with all its values', () => {
  expect(decodeTensors(concatBytes(fromHex('4f565401010000020004ff03'), new Uint8Array(1025 * 1024)))).toBeUndefined();
  expect(decodeTensors(concatBytes(fromHex('4f5654010104'), new Uint8Array(3 * 1025)))).toBeUndefined();
  expect(decodeTensors(concatBytes(fromHex('4f5654010004'), new Uint8Array(3 * 1024)))).toHaveLength(1024);
});
