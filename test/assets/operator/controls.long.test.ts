/** Controls and limits of assets/operator/threats.yaml that no other test shows, and that need processes or sockets. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Client } from 'pg';
import { describe, expect, onTestFinished, test } from 'vitest';
import { LinkedServer } from '../../analysis/queue/linked-server.ts';
import { entryOf } from '../../analysis/queue/queue-parts.ts';
import { startOrrery } from '../../end-to-end/orrery-process.ts';
import { planted, TrainerProject } from '../../support/learning/trainer-project.ts';
import { LiveNodes } from '../../support/live/live-nodes.ts';
import { portOf } from '../../support/live/loopback-proxy.ts';
import { patiently } from '../../support/patience.ts';
import { postgresMissing } from '../../support/postgres-server.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const text = 'a text for one peer '.repeat(100);

/**
 * Two nodes that have exchanged a frame through a relay of bytes. `change` is given what the sender writes from then
 * on.
 */
async function wired(change: (bytes: Buffer) => Buffer) {
  const nodes = await LiveNodes.of('tcp', 2);
  const receiver = await nodes.start(0);
  const wire = createServer((near) => {
    const far = connect(portOf(receiver.transport.addresses[0]!), '127.0.0.1');
    near.on('data', (bytes: Buffer) => far.write(receiver.arrived.length === 0 ? bytes : change(bytes)));
    far.pipe(near);
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      one.on('error', () => {}).on('close', () => other.destroy());
    }
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void wire.close());
  await once(wire, 'listening');
  const addresses = [`/ip4/127.0.0.1/tcp/${(wire.address() as AddressInfo).port}`];
  const sender = await nodes.start(1, {
    peers: [{ ...nodes.peers[0]!, addresses }],
    limits: { dialTimeoutMs: 240_000 },
  });
  sender.send(receiver.id, 'hello');
  await receiver.until(() => receiver.arrived.length === 1);
  sender.send(receiver.id, text);
  return receiver;
}

test('an observer of the wire sees the size of a frame, and not its text', async () => {
  const seen: Buffer[] = [];
  const receiver = await wired((bytes) => (seen.push(bytes), bytes));
  await receiver.until(() => receiver.arrived.length === 2);
  expect(Buffer.concat(seen).length).toBeGreaterThan(text.length);
  expect(Buffer.concat(seen).includes(text.slice(0, 16))).toBe(false);
});

test('a frame that is changed on the wire ends its connection and never arrives', async () => {
  const receiver = await wired((bytes) =>
    bytes.length < text.length ? bytes : Buffer.from(bytes.with(1_000, bytes[1_000]! ^ 1)),
  );
  await receiver.until(() => receiver.happened.some((line) => line.startsWith('down peer-01')));
  expect(receiver.arrived).toHaveLength(1);
});

test('a trainer reads the files and the environment of the user who runs it', async () => {
  const project = new TrainerProject({
    trainer: `cat own.pem > taken.txt; echo "$HOME" >> taken.txt; ${planted()}`,
    rounds: 1,
  });
  writeFileSync(join(project.folder, 'own.pem'), 'a made-up key\n', { mode: 0o600 });
  expect(await project.run()).toMatchObject({ verdict: 'pass' });
  expect(project.read('taken.txt')).toBe(`a made-up key\n${process.env['HOME'] ?? ''}\n`);
});

test('the key of the endpoint opens no route of a node, and no file', async () => {
  const [folder, key] = [temporaryFolder(), 'a-key-of-some-length'];
  writeFileSync(join(folder, 'key'), key, { mode: 0o600 });
  const child = startOrrery(
    ['serve', join(repositoryRoot, 'scenarios/models/tiny'), '--port', '0', '--key-file', 'key'],
    {
      folder,
    },
  );
  let said = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (bytes: Buffer) => (said += String(bytes)));
  await expect.poll(() => said, patiently).toMatch(/127\.0\.0\.1:\d+/u);
  const statusOf = (line: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const [method, path] = line.split(' ');
      const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
      request(
        { host: '127.0.0.1', port: /127\.0\.0\.1:(\d+)/u.exec(said)![1], method, path, headers, agent: false },
        (answer) => resolve(answer.resume().statusCode),
      )
        .on('error', reject)
        .end();
    });
  expect(await statusOf('GET /v1/models')).toBe(200);
  const lines = [
    'GET /v1/status',
    'DELETE /v1/training',
    'POST /v1/operations/inference.begin',
    'GET /key',
    'GET /../key',
  ];
  expect(await Promise.all(lines.map(statusOf))).toEqual(lines.map(() => 404));
});

describe.skipIf(postgresMissing !== undefined)('on PostgreSQL', () => {
  const server = new LinkedServer();

  test('the queue stores a result under any name that its writer states', async () => {
    await server.link.results.write(entryOf('5'.repeat(64), 1), 'another machine');
    const client = new Client(server.url);
    await client.connect();
    onTestFinished(() => client.end());
    expect((await client.query('SELECT worker FROM orrery_hunt.results')).rows).toEqual([
      { worker: 'another machine' },
    ]);
  });
});
