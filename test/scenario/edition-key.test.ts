/** The key `edition` and its other spelling `draws`: what they resolve to, and how written files name them. */
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import { wordsOf } from '../../src/apps/learning/trainings/submission.ts';
import { editions } from '../../src/kernel/editions.ts';
import { specificationsOf } from '../../src/scenario/prepare.ts';
import { createRegistry, wordsWithoutPaths } from '../../src/scenario/registry.ts';
import { toYaml, withEditionNamed } from '../../src/scenario/write.ts';
import { baseText, problemsOf, resolved } from './reading.ts';
import { registry } from './roles.ts';

const spellings = ['edition', 'draws'];

/** A registry in which the user's role `lottery` has this section. */
function registryWith(section) {
  const lottery = { ...registry.roles.get('client')!, name: 'lottery', section: { about: 'Lots.', ...section } };
  return createRegistry(registry.systems, [lottery]);
}

describe.each(spellings)('%s', (key) => {
  test('with the value 1 is the scenario without the key', () => {
    expect(resolved(baseText, [`${key}=1`])).toStrictEqual(resolved(baseText));
    expect(resolved(baseText)).not.toHaveProperty('draws');
  });

  test('gives hunts and live networks the ids that they had with `draws`', () => {
    const words = [1, 2].map((edition) => wordsWithoutPaths({ name: 'a', [key]: edition }, registry));
    expect(words).toEqual([{ name: 'a' }, { name: 'a', draws: 2 }]);
  });

  test.each(editions)('%i is written, read again, and given to every node', (edition) => {
    const scenario = resolved(`${baseText}${key}: ${edition}\n`);
    const text = toYaml(scenario, registry);
    expect(text).toContain(`\nedition: ${edition}\n`);
    expect(resolved(text)).toEqual(scenario);
    const nodes = specificationsOf(scenario, registry, scenario.sections, { publicKeyOf: () => new Uint8Array(32) });
    expect(nodes).toMatchObject(Array.from({ length: 46 }, () => ({ draws: edition })));
  });

  test.each([0, editions.length + 1, 2.5, 'newest'])('refuses %s at its place', (value) => {
    const problem = new RegExp(String.raw`^base\.yaml:12:\d+: ${key}: .*1.*2.*6`, 'u');
    expect(problemsOf(`${baseText}${key}: ${value}\n`)).toEqual([expect.stringMatching(problem)]);
  });

  test.each(['edition: 3', 'draws: 3', 'edition: 3\ndraws: 3', 'draws: 2\nedition: 3'])(
    'in --set overrides a file with %j',
    (written) => {
      const text = `${baseText}${written}\n`;
      expect(resolved(text, [`${key}=5`])).toStrictEqual(resolved(baseText, ['draws=5']));
      expect(resolved(text, [`${key}=1`])).toStrictEqual(resolved(baseText));
    },
  );

  test('wins if it is the last of several --set', () => {
    expect(resolved(baseText, ['edition=2', 'draws=3', 'edition=4', `${key}=5`]).draws).toBe(5);
  });

  test('in --set overrides a training that is submitted to a live network', () => {
    for (const written of spellings) expect(wordsOf(`${written}: 3`, 'a.yaml', [`${key}=5`])).toEqual({ [key]: 5 });
  });

  test("yields to a user's section of that name", () => {
    const own = registryWith({ key, schema: Schema.Struct({ lots: Schema.Int }) });
    const free = spellings.find((other) => other !== key);
    const text = `${baseText}${key}: { lots: 2 }\n${free}: 4\n`;
    const read = (...set: string[]) => resolved(text, ['nodes.lottery=1', ...set], {}, own);

    expect(read(`${key}.lots=3`)).toMatchObject({ draws: 4, sections: { [key]: { lots: 3 } } });
    expect(read(`${free}=2`)).toMatchObject({ draws: 2, sections: { [key]: { lots: 2 } } });
    expect(read(`built-in-${key}=2`)).toEqual(read(`${free}=2`));
    expect(resolved(toYaml(read(), own), [], {}, own)).toEqual(read());
  });
});

test("a number that a user's section has put at the top as `edition` stays the user's", () => {
  const schema = Schema.Struct({ edition: Schema.optionalKey(Schema.Int) });
  const own = registryWith({ key: 'lottery', schema, topLevel: { edition: Schema.Int } });
  const scenario = resolved(`${baseText}edition: 2024\n`, ['nodes.lottery=1', 'draws=3'], {}, own);
  expect(scenario).toMatchObject({ draws: 3, sections: { lottery: { edition: 2024 } } });
  expect(resolved(toYaml(scenario, own), [], {}, own)).toEqual(scenario);
});

test('a file may have both spellings, unless they disagree', () => {
  expect(resolved(`${baseText}edition: 4\ndraws: 4\n`).draws).toBe(4);
  expect(problemsOf(`${baseText}edition: 6\ndraws: 4\n`, ['seed=2'])).toEqual([
    'base.yaml:13:1: draws: is 4, but edition is 6. They are two spellings of one key: keep only edition',
  ]);
});

test.each([
  ['name: a # mine', 'name: a # mine\ndraws: 1\n'],
  ['{ "name": "a" }', '{ "draws": 1, "name": "a" }'],
  ['draws: 2\n', 'draws: 2\n'],
  ['edition: 6\n', 'edition: 6\n'],
])('a copy of %j names its edition', (text, copy) => expect(withEditionNamed(text, registry)).toBe(copy));
