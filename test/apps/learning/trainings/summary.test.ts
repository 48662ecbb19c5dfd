/** What a site takes from a submitted scenario and from the summary that comes with it. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { makeSummary, TrainingRefused } from '../../../../src/apps/learning/trainings/submission.ts';
import { decode, encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import type { DataSummary } from '../../../../src/live/service/data/data-summary.ts';
import { needsOf } from '../../../../src/live/service/data/node-needs.ts';
import { readSupplies } from '../../../../src/live/service/data/node-supplies.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { stopIdlePrograms } from '../../../../src/platform/subprocesses/program-pool.ts';
import { buildName } from '../../../../src/scenario/identity.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { programOfNodes } from '../../../../src/scenario/subprocesses/programs.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

async function load(training: object) {
  const folder = temporaryFolder();
  const file = join(folder, 'study.yaml');
  const nodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
  const text = JSON.stringify({ name: 'study', nodes, training: { dataset: 'sites', rounds: 2, ...training } });
  const loaded = await loadScenario({ file, text, overrides: [], systems, isUnjudged: true });
  if (loaded.kind === 'refused') throw new TrainingRefused(loaded.problems);
  return { loaded, folder, file };
}

/** It answers the first request with one weight, and confirms any `privacy`. */
const trainer = `
console.log('{"orrery":1}');
process.stdin.once('data', (request) => {
  const { id, privacy } = JSON.parse(request);
  console.log(JSON.stringify({ id, privacy, bytes: 4, tensors: [{ name: 'w', shape: [1] }] }));
  process.stdout.write(Buffer.alloc(4));
});`;

/** `answer` gives a site's answer to the summary with some changes. */
async function submitted(training: object) {
  const { loaded, folder, file } = await load({ trainer: `exec "${process.execPath}" train.mjs`, ...training });
  writeFileSync(join(folder, 'train.mjs'), trainer);
  const made = await makeSummary(loaded, undefined, new AbortController().signal);
  const summary = decode(made!.subarray(32)) as DataSummary;
  const prepared = summary.sections['training']!;
  const answer = async (options: ValueMap, fields: ValueMap = {}): Promise<string> => {
    const bytes = encode({ ...summary, sections: { training: { ...prepared, ...options } }, ...fields });
    const summaryPath = join(folder, 'summary');
    writeFileSync(summaryPath, concatBytes(sha256Node(bytes), bytes));
    const read = await readSupplies(loaded, 'worker-00', { file, dataFolders: undefined, summaryPath });
    return read.kind === 'read' ? 'taken' : new TrainingRefused(read.problems).reason;
  };
  return { prepared, answer };
}

test.each(['dp-sgd', 'dp-fedavg'])(
  'a site declines a summary that protects less than its scenario: %s',
  async (mechanism) => {
    const privacy = { mechanism, epsilon: 2 };
    const { prepared, answer } = await submitted({ privacy, secureAggregation: true });
    expect(await answer({})).toBe('taken');
    const weaker: ValueMap = {
      siteMetrics: 'shared',
      privacy: { ...(prepared['privacy'] as ValueMap), mechanism: 'none' },
      secureAggregation: { ...(prepared['secureAggregation'] as ValueMap), threshold: 1 },
      consent: { rows: 'dealt' },
      selection: { by: 'oort' },
      clientMetrics: true,
      dataset: 'digits',
    };
    for (const [key, value] of Object.entries(weaker)) {
      expect(await answer({ [key]: value })).toContain(`training.${key}: the summary contradicts`);
    }
  },
);

test('a site of another build names both builds', async () => {
  const { answer } = await submitted({});
  const reason = await answer({}, { madeFor: 'other', madeBy: 'Orrery 9.0.0 (build 0)' });
  expect(reason).toContain(`the summary was made by Orrery 9.0.0 (build 0), and this is ${buildName()}`);
});

test.each([
  ['flower:server:app', 'server:app', undefined],
  ['flower:FedAdam', 'flwr.server.strategy:FedAdam', undefined],
  ['flower:server:app', 'other:app', 'strategy'],
  ['flower:FedAdam', 'other:FedAdam', 'strategy'],
])('an aggregator with %s judges a plan that imports %s', async (name, server, key) => {
  const { loaded } = await load({ trainer: 'flower:client:app', strategy: name });
  const prepared = {
    dataset: 'sites',
    figures: 'all',
    trainAlone: 'auto',
    model: { name: 'process', plan: JSON.stringify({ server }) },
    strategy: { name, process: 'notes', personal: [] },
  };
  expect(needsOf(loaded, 'aggregator-00')[0]!.summary!.contradictedKey!(prepared, { worker: 3 })).toBe(key);
});

test("a site's trainer does not start in a folder that the scenario names", async () => {
  const { loaded, folder, file } = await load({ trainer: 'sh train.sh', sites: { folder: 'archive' } });
  const elsewhere = join(folder, 'archive/old');
  mkdirSync(elsewhere, { recursive: true });
  for (const place of [folder, elsewhere]) writeFileSync(join(place, 'train.sh'), 'touch started');
  const { pool } = programOfNodes(loaded.scenario, loaded.registry, file, { node: 'worker-00' })!;
  if (typeof pool === 'string') throw new Error(pool);
  onTestFinished(stopIdlePrograms);
  await pool.call(() => ({ head: { call: 'initialize' }, body: [] }), { timeoutMs: 60_000, log: () => {} });
  expect([folder, elsewhere].map((place) => existsSync(join(place, 'started')))).toEqual([true, false]);
});

test('a site declines a summary with statistics that its scenario does not name', async () => {
  const { answer } = await submitted({});
  const model = { name: 'statistics', of: 'columns', isNoised: false, columns: [] };
  expect(await answer({ model })).toContain('statistics');
});
