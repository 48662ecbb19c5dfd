/**
 * The contract once more, between processes: to kill a node is SIGKILL, to pause it SIGSTOP. Starting the processes
 * costs more than a case, so cases that cannot be mistaken for each other share a run.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { endOf, runInWorld } from '../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { contractCases } from './contract-cases.ts';

/** The cases of parcels follow each other, beside the one of cries. No case of a run brings about what another expects. */
const sharedRuns = [
  { parcels: ['calm', 'delay', 'gate', 'loss', 'stalled-disk'], cries: 'datagram-corrupt' },
  { parcels: ['break', 'full-disk', 'failing-device', 'clock'], cries: 'datagram-loss' },
  { parcels: ['dropped-frame'], cries: 'datagram-partition' },
  { parcels: ['tamper'], cries: 'datagram-drop' },
  { parcels: ['short-partition'], cries: 'datagram-duplicate' },
  { parcels: ['long-partition'], cries: 'datagram-calm' },
];

/** What a case has to itself. The courier takes 40 ms for a parcel. */
const turn = { parcels: 20, ms: 800 };

const files = new Map(contractCases);

/** A case whose timed faults come so many turns later. */
function readCase(name: string, turns: number) {
  const file = files.get(name)!;
  const { roles, faults = [], ...rest } = parse(readFileSync(file, 'utf8'));
  const paths = Object.entries<string>(roles).map(([role, path]) => [role, resolve(dirname(file), path)]);
  const later = faults.map(({ at, ...fault }: { at?: unknown }) => ({
    ...fault,
    id: name,
    at: typeof at === 'string' ? `${Number(/^(\d+)ms$/u.exec(at)![1]) + turns * turn.ms}ms` : at,
  }));
  return { ...rest, roles: Object.fromEntries(paths), faults: later };
}

function writeSharedRun({ parcels, cries }: (typeof sharedRuns)[number]): string {
  const cases = [...parcels.map((name, turns) => readCase(name, turns)), readCase(cries, 0)];
  const expectations = new Map(cases.flatMap((one) => one.expect).map((one) => [JSON.stringify(one), one]));
  const scenario = {
    parcels: { count: parcels.length * turn.parcels },
    ...cases[0],
    roles: { ...cases[0].roles, ...cases.at(-1).roles },
    // In this order, one process has both senders, and the other both receivers.
    nodes: { courier: 1, crier: 1, depot: 1, listener: 1 },
    faults: cases.flatMap(({ faults }) => faults),
    expect: [...expectations.values()],
  };
  const file = join(temporaryFolder(), 'shared.yaml');
  writeFileSync(file, JSON.stringify(scenario));
  return file;
}

for (const run of sharedRuns) {
  it(`${run.parcels.join(', ')} and ${run.cries}`, async () => {
    expect(endOf(await runInWorld(writeSharedRun(run), { world: 'tcp', pack: 2 }))).toBe('pass');
  });
}

const shared = new Set(sharedRuns.flatMap(({ parcels, cries }) => [...parcels, cries]));

it.each(contractCases.filter(([name]) => !shared.has(name)))('%s', async (_name, file) => {
  expect(endOf(await runInWorld(file, { world: 'tcp', pack: 1 }))).toBe('pass');
});

it('a process that loses its power says nothing to anybody, and returns', async () => {
  const file = fileURLToPath(new URL('./processes/power-off.yaml', import.meta.url));
  expect(endOf(await runInWorld(file, { world: 'sim', pack: 1 }))).toBe('pass');
  expect(endOf(await runInWorld(file, { world: 'tcp', pack: 1 }))).toBe('pass');
});
