/** A node's folder is open once, knows its lives, and outlives the process that had it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readJournal } from '../../../../src/live/node/storage/journal-reader.ts';
import { journalPath } from '../../../../src/live/node/storage/journals.ts';
import type { NodeFolder } from '../../../../src/live/node/storage/node-folder.ts';
import { openNodeFolder, type NodeFolderOptions } from '../../../../src/live/node/storage/open-node-folder.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

function open(path: string, options: NodeFolderOptions = {}): NodeFolder {
  const folder = openNodeFolder(path, options);
  onTestFinished(() => folder.close());
  return folder;
}

const refusal = (name: string, words: string) =>
  expect.objectContaining({ name, message: expect.stringContaining(words) });
const noBlob = () => expect.unreachable('no record of this test names a blob');

describe('the folder of a node', () => {
  it('is made where there is none, and has the same key and records in each life', async () => {
    const path = join(temporaryFolder(), 'nodes', 'worker-00');
    const first = open(path);
    expect(first).toMatchObject({ path, lives: 0 });
    const { secret } = first;
    first.beginLife().append('first life');
    await first.records.save('key', 1, noBlob);
    first.close();
    expect(readdirSync(path).sort()).toEqual(['.gitignore', 'identity.pem', 'journal', 'node.lock', 'records.sqlite']);
    const second = open(path);
    expect(second).toMatchObject({ lives: 1, secret });
    expect(second.records.restore(noBlob)).toEqual({ records: { key: 1 }, damaged: [] });
    expect([...readJournal(journalPath(path, 0))]).toEqual(['first life']);
  });

  it('without a journal keeps no entry, and still counts its lives', () => {
    const path = temporaryFolder();
    const folder = open(path, { keepsJournal: false });
    folder.beginLife().append('a secret');
    folder.close();
    expect([[...readJournal(journalPath(path, 0))], open(path).lives]).toEqual([[], 1]);
  });

  it('begins each life once, also within one process and where old journals were removed', () => {
    const path = temporaryFolder();
    const folder = open(path);
    folder.beginLife().append('ends with the next');
    folder.beginLife();
    expect(folder.lives).toBe(2);
    expect([...readJournal(journalPath(path, 0))]).toEqual(['ends with the next']);
    folder.close();
    writeFileSync(journalPath(path, 41), '');
    writeFileSync(join(path, 'journal', 'notes.txt'), 'of somebody');
    expect(open(path).lives).toBe(42);
  });

  it('is refused to a second one in this process, and free when it is closed', () => {
    const path = temporaryFolder();
    const first = open(path);
    expect(() => open(path)).toThrow(refusal('NodeFolderInUse', `${path} is in use by this process already`));
    first.close();
    open(path);
  });

  it('is refused while another process has it, by name, until that is killed', async () => {
    const path = temporaryFolder();
    const module = new URL('../../../../src/live/node/storage/open-node-folder.ts', import.meta.url);
    const script = `import { openNodeFolder } from ${JSON.stringify(module)};
      openNodeFolder(${JSON.stringify(path)});
      console.log('open');
      process.stdin.resume();`;
    const other = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await once(other.stdout, 'data');
    expect(() => open(path)).toThrow(refusal('NodeFolderInUse', `is in use by process ${other.pid}: a node runs once`));
    other.kill('SIGKILL');
    await once(other, 'exit');
    open(path);
  });

  it('is refused where it cannot be locked', () => {
    const path = temporaryFolder();
    mkdirSync(join(path, 'node.lock'));
    expect(() => open(path)).toThrow(
      refusal('NodeFolderRefused', 'unable to open database file; the node needs to write there'),
    );
  });

  it('is free again where a part of it was refused', () => {
    const path = temporaryFolder();
    writeFileSync(join(path, 'records.sqlite'), 'no database');
    expect(() => open(path)).toThrow(refusal('RecordsRefused', 'is damaged'));
    expect(() => open(path)).toThrow(refusal('RecordsRefused', 'is damaged'));
    expect(() => open(join(path, 'records.sqlite', 'below'))).toThrow(
      refusal('NodeFolderRefused', 'a part of the path is a file'),
    );
  });
});
