/** What becomes of a written run: its verdict, the files of its folder, and what a search makes of it. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { Counts, SituationCurve } from '../../src/analysis/search/counts.ts';
import { WholeRuns } from '../../src/analysis/search/whole-runs.ts';
import { limits } from '../../src/kernel/limits.ts';
import { concludeRun } from '../../src/run/conclude.ts';
import { keepInputs } from '../../src/run/keep-inputs.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { resolved } from '../scenario/reading.ts';
import { temporaryFolderOfFile } from '../support/temporary-folder.ts';

const registry = createRegistry(systems);
const text = `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }
training: { model: bowl, dimensions: 2, rounds: 1 }
expect: [{ atEnd: { loss: "<= 1000" } }]
`;
const scenario = resolved(text, [], {}, registry);
const path = temporaryFolderOfFile();
const options = { scenarioFile: join(path, 'small.yaml'), files: new Map(), replayLine: '', folder: path };

const header = Buffer.from('{"w":{"dtype":"F32","shape":[2],"data_offsets":[0,8]}}');
const modelFile = Buffer.concat([Uint8Array.of(header.length, 0, 0, 0, 0, 0, 0, 0), header, Buffer.from('12345678')]);
const judgement = { kind: 'atEnd', name: 'atEnd loss <= 1000', isRequired: true, isJudged: true, because: '' };
/** A run of the scenario that has passed. */
const passed = {
  complete: true,
  findings: [],
  events: 9,
  messages: 4,
  virtualUs: 1_000,
  wallSeconds: 1,
  rejected: {},
  activeFaults: [],
  ancestors: () => [],
  data: {},
  hashes: { trace: 'ab'.repeat(32) },
  summary: { findings: [], sometimes: {}, faultHits: {}, unexercised: [] },
  outcome: { rounds: 1, quality: null, measures: { loss: 1 }, modelHash: 'cd'.repeat(32), modelFile },
  evidence: { expectations: [judgement], shortfalls: [], dueAfterFault: null, operations: {} },
};

function makeFolder() {
  const files = new Map();
  const note = (name) => (content) => files.set(name, content);
  return {
    files,
    path,
    writtenPath: path,
    writeInput: (name, bytes) => files.set(name, bytes),
    writeScenario: note('scenario'),
    writeModel: (...pieces) => files.set('model', Buffer.concat(pieces)),
    writeArtifact: note('artifact'),
    writeMetrics: note('metrics'),
    writeMerges() {},
    writeTable() {},
    close: note('verdict'),
    settle: () => ({ path }),
  };
}

async function conclude(changes = {}, more = {}) {
  const folder = makeFolder();
  const finished = { ...passed, ...changes, outcome: { ...passed.outcome, ...changes.outcome } };
  const result = await concludeRun(scenario, registry, finished, { ...options, ...more }, folder, {
    notes: [],
    ignored: [],
  });
  return { ...result, files: folder.files };
}

const makeFinding = (kind, property = '') => ({
  class: kind,
  property,
  at: 0,
  node: '',
  event: 0,
  message: 'why',
  facts: [],
});

test('a run that passes stores its verdict and its model, even if its report fails', async () => {
  const failures = [];
  const writeReport = () => Promise.reject(new Error('no room'));
  const { verdict, report, files } = await conclude({}, { writeReport, onReportFailed: (why) => failures.push(why) });
  expect([verdict.verdict, verdict.partial, report, failures]).toEqual(['pass', undefined, null, ['no room']]);
  expect(verdict.expectations).toMatchObject([{ kind: 'atEnd', status: 'met' }]);
  expect(files.get('verdict')).toEqual(verdict);
  expect(String(files.get('model').subarray(-8))).toBe('12345678');
});

test.each([
  ['stalled', undefined],
  ['crash', undefined],
  ['interrupted', true],
  ['aborted', true],
])('a run with the finding %s has that verdict, and is partial: %s', async (kind, partial) => {
  const { verdict, report } = await conclude({ findings: [makeFinding(kind)], complete: false });
  expect([verdict.verdict, verdict.partial, verdict.expectations[0].status]).toEqual([kind, partial, 'undecided']);
  expect(report).toContain('why');
});

test('a failed expectation outweighs a vacuous one that was found before it', async () => {
  const { name } = judgement;
  const { verdict } = await conclude({
    summary: { ...passed.summary, findings: [makeFinding('vacuous', 'other'), makeFinding('fail', name)] },
  });
  expect(verdict).toMatchObject({
    verdict: 'fail',
    findings: [{ property: name }, { property: 'other' }],
    expectations: [{ status: 'failed' }],
  });
});

test.each([
  [{}, 'The delivered model:'],
  [{ complete: false }, 'The latest model of the unfinished training:'],
  [{ stopReason: 'the budget' }, 'The latest model of the unfinished training:'],
  [{ findings: [makeFinding('stalled')] }, 'The latest model of the unfinished training:'],
])('the model of a run with %j is called by what it is', async (changes, title) => {
  const { resultLines } = await conclude({ ...changes, outcome: { result: { lines: ['loss 1'], document: {} } } });
  expect(resultLines[0]).toBe(title);
});

