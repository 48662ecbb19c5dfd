/** The saves of a handler role. test/contract/records has what disks do with them. */
import { fc } from '@fast-check/vitest';
import { records, role, saveAll, type NodeOf } from 'orrery';
import { expect, test } from 'vitest';
import { ping } from '../../../../examples/ping/ping.ts';
import { withoutSave, withSave, type PendingSaves } from '../../../../src/authoring/actors/handlers/pending-saves.ts';
import { admitSave } from '../../../../src/kernel/storage/saves.ts';
import { actorHarness } from '../../../../src/testing/actor-harness.ts';

const parts = { protocol: ping, disk: { vote: { term: 0 }, log: records<string>() } };
type Node = NodeOf<typeof parts>;
const starting = (start: (node: Node) => void) => actorHarness(role('keeper', { ...parts, start }));

test('an empty save waits for the saves before it, and fails with them only', () => {
  const keeper = role('keeper', {
    ...parts,
    on: {
      Pong: ({ n }, node) => node.save({ vote: { term: n }, [`log/${n}`]: 'entry', 'log/0': null }),
      Ping: ({ n }, node) => node.save([]).thenSend(node.from, 'Pong', { n }),
    },
  });
  const node = actorHarness(keeper);
  const hear = (kind: string, n: number) => node.hear('keeper-00', { kind, n });
  expect(hear('Ping', 1).sent).toEqual([]);
  hear('Pong', 2);
  hear('Ping', 3);
  expect(node.saved().sent).toMatchObject([{ message: { n: 1 } }]);
  node.saveFailed('diskFull', 'log/2');
  hear('Ping', 4);
  expect(node.saved().sent).toEqual([]);
  expect(node.saved().sent).toMatchObject([{ message: { n: 4 } }]);
});

test.each<[string, (node: Node) => void]>([
  // @ts-expect-error The disk has no such records.
  ['has no record "logs/1": it has vote, log/KEY', (node) => node.save('logs/1', 'entry')],
  // @ts-expect-error The name alone is no key.
  ['has no record "log"', (node) => node.remove('log')],
  ['has no record "vote/1"', (node) => node.save({ 'vote/1': null })],
  // @ts-expect-error An entry is a text.
  ['"log/1" holds undefined', (node) => node.save('log/1', undefined)],
  // @ts-expect-error Changes are pairs.
  ['a list of [key, value]', (node) => node.save(['log/1', 'entry'])],
  // @ts-expect-error It takes one key.
  ['remove takes one key', (node) => node.remove(['log/1'])],
])('a mistake is named: %s', (words, start) => {
  expect(() => starting(start)).toThrow(words);
});

test.each(['a/b', 'twin'])('records cannot be named %s', (name) => {
  expect(() => role('keeper', { protocol: ping, disk: { [name]: records() } })).toThrow('name them with a word');
});

test("a chart's save of __proto__ fails as a whole", () => {
  expect(
    admitSave(
      saveAll([
        ['a', 1],
        ['__proto__', 1],
      ]),
    ),
  ).toMatchObject({ key: 'a', changes: [], refused: 'reservedKey' });
});

test('a ticket has the lowest free number, and finds its own save', async () => {
  let saving: PendingSaves = {};
  const slots: (number | undefined)[] = [];
  const end = (slot: number): void => {
    const ended = withoutSave(saving, 8, `save-${slot + 1}`, true);
    expect(ended?.save.value).toBe(slots[slot]);
    saving = ended?.saving ?? saving;
    slots[slot] = undefined;
  };
  for (const [value, draw] of (await fc.sample(fc.noBias(fc.nat(5_000)), { numRuns: 1_600 })).entries()) {
    const slot = [...slots, undefined].indexOf(undefined);
    const begun = withSave(saving, 8, { value, commands: [] });
    expect(begun.ticket).toBe(`save-${slot + 1}`);
    saving = begun.saving;
    slots[slot] = value;
    if (draw < slots.length) end(draw);
  }
  for (const slot of slots.keys()) end(slot);
  expect(saving).toEqual({});
});

test('one more save copies few fields, with 10,000 under way', () => {
  const copied = (after: unknown, before: unknown): number =>
    typeof after !== 'object' || after === null || after === before
      ? 0
      : Object.entries(after).reduce((sum, [key, part]) => sum + 1 + copied(part, Object(before)[key]), 0);
  let saving: PendingSaves = {};
  for (let value = 0; value < 10_000; value += 1) ({ saving } = withSave(saving, 8, { value, commands: [] }));
  expect(copied(withSave(saving, 8, { value: 0, commands: [] }).saving, saving)).toBeLessThan(100);
});
