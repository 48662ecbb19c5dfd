/** Strategies in whole runs: under faults, against adversaries, and as the manual writes them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { findSection } from '../../docs/sections.ts';
import {
  at,
  decidedModels,
  expectPassing,
  fault,
  inRound,
  nodes,
  theLeader,
} from '../../support/learning/training-stories.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const counts = { bootstrap: 1, aggregator: 3, worker: 5, client: 1 };

it.each([
  { strategy: 'scaffold' },
  { strategy: 'scaffold', aggregate: 'median', byzantine: 1, clientMetrics: true },
  { strategy: 'fedyogi', aggregate: 'centered-clipping' },
  { personal: ['position'], averagePersonal: true },
])('kills of workers and aggregators change no model of %o', (words) => {
  const sections = { training: { quorum: '100%', ...words } };
  const faults = [
    fault(
      at('update-sent', { round: 2 }),
      { kind: 'kill', who: nodes('worker', 5), restartAfterUs: 300_000 },
      'workers',
    ),
    fault(at('round-proposed', { round: 3 }), { kind: 'kill', who: theLeader, restartAfterUs: 900_000 }, 'leader'),
    fault(inRound(5, 60_000), { kind: 'kill', who: nodes('aggregator', 3), restartAfterUs: 500_000 }, 'committee'),
    fault(inRound(5, 200_000), { kind: 'kill', who: nodes('worker', 5), restartAfterUs: 100_000 }, 'again'),
  ];
  const calm = decidedModels(expectPassing({ counts, sections }));
  for (const seed of [1, 2]) {
    const run = expectPassing({ counts, sections, faults, seed });
    expect(decidedModels(run)).toEqual(calm);
    expect(run.of('update-sent').length).toBeGreaterThan(5 * 6);
  }
});

const readPage = (path: string): string => readFileSync(new URL(`../../../docs/${path}.md`, import.meta.url), 'utf8');
const manual =
  findSection(readPage('learning/ways-of-training'), 'Strategies for non-IID data') +
  findSection(readPage('reference/topics/algorithms'), 'Strategies of vectors');
const blocks = (language: string): string[] =>
  manual
    .split(`\`\`\`${language}\n`)
    .slice(1)
    .map((rest) => rest.split('```')[0]!);
const source = new URL('../../../src/ml/strategies/definition.ts', import.meta.url).href;
const example = blocks('ts')[0]!.replace('orrery/ml', source);

const root = fileURLToPath(new URL('../../..', import.meta.url));

function project(words: string, strategy: string): string {
  const folder = temporaryFolder();
  const promises = 'expect: [{ sometimes: { attendance: ">= 4" } }, { eventually: training finished }]';
  writeFileSync(join(folder, 'own.yaml'), `name: own\nnodes: ${JSON.stringify(counts)}\n${words}\n${promises}\n`);
  writeFileSync(join(folder, 'mine.ts'), strategy);
  return folder;
}

it.each([
  ...blocks('yaml'),
  ...['alie', 'equivocation'].map(
    (attack) =>
      `training: { model: bowl, strategy: scaffold, aggregate: median, byzantine: 1 }\nwrap: { worker: { count: 1, as: ${attack} } }`,
  ),
])('passes: %s', async (words) => {
  const shortWork = words.includes('localSteps') ? [] : ['training.localEpochs=1'];
  const set = ['training.rounds=2', 'training.hidden=8', ...shortWork];
  const file = relative(root, join(project(words, example), 'own.yaml'));
  expect(await verdictOf(file, 1, 'trained', { set })).toMatchObject({ verdict: 'pass' });
});

it('SCAFFOLD trains a model from a file', async () => {
  const set = ['training.strategy=scaffold', 'training.clientMetrics=true'];
  expect((await verdictOf('examples/own-model/own-model.yaml', 1, 'trained', { set })).accuracy).toBeGreaterThan(0.7);
});

it.each([
  ['serverStep: ({ weights }) => ({ weights: weights.fill(NaN) })', 'serverStep returned NaN in weights[0] (position)'],
  ['afterTraining: () => ({ update: [1] })', 'afterTraining returned a list of 1 as update; expected 1000 numbers'],
  ['beforeTraining() { throw new Error("not yet"); }', 'beforeTraining threw Error: not yet'],
])('%s ends the run with its message', async (part, message) => {
  const words = 'strategies: { mine: ./mine.ts }\ntraining: { model: bowl, strategy: mine }';
  const { exitCode, stderr } = await orreryHere(['run', 'own.yaml', '--no-report'], {
    folder: project(words, `export default { ${part} };`),
  });
  expect(stderr.replaceAll(/\s+/gu, ' ')).toContain(`strategy mine: ${message}`);
  expect(exitCode).toBe(22); // Stalled: the training did not finish.
});
