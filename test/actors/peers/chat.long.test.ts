/** Whole runs of chat: chaos, planted bugs, the largest group, live processes and the manual's example. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { chatPart } from '../../../src/actors/peers/chat.ts';
import type { Part } from '../../../src/actors/peers/part.ts';
import { peerWith } from '../../../src/actors/peers/peer.ts';
import type { ActContext } from '../../../src/crypto/acts.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import type { Inbox } from '../../../src/protocols/peers/chat/store.ts';
import { scenarioKeys } from '../../../src/protocols/peers/handshake/identity.ts';
import { chatModes } from '../../../src/protocols/peers/sessions/contacts.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { numbersPart } from '../../support/networks/peer-network.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { filesWith } from '../../support/values/secret-search.ts';

const chaos = fileURLToPath(new URL('../../../scenarios/chat-chaos.yaml', import.meta.url));
const seeds = Array.from({ length: 8 }, (_, index) => index + 1);
const countOf = ({ observations }: ScenarioRun, kind: string): number =>
  observations.filter((one) => one.kind === kind).length;
const complete = [{ sometimes: 'a chat message was read' }, { eventually: 'every chat message reaches every member' }];

test.each(chatModes)('mode %s survives chaos', async (mode) => {
  for (const seed of seeds) {
    const run = await runScenario(chaos, { seed, set: { 'sessions.mode': mode } });
    expect(run.findings, `seed ${seed}`).toEqual([]);
    expect(countOf(run, 'chat-read')).toBeGreaterThanOrEqual(2 * 3 * 2 * 3);
  }
});

/** The part, with acts that see a changed vault. */
function withVault(change: (vault: ActContext) => Partial<ActContext>): Part {
  const acts = chatPart.acts!.map((act) => ({
    ...act,
    run: (input: never, vault: ActContext) => act.run(input, { ...vault, ...change(vault) }),
  }));
  return { ...chatPart, acts };
}

const withUnread = (change: (unread: Inbox['unread']) => Inbox['unread']): Part =>
  withVault(({ put }) => ({
    put: (handle, value, keep) =>
      put(
        handle,
        handle.endsWith('/inbox') ? { ...(value as Inbox), unread: change((value as Inbox).unread) } : value,
        keep,
      ),
  }));

test.each<[string, Part, string]>([
  [
    'the newest message comes first',
    withUnread((unread) => unread.toSorted((a, b) => b[1] - a[1])),
    'is read once, in order',
  ],
  [
    'the last message is acknowledged and dropped',
    withUnread((unread) => unread.filter(([, number]) => number < 3)),
    'every acknowledged',
  ],
  [
    'chats are kept in memory',
    withVault(({ put }) => ({ put: (handle, value) => put(handle, value, 'memory') })),
    'reaches every member',
  ],
  [
    'nonces are constant',
    withVault(({ random }) => ({ random: (bytes) => random(bytes).fill(0, bytes === 12 ? 0 : bytes) })),
    'a nonce',
  ],
  [
    'a decrypted text loses a byte',
    withVault(({ primitives }) => ({
      primitives: { ...primitives, open: (...given) => primitives.open(...given)?.slice(1) },
    })),
    'as it was written',
  ],
  [
    'timers retransmit nothing',
    {
      ...chatPart,
      vaultDone: (node, ticket, results) =>
        ticket[0] === 'timer' ? undefined : chatPart.vaultDone!(node, ticket, results),
    },
    'reaches every member',
  ],
])('a hunt finds the planted bug: %s', async (_, part, property) => {
  const roles = [peerWith([part])];
  let found = '';
  for (let seed = 1; seed <= 100 && !found.includes(property); seed += 1) {
    found = JSON.stringify((await runScenario(chaos, { seed, roles })).findings);
  }
  expect(found).toContain(property);
});

