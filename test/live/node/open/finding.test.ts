import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { withRememberedAddresses } from '../../../../src/live/node/open/address-book.ts';
import type { StartedTransport } from '../../../../src/live/node/transport/start-transport.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { keyOf, opening, OpenNodes, senderSeen } from './open-nodes.ts';

it('finds all from the address of a stranger, and again on another port when the first nodes are gone', async () => {
  const nodes = await OpenNodes.of(2);
  const first = await nodes.founder(0);
  const second = await nodes.founder(1, first);
  const [door, other] = [await nodes.stranger(keyOf(), first), await nodes.stranger(keyOf('helper'), first)];
  const [key, open] = [keyOf(), { ...opening, folder: temporaryFolder() }];
  const late = await nodes.stranger(key, door, { open });
  expect(await senderSeen(late, second)).toBe(key.id);
  expect(await senderSeen(other, late)).toBe(other.id);
  expect(await senderSeen(other, second)).toBe(other.id);
  await expect.poll(() => readFileSync(join(open.folder, 'addresses.txt'), 'utf8'), patiently).toContain(second.id);

  await Promise.all([late, door, first].map(({ transport }) => transport.abort()));
  const back = await nodes.stranger(key, undefined, { open });
  expect(await senderSeen(other, back)).toBe(other.id);
});

it('finds a stranger after the only holder of its address has restarted', async () => {
  const nodes = await OpenNodes.of(1);
  const founder = await nodes.founder(0);
  const early = await nodes.stranger(keyOf(), founder);
  await senderSeen(early, founder);
  await founder.transport.abort();
  const late = await nodes.stranger(keyOf(), await nodes.founder(0));
  expect(await senderSeen(late, early)).toBe(late.id);
});

it('carries a blob between two strangers that cannot be dialed', async () => {
  const nodes = await OpenNodes.of(1);
  const relay = await nodes.founder(0, undefined, { relaying: { serves: true, isServed: false } });
  const hidden = { listen: [], relaying: { serves: false, isServed: true } };
  const [a, b] = [await nodes.stranger(keyOf(), relay, hidden), await nodes.stranger(keyOf(), relay, hidden)];
  await senderSeen(a, b);
  const blob = a.blobs.put(new Uint8Array(3_000_000).fill(3));
  a.send(b.id, blob);
  await b.transport.fetch(a.id, [blob]);
  expect([b.blobs.has(blob), b.transport.relayed]).toEqual([true, [a.id]]);
});

it('reports a stranger that is nowhere, and refuses one of a closed role', async () => {
  const founder = await (await OpenNodes.of(1)).founder(0, undefined, { limits: { dialTimeoutMs: 50 } });
  const { id } = keyOf();
  founder.send(keyOf('peer').id, 1);
  founder.send(id, 1);
  await founder.until(() => founder.happened.length === 2);
  expect(founder.happened).toEqual(['refused unknownPeer', `down ${id} unreachable`]);
});

it('takes the sound lines of a damaged address book', () => {
  const [folder, address] = [temporaryFolder(), '/ip4/127.0.0.1/tcp/4001'];
  const lines = [`\uFEFFpeer-00 ${address}`, 'peer-00', '\0', `peer-07 ${address}`, 'peer-00 /ip4/127.0'];
  writeFileSync(join(folder, 'addresses.txt'), lines.join('\r\n'));
  const peer = { id: 'peer-00', publicKey: new Uint8Array(32), addresses: [] };
  expect(withRememberedAddresses([peer], folder)).toEqual([{ ...peer, addresses: [address] }]);
});

it('names the holders of any key to a stranger that was given only one of them', async () => {
  const nodes = await OpenNodes.of(2);
  const first = await nodes.founder(0);
  const second = await nodes.founder(1, first);
  const { transport } = await nodes.stranger(keyOf(), first);
  const holders = async (): Promise<Set<string>> => {
    const reached = new Set<string>();
    await (transport as StartedTransport).open!.discovery.walk(new Uint8Array(32), (holder) => reached.add(holder));
    return reached;
  };
  await expect.poll(holders, patiently).toEqual(new Set([first.id, second.id]));
});
