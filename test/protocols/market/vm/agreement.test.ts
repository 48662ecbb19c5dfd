/** The machine against the slow interpreter: outputs, traps, their places, steps and gas. */
import { expect, test } from 'vitest';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { instructionKinds } from '../../../../src/protocols/market/vm/instructions.ts';
import { trapMeanings } from '../../../../src/protocols/market/vm/limits.ts';
import { expectAgreement, forPrograms, type Case } from './programs.ts';
import { documented, manual } from './reference.ts';

test('the manual lists every instruction with its opcode and rate, and every trap', () => {
  const essence = ({ name, opcode, rate }: { name: string; opcode: number; rate: number }) => [name, opcode, rate];
  expect(documented.map(essence)).toEqual(instructionKinds.map(essence));
  const traps = Array.from(
    manual
      .split('## Traps')[1]!
      .split('## ')[0]!
      .matchAll(/^\| `(\w+)` \|/gmu),
    ([, name]) => name,
  );
  expect(traps.sort()).toEqual(Object.keys(trapMeanings).sort());
});

test('both agree on random programs, which reach every instruction and every trap', async () => {
  const completed = new Set<string>();
  const endings = new Map<string, number>();
  const compare = (one: Case): void => {
    const ending = expectAgreement(one, completed);
    const name = ending.kind === 'halted' ? 'halted' : ending.trap;
    endings.set(name, (endings.get(name) ?? 0) + 1);
  };
  await forPrograms(3_000, (programs) => compare(programs.case()));
  let index = 0;
  await forPrograms(10, (programs) => compare(programs.nearLimit(index++)));
  const header = [...assembled('halt').subarray(0, 3)];
  const codes = [
    new Uint8Array(32_769),
    Uint8Array.of(...header, 1),
    Uint8Array.of(...header, 2, 1),
    assembled('again: jump again'),
  ];
  for (const code of codes) compare({ code, inputs: [], gas: 1e9 });
  expect([...completed].sort()).toEqual(
    instructionKinds
      .map(({ name }) => name)
      .filter((name) => name !== 'fail')
      .sort(),
  );
  expect([...endings.keys()].sort()).toEqual(['halted', ...Object.keys(trapMeanings)].sort());
  expect(endings.get('halted')).toBeGreaterThan(750);
});

test('both agree on every pair of extreme values, as scalars and in each lane', () => {
  const extremes = [0, 1, -1, 3, 31, 32, -46_341, 2 ** 25 - 1, 2 ** 31 - 1, -(2 ** 31)];
  const words: Record<string, string> = { mulfix: '31', rescale: 'i32' };
  const among = (value: number, lane: number) => ({
    shape: [6],
    values: new Int32Array(6).fill(1).with(lane % 6, value),
  });
  let cases = 0;
  for (const { name } of instructionKinds.filter(({ opcode }) => opcode >= 0x20 && opcode < 0x44)) {
    const code = assembled(`${name} ${words[name] ?? ''}`);
    for (const [a, b] of extremes.flatMap((one) => extremes.map((other) => [one, other] as const))) {
      for (const right of [among(b, cases), { shape: [], values: Int32Array.of(b) }]) {
        expectAgreement({ code, inputs: [among(a, cases), right], gas: 1e4 });
      }
      cases += 1;
    }
  }
  expect(cases).toBe(2_100);
});
