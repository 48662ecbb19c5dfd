/** What the explorer lists of its folder, which hunts it refuses, and that it works behind a forwarded port. */
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { HuntList, Job, RunList, ScenarioList } from '../../src/explorer/api.ts';
import { ExplorerClient, ringScenario } from '../support/explorer/explorer-client.ts';

const client = new ExplorerClient();
const file = 'scenarios/ring.yaml';
const inRoot = (path: string): string => join(client.root, path);

beforeAll(async () => {
  client.writeScenario('ring.yaml', ringScenario('ring', { tokens: 1, laps: 1 }));
  await client.serve();
  await client.ended(await client.json<Job>('jobs', { method: 'POST', body: { file } }));
});

afterAll(() => client.close());

it('lists and opens runs outside `runs`, and counts those beyond the limit', async () => {
  cpSync(inRoot('runs/ring/1'), inRoot('results/kept'), { recursive: true });
  const names = (await client.json<RunList>('runs')).runs.map(({ run }) => run).toSorted();
  expect(names).toEqual([expect.stringMatching(/results\/kept$/u), 'ring/1']);
  expect(await client.json(`runs/${encodeURIComponent(names[0]!)}`)).toMatchObject({ scenario: 'ring' });
  expect(await client.json('runs?limit=1')).toMatchObject({ runs: [{ scenario: 'ring' }], omitted: 1 });
});

it('lists scenarios in any folder, shrunk ones and finds', async () => {
  cpSync(inRoot(file), inRoot('hunts/ring/found/lost-token.yaml'));
  writeFileSync(inRoot('hunts/ring/hunt.json'), '{}');
  for (const path of ['top.yaml', 'runs/ring/1.shrunk.yaml']) writeFileSync(inRoot(path), ringScenario('other'));
  const { scenarios } = await client.json<ScenarioList>('scenarios');
  expect(scenarios.map((one) => [one.file, one.isShrunk ?? one.isFind])).toEqual([
    [file, undefined],
    ['runs/ring/1.shrunk.yaml', true],
    ['top.yaml', undefined],
    ['hunts/ring/found/lost-token.yaml', true],
  ]);
});

it('lists the failures in a hunt.json of the first release, and skips a damaged one and a later format', async () => {
  cpSync('test/compatibility/stored/hunts/found', inRoot('found'), { recursive: true });
  mkdirSync(inRoot('damaged'));
  writeFileSync(inRoot('damaged/hunt.json'), '{"seeds":');
  mkdirSync(inRoot('hunts/recent'), { recursive: true });
  writeFileSync(
    inRoot('hunts/recent/0123456789abcdef.json'),
    JSON.stringify({ format: 2, seeds: '1', interrupted: false, scenarios: [] }),
  );
  const { hunts } = await client.json<HuntList>('hunts');
  expect(hunts).toMatchObject([{ state: 'ended', scenarios: [{ failures: [{ verdict: 'fail' }] }] }]);
});

it.each([
  [{ file: '../ring.yaml' }, '404: there is no scenario'],
  [{ file, jobs: 3 }, '400: '],
  [{ file, seeds: 'many' }, '422: seeds many: expected a range'],
  [{ file, seeds: '1..100001' }, 'at most 100000 seeds'],
  [{ file, set: ['ring.lapses=4'] }, 'lapses'],
])('refuses the hunt %j', async (body, message) => {
  await expect(client.json('hunts', { method: 'POST', body })).rejects.toThrow(message);
});

it.each(['GET', 'POST', 'DELETE'])('requires the token to %s hunts', async (method) => {
  expect((await client.ask('/api/hunts', { method })).status).toBe(401);
});

it('serves page, API and websocket behind a forwarded port, as with ssh -L', async () => {
  const forwarder = createServer(
    (near) => void pipeline(near, connect(Number(client.address.port), '127.0.0.1'), near, () => {}),
  );
  await once(forwarder.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void forwarder.close());
  const host = `localhost:${(forwarder.address() as AddressInfo).port}`;
  const token = client.address.searchParams.get('token')!;
  expect(await (await fetch(`http://${host}/`)).text()).toBe('<h1>The page</h1>');
  expect((await fetch(`http://${host}/api/runs`)).status).toBe(401);
  expect((await fetch(`http://${host}/api/runs`, { headers: { authorization: `Bearer ${token}` } })).status).toBe(200);
  const socket = new WebSocket(`ws://${host}/api/live?token=${token}`, { origin: `http://${host}` });
  const [message] = await once(socket, 'message');
  socket.close();
  expect(JSON.parse(String(message))).toMatchObject({ type: 'job', job: { run: 'ring/1' } });
});
