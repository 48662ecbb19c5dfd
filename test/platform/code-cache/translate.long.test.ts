/** The translator has only a lexer. A whole parser checks what it assumes, in every file that it can meet. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync } from 'vite';
import { expect, test } from 'vitest';
import { translate } from '../../../src/platform/code-cache/translate.ts';
import { libraries, withoutTypes } from '../../../src/platform/code-cache/translations.ts';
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
