import { describe, expect, it } from 'vitest';
import { mixClient } from '../../../src/actors/mixnet/client.ts';
import { mix } from '../../../src/actors/mixnet/mix.ts';
import { systems } from '../../../src/actors/systems.ts';
import type { Message } from '../../../src/kernel/contract.ts';
import type { Announcement } from '../../../src/protocols/mixnet/messages.ts';
import { workloadSection } from '../../../src/protocols/mixnet/options.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { actorHarness, type ActorHarness } from '../../../src/testing/actor-harness.ts';

const nodes = { 'mix-directory': 1, mix: 1, 'mix-client': 2 };
const quiet = { layers: 1, size: '16 B', delay: '0s', sendEvery: 'off', loopEvery: 'off', mixLoopEvery: 'off' };

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const sentOf = (node: ActorHarness, kind: string): Message[] =>
  node.sent.map(({ message }) => message).filter((one) => one.kind === kind);
const packetsOf = (node: ActorHarness): Message[] => sentOf(node, 'MixPacket');
const publish = (node: ActorHarness, epoch: number, keys: readonly Announcement[] = []): ActorHarness =>
  node.hear('mix-directory-00', { kind: 'MixKeysPublished', epoch, keys });

type Received = { readonly id: string; readonly text: Uint8Array };
const messagesIn = (outcome: unknown): Received[] => (outcome as { result: { messages: Received[] } }).result.messages;

/** Alice writes to Bob through one mix. A packet holds 12 bytes of a message. */
function network(options = {}) {
  const sections = { mixnet: { ...quiet, ...options }, 'mix-client': { messages: 0 } };
  const relay = actorHarness(mix, { self: 'mix-00', nodes, sections: { mixnet: sections.mixnet } });
  const alice = actorHarness(mixClient, { self: 'mix-client-00', nodes, sections });
  const bob = actorHarness(mixClient, { self: 'mix-client-01', nodes, sections });
  const all = [relay, alice, bob];
  const keys = all.map((node) => (sentOf(publish(node, 1), 'MixKeysAnnounced').at(-1)!['keys'] as Announcement[])[0]!);
  for (const node of all) publish(node, 1, keys);
  /** Brings packets through the mix, and returns those that the receiver then sends. */
  const bring = (packets: readonly Message[], from: ActorHarness, to: ActorHarness): Message[] =>
    packets.flatMap((packet) => packetsOf(to.hear(relay.self, packetsOf(relay.hear(from.self, packet).saved())[0]!)));
  return {
    alice,
    bob,
    send: (text: string | Uint8Array, to = bob.self) => packetsOf(alice.operate('send', { to, text }, ['text'])),
    receive: (input = {}) => messagesIn(bob.operate('receive', input).outcomes.at(-1)),
    toBob: (packets: readonly Message[]) => bring(packets, alice, bob),
    toAlice: (packets: readonly Message[]) => bring(packets, bob, alice),
    restartBob: () => publish(bob.restart(), 1, keys),
  };
}

describe('send', () => {
  it.each([0, 1, 12, 13, 24, 25])('brings %i bytes whose parts arrive backwards, and then answers', (length) => {
    const { alice, send, receive, toBob, toAlice } = network();
    const text = Uint8Array.from({ length }, (_, index) => index + 1);
    const replies = toBob(send(text).toReversed());
    expect([replies.length, alice.outcomes]).toEqual([Math.max(1, Math.ceil(length / 12)), [undefined]]);
    toAlice(replies);
    const [message] = receive();
    expect([message!.text, alice.outcomes]).toEqual([text, [{ result: { id: message!.id } }]]);
    expect(alice.secrets.filter(({ handle }) => !handle.startsWith('mixnet/key/'))).toEqual([]);
  });

  it('declines an unknown receiver, a long text and what the outbox cannot hold', () => {
    const { alice, send } = network({ size: '1 KiB', queueMax: 17 });
    send('a', 'mix-00');
    send('ä'.repeat(8_193));
    send('ä'.repeat(8_192));
    send('a');
    expect(alice.outcomes).toEqual([
      { declined: 'unknownReceiver' },
      { declined: 'tooLong: at most 16384 bytes' },
      undefined,
      { declined: 'outboxFull' },
    ]);
  });

  it('states a lower limit where the outbox holds less', () => {
    const { alice, send } = network({ queueMax: 2 });
    send('a'.repeat(25));
    expect(alice.outcomes).toEqual([{ declined: 'tooLong: at most 24 bytes' }]);
  });

  it('is in doubt after its lifetime', () => {
    const { alice, send } = network();
    send('a message of two parts');
    expect(publish(alice, 4).pass(2_500).outcomes).toEqual([{ declined: 'outcomeUnknown' }]);
    expect(alice.context).toMatchObject({ queue: [] });
    expect([alice.context['outbox'], alice.context['probes']]).toEqual([{}, {}]);
  });

  it('begins again if a restart of the receiver has lost a part that was answered', () => {
    const { alice, send, receive, toBob, toAlice, restartBob } = network();
    const [first, second] = send('a message of two parts');
    toAlice(toBob([first!]));
    restartBob();
    const again = toAlice(toBob([second!]));
    expect([again.length, alice.outcomes, receive()]).toEqual([2, [undefined], []]);
    toAlice(toBob(again));
    expect(receive()).toMatchObject([{ text: bytesOf('a message of two parts') }]);
    expect(alice.outcomes).toMatchObject([{ result: {} }]);
  });

  it('is not acknowledged while the disk of the receiver fails', () => {
    const { alice, bob, send, receive, toBob, toAlice } = network();
    bob.failVaultWrites();
    expect([toBob(send('hello')), receive()]).toEqual([[], []]);
    bob.failVaultWrites(null);
    toAlice(toBob(packetsOf(alice.pass(2_500))));
    expect([receive().length, alice.outcomes]).toMatchObject([1, [{ result: {} }]]);
  });
});

