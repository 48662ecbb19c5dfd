/**
 * The contract of transports. Its cases name nodes, so a thin layer maps links to names, as a role does after its
 * handshake.
 */
import { expect, it } from 'vitest';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import type { TransportOptions } from '../../../../src/live/node/transport/options.ts';
import type { TransportEvents } from '../../../../src/live/node/transport/transport.ts';
import { transportCases } from '../../../support/live/transport-contract.ts';
import { SocketNode, socketNode } from '../../../support/live/websocket-nodes.ts';
import { freePort } from '../../../support/ports.ts';

/** Two dials make two links here; partitions need a roster; and blobs come with their frame, not on request. */
const inapplicable = /dial at once|may not talk|blobs|^takes nothing/u;

async function namedNode(
  id: string,
  urls: Map<string, string>,
  { limits = {} }: Partial<TransportOptions>,
): Promise<SocketNode> {
  const node = new SocketNode(id);
  const names = new Map<string, string>();
  const events: TransportEvents = {
    ...node.events,
    arrived: (frame, gone) => {
      const [from, key] = frame.key.split(' ') as [string, string];
      if (!names.has(frame.from)) node.events.linkUp(from);
      names.set(frame.from, from);
      return node.events.arrived({ ...frame, from, key }, gone);
    },
    linkUp: (link) => void (names.has(link) && node.events.linkUp(names.get(link)!)),
    linkDown: (link, reason) => {
      if (names.has(link)) node.events.linkDown(names.get(link)!, reason);
      names.delete(link);
    },
  };
  const { transport } = await socketNode({ events, limits }, node);
  urls.set(id, node.url);
  const linkTo = (peer: string): string => [...names].find(([, name]) => name === peer)?.[0] ?? urls.get(peer) ?? peer;
  const [send, disconnect] = [transport.send.bind(transport), transport.disconnect.bind(transport)];
  transport.disconnect = (peer) => disconnect(linkTo(peer));
  transport.send = (frame) => {
    names.set(linkTo(frame.to), frame.to);
    send({ ...frame, to: linkTo(frame.to), key: `${id} ${frame.key}` });
  };
  const links = (): string[] => Reflect.get(Object.getPrototypeOf(transport), 'connected', transport);
  Object.defineProperty(transport, 'connected', { get: () => links().map((link) => names.get(link)) });
  return node;
}

it.each(transportCases.filter(({ name }) => !inapplicable.test(name)))(
  'a transport over WebSocket $name',
  async ({ nodes, run }) => {
    const urls = new Map<string, string>();
    const start = async (index: number, changes = {}): Promise<SocketNode> => {
      const node = await namedNode(makeNodeId('peer', index), urls, changes);
      const closed = `127.0.0.1:${await freePort()}`;
      if (!urls.has('peer-01')) urls.set('peer-01', closed);
      return node;
    };
    const startAll = (): Promise<SocketNode[]> =>
      Promise.all(Array.from({ length: nodes }, (_, index) => start(index)));
    await expect(run({ start, startAll })).resolves.toBeUndefined();
  },
);
