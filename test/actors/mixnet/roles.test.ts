import { describe, expect, it } from 'vitest';
import { mixClient } from '../../../src/actors/mixnet/client.ts';
import { mixDirectory } from '../../../src/actors/mixnet/directory.ts';
import { mix } from '../../../src/actors/mixnet/mix.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { Message } from '../../../src/kernel/contract.ts';
import { keyName } from '../../../src/protocols/mixnet/key-acts.ts';
import type { Announcement } from '../../../src/protocols/mixnet/messages.ts';
import { actorHarness, type ActorHarness } from '../../../src/testing/actor-harness.ts';

const nodes = { 'mix-directory': 1, mix: 1, 'mix-client': 2 };
const directory = 'mix-directory-00';
const quiet = {
  layers: 1,
  size: '16 B',
  delay: '0s',
  sendEvery: 'off',
  loopEvery: 'off',
  mixLoopEvery: 'off',
  overlap: '2s',
};

const start = (role: RoleDefinition, self: string, options = {}): ActorHarness =>
  actorHarness(role, { self, nodes, sections: { mixnet: { ...quiet, ...options } } });
const sentOf = (node: ActorHarness, kind: string): Message[] =>
  node.sent.map(({ message }) => message).filter((one) => one.kind === kind);
const packetsOf = (node: ActorHarness): Message[] => sentOf(node, 'MixPacket');
const kindsOf = (node: ActorHarness): string[] => node.observed.map(({ kind }) => kind);
const attemptsOf = (node: ActorHarness): unknown[] => node.observed.flatMap(({ data }) => data['attempt'] ?? []);
const publish = (node: ActorHarness, epoch: number, keys: readonly Announcement[] = []): ActorHarness =>
  node.hear(directory, { kind: 'MixKeysPublished', epoch, keys });
const announced = (node: ActorHarness): Announcement[] =>
  sentOf(node, 'MixKeysAnnounced').at(-1)!['keys'] as Announcement[];

/** One mix between two clients, in epoch 1. */
function network(mixOptions = {}, aliceOptions = {}) {
  const relay = start(mix, 'mix-00', mixOptions);
  const [alice, bob] = [start(mixClient, 'mix-client-00', aliceOptions), start(mixClient, 'mix-client-01')];
  const all = [relay, alice, bob];
  const keys = all.map((node) => announced(publish(node, 1))[0]!);
  for (const node of all) publish(node, 1, keys);
  const write = (): Message => packetsOf(alice.fire('thought'))[0]!;
  const give = (packet: Message): ActorHarness => relay.hear(alice.self, packet);
  const carry = (packet: Message): Message => packetsOf(give(packet).saved())[0]!;
  return { relay, alice, bob, keys, write, give, carry };
}

