/** A node learns from its peers whether they can dial it. */
import { expect, it, onTestFinished } from 'vitest';
import type { TransportOptions } from '../../../../src/live/node/transport/options.ts';
import { ask } from '../../../../src/live/node/transport/questions.ts';
import { reachStreamName } from '../../../../src/live/node/transport/reach.ts';
import { LiveNodes, secretOf, type LiveNode } from '../../../support/live/live-nodes.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';
import { freePort } from '../../../support/ports.ts';

const limits = { reachPatienceMs: 20 };

interface Curious {
  readonly node: LiveNode;
  /** What it was told about its reach. */
  readonly heard: unknown[];
}

/** Starts a node that wants to know whether it can be dialed. */
async function curious(nodes: LiveNodes, index: number, changes: Partial<TransportOptions> = {}): Promise<Curious> {
  const heard: unknown[] = [];
  let wake = (): void => {};
  const reach = (...told: unknown[]): void => {
    heard.push(told);
    wake();
  };
  const node = await nodes.start(index, { limits, reach, ...changes });
  wake = () => node.wake();
  return { node, heard };
}

it('finds that it can be dialed, and its links never notice the trial', async () => {
  const nodes = await LiveNodes.of('tcp', 2);
  const peer = await nodes.start(1);
  const { node, heard } = await curious(nodes, 0);
  node.send(peer.id, 'hello');
  await node.until(() => heard.length === 1);
  expect(heard).toEqual([[true, node.transport.addresses]]);
  peer.send(node.id, 'welcome');
  await node.until(() => node.arrived.length === 1);
  expect([node.happened, peer.happened]).toEqual([[`up ${peer.id}`], [`up ${node.id}`]]);
});

it('finds that nobody can dial the address that it announces, until somebody comes another way', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const peer = await nodes.start(1);
  const announced = `/ip4/127.0.0.1/tcp/${await freePort()}`;
  const { node, heard } = await curious(nodes, 0, { announce: [announced] });
  node.send(peer.id, 'hello');
  await node.until(() => heard.length === 1);
  const addresses = [expect.stringContaining(announced) as unknown];
  expect(heard).toEqual([[false, addresses]]);
  const other = await nodes.start(2);
  other.send(node.id, 'hello');
  await node.until(() => heard.length === 2);
  expect(heard[1]).toEqual([true, addresses]);
});

it('is not told that it is there by whoever answers in its place', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const [peer] = [await nodes.start(1), await nodes.start(2)];
  const { node, heard } = await curious(nodes, 0, { announce: nodes.peers[2]!.addresses });
  node.send(peer.id, 'hello');
  await node.until(() => heard.length === 1);
  expect(heard).toEqual([[false, [expect.stringContaining(nodes.peers[2]!.addresses[0]!)]]]);
});

it('is not led to another node by a peer that names that one instead of itself', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const [asked, other] = [await nodes.start(1), await nodes.start(2)];
  const liar = await RawPeer.of(secretOf(nodes.peers[0]!.id));
  onTestFinished(() => liar.stop());
  const connection = await liar.connect(asked.transport.addresses[0]!);
  expect(await ask(connection, reachStreamName, [other.transport.addresses[0]!], AbortSignal.timeout(120_000))).toBe(
    false,
  );
  expect(other.happened).not.toContain(`up ${asked.id}`);
});
