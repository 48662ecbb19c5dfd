/** Names of scenarios in any script. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { PlainName } from '../../src/protocols/learning/training-operations.ts';
import { defaultRunPath } from '../../src/run/folder/place.ts';
import { appendToName, ScenarioName, toAsciiName } from '../../src/scenario/name.ts';

const isName = Schema.is(ScenarioName);
const names = [
  'größe',
  'grösse',
  '3-hôpitaux',
  'больницы',
  'δοκιμής',
  '病院',
  '学校',
  'データ・セット',
  '병원',
  'परीक्षण',
  'ทดสอบ',
  'داده\u200Cها',
  'col·legi',
  '𠮷',
];

test.each(names)('%s is a name and a folder, composed or not', (name) => {
  for (const form of [name, name.normalize('NFD')]) {
    expect(isName(form)).toBe(true);
    expect(defaultRunPath('.', form, 1)).toContain(form);
    expect(toAsciiName(form)).toBe(toAsciiName(name));
  }
});

test.each([
  '',
  'Übung',
  'ä b',
  'ä/b',
  '..',
  'ä--b',
  'ä-',
  'ä\n',
  'a\u202Eb',
  'a\u00A0b',
  'a／b',
  '\u0308a',
  'a\uD800',
  '病'.repeat(61),
  'a'.repeat(81),
])('%j is no name', (name) => expect(isName(name)).toBe(false));

test.each(['a'.repeat(80), `${'a'.repeat(72)}-b`, '病'.repeat(60), '𠮷'.repeat(40)])('%s takes an ending', (name) => {
  expect(isName(name)).toBe(true);
  expect(appendToName(name, '-shrunk')).toSatisfy((made: string) => isName(made) && made.endsWith('-shrunk'));
});

test.each([11, 80])('ASCII names of at most %i letters are distinct DNS labels and names of trainings', (lengthMax) => {
  const made = names.map((name) => toAsciiName(name, lengthMax));
  expect(new Set(made).size).toBe(names.length);
  for (const name of made) {
    expect(name).toMatch(/^[a-z][a-z\d]*(?:-[a-z\d]+)+$/u);
    expect(name.length).toBeLessThanOrEqual(lengthMax);
    expect(Schema.is(PlainName)(name)).toBe(true);
  }
});

test('ASCII names stay the same in every release', () => {
  expect(['wards-2', 'größe', '病院'].map((name) => toAsciiName(name))).toEqual([
    'wards-2',
    'grosse-e922a8f5',
    'scenario-7fda3cf1',
  ]);
});
