/** How phones move the pieces of a carriage. */
import { expect, it } from 'vitest';
import { piecePace } from '../../../src/protocols/mesh/bounds.ts';
import { packetTypes } from '../../../src/protocols/mesh/packet.ts';
import { pieceBytesMax } from '../../../src/protocols/mesh/pieces.ts';
import { idOf, LinkedPhones, type Crossing } from './linked-phones.ts';

const content = new Uint8Array(pieceBytesMax).fill(0x61);
const isPiece = ({ bytes }: Crossing): boolean => bytes[1] === packetTypes.piece;
const send = (net: LinkedPhones, from: number, to: number, bytes = content) =>
  net.operate(from, 'carry.send', { to: idOf(to), content: bytes });
const taken = (net: LinkedPhones, index: number) => net.operate(index, 'carry.receive', {})();

/** The links that a piece crosses. */
function wayOf(net: LinkedPhones, from: number, to: number): string[] {
  const before = net.crossed.length;
  send(net, from, to);
  return net.crossed
    .slice(before)
    .map((one) => `${one.from}>${one.to}`)
    .sort();
}

/** From 0 to 3 over 1 or over 2. */
const diamond = (): LinkedPhones => new LinkedPhones(4).link(0, 1, 3, 2, 0);

it('a piece arrives once, sealed on its way, without a save or a place in the inbox', () => {
  const net = diamond();
  expect(send(net, 0, 3)()).toEqual({ result: null });
  expect(taken(net, 3)).toEqual({ result: { contents: [content] } });
  expect(
    net.crossed.filter(isPiece).map(({ bytes }) => [bytes.length, Buffer.from(bytes).includes('aaaaaaaa')]),
  ).toEqual(Array.from({ length: 4 }, () => [512, false]));
  expect([net.operate(3, 'receive', {})(), net.phones[3]!.stored, net.rejected]).toEqual([
    { result: { messages: [] } },
    {},
    [],
  ]);
});

it('a piece goes straight to a neighbour, takes one way while its recipient answers, and is flooded otherwise', () => {
  const net = diamond();
  const flood = ['0>1', '0>2', '1>3', '2>3'];
  expect([wayOf(net, 0, 1), wayOf(net, 0, 3)]).toEqual([['0>1'], flood]);
  expect([wayOf(net, 3, 0), wayOf(net, 0, 3)]).toEqual([
    ['1>0', '3>1'],
    ['0>1', '1>3'],
  ]);
  expect(wayOf(net.unlink(0, 1), 0, 3)).toEqual(['0>2', '2>3']);
  expect(wayOf(net.link(0, 1).pass(3_000, 1_000), 0, 3)).toEqual(flood);
});

it('a piece crosses no more links than the TTL, and a copy with a lowered one does not end it', () => {
  const net = new LinkedPhones(5, { neighbours: 'line', ttl: 3 }).link(0, 1, 2, 3, 4);
  expect(wayOf(net, 0, 4)).toEqual(['0>1', '1>2', '2>3']);
  const { bytes } = net.crossed.find(isPiece)!;
  const relay = new LinkedPhones(5).link(0, 1, 2).phones[1]!;
  const relayed = [1, 3, 3, 2].map(
    (ttl) => relay.hear(idOf(0), { kind: 'MeshFrame', bytes: bytes.with(2, ttl) }).sent.length,
  );
  expect(relayed).toEqual([0, 1, 0, 0]);
});

it('a sender that never rests gets 100 pieces a second through a relay, and none is refused', () => {
  const net = new LinkedPhones(3, {}).link(0, 1, 2);
  let sending = send(net, 0, 2, Uint8Array.of(0));
  for (let passedMs = 0; passedMs < 2_000; passedMs += 10) {
    while (sending() !== undefined) sending = send(net, 0, 2, Uint8Array.of(0));
    net.pass(10, 10);
  }
  const arrived = net.crossed.filter((one) => isPiece(one) && one.to === 2);
  expect([arrived.length, net.rejected]).toEqual([200 + piecePace.burst, []]);
});

it('carry.send waits while there is no link, and says why it declines', () => {
  const net = new LinkedPhones(3).link(0, 1).unlink(0, 1);
  const declined = [send(net, 0, 0), send(net, 0, 2), send(net, 0, 1, new Uint8Array(pieceBytesMax + 1))];
  const [waiting, second] = [send(net, 0, 1), send(net, 0, 1)];
  expect([...declined, waiting, second].map((outcome) => outcome())).toEqual([
    { declined: 'unknownReceiver' },
    { declined: 'unknownKey' },
    { declined: 'tooLong' },
    undefined,
    { declined: 'busy' },
  ]);
  const receiving = net.operate(1, 'carry.receive', {});
  expect(taken(net, 1)).toEqual({ declined: 'busy' });
  net.link(0, 1);
  expect([waiting(), receiving()]).toEqual([{ result: null }, { result: { contents: [content] } }]);
});

it('changed pieces are counted and dropped', () => {
  const net = new LinkedPhones(3).link(0, 1, 2);
  net.loses = (one) => isPiece(one) && net.crossed.push(one) > 0;
  send(net, 0, 1);
  const own = net.crossed.find(isPiece)!.bytes;
  const reasonsFor = (bytes: Uint8Array) => net.phones[1]!.hear(idOf(0), { kind: 'MeshFrame', bytes }).rejected;
  const changed = [own.with(100, own[100]! ^ 1), own.with(14, own[14]! ^ 1), own.with(2, 0), own.slice(0, 100)];
  expect(changed.flatMap(reasonsFor)).toEqual(['notAuthentic', 'wrongSender', 'badTtl', 'truncated']);
  expect(taken(net, 1)).toBeUndefined();
});
