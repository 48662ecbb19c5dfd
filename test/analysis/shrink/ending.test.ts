/** A shrunk file keeps the order heal, settle, verify, with and without `finally`. */
import { runScenario } from 'orrery/testing';
import { assert, expect, test } from 'vitest';
import { shrinkScenario } from '../../../src/analysis/shrink/shrink.ts';
import { earliestOf, lengthOf } from '../../../src/analysis/shrink/spans.ts';
import { tell } from '../../../src/analysis/shrink/tell.ts';
import { copy, judgedCopy, runCopies } from '../replicated-set.ts';

const workload = { mix: { add: 1 }, clients: 2, every: '300ms', until: '4s' };
const chaos = { until: '4s', atOnce: { copy: 1 }, kinds: ['kill', 'partition', 'link', 'pause'] };
const readAll = { node: { copy: 'all' }, name: 'list' };

/** Shrinks a failure, and checks that the result is small, and fails only with both its bug and its fault. */
async function shrink(options: object, words: object, role: typeof copy = copy) {
  const { scenario, registry, files } = await runCopies({ seed: 2, workload, chaos, copy: options, ...words }, role);
  const never = new AbortController().signal;
  const shrunk = await shrinkScenario({
    scenario,
    registry,
    files,
    interrupted: never,
    timeOver: never,
    onProgress() {},
  });
  assert(shrunk.kind === 'shrunk');

  const text = tell(shrunk.scenario, registry, []);
  const roles = [role];
  expect(shrunk.after.faults, text).toBe(1);
  expect(shrunk.after.calls, text).toBeLessThanOrEqual(3);
  expect((await runScenario(text, { roles })).verdict, text).toBe('fail');
  expect((await runScenario(text, { roles, set: { 'copy.bug': 'none' } })).findings, text).toEqual([]);
  expect((await runScenario(text, { roles, set: { faults: [] } })).findings, text).toEqual([]);
  return shrunk.scenario;
}

test.each([
  ['written read', 'never repairs', { seed: 1, operate: [{ at: '9s', ...readAll }] }],
  ['workload', 'saves later', { workload: [workload, { mix: { list: 1 }, from: '9s', until: '10s', clients: 1 }] }],
])('a late %s keeps its five quiet seconds, and the fault its end', async (_, bug, words) => {
  const { calls, faults } = await shrink({ bug }, words, judgedCopy);

  const timesUs = calls!.written.map(({ trigger }) => earliestOf(trigger));
  const healedUs = earliestOf(faults[0]!.trigger) + (lengthOf(faults[0]!) ?? Infinity);
  expect(timesUs.at(-1)! - Math.max(healedUs, ...timesUs.slice(0, -1))).toBeGreaterThanOrEqual(5_000_000);
});

test('final calls stay final and lose the removed nodes, and only heal comes earlier', async () => {
  const words = { finally: { settle: '4s', verify: [readAll] }, expect: [{ eventually: 'recovers' }] };
  const { calls } = await shrink({ bug: 'deaf after a restart' }, words, judgedCopy);

  expect(calls).toMatchObject({
    written: [{ name: 'add' }],
    ending: { settleUs: 4_000_000, verify: [{ name: 'list', who: { nodes: ['copy-00', 'copy-01'] } }] },
  });
  expect(calls!.ending!.healAtUs).toBeLessThan(1_000_000);
});

test('a final call that expects a result keeps the write before it', async () => {
  const { calls } = await shrink(
    { bug: 'saves later' },
    {
      workload: { ...workload, mix: { list: 1 } },
      operate: [{ at: '3500ms', node: 'copy-00', name: 'add', input: { item: 'kept' } }],
      chaos: { ...chaos, kinds: ['clock'] },
      faults: [{ id: 'crash', at: '3700ms', kill: { id: 'copy-00' }, restart: '100ms' }],
      finally: { settle: '4s', verify: [{ ...readAll, expect: { result: ['kept'] } }] },
    },
  );

  expect(calls!.written).toMatchObject([{ input: { item: 'kept' } }]);
});

test('a failure of recovers keeps its options', async () => {
  const lines = [{ eventually: 'recovers', with: { ignore: ['list'] } }];
  const scenario = await shrink({ bug: 'silent after a restart' }, { expect: lines });

  expect(scenario).toMatchObject({ expect: [{ with: { ignore: ['list'] } }], calls: { workloads: [] } });
});

test('a system with a leader keeps a short workload for its probes', async () => {
  const { calls } = await shrink(
    { bug: 'busy after a restart', hasLeader: true },
    { expect: [{ eventually: 'recovers' }] },
  );

  expect(calls!.workloads).toMatchObject([{ clients: 1, calls: 1 }]);
});

test.each([
  ['set', 'answers early', { always: 'set' }],
  ['converges by reads', 'never repairs', { eventually: 'converges' }],
  ['converges by states', 'deaf after a restart', { eventually: 'converges', with: { state: { copy: ['items'] } } }],
])('a failure of %s keeps its time to settle', async (_, bug, line) => {
  const { calls } = await shrink({ bug }, { disk: { save: '200ms' }, finally: { settle: '3s' }, expect: [line] });

  expect(calls).toMatchObject({ workloads: [], ending: { settleUs: 3_000_000 } });
});
