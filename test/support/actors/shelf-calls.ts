/** The contract of a scenario's calls, which every world must meet. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { calledKind, endedKind } from '../../../src/faults/calls/plan.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { openRunFolder } from '../../../src/run/folder/open.ts';
import { command } from '../live/live-run.ts';
import { temporaryFolder } from '../temporary-folder.ts';

const roles = JSON.stringify(fileURLToPath(new URL('shelf-roles.ts', import.meta.url)));

/** A scenario of one shelf and one mirror with these further keys. */
export const shelfScenario = (keys: string): string =>
  `name: shelf\nroles: { shelf: ${roles}, mirror: ${roles} }\nnodes: { shelf: 1, mirror: 1 }\n${keys}`;

export function writeShelfScenario(keys: string): string {
  const file = join(temporaryFolder(), 'shelf.yaml');
  writeFileSync(file, shelfScenario(keys));
  return file;
}

export async function runShelf(keys: string, ...flags: readonly string[]) {
  const scenario = writeShelfScenario(`limits: { afterCalls: 1ms }\n${keys}`);
  const run = join(temporaryFolder(), 'run');
  return { scenario, run, ...(await command('run', scenario, '--out', run, '--no-report', ...flags)) };
}

/** The observations of a stored run's calls, in order. */
export function callsOf(folder: string): ValueMap[] {
  const run = openRunFolder(folder, { sha256: sha256Node });
  const all = Array.from(run.observations!.reader.records(), ({ node, value }) => {
    const [kind, data] = value as [string, ValueMap];
    return { node, kind, ...data };
  });
  run.close();
  return all.filter(({ kind }) => kind === calledKind || kind === endedKind);
}

/** Each call and fault waits for an observation, so that no timing decides their order. */
export const script = `
operate:
  - { id: write, at: { observe: opened }, node: { shelf: open }, name: put, timeout: 5m,
      input: { key: a, value: { $repeat: x, size: 100 KiB } } }
  - { name: echo, input: { bytes: { $bytes: "00ff" } }, timeout: 5m, expect: { result: { $bytes: "00ff" } } }
  - { name: put, input: { key: a, value: 1 }, expect: { declined: badInput } }
  - { name: end, input: { how: decline }, timeout: 5m, expect: { declined: notToday } }
  - { name: end, input: { how: abandon }, timeout: 5m, expect: unknown }
  - { name: end, input: { how: hold }, timeout: 20ms, expect: unknown }
  - { id: unanswered, name: put, input: { key: b, value: y }, timeout: 5m, expect: unknown }
  - { id: down, name: get, input: { key: b }, expect: { declined: nodeDown } }
  - { id: read, at: { observe: opened, where: { incarnation: 1 } }, name: get, input: { key: b }, timeout: 5m }
  - { name: get, input: { key: a }, timeout: 5m }
faults:
  - { id: dies, at: { observe: stored, where: { key: b } }, kill: { shelf: 1 }, restart: 50ms }
  - { id: jump, at: { observe: ${endedKind}, where: { call: write } }, clock: { nodes: { shelf: 1 }, jump: -1h } }
linearizable: { model: key-value, ignore: [echo, end] }
expect: [{ always: linearizable }]
`;

/** The script has the same history in a live world as in the simulator, and that run replays and is re-created. */
export async function expectSameCalls(...flags: readonly string[]): Promise<void> {
  const [simulated, live] = [await runShelf(script), await runShelf(script, ...flags)];
  for (const { verdict, words } of [simulated, live]) {
    expect(verdict, words).toMatchObject({ verdict: 'pass' });
  }
  expect(callsOf(live.run)).toEqual(callsOf(simulated.run));
  expect(callsOf(live.run)).toContainEqual(expect.objectContaining({ call: 'read', result: 'y' }));
  await expectRecreated(live);
}

export async function expectRecreated({ scenario, run }: Record<'scenario' | 'run', string>): Promise<void> {
  const again = join(temporaryFolder(), 'again');
  const { verdict, words } = await command('run', scenario, '--from-journal', run, '--out', again, '--no-report');
  expect(verdict, words).toMatchObject({ verdict: 'pass', recreation: { recreated: verdict.recreation?.recorded } });
  const answers = callsOf(run).filter(({ outcome }) => outcome === 'answered');
  expect(callsOf(again)).toEqual(expect.arrayContaining(answers));
  for (const folder of [run, again]) expect(await command('replay', folder)).toMatchObject({ exitCode: 0 });
}