describe('receive', () => {
  it('gives a message until it is confirmed, also after a restart', () => {
    const { send, receive, toBob, restartBob } = network();
    for (const text of ['one', 'two', 'three']) toBob(send(text));
    const all = receive();
    expect(all.map(({ text }) => text)).toEqual(['one', 'two', 'three'].map(bytesOf));
    restartBob();
    expect(receive({ after: 'unknown' })).toEqual(all);
    expect([receive({ after: all[1]!.id }), receive({ after: all[1]!.id })]).toEqual([[all[2]], [all[2]]]);
  });

  it.each(['confirmed', 'restarted'])('does not give a copy of a message when the receiver has %s', (what) => {
    const { alice, send, receive, toBob, toAlice, restartBob } = network();
    toBob(send('hello'));
    if (what === 'confirmed') receive({ after: receive()[0]!.id });
    else restartBob();
    toAlice(toBob(packetsOf(alice.pass(2_500))));
    expect([receive().length, alice.outcomes]).toMatchObject([what === 'confirmed' ? 0 : 1, [{ result: {} }]]);
  });

  it('loses no unread message if the latest confirmed one comes again after a restart', () => {
    const { alice, send, receive, toBob, restartBob } = network();
    toBob(send('old'));
    const after = receive()[0]!.id;
    receive({ after });
    restartBob();
    const again = packetsOf(alice.pass(2_500));
    toBob([...send('new'), ...again]);
    expect([again.length, receive({ after }).map(({ text }) => text)]).toEqual([1, [bytesOf('new')]]);
  });

  it('waits for the first message, or until its time is over', () => {
    const { bob, send, toBob } = network();
    for (const waitMs of [900, 100, 800]) bob.operate('receive', { waitMs });
    expect(bob.pass(99).outcomes).toEqual([undefined, undefined, undefined]);
    expect(bob.pass(1).outcomes).toEqual([undefined, { result: { messages: [] } }, undefined]);
    toBob(send('hello'));
    expect(bob.outcomes.map((outcome) => messagesIn(outcome).length)).toEqual([1, 0, 1]);
  });
});

describe('the made-up workload', () => {
  const text = 'name: quiet\nnodes: { mix-directory: 1, mix: 3, mix-client: 2 }';
  it.each([
    [false, [], 10],
    [true, [], 0],
    [true, ['mix-client.writeEvery=2s'], 10],
    [true, ['mix-client.messages=3'], 3],
  ])('with isDeployed %s and %j has %i messages', async (isDeployed, overrides, messages) => {
    const loaded = await loadScenario({ file: 'quiet.yaml', text, overrides, systems, isDeployed, isUnjudged: true });
    expect(loaded).toMatchObject({ scenario: { sections: { 'mix-client': { messages } } } });
  });

  it("is off beside the key carry, but not beside a user's section of that name", () => {
    const input = { isWritten: ([key]: readonly unknown[]) => key === 'carry', bandwidthBitsPerSecond: 1 };
    const sections = [{}, { carry: {} }].map((beside) =>
      workloadSection.withDefaults!({ messages: 10 }, { ...input, beside }),
    );
    expect(sections).toEqual([{ messages: 0 }, { messages: 10 }]);
  });
});
