import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { toPlain } from '../../../src/kernel/values/rich-values.ts';
import { findDifference, normalize, type Tolerance } from '../../../src/scenario/ready/value-difference.ts';
import { tagged } from './copies.ts';

const crash = { id: 'crash', at: '500ms', kill: { id: 'copy-00' }, restart: '100ms' };

async function judge(flaw: string, options: object = {}, more: object = {}): Promise<string> {
  const expected = [{ eventually: 'converges', with: options }];
  const words = { ...tagged, copy: { flaw }, faults: [crash], finally: { settle: '2s' }, expect: expected, ...more };
  const { findings, verdict } = await runScenario(words);
  const finding = findings.find(({ property }) => property === 'converges');
  return finding === undefined ? verdict : `${finding.class}: ${finding.message}`;
}

describe.for([
  ['reads', {}, {}],
  ['the reads of a workload', { reads: ['list'] }, { workload: { calls: 12 } }],
  ['fields', { state: { copy: ['tags'] } }, {}],
] as const)('judged by %s', ([, options, more]) => {
  test('copies that repair each other pass, also beside a dead one', async () => {
    expect(await judge('none', options, more)).toBe('pass');
    expect(await judge('none', options, { ...more, faults: [{ id: 'dead', at: '50ms', kill: crash.kill }] })).toBe(
      'pass',
    );
  });

  test('copies without repair fail, but only after a fault', async () => {
    expect(await judge('noRepair', { ...options, ignore: ['size'] }, more)).toMatch(
      /^fail: .*tags: copy-00 lacks "red", and copy-01 has "red"$/u,
    );
    expect(await judge('noRepair', options, { ...more, faults: [] })).toBe('pass');
  });

  test.for(['idle', 'erring'])('a system that is %s is vacuous', async (flaw) => {
    expect(await judge(flaw, options, more)).toMatch(/^vacuous: /u);
  });

  test('a single node is vacuous', async () => {
    const faults = [{ id: 'dead', at: '1s', kill: { copy: '0..1' } }];
    expect(await judge('none', options, { ...more, faults })).toMatch(/^vacuous: .*two living nodes/u);
  });
});

test('a node that stops serving after its first fault fails', async () => {
  expect(await judge('silentAfterRestart')).toBe('fail: copy-00 does not answer list() after the faults');
  expect(await judge('erringAfterRestart')).toBe('fail: copy-01 answers list(), and copy-00 declines it');
});

test('written final calls must read all nodes, before they write', async () => {
  const verify = (...lines: object[]) => judge('none', {}, { finally: { settle: '2s', verify: lines } });
  const [list, add] = [
    { node: 'all', name: 'list' },
    { name: 'add', input: { tag: 'late' } },
  ];
  expect(await verify(list, add, list)).toBe('pass');
  expect(await verify(add, list)).toContain('before the first final write');
  expect(await verify({ ...list, node: { copy: '1..2' } })).toContain('vacuous: copy-00 was not compared');
});

test('an idle system does not count as breaking it', async () => {
  const breaks = { expect: [{ breaks: 'converges' }] };
  expect(await judge('noRepair', {}, breaks)).toBe('pass');
  expect(await judge('idle', {}, breaks)).toMatch(/^vacuous: /u);
});

test('wrong names are reported', async () => {
  await expect(judge('none', { reads: ['lsit'] })).rejects.toThrow('unknown operation "lsit"');
  await expect(judge('none', { reads: ['add'] })).rejects.toThrow('no final call reads "add"');
  await expect(judge('none', { state: { cpoy: ['tags'] } })).rejects.toThrow('unknown role "cpoy"');
  expect(await judge('none', { state: { copy: ['tgas'] } })).toContain('no node has a field "tgas"');
});

const mapOf = (fields: object) => new Map(Object.entries(fields));

test.for<[unknown, unknown, Tolerance, string]>([
  [mapOf({ a: new Set([1, 2]), b: 1n }), mapOf({ b: 1n, a: new Set([2, 1]) }), {}, ''],
  [mapOf({ a: { n: 1n } }), mapOf({ a: { n: 2n } }), {}, '["a"].n, has 1n, has 2n'],
  [mapOf({ a: 'b' }), mapOf({ b: 'a' }), { unordered: true }, '["a"], has "b", has nothing'],
  [[1, 2], [2, 1], {}, '[0], has 1, has 2'],
  [{ all: [[1, 2], 3] }, { all: [3, [2, 1]] }, { unordered: true }, ''],
  [[1, 1], [1], { unordered: true }, ', has 1 2 times, has 1'],
  [[{ by: 'a', n: 1 }], [{ n: 1, by: 'b' }], { ignore: ['by'] }, ''],
  [[], {}, {}, ', has [], has {}'],
])('the first difference of %o and %o with %o', ([left, right, tolerance, words]) => {
  const [one, other] = [left, right].map((value) => normalize(toPlain(value), tolerance));
  expect(Object.values(findDifference(one, other, tolerance) ?? {}).join(', ')).toBe(words);
});
