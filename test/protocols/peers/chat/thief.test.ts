/** What the thief of chats reads, and what it is promised not to. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TheftAttempt } from '../../../../src/authoring/protocols/thief.ts';
import type { Value } from '../../../../src/kernel/codec.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { leftoversOf } from '../../../../src/protocols/peers/chat/leftovers.ts';
import type { Mode } from '../../../../src/protocols/peers/chat/modes.ts';
import type { Ratchet } from '../../../../src/protocols/peers/chat/ratchet.ts';
import type { OpenChannel } from '../../../../src/protocols/peers/chat/store.ts';
import { chatThief } from '../../../../src/protocols/peers/chat/thief.ts';
import { Room } from './room.ts';

/** A room in which person 0 is robbed. */
function watched(mode: Mode, size = 2) {
  const room = new Room(size, mode);
  const state = chatThief.start();
  const attempts: TheftAttempt[] = [];
  for (const [who, key] of room.keys.entries()) chatThief.observed(state, `${who}`, 'key-owned', { key });
  const act = room.act.bind(room);
  room.act = (who, call, sender) => {
    const reports = act(who, call, sender);
    for (const [chat, effect] of reports.flatMap((report) =>
      report.effects.map((each) => [report.chat, each] as const),
    )) {
      if (effect[0] === 'send') {
        attempts.push(...chatThief.heard(state, primitivesNode, `${who}`, `${effect[1]}`, effect[2]));
      }
      if (effect[0] !== 'observe') continue;
      const { from, by } = effect[2] as Record<string, number>;
      chatThief.observed(state, `${who}`, effect[1], { ...effect[2], chat, from: `${from}`, by: `${by}` });
    }
    return reports;
  };
  room.start().settle();
  let texts = 0;
  const write = (who: number) => room.send(who, `text ${texts++}`);
  function say(...authors: number[]): void {
    for (const who of authors) {
      write(who);
      room.flow().read(0);
      room.read(0);
    }
  }
  function steal(...values: Value[]): void {
    const entries = Object.fromEntries(room.vaults[0]!.entries().map(({ handle, value }) => [handle, value]));
    attempts.push(...chatThief.steal(state, primitivesNode, { victim: '0', entries, values }));
  }
  return {
    room,
    write,
    say,
    steal,
    told: () => attempts.map(({ period, read }) => (read ? period.toUpperCase() : period)).join(' '),
  };
}

test.each([
  ['ratchet', 'earlier earlier LATER LATER healed healed'],
  ['symmetric', 'EARLIER EARLIER LATER LATER HEALED HEALED'],
  ['rsa', 'EARLIER earlier later LATER healed HEALED'],
  ['none', 'EARLIER EARLIER LATER LATER HEALED HEALED'],
] as const)('in mode %s the thief reads the messages in capitals: %s', (mode, expected) => {
  const { say, steal, told } = watched(mode);
  say(1, 0);
  steal();
  say(0, 1, 0, 1);
  expect(told()).toBe(expected);
});

test('a message that is unread, or on its way to the victim, is lost', () => {
  const { room, write, steal, told } = watched('ratchet');
  write(1);
  room.flow();
  write(1);
  steal();
  expect(told()).toBe('UNDERWAY UNDERWAY');
});

test('an old chain key or text is found wherever it is kept', () => {
  const { room, say, steal, told } = watched('ratchet');
  say(1, 0);
  const { sending } = (room.vaults[0]!.get(`chat/${room.chat}/with/1`) as OpenChannel).keys.cipher as Ratchet;
  say(0, 0, 1, 0);
  steal({ cache: [sending!.chainKey], preview: 'text 0' });
  expect(told()).toBe('EARLIER earlier EARLIER EARLIER earlier earlier');
});

test('no key is searched for an envelope that has a ratchet key and no index', () => {
  const { room, say } = watched('ratchet');
  say(1, 0);
  const entries = Object.fromEntries(room.vaults[0]!.entries().map(({ handle, value }) => [handle, value]));
  const mac = (): never => {
    throw new Error('the search began');
  };
  const leftovers = leftoversOf({ ...primitivesNode, mac }, { victim: '0', entries, values: [] });
  const open = (header: object): boolean => {
    const envelope = { ...header, nonce: new Uint8Array(12), sealed: [new Uint8Array(16)] };
    return leftovers.open({ kind: 'ChatText', chat: room.chat, number: 1, acknowledged: 0, envelope }, room.keys[1]!);
  };
  const key = new Uint8Array(32);
  expect(open({ key })).toBe(false);
  expect(() => open({ key, index: 0 })).toThrow('the search began');
});

test('the ratchet keeps both promises in a group, in any order of writing and delivery', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.boolean(), fc.nat()), { minLength: 30, maxLength: 50 }),
      fc.nat(20),
      (steps, theftAt) => {
        const { room, write, say, steal, told } = watched('ratchet', 3);
        say(0, 1);
        for (const [index, [writes, pick]] of steps.entries()) {
          if (index === theftAt) steal();
          if (writes) write(pick % 3);
          else for (const letter of room.queue.splice(pick % (room.queue.length + 1), 4)) room.deliver(letter);
        }
        room.settle();
        say(0, 1, 0, 1);
        expect(told()).toMatch(/^earlier.*healed$/u);
        expect(told()).not.toMatch(/EARLIER|HEALED/u);
      },
    ),
    { numRuns: 5 },
  );
});
