/** Writes the files of docs/operate/embedding.md as a user's project. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Runs the page's program and a node with HTTP, and prints each function or handler that they have changed. */
const guest = `
import crypto from 'node:crypto';
import os from 'node:os';

const owners = { globalThis, Date, Math, console, process, crypto, os };
const events = ['SIGINT', 'SIGTERM', 'SIGHUP', 'uncaughtException', 'unhandledRejection'];
const look = () => new Map<string, unknown>([
  ...Object.entries(owners).flatMap(([owner, object]) => Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([, { value }]) => typeof value === 'function')
    .map(([name, { value }]) => [owner + '.' + name, value] as const)),
  ...events.map((event) => [event, process.listenerCount(event)] as const),
  ['stdout', process.stdout.write],
]);
const before = look();
await import('./main.ts');
const [{ startNode }, { store }] = await Promise.all([import('orrery/live'), import('./store.ts')]);
await using _served = await startNode(store, { id: 'store-00', folder: 'data/store-00', control: '127.0.0.1:0' });
const after = look();
for (const [name, value] of before) if (after.get(name) !== value) console.log('changed', name);
`;

const inAsyncFunction = (program: string): string => `${program.replace('\n\n', '\nvoid (async () => {\n')}})();\n`;

/** Gives the project's folder, a new one below `parent`. */
export function writeEmbeddingProject(parent: string, type: 'module' | 'commonjs'): string {
  const folder = mkdtempSync(join(parent, 'embedding-'));
  const page = readFileSync(new URL('../../../docs/operate/embedding.md', import.meta.url), 'utf8');
  for (const [, name = '', text = ''] of page.matchAll(/^```ts\n\/\/ (\S+)\n(.*?)^```/gmsu)) {
    writeFileSync(join(folder, name), type === 'commonjs' && name === 'main.ts' ? inAsyncFunction(text) : text);
  }
  writeFileSync(join(folder, 'guest.ts'), guest);
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type }));
  return folder;
}
