/** The example key-value store in the simulator. */
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';

const file = 'examples/kv-store/kv.yaml';

test.each([
  [false, []],
  [true, ['linearizable']],
])('a leader is cut off, with localReads: %s', async (localReads, broken) => {
  const { findings } = await runScenario(file, { seed: 19, set: { 'store.localReads': localReads } });
  expect(findings.map(({ property }) => property)).toEqual(broken);
});

test('a new member serves what was written before it joined', async () => {
  const { verdict, calls } = await runScenario('examples/kv-store/replace.yaml');
  expect(verdict).toBe('pass');
  expect(calls.at(-1)).toMatchObject({ node: 'store-03', result: 'festina lente' });
});

test('a member that is removed while it is down, and added again, catches up with keys of any text', async () => {
  const keys = ['', '007', '7', '__proto__', 'a/b', 'ü'.repeat(256)];
  const call = (name: string, input: object, more = {}) => ({ name, input, expect: 'answered', ...more });
  const { verdict, findings } = await runScenario({
    name: 'again',
    roles: { store: './examples/kv-store/store.ts' },
    nodes: { store: 3 },
    store: { snapshotEvery: 2 },
    faults: [
      { id: 'down', at: '500ms', kill: { id: 'store-02' }, restart: '10s' },
      { id: 'alone', at: '30s', kill: { store: 'all' }, restart: '1s' },
    ],
    operate: [
      call('remove', { member: 'store-02' }, { at: '6s' }),
      ...keys.map((key) => call('put', { key, value: `of ${key}` })),
      call('add', { member: 'store-02' }, { at: '11s' }),
      call('remove', { member: 'store-00' }, { at: '18s', node: 'store-02' }),
      call('remove', { member: 'store-01' }, { at: '26s', node: 'store-02' }),
      ...keys.map((key) => call('get', { key }, { at: '36s', node: 'store-02', expect: { result: `of ${key}` } })),
    ],
  });
  expect([verdict, findings]).toEqual(['pass', []]);
});

test.each([1, 2, 3])('it stays linearizable while drawn members come and go: seed %i', async (seed) => {
  const set = { 'nodes.store': 5, 'store.snapshotEvery': 3, 'workload.mix': { get: 4, put: 4, add: 2, remove: 1 } };
  const { findings, observations } = await runScenario(file, { seed, set, records: ['members-changed'] });
  expect(findings).toEqual([]);
  expect(new Set(observations.map(({ data }) => String(data['members']))).size).toBeGreaterThan(1);
});

test.each([
  ['the only copy', false, '5050ms', 'head', false],
  ['the journal', true, '5050ms', 'journal', true],
  ['the second copy', true, '5150ms', 'head', true],
])('a sole member whose write of %s is torn', async (_, doubleWrite, at, tornKey, survives) => {
  const { calls, observations } = await runScenario(
    {
      name: 'torn',
      roles: { store: './examples/kv-store/store.ts' },
      nodes: { store: 1 },
      store: { snapshotEvery: 2, doubleWrite },
      disk: { save: '100ms' },
      faults: [
        { id: 'tear', at: '1s', disk: { nodes: { store: 1 }, tornWrites: true } },
        { id: 'crash', at, powerOff: { store: 1 }, restart: '1s' },
      ],
      operate: [
        { at: '3s', name: 'put', input: { key: 'a', value: 'kept' }, expect: 'answered' },
        { at: '5s', name: 'put', input: { key: 'b', value: 'open' } },
        { at: '12s', name: 'get', input: { key: 'a' } },
      ],
    },
    { seed: 1, records: ['world-restored', 'disk-damaged'] },
  );

  expect(observations.find(({ kind }) => kind === 'world-restored')?.data['damaged']).toContain(tornKey);
  expect(observations.some(({ kind }) => kind === 'disk-damaged')).toBe(!survives);
  expect(calls.at(-1)).toMatchObject(survives ? { result: 'kept' } : { reason: 'noLeader' });
});
