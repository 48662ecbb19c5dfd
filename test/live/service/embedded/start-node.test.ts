import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import { protocol, role, Schema } from 'orrery';
import {
  CallDeclined,
  freeAddresses,
  NodeRefused,
  OutcomeUnknown,
  startNode,
  type StartNodeOptions,
} from 'orrery/live';
import { expect, expectTypeOf, test } from 'vitest';
import { openIdentity } from '../../../../src/live/node/storage/identity.ts';
import { countLives } from '../../../../src/live/node/storage/journals.ts';
import { rosterText } from '../../../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { mirror, shelf } from '../../../support/actors/shelf-roles.ts';
import { writeLiveNetwork } from '../../../support/live/live-network-folder.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const id = 'shelf-00';
const entry = { key: 'a', value: 'x' };
const secret = 'thirty-two characters for a test';
const patient = { timeoutMs: Infinity };

const startShelf = (options: Partial<StartNodeOptions> = {}) =>
  startNode(shelf, { id, folder: temporaryFolder(), ...options });

async function failureOf(failing: Promise<unknown>): Promise<unknown> {
  await expect(failing).rejects.toThrow(Error);
  return failing.catch((error: unknown) => error);
}

test('nodes of two roles talk in one process, and a restart on the folder restores', async () => {
  const shared = { peers: await freeAddresses([id, 'mirror-07']), secret, options: { shelf: { forgetful: false } } };
  const folder = temporaryFolder();
  await using other = await startNode(mirror, { ...shared, id: 'mirror-07', folder: temporaryFolder() });
  await using first = await startShelf({ ...shared, folder });
  expect(await first.call('put', entry, patient)).toBeNull();
  expect((await other.observations().next()).value).toMatchObject({ kind: 'copied', data: entry, node: 'mirror-07' });
  expect(await first.stop()).toEqual({ how: 'stopped', words: '' });
  const kinds = [];
  for await (const observation of first.observations()) {
    if (observation.kind === 'opened') expectTypeOf(observation.data.incarnation).toEqualTypeOf<number>();
    kinds.push(observation.kind);
  }
  expect(kinds).toEqual(['opened', 'stored']);
  const labels = [];
  for await (const { kind, data } of first.observations({ labels: true })) {
    if (kind === 'label-gained') labels.push(data.label);
  }
  expect(labels).toEqual(['open']);
  await using second = await startShelf({ ...shared, folder });
  const value = await second.call('get', { key: 'a' }, patient);
  expectTypeOf(value).toEqualTypeOf<string | null>();
  expect(value).toBe('x');
});

test('a node with another secret gets no connection', async () => {
  const peers = await freeAddresses([id, 'mirror-00']);
  const link = Promise.withResolvers<string>();
  const write = (line: string): void => {
    if (/connect\w+ to mirror-00/u.test(line)) link.resolve(line);
  };
  await using other = await startNode(mirror, { id: 'mirror-00', folder: temporaryFolder(), peers, secret });
  await using node = await startShelf({ peers, write });
  await node.call('put', entry, patient);
  expect(await link.promise).toContain('no connection');
  await other.stop();
  expect((await other.observations().next()).done).toBe(true);
});

test('a call that cannot have taken effect is declined, and the node goes on', async () => {
  await using node = await startShelf();
  const failures = [
    // @ts-expect-error The role has no such operation.
    await failureOf(node.call('pot', entry)),
    // @ts-expect-error The value must be a text.
    await failureOf(node.call('put', { key: 'a', value: 1 })),
    await failureOf(node.call('put', { key: 'a', value: 'x'.repeat(2 ** 24 + 1) })),
    await failureOf(node.call('put', entry, { signal: AbortSignal.abort() })),
    await failureOf(node.call('end', { how: 'decline' }, patient)),
  ];
  expect(await node.call('get', { key: 'a' }, patient)).toBeNull();
  void node.stop();
  failures.push(await failureOf(node.call('put', entry, patient)));
  expect(failures.map((error) => error instanceof CallDeclined && `${error.reason} ${error.field}`.trim())).toEqual([
    'unknownOperation',
    'badInput value',
    'tooLarge value',
    'aborted',
    'notToday',
    'nodeStopped',
  ]);
});

