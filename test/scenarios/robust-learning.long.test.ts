/**
 * docs/learning/robust-learning.md as a user follows it: rules and attacks in whole runs, a rule from a file, the
 * report of weakened attacks.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { weakenedKind } from '../../src/kernel/verdicts/notes.ts';
import { runScenario, type ScenarioRun } from '../../src/testing/run-scenario.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const page = readFileSync(new URL('../../docs/learning/robust-learning.md', import.meta.url), 'utf8');
const block = (language: string): string => page.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;

function run(training: object, attack: object, rule = block('ts')): Promise<ScenarioRun> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'mine.ts'), rule);
  const set = {
    training: { model: 'bowl', rounds: 4, byzantine: 3, ...training },
    'wrap.worker': { count: 3, ...attack },
    expect: [{ eventually: 'training finished' }, { sometimes: 'a round counted the update of an adversary' }],
  };
  return runScenario(block('yaml'), { folder, set });
}
const causesIn = ({ observations }: ScenarioRun) => [
  ...new Set(observations.filter(({ kind }) => kind === weakenedKind).map(({ data }) => data['cause'])),
];

test('the scenario of the page passes', async () => {
  expect(await runScenario(block('yaml'))).toMatchObject({ verdict: 'pass', findings: [] });
});

test.each(
  ['mean', 'bulyan', 'mda', 'monna', 'meamed', 'dnc', 'fltrust', 'signguard', './mine.ts'].map((aggregate) => ({
    aggregate,
  })),
)('under IPM, digits are learned by every rule but the mean: %j', async (rule) => {
  const { findings, measures } = await run({ model: 'softmax', ...rule }, { as: 'ipm' });
  expect(findings).toEqual([]);
  expect(measures['accuracy']).toSatisfy((accuracy: number) =>
    rule.aggregate === 'mean' ? accuracy < 0.3 : accuracy > 0.8,
  );
});

test('the median after bucketing withstands IPM, though less well: 3 liars spoil up to 3 of 8 buckets', async () => {
  const { measures } = await run({ model: 'softmax', aggregate: 'median', preAggregate: 'bucketing' }, { as: 'ipm' });
  expect(measures['accuracy']).toBeGreaterThan(0.7);
});

test('FLTrust withstands flipped labels in a model with batch normalisation', async () => {
  const model = { layers: ['dense 16', 'batchnorm', 'relu', 'dense 10'] };
  const { measures } = await run({ model, aggregate: 'fltrust' }, { as: 'label-flip' });
  expect(measures['accuracy']).toBeGreaterThan(0.8);
});

test.each(['min-max', 'min-sum', 'mimic', 'fang', 'optimal-alie', 'optimal-ipm'])(
  '%s harms Meamed at full strength',
  async (as) => {
    const [calm, attacked] = [
      await run({ aggregate: 'meamed' }, { as, count: 0 }),
      await run({ aggregate: 'meamed' }, { as }),
    ];
    expect([attacked.findings, causesIn(attacked), attacked.faultHits['wrap.worker']]).toEqual([[], [], 12]);
    expect(attacked.measures['loss']).toBeGreaterThan(calm.measures['loss']!);
  },
);

test.each([
  { aggregate: 'fltrust', strategy: 'fedadam' },
  { aggregate: './mine.ts', preAggregate: 'bucketing' },
  { aggregate: 'centered-clipping' },
  { aggregate: 'mean', preAggregate: 'nnm', strategy: 'scaffold' },
  { aggregate: 'monna', trustedWorker: 'worker-01' },
])('an optimised attack tries out %j', async (training) => {
  expect(await run(training, { as: 'optimal-alie' })).toMatchObject({ findings: [], faultHits: { 'wrap.worker': 12 } });
});

test('a rule that fails in a later round stops the training with its message', async () => {
  const rule = 'export default (updates, { round }) => updates[0].fill(round < 3 ? 0 : NaN);';
  const { observations } = await run({ aggregate: './mine.ts' }, { as: 'zero' }, rule);
  expect(JSON.stringify(observations.find(({ kind }) => kind === 'training-stopped'))).toContain(
    'in round 3, returned NaN',
  );
});

test('an attack without the honest workers that it needs is refused', async () => {
  await expect(run({}, { as: 'mimic', victim: 12 })).rejects.toThrow(
    '13 must stay honest, and 15 workers − 3 Byzantine = 12',
  );
  await expect(run({}, { as: 'min-max', count: 14 })).rejects.toThrow('2 must stay honest');
});

test('the report says where an attack was weakened, and the run replays', async () => {
  const folder = temporaryFolder();
  const [file, out, report] = [join(folder, 'poisoned.yaml'), join(folder, 'run'), join(folder, 'report.html')];
  writeFileSync(
    file,
    block('yaml')
      .replace('min-max', 'min-max, patience: 0s')
      .replace('trimmed-mean', './mine.ts')
      .replace('softmax', 'bowl')
      .replace('0.8', '0.1'),
  );
  writeFileSync(join(folder, 'mine.ts'), block('ts'));
  for (const words of [
    ['run', file, '--out', out],
    ['replay', out],
  ]) {
    expect((await orreryHere(words, { folder })).stdout).toContain('verdict=vacuous');
  }
  await orreryHere(['report', out, '--out', report], { folder });
  expect(readFileSync(report, 'utf8')).toMatch(/Weakened attacks.*min-max.*partial knowledge.*its patience ended/su);
});
