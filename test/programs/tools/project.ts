/** A user's project: a counter that loses an update when two requests overlap, its clients, and one package. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { folderWith } from '../../support/programs/programs.ts';

export const counterFiles = {
  'package.json': '{ "type": "module" }',
  'node_modules/stride/package.json': '{ "name": "stride", "main": "index.js" }',
  'node_modules/stride/index.js': 'exports.stride = 1;',
  'pause.ts': `export const pause = (ms: number) =>
  new Promise((done) => {
    setTimeout(done, ms);
  });
`,
  'server.ts': `import { createServer } from 'node:http';
import { stride } from 'stride';
import { pause } from './pause';
let count: number = 0;
let served = 0;
createServer(async (request, response) => {
  if (request.url === '/health') return void response.end('fine');
  const before = count;
  console.log('read ' + before + ' for ' + request.url);
  await pause(Number(process.env.PAUSE_MS));
  count = before + stride;
  served += stride;
  if (count !== served) throw new Error('an update is lost');
  response.end(String(count));
}).listen(80, () => console.log('listening <b>now</b>'));
`,
  'client.ts': `import { get } from 'node:http';
import { pause } from './pause';
const ask = (path) => new Promise((done) => get('http://server-00' + path, (r) => r.resume().on('end', done)).on('error', done));
setInterval(() => ask('/health'), 70).unref();
for (let turn = 0; turn < 3; turn += 1) {
  await pause(100 + Math.random() * 200);
  await ask('/add/' + turn);
}
`,
  'counter.yaml': `name: counter
roles:
  server: { program: ./server.ts, env: { PAUSE_MS: '300' } }
  client: { program: ./client.ts }
nodes: { server: 1, client: 2 }
expect: [{ sometimes: program-exited }]
limits: { virtualTime: 4s }
`,
};

export const counterProject = (): string => folderWith(counterFiles);

export function edit(folder: string, name: string, from: string | RegExp, to: string): void {
  const before = readFileSync(join(folder, name), 'utf8');
  const after = before.replace(from, to);
  expect(after).not.toBe(before);
  writeFileSync(join(folder, name), after);
}

export const fixCounter = (folder: string): void => edit(folder, 'server.ts', 'before + stride', 'count + stride');

/** A deep bug: the balance is lost only if a kill interrupts a rotation, and a second one interrupts its repair. */
export const ledgerFiles = {
  'ledger.ts': `import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
async function archive(text: string) {
  const file = await open('archive', 'a');
  await file.write(text);
  await file.sync();
  await file.close();
}
if (existsSync('rotating')) {
  console.log('repairing an interrupted rotation');
  const kept = readFileSync('rotating', 'utf8');
  rmSync('rotating');
  await archive(kept);
  writeFileSync('balance', kept);
}
if (!existsSync('balance') && existsSync('founded')) throw new Error('the balance is lost');
if (!existsSync('balance')) writeFileSync('balance', '0');
writeFileSync('founded', '');
for (let balance = Number(readFileSync('balance', 'utf8')) + 1; ; balance += 1) {
  await sleep(200);
  if (balance % 10 === 0) {
    console.log('rotating at ' + balance);
    renameSync('balance', 'rotating');
    await archive(String(balance));
  }
  writeFileSync('balance', String(balance));
  rmSync('rotating', { force: true });
  console.log(JSON.stringify({ kind: 'booked', balance }));
}
`,
  'ledger.yaml': `name: ledger
roles: { ledger: { program: ./ledger.ts } }
nodes: { ledger: 1 }
disk: { save: 5ms }
chaos: { until: 8s, atOnce: { ledger: 1 }, strikes: 2..4, lasting: 50ms..300ms, kinds: [kill] }
expect: [{ sometimes: booked }]
limits: { virtualTime: 10s }
`,
};
