/** The rules, options and properties of sessions. */
import { describe, expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { addressOf } from '../../../../src/protocols/peers/sessions/contacts.ts';
import { sessionInvariants, sessionPhrases } from '../../../../src/protocols/peers/sessions/invariants.ts';
import { fieldsOf } from '../../../../src/protocols/peers/sessions/messages.ts';
import { sessionOptionsOf, sessionsSection } from '../../../../src/protocols/peers/sessions/options.ts';
import {
  expiryOf,
  firstOfLargestGroup,
  isLoopback,
  takeToken,
  withExpiry,
} from '../../../../src/protocols/peers/sessions/rules.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

test('a bucket gives its burst, loses no fraction of a token, and saves up no more than the burst', () => {
  let fullAt = 0;
  const granted = [0, 0, 0, 9, 15, 19, 20, 900, 900, 900].filter((now) => {
    const next = takeToken(fullAt, now, { burst: 2, every: 10 });
    fullAt = next ?? fullAt;
    return next !== undefined;
  });
  expect(granted).toEqual([0, 0, 15, 20, 900, 900]);
});

test('a table drops what has expired, and when full what expires first', () => {
  const table = withExpiry(
    [
      { name: 'a', until: 5 },
      { name: 'b', until: 90 },
      { name: 'c', until: 20 },
    ],
    'd',
    15,
    10,
    2,
  );
  expect(['a', 'b', 'c', 'd'].map((name) => expiryOf(table, name))).toEqual([0, 90, 0, 15]);
});

test('links are grouped by address', () => {
  expect(firstOfLargestGroup(['a', 'b#1', 'c#2', 'b#3'], addressOf)).toBe('b#1');
  expect(['127.0.0.1', '::1', '127.example', '192.0.2.1'].map(isLoopback)).toEqual([true, true, false, false]);
});

test('the vault gets only the cryptographic fields of a message', () => {
  const ephemeral = new Uint8Array(32);
  expect(fieldsOf({ kind: 'XxHello', session: 's', version: '1.0', ephemeral })).toEqual({ ephemeral });
});

const optionsOf = (words: object) =>
  sessionOptionsOf({ sessions: decodeSection(sessionsSection, words, { peer: 2 }, new BlobStore(sha256Node)) });

describe('options', () => {
  test('are safe by default', () => {
    expect(optionsOf({})).toMatchObject({
      handshake: 'hardened',
      pinned: true,
      strangers: 'ask',
      limits: { connections: 100 },
    });
  });

  test.each([
    [{ outsiders: 3 }, /only 2 peers/u],
    [{ dials: [{ from: 'peer-00', to: 'peer-02' }] }, /cannot dial peer-02/u],
    [{ outsiders: 1, dials: [{ from: 'peer-00', to: 'peer-01' }] }, /cannot dial peer-01/u],
    [{ contacts: ['a', 'b'].map((name) => ({ name, key: 'ab'.repeat(32) })) }, /two contacts have the key/u],
    [{ contacts: [{ name: 'a', key: 'ab' }] }, /64 hexadecimal digits/u],
    [{ probeEvery: '0s' }, /from 1us to 24h/u],
  ])('refuse %j', (words, message) => expect(() => optionsOf(words)).toThrow(message));
});

type Seen = [node: string, kind: string, data?: ValueMap, honest?: boolean];
const started = (node: string): Seen => [node, 'peer-started', { key: `key of ${node}`, outsider: false }];
const load = (connections: number): Seen => ['a', 'peer-load', { connections, caps: { connections: 2 } }];
const ban = (what: string, name: string): Seen => ['a', 'ban-imposed', { what, name, reason: 'test' }];
const probe = (number: number): Seen => ['a', 'probe-received', { peer: 'b', session: 's', number }];
const answers: Seen[] = [
  ['a', 'probe-answered', { peer: 'b' }],
  ['b', 'probe-answered', { peer: 'a' }],
];
const survivors: Seen[] = [started('a'), started('b'), started('c'), ['c', 'world-killed']];
const ended: Seen = ['', 'world-run-ended'];

test.each<[string, boolean, Seen[]]>([
  ['its caps', true, [load(2)]],
  ['its caps', false, [load(3)]],
  ['is banned', true, [['b', 'peer-started', { key: 'k', outsider: false }, false], ban('key', 'k')]],
  ['is banned', false, [started('b'), ban('key', 'key of b')]],
  ['is banned', false, [started('b'), ban('address', 'b')]],
  ['in order', true, [probe(1), probe(4)]],
  ['in order', false, [probe(1), probe(1)]],
  ['reach each other', true, [...survivors, ...answers, ...answers, ended]],
  ['reach each other', false, [...survivors, ...answers, answers[1]!, answers[1]!, ended]],
  ['reach each other', false, [ended]],
  ['a key was banned', true, [ban('key', 'k')]],
  ['an address was banned', true, [ban('address', 'b')]],
])('"… %s" holds: %s', (words, holds, seen) => {
  const property = [...sessionInvariants, ...sessionPhrases].find(({ name }) => name.endsWith(words))!;
  const state = property.start();
  expect(seen.map((one, index) => property.observe(state, observed(index, ...one))).at(-1)).toMatchObject({
    applies: true,
    holds,
  });
});
