/** The messages of owners, and the keys that phones make. */
import { describe, expect, it } from 'vitest';
import { phone } from '../../../src/actors/mesh/phone.ts';
import { scenarioSignatures } from '../../../src/crypto/scenario-keys.ts';
import { Vault } from '../../../src/crypto/vault.ts';
import { blobsForActs, seededBytes } from '../../../src/host/vault-ports.ts';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { numberedKey, seedKey } from '../../../src/kernel/draws.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { bounds, postsPerSenderMax } from '../../../src/protocols/mesh/bounds.ts';
import { beginWithCards, type Begun } from '../../../src/protocols/mesh/keys.ts';
import { decodePacket, encodePacket, packetTypes } from '../../../src/protocols/mesh/packet.ts';
import { idOf, LinkedPhones, listed, resultOf } from './linked-phones.ts';

const inboxOf = (net: LinkedPhones, index: number, input = {}): string[] =>
  listed(net.operate(index, 'receive', input)()).map(({ from, text }) => `${from} ${new TextDecoder().decode(text)}`);
const line = (mesh?: Record<string, unknown>): LinkedPhones => new LinkedPhones(3, mesh).link(0, 1, 2);
const keysOf = (net: LinkedPhones, index: number) =>
  net.phones[index]!.secrets.find(({ handle }) => handle === 'mesh/keys');

describe.each([
  ['made keys', { neighbours: 'line' }],
  ['keys that follow from names', {}],
])('with %s', (_, mesh) => {
  it('a text reaches its recipient alone, and is in no command and no snapshot', () => {
    const net = line(mesh);
    const waiting = net.operate(2, 'receive', { waitMs: 9_000 });
    const text = 'meet me at noon '.repeat(1_024);
    const { id } = resultOf<{ id: string }>(net.operate(0, 'send', { to: idOf(2), text })());
    net.pass(500);
    expect(listed(waiting())).toEqual([{ id, from: idOf(0), text: new TextEncoder().encode(text) }]);
    expect([inboxOf(net, 0), inboxOf(net, 1), net.rejected]).toEqual([[], [], []]);
    const shown = encode([net.commands as Value, net.phones.map(({ snapshot }) => snapshot)]);
    expect(Buffer.from(shown).includes('meet me')).toBe(false);
  });

  it('a post reaches all others, also twice with one text in one instant', () => {
    const net = line(mesh);
    for (const text of ['hello', 'hello', '']) net.operate(0, 'send', { text });
    const all = ['phone-00 hello', 'phone-00 hello', 'phone-00 '];
    expect([0, 1, 2].map((index) => inboxOf(net.pass(250), index))).toEqual([[], all, all]);
  });
});

it('a message stays, through restarts, until a call names it or a later one', () => {
  const net = line();
  const ids = ['a', 'b', 'c'].map(
    (text) => resultOf<{ id: string }>(net.operate(0, 'send', { to: idOf(1), text })()).id,
  );
  expect(inboxOf(net, 1)).toHaveLength(3);
  net.with(1, (one) => one.restart());
  expect(inboxOf(net, 1, { after: 'unknown' })).toHaveLength(3);
  expect([1, 2].map(() => inboxOf(net, 1, { after: ids[1]! }))).toEqual([['phone-00 c'], ['phone-00 c']]);
  const waiting = net.operate(1, 'receive', { after: ids[2]!, waitMs: 1_000 });
  net.pass(750);
  expect(waiting()).toBeUndefined();
  net.pass(250);
  expect(listed(waiting())).toEqual([]);
  expect(net.phones[1]!.secrets.filter(({ handle }) => handle.startsWith('private/'))).toEqual([]);
});

it.each(['the save is lost', 'the save fails', 'the vault fails'])('a message comes once although %s', (mishap) => {
  const net = line();
  net.saves = false;
  if (mishap === 'the vault fails') net.phones[1]!.failVaultWrites();
  net.operate(0, 'send', { to: idOf(1), text: 'once' });
  expect(inboxOf(net, 1)).toEqual([]);
  if (mishap === 'the save is lost') net.with(1, (one) => one.restart()).link(0, 1);
  if (mishap === 'the save fails') net.with(1, (one) => one.saveFailed());
  net.phones[1]!.failVaultWrites(null);
  expect(inboxOf(net, 1)).toEqual([]);
  net.saves = true;
  expect(inboxOf(net.pass(10_000, 1_000), 1)).toEqual(['phone-00 once']);
});

it('send says why it declines', () => {
  const net = line().unlink(0, 1);
  const reasonOf = (input: Record<string, Value>) => net.operate(0, 'send', { text: '', ...input })();
  expect([{ to: idOf(0) }, { to: idOf(3) }, { text: new Uint8Array(16_385) }].map(reasonOf)).toEqual([
    { declined: 'unknownReceiver' },
    { declined: 'unknownReceiver' },
    { declined: 'tooLong: at most 16384 bytes' },
  ]);
  for (const [input, most] of [
    [{}, postsPerSenderMax],
    [{ to: idOf(1) }, bounds.outbox],
  ] as const) {
    const outcomes = Array.from({ length: most + 1 }, () => reasonOf(input));
    expect([outcomes.findIndex((one) => 'declined' in one!), outcomes.at(-1)]).toEqual([
      most,
      { declined: 'outboxFull' },
    ]);
  }
  expect(net.operate(0, 'other', {})()).toEqual({ declined: 'unknownOperation' });
});

