// Starts a node of Helia on a datastore of files. Its import of WebRTC loads an addon that this node never calls.
import { existsSync } from 'node:fs';
import { FsDatastore } from 'datastore-fs';
import { createHeliaLight } from 'helia';
import { syncFiles } from './sync-files.mjs';

const isRestart = existsSync('data');
const datastore = new FsDatastore('data');
await datastore.open();
await createHeliaLight({ datastore }).start();
if (process.env.TWIN) syncFiles('data');
console.log(JSON.stringify({ kind: isRestart ? 'recovered' : 'stored' }));
if (process.argv[2] === 'once') process.exit(0);
setInterval(() => {}, 1_000);