test('a call that may have taken effect has an unknown outcome', async () => {
  await using node = await startShelf();
  const hold = async (end: () => unknown, signal?: AbortSignal): Promise<unknown> => {
    const coming = node.observations({ from: 'now' });
    const failure = failureOf(node.call('end', { how: 'hold' }, { ...patient, signal }));
    expect((await coming.next()).value?.kind).toBe('held');
    end();
    return failure;
  };
  const caller = new AbortController();
  const failures = [
    await failureOf(node.call('end', { how: 'hold' }, { timeoutMs: 1 })),
    await failureOf(node.call('end', { how: 'abandon' }, patient)),
    await hold(() => caller.abort(), caller.signal),
    await hold(() => node.stop()),
  ];
  const reasons = failures.map((error) => error instanceof OutcomeUnknown && error.reason);
  expect(reasons).toEqual(['timeout', 'abandoned', 'aborted', 'nodeStopped']);
});

test("the role's error reaches the caller, the readers and the end", async () => {
  await using node = await startShelf();
  const failure = await failureOf(node.call('end', { how: 'throw' }, patient));
  const { how, error } = await node.ended;
  expect([how, error?.cause]).toEqual(['crashed', new RangeError('asked to throw')]);
  expect(failure).toMatchObject({ name: 'OutcomeUnknown', cause: error });
  await expect(node.observations({ from: 'now' }).next()).rejects.toBe(error);
});

test('a start that fails leaves folder and port free', async () => {
  const place = { folder: temporaryFolder(), peers: await freeAddresses([id]) };
  await expect(startShelf({ ...place, options: { shelf: { broken: true } } })).rejects.toThrow('broken from the start');
  await expect(startShelf({ ...place, secret })).rejects.toThrow('has the key of another id or secret');
  await using node = await startShelf(place);
  await expect(startShelf({ folder: place.folder })).rejects.toThrow('is in use by this process');
  await expect(startShelf({ peers: place.peers })).rejects.toThrow('the port is in use');
  expect(await node.call('put', entry, patient)).toBeNull();
});

test('`leave` runs the handler of that name', async () => {
  await using node = await startShelf();
  const coming = node.observations({ from: 'now' });
  await node.leave();
  expect((await coming.next()).value?.kind).toBe('left');
});

test('rich values pass in both directions, as copies', async () => {
  const holdings = { amounts: Schema.ReadonlyMap(Schema.String, Schema.BigInt), bytes: Schema.Uint8Array };
  const safe = role('safe', {
    protocol: protocol('keeping', { messages: {}, observations: { kept: holdings } }),
    operations: { keep: { input: holdings, result: Schema.Struct(holdings) } },
    serve: {
      keep(input, node) {
        node.observe('kept', input);
        node.answer(node.call, input);
      },
    },
  });
  await using node = await startNode(safe, { id: 'safe-00', folder: temporaryFolder() });
  const wanted = { amounts: new Map([['a', 2n ** 70n]]), bytes: Uint8Array.of(1) };
  const given = structuredClone(wanted);
  const calling = node.call('keep', given, patient);
  given.bytes.fill(2);
  const result = await calling;
  expect(result).toEqual(wanted);
  result.bytes.fill(3);
  expect((await node.observations().next()).value?.data).toEqual(wanted);
});

test('a large task of a role that has no file is computed, and a role that finishes ends its node', async () => {
  const double = {
    name: 'double',
    version: 1,
    work: () => 1e12,
    small: () => false,
    run: (input: unknown) => 2 * Number(input),
  };
  const doubler = role('doubler', {
    protocol: protocol('doubling', { messages: {} }),
    tasks: [double],
    concludes: true,
    operations: { ask: {} },
    serve: { ask: (_input, node) => node.compute('double', node.call, 21) },
    on: {
      computed({ key, result }, node) {
        node.answer(key, result);
        node.finish();
      },
    },
  });
  await using node = await startNode(doubler, { id: 'doubler-00', folder: temporaryFolder() });
  expect(await node.call('ask', undefined, patient)).toBe(42);
  expect((await node.ended).how).toBe('finished');
});

