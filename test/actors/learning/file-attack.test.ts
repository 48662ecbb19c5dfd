/** A user's attack from a file, in every way of training. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { weakenedKind } from '../../../src/kernel/verdicts/notes.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { modelOf, runFlat } from './own-roles/runs.ts';

const page = readFileSync(new URL('../../../docs/learning/robust-learning.md', import.meta.url), 'utf8');
const documented = page.split('## Your own attack')[1]!.split('```ts\n')[1]!.split('```')[0]!;

function writeAttack(source: string): string {
  const file = join(temporaryFolder(), 'mine.ts');
  writeFileSync(file, source);
  return file;
}

const quadratic = { model: 'bowl', dimensions: 4, rounds: 3 };

function runRounds(entry: object, training = {}, role = 'worker') {
  return runScenario({
    name: 'attacked',
    nodes: { bootstrap: 1, aggregator: 1, worker: 5, client: 1 },
    training: { ...quadratic, quorum: '100%', ...training },
    wrap: { [role]: { count: role === 'worker' ? 2 : 1, ...entry } },
    expect: [{ eventually: 'training finished' }],
  });
}

const negation = 'export default ({ own, options }) => own.map((value) => -options.factor * value);';
const manipulation = `export const attack = ({ own, honest }) =>
  own.map((_, index) => -2 * (honest.reduce((sum, update) => sum + update[index], 0) / honest.length));`;

test.each([
  ['workers', (entry) => runRounds(entry)],
  ['own roles', (entry) => runFlat({ wrap: { device: { count: 2, ...entry } }, training: { rounds: 2 } })],
])('among %s, a file that does what ipm does gives the model of ipm', async (_, run) => {
  const own = await run({ as: writeAttack(manipulation) });
  expect(own.findings).toEqual([]);
  expect(modelOf(own)).toBe(modelOf(await run({ as: 'ipm', factor: 2 })));
});

test.each([
  [{ patience: '0s' }, {}],
  [{}, { secureAggregation: {} }],
])('an attacker that overhears nothing has its own update, its options, n and f: %j %j', async (entry, training) => {
  const source = negation
    .replace('own, options', 'own, options, workers, byzantine')
    .replace('-options', '(byzantine - workers) * options');
  const own = await runRounds({ as: writeAttack(source), options: { factor: 0.5 }, ...entry }, training);
  expect(own.findings).toEqual([]);
  expect(modelOf(own)).toBe(modelOf(await runRounds({ as: 'sign-flip', factor: 1.5 }, training)));
});

test.each([
  ['asynchronous', 'async-worker', { 'parameter-server': 1 }],
  ['swarm', 'swarm-peer', {}],
  ['gossip-averaging', 'gossip-learner', {}],
])('the attack changes the training of %s', async (section, role, others) => {
  const as = writeAttack(negation);
  const run = (factor: number) =>
    runScenario({
      name: 'attacked',
      nodes: { [role]: 5, ...others },
      [section]: { ...quadratic, ...(role === 'gossip-learner' && { topology: 'all' }) },
      wrap: { [role]: { count: 1, as, options: { factor } } },
      expect: [{ sometimes: 'round-evaluated' }],
    });
  const [faithful, negated] = [await run(-1), await run(3)];
  expect([faithful.findings, negated.findings]).toEqual([[], []]);
  expect(negated.measures['loss']).toBeGreaterThan(faithful.measures['loss']!);
});

test('with `from`, the file attacks as late as a built-in attack does', async () => {
  const own = await runRounds({ as: writeAttack(manipulation), from: 'round 3' });
  expect(own.faultHits).toEqual({ 'wrap.worker': 2 });
  expect(modelOf(own)).toBe(modelOf(await runRounds({ as: 'ipm', factor: 2, from: 'round 3' })));
});

test('tryRule gives the result of the rule, and weights are those of the round', async () => {
  // The median of five is honest. Each round moves the model by it, so the next round's weights are known.
  const source = `let expected;
    export default ({ own, weights, round, tryRule }) => {
      if (round === 2 && weights.some((weight, at) => Math.abs(weight - expected[at]) > 1e-4)) throw new Error('other');
      const forged = own.fill(50);
      if (round === 1) expected = tryRule(forged).map((change, at) => weights[at] + change);
      return forged;
    };`;
  const run = await runRounds({ as: writeAttack(source) }, { aggregate: 'median', byzantine: 2 });
  expect(run).toMatchObject({ verdict: 'pass', faultHits: { 'wrap.worker': 6 } });
});

test('the attack of the manual slows the mean down', async () => {
  const as = writeAttack(documented);
  const [idle, reversed] = [await runRounds({ as, options: { length: 0 } }), await runRounds({ as })];
  expect(reversed.measures['loss']).toBeGreaterThan(idle.measures['loss']!);
});

test('an update beyond the range of a merge is cut, so that it counts', async () => {
  const as = writeAttack('export default ({ own }) => own.fill(1000);');
  const { observations } = await runRounds({ as }, { aggregate: 'median', byzantine: 2 });
  expect(observations.filter(({ kind }) => kind === weakenedKind || kind === 'update-refused')).toEqual([]);
});

test.each([
  [
    '({ own, round }) => { if (round === 2) throw new Error("oops"); return own; }',
    'in round 2, threw Error: oops at mine.ts:1',
  ],
  ['({ own }) => own.slice(1)', 'returned 3 values: expected an array of 4 numbers'],
  ['({ own }) => own.fill(NaN)', 'returned NaN at coordinate 0'],
  ['() => {}', 'returned undefined'],
  ['async ({ own }) => own', 'leave out `async`'],
  ['({ tryRule }) => tryRule([1])', 'gave tryRule 1 values'],
])('the attack %s aborts the run', async (source, message) => {
  const as = writeAttack(`export default ${source};`);
  const { abort } = await runRounds({ as }).catch((error) => error);
  expect(abort.code).toBe('attackFile');
  expect(abort.message).toContain(`the attack of ${as}`);
  expect(abort.message).toContain(message);
});

test('so does a faulty attack on own roles, and one that reads updates which it cannot see', async () => {
  const short = runFlat({ wrap: { device: { count: 1, as: writeAttack('export default () => [];') } } });
  await expect(short).rejects.toMatchObject({ abort: { code: 'attackFile' } });
  await expect(runRounds({ as: writeAttack(manipulation), patience: '0s' })).rejects.toThrow('needs honest updates');
});

test('mistakes that show without a run are refused', async () => {
  const as = writeAttack('export const other = 1;');
  await expect(runRounds({ as })).rejects.toThrow('exports other: expected "export function attack(context)"');
  await expect(runRounds({ as: './absent.ts' })).rejects.toThrow('./absent.ts does not exist');
  await expect(runRounds({ as, factor: 2 })).rejects.toThrow('which reads options, rowsFactor, patience');
  await expect(runRounds({ as }, {}, 'client')).rejects.toThrow('role client sends none');
  await expect(runRounds({ as: 'sign-flop' })).rejects.toThrow(/did you mean "?sign-flip/iu);
});
