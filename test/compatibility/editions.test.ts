/** No edition is without a pinned trace, no behaviour is without its guard, and only the tables know numbers. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { editions, newestEdition } from '../../src/kernel/editions.ts';
import { allBehaviours, tableFiles } from '../../tools/reference/behaviours.ts';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { isCode, readSources, repositoryRoot } from '../tidy/sources.ts';
import { guards } from './edition-guards.ts';
import { editionPinsFile, editionsFolder, listEditionScenarios, readEdition } from './edition-pins.ts';

const ownPins = [...pinnedLines(editionPinsFile).keys()];
const pinnedPaths = [
  ...[...pinnedLines().keys()].map((file) => join(repositoryRoot, file)),
  ...ownPins.map((name) => join(editionsFolder, name)),
];
const files = [...readSources()];
const sources = files.filter(({ path }) => path.startsWith('src/') && isCode(path));

test('each scenario of the folder has a pin, and each pin a scenario', () => {
  expect(ownPins).toEqual(listEditionScenarios());
});

test.each(editions)('edition %i has a pinned trace', (edition) => {
  expect(pinnedPaths.some((path) => readEdition(path) === edition)).toBe(true);
});

test('each behaviour has a name of its own, and an entry in edition-guards.ts', () => {
  expect(Object.keys(guards).toSorted()).toEqual(allBehaviours.map(({ name }) => name).toSorted());
});

const guarded = allBehaviours.map(({ name, behaviour }) => ({ name, since: behaviour.since, ...guards[name] }));

test.each(guarded.filter((row) => 'pins' in row))('$name has pins of edition $since', ({ since, pins }) => {
  expect(new Set(pins.map((pin) => readEdition(join(editionsFolder, pin))))).toEqual(new Set([since]));
});

test.each(guarded.filter((row) => !('pins' in row)))('$name has its test in $file', ({ file, title }) => {
  expect(readFileSync(join(repositoryRoot, 'test', file), 'utf8')).toContain(title);
});

test('the source asks for each behaviour, and declares none where the manual would miss it', () => {
  const isAsked = (name: string): boolean => sources.some(({ text }) => text.includes(`isEnabled('${name}'`));
  expect(allBehaviours.map(({ name }) => name).filter((name) => !isAsked(name))).toEqual([]);

  const declaring = sources.filter(({ text }) => text.includes('defineBehaviours(')).map(({ path }) => path);
  expect(declaring.toSorted()).toEqual(tableFiles.map((file) => `src/${file}`));
});

/** An edition, perhaps with its default, that is compared with a number on either side. */
const edition = String.raw`(?:\w*[eE]dition|draws|drawsOf\?\.\(\w+\))'?\]?(?: \?\? \w+)?\)?`;
const comparison = String.raw` (?:[<>]=?|[!=]==) `;
const bareComparison = new RegExp(
  String.raw`\b${edition}${comparison}[1-9]|\b[1-9]${comparison}\(?[\w.#]*${edition}(?![\w.])`,
  'u',
);

test.each([
  'draws >= 5 && x',
  '(scenario.draws ?? 1) < 3',
  'this.#edition === 1',
  "Number(words['draws']) > 4",
  '(world.drawsOf?.(node) ?? firstEdition) >= 5',
  '6 <= scenario.draws',
])('the rule against bare numbers finds %s', (line) => expect(line).toMatch(bareComparison));

test('no source compares an edition with a bare number: add a row to a table, and ask isEnabled', () => {
  const findings = sources.flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => (bareComparison.test(line) ? [`${path}:${index + 1}`] : [])),
  );
  expect(findings).toEqual([]);
});

test('every template names the newest edition', () => {
  const templates = files.filter(({ path }) => path.startsWith('assets/templates/'));
  const named = templates.flatMap(({ text }) => text.match(/\b(?:edition|draws): \d+/gu) ?? []);
  expect(new Set(named)).toEqual(new Set([`edition: ${newestEdition}`]));
});