it.each([
  [100_000, []],
  [180_000, ['sender is over 2 minutes ahead', 'phone-01 is over 2 minutes behind']],
])('neighbours whose clocks differ by %i ms warn: %j', (aheadMs, warnings) => {
  const net = new LinkedPhones(2).with(0, (one) => one.pass(aheadMs)).link(0, 1);
  net.operate(0, 'send', { to: idOf(1), text: '' });
  net.link(0, 1);
  expect(JSON.stringify(net.commands).match(/\S+ is over 2 minutes \w+/gu) ?? []).toEqual(warnings);
});

describe('cards', () => {
  it('a send waits for the key of its recipient, asks for it, and gives up after eight seconds', () => {
    const net = new LinkedPhones(3);
    net.loses = ({ bytes }) => bytes[1] === packetTypes.card;
    const [near, far] = [1, 2].map((to) => net.link(0, 1).operate(0, 'send', { to: idOf(to), text: 'early' }));
    net.pass(1_000);
    expect([near!(), far!()]).toEqual([undefined, undefined]);
    net.loses = () => false;
    expect(inboxOf(net.pass(2_000), 1)).toEqual(['phone-00 early']);
    net.pass(5_000);
    expect(far!()).toEqual({ declined: 'unknownKey' });
  });

  it('a send fetches a key that all phones on the way have missed', () => {
    const net = new LinkedPhones(5, { neighbours: 'line', syncEvery: '1h' });
    net.loses = ({ bytes }) => bytes[1] === packetTypes.card;
    net.link(0, 1, 2, 3, 4);
    net.loses = () => false;

    net.operate(0, 'send', { to: idOf(4), text: 'far' });
    expect([inboxOf(net.pass(4_000), 4), net.rejected]).toEqual([['phone-00 far'], []]);
  });

  it('requests for the key of an absent phone end with the send', () => {
    const net = new LinkedPhones(4, { neighbours: 'all', syncEvery: '1h' }).link(0, 1, 2, 0);
    const outcome = net.operate(0, 'send', { to: idOf(3), text: '' });
    const frames = net.pass(8_000).crossed.length;
    expect([outcome(), net.rejected]).toEqual([{ declined: 'unknownKey' }, []]);
    expect(net.pass(8_000).crossed).toHaveLength(frames);
  });

  it('keys and cards outlast a restart, and differ from those of a name', () => {
    const net = line();
    const before = keysOf(net, 0);
    net.with(0, (one) => one.restart());
    expect([keysOf(net, 0), before?.keep]).toEqual([before, 'disk']);
    expect(before!.value).not.toMatchObject({ id: (keysOf(line({}), 0)!.value as { id: string }).id });
    expect(net.operate(0, 'send', { to: idOf(2), text: '' })()).toHaveProperty('result');
  });

  it('a phone whose disk fails keeps cards in memory', () => {
    const net = new LinkedPhones(2);
    net.phones[0]!.failVaultWrites();
    net.link(0, 1).operate(0, 'send', { to: idOf(1), text: 'all the same' });
    expect([inboxOf(net, 1), net.rejected]).toEqual([['phone-00 all the same'], ['diskFull']]);
  });

  /** A vault of the node `signer`, outside of any phone. */
  function vaultOf(signer: string, seed: number) {
    const blobs = blobsForActs(new BlobStore(sha256Node));
    const signatures = scenarioSignatures(primitivesNode, signer);
    const entropy = seedKey(seed, 0);
    let draws = 0;
    const random = (bytes: number) => seededBytes(numberedKey(entropy, (draws += 1)), bytes);
    return new Vault(phone, { primitives: primitivesNode, blobs, signatures, random });
  }

  function cardOf(signer: string, self: string, nowMs: number): Uint8Array {
    const calls = [beginWithCards.call({ self, nowMs, keep: 'memory' })];
    const done = vaultOf(signer, nowMs).run({ type: 'vault', ticket: null, calls }) as { results: readonly Value[] };
    return encodePacket((done.results[0] as Begun).cards[0]!.packet);
  }

  it('new keys replace lost ones whose card has a later date', () => {
    const net = new LinkedPhones(3).link(0, 1);
    const lost = cardOf(idOf(2), idOf(2), 60_000);
    net.with(1, (one) => one.hear(idOf(0), { kind: 'MeshFrame', bytes: lost }));
    net.with(0, (one) => one.hear(idOf(1), { kind: 'MeshFrame', bytes: lost }));

    net.link(1, 2).operate(0, 'send', { to: idOf(2), text: 'new' });
    expect(inboxOf(net.pass(1_000), 2)).toEqual(['phone-00 new']);

    net.with(2, (one) => one.restart()).link(1, 2);
    const refusals = net.rejected.length;
    expect(net.pass(40_000, 5_000).rejected).toHaveLength(refusals);
  });

  it('a card counts only if its own node has signed it, and no later one is known', () => {
    const receiver = new LinkedPhones(3).phones[0]!.tell({ type: 'linkUp', peer: idOf(1) });
    const cards = [
      cardOf(idOf(1), idOf(2), 5),
      cardOf(idOf(2), idOf(2), 5),
      cardOf(idOf(2), idOf(2), 9),
      cardOf(idOf(2), idOf(2), 7),
      cardOf(idOf(1), idOf(0), 9),
    ];
    const rejected = cards.map((bytes) => receiver.hear(idOf(1), { kind: 'MeshFrame', bytes }).rejected);
    expect(rejected).toEqual([['notVouched'], [], [], ['formerCard'], ['notVouched']]);
    expect(receiver.secrets.find(({ handle }) => handle === 'mesh/card/phone-02')?.value).toEqual(
      decodePacket(cards[2]!),
    );
  });
});