test('no name of a model or of an output file leads out of its folder', async () => {
  const outcome = {
    namedModelFiles: new Map([['../../mine', modelFile]]),
    files: [{ path: 'a/../../../b.txt', bytes: modelFile }],
  };
  const { files } = await conclude({ outcome });
  expect([...files.keys()].filter((name) => name.includes('/'))).toEqual([
    'trained-models/mine.safetensors',
    'project-output/b.txt',
  ]);
});

test('own data is copied up to the limit, behind a rule that keeps it out of git', () => {
  const keep = (bytes) => {
    const folder = makeFolder();
    const files = new Map([
      ['a.csv', { length: bytes - 1 }],
      ['b.csv', { length: 1 }],
    ]);
    const { notes } = keepInputs(folder, scenario, registry, { ...options, files })();
    return { notes, files: folder.files, isNamed: folder.files.get('scenario').includes('./data') };
  };
  const [small, large] = [keep(limits.storedDataBytesMax), keep(limits.storedDataBytesMax + 1)];
  expect([...small.files.keys()]).toEqual(['data/.gitignore', 'data/a.csv', 'data/b.csv', 'scenario']);
  expect([String(small.files.get('data/.gitignore')), small.isNamed, small.notes]).toEqual(['*\n', true, []]);
  expect([[...large.files.keys()], large.isNamed, large.notes]).toEqual([
    ['scenario'],
    false,
    [expect.stringContaining('too large')],
  ]);
});

test('a search counts an expectation once in each run that judged it, and not where its failure was excused', () => {
  const { name } = judgement;
  const counts = new Counts(scenario, registry, []);
  const countJudged = () => counts.tally(0).evidence.expectations.find((one) => one.name === name);
  expect(countJudged()).toMatchObject({ runs: 0, isRequired: true });
  const missed = { ...passed, summary: { ...passed.summary, findings: [makeFinding('fail', name)] } };
  const runs = [
    { execution: passed, failures: [], isHeldTo: () => true },
    { execution: passed, failures: [], isHeldTo: () => false },
    { execution: missed, failures: [], isHeldTo: () => true },
    { execution: missed, failures: missed.summary.findings, isHeldTo: () => true },
  ];
  const judged = runs.map((run) => {
    counts.addWholeRun(run);
    counts.addRun(0);
    return countJudged().runs;
  });
  expect([judged, countJudged().excusedRuns, counts.wholeRuns]).toEqual([[1, 1, 1, 2], 1, 4]);
});

test('a search counts the faults that hit apart from the others, and a known failure once in a run', () => {
  const counts = new Counts(scenario, registry, ['pause', 'kill']);
  const faults = ['a', 'b', 'c'].map((id) => ({ id, effect: { kind: 'pause' } }));
  counts.addFaults(faults, (id) => id !== 'a');
  counts.addKnownFailures([1, 1]);
  counts.addRun(0);
  counts.addFaults(faults, (id) => id === 'a');
  counts.addRun(0);
  expect(counts.tally(0)).toMatchObject({
    runs: 2,
    faultsMax: 2,
    faultKinds: { pause: { there: 6, hit: 3 }, kill: { there: 0, hit: 0 } },
    knownFailures: { 1: 1 },
  });
});

test('the curve of a long search keeps every fourth of 500 runs, and ends at the last', () => {
  const curve = new SituationCurve();
  for (let runs = 1; runs <= 500; runs += 1) curve.add(runs, 2 * runs);
  expect(curve.endAt(500, 1_000)).toEqual(
    Array.from({ length: 125 }, (_, index) => ({ runs: 4 * index + 4, situations: 8 * index + 8 })),
  );
});

/** The failures of a search's whole run, whose runs have these findings in turn. A fault is active from 10 to 20 µs. */
async function judgeWhole(...runs) {
  const limitsUs = [];
  const trials = {
    async execute({ virtualTimeMaxUs }) {
      const findings = runs[limitsUs.push(virtualTimeMaxUs - scenario.virtualTimeMaxUs) - 1];
      return { ...passed, summary: { ...passed.summary, findings } };
    },
  };
  const faults = [{ id: 'a', drawn: true, trigger: { kind: 'time', atUs: 10 }, effect: { kind: 'pause', forUs: 10 } }];
  const { failures } = await new WholeRuns(scenario, trials, { registry }).judge(
    { ...scenario, faults },
    { isAsWritten: false },
  );
  return [failures.map((finding) => finding.class), limitsUs];
}

test('a search repeats a run with more time only if nothing but liveness has failed', async () => {
  const stalled = makeFinding('stalled');
  const unsafe = { ...makeFinding('fail', 'safety'), at: 15 };
  const late = { ...makeFinding('fail', judgement.name), at: 15 };
  expect(await judgeWhole([stalled], [])).toEqual([[], [0, 20]]);
  expect(await judgeWhole([late], [late])).toEqual([['fail'], [0, 20]]);
  expect(await judgeWhole([unsafe, stalled])).toEqual([['fail', 'stalled'], [0]]);
  expect(await judgeWhole([makeFinding('bounded', 'safety')])).toEqual([['bounded'], [0]]);
  expect(await judgeWhole([makeFinding('crash')])).toEqual([['crash'], [0]]);
  expect(await judgeWhole([makeFinding('vacuous', 'safety')])).toEqual([[], [0]]);
});
