/** The ends as a carrier: who may open a link, what the server forwards and drops, and what follows from placing. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { tunnelClient } from '../../../../src/actors/tunnels/client.ts';
import type { PlacedInput } from '../../../../src/authoring/protocols/sections/placed-sections.ts';
import { defineAct, type ActContext } from '../../../../src/crypto/acts.ts';
import { scenarioSignatures } from '../../../../src/crypto/scenario-keys.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { profileNames } from '../../../../src/protocols/tunnels/htx/profiles.ts';
import { beginCarrying, signTicket } from '../../../../src/protocols/tunnels/tunnel/acts.ts';
import { hasPlace, inboxPiecesMax, whyNoCarrier } from '../../../../src/protocols/tunnels/tunnel/carrying.ts';
import { carriedPieceBytesMax } from '../../../../src/protocols/tunnels/tunnel/operations.ts';
import { tunnelOptions } from '../../../../src/protocols/tunnels/tunnel/options.ts';
import { placedOptions } from '../../../../src/protocols/tunnels/tunnel/placing.ts';
import { actorHarness, type ActorHarness } from '../../../../src/testing/actor-harness.ts';
import { resultOf, TunnelRig, withActs, type Pending } from '../../../support/tunnels/tunnel-rig.ts';

const carrier = (options: ValueMap = {}): TunnelRig => new TunnelRig(options, { isCarrying: true });
const piece = (mark: number, bytes = 8): Uint8Array => new Uint8Array(bytes).fill(mark);
const send = (rig: TunnelRig, from: ActorHarness, to: { self: string }, content: Uint8Array): Pending =>
  rig.ask(from, 'carry.send', { to: to.self, content });
const receive = (rig: TunnelRig, end: ActorHarness): Uint8Array[] =>
  resultOf<{ contents: Uint8Array[] }>(rig.ask(end, 'carry.receive')).contents;

test.each(profileNames)('pieces reach the server, a client and another client, in the profile %s', (profile) => {
  const rig = carrier({ profile });
  const [one, other] = [rig.join(), rig.join()];
  send(rig, one, rig.server, piece(1));
  send(rig, one, other, piece(2, carriedPieceBytesMax));
  send(rig, rig.server, other, piece(3));
  expect(receive(rig, rig.server)).toEqual([piece(1)]);
  expect(receive(rig, other)).toEqual([piece(2, carriedPieceBytesMax), piece(3)]);
  expect(rig.rejected).toEqual([]);
});

test('a sender waits while no route works, and a move loses and doubles no piece', () => {
  const rig = carrier({ buffer: '32 KiB' });
  const client = rig.join();
  for (const route of 'abc') rig.silenced.add(`${route} down`);
  send(rig, client, rig.server, piece(1));
  send(rig, rig.server, client, piece(2));
  rig.pass(2_000);
  const waiting = send(rig, client, rig.server, piece(3));
  expect(waiting()).toBeUndefined();
  expect(send(rig, client, rig.server, piece(4))()).toEqual({ declined: 'busy' });
  rig.silenced.delete('c down');
  rig.pass(8_000, 250);
  expect(waiting()).toEqual({ result: null });
  for (const mark of [5, 6, 7]) expect(send(rig, client, rig.server, piece(mark, 16_000))()).toEqual({ result: null });
  expect(receive(rig, rig.server).map(([mark]) => mark)).toEqual([1, 3, 5, 6, 7]);
  expect(receive(rig, client)).toEqual([piece(2)]);
});

test.each([
  ['256 KiB', 2],
  ['4 MiB', 31],
])('with a buffer of %s, %i pieces cross in one round trip', (buffer, pieces) => {
  const rig = carrier({ buffer });
  const client = rig.join();
  for (const route of 'abc') rig.held.add(`${route} up`);
  for (let count = 0; count <= pieces; count += 1) send(rig, rig.server, client, piece(count, carriedPieceBytesMax));
  expect(receive(rig, client)).toHaveLength(pieces);
  rig.held.clear();
  rig.pass(50);
  expect(receive(rig, client).map(([mark]) => mark)).toEqual([pieces]);
});

test.each([
  ['256 KiB', '1 MiB'],
  ['1 MiB', '256 KiB'],
])('a client with a buffer of %s and a server with %s wait for no timer', (buffer, ofServer) => {
  const rig = new TunnelRig({ buffer }, { isCarrying: true, ofServer: { buffer: ofServer } });
  const client = rig.join();
  for (const [from, to] of [
    [client, rig.server],
    [rig.server, client],
  ] as const) {
    for (let count = 0; count < 12; count += 1) send(rig, from, to, piece(count, carriedPieceBytesMax));
    expect(receive(rig, to)).toHaveLength(12);
  }
});

test('an absent or stalled client loses its pieces, which are counted, and holds up no other', () => {
  const rig = carrier();
  const [stalled, other] = [rig.join(), rig.join()];
  rig.frozen.add(stalled);
  send(rig, other, { self: 'tunnel-client-07' }, piece(1));
  send(rig, other, { self: 'constructor' }, piece(1));
  for (let count = 0; count < 130; count += 1) {
    expect(send(rig, rig.server, stalled, piece(2, carriedPieceBytesMax))()).toEqual({ result: null });
  }
  send(rig, rig.server, other, piece(3));
  expect(receive(rig, other)).toEqual([piece(3)]);
  expect(rig.rejected).toEqual(['clientAbsent', 'clientAbsent', 'clientQueueFull', 'clientQueueFull']);
});

test('pieces that are not fetched are bounded, and leave the vault when they are', () => {
  const rig = carrier();
  const client = rig.join();
  for (let count = 0; count <= inboxPiecesMax; count += 1) send(rig, rig.server, client, piece(1));
  expect(rig.rejected).toEqual(['inboxFull']);
  expect(receive(rig, client)).toHaveLength(inboxPiecesMax);
  rig.pass(500);
  expect(client.secrets.filter(({ handle }) => handle.startsWith('private/'))).toEqual([]);
  expect(rig.server.secrets.filter(({ handle }) => handle.startsWith('private/')).length).toBeLessThan(16);
});

test('when the queues of a server are full together, each still has its share', () => {
  const mib = 1_048_576;
  const full = Array.from({ length: 40 }, () => mib);
  expect([hasPlace(mib, [mib]), hasPlace(mib, full), hasPlace(mib / 4, full)]).toEqual([true, false, true]);
});

test('bad operations are declined', () => {
  const rig = carrier();
  const client = rig.join();
  const outcomes = [
    rig.ask(client, 'carry.send', { to: 7, content: piece(1) }),
    rig.ask(client, 'carry.send', { to: 'tunnel-server-00' }),
    send(rig, client, rig.server, piece(1, 0)),
    send(rig, client, rig.server, piece(1, carriedPieceBytesMax + 1)),
    rig.ask(client, 'tunnel-open'),
  ];
  const reasons = ['badInput', 'badInput', 'wrongLength', 'wrongLength', 'unknownOperation'];
  expect(outcomes.map((outcome) => outcome())).toEqual(reasons.map((declined) => ({ declined })));
});

/** A client whose tickets are made in another vault, or at another time. */
const signing = (vaultOf: (vault: ActContext) => ActContext, laterUs = 0) =>
  withActs(
    tunnelClient,
    defineAct(signTicket.name, (call: Parameters<typeof signTicket.run>[0], vault) =>
      signTicket.run({ ...call, wallUs: call.wallUs + laterUs }, vaultOf(vault)),
    ),
  );

