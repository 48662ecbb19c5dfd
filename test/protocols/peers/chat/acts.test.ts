/** Chats between vaults: modes, delivery, limits, bad input, closing and theft. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encode, type Value } from '../../../../src/kernel/codec.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { expire, readChats, retry, startChat } from '../../../../src/protocols/peers/chat/acts.ts';
import {
  earlyMax,
  textBytesMax,
  windowSize,
  type ChatMessage,
  type ChatText,
} from '../../../../src/protocols/peers/chat/messages.ts';
import { sealText } from '../../../../src/protocols/peers/chat/modes.ts';
import { ChatStore, format, formatHandle, type OpenChannel } from '../../../../src/protocols/peers/chat/store.ts';
import { readWithStolen } from '../../../../src/protocols/peers/chat/theft.ts';
import { chatModes } from '../../../../src/protocols/peers/sessions/contacts.ts';
import { Room, type Letter } from './room.ts';

const holds = (value: Value, text: string): boolean => Buffer.from(encode(value)).includes(text);
const statesAt = (room: Room, who: number) => room.look(who)?.members.map(({ state }) => state);
const without = (who: number) => (letter: Letter) => (letter.to === who ? undefined : letter);
const zeros = (length: number): Uint8Array => new Uint8Array(length);

function editing<Kind extends ChatMessage['kind']>(
  kind: Kind,
  change: (message: Extract<ChatMessage, { kind: Kind }>) => object,
) {
  return (letter: Letter): Letter =>
    letter.message.kind === kind
      ? { ...letter, message: { ...letter.message, ...change(letter.message as never) } }
      : letter;
}

describe.each(chatModes)('mode %s', (mode) => {
  test('both ends see the mode and the texts, no actor sees a text, and closing leaves nothing', () => {
    const room = new Room(2, mode).start();
    const long = 'whisper '.repeat(textBytesMax / 8);
    room.send(0, 'an early whisper');
    for (const text of [long, '']) room.flow().send(1, text);
    room.flow();
    expect([0, 1].map((who) => room.look(who)!.summary)).toMatchObject([
      { mode, unsent: 0 },
      { mode, unsent: 0 },
    ]);
    expect([room.read(0), room.read(1), room.read(0)]).toEqual([[long, ''], ['an early whisper'], []]);
    expect(holds(room.answers, 'whisper')).toBe(false);
    expect(holds(room.heard, 'whisper')).toBe(mode === 'none');
    expect(room.vaults.map((vault) => holds(vault.entries(), 'whisper'))).toEqual([false, true]);
    room.close(0);
    room.flow();
    for (const who of [0, 1]) {
      expect(room.traces(who)).toEqual([]);
      for (const text of ['whisper', room.chat, room.keys[1 - who]!]) {
        expect(holds(room.vaults[who]!.entries(), text)).toBe(false);
      }
    }
    expect(room.refusals).toEqual([]);
  });

  test('a restored backup repeats no nonce, and gets no acknowledgement for what was not stored', () => {
    const room = new Room(2, mode).start().flow();
    const backup = room.vaults[0]!.entries();
    room.send(0, 'first');
    room.flow().vaults[0]!.load(backup);
    room.send(0, 'another first');
    expect(room.flow().look(0)!.members).toMatchObject([{ state: 'lost', acknowledged: 0 }]);
    expect(new Set(room.seals.map(([, nonce]) => nonce)).size).toBe(room.seals.length);
  });
});

const stepKinds = [
  'send',
  'deliver',
  'deliver',
  'deliver',
  'deliver',
  'drop',
  'replay',
  'restart',
  'timers',
  'full',
  'read',
] as const;
const storms = fc.array(fc.tuple(fc.constantFrom(...stepKinds), fc.nat(2), fc.nat(1_000)), {
  minLength: 80,
  maxLength: 160,
});

function endure(room: Room, steps: readonly (readonly [(typeof stepKinds)[number], number, number])[]) {
  const [sent, read] = [room.keys.map((): string[] => []), room.keys.map((): string[] => [])];
  for (const [step, who, pick] of steps) {
    room.isDiskFull = step === 'full';
    const [letter] = ['deliver', 'drop', 'full'].includes(step) ? room.queue.splice(pick % room.queue.length, 1) : [];
    if (letter !== undefined && step !== 'drop') room.deliver(letter);
    if (step === 'send' && room.send(who, `${who}: ${pick}`)) sent[who]!.push(`${who}: ${pick}`);
    if (step === 'replay') room.deliver(room.heard[pick % room.heard.length]!);
    if (step === 'restart') room.restart(who);
    if (step === 'timers') room.fireTimers(who);
    if (step === 'read') read[who]!.push(...room.read(who, read[who]!.length));
  }
  room.isDiskFull = false;
  room.settle();
  return { sent, read };
}

describe('delivery', () => {
  test('through loss, reordering, replays, restarts and full disks, all is read once and in order, each under its own key', async () => {
    await fc.assert(
      fc.property(storms, fc.constantFrom('ratchet', 'none'), (steps, mode) => {
        const room = new Room(3, mode).start();
        const { sent, read } = endure(room, steps);
        for (const [who, texts] of read.entries()) {
          texts.push(...room.read(who, texts.length));
          expect(sent.map((_, author) => texts.filter((text) => text.startsWith(`${author}`)))).toEqual(
            sent.with(who, []),
          );
          expect(room.waits[who]!.size).toBe(0);
        }
        expect(new Set(room.seals.map(([key]) => key)).size).toBe(room.seals.length);
      }),
      { numRuns: 15, endOnFailure: true },
    );
  });

  test('a backlog goes out a window at a time, and is read in order when it arrives backwards', () => {
    const room = new Room(2).start().flow();
    const texts = Array.from({ length: 2 * windowSize + 3 }, (_, index) => `${index}`);
    for (const text of texts) room.send(0, text);
    room.queue.reverse();
    expect(room.queue).toHaveLength(windowSize);
    expect(room.flow().read(1)).toEqual(texts);
  });

  test('a message that was shown but not confirmed survives a restart', () => {
    const room = new Room(2).start();
    room.send(0, 'one');
    room.flow().read(1);
    room.restart(1);
    expect([room.read(1, 2), room.read(1, 0), room.read(1, 1), room.read(1, 0)]).toEqual([[], ['one'], [], []]);
    room.act(1, readChats.call({ after: 1 }));
    expect(room.refusals).toEqual(['unknownIndex', 'afterNeedsChat']);
  });

  test('a receiver that has forgotten what it acknowledged is shown as lost', () => {
    const room = new Room(2).start().flow();
    const backup = room.vaults[1]!.entries();
    room.send(0, 'one');
    room.flow().vaults[1]!.load(backup);
    room.send(0, 'two');
    expect([statesAt(room.flow(), 0), statesAt(room, 1), room.read(1)]).toEqual([['lost'], ['lost'], []]);
  });
});

test('chats of a later format are refused and left as they are', () => {
  const room = new Room(2).start().flow();
  const vault = room.vaults[0]!;
  expect(vault.get(formatHandle)).toBe(format);
  const later = vault
    .entries('disk')
    .map((entry) => (entry.handle === formatHandle ? { ...entry, value: format + 1 } : entry));
  vault.load(later);
  room.restart(0);
  room.send(1, 'hello');
  room.flow().start().read(0);
  room.close(0);
  expect([room.refusals, vault.entries()]).toEqual([Array.from({ length: 5 }, () => 'laterFormat'), later]);
});

describe('limits', () => {
  test('a chat stores only so many messages ahead of gaps, and loses none', () => {
    const room = new Room(6, 'none').start().settle();
    for (let count = 0; count < 5 * windowSize; count += 1) room.send(1 + (count % 5), 'text');
    room.flow((letter) => ((letter.message as ChatText).number === 1 ? undefined : letter));
    expect(room.traces(0).filter((handle) => handle.startsWith('private/'))).toHaveLength(earlyMax);
    expect(room.settle().read(0)).toHaveLength(5 * windowSize);
  });

  test('a sender cannot make a receiver keep more skipped keys than a window has messages', () => {
    const room = new Room(2).start().flow();
    const { envelope } = room.vaults[0]!.transact((vault) => {
      let { keys } = new ChatStore(vault, room.chat).channel(1) as OpenChannel;
      for (let count = 0; count < windowSize; count += 1) ({ keys } = sealText(vault, keys, 1, zeros(1)));
      return sealText(vault, keys, 1, zeros(1));
    });
    room.deliver({
      from: 0,
      to: 1,
      message: { kind: 'ChatText', chat: room.chat, number: 1, acknowledged: 0, envelope },
    });
    expect(room.refusals).toEqual(['beyondWindow']);
  });

  test('invitations that never open leave the owner room for a chat', () => {
    const room = new Room(5, 'ratchet', { chatsMax: 4 });
    for (const from of [1, 2, 3, 4]) {
      room.act(
        from,
        startChat.call({ mode: 'ratchet', members: [from, 0].map((who) => ({ key: room.keys[who]!, address: null })) }),
      );
      room.deliver({ ...room.queue.pop()!, to: 0 });
    }
    expect([room.start().look(0)?.summary?.founded, room.refusals]).toEqual([true, ['tooManyChats']]);
  });

  test('a full inbox holds the sender back, and loses nothing', () => {
    const room = new Room(2, 'ratchet', { unreadMax: 2, unsentMax: 2 }).start();
    const accepted = ['x'.repeat(textBytesMax + 1), 'a', 'b', 'c', 'd', 'e'].map((text) => room.flow().send(0, text));
    expect(accepted).toEqual([false, true, true, true, true, false]);
    expect(room.refusals).toEqual(['textTooLong', 'tooManyUnread', 'tooManyUnread', 'tooManyUnsent']);
    expect([room.read(1), room.read(1), room.settle().read(1)]).toEqual([['a', 'b'], [], ['c', 'd']]);
  });

  test("a node has so many chats, and one peer's invitations fill a quarter", () => {
    const room = new Room(2);
    for (let count = 0; count < 9; count += 1) room.start().flow();
    expect([0, 1].map((who) => room.act(who, readChats.call({})).length)).toEqual([8, 2]);
    expect(new Set(room.refusals)).toEqual(new Set(['tooManyChats']));
  });
});

describe('bad input', () => {
  test('no message of a member, at any moment, breaks the chat of the others', async () => {
    const steps = fc.array(fc.tuple(fc.nat(3), fc.nat(1), fc.nat(1_000), fc.nat(3)), { minLength: 20, maxLength: 40 });
    await fc.assert(
      fc.property(steps, fc.constantFrom('ratchet', 'symmetric', 'none'), (moves, mode) => {
        const room = new Room(3, mode).start();
        room.send(0, 'from the founder');
        const { chat } = room;
        const notices = (member: number): ChatMessage[] => [
          { kind: 'ChatAskMember', chat, member },
          { kind: 'ChatMemberGone', chat, member, reason: 'lost' },
          { kind: 'ChatGone', chat, reason: 'notJoined' },
          { kind: 'ChatClose', chat },
        ];
        for (const [delivered, to, pick, number] of moves) {
          for (const letter of room.queue.splice(0, delivered)) room.deliver(letter);
          const letters = [...room.heard, ...notices(number).map((message) => ({ message }))];
          const { message, ...rest } = letters[pick % letters.length]!;
          room.deliver({ ...rest, from: 2, to, message: 'number' in message ? { ...message, number } : message });
        }
        room.settle().send(1, 'from a member');
        const countFrom = (who: number, author: number): number =>
          room.look(who)!.messages.filter(({ from }) => from === author).length;
        expect([room.flow().read(0).at(-1), countFrom(0, 1), countFrom(1, 0)]).toEqual(['from a member', 1, 1]);
      }),
      { numRuns: 15, endOnFailure: true },
    );
  });

  test("a member that is invited first cannot take the chat's id for one of its own", () => {
    const room = new Room(3).start();
    room.deliver(
      editing('ChatInvite', ({ members }) => ({ members: members.slice(1) }))({ ...room.queue[1]!, from: 1 }),
    );
    expect([statesAt(room.settle(), 2), room.refusals]).toEqual([['joined', 'joined'], ['badMembers']]);
  });

  test('an invitation to a weaker mode is refused, and all members learn it; one to the ratchet is accepted', () => {
    const [weak, strong] = [new Room(3, 'symmetric'), new Room(2, 'none')];
    weak.modes[2] = 'ratchet';
    strong.modes[0] = 'ratchet';
    weak.start().settle();
    expect([0, 1, 2].map((who) => statesAt(weak, who))).toEqual([
      ['joined', 'refused'],
      ['joined', 'refused'],
      undefined,
    ]);
    expect(strong.start().flow().look(1)!.summary!.mode).toBe('ratchet');
  });

  const prekeysWith = (change: object) =>
    editing('ChatPrekeys', ({ prekeys }) => ({ prekeys: { ...prekeys, ...change } }));
  const [strangeKey, stranger] = [primitivesNode.publicKey(zeros(32)), { key: 'f'.repeat(64), address: null }];

  test.each([
    ['another mode', editing('ChatInvite', () => ({ mode: 'ratchet' })), 'badKey'],
    ['an added member', editing('ChatInvite', ({ members }) => ({ members: [...members, stranger] })), 'badOpening'],
    ['a member twice', editing('ChatInvite', ({ members }) => ({ members: [...members, members[0]] })), 'badMembers'],
    ['another founder', editing('ChatInvite', ({ members }) => ({ members: members.toReversed() })), 'badMembers'],
    ['another signed prekey', prekeysWith({ signed: strangeKey }), 'badPrekeys'],
    ['another one-time prekey', prekeysWith({ oneTime: strangeKey }), 'badOpening'],
    ['a prekey of low order', prekeysWith({ oneTime: zeros(32) }), 'badPrekeys'],
    ['an invalid RSA key', editing('ChatPrekeys', () => ({ rsaKey: zeros(256) })), 'badKey'],
    ['an ephemeral key of low order', editing('ChatOpen', () => ({ ephemeral: zeros(32) })), 'badKey'],
    ['a forged confirmation', editing('ChatAck', () => ({ receipt: zeros(32) })), undefined],
  ])('no text leaves after %s', (_, edit, reason) => {
    const room = new Room(2, 'rsa').start();
    room.send(0, 'secret');
    expect(room.flow(edit).refusals[0]).toBe(reason);
    expect(room.heard.map(({ message }) => message.kind)).not.toContain('ChatText');
  });

  test('a downgrade on the way opens no chat, even at a node that allows the weaker mode', () => {
    const room = new Room(2, 'none');
    room.modes[0] = 'symmetric';
    room.start().flow(editing('ChatInvite', () => ({ mode: 'none' })));
    expect([room.refusals, room.look(1)]).toEqual([['badOpening'], undefined]);
  });

  test.each(['ratchet', 'symmetric', 'rsa'] as const)(
    '%s refuses forged, reflected and plain texts, and goes on',
    (mode) => {
      const room = new Room(3, mode).start(2).flow();
      room.send(0, 'true');
      const letter = room.queue[0]!;
      const message = letter.message as ChatText;
      const plain = { kind: 'ChatPlainText', nonce: zeros(12) };
      for (const change of [
        { number: 2 },
        { envelope: { nonce: zeros(12), sealed: [zeros(20)] } },
        { number: 99 },
        plain,
      ]) {
        room.deliver({ ...letter, message: { ...message, ...change } as ChatMessage, content: zeros(4) });
      }
      room.deliver({ from: 1, to: 0, message });
      room.deliver({ from: 1, to: 0, message: { kind: 'ChatMemberGone', chat: room.chat, member: 1, reason: 'left' } });
      room.deliver({ from: 2, to: 1, message: { kind: 'ChatClose', chat: room.chat } });
      expect(room.refusals).toEqual(['badText', 'badText', 'beyondWindow', 'wrongMode', 'badText', 'badMembers']);
      expect(room.flow().read(1)).toEqual(['true']);
    },
  );
});

describe('closing', () => {
  test("the founder's notice ends a member's farewell to all others", () => {
    const room = new Room(3).start().settle();
    for (const who of [0, 1]) room.close(who);
    expect(room.flow(without(2)).traces(1)).toEqual([]);
  });

  test('a group outlives a member, even one that leaves before another has joined', () => {
    const room = new Room(3).start().flow(without(2));
    room.close(1);
    room.settle().send(2, 'still here');
    expect([room.flow().read(0), statesAt(room, 2), room.traces(1)]).toEqual([['still here'], ['joined', 'left'], []]);
  });

  test.each(['read', 'expired'])('last words outlive the keys until they are %s', (end) => {
    const room = new Room(2).start().flow();
    room.send(0, 'bye');
    room.close(0);
    room.flow().restart(1);
    expect([room.send(1, 'wait'), holds(room.vaults[1]!.entries(), 'rootKey'), room.read(1)]).toEqual([
      false,
      false,
      ['bye'],
    ]);
    room.act(1, (end === 'read' ? readChats : expire).call({ chat: room.chat }));
    expect(room.traces(1)).toEqual([]);
  });

  test('a silent member is given up, and so is a farewell', () => {
    const room = new Room(3).start().flow();
    room.act(0, retry.call({ chat: room.chat, due: [], silent: [2] }));
    expect([statesAt(room.flow(), 0), statesAt(room, 1)]).toEqual([
      ['joined', 'lost'],
      ['joined', 'left'],
    ]);
    room.close(0);
    expect(room.traces(0)).toEqual([`chat-farewells/${room.chat}`]);
    room.act(0, retry.call({ chat: room.chat, due: [], silent: [1] }));
    expect(room.traces(0)).toEqual([]);
  });

  test('whenever the founder closes, no storm or replay keeps or revives the chat', async () => {
    await fc.assert(
      fc.property(storms, fc.nat(16), (steps, delivered) => {
        const room = new Room(3).start();
        for (let count = 0; count < delivered && room.queue.length > 0; count += 1) room.deliver(room.queue.shift()!);
        room.close(0);
        endure(room, steps);
        for (const who of [0, 1, 2, 0, 1, 2]) room.read(who);
        expect([0, 1, 2].flatMap((who) => [...room.traces(who), ...room.waits[who]!])).toEqual([]);
      }),
      { numRuns: 15, endOnFailure: true },
    );
  });
});

test.each([
  ['ratchet', ['0 says 2', '1 says 2']],
  ['symmetric', ['0 says 0', '0 says 1', '0 says 2', '0 says 3', '1 says 1', '1 says 2', '1 says 3']],
] as const)('a thief of the keys of %s before the second round trip reads %j', (mode, expected) => {
  const room = new Room(2, mode).start();
  const say = (...texts: string[]) => texts.map((text) => room.flow().send(Number(text[0]), text));
  say('0 says 0', '1 says 1', '0 says 1');
  const stolen = new Map(
    room
      .flow()
      .vaults[0]!.entries()
      .map(({ handle, value }) => [handle, value]),
  );
  say('0 says 2', '1 says 2', '0 says 3', '1 says 3');
  const heard = room.heard.map(({ from, to, message }) => ({ from: `${from}`, to: `${to}`, message }));
  expect(
    readWithStolen(primitivesNode, '0', stolen, heard)
      .map(({ text }) => new TextDecoder().decode(text))
      .sort(),
  ).toEqual(expected);
});
