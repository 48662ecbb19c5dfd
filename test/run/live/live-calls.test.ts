import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { callsOf, expectRecreated, expectSameCalls, runShelf, script } from '../../support/actors/shelf-calls.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const live = ['--world', 'memory'];

test('written calls have the same history in the simulator and live', () => expectSameCalls(...live));

test('a write that a live restart forgets is not linearizable', async () => {
  const { verdict } = await runShelf(script, ...live, '--set', 'shelf.forgetful=true');
  expect(verdict).toMatchObject({ verdict: 'fail', findings: [{ property: 'linearizable' }] });
});

test('a workload stays linearizable through a kill, and is re-created', async () => {
  const keys = `
workload: { calls: 80, every: 10ms, from: 1ms, timeout: 5m, mix: { put: 1, get: 1 } }
faults: [{ id: dies, at: { observe: world-operation-called, where: { call: c1-5 } }, kill: { shelf: 1 }, restart: 1ms }]
linearizable: { model: key-value, ignore: [echo, end] }
expect: [{ always: linearizable }]`;
  const ended = await runShelf(keys, ...live);
  expect(ended, ended.words).toMatchObject({ exitCode: 0 });
  const ends = callsOf(ended.run).filter(({ outcome }) => outcome !== undefined);
  expect(ends).toHaveLength(80);
  expect(ends).toContainEqual(expect.objectContaining({ call: 'c1-5', outcome: 'unknown' }));
  const counts = Object.values(ended.verdict.operations!);
  expect(counts.some(({ before }) => before.answered > 0) && counts.some(({ during }) => during.open > 0)).toBe(true);
  expect(counts.flatMap(({ before, after }) => [before.open, after.open])).toEqual([0, 0, 0, 0]);
  await expectRecreated(ended);
});

test('a live call is retried until its node is back', async () => {
  const keys = `
operate: [{ at: 1ms, name: put, input: { key: a, value: x }, timeout: 5m, retries: 100, expect: answered }]
faults: [{ id: dies, at: { observe: world-operation-called }, kill: { shelf: 1 }, restart: 1ms }]`;
  const ended = await runShelf(keys, ...live);
  expect(ended, ended.words).toMatchObject({ exitCode: 0 });
  expect((await command('replay', ended.run)).verdict.verdict).toBe('pass');
  expect((await runShelf(keys, '--from-journal', ended.run)).words).toContain('no place for the retries');
});

test.for([
  ['export const generate = () => { throw new Error("no idea"); };', 'crash', 'no idea'],
  ['export const other = 1;', 'invalid', 'generate'],
] as const)('the generator `%s` ends a live run', async ([text, verdict, words]) => {
  const file = join(temporaryFolder(), 'calls.mjs');
  writeFileSync(file, text);
  const ended = await runShelf(`workload: { from: 1ms, generator: ${JSON.stringify(file)} }`, ...live);
  expect(ended).toMatchObject({ verdict: { verdict }, words: expect.stringContaining(words) });
});

test.for([
  ['x', 'pass'],
  ['y', 'fail'],
] as const)('a live run heals, settles and verifies as a simulated one does (%s: %s)', async ([result, wanted]) => {
  const keys = `
faults: [{ id: dies, at: 1ms, kill: { shelf: 1 }, restart: 30m }]
operate: [{ at: { observe: opened, where: { incarnation: 1 } }, name: get, input: { key: a }, timeout: 5m }]
finally:
  heal: 150ms
  settle: 100ms
  verify:
    - { name: put, input: { key: a, value: x }, timeout: 5m }
    - { name: get, input: { key: a }, timeout: 5m, expect: { result: ${result} } }
expect: [{ eventually: recovers }]`;
  const [simulated, ended] = [await runShelf(keys), await runShelf(keys, ...live)];
  expect(callsOf(ended.run)).toEqual(callsOf(simulated.run));
  expect(callsOf(ended.run).at(-1)).toMatchObject({ call: 'probe:1', outcome: 'answered' });

  const replayed = await command('replay', ended.run);
  const recreated = await runShelf(keys, '--from-journal', ended.run);
  for (const { verdict, words } of [simulated, ended, replayed, recreated]) expect(verdict.verdict, words).toBe(wanted);
});

test('the probes of a re-created run write new values, also when it is replayed', async () => {
  const keys = `
workload: { calls: 4, from: 1ms, every: 1ms, mix: { put: 1 }, timeout: 5m }
finally: { settle: 50ms }
expect: [{ eventually: recovers }]`;
  const ended = await runShelf(keys, ...live);
  const recreated = await runShelf(keys, '--from-journal', ended.run);
  const replayed = await command('replay', recreated.run);
  for (const { verdict, words } of [ended, recreated, replayed]) expect(verdict.verdict, words).toBe('pass');

  const listInputs = (run: string) =>
    callsOf(run).flatMap(({ call, input }) => (String(call).startsWith('probe:') && input ? [input] : []));
  expect(listInputs(ended.run)).toHaveLength(3);
  expect(listInputs(recreated.run)).toEqual(listInputs(ended.run));
});
