/** The carrier `dns` behind resolvers that lose, double, reorder and rewrite. */
import { createSocket, type Socket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { decode, encode, type Answer, type Packet } from 'dns-packet';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { dial } from '../../../../src/apps/tunnels/carriers/dial.ts';
import { nameOf, questionDataBytes, questionOf, replyOf } from '../../../../src/apps/tunnels/carriers/dns-messages.ts';
import { readGreeting } from '../../../../src/apps/tunnels/carriers/opening.ts';
import { randomBytes, randomInt } from '../../../support/random.ts';
import { addressOf, carries, closed, serve, validTicket, zone } from './served.ts';

/** A socket on loopback; `take` gets each packet and a way to send to any port. */
async function resolverWith(
  take: (bytes: Buffer, from: number, send: (bytes: Buffer, to: number) => void) => void,
): Promise<number> {
  const socket: Socket = createSocket('udp4');
  let isOpen = true;
  socket.on('message', (bytes, { port }) =>
    take(bytes, port, (packet, to) => isOpen && socket.send(packet, to, '127.0.0.1')),
  );
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    isOpen = false;
    socket.close();
  });
  return socket.address().port;
}

const mixCase = (name: string): string =>
  name.replaceAll(/[a-z]/gu, (letter) => (randomInt(2) === 0 ? letter : letter.toUpperCase()));

test.each([
  ['with', 1_232],
  ['without', 512],
])('bytes survive a bad resolver %s EDNS, in packets up to %i bytes', async (_, bytesMax) => {
  const served = await serve('dns');
  let [client, largest] = [0, 0];
  const port = await resolverWith((bytes, from, send) => {
    const isAnswer = from === served.port;
    const packet: Packet = decode(bytes);
    if (isAnswer) largest = Math.max(largest, bytes.length);
    else client = from;
    const questions = packet.questions!.map((question) => ({ ...question, name: mixCase(question.name) }));
    const passed = isAnswer
      ? bytes
      : encode({ ...packet, questions, additionals: bytesMax === 512 ? [] : packet.additionals });
    // One in eight is lost, and as many are doubled.
    const copies = [0, 2][randomInt(8)] ?? 1;
    for (let copy = 0; copy < copies; copy++) {
      setTimeout(() => send(passed, isAnswer ? client : served.port), randomInt(6));
    }
  });
  const pair = await served.pair({}, addressOf('dns', port));
  expect(await carries(pair, 4_000)).toBe(true);
  pair.client.resume();
  pair.server.resume().end();
  expect(await Promise.all([closed(pair.client), closed(pair.server)])).toEqual([null, null]);
  expect(largest).toBeLessThanOrEqual(bytesMax);
  expect(largest).toBeGreaterThan(bytesMax - 20);
  // A ticket that was judged twice would count as replayed.
  expect(served.refusals).toEqual([]);
});

test('every question fits a legal name in every zone', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 100 }), fc.nat(200), fc.nat(0xff_ff_ff_ff), (zoneLength, size, number) => {
      const anyZone = `${'z'.repeat(49)}.${'z'.repeat(50)}`.slice(0, zoneLength).replace(/\.$/u, 'z');
      const data = randomBytes(Math.min(size, questionDataBytes(anyZone)));
      const question = { kind: 'push', session: randomBytes(16), number, data } as const;
      const name = nameOf(question, anyZone);
      expect(name).toMatch(/^(?=.{1,253}$)(?:[a-z2-7]{1,63}\.)+z+$/u);
      expect(questionOf(name, anyZone)).toEqual(question);
    }),
    { numRuns: 300 },
  );
});

test('c-ares opens a session, and otherwise sees an empty zone', async () => {
  const served = await serve('dns');
  const resolver = new Resolver({ timeout: 60_000 });
  resolver.setServers([`127.0.0.1:${served.port}`]);
  const opening = (ticket: Buffer): string =>
    nameOf({ kind: 'open', session: randomBytes(16), number: 1, data: ticket }, zone);
  const ticket = validTicket(50);
  const [strings] = await resolver.resolveTxt(opening(ticket));
  expect(readGreeting(replyOf(strings!)!.data, ticket)).toHaveLength(16);
  const poll = nameOf({ kind: 'poll', session: randomBytes(16), number: 0, data: Buffer.alloc(0) }, zone);
  for (const name of [`www.${zone}`, opening(Buffer.alloc(50)), poll]) {
    await expect(resolver.resolveTxt(name)).rejects.toMatchObject({ code: 'ENODATA' });
  }
  await expect(resolver.resolveTxt('elsewhere.test')).rejects.toMatchObject({ code: 'EREFUSED' });
  expect(new Set(served.refusals)).toEqual(new Set(['no-ticket', 'bad-ticket', 'unknown-session']));
});

test.each([
  { type: 'A', data: '192.0.2.1' },
  { type: 'TXT', data: 'Please sign in' },
] as const)('a resolver that answers all with $type is a portal', async (record) => {
  const port = await resolverWith((bytes, from, send) => {
    const { id, questions } = decode(bytes);
    const answer: Answer = { ...record, name: questions![0]!.name };
    send(encode({ type: 'response', id, questions, answers: [answer] }), from);
  });
  await expect(dial(addressOf('dns', port), { ticket: validTicket() })).rejects.toMatchObject({
    reason: 'captive-portal',
  });
});

test('no damaged query stops the server or an open pipe', async () => {
  const served = await serve('dns');
  const honest = await served.pair();
  const socket = createSocket('udp4');
  onTestFinished(() => void socket.close());
  const name = nameOf({ kind: 'open', session: randomBytes(16), number: 2, data: randomBytes(9) }, zone);
  for (let round = 0; round < 300; round++) {
    const query = encode({ type: 'query', questions: [{ type: 'TXT', name }] });
    for (let damage = 0; damage < 3; damage++) query[randomInt(query.length)] = randomInt(256);
    await new Promise((sent) => {
      socket.send(query, served.port, '127.0.0.1', () => setImmediate(sent));
    });
  }
  expect(await carries(honest)).toBe(true);
  expect(served.refusals).toContain('malformed');
});
