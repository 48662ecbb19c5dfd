/** The key `draws`: what it resolves to, how hosts learn it, and that written files name it. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { specificationsOf } from '../../src/scenario/prepare.ts';
import { createRegistry, wordsWithoutPaths } from '../../src/scenario/registry.ts';
import { toYaml, withDrawsNamed } from '../../src/scenario/write.ts';
import { baseText, problemsOf, resolved } from './reading.ts';
import { registry } from './roles.ts';

test('version 1 is the scenario without the key, also for the ids of hunts and live networks', () => {
  expect(resolved(baseText, ['draws=1'])).toStrictEqual(resolved(baseText));
  expect(resolved(baseText)).not.toHaveProperty('draws');
  expect([1, 2].map((draws) => wordsWithoutPaths({ name: 'a', draws }, registry))).toEqual([
    { name: 'a' },
    { name: 'a', draws: 2 },
  ]);
});

test.each([1, 2, 3, 4, 5])('version %i is written, read again, and given to every node', (version) => {
  const scenario = resolved(baseText, [`draws=${version}`]);
  const text = toYaml(scenario, registry);
  expect(text).toContain(`\ndraws: ${version}\n`);
  expect(resolved(text)).toEqual(scenario);
  const nodes = specificationsOf(scenario, registry, scenario.sections, { publicKeyOf: () => new Uint8Array(32) });
  expect(nodes).toMatchObject(Array.from({ length: 46 }, () => ({ draws: version })));
});

test('an unknown version is refused at its place', () => {
  expect(problemsOf(`${baseText}draws: 6\n`)).toEqual([expect.stringMatching(/^base\.yaml:12:1: draws: .*1.*2.*4/u)]);
});

test("a user's section of that name goes first", () => {
  const section = { key: 'draws', about: 'Lots.', schema: Schema.Struct({ lots: Schema.Int }) };
  const own = createRegistry(registry.systems, [{ ...registry.roles.get('client')!, name: 'lottery', section }]);
  const scenario = resolved(baseText, ['nodes.lottery=1', 'draws.lots=3', 'built-in-draws=2'], {}, own);
  expect(scenario).toMatchObject({ draws: 2, sections: { draws: { lots: 3 } } });
  expect(resolved(toYaml(scenario, own), [], {}, own)).toEqual(scenario);
});

test.each([
  ['name: a # mine', 'name: a # mine\ndraws: 1\n'],
  ['{ "name": "a" }', '{ "draws": 1, "name": "a" }'],
  ['draws: 2\n', 'draws: 2\n'],
])('a copy of %j names its version', (text, copy) => expect(withDrawsNamed(text, registry)).toBe(copy));