test('fifty who know only their founder read each other, within the default limits', async () => {
  const nodes = Array.from({ length: 49 }, (_, index) => makeNodeId('peer', index + 1));
  const acceptsAll: Part = {
    ...numbersPart,
    start: (node) => (nodes.includes(node.self) ? undefined : node.vault(null, scenarioKeys.call({ nodes }))),
    vaultDone: (node, _, [keys]) =>
      nodes.forEach((name, index) =>
        node.operate('keyExchange.accept', { peer: toHex((keys as Uint8Array[])[index]!), name, address: name }),
      ),
  };
  const scenario = {
    name: 'fifty',
    nodes: { peer: 50 },
    sessions: { outsiders: 49 },
    chat: { groups: 1, members: 50, messages: 1 },
    network: { profile: 'wan' },
    limits: { virtualTime: '20s' },
    expect: complete.slice(0, 1),
  };
  const run = await runScenario(scenario, { roles: [peerWith([chatPart, acceptsAll])] });
  expect([run.findings, countOf(run, 'chat-read'), countOf(run, 'ban-imposed')]).toEqual([[], 50 * 49, 0]);
});

test('a group goes on without a member whose vault has rotted', async () => {
  const faults = [
    { id: 'rot', at: '0s', disk: { nodes: { peer: '2..2' }, bitRot: '100%' } },
    { id: 'crash', at: '5s', kill: { peer: '2..2' }, restart: '1s' },
  ];
  const chat = { groups: 1, members: 3 };
  const run = await runScenario({
    name: 'rot',
    nodes: { peer: 3 },
    chat,
    faults,
    limits: { virtualTime: '1m' },
    expect: complete,
  });
  expect([run.findings, countOf(run, 'chat-member-gone')]).toEqual([[], 2]);
});

const example = /```yaml\n(.*?)```/su.exec(
  readFileSync(new URL('../../../docs/systems/peers/README.md', import.meta.url), 'utf8'),
)![1]!;

test("the manual's example runs", async () => {
  const run = await runScenario(example, { set: { cryptography: 'real' } });
  expect([run.findings, countOf(run, 'chat-erased')]).toEqual([[], 3]);
});

test('a group larger than the network is refused', async () => {
  const outcome = await runScenario(example, { set: { 'chat.members': 4 } }).then(
    ({ findings }) => JSON.stringify(findings),
    String,
  );
  expect(outcome).toContain('4 members need as many peers, and there are 3');
});

/**
 * Peers never finish. A closer finishes when it is restarted, so that an observation ends the run, and not a time
 * limit.
 */
const closer = `import { protocol, role } from 'orrery';
export const closer = role('closer', {
  protocol: protocol('closers', { messages: {} }), concludes: true, state: {}, on: {},
  start(node) { if (node.incarnation > 0) node.finish(); },
});
`;

test('chat-through-storms, at a small size, passes between processes over TCP', async () => {
  const place = temporaryFolder();
  const last = (who: number) => ({
    id: `end-${who}`,
    at: { observe: 'chat-read', where: { from: `peer-0${who}`, number: 12 } },
    kill: { closer: `${who}..${who}` },
  });
  const faults = [
    { id: 'storm', at: '0s', link: { from: { peer: 'all' }, to: { peer: 'all' }, delay: '20ms', break: '2%' } },
    ...[{ id: 'crash', at: { observe: 'chat-stored' }, kill: { peer: '1..1' } }, last(0), last(1)].map((kill) => ({
      ...kill,
      restart: '1s',
    })),
  ];
  const changes = {
    roles: { closer: './closer.ts' },
    nodes: { peer: 2, closer: 2 },
    chat: { groups: 1, messages: 12, every: '300ms' },
    faults,
    limits: { virtualTime: '4m' },
    expect: [...complete, { eventually: 'every acknowledged chat message is read' }],
  };
  writeFileSync(join(place, 'closer.ts'), closer);
  const storms = parse(
    readFileSync(new URL('../../../scenarios/chat-through-storms.yaml', import.meta.url), 'utf8'),
  ) as object;
  writeFileSync(join(place, 'storms.yaml'), stringify({ ...storms, ...changes }));
  // Processes are filled in the order of ids, so peer-01 has one to itself, and its crash is a real one.
  expect(endOf(await runInWorld(join(place, 'storms.yaml'), { world: 'tcp', pack: 3, place }))).toBe('pass');
  expect(filesWith(place, Buffer.from('in confidence')).filter((path) => !/\/vault[^/]*$/u.test(path))).toEqual([]);
});
