/** The translator has only a lexer. A whole parser checks what it assumes, in every file that it can meet. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync } from 'vite';
import { expect, test } from 'vitest';
import { translate } from '../../../src/platform/code-cache/translate.ts';
import { libraries, withoutDocComments, withoutTypes } from '../../../src/platform/code-cache/translations.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

test.each(['src/**/*.ts', ...libraries.map((name) => `node_modules/${name}/**/*.js`)])('%s', (pattern) => {
  const files = globSync(join(repositoryRoot, pattern));
  expect(files.length).toBeGreaterThan(5);
  for (const file of files) {
    const text = readFileSync(file, 'utf8');
    const source = file.endsWith('.ts') ? withoutTypes(text) : text;
    const { outline, script } = translate(source);
    if (script === '') continue;
    const { program, module } = parseSync('module.js', source, { sourceType: 'module' });
    const exports = module.staticExports.flatMap(({ entries }) => entries);
    expect(outline.exportNames.toSorted(), file).toEqual(exports.map(({ exportName }) => exportName.name).sort());
    // A variable in a list of exports would be copied once.
    const variables = new Set(
      program.body
        .flatMap((node) => (node.type === 'VariableDeclaration' && node.kind !== 'const' ? node.declarations : []))
        .flatMap(({ id }) => source.slice(id.start, id.end).match(/[\w$]+/gu)!),
    );
    expect(
      exports.filter(({ localName }) => variables.has(localName.name!)),
      file,
    ).toEqual([]);
    // A script would read this as the call of a function.
    expect(source, file).not.toMatch(/^(?:(?:export )?const \w+ = )?await [([]/mu);
  }
});

/** The lines of a module, with spaces where the parser finds comments. */
function linesOfCode(source: string) {
  let code = '';
  for (const { start, end } of parseSync('module.js', source).comments) {
    code +=
      source.slice(code.length, start) + source.slice(start, end).replaceAll(/.+/gu, (line) => ' '.repeat(line.length));
  }
  return (code + source.slice(code.length)).split('\n').map((line) => line.trimEnd());
}

test.each(libraries)('without its doc comments, %s has the same code in the same places', (name) => {
  let savedCharacters = 0;
  for (const file of globSync(join(repositoryRoot, `node_modules/${name}/**/*.js`))) {
    const source = readFileSync(file, 'utf8');
    const shortened = withoutDocComments(source);
    expect(linesOfCode(shortened), file).toEqual(linesOfCode(source));
    savedCharacters += source.length - shortened.length;
  }
  expect(savedCharacters).toBeGreaterThan(10_000);
});

test('that comparison notices a doc comment inside a string', () => {
  const source = 'const template = `\n/** Kept. */\n`;';
  expect(linesOfCode(withoutDocComments(source))).not.toEqual(linesOfCode(source));
});
