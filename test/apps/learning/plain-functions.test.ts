/** Rules and attacks as plain functions, and the property test of the manual. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { builtInAttacks, makeAttack, makeRule, playRound } from 'orrery/ml';
import { attackedRoundsOf } from 'orrery/testing';
import { expect, test } from 'vitest';
import { forgeryKinds } from '../../../src/actors/learning/adversaries/forgery-kinds.ts';
import { aggregationRuleNames } from '../../../src/ml/rules/aggregation-rule.ts';
import { checkProperty } from '../../../src/testing/check-property.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const isRobust = (rule, rounds = attackedRoundsOf({ attacks: builtInAttacks })) =>
  fc.property(rounds, (round) => playRound(rule, round).kappa <= 10);
const median = makeRule({ aggregate: 'median' });

test('the property test of the manual fails for its flawed rule, and passes for the sound one', async () => {
  const paths = ['../../../docs/learning/robust-learning.md', '../../docs/further-cases/robust-learning.md'];
  const page = paths.map((path) => readFileSync(new URL(path, import.meta.url), 'utf8')).join('');
  const blockAfter = (heading: string) => page.split(heading)[1]!.split('```ts\n')[1]!.split('```')[0]!;
  const folder = temporaryFolder();
  const source = blockAfter('## A property test').replaceAll(/^import .* from '(?:fast-check|orrery\/\w+)';$/gmu, '');
  const [imports, body] = source.split("'./mine.ts';");
  writeFileSync(join(folder, 'mine.ts'), blockAfter('## Your own rule'));
  writeFileSync(
    join(folder, 'check.ts'),
    `${imports}'./mine.ts';\nexport default async ({ fc, builtInAttacks, makeRule, playRound, attackedRoundsOf }) => {${body}};`,
  );
  const { default: check } = await import(join(folder, 'check.ts'));
  await expect(check({ fc, builtInAttacks, makeRule, playRound, attackedRoundsOf })).resolves.toBeUndefined();
});

test.each(['median', 'multi-krum'])('%s is robust', async (aggregate) => {
  expect((await checkProperty(isRobust(makeRule({ aggregate })), { numRuns: 20 })).counterexample).toBeNull();
});

test.each([
  ['the mean', makeRule({ aggregate: 'mean' })],
  ['the first update', (updates) => updates[0]],
  ['the last update', (updates) => updates.at(-1)],
  [
    'a trim of too few',
    (updates, { byzantine }) => makeRule({ aggregate: 'trimmed-mean' })(updates, { byzantine: byzantine - 1 }),
  ],
])('%s is not robust', async (_, rule) => {
  expect(await checkProperty(isRobust(rule), { numRuns: 1_000, endOnFailure: true })).toMatchObject({
    failed: true,
    errorInstance: { message: expect.stringContaining('returning false') },
  });
});

test('every released forgery with finite numbers is among the built-in attacks', () => {
  const drawn = new Set(builtInAttacks.map(({ as }) => as));
  // The list stays as it was released, because a further attack could fail a user's property test.
  const leftOut = new Set(['non-finite', 'decoy', 'worst-case']);
  expect(drawn).toEqual(new Set(forgeryKinds.map(({ name }) => name).filter((name) => !leftOut.has(name))));
});

test('a round has its attackers at their position, and kappa is the error over the variance', () => {
  const round = { honest: [[1], [3]], byzantine: 1, attack: { as: 'ipm', factor: 5 }, position: 1, seed: 1 };
  const { updates, result, kappa } = playRound(makeRule({ aggregate: 'mean' }), round);
  expect([updates.map(([value]) => value), result[0], kappa]).toEqual([[1, -10, 3], -2, 16]);
  expect(playRound((_, { options }) => [options.value], round, { value: 5 }).kappa).toBe(9);
});

test('an own attack is drawn, clamped and checked', async () => {
  const play = async (attack) =>
    playRound(
      median,
      (await fc.sample(attackedRoundsOf({ dimensions: 1, attacks: fc.constant(attack) }), { numRuns: 1 }))[0],
    );
  expect((await play(() => [1e6])).updates.filter(([value]) => value > 63 && value < 64)).toHaveLength(3);
  await expect(async () => await play(() => [1, 2])).rejects.toThrow('returned 2 values');
});

test.each(aggregationRuleNames)('the function %s keeps what all agree on', (aggregate) => {
  const updates = Array.from({ length: 7 }, () => [0.5, -0.25]);
  const result = makeRule({ aggregate })(updates, { byzantine: 1, root: updates[0] });
  expect([...result]).toEqual([expect.closeTo(0.5, 5), expect.closeTo(-0.25, 5)]);
});

test('keys and context take effect', () => {
  const senders = [3, 1, 0].map((samples, index) => ({ worker: `worker-0${index}`, samples }));
  const apply = (words) => makeRule(words)([[1], [5], [6]], { byzantine: 1, senders })[0];
  expect(apply({ aggregate: 'mean' })).toBe(2);
  expect(apply({ aggregate: 'median', preAggregate: 'static-clipping', clippingNorm: 4 })).toBe(4);
  expect(apply({ aggregate: 'monna', trustedWorker: 'worker-00' })).toBe(3);
  expect(makeAttack({ as: 'sign-flip', factor: 2 })({ own: [3] })[0]).toBe(-6);
});

test.each([
  [() => makeRule({ aggregate: 'mode' }), 'expected one of mean'],
  [() => makeRule({ aggregate: 'median', clippingRadius: 2 }), 'clippingRadius has no effect'],
  [() => makeRule({ aggregate: 'median', byzantine: 2 }), 'give byzantine to the rule'],
  [() => median([[1], [2]], { byzantine: 1 }), 'it needs 2 · 1 + 1 = 3'],
  [() => median([[1], [2, 3]], { byzantine: 0 }), 'update 1 has 2 numbers'],
  [() => median([[Number.NaN]], { byzantine: 0 }), 'no finite number'],
  [() => median([[1]], { byzantine: -1 }), 'byzantine is -1'],
  [() => makeRule({ aggregate: 'fltrust' })([[1]], { byzantine: 0 }), 'give root'],
  [() => makeAttack({ as: 'label-flip' }), 'expected one of sign-flip'],
  [() => makeAttack({ as: 'zero', factor: 2 }), 'factor does not apply to zero'],
  [() => makeAttack({ as: 'ipm', factor: -1 }), 'factor of ipm cannot be -1'],
  [() => makeAttack({ as: 'ipm' })({ own: [1] }), 'needs honest'],
  [
    () => attackedRoundsOf({ workers: 4, attacks: builtInAttacks }),
    'byzantine is 3: expected a whole number from 1 to 2',
  ],
  [() => attackedRoundsOf({}), 'needs attacks'],
  [() => attackedRoundsOf({ f: 1 }), 'no option f'],
])('mistake %# is named', (call, message) => {
  expect(call).toThrow(message);
});
