// Stores a document of Automerge in files, and opens it again after a restart.
import { hash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { Repo } from '@automerge/automerge-repo';
import { NodeFSStorageAdapter } from '@automerge/automerge-repo-storage-nodefs';
import { syncFiles } from './sync-files.mjs';

const repo = new Repo({ storage: new NodeFSStorageAdapter('data') });
if (existsSync('url')) {
  const handle = await repo.find(readFileSync('url', 'utf8'));
  if (handle.doc().notes.length !== 200) throw new Error('notes are missing');
  console.log(JSON.stringify({ kind: 'recovered' }));
} else {
  const handle = repo.create({ notes: Array.from({ length: 200 }, (_, index) => hash('md5', String(index))) });
  await repo.flush();
  if (process.env.TWIN) syncFiles('data');
  writeFileSync('url', handle.url, { flush: true });
  console.log(JSON.stringify({ kind: 'stored' }));
}
if (process.argv[2] === 'once') process.exit(0);
setInterval(() => {}, 1_000);
