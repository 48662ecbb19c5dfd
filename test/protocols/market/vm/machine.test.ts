import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import {
  decodeCheckpoint,
  encodeCheckpoint,
  type Checkpoint,
} from '../../../../src/protocols/market/vm/checkpoint-file.ts';
import { execute, resume, type Hooks, type Outcome } from '../../../../src/protocols/market/vm/machine.ts';
import type { Product } from '../../../../src/protocols/market/vm/operations.ts';
import { scalar, type Tensor } from '../../../../src/protocols/market/vm/tensors.ts';
import { forPrograms } from './programs.ts';

const codeOf = (source: string): Uint8Array => assembled(source.replaceAll(', ', '\n'));
const run = (source: string, inputs: Tensor[] = [], gas = 1e9, hooks?: Hooks): Outcome =>
  execute(codeOf(source), inputs, gas, hooks);
const endOf = (outcome: Outcome) =>
  outcome.kind === 'trapped' ? outcome.trap : outcome.outputs.map(({ values }) => [...values]);
const matrix = (rows: number, ...values: number[]): Tensor => ({
  shape: [rows, values.length / rows],
  values: Int32Array.from(values),
});

describe('what a careless machine lets pass', () => {
  test.each([
    ['integers stay exact', 'push 16_777_217, push 127, mul', [[2_130_706_559]]],
    ['a sum does not wrap', 'push 2147483647, push 1, add', 'overflow'],
    ['the stack has its limit', 'again: push 1, jump again', 'stackOverflow'],
    ['a local that was never stored is not zero', 'push 1, store 0, load 1', 'unsetLocal'],
    ['an index beyond a table is not zero', 'table 1 2, push 2, gather', 'badIndex'],
    ['memory does not grow without bound', 'again: push 0, push 1024, push 1024, fill 2, jump again', 'outOfMemory'],
    ['dimensions do not wrap when multiplied', 'push 0, push 65536, push 65536, fill 2', 'tensorTooLarge'],
    ['a loop ends', 'again: jump again', 'tooManySteps'],
  ])('%s', (_, source, end) => {
    expect(endOf(run(source))).toEqual(end);
  });

  test('an empty program is refused', () => {
    expect([0, 4].map((length) => endOf(execute(codeOf('halt').subarray(0, length), [], 1e9)))).toEqual([
      'malformedCode',
      'emptyProgram',
    ]);
  });

  test('gas is charged before the effect', () => {
    const products: Product[] = [];
    const hooks: Hooks = { product: (product, multiply) => (products.push(product), multiply()) };
    const outcome = run('push 1, push 1024, push 1024, fill 2, dup, matmul nn', [], 1e6, hooks);
    expect([outcome, products]).toEqual([{ kind: 'trapped', trap: 'outOfGas', at: 5, gas: 1e6, steps: 5 }, []]);
    expect(endOf(run('push 1, push 0, div', [], 32 * 15 + 3 * 48))).toBe('outOfGas');
  });
});

test('a run needs exactly the gas that it reports', async () => {
  await forPrograms(200, (programs) => {
    const { code, inputs, gas } = programs.case();
    const outcome = execute(code, inputs, gas);
    expect(execute(code, inputs, outcome.gas)).toEqual(outcome);
    expect(endOf(execute(code, inputs, outcome.gas - 1))).toBe(outcome.gas === 0 ? endOf(outcome) : 'outOfGas');
  });
});