describe('a mix', () => {
  it('forwards a packet only when its tag is durable, and writes the tags that wait together', () => {
    const { relay, write, give } = network();
    for (const packet of [write(), write(), write()]) expect(packetsOf(give(packet))).toEqual([]);
    expect(relay.waiting.saves).toHaveLength(1);
    expect([packetsOf(relay.saved()).length, packetsOf(relay.saved()).length, relay.waiting.saves.length]).toEqual([
      1, 2, 0,
    ]);
  });

  it('drops a packet whose tag could not be saved', () => {
    const { relay, write, give, carry } = network();
    expect(give(write()).saveFailed().rejected).toEqual(['tagNotSaved']);
    expect(packetsOf(relay.pass(100))).toEqual([]);
    expect(carry(write())).toBeDefined();
  });

  it('refuses a replay after a restart and in the overlap, and then erases the key before its tags', () => {
    const { relay, write, give, carry } = network();
    const packet = write();
    carry(packet);
    relay.restart();
    expect(give(packet).rejected).toEqual(['replayed']);
    publish(relay, 2).failVaultWrites().pass(3_000);
    expect([give(packet).rejected, relay.waiting.saves]).toEqual([['replayed'], []]);
    expect(kindsOf(relay.failVaultWrites(null).pass(1_000))).toEqual(['mix-key-erased']);
    expect(relay.secrets.map(({ handle }) => handle)).toEqual(['mixnet/key/2.0', 'mixnet/key/3.1024']);
    expect(relay.saved().stored).toEqual({});
    expect(give(packet).rejected).toEqual(['badMac']);
  });

  it.each([
    [{ tagsMax: 1 }, 'tagsFull'],
    [{ queueMax: 1 }, 'mixFull'],
  ])('with %j refuses the second packet', (options, reason) => {
    const { relay, write, give } = network(options);
    give(write());
    expect(give(write()).rejected).toEqual([reason]);
    expect(packetsOf(relay.saved())).toHaveLength(1);
  });

  it('refuses a delay beyond the bound, and keys that are forged or not from the directory', () => {
    const { relay, keys, write, give } = network({}, { delay: '1s' });
    expect(give(write()).rejected).toEqual(['delayTooLong']);
    expect(publish(relay, 1, [{ ...keys[1]!, serial: 5 }]).rejected).toEqual(['badAnnouncement']);
    expect(relay.hear('mix-client-00', { kind: 'MixKeysPublished', epoch: 9, keys: [] }).rejected).toEqual([
      'notTheDirectory',
    ]);
  });
});

describe('a mix that renews its keys', () => {
  const handlesOf = (node: ActorHarness): string[] => node.secrets.map(({ handle }) => handle.split('/')[2]!);

  /** Its keys accept four packets, and it has just replaced the first one. Only `spread` tells anybody of that. */
  function renewed() {
    const all = network({ tagsMax: 4, overlap: '10s' });
    const { relay, alice, write, give, carry } = all;
    const first = write();
    carry(first);
    const fillHalf = (): Announcement => {
      const [key] = announced(give(write()));
      expect(kindsOf(relay)).toContain('mix-key-renewed');
      relay.saved();
      return key!;
    };
    const spread = (key: Announcement): void => [relay, alice].forEach((node) => publish(node, 1, [key]));
    return { ...all, first, successor: fillHalf(), fillHalf, spread };
  }

  it('announces a successor for a key that is half full, and serves both keys', () => {
    const { relay, write, carry, successor, spread } = renewed();
    expect(announced(relay.pass(1_000)).map(keyName)).toEqual(['1.1', '2.0']);
    const underWay = write();
    spread(successor);
    expect([carry(write()), carry(underWay)]).toMatchObject([{ kind: 'MixPacket' }, { kind: 'MixPacket' }]);
    expect(Object.keys(relay.stored).sort()).toEqual(['mix-tags/1/1.0/0', 'mix-tags/1/1.1/0']);
  });

  it('keeps the replaced key for an overlap once its successor is listed, and erases it before its tags', () => {
    const { relay, first, give, successor, spread } = renewed();
    expect(handlesOf(relay.pass(60_000))).toContain('1.0');
    spread(successor);
    relay.pass(10_500);
    expect(give(first).rejected).toEqual(['replayed']);
    expect(relay.failVaultWrites().pass(2_000).waiting.saves).toEqual([]);
    expect(give(first).rejected).toEqual(['replayed']);
    expect(relay.failVaultWrites(null).pass(1_000).observed).toEqual([
      { kind: 'mix-key-erased', data: { key: '1.0', isRetired: false } },
    ]);
    expect([handlesOf(relay), relay.saved().stored]).toEqual([['1.1', '2.0'], {}]);
    expect(give(first).rejected).toEqual(['badMac']);
  });

  it('refuses replays under both keys after a restart, and goes on counting', () => {
    const { relay, first, write, give, carry, successor, spread, fillHalf } = renewed();
    const underWay = write();
    spread(successor);
    const second = write();
    carry(second);
    publish(relay.restart(), 1, [successor]);
    expect([give(first).rejected, give(second).rejected]).toEqual([['replayed'], ['replayed']]);
    expect(carry(underWay)).toBeDefined();
    expect(keyName(fillHalf())).toBe('1.1024');
  });

  it('tries again when the disk has refused the new key', () => {
    const { relay, write, carry, successor, spread } = renewed();
    spread(successor);
    relay.failVaultWrites();
    for (const packet of [write(), write(), write()]) expect(carry(packet)).toBeDefined();
    expect(handlesOf(relay)).toEqual(['1.0', '1.1', '2.0']);
    expect(relay.failVaultWrites(null).pass(1_000).observed).toEqual([
      { kind: 'mix-key-renewed', data: { key: '1.1', packets: 3 } },
    ]);
  });

  it('keeps three replaced keys at most, and none beyond the overlap of their epoch', () => {
    const { relay, write, carry, successor, spread, fillHalf } = renewed();
    for (let key = successor; key.serial < 5; key = fillHalf()) {
      spread(key);
      while (relay.waiting.saves.length > 0) relay.saved();
      carry(write());
    }
    expect(handlesOf(relay)).toEqual(['1.2', '1.3', '1.4', '1.5', '2.0']);
    expect(handlesOf(publish(relay, 2).pass(11_000))).toEqual(['2.0', '3.0']);
  });
});

