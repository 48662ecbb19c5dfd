/** The documentation of the entry points. test/package.long.test.ts checks the types of the same examples. */
import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { publicNames, writeExamples } from './support/releases/public-names.ts';
import { testSeed } from './support/seed.ts';
import { temporaryFolder } from './support/temporary-folder.ts';
import { repositoryRoot } from './tidy/sources.ts';

const entries = [...Map.groupBy(publicNames, ({ entry }) => entry)];

test.for(entries)('%s documents every name, and has an example of every function and class', async ([entry, names]) => {
  expect(names.filter(({ summary }) => summary === '').map(({ name }) => name)).toEqual([]);
  const values: Record<string, unknown> = await import(entry);
  const examples = new Map(names.map(({ name, example }) => [name, example ?? '']));
  expect(Object.keys(values).filter((name) => !examples.has(name))).toEqual([]);
  const functions = Object.keys(values).filter(
    (name) => typeof values[name] === 'function' && !Schema.isSchema(values[name]),
  );
  expect(functions).not.toEqual([]);
  expect(functions.filter((name) => !examples.get(name)!.includes(name))).toEqual([]);
});

test('the examples run, and give the values that they show', () => {
  const folder = temporaryFolder();
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
  const files = writeExamples(folder);
  expect(files).toContain('runScenario.ts');
  const input = `
    (await import('fast-check')).configureGlobal({ seed: ${testSeed} });
    for (const file of ${JSON.stringify(files)}) await import('./' + file).catch((error) => console.error(file, error));`;
  const hooks = ['../src/platform/code-cache/loader.ts', './support/own-package.ts'];
  const flags = [...hooks.map((path) => `--import=${new URL(path, import.meta.url).href}`), '--input-type=module'];
  const { status, stderr } = spawnSync(process.execPath, flags, { cwd: folder, input, encoding: 'utf8' });
  expect(stderr).toBe('');
  expect(status).toBe(0);
});

// test/tools/api-reference.long.test.ts runs the generator, and so compares the signatures too.
test.for(entries)('the reference of %s has its names and examples (npm run reference)', ([entry, names]) => {
  const page = readFileSync(join(repositoryRoot, 'docs/reference/api', `${entry.replaceAll('/', '.')}.md`), 'utf8');
  const headings = Array.from(page.matchAll(/^### (?:`abstract` )?(\w+)/gmu), ([, name]) => name);
  // Effect documents its `Schema`.
  expect(new Set(headings)).toEqual(new Set(names.map(({ name }) => name).filter((name) => name !== 'Schema')));
  const ownNames = names.filter(({ example }) => example?.includes(`from '${entry}'`));
  expect(ownNames.filter(({ example }) => !page.includes(example!)).map(({ name }) => name)).toEqual([]);
});
