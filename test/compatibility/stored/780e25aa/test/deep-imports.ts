/** The eight import paths below the entry points that the manual shows, each used as its page says. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { protocol, role } from 'orrery';
import { peerWith } from 'orrery/actors/peers/peer';
import { primitivesPure as primitives } from 'orrery/crypto/primitives-pure';
import { handshakeActs, sessionCiphers } from 'orrery/protocols/handshake/acts';
import { acceptConnection, advanceConnection, dialConnection } from 'orrery/protocols/htx/connection';
import { acceptHtx, dialHtx, driveHtx } from 'orrery/protocols/htx/in-vault';
import { geometryOf } from 'orrery/protocols/sphinx/geometry';
import { makeReplyBlock, openReply, unwrap, wrap, wrapReply } from 'orrery/protocols/sphinx/packet';
import { execute } from 'orrery/protocols/vm/machine';

const random = (bytes: number) => crypto.getRandomValues(new Uint8Array(bytes));

test('a Sphinx packet passes three hops, and so does a reply', () => {
  const geometry = geometryOf({ format: 'nike', hops: 5, payloadBytes: 32 });
  const secrets = [random(32), random(32), random(32)];
  const path = secrets.map((secret) => ({ id: random(32), publicKey: primitives.publicKey(secret), delay: 50 }));
  const hello = new TextEncoder().encode('hello'.padEnd(32));
  const travel = (packet: Uint8Array) =>
    secrets.reduce((step: any, secret) => unwrap(primitives, geometry, secret, step.packet), { packet });

  const delivered = travel(wrap(primitives, geometry, path, hello, random));
  assert.deepEqual([delivered.kind, delivered.payload], ['deliver', hello]);
  const back = path.with(2, { ...path[2], replyId: random(16) } as any);
  const { block, keys } = makeReplyBlock(primitives, geometry, back, random);
  const reply = travel(wrapReply(primitives, geometry, block, hello).packet);
  assert.deepEqual(openReply(primitives, geometry, keys, reply.payload), hello);
});

test('two ends of HTX shake hands, and one writes to a stream', () => {
  const world = { primitives, random, nowUs: 0 };
  const [clientKeys, serverKeys] = [random(32), random(32)].map((secret) => ({ secret, publicKey: primitives.publicKey(secret) }));
  let client = dialConnection(world, { profile: '1.2', own: clientKeys }, serverKeys.publicKey);
  let server = acceptConnection(world, { profile: '1.2', own: serverKeys }, [clientKeys.publicKey]);
  const receive = (end, { bytes }) => advanceConnection(world, end.connection, { type: 'receive', bytes });
  server = receive(server, client);
  client = receive(client, server);
  server = receive(server, client);

  const hello = new TextEncoder().encode('hello');
  client = advanceConnection(world, client.connection, { type: 'write', stream: 1, bytes: hello });
  const [event] = receive(server, client).events;
  assert.deepEqual([event.type, new TextDecoder().decode(event.bytes)], ['data', 'hello']);
  for (const inVault of [dialHtx, acceptHtx, driveHtx]) assert.equal(typeof inVault, 'function');
});

test('roles are built from the parts of a peer, and with the acts of a handshake', () => {
  assert.equal(peerWith([]).name, 'peer');
  const greeting = protocol('greeting', { messages: {} });
  assert.equal(role('greeter', { protocol: greeting, acts: handshakeActs, ciphers: sessionCiphers, on: {} }).name, 'greeter');
});

test('the VM traps on bytes that are no code', () => {
  assert.ok('trap' in execute(new Uint8Array(8), [], 10_000, {}));
});
