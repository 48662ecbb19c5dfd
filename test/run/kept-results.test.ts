/** When the results of tasks replace a trainer's answers, with a written execution of one task. */
import { expect, test } from 'vitest';
import { limits } from '../../src/kernel/limits.ts';
import { modelKey, resultsKey } from '../../src/platform/subprocesses/kept-answers.ts';
import { executeKeepingResults, keepsResults } from '../../src/run/kept-results.ts';

const eightMiB = 8 * 1_024 * 1_024;

test.each([
  [eightMiB, {}, true],
  [eightMiB - 1, {}, false],
  [limits.blobBytesMax, {}, true],
  [limits.blobBytesMax + 1, {}, false],
  [eightMiB, { definition: { isRepeatable: true } }, false],
  [eightMiB, { definition: { keeps: 'all' } }, false],
  [eightMiB, { stored: {} }, false],
  [eightMiB, { openedFor: { expect: [{ kind: 'always' }, { kind: 'breaks' }] } }, false],
])('whether a model of %i bytes with %j keeps results is %s', (length, parts, keeps) => {
  expect(keepsResults({ definition: {}, opening: { reply: { body: { length } } }, ...parts })).toBe(keeps);
});

const weights = Uint8Array.of(1, 2);
const outcome = { modelHash: 'hash', modelFile: Uint8Array.of(9, 1, 2), measures: { loss: 1 } };

test.each([
  ['passes and repeats', {}, {}, [resultsKey]],
  [
    'has its weights in no model file',
    { outcome: { ...outcome, modelFile: Uint8Array.of(1, 2, 9) } },
    {},
    [modelKey, resultsKey],
  ],
  ['is incomplete', { complete: false }, {}, []],
  ['has a finding', { findings: [{}] }, {}, []],
  ['misses an expectation', { summary: { findings: [{}] } }, { summary: { findings: [] } }, []],
  ['has no model', { outcome: { ...outcome, modelHash: null } }, {}, []],
  ['fails in its replay', {}, { findings: [{}] }, []],
  ['replays with another trace', {}, { hashes: ['other'] }, []],
  ['replays with other measures', {}, { outcome: { ...outcome, measures: { loss: 2 } } }, []],
])('a run that %s gives up its answers only if nothing is lost', async (_, ofRun, ofReplay, keys) => {
  const run = { complete: true, findings: [], summary: { findings: [] }, hashes: ['trace'], outcome, ...ofRun };
  const executions = [run, { ...run, ...ofReplay }];
  const [taskAnswers, kept] = [[], []];
  const execute = async ({ runnerFor }) => {
    const job = runnerFor({ named: () => weights }).begin({ name: 'train' }, { round: 1 });
    await job.ready();
    taskAnswers.push(job.answer());
    return executions.shift();
  };
  const runnerFor = () => ({ begin: () => ({ ready: async () => {}, answer: () => ({ loss: 1 }) }) });
  const answers = { replaceWith: (entries) => kept.push(...Object.keys(entries)) };
  expect(await executeKeepingResults(execute, { runnerFor }, answers)).toBe(run);
  expect([kept, taskAnswers.at(-1)]).toEqual([keys, { loss: 1 }]);
});
