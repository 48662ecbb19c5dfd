/** Chat as its owner uses it, between whole peers with real cryptography. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { chatReceive, type ChatView } from '../../../src/actors/peers/chat-operations.ts';
import { peer } from '../../../src/actors/peers/peer.ts';
import { encode, type Value, type ValueMap } from '../../../src/kernel/codec.ts';
import { actorHarness, type ActorHarness } from '../../../src/testing/actor-harness.ts';

const holds = (value: unknown, text: string): boolean => Buffer.from(encode(value as Value)).includes(text);
const all = (node: ActorHarness): unknown => [node.secrets, node.snapshot, node.stored];

function chatting(mode = 'ratchet') {
  const set = { sessions: { mode }, chat: { giveUpAfter: '20s', linger: '5s' } };
  const nodes = ['peer-00', 'peer-01'].map((self) => actorHarness(peer, { self, nodes: { peer: 2 }, sections: set }));
  const [alice, bob] = nodes as [ActorHarness, ActorHarness];
  const seen: unknown[] = [];
  const observed: unknown[] = [];

  /** Delivers what a node has just sent, and all that follows. */
  function flow(first: ActorHarness): void {
    const sentBy = (from: ActorHarness) => {
      seen.push(from.commands, from.snapshot, from.wire);
      observed.push(from.observed);
      return from.wire.map(({ message }) => ({ from, message }));
    };
    const queue = sentBy(first);
    for (const { from, message } of queue) {
      queue.push(...sentBy((from === alice ? bob : alice).hear(from.self, message)));
    }
  }

  function ask(node: ActorHarness, name: string, input: ValueMap = {}): ValueMap {
    flow(node.operate(name, input, ['text']));
    const outcome = node.outcomes.at(-1)!;
    return 'result' in outcome ? (outcome.result as ValueMap) : outcome;
  }

  function receive(node: ActorHarness) {
    const { chats, messages } = ask(node, 'chat.receive') as { chats: ChatView[]; messages: { text: Uint8Array }[] };
    return {
      chats,
      messages: messages.map((message) => ({ ...message, text: new TextDecoder().decode(message.text) })),
    };
  }

  return {
    alice,
    bob,
    seen,
    observed,
    flow,
    ask,
    receive,
    chat: ask(alice, 'chat.start', { peers: [bob.self] })['chat'] as string,
  };
}

test.each(['ratchet', 'none'])(
  'in mode %s a text passes both actors unseen, and closing clears vault, snapshot and records',
  (mode) => {
    const { alice, bob, chat, seen, observed, ask, receive } = chatting(mode);
    const text = 'whisper '.repeat(512);
    expect(ask(alice, 'chat.send', { chat, text })).toEqual({ number: 1 });
    const result = receive(bob);
    const members = [{ peer: alice.self, fingerprint: ask(alice, 'peers.list')['fingerprint'], state: 'joined' }];
    expect(result).toMatchObject({
      chats: [{ chat, mode, members }],
      messages: [{ index: 1, from: alice.self, text }],
    });
    expect(Schema.is(chatReceive.result)(result)).toBe(true);
    expect([holds(bob.snapshot, chat), holds(bob.secrets, 'whisper')]).toEqual([true, true]);
    expect(ask(alice, 'chat.close', { chat })).toEqual({ undelivered: 0 });
    for (const trace of [chat, 'whisper']) expect(holds([all(alice), all(bob), observed], trace)).toBe(false);
    expect(holds(seen, 'whisper')).toBe(false);
  },
);

test('bad operations and a full disk are declined, and leave no text', () => {
  const { alice, bob, chat, ask } = chatting();
  expect(
    [
      ask(alice, 'chat.start', { peers: ['carol'] }),
      ask(alice, 'chat.start', { peers: [bob.self, bob.self] }),
      ask(alice, 'chat.start', { peers: Array.from({ length: 50 }, () => bob.self) }),
      ask(alice, 'chat.send', { chat: '0'.repeat(16), text: 'whisper' }),
      ask(alice, 'chat.send', { chat, text: 'whisper'.repeat(600) }),
      ask(alice.failVaultWrites(), 'chat.send', { chat, text: 'whisper' }),
    ].map(({ declined }) => declined),
  ).toEqual(['unknownPeer', 'badMembers', 'badInput', 'unknownChat', 'textTooLong', 'diskFull']);
  expect(holds(all(alice), 'whisper')).toBe(false);
  expect(ask(alice.failVaultWrites(null), 'chat.send', { chat, text: '' })).toEqual({ number: 1 });
});

test('what could not be stored is not acknowledged, and comes again', () => {
  const { alice, bob, chat, ask, flow, receive } = chatting();
  bob.failVaultWrites();
  ask(alice, 'chat.send', { chat, text: 'again' });
  expect(receive(alice).chats).toMatchObject([{ unsent: 1 }]);
  bob.failVaultWrites(null);
  flow(alice.restart());
  expect([receive(alice).chats, receive(bob).messages]).toMatchObject([[{ unsent: 0 }], [{ text: 'again' }]]);
});

test('unread words of a closed chat expire', () => {
  const { alice, bob, chat, ask } = chatting();
  ask(alice, 'chat.send', { chat, text: 'whisper' });
  ask(alice, 'chat.close', { chat });
  expect(holds(all(bob.pass(4_999)), 'whisper')).toBe(true);
  expect(['whisper', chat].filter((trace) => holds(all(bob.pass(1)), trace))).toEqual([]);
});

test('retransmission backs off, and a silent member is shown as lost', () => {
  const { alice, chat, receive } = chatting();
  alice.operate('chat.send', { chat, text: 'anyone?' }, ['text']);
  const seconds = Array.from({ length: 23 }, (_, index) => index + 1);
  expect(seconds.filter(() => alice.pass(1_000).sent.some(({ message }) => message.kind === 'ChatText'))).toEqual([
    1, 3, 7, 15,
  ]);
  expect(receive(alice).chats).toMatchObject([
    { state: 'closed', sent: 1, members: [{ state: 'lost', acknowledged: 0 }] },
  ]);
});
