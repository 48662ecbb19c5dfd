/**
 * Every key of a scenario and of a node's configuration has a use that a user can copy, and a test.
 *
 * Keys are compared by their last name, so one use serves all sections that share a key. A use is a key in a shipped
 * YAML file, and not a comment or a page of the manual. A test is any file of tests that has the name as a word.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../src/actors/systems.ts';
import { nodeSchema } from '../../src/live/service/configuration/node-words.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { scenarioSchema } from '../../src/scenario/words.ts';
import { keysOf } from '../../tools/reference/schema-keys.ts';
import { repositoryRoot } from '../tidy/sources.ts';

/** The keys that need no example, by the reason. A key stands for all keys below it too. */
const keysWithoutExample: Readonly<Record<string, readonly string[]>> = {
  'Orrery writes them into the files that it stores, deploys or finds': [
    'edition',
    'resolved',
    'recording',
    'salt',
    'reseed',
    'drawn',
    'frame',
    'plan',
    'drawnInBase',
    'tiedTwice',
    'stretched',
    'keepTimeouts',
    'rowsAt',
    'shares',
    'rolesWithoutSite',
  ],
  'A hunt or the model checker sets them': [
    'baseline',
    'midCall',
    'untilStop',
    'simulation',
    'leftOut',
    'order',
    'probes',
    'answers',
  ],
  'It needs the model file of an earlier run': ['heldOutIsNew'],
  'They choose an unsafe way, to show what the default prevents': ['guarded', 'how', 'fallback'],
  'Each turns off one rule of a Flower hunt, as `rejoin` does in an example': [
    'movement',
    'aggregation',
    'loading',
    'settings',
    'arrays',
  ],
  'They name the output of an earlier command, or the address of one machine': [
    'resume',
    'manifest',
    'bundle',
    'advertise',
  ],
};

const readFiles = (pattern: string, exclude: readonly string[] = []): string[] =>
  globSync(pattern, { cwd: repositoryRoot, exclude: ['**/node_modules', ...exclude] }).map((file) =>
    readFileSync(join(repositoryRoot, file), 'utf8'),
  );

/** The names of all keys in a YAML value, with those in the paths by which a study sets keys. */
function listKeyNames(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) => {
    const pathNames = key === 'path' && typeof child === 'string' ? child.split('.') : [];
    return [...key.split('.'), ...pathNames, ...listKeyNames(child)];
  });
}

/** The paths of all keys, without placeholders such as ROLE, and without the names of measures. */
const paths = [...keysOf(scenarioSchema(createRegistry(systems)).ast), ...keysOf(nodeSchema.ast)]
  .map(({ path }) => path)
  .filter((path) => !/^[A-Z]+$/u.test(path.at(-1)!) && path.at(-2) !== 'atEnd');

const findMissing = (names: ReadonlySet<string>): (readonly string[])[] =>
  paths.filter((path) => !names.has(path.at(-1)!));

test('every key is used in a shipped scenario, study, example or template', () => {
  const texts = readFiles('{scenarios,sims,examples,assets/templates}/**/*.yaml');
  const unused = findMissing(new Set(texts.flatMap((text) => listKeyNames(parse(text, { merge: true })))));
  const excused = Object.values(keysWithoutExample).flat();

  const unexcused = unused.filter((path) => !path.some((name) => excused.includes(name)));
  expect(
    unexcused.map((path) => path.join('.')),
    'add a use to examples/settings',
  ).toEqual([]);
  const needless = excused.filter((name) => !unused.some((path) => path.includes(name)));
  expect(needless, 'remove these from keysWithoutExample').toEqual([]);
});

test('every key is named in a test', () => {
  const texts = readFiles('test/**/*.{ts,yaml}', ['test/compatibility/stored', 'test/scenario/used-keys.test.ts']);
  const words = texts
    .join(' ')
    .replaceAll('\\n', ' ')
    .match(/\w+(?:-\w+)*/gu);
  expect(findMissing(new Set(words)).map((path) => path.join('.'))).toEqual([]);
});