test('no bytes, inputs or limits make a run throw', async () => {
  const values = fc.oneof(fc.int8Array(), fc.int32Array(), fc.float64Array(), fc.uint32Array(), fc.anything());
  const shape = fc.oneof(fc.array(fc.oneof(fc.nat(4), fc.anything())), fc.anything());
  const input = fc.oneof(fc.anything(), fc.record({ shape, values }));
  const code = fc.oneof(
    fc.uint8Array(),
    fc.array(fc.nat(0x68)).map((bytes) => Uint8Array.of(0x4f, 0x56, 0x4d, 1, ...bytes)),
  );
  const limit = fc.oneof(fc.constant(1e5), fc.double({ max: 1e5 }));
  await fc.assert(
    fc.property(
      fc.oneof(code, fc.constant(codeOf('neg'))),
      fc.array(input, { maxLength: 3 }),
      limit,
      (bytes, inputs, gas) => {
        expect(execute(bytes, inputs as Tensor[], gas).gas).toBeLessThanOrEqual(gas > 0 ? gas : 0);
      },
    ),
    { numRuns: 300 },
  );
});

test('version 1 keeps its bytes and its gas', () => {
  const source =
    'start: table 1 -2, push 2, push 1, reshape 2, dup, matmul nt, store 7, load 7, sum all, jumpunless start, halt';
  expect(toHex(codeOf(source))).toBe(
    '4f564d0111020001000000feffffff10020000001001000000640213600117071607500005000001',
  );
  expect(run(source).gas).toBe(32 * 40 + 11 * 48 + 2 + (72 + 16) + 6);
});

test('code that changes in its array is read again', () => {
  const code = codeOf('push 1');
  execute(code, [], 1e4);
  code[5] = 2;
  expect(endOf(execute(code, [], 1e4))).toEqual([[2]]);
});

test('the largest tensors fit the memory while it is compacted', () => {
  const square = 'push 1024, push 1024, fill 2';
  const churn = Array.from({ length: 8 }, () => 'neg, swap, transpose').join(', ');
  const ends = 'sum all, swap, sum all, load 0, sum all';
  expect(endOf(run(`push 1, ${square}, store 0, push 2, ${square}, push 3, ${square}, ${churn}, ${ends}`))).toEqual([
    [3 << 20],
    [2 << 20],
    [1 << 20],
  ]);
  const thin =
    'push 2, push 15, push 65536, fill 2, push 3, push 9, push 65536, fill 2, matmul nt, dup, peak, swap, neg, largest all';
  expect(endOf(run(thin))).toEqual([[393_216], [-393_216]]);
});

test('a product traps by its operands, even where its entries would fit', () => {
  const product = (a: Tensor, b: Tensor) => endOf(run('matmul nt', [a, b]));
  expect(product(matrix(1, 32_767, -32_767), matrix(1, 32_767, -32_767))).toEqual([[2_147_352_578]]);
  expect(product(matrix(1, 32_767, 0, 0), matrix(1, 0, 0, 32_767))).toBe('overflow');
  expect(product(matrix(1, -32_768), matrix(1, 0))).toBe('overflow');
});

describe('the hook for products', () => {
  const inputs = [matrix(2, 1, 2, 3, 4, 5, -6), matrix(2, 7, 8)];

  test('sees the operands as they are stored, and the run continues with its claim', () => {
    let seen: unknown;
    const outcome = run('matmul tn, neg', inputs, 1e9, {
      product(product) {
        seen = { ...product, left: [...product.left], right: [...product.right] };
        return Int32Array.of(5, 6, 7);
      },
    });
    expect(seen).toEqual({
      rows: 3,
      inner: 2,
      columns: 1,
      left: [1, 2, 3, 4, 5, -6],
      right: [7, 8],
      leftTransposed: true,
      rightTransposed: false,
      bound: 96,
    });
    expect([endOf(outcome), outcome.gas]).toEqual([[[-5, -6, -7]], run('matmul tn, neg', inputs).gas]);
  });

  test('changes no outcome, whether it records products or supplies the recorded ones', async () => {
    let products = 0;
    await forPrograms(200, (programs) => {
      const code = assembled(`dup\nmatmul ${programs.pick(['nt', 'tn'])}\n${programs.source()}`);
      const [given, gas] = [[programs.tensor()], 32 * code.length + 30_000];
      const recorded: Int32Array[] = [];
      const outcome = execute(code, given, gas, {
        product: (_, multiply) => recorded[recorded.push(multiply().slice()) - 1]!,
      });
      products += recorded.length;
      expect(execute(code, given, gas, { product: () => recorded.shift()!, step() {}, checkpoint() {} })).toEqual(
        outcome,
      );
      expect(execute(code, given, gas)).toEqual(outcome);
    });
    expect(products).toBeGreaterThan(0);
  });

  test('must not start a run or return too few values, and the machine survives that', () => {
    expect(() => run('matmul tn', inputs, 1e9, { product: () => new Int32Array(2) })).toThrow(
      'one value for each entry',
    );
    expect(() => run('halt', [], 1e9, { step: () => void run('halt') })).toThrow('starts no other run');
    expect(endOf(run('matmul tn', inputs))).toEqual([[39, 54, -27]]);
  });
});

