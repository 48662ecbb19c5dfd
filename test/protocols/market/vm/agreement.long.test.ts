/** More and larger programs than agreement.test.ts has time for. */
import { expect, test } from 'vitest';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { scalar, type Tensor } from '../../../../src/protocols/market/vm/tensors.ts';
import { trainingSource } from '../../../../src/protocols/market/work-proof/contracts.ts';
import { expectAgreement, forPrograms, type Programs } from './programs.ts';

function matrix(programs: Programs, rows: number, columns: number, reach: number): Tensor {
  return {
    shape: [rows, columns],
    values: Int32Array.from({ length: rows * columns }, () => programs.below(2 * reach + 1) - reach),
  };
}

test.each([
  [40_000, 10],
  [5_000, 27],
])('both agree on %i programs with sides up to %i', async (runs, sideMax) => {
  await forPrograms(runs, (programs) => void expectAgreement(programs.case()), sideMax);
});

test('both agree on products of all forms over several tiles, up to the largest safe operands', async () => {
  await forPrograms(300, (programs) => {
    const [rows, inner, columns] = [1 + programs.below(40), 1 + programs.below(70), 1 + programs.below(40)];
    const form = programs.pick(['nn', 'nt', 'tn', 'tt']);
    const a = form[0] === 't' ? matrix(programs, inner, rows, 32_767) : matrix(programs, rows, inner, 32_767);
    const reach = Math.min(32_767, Math.floor(65_536 / inner));
    const b = form[1] === 't' ? matrix(programs, columns, inner, reach) : matrix(programs, inner, columns, reach);
    expect(expectAgreement({ code: assembled(`matmul ${form}`), inputs: [a, b], gas: 1e7 }).kind).toBe('halted');
  });
});

test('both agree on a step of an MLP', async () => {
  const code = assembled(trainingSource({ layers: 2, classes: 10, batch: 32, rate: 0.1 }));
  await forPrograms(5, (programs) => {
    const state = (
      [
        [64, 24],
        [1, 24],
        [24, 10],
        [1, 10],
      ] as const
    ).map(([rows, columns]) => matrix(programs, rows, columns, 2_000));
    const labels = { shape: [32, 1], values: Uint8Array.from({ length: 32 }, () => programs.below(10)) };
    expect(
      expectAgreement({ code, inputs: [...state, matrix(programs, 32, 64, 127), labels, scalar(0)], gas: 1e7 }).kind,
    ).toBe('halted');
  });
});

test('both agree while the heap is compacted under shared, reshaped and dropped tensors', async () => {
  const moves = [
    'dup',
    'swap',
    'over\nadd',
    'neg',
    'cast i32',
    'transpose\ntranspose',
    'store a\nload b',
    'store b\nload a',
    'over\nxor',
    'push 9000\nreshape 1\npush 90\npush 100\nreshape 2',
    'pop\nload a',
    'push 1\nshr',
    'push 3\nstore c',
  ];
  await forPrograms(10, (programs) => {
    const source = ['dup\nstore a\nover\nstore b', ...Array.from({ length: 100 }, () => programs.pick(moves))].join(
      '\n',
    );
    const inputs = [matrix(programs, 90, 100, 50), matrix(programs, 90, 100, 50)];
    expect(expectAgreement({ code: assembled(source), inputs, gas: 1e8 }).kind).toBe('halted');
  });
});
