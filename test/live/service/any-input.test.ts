/** No input ends a live node: it is declined, or the role can send, keep, save, observe and answer it. */
import { defineAct, Private, privateHandle, protocol, records, role, Schema } from 'orrery';
import { ControlClient } from 'orrery/client';
import { freeAddresses, startNode } from 'orrery/live';
import { expect, it } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { countLives } from '../../../src/live/node/storage/journals.ts';
import { payloads } from '../../support/actors/large-roles.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const entry = Schema.Struct({ call: Schema.String, value: Schema.Unknown });
const operations = { put: { about: 'Puts.', changes: true, input: Schema.Struct({ value: Schema.Unknown }) } };

const store = role('store', {
  protocol: protocol('copies', {
    messages: { Append: { entries: Schema.Array(entry) }, Stored: entry.fields },
    observations: { stored: entry.fields },
  }),
  state: { data: new Map<string, unknown>() },
  disk: { log: records<unknown>() },
  operations,
  start: (node, disk) => node.set({ data: new Map(disk.log) }),
  serve: { put: ({ value }, node) => node.send('store-01', 'Append', { entries: [{ call: node.call, value }] }) },
  on: {
    Append({ entries }, node) {
      for (const appended of entries) {
        node.draft.data.set(appended.call, appended);
        node.observe('stored', appended);
        node.save(`log/${appended.call}`, appended).thenSend(node.from, 'Stored', appended);
      }
    },
    Stored: ({ call, value }, node) => node.answer(call, value),
  },
});

const nested = (levels: number): Value => (levels === 0 ? 1 : [nested(levels - 1)]);

it('each put comes back from the disk of a peer, or is declined with its field', async () => {
  const [peers, folder] = [await freeAddresses(['store-00', 'store-01']), temporaryFolder()];
  await using second = await startNode(store, { id: 'store-01', peers, folder });
  await using first = await startNode(store, {
    id: 'store-00',
    peers,
    folder: temporaryFolder(),
    control: '127.0.0.1:0',
  });
  const client = new ControlClient(first.control!.address, { operations, token: first.control!.token });
  const unusual = [nested(limits.inputDepthMax - 1), { $rich: 'Map' }, { private: 'private/key' }, '\0\ufeff'];
  for (const value of [...payloads.map((make) => make()), ...unusual]) {
    expect(JSON.stringify(await client.call('put', { value }))).toBe(JSON.stringify(value));
  }
  for (const value of [nested(limits.inputDepthMax), '\ud800', NaN, JSON.parse('{"__proto__":1}')]) {
    await expect(client.call('put', { value })).rejects.toMatchObject({ field: expect.stringMatching(/^value/u) });
  }
  expect([await first.stop(), await second.stop()]).toMatchObject([{ how: 'stopped' }, { how: 'stopped' }]);

  // Its records are now larger than all its journals may be, which must not end each life at once.
  await using restarted = await startNode(store, { id: 'store-01', peers, folder, journalMax: '64 KiB' });
  for (let value = 0; value < 20; value += 1) expect(await restarted.call('put', { value })).toBe(value);
  expect(countLives(folder)).toBe(2);
});

const hide = defineAct('test/hide', (_: Record<string, never>, vault) => {
  vault.put(privateHandle('shown'), Uint8Array.of(1), 'memory');
  vault.put(privateHandle('hidden'), Uint8Array.of(2), 'memory');
  return null;
});

const keeper = role('keeper', {
  protocol: protocol('keeping', { messages: {} }),
  acts: [hide],
  operations: {
    id: { result: Schema.String },
    echo: { input: { value: Schema.Unknown } },
    show: {
      input: { value: Schema.Unknown },
      result: { value: Schema.Unknown, own: Schema.ReadonlyMap(Schema.String, Schema.Array(Schema.NullOr(Private))) },
    },
  },
  start: (node) => node.vault('hide', hide.call({})),
  serve: {
    id: (_, node) => node.answer(node.call, node.call),
    echo: ({ value }, node) => node.answer(node.call, value),
    show({ value }, node) {
      node.answer(node.call, { value, own: new Map([['a', [{ private: privateHandle('shown') }]]]) });
    },
  },
});

const startKeeper = () => startNode(keeper, { id: 'keeper-00', folder: temporaryFolder() });

it('a caller cannot read private content by naming it in its data', async () => {
  await using node = await startKeeper();
  const value = { private: privateHandle('hidden') };
  expect(await node.call('echo', { value })).toEqual(value);
  expect(await node.call('show', { value })).toEqual({ value, own: new Map([['a', [Uint8Array.of(1)]]]) });
});

it('a node on a new disk repeats no id of a call', async () => {
  await using first = await startKeeper();
  await using second = await startKeeper();
  expect(await first.call('id')).not.toBe(await second.call('id'));
});
