/** Each property of chat, on histories that keep it and histories that break it. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { Property } from '../../../../src/kernel/properties.ts';
import {
  acknowledgedIsRead,
  amongHonest,
  freshNonces,
  oneMode,
  readAsWritten,
  readOnceInOrder,
  sentIsRead,
} from '../../../../src/protocols/peers/chat/invariants.ts';

type Seen = readonly [node: string, kind: string, data?: ValueMap];

const read = (index: number, number: number, digest = 'd'): Seen => [
  'b',
  'chat-read',
  { index, from: 'a', number, digest },
];
const stored = (number: number): Seen => ['b', 'chat-stored', { from: 'a', number, nonce: '00' }];
const resumed: Seen = ['b', 'chat-resumed', { mode: 'none' }];
const sent: Seen = ['a', 'chat-sent', { number: 2, digest: 'd' }];
const behind: Seen[] = [sent, read(1, 1), ['a', 'chat-acknowledged', { by: 'b', number: 2 }]];

test.each<[string, Property, Seen[]]>([
  ['', readOnceInOrder, [read(1, 1), resumed, read(1, 1), read(2, 2)]],
  ['b read index 1 again, with message 1 of a', readOnceInOrder, [read(1, 1), read(1, 1)]],
  [
    'b read index 1 again, with message 1 of a',
    readOnceInOrder,
    [read(1, 1), ['b', 'chat-confirmed', { index: 1 }], resumed, read(1, 1)],
  ],
  ['b read message 2 of a in place of message 1 of a', readOnceInOrder, [read(1, 1), resumed, read(1, 2)]],
  ['b read message 1 of a where message 2 was due', readOnceInOrder, [read(1, 1), read(2, 1)]],
  ['b read message 2 of a where message 1 was due', readOnceInOrder, [read(1, 2)]],
  ['', readAsWritten, [sent, read(2, 2)]],
  ['message 2 of a in chat c is e at b', readAsWritten, [sent, read(2, 2, 'e')]],
  ['', amongHonest(readAsWritten), [['a', 'chat-started', { honest: false }], sent, read(2, 2), read(2, 2, 'e')]],
  ['message 2 of a', amongHonest(readAsWritten), [['a', 'chat-started'], sent, read(2, 2, 'e')]],
  ['the mode of chat c is none at b', oneMode, [['a', 'chat-joined', { mode: 'rsa' }], resumed]],
  ['nonce 00 is that of message 2', freshNonces, [stored(1), stored(2)]],
  ['no chat message was read', acknowledgedIsRead, []],
  ['', acknowledgedIsRead, [...behind, read(2, 2)]],
  [
    'b has read 1 of 2',
    acknowledgedIsRead,
    [...behind, ['b', 'world-killed'], ['b', 'chat-started'], ['a', 'world-killed']],
  ],
  ['', acknowledgedIsRead, [...behind, ['b', 'chat-started', { vaultLost: true }]]],
  ['', acknowledgedIsRead, [...behind, ['b', 'chat-erased']]],
  ['b has read 1 of 2', sentIsRead, [sent, read(1, 1)]],
  ['', sentIsRead, [sent, read(1, 1), ['a', 'world-killed']]],
])('history %# gives %j', (complaint, property, history) => {
  const state = property.start();
  const watched = [...history, ['', 'world-run-ended'] as Seen].filter(([, kind]) => property.watches.includes(kind));
  const outcomes = watched.map(([node, kind, data], sequence) =>
    property.observe(state, {
      sequence,
      at: 0,
      node,
      role: '',
      honest: data?.['honest'] !== false,
      kind,
      data: { chat: 'c', ...data },
    }),
  );
  const complaints = outcomes.filter(({ holds }) => !holds).map(({ because }) => because!.slice(0, complaint.length));
  expect(complaints).toEqual(complaint === '' ? [] : [complaint]);
});