describe('a checkpoint', () => {
  function checkpointsOf(code: Uint8Array, inputs: readonly Tensor[], gas: number): [Outcome, Uint8Array[]] {
    const files: Uint8Array[] = [];
    return [
      execute(code, inputs, gas, { checkpoint: (checkpoint) => void files.push(encodeCheckpoint(checkpoint)) }),
      files,
    ];
  }

  test('continues to the same outcome and the same later checkpoints', async () => {
    await forPrograms(200, (programs) => {
      const code = assembled(`store 3\n${programs.source().replaceAll(/^l\d+:$/gmu, '$& checkpoint')}`);
      const [outcome, files] = checkpointsOf(code, [programs.tensor(), programs.tensor()], 32 * code.length + 60_000);
      const index = programs.below(files.length);
      const later: Uint8Array[] = [];
      const hooks: Hooks = { checkpoint: (checkpoint) => void later.push(encodeCheckpoint(checkpoint)) };
      expect(resume(decodeCheckpoint(files[index]!)!, 32 * code.length + 60_000, hooks)).toEqual(outcome);
      expect(later.map(toHex)).toEqual(files.slice(index + 1).map(toHex));
    });
  });

  const file = checkpointsOf(
    codeOf('store 1, store 4, checkpoint, load 4, add'),
    [scalar(1), scalar(2), scalar(3)],
    1e9,
  )[1][0]!;
  const sound = decodeCheckpoint(file)!;

  test('keeps gas beyond 32 bits, and has used it', () => {
    const late = decodeCheckpoint(encodeCheckpoint({ ...sound, gas: 2 ** 52 + 5 }))!;
    expect([late.gas, endOf(resume(late, 2 ** 52)), endOf(resume(late, Infinity))]).toEqual([
      2 ** 52 + 5,
      'outOfGas',
      [[3]],
    ]);
  });

  const large = { shape: [1024, 1024], values: new Int8Array(1 << 20) };
  test.each<[string, Partial<Checkpoint>]>([
    ['another position', { at: 4 }],
    ['too many steps', { steps: 2 ** 20 + 1 }],
    ['negative gas', { gas: -1 }],
    ['malformed code', { code: Uint8Array.of(1) }],
    ['a local twice', { locals: [sound.locals[0]!, sound.locals[0]!] }],
    ['a local beyond the last', { locals: [{ local: 256, tensor: scalar(0) }] }],
    ['too deep a stack', { stack: Array.from({ length: 257 }, () => scalar(0)) }],
    ['too many elements', { stack: [large, large, large, large] }],
  ])('with %s is refused', (_, change) => {
    expect(decodeCheckpoint(encodeCheckpoint({ ...sound, ...change }))).toBeUndefined();
  });

  test('that is damaged is refused, or is the one form of a machine that can run', async () => {
    await forPrograms(1_000, (programs) => {
      const bytes = programs.damaged(file);
      const checkpoint = decodeCheckpoint(bytes);
      if (checkpoint === undefined) return;
      expect(toHex(encodeCheckpoint(checkpoint))).toBe(toHex(bytes));
      expect(resume(checkpoint, 1e5).gas).toBeLessThanOrEqual(1e5);
    });
  });
});
