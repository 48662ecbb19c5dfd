import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createFile, replaceThrough, writing } from '../../src/platform/whole-file.ts';
import { checkWith } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function folderWithFile() {
  const folder = temporaryFolder();
  const path = join(folder, 'file');
  createFile(path, 'old');
  const contents = () => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
  return { path, draft: `${path}.new`, contents };
}

it('a write that fails leaves the earlier content, and no draft', () => {
  const { path, draft, contents } = folderWithFile();
  const writeHalf = (): void => {
    writeFileSync(draft, 'half');
    throw new Error('the disk is full');
  };
  expect(() => replaceThrough(draft, path, writeHalf)).toThrow('the disk is full');
  expect(() => createFile(path, 'new')).toThrow('exists already');
  expect(contents()).toEqual(['old']);
});

it('the draft of a killed process neither stays nor passes on its permissions', () => {
  const { path, draft, contents } = folderWithFile();
  writeFileSync(draft, 'half', { mode: 0o644 });
  replaceThrough(draft, path, writing('new', { mode: 0o600 }));
  expect(contents()).toEqual(['new']);
  checkWith('fileModes', () => expect(statSync(path).mode & 0o777).toBe(0o600));
});
