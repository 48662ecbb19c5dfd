/** Which files a piece of work has read or imported, also if it is not the first or the only one of its process. */
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { collectFileReads } from '../../src/platform/file-reads.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function makeFiles(names: readonly string[]) {
  const folder = temporaryFolder();
  for (const name of names) fs.writeFileSync(join(folder, name), '');
  return {
    pathOf: (name: string): string => join(folder, name),
    /** Node's loaders may read files of other folders meanwhile. */
    namesIn: (paths: Set<string>): string[] =>
      [...paths].filter((path) => dirname(path) === folder).map((path) => basename(path)),
  };
}

test('each of several collections in a row notices its own reads and imports, also after one has failed', async () => {
  const turns = ['first', 'failing', 'last'];
  const namesOf = (turn: string): [string, string, string] => [`${turn}.txt`, `${turn}.json`, `${turn}.mjs`];
  const { pathOf, namesIn } = makeFiles([...turns.flatMap(namesOf), 'between.txt']);
  const { readFileSync } = fs;

  const collected = turns.map(() => new Set<string>());
  const ends: string[] = [];
  for (const [index, turn] of turns.entries()) {
    const [text, json, code] = namesOf(turn);
    const collecting = collectFileReads(collected[index]!, async () => {
      fs.readFileSync(pathOf(text));
      await fs.promises.readFile(pathToFileURL(pathOf(json)));
      await import(pathToFileURL(pathOf(code)).href);
      if (turn === 'failing') throw new Error('failed');
      return 'done';
    });
    ends.push(await collecting.catch((error: Error) => error.message));
    expect(fs.readFileSync).toBe(readFileSync);
    fs.readFileSync(pathOf('between.txt'));
  }
  expect(ends).toEqual(['done', 'failed', 'done']);
  expect(collected.map(namesIn)).toEqual(turns.map(namesOf));
});

test('a collection goes on when another one ends within it', async () => {
  const { pathOf, namesIn } = makeFiles(['before', 'within', 'after']);
  const [outer, inner] = [new Set<string>(), new Set<string>()];
  await collectFileReads(outer, async () => {
    fs.readFileSync(pathOf('before'));
    await collectFileReads(inner, () => fs.promises.readFile(pathOf('within')));
    fs.readFileSync(pathOf('after'));
  });
  expect([outer, inner].map(namesIn)).toEqual([['before', 'within', 'after'], ['within']]);
});
