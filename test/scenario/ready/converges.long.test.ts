/** `converges`, an invariant over states and the selector `observer` together, through the verbs and live. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { tagged } from './copies.ts';

const invariant = `
import { always } from '${new URL('../../../src/index.ts', import.meta.url).href}';

export const kept = always('no copy forgets', {
  roles: { copies: 'copy' },
  memory: {},
  states: ({ copies }, { memory }) =>
    copies.every(({ id, state }) => (memory[id] ?? 0) <= (memory[id] = state.tags.size)),
});`;

function project(words: object, files: Readonly<Record<string, string>> = { 'kept.mjs': invariant }) {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries({ ...files, 'it.yaml': JSON.stringify(words) })) {
    writeFileSync(join(folder, name), text);
  }
  const orrery = async (...parameters: string[]): Promise<string> => {
    const { stdout, stderr } = await orreryHere(parameters, { folder });
    return stderr + stdout;
  };
  return { folder, orrery };
}

const crash = { id: 'crash', at: { observe: 'merged', after: '20ms' }, kill: 'observer', restart: '10ms' };
const lossy = { ...tagged, copy: { flaw: 'noRepair' }, faults: [crash], finally: { heal: '10s', settle: '3s' } };
const both = { eventually: 'converges', with: { reads: ['list'], state: { copy: ['tags'] } } };

test('a shrunk file still strikes the observer, and `why` explains it', async () => {
  const ending = { ...lossy.finally, verify: [{ node: 'all', name: 'list' }] };
  const { folder, orrery } = project({ ...lossy, finally: ending, expect: [both] });
  expect(await orrery('shrink', 'it.yaml', '--out', 'small.yaml')).toContain('nodes=3..2');
  expect(readFileSync(join(folder, 'small.yaml'), 'utf8')).toContain('kill: observer');
  expect(await orrery('why', 'small.yaml')).toContain('the nodes differ in list()');
});

test.for(['memory', 'tcp'])('the world %s judges the states of the observer', async (world) => {
  const operate = [{ ...tagged.operate[0], timeout: '5m' }];
  const expected = [{ breaks: 'no copy forgets' }, { breaks: 'converges', with: { state: both.with.state } }];
  const { orrery } = project({ ...lossy, operate, properties: './kept.mjs', expect: expected });
  expect(await orrery('run', 'it.yaml', '--world', world, '--no-report')).toContain('verdict=pass');
  expect(await orrery('replay')).toContain('verdict=pass');
});

test('sound live copies pass', async () => {
  const expected = [both, { always: 'no copy forgets' }];
  const { orrery } = project({ ...tagged, finally: { settle: '3s' }, properties: './kept.mjs', expect: expected });
  expect(await orrery('run', 'it.yaml', '--world', 'memory', '--no-report')).toContain('verdict=pass');
});

test('programs are compared by their reads', async () => {
  const program = `
import { createServer } from 'node:http';

let count = 0;
createServer((request, response) => {
  if (request.method === 'POST') count += 1;
  response.end(String(count));
}).listen(8080);`;
  const http = { port: 8080, operations: { add: 'POST /', total: 'GET /' } };
  const run = (node: string): Promise<string> => {
    const words = { name: 'counts', roles: { tally: { program: './tally.mjs', http } }, nodes: { tally: 2 } };
    const judged = { ...words, operate: [{ node, name: 'add' }], expect: [{ eventually: 'converges' }] };
    return project(judged, { 'tally.mjs': program }).orrery('run', 'it.yaml', '--no-report');
  };
  expect(await run('all')).toContain('verdict=pass');
  expect(await run('tally-00')).toContain('the nodes differ in total()');
});
