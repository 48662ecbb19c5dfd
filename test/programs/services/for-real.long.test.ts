/** The service of the guide under real Node, with real PostgreSQL. A relay on loopback loses one answer. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Client } from 'pg';
import { expect, onTestFinished, test, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { freePort } from '../../support/ports.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { addPayments, mendPayments } from '../../support/programs/payments-guide.ts';
import { copyStarter } from '../../support/programs/starters.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const loopback = '127.0.0.1';

/** Starts a relay to `url`, and returns its own. It resets the connection in place of the first answer with `lostText`. */
async function startRelay(url: string, lostText: string): Promise<string> {
  let hasLost = false;
  const relay = createServer((client) => {
    const server = connect(Number(new URL(url).port), loopback);
    for (const socket of [client, server]) socket.on('error', () => socket.destroy());
    client.on('close', () => server.destroy()).pipe(server);
    server.on('close', () => client.destroy());
    server.on('data', (bytes: Buffer) => {
      if (hasLost || !bytes.includes(lostText)) return void client.write(bytes);
      hasLost = true;
      client.resetAndDestroy();
    });
  }).listen(0, loopback);
  onTestFinished(() => void relay.close());

  await once(relay, 'listening');
  return Object.assign(new URL(url), { port: (relay.address() as AddressInfo).port }).href;
}

async function startDatabase(schema: string): Promise<string> {
  const postgres = await PostgresServer.start();
  onTestFinished(() => postgres.stop());
  const client = new Client(postgres.url());
  await client.connect();
  await client.query(schema).finally(() => client.end());
  return postgres.url();
}

async function startService(folder: string, databaseUrl: string): Promise<string> {
  const port = String(await freePort());
  const words = ['node_modules/fastify-cli/cli.js', 'start', '--address', loopback, '--port', port, 'app.js'];
  const child = spawn(process.execPath, words, { cwd: folder, env: { DATABASE_URL: databaseUrl }, stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));

  const url = `http://${loopback}:${port}/payments`;
  await vi.waitFor(() => fetch(url), patiently);
  return url;
}

function pay(url: string, invoice: string): Promise<number | 'no answer'> {
  const headers = { 'content-type': 'application/json', 'idempotency-key': `pay-${invoice}` };
  return fetch(url, { method: 'POST', headers, body: JSON.stringify({ invoice, amount: 20 }) }).then(
    ({ status }) => status,
    () => 'no answer',
  );
}

test.skipIf(postgresMissing !== undefined).each([
  { isMended: false, charged: ['a', 'a', 'b', 'b'] },
  { isMended: true, charged: ['a', 'b'] },
])(
  'retries after lost answers charge $charged if mended is $isMended (needs PostgreSQL)',
  async ({ isMended, charged }) => {
    const folder = temporaryFolder();
    copyStarter('fastify', folder);
    addPayments(folder);
    if (isMended) mendPayments(folder);
    const database = await startDatabase(readFileSync(join(folder, 'schema.sql'), 'utf8'));
    const service = await startService(folder, await startRelay(database, 'INSERT 0 1'));

    // The database's answer is lost for the first invoice, and the service's for the second.
    expect([await pay(service, 'a'), await pay(service, 'a')]).toEqual([500, 201]);
    const relayed = await startRelay(service, '201 Created');
    expect([await pay(relayed, 'b'), await pay(relayed, 'b')]).toEqual(['no answer', 201]);

    expect(await (await fetch(service)).json()).toEqual(charged.map((invoice) => ({ invoice, amount: 20 })));
  },
);