test.each([
  ['of a stranger', signing((vault) => ({ ...vault, signatures: scenarioSignatures(vault.primitives, 'worker-00') }))],
  ['from another hour', signing((vault) => vault, 2 * 3_600_000_000)],
])('a ticket %s opens no link', (_, role) => {
  const rig = carrier();
  rig.join(role);
  expect(new Set(rig.rejected)).toEqual(new Set(['forgedTicket']));
  expect(rig.dataOf('tunnel-link-ready')).toEqual([]);
});

test('a ticket is admitted once, and no changed one is; a refusal tells nothing', () => {
  const rig = carrier({ routes: [{ name: 'a', address: 'a' }] });
  rig.held.add('a up');
  const ticket = rig.join().sent[0]!.message['ticket'] as Uint8Array;
  const flipped = [1, 33, 36, 40, 41, 104].map((at) => ticket.with(at, ticket[at]! ^ 128));
  const answers = [...flipped, ticket.subarray(1), ticket, ticket].map((one, link) => {
    const { sent, rejected } = rig.server.hear('prober', { kind: 'Open', link, ticket: one });
    return [...sent.map(({ message }) => message.kind), ...rejected].join(' ');
  });
  const forged = flipped.map(() => 'Refused forgedTicket');
  expect(answers).toEqual([...forged, 'Refused malformedTicket', 'Opened Bytes', 'Refused replayedTicket']);
});

test("a client takes the server's key in any parts, and none that the server has not signed for this link", () => {
  const outcomeOf = (answerOf: (ofThis: Uint8Array, ofOther: Uint8Array) => Uint8Array[]): string[] => {
    const rig = carrier();
    for (const route of 'ab') rig.held.add(`${route} up`);
    const client = rig.join();
    const opens = client.sent.map(({ message }) => message);
    const [ofThis, ofOther] = opens.map(
      (open) => (rig.server.hear('a', open).sent[1]!.message['chunks'] as Uint8Array[])[0]!,
    );
    const link = opens[0]!['link']!;
    client.hear('a', { kind: 'Opened', link });
    for (const part of answerOf(ofThis!, ofOther!)) client.hear('a', { kind: 'Bytes', link, chunks: [part] });
    return [client.sent[0]!.message.kind, ...client.rejected];
  };
  expect(outcomeOf((answer) => [answer.slice(0, 40), answer.slice(40)])).toEqual(['Bytes']);
  expect(outcomeOf((answer) => [answer.with(0, answer[0]! ^ 1)])).toEqual(['Close', 'handshakeFailed']);
  expect(outcomeOf((answer) => [Uint8Array.of(...answer, 0)])).toEqual(['Close', 'handshakeFailed']);
  expect(outcomeOf((_, ofOther) => [ofOther])).toEqual(['Close', 'handshakeFailed']);
});

