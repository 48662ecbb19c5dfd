/**
 * Every writer of YAML keeps white space. The texts are enumerated, because random ones rarely have a line of spaces.
 */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { portableYaml } from '../../src/deploy/portable-yaml.ts';
import { yamlText } from '../../src/scenario/text/yaml-text.ts';

/** The long piece matters: the library changes its style at 40 characters. */
const pieces = [' ', '\n', '\t', 'x'.repeat(40)];
const textsUpTo = (count: number): string[] =>
  count === 0 ? [''] : ['', ...textsUpTo(count - 1).flatMap((text) => pieces.map((piece) => text + piece))];

test.each([
  ['yamlText', yamlText],
  ['portableYaml', portableYaml],
])('%s keeps every text of up to five pieces', (_, write) => {
  for (const text of textsUpTo(5)) {
    const value = { text, list: [text], [text]: 1 };
    expect(parse(write(value))).toEqual(value);
  }
});

test('ordinary lines stay a block', () => {
  expect(yamlText({ about: 'one\ntwo\n' })).toBe('about: |\n  one\n  two\n');
});
