/** Large messages between two transports. */
import { expect, it, vi } from 'vitest';
import type { Frame } from '../../../../src/host/frames.ts';
import { MalformedFrame, readAnnounced } from '../../../../src/live/node/transport/large-frames.ts';
import type { TransportEvents } from '../../../../src/live/node/transport/transport.ts';
import { LiveNodes, type LiveNode } from '../../../support/live/live-nodes.ts';
import { lowerLimit } from '../../../support/lower-limit.ts';
import { patiently } from '../../../support/patience.ts';

const nothing = (): void => {};

function frameOf(from: LiveNode, key: string, length: number, urgent = false): Frame {
  const bytes = Buffer.alloc(length, key);
  return { ...from.frame('peer-01', null), key, bytes, urgent, ...(length > 65_536 && { bulkBytes: length }) };
}

it('only an urgent frame passes a large one, and a full queue refuses', async () => {
  lowerLimit('sendQueueBytesMax', 1_000_000);
  const nodes = await LiveNodes.of('memory', 2);
  const intact: string[] = [];
  const events: TransportEvents = {
    async arrived({ key, bytes }) {
      if (Buffer.alloc(bytes.length, key).equals(bytes)) intact.push(`${key} ${bytes.length}`);
    },
    withRoom: (_peer, _bytes, _gone, receive) => receive().then(() => true),
    linkUp: nothing,
    linkDown: nothing,
    refused: nothing,
    turnedAway: nothing,
  };
  const [a] = await Promise.all([nodes.start(0), nodes.start(1, { events })]);
  const lengths = { largest: 975_000, small: 9, urgent: 9, large: 65_537, refused: 70_000, last: 9 };
  for (const [key, length] of Object.entries(lengths)) a.transport.send(frameOf(a, key, length, key === 'urgent'));
  await vi.waitUntil(() => intact.includes('last 9'), patiently);
  expect(intact).toEqual(['urgent 9', 'largest 975000', 'small 9', 'large 65537', 'last 9']);
  expect(a.happened).toContainEqual(expect.stringContaining('queueFull'));
});

it('a node without large kinds turns their sender away', async () => {
  const [a, b] = await (await LiveNodes.of('memory', 2)).startAll();
  a!.transport.send(frameOf(a!, 'large', 70_000));
  await b!.until(() => b!.happened.includes('turned away peer-00 tooLarge'));
  expect(b!.arrived).toEqual([]);
});

async function* piecesOf(length: number): AsyncGenerator<Uint8Array, void> {
  yield new Uint8Array(length);
}

it('half a message is dropped, and a piece of another length is malformed', async () => {
  const read = (length: number) =>
    readAnnounced(piecesOf(length), 70_000, { progressed: nothing, takeUrgent: async () => {} });
  expect(await read(65_000)).toBeUndefined();
  await expect(read(1)).rejects.toThrow(MalformedFrame);
});