describe('a client', () => {
  it('retransmits in a new packet, delivers once, answers each attempt, and refuses a replay', () => {
    const { relay, alice, bob, write, carry } = network();
    const first = carry(write());
    expect(kindsOf(bob.hear(relay.self, first))).toEqual(['mix-message-received', 'mix-packet-sent']);
    const second = carry(packetsOf(alice.pass(2_500))[attemptsOf(alice).indexOf(2)]!);
    expect(bob.hear(relay.self, first).rejected).toEqual(['replayed']);
    expect(kindsOf(bob.hear(relay.self, second))).toEqual(['mix-packet-sent']);
    expect(kindsOf(alice.hear(relay.self, carry(packetsOf(bob)[0]!)))).toEqual(['mix-message-answered']);
    const id = String(alice.observed[0]!.data['id']);
    expect(alice.secrets.filter(({ handle }) => handle.includes(id))).toEqual([]);
  });

  it('abandons a message after its lifetime', () => {
    const { alice, write } = network();
    write();
    expect(kindsOf(publish(alice, 4).pass(2_500))).toContain('mix-message-abandoned');
  });

  it('refuses messages beyond its outbox', () => {
    const { alice, write } = network({}, { queueMax: 1 });
    write();
    expect(alice.fire('thought').rejected).toEqual(['outboxFull']);
  });
});

describe('the directory', () => {
  const announcing = (keys: readonly Announcement[], epoch = 1): Message => ({
    kind: 'MixKeysAnnounced',
    epoch,
    revision: 0,
    keys,
  });

  it('begins an epoch once it is saved, and publishes only what each node has signed for itself', () => {
    const {
      keys: [own, other],
    } = network();
    const node = start(mixDirectory, directory);
    expect([node.sent.length, node.saved().sent.length]).toEqual([0, 3]);
    expect(node.hear('mix-00', announcing([other!])).rejected).toEqual(['badAnnouncement']);
    expect(node.hear('mix-00', announcing([{ ...own!, serial: 1 }])).rejected).toEqual(['badAnnouncement']);
    expect(node.hear('mix-00', announcing([own!])).fire('news').sent[0]!.message['keys']).toEqual([own]);
  });

  it('takes a lost epoch from most mixes, and never from a client', () => {
    const node = start(mixDirectory, directory).saved();
    expect(node.hear('mix-client-00', announcing([], 9)).waiting.saves).toEqual([]);
    expect(node.hear('mix-00', announcing([], 7)).saved().observed).toMatchObject([{ data: { epoch: 7 } }]);
  });
});