test('a deployed client needs no keys, and observes no tickets and no accounts', () => {
  const deployed = defineAct(beginCarrying.name, (input: Record<never, never>, vault) =>
    beginCarrying.run(input, { ...vault, primitives: { ...vault.primitives, isDeployed: true } }),
  );
  const rig = carrier();
  const client = rig.join(withActs(tunnelClient, deployed));
  rig.pass(1_500);
  send(rig, client, rig.server, piece(1));
  expect(receive(rig, rig.server)).toEqual([piece(1)]);
  expect([...rig.dataOf('tunnel-ticket-made'), ...rig.dataOf('tunnel-account')]).toEqual([]);
});

test('a slow route has its own times, and a fast one beside it is found silent as soon as ever', () => {
  const slow = { probeEvery: '2s', silenceFloor: '5s', giveUpAfter: '20s' };
  const routes = [
    { name: 'a', address: 'a' },
    { name: 'b', address: 'b', costPerMb: 1, ...slow },
  ];
  const rig = carrier({ routes });
  rig.held.add('b down');
  rig.join();
  rig.pass(10_000, 250);
  rig.held.clear();
  rig.pass(250);
  expect(rig.dataOf('tunnel-link-closed')).toEqual([]);
  rig.silenced.add('a up');
  rig.pass(500);
  expect(rig.dataOf('tunnel-moved').map(({ to }) => to)).toEqual(['a', 'b']);
});

test('the battery of a device counts as full on mains power', () => {
  const client = actorHarness(tunnelClient, { nodes: { 'tunnel-server': 1 }, isCarrying: true });
  const levelAfter = (batteryPercent: number | null, isPlugged: boolean): number => {
    const device = { memoryBytes: null, headroomCelsius: null, isMetered: false, allowanceBytes: null };
    client.tell({ type: 'deviceRead', device: { ...device, batteryPercent, isPlugged } }).operate('tunnel-status');
    return resultOf<{ battery: number }>(() => client.outcomes.at(-1)).battery;
  };
  expect([levelAfter(12, false), levelAfter(12, true), levelAfter(null, false)]).toEqual([0.12, 1, 1]);
});

const sectionOf = (words: object): ValueMap => Schema.decodeUnknownSync(Schema.Struct(tunnelOptions))(words);

/** The second gateway is carried, and the client's machine has a battery. */
const placed: PlacedInput = {
  nodesOf: (role) => (role === 'gateway' ? ['gateway-00', 'gateway-01'] : [`${role}-00`]),
  paceBetween: (from, to) =>
    from === 'tunnel-client-00' && to === 'gateway-01'
      ? { bytesPerSecond: 66_560, roundTripUs: 200_000, patienceUs: 30_000_000 }
      : undefined,
  batteryKeyOf: () => 'radio.battery',
};

test('the times of a carried route follow from its carrier, unless they are written', () => {
  const routes = [{ name: 'fast' }, { name: 'mesh', probeEvery: '3s' }];
  const section = placedOptions(sectionOf({ routes }), placed);
  const times = { probeEvery: 3e6, probeSpareEvery: 3.2e6, silenceFloor: 2.8e6, giveUpAfter: 30e6 };
  const [fast, mesh] = sectionOf({ routes })['routes'] as ValueMap[];
  expect(section).toMatchObject({ battery: 'device' });
  expect(section['routes']).toEqual([fast, { ...mesh, ...times }]);
  expect(placedOptions(section, placed)).toEqual(section);
  expect(placedOptions(sectionOf({}), placed)['routes']).toMatchObject([{ name: 'gateway-00' }, { probeEvery: 8e5 }]);
});

test('a second battery, and tunnels that cannot carry, are refused', () => {
  expect(() => placedOptions(sectionOf({ battery: { joules: 9 } }), placed)).toThrow('radio.battery gives the machine');
  const why = (counts: Record<string, number>) => whyNoCarrier(sectionOf({}), { 'tunnel-server': 1, ...counts });
  expect(why({ gateway: 1, 'tunnel-client': 512 })).toBeUndefined();
  expect(why({ 'tunnel-server': 0 })).toContain('exactly one tunnel-server');
  expect(why({ 'tunnel-client': 513 })).toContain('at most 512 clients');
  expect(why({})).toContain('no route');
});