test('no call is declined while a full journal restarts the node', async () => {
  const folder = temporaryFolder();
  await using node = await startShelf({ folder, journalMax: '64 KiB' });
  const bytes = new Uint8Array(500);
  while (countLives(folder) < 3) {
    const outcome = await node.call('echo', { bytes }, patient).catch((error: unknown) => error);
    expect(outcome instanceof OutcomeUnknown ? bytes : outcome).toEqual(bytes);
  }
});

test('`control` serves the HTTP API, where a change needs the token', async () => {
  await using node = await startShelf({ control: '127.0.0.1:0' });
  const put = async (token: string | undefined): Promise<number> => {
    const headers = { 'Content-Type': 'application/json', Authorization: `Bearer ${token}` };
    const request = { method: 'POST', headers, body: JSON.stringify(entry) };
    return (await fetch(`${node.control?.address}/v1/operations/put`, request)).status;
  };
  expect([await put('guessed'), await put(node.control?.token)]).toEqual([401, 200]);
  expect(await node.call('get', { key: 'a' }, patient)).toBe('x');
  expect(inspect(node) + JSON.stringify(node)).not.toContain(node.control?.token);
});

test.for<[object, string]>([
  [{ id: 'mirror-00' }, 'id: "mirror-00" is no node of this role'],
  [{ peer: {} }, 'did you mean "peers"?'],
  [{ peers: { 'shelf-01': '127.0.0.1:0' } }, 'peers: lacks shelf-00'],
  [{ peers: { [id]: '7000' } }, 'peers.shelf-00: "7000" is no host and port'],
  [{ peers: { [id]: '127.0.0.1:0', 'shelf-01': '127.0.0.1:0' } }, 'use freeAddresses'],
  [{ peers: { 'shelf-007': '127.0.0.1:0' } }, 'peers.shelf-007: is no id'],
  [{ secret: 'hush' }, 'secret: is too short'],
  [{ token: 'hush', control: '127.0.0.1:0' }, 'token: expected 16 characters'],
  [{ options: { forgetful: true } }, 'as { shelf: { … } }'],
  [{ options: { shelf: { forgetful: 3 } } }, 'options.shelf.forgetful: '],
])('%j is refused before anything is written', async ([options, words]) => {
  const folder = join(temporaryFolder(), 'node');
  const failure = await failureOf(startShelf({ ...options, folder }));
  expect(failure).toBeInstanceOf(NodeRefused);
  expect(String(failure)).toContain(words);
  expect(String(failure)).not.toContain('hush');
  expect(existsSync(folder)).toBe(false);
});

test('a node of a deployment has the same handle', async () => {
  const folder = temporaryFolder();
  const { publicKey } = ed25519Node.signerOf(openIdentity(folder, {}, { hasLived: false }));
  const roles = { shelf: fileURLToPath(new URL('../../../support/actors/shelf-roles.ts', import.meta.url)) };
  const scenario = { name: 'shelf', roles, nodes: { shelf: 1 }, expect: [{ sometimes: 'stored' }] };
  const config = join(folder, 'node.yaml');
  writeFileSync(join(folder, 'scenario.yaml'), JSON.stringify(scenario));
  writeFileSync(join(folder, 'roster.json'), rosterText([{ id, publicKey, addresses: [] }]));
  writeFileSync(
    config,
    JSON.stringify({
      id,
      scenario: 'scenario.yaml',
      roster: 'roster.json',
      data: '.',
      control: 'off',
      listen: ['/ip4/127.0.0.1/tcp/0'],
    }),
  );
  await expect(startNode(mirror, { config, environment: {} })).rejects.toThrow('give the role shelf');
  await using node = await startNode(shelf, { config, environment: {} });
  expect(await node.call('get', { key: 'a' }, patient)).toBeNull();
});

test('a configuration alone starts a built-in role', async () => {
  const { folder } = await writeLiveNetwork(temporaryFolder(), {});
  await using node = await startNode({ config: join(folder, 'bootstrap-00.yaml'), environment: {} });
  expect([node.id, (await node.stop()).how]).toEqual(['bootstrap-00', 'stopped']);
});
