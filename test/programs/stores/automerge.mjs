// Stores a document of Automerge in files, and opens it again after a restart.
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
  const handle = repo.create({ notes: Array.from({ length: 200 }, () => String(Math.random())) });
  await repo.flush();
  // The repository saves once more, a moment after a change.
  await new Promise((done) => setTimeout(done, 500));
  if (process.env.TWIN) syncFiles('data');
  writeFileSync('url', handle.url, { flush: true });
  console.log(JSON.stringify({ kind: 'stored' }));
}
if (process.argv[2] === 'once') process.exit(0);
setInterval(() => {}, 1_000);
