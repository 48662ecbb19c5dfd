/** What hunts of both kinds, and the helpers for tests, say about the evidence of their runs. */
import { assertScenario, assertSearch, searchScenario, type ScenarioRun } from 'orrery/testing';
import { expect, test } from 'vitest';
import { MergedTally } from '../../../src/analysis/hunt/guided/merged-tally.ts';
import { HuntTallier } from '../../../src/analysis/hunt/tally.ts';
import { RunMaker } from '../../../src/analysis/processes/make-run.ts';
import { newsText, readNews } from '../../../src/analysis/queue/lane-news.ts';
import { countEvidence, findUnjudged, type Evidence } from '../../../src/analysis/results/evidence.ts';
import { listEvidenceFacts, listGapFacts } from '../../../src/report/hunt/evidence.ts';
import { crash, register, runRegisters } from '../../faults/calls/flawed-register.ts';

const linearizable = { always: 'linearizable' };
const sound = {
  name: 'registers',
  nodes: { register: 1 },
  workload: { clients: 1, keys: 1, until: '4s', timeout: '100ms' },
  expect: [linearizable],
};
const faults = [{ ...crash, kill: { register: 1 } }];
const chaos = { until: '2s', atOnce: { register: 1 }, kinds: ['kill'] };
const unwritable = { ...sound, register: { flaw: 'full', isInborn: true } };
const roles = [register];

function describe(evidence: Evidence): string {
  const facts = [...listEvidenceFacts(evidence), ...listGapFacts(evidence, findUnjudged(evidence), {})];
  return facts.map(({ label, parts }) => `${label} ${parts.join('\n')}`).join('\n');
}

const describeRun = async (words: object): Promise<string> =>
  describe(countEvidence((await runRegisters(words)).execution));

async function tallySeeds(...runs: readonly ScenarioRun[]) {
  const tallier = new HuntTallier([]);
  for (const [seed, { scenario, registry, files }] of runs.entries()) {
    const figures = await new RunMaker().make(scenario, { registry, files, measures: [] });
    tallier.add({ ...figures, code: '', scenario: '', seed, id: '', attempts: 1 });
  }
  return tallier.tally();
}

test('one seed without evidence does not spoil a hunt, and the order of seeds does not matter', async () => {
  const [empty, full] = [await runRegisters(unwritable), await runRegisters(sound)];
  expect((await tallySeeds(empty, empty)).never).toEqual(['linearizable']);

  const { never, evidence } = await tallySeeds(empty, full, full);
  expect(never).toEqual([]);
  expect(describe(evidence)).toContain('judged in 2 runs: always linearizable');
  expect(evidence.operations['put']?.before.answered).toBe(2 * full.operations['put']!.before.answered);
  expect((await tallySeeds(full, full, empty)).evidence).toEqual(evidence);
});

test('nodes that agree only because no write succeeds make a hunt of `converges` vacuous', async () => {
  const run = await runRegisters({ ...unwritable, nodes: { register: 2 }, expect: [{ eventually: 'converges' }] });
  expect((await tallySeeds(run)).never).toEqual(['converges']);
});

test('there are no gaps only if something had to succeed after a fault', async () => {
  const stopping = await describeRun({ ...sound, faults, register: { flaw: 'silent' } });
  expect(stopping).toMatch(/not checked.*add `eventually: recovers`.*\nno call succeeded after the faults in 1 of 1/u);
  expect(stopping).toContain('never answered after the faults: get, put');
  expect(await describeRun({ ...sound, faults })).not.toMatch(/no gaps|no call succeeded/u);

  const recovering = await describeRun({ ...sound, faults, expect: [linearizable, { eventually: 'recovers' }] });
  expect(recovering).toMatch(/liveness checked after a fault in 1 run\n.*no gaps/u);
});

test('an `eventually` that held before the first fault checks no liveness', async () => {
  const words = { faults: [crash], expect: [{ eventually: 'worked' }], limits: { virtualTime: '3s' } };
  expect(await describeRun(words)).toMatch(/in 1 run: eventually worked\nliveness not checked/u);
});

test('a miss that a search does not count is told, and is no judgement', async () => {
  const { execution } = await runRegisters({ ...sound, faults, expect: [{ always: { 'calls-declined': '== 0' } }] });
  const evidence = countEvidence(execution, () => false);
  expect(describe(evidence)).toContain('in no run: always calls-declined == 0 (missed in 1 more');
  expect(findUnjudged(evidence)).toEqual(['always calls-declined == 0']);
});

test('a search counts calls, bounds and `breaks`, also over lanes and through a queue', async () => {
  const operate = [{ id: 'last', at: '5s', name: 'get', input: { key: 'z' }, expect: { result: null } }];
  const lines = [linearizable, { always: { 'calls-answered': '> 0' } }, { breaks: 'worked' }];
  const { hunt, runs, evidence } = await searchScenario(
    { ...sound, chaos, operate, expect: lines },
    { roles, runs: 8 },
  );
  expect(hunt).toBe('clean');
  expect(evidence.expectations.map(({ kind }) => kind)).toEqual(['always', 'always', 'breaks', 'call']);
  expect(evidence.expectations.filter((one) => one.runs === 0 || one.runs > runs)).toEqual([]);

  const merged = new MergedTally();
  const report = { tally: { ...merged.tally(), runs, evidence }, situations: [], processorSeconds: 0 };
  expect(readNews(newsText({ kind: 'report', ...report, find: null, corpus: null }))).toMatchObject(report);
  for (const lane of [0, 1]) merged.add(lane, report);
  expect(merged.tally().evidence.expectations).toMatchObject(
    evidence.expectations.map((one) => ({ runs: 2 * one.runs })),
  );
});

test.for([
  [unwritable, /vacuous.*linearizable \(no call/u],
  [
    { ...sound, register: { flaw: 'silent', isInborn: true }, expect: [] },
    /vacuous.*a call of the workload is answered/u,
  ],
] as const)('the helpers for tests refuse runs of which none had evidence (%#)', async ([scenario, words]) => {
  await expect(assertSearch({ ...scenario, chaos }, { roles, runs: 5 })).rejects.toThrow(words);
  await expect(assertScenario({ scenario, roles }, { numRuns: 2 })).rejects.toThrow(words);
  await assertScenario({ scenario, roles, accepted: ['vacuous'] }, { numRuns: 1 });
});
