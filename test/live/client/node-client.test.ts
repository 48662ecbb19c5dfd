/** The TypeScript client against scripted answers. test/api/clients.long.test.ts has real nodes. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, expectTypeOf, it } from 'vitest';
import { NodeClient, type NodeApiError } from '../../../src/apps/launch/node-client.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { freePort } from '../../support/ports.ts';
import { digest, scriptedNode, scripts } from './scripted-node.ts';

const options = { token: 'sesame', waitMsMax: 1_500, timeoutMs: 60_000 };
const indexOf = (title: string): number => scripts.findIndex(([other]) => other === title);

it.for(scripts)('%s', async ([title, replies, outcome]) => {
  const { address, asked } = await scriptedNode();
  const got = await new NodeClient(`${address}/${indexOf(title)}`, options)
    .call('chain.possession', { account: digest })
    .then(
      ({ proof }) => toHex(proof),
      (error: NodeApiError) => ({ ...error, error: error.name }),
    );
  expect([got]).toMatchObject([outcome]);
  const request = {
    path: '/v1/operations/chain.possession',
    authorization: 'Bearer sesame',
    body: `{"account":"${digest}"}`,
  };
  expect(asked[indexOf(title)]).toMatchObject(replies.map(() => request));
  const times = asked[indexOf(title)]!.map(({ atMs }) => atMs);
  expect(times.at(-1)! - times[0]!).toBeGreaterThanOrEqual(title === 'waits add up' ? 900 : 0);
});

it('drops the fields that it does not know, and has the types of the contract', async () => {
  const result = await new NodeClient(`${(await scriptedNode()).address}/0`, options).call('chain.possession', {
    account: digest,
  });
  expect(Object.keys(result)).toEqual(['node', 'key', 'proof']);
  expectTypeOf(result).toEqualTypeOf<{ readonly node: string; readonly key: string; readonly proof: Uint8Array }>();
});

it('repeats nothing without time to wait', async () => {
  const { address } = await scriptedNode();
  const node = new NodeClient(`${address}/${indexOf('each code is tried again')}`, { ...options, waitMsMax: 0 });
  await expect(node.startTraining()).rejects.toMatchObject({ name: 'RateLimited', retryAfterMs: 0 });
});

it('a silent node may have done a change, and a closed port has not', async () => {
  const server = createServer((socket) => socket.on('error', () => {}).resume());
  await once(server.listen(await freePort(), '127.0.0.1'), 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(new NodeClient(address, { timeoutMs: 50 }).startTraining()).rejects.toMatchObject({
    name: 'NoAnswer',
    mayHaveBeenDone: true,
  });
  server.close();
  await expect(new NodeClient(address).startTraining()).rejects.toMatchObject({
    reason: 'ECONNREFUSED',
    mayHaveBeenDone: false,
  });
  expect(() => new NodeClient('localhost:7070')).toThrow('is like http://127.0.0.1:7070');
  expect(() => new NodeClient(address, { token: 'sesame\n' })).toThrow('without a line break');
});
