/** The files of a user's project for a drawn training. Each piece of its own code imports a further file. */
import { readFileSync } from 'node:fs';
import { seededRandom } from '../../support/seeded-random.ts';
import type { Training } from './drawn-trainings.ts';

export const rounds = 3;
export const scenarioFile = 'study/drawn.yaml';

const svm = readFileSync(new URL('../../../examples/own-model/linear-svm.ts', import.meta.url), 'utf8');

/** Depends on the order of the updates and on their samples. */
const rule = `import { damping } from './lib/constants.mjs';
export const aggregate = (updates, { weights, senders }) => weights.map((_, index) =>
  updates.reduce((sum, update, place) => damping * sum + update[index] * senders[place].samples / 100, 0));
`;

/** Keeps state on both sides, and depends on the share of all samples. */
const strategy = `import { damping } from './lib/constants.mjs';
export default {
  workerState: ['last'],
  serverState: ['velocity'],
  afterTraining: ({ update, state }) =>
    ({ update: update.map((change, index) => change - state.last[index] / 8), state: { last: update } }),
  serverStep({ weights, update, state, share }) {
    const velocity = update.map((change, index) => damping * state.velocity[index] + share * change);
    return { weights: weights.map((weight, index) => weight + velocity[index]), state: { velocity } };
  },
};
`;

/** Its update is a digest of the request, so any difference in rows, weights or settings changes the model. */
const trainer = `import { createHash } from 'node:crypto';
import { readSync, writeFileSync } from 'node:fs';
import { damping } from '../code/lib/constants.mjs';

function read(length) {
  const bytes = new Uint8Array(length);
  for (let at = 0, count = 0; at < length; at += count) {
    count = readSync(0, bytes, at, length - at, null);
    if (count === 0) process.exit(0);
  }
  return bytes;
}

function reply(head, weights = new Float32Array(0)) {
  writeFileSync(1, JSON.stringify({ ...head, bytes: weights.byteLength }) + '\\n');
  writeFileSync(1, weights);
}

writeFileSync(1, '{"orrery":1}\\n');
for (;;) {
  let line = '';
  while (!line.endsWith('\\n')) line += String.fromCodePoint(read(1)[0]);
  const { id, call, bytes, seed, worker, round, epochs, batch, rate, proximal } = JSON.parse(line);
  const body = read(bytes);
  const digest = createHash('sha256').update([seed, worker, round, epochs, batch, rate, proximal].join()).update(body).digest();
  const moved = (weights) => weights.map((weight, index) => damping * weight + digest[index] / 1000);
  if (call === 'initialize') reply({ id, tensors: [{ name: 'w', shape: [16] }] }, moved(new Float32Array(16)));
  else if (call === 'evaluate') reply({ id, loss: 1, accuracy: 0.5 });
  else reply({ id, loss: 1, applied: ['proximal', 'correction'] }, moved(new Float32Array(body.buffer, 0, 16)));
}
`;

const learners = {
  mlp: { model: 'mlp', hidden: 5 },
  own: { model: '../code/model.v2.ts' },
  trainer: { trainer: `exec "${process.execPath}" trainer.mjs` },
};

/** Rounds wait for every worker, so that the pace of the machine decides nothing. */
const patience = { quorum: '100%', joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };

function scenarioOf(drawn: Training): object {
  const { learner, rows, masks, compression, selects, aggregators, seed } = drawn;
  return {
    name: 'drawn',
    nodes: { bootstrap: 1, aggregator: aggregators, worker: drawn.rowsOfSites.length, client: 1 },
    ...(drawn.strategy === 'own' && { strategies: { own: '../code/strategy.ts' } }),
    training: {
      dataset: 'csv:tables/sites/',
      testData: 'tables/test.csv',
      partition: 'files',
      rounds,
      seed,
      batch: 8,
      rate: 0.02,
      ...patience,
      ...learners[learner],
      strategy: drawn.strategy,
      aggregate: drawn.rule === 'own' ? '../code/my rule.ts' : drawn.rule,
      ...(rows !== 'dealt' && { consent: { rows: 'dealt' } }),
      ...(masks !== 'off' && { secureAggregation: { protocol: masks, stepTimeout: '10m' } }),
      ...(compression !== 'off' && { compression: { name: compression, errorFeedback: rows === 'dealt' } }),
      ...(selects && { selection: { workers: 2 } }),
    },
    expect: [{ sometimes: 'round-closed' }, { eventually: 'training finished' }],
  };
}

/** Each site draws the line between the classes elsewhere, so the model depends on the weights of the sites. */
function tableOf(rows: number, site: number, seed: number): string {
  const { randomInt } = seededRandom(`site ${site} of ${seed}`);
  const lines = Array.from({ length: rows }, () => {
    const dose = randomInt(100);
    return [
      dose / 10,
      randomInt(20, 90),
      ['north', 'south'][randomInt(2)],
      dose > 30 + 15 * site ? 'high' : 'low',
    ].join();
  });
  return ['dose,age,ward,label', ...lines, ''].join('\n');
}

export const tableOfSite = (site: number): string => `study/tables/sites/site-${site}.csv`;

/** Texts by their paths in the project. */
export function projectFiles(training: Training): Record<string, string> {
  const { rowsOfSites, seed } = training;
  return {
    'package.json': '{ "type": "module" }',
    [scenarioFile]: JSON.stringify(scenarioOf(training), null, 2),
    'study/trainer.mjs': trainer,
    'study/tables/test.csv': tableOf(20, 1, seed + 1),
    ...Object.fromEntries(rowsOfSites.map((rows, site) => [tableOfSite(site), tableOf(rows, site, seed)])),
    'code/model.v2.ts': "export { default } from './lib/svm.ts';",
    'code/my rule.ts': rule,
    'code/strategy.ts': strategy,
    'code/lib/svm.ts': svm,
    'code/lib/constants.mjs': 'export const damping = 0.5;',
  };
}
