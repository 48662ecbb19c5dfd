import { runScenario, type ScenarioRun } from 'orrery/testing';
import { expect, test } from 'vitest';
import { FinalCalls } from '../../../src/faults/calls/final-calls.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import { crash, register, runRegisters } from './flawed-register.ts';
import { get, put } from './scenarios.ts';

const timesOf = (run: ScenarioRun, wanted: string) =>
  run.observations.filter(({ kind }) => kind === wanted).map(({ at }) => at);

const finalCallsOf = (run: ScenarioRun) => run.calls.filter(({ call }) => call.startsWith('final:'));

const second = { id: 'register-01' };

test.for([
  { partition: [second, 'rest'] },
  { pause: second, for: '30m' },
  { kill: second, restart: '30m' },
  { powerOff: second, restart: '30m' },
  { leave: second, restart: '30m' },
  { disk: { nodes: second, stall: true } },
  { link: { from: 'all', to: second, hold: true }, for: '30m' },
])('heal ends the fault %j', async (fault) => {
  const run = await runRegisters({
    faults: [{ id: 'long', at: '1s', ...fault }],
    workload: { calls: 20, clients: 1 },
    finally: { heal: '3s' },
    expect: [{ eventually: 'recovers', with: { progress: { register: 'worked' } } }],
  });

  expect(run.findings).toEqual([]);
  expect(timesOf(run, 'world-healed')).toEqual([3_000_001]);
  expect(new Set(finalCallsOf(run).map(({ node }) => node)).size).toBe(2);
  expect(run.execution.virtualUs).toBeLessThan(30_000_000);
});

test('a fault that waits for an observation does not strike after heal', async () => {
  const faults = [{ ...crash, at: { observe: 'world-operation-called' } }];
  const run = await runRegisters({ faults, finally: { heal: '1s', verify: [{ ...get, expect: 'answered' }] } });
  expect(run).toMatchObject({ verdict: 'vacuous', faultHits: { crash: 0 } });
});

test.for([
  ['1s', 6_500_000],
  ['9s', 13_000_000],
] as const)('settling counts from the later of the last fault and a call at %s', async ([at, settledAt]) => {
  const run = await runRegisters({ faults: [crash], operate: [{ ...get, at }], finally: { settle: '4s' } });
  expect(timesOf(run, 'world-settled')[0]).toBeCloseTo(settledAt, -3);
});

test('the default final reads find a lost write that no client read', async () => {
  const words = { nodes: { register: [1] }, faults: [crash], operate: [put], finally: {} };
  const judged = { ...words, expect: [{ always: 'linearizable' }] };
  expect((await runRegisters(judged)).verdict).toBe('pass');
  expect((await runRegisters({ ...judged, register: { flaw: 'forgetful' } })).verdict).toBe('fail');
});

test('final calls go to the living nodes, and their results are judged', async () => {
  const words = { operate: [put], finally: { verify: [{ ...get, expect: { result: 'x' } }] } };
  expect((await runRegisters(words)).findings).toMatchObject([{ class: 'fail', node: 'register-01' }]);

  const withDead = (kill: unknown) => runRegisters({ ...words, faults: [{ id: 'dead', at: '2s', kill }] });
  expect((await withDead(second)).verdict).toBe('pass');
  expect((await withDead('all')).verdict).toBe('vacuous');
});

test('a final call with `until` is repeated', async () => {
  const ending = { settle: '8850ms', verify: [{ ...put, node: second, until: 'answered' }] };
  const run = await runRegisters({ faults: [crash], register: { flaw: 'slow' }, finally: ending });
  expect(run.calls.map(({ outcome }) => outcome)).toEqual(['declined', 'declined', 'answered']);
});

test('a run that ends before its final calls does not pass', async () => {
  const run = await runRegisters({ workload: { calls: 9, every: '1s' }, finally: {}, limits: { virtualTime: '11s' } });
  expect(run.findings).toMatchObject([{ class: 'vacuous', property: 'the final checks are made' }]);
});

function noteFinalReads(privateFields: string[], keys: string[]) {
  const operations = { ...register.operations, put: { ...register.operations!['put']!, privateFields } };
  const calls = new FinalCalls(
    { written: [], workloads: [], endsAfterUs: 0 },
    { roleOf: () => ({ ...register, operations }), nodesInState: () => [] },
  );
  for (const key of keys) calls.noteCall({ node: second.id, name: 'put', input: { key, value: '' }, timeoutUs: 1 });
  calls.begin([second.id]);
  return calls;
}

test('a final read does not repeat a private field', () => {
  expect(noteFinalReads([], ['secret']).next()?.input).toEqual({ key: 'secret' });
  expect(noteFinalReads(['key'], ['secret']).next()).toBeUndefined();
});

test('final reads say when there are too many keys', () => {
  const keys = Array.from({ length: 10_001 }, (_, index) => String(index));
  expect([noteFinalReads([], keys.slice(1)).isIncomplete, noteFinalReads([], keys).isIncomplete]).toEqual([
    false,
    true,
  ]);
});

test('the resolved file gives the same run', async () => {
  const run = await runRegisters({
    chaos: { until: '3s', atOnce: { register: 1 }, kinds: ['kill', 'partition'] },
    workload: { calls: 10 },
    finally: { verify: [{ ...get, until: 'answered' }] },
    expect: [{ eventually: 'recovers', with: { ignore: ['get'] } }],
  });
  const again = await runScenario(toYaml(run.scenario, run.registry), { roles: [register] });
  expect(again.trace).toBe(run.trace);
});

test.for([
  [{ faults: [crash], finally: { heal: '1s' } }, 'would never strike'],
  [{ chaos: { until: '9s', atOnce: { register: 1 } }, finally: { heal: '1s' } }, 'earlier than chaos.until'],
  [{ faults: [{ ...crash, at: { observe: 'worked' } }], finally: {} }, 'nothing says when the fault crash is over'],
  [{ finally: {}, limits: { virtualTime: '5s' } }, 'need more than 11s'],
  [{ finally: { settle: '0s' } }, 'at least 1ms'],
  [{ finally: { verify: [{ name: 'gte' }] } }, 'unknown operation "gte"'],
] as const)('%j is refused', async ([words, message]) => {
  await expect(runRegisters({ operate: [put], ...words })).rejects.toThrow(message);
});
