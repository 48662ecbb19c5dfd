/** Sealed messages and operations at the host, through the actor harness. */
import { protocol, role, Schema } from 'orrery';
import { expect, test } from 'vitest';
import { defineRole } from '../../src/authoring/actors/define.ts';
import type { Message } from '../../src/kernel/contract.ts';
import type { SealedMessage } from '../../src/kernel/vault.ts';
import { actorHarness } from '../../src/testing/actor-harness.ts';
import { attached, counting, lease, listener, planted, speaker, whispers } from '../support/actors/whispers.ts';
import { lowerLimit } from '../support/lower-limit.ts';

function whispered(hearing = listener) {
  const [from, to] = [actorHarness(speaker).fire('speak'), actorHarness(hearing)];
  const sealed = from.wire[0]!.message as SealedMessage;
  const blob = from.blobs.get(sealed.blobs![0]!);
  to.blobs.put(blob);
  return { from, to, sealed, blob };
}

test('kind, private content and blobs travel encrypted, and the content is gone after its step', () => {
  const { from, to, sealed, blob } = whispered();
  const wire = Buffer.concat([sealed.body, blob]);
  for (const plain of ['Whisper', planted.text, attached.slice(0, 15)]) expect(wire.indexOf(plain)).toBe(-1);
  expect(to.hear(from.self, sealed).observed).toMatchObject([{ data: { intact: true } }]);
  expect(to.secrets.map(({ handle }) => handle).filter((handle) => handle.startsWith('private/'))).toEqual([
    'private/last',
  ]);
});

test.each<[string, (given: ReturnType<typeof whispered>) => Message]>([
  ['notSealed', ({ from }) => from.sent[0]!.message],
  ['unknownSession', ({ sealed }) => ({ ...sealed, session: 't' })],
  ['notAuthentic', ({ sealed }) => ({ ...sealed, body: sealed.body.slice(0, -1) })],
  ['missingBlob', ({ sealed }) => ({ ...sealed, blobs: [] })],
  ['badBlob', ({ sealed, to }) => ({ ...sealed, blobs: [to.blobs.put(attached)] })],
  ['schema', ({ sealed }) => ({ ...sealed, body: 'text' })],
  ['schema', ({ sealed }) => ({ ...sealed, session: 's'.repeat(129) })],
])('a frame is refused as %s, and the next one is read', (reason, change) => {
  const given = whispered();
  const { from, to, sealed } = given;
  expect(to.hear(from.self, change(given)).observed).toEqual([]);
  expect(to.refusals).toEqual([expect.stringContaining(`: ${reason}`)]);
  expect(to.hear(from.self, sealed).observed).toHaveLength(1);
});

test.each([
  ['schema', { accepts: () => false }],
  ['tooLarge', { largestBlob: () => 100 }],
  ['unknownKind', { kind: 'Other' }],
])('an authentic message is still checked: %s', (reason, change) => {
  const protocols = [{ ...whispers, messages: [{ ...whispers.messages[0]!, ...change }] }];
  const { from, to, sealed } = whispered(defineRole({ ...listener, protocols }));
  expect(to.hear(from.self, sealed).refusals).toEqual([`Sealed from speaker-00: ${reason}`]);
});

test('a sealed message may nearly fill a frame, and one past the limit spends no nonce', () => {
  lowerLimit('messageBytesMax', 65_536);
  const long = role('long', {
    protocol: protocol('long', { messages: { Long: { lines: Schema.Array(Schema.String) } }, sealed: ['Long'] }),
    acts: [lease],
    ciphers: [counting],
    start: (node) => node.vault(0, lease.call({ peer: node.self })),
    on: {
      operation({ name }, node) {
        if (name === 'clear') node.send(node.self, 'Long', { lines: [] });
        else {
          node.sendSealed(node.self, 's', 'Long', {
            lines: Array.from({ length: Number(name) }, () => 'x'.repeat(1_000)),
          });
        }
      },
      Long: ({ lines }, node) => node.answer('1', [node.session!, lines.length]),
    },
  });
  const actor = actorHarness(long).operate('64');
  const { secrets, outcomes } = actor.hear(actor.self, actor.wire[0]!.message);
  expect(outcomes).toEqual([{ result: ['s', 64] }]);
  expect([actor.operate('65').refusals, actor.secrets]).toEqual([['Long to long-00: tooLarge'], secrets]);
  expect(() => actor.operate('clear')).toThrow('sent a Long in the clear');
});

test('an operation shows private fields to its owner only, and never a key', () => {
  const actor = actorHarness(speaker).fire('speak');
  const { secrets } = actor;
  actor.operate('echo', { text: 'hi', other: { private: 'key' } }, ['text']);
  expect(actor.commands).toMatchObject([{ type: 'answer', result: { text: { private: 'private/operation/1/text' } } }]);
  expect(actor.operate('other', { text: 'hi' }, ['text']).operate('ignore').outcomes).toEqual([
    { result: { text: Uint8Array.of(104, 105), other: { private: 'key' } } },
    { declined: 'unknownOperation' },
    undefined,
  ]);
  expect(actor.failVaultWrites().restart().fire('speak').secrets).toEqual(
    secrets.filter(({ handle }) => !handle.startsWith('session/')),
  );
});
