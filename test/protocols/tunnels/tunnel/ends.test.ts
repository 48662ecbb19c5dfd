/** Both ends as a live owner drives them, with real cryptography. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { tunnelClient } from '../../../../src/actors/tunnels/client.ts';
import { tunnelServer } from '../../../../src/actors/tunnels/server.ts';
import type { RoleDefinition } from '../../../../src/authoring/actors/define.ts';
import { defineAct } from '../../../../src/crypto/acts.ts';
import { encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import { concatBytes, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { driveHtx } from '../../../../src/protocols/tunnels/htx/in-vault.ts';
import { receiveBytes, sendRecords, type Exchange } from '../../../../src/protocols/tunnels/tunnel/acts.ts';
import { chunksOf } from '../../../../src/protocols/tunnels/tunnel/messages.ts';
import type { ClientStatus, FlowRead, ServerStatus } from '../../../../src/protocols/tunnels/tunnel/operations.ts';
import { writeRecords, type WireRecord } from '../../../../src/protocols/tunnels/tunnel/records.ts';
import { actorHarness, type ActorHarness } from '../../../../src/testing/actor-harness.ts';
import { keyOf, resultOf, secretOf, TunnelRig, withActs } from '../../../support/tunnels/tunnel-rig.ts';

const text = (words: string): Uint8Array => new TextEncoder().encode(words);
const full = new Uint8Array(16_384);
const done = { result: null };

function connected(options: ValueMap = {}) {
  const rig = new TunnelRig(options);
  const client = rig.connect();
  const [near, far] = rig.flow(client);
  return { rig, client, server: rig.server, near, far };
}

const readText = (rig: TunnelRig, end: ActorHarness, flow: string): string =>
  new TextDecoder().decode(concatBytes(...resultOf<FlowRead>(rig.ask(end, 'tunnel-read', { flow })).contents));
const statesOf = (rig: TunnelRig, client: ActorHarness): string[] =>
  resultOf<ClientStatus>(rig.ask(client, 'tunnel-status')).routes.map(({ state }) => state);
const contentsOf = (end: ActorHarness): string[] =>
  end.secrets.map(({ handle }) => handle).filter((name) => name.startsWith('private/'));

describe('flows', () => {
  test.each(['1.1', '1.2', 'eight-types'])(
    'carry private bytes both ways under %s, and leave nothing behind',
    (profile) => {
      const { rig, client, server, near, far } = connected({ profile, keyUpdate: { frames: 5 } });
      rig.write(client, near, text('a secret question'));
      expect(toHex(encode([client.snapshot, server.snapshot]))).not.toContain(toHex(text('secret question')));
      expect(readText(rig, server, far)).toBe('a secret question');
      rig.write(server, far, text('an answer'));
      rig.ask(server, 'tunnel-end', { flow: far });
      expect(rig.write(server, far, text('more'))()).toEqual({ declined: 'flowEnded' });
      expect(resultOf(rig.ask(client, 'tunnel-read', { flow: near }))).toEqual({
        contents: [text('an answer')],
        ended: true,
      });
      rig.ask(client, 'tunnel-end', { flow: near });
      expect(resultOf(rig.ask(server, 'tunnel-read', { flow: far }))).toEqual({ contents: [], ended: true });
      const { sessions } = resultOf<ServerStatus>(rig.ask(server, 'tunnel-status'));
      expect(sessions).toEqual([{ client: keyOf(1), flows: 0, unacknowledgedBytes: 0 }]);
      expect([contentsOf(client), contentsOf(server), rig.rejected]).toEqual([[], [], []]);
    },
  );

  test('one that is not read holds its writer back, and no other', () => {
    const { rig, client, server, near, far } = connected();
    const writes = Array.from({ length: 6 }, () => rig.write(client, near, full));
    expect(writes.map((write) => write())).toEqual([done, done, done, done, undefined, { declined: 'busy' }]);
    const [second, secondFar] = rig.flow(client);
    rig.write(client, second, text('passes'));
    expect(readText(rig, server, secondFar)).toBe('passes');
    expect(readText(rig, server, far)).toHaveLength(4 * full.length);
    expect(writes[4]!()).toEqual(done);
  });

  test('writes wait while the buffer is full of unacknowledged content', () => {
    const { rig, client, near } = connected({ buffer: '32 KiB' });
    rig.held.add('a down');
    const writes = [rig.write(client, near, full), rig.write(client, near, full)];
    expect(writes.map((write) => write())).toEqual([done, undefined]);
    rig.held.clear();
    rig.pass(50);
    expect(writes[1]!()).toEqual(done);
  });

  test('a reset ends what waits at both ends, and makes room for another flow', () => {
    const { rig, client, server, near, far } = connected({ flowsMax: 1 });
    expect(rig.ask(client, 'tunnel-open')()).toEqual({ declined: 'tooManyFlows' });
    rig.write(client, near, text('unread'));
    const reading = rig.ask(client, 'tunnel-read', { flow: near });
    rig.ask(server, 'tunnel-reset', { flow: far });
    expect([reading(), rig.write(client, near, full)()]).toEqual([
      { declined: 'flowReset' },
      { declined: 'unknownFlow' },
    ]);
    expect(rig.flow(client)).toHaveLength(2);
    expect(contentsOf(server)).toEqual([]);
  });

  test('operations out of order, and bad keys, are declined', () => {
    const rig = new TunnelRig();
    const idle = actorHarness(tunnelClient, { sections: { tunnels: { owner: 'operations' } } });
    const keys = { secret: secretOf(1), serverKey: keyOf(100), ticketKey: keyOf(101) };
    const asked = [
      rig.ask(idle, 'tunnel-open'),
      rig.ask(idle, 'tunnel-fly'),
      rig.ask(idle, 'tunnel-dial'),
      rig.ask(idle, 'tunnel-dial', { ...keys, secret: text('short') }),
      rig.ask(idle, 'tunnel-dial', { ...keys, serverKey: '0'.repeat(64) }),
      rig.ask(rig.server, 'tunnel-serve', { secret: secretOf(1), ticketSecret: secretOf(2), clients: [] }),
    ];
    const reasons = ['notStarted', 'unknownOperation', 'badInput', 'badKey', 'badKey', 'alreadyStarted'];
    expect(asked.map((pending) => pending())).toEqual(reasons.map((declined) => ({ declined })));
  });
});

describe('a session', () => {
  test.each([[['a up']], [['a down']], [['a up', 'a down']]])(
    'leaves a route that is silent in %j, and warms the next',
    (ways) => {
      const { rig, client, server, near, far } = connected();
      expect(statesOf(rig, client)).toEqual(['active', 'warm', 'idle']);
      for (const way of ways) rig.silenced.add(way);
      for (const word of ['one ', 'two ']) {
        rig.write(client, near, text(word));
        rig.write(server, far, text(word));
      }
      rig.pass(450);
      expect(statesOf(rig, client)).toEqual(['silent', 'active', 'warm']);
      expect([readText(rig, server, far), readText(rig, client, near)]).toEqual(['one two ', 'one two ']);
    },
  );

  test('survives a false alarm: late pieces are dropped, and the same link is used again', () => {
    const { rig, client, server, near, far } = connected({ dwell: '500ms' });
    rig.held.add('a up');
    rig.write(client, near, text('once '));
    rig.pass(500);
    rig.held.clear();
    rig.pass(1_000);
    rig.write(client, near, text('only'));
    expect(readText(rig, server, far)).toBe('once only');
    expect(rig.dataOf('tunnel-moved').map(({ to, why }) => `${String(why)} ${String(to)}`)).toEqual([
      'first a',
      'silence b',
      'better a',
    ]);
    expect(rig.dataOf('tunnel-link-dialled').filter(({ route }) => route === 'a')).toHaveLength(1);
    expect(contentsOf(server)).toEqual([]);
  });

  test('counts the whole outage when it comes back to the same route', () => {
    const { rig } = connected({ routes: [{ name: 'a', address: 'a' }], giveUpAfter: '500ms' });
    rig.silenced.add('a down');
    rig.pass(1_500);
    rig.silenced.clear();
    rig.pass(1_500);
    expect(rig.dataOf('tunnel-failed-over').map(({ ms }) => Number(ms) > 1_500)).toEqual([true]);
  });

  test('tries a dead route less and less often', () => {
    const rig = new TunnelRig({ routes: [{ name: 'a', address: 'a' }], giveUpAfter: '100ms' });
    rig.silenced.add('a up');
    rig.connect();
    rig.pass(14_000, 100);
    // The waits are 1, 2, 4 and 8 s, each with up to a half added.
    expect(rig.dataOf('tunnel-link-dialled')).toHaveLength(4);
  });

  test('saves energy when the owner reports a low battery', () => {
    const routes = [
      { name: 'a', address: 'a', watts: 2 },
      { name: 'b', address: 'b', watts: 1 },
    ];
    const { rig, client } = connected({ routes, policy: 'battery-aware' });
    expect(statesOf(rig, client)).toEqual(['active', 'warm']);
    rig.ask(client, 'tunnel-battery', { level: 0.1 });
    expect(statesOf(rig, client)).toEqual(['idle', 'active']);
  });

  test('ends visibly when the server restarts, and a new one follows', () => {
    const { rig, client, server, near } = connected({ giveUpAfter: '200ms', retryAfter: '100ms' });
    const reading = rig.ask(client, 'tunnel-read', { flow: near });
    server.restart();
    rig.serve();
    rig.pass(1_000);
    expect([reading(), rig.write(client, near, full)()]).toEqual([
      { declined: 'sessionEnded' },
      { declined: 'sessionEnded' },
    ]);
    expect(rig.dataOf('tunnel-session-ended')[0]).toMatchObject({ reason: 'serverLostIt' });
    expect(rig.flow(client)).toHaveLength(2);
  });

  test('ends visibly when its client starts again, or stays away', () => {
    const { rig, client, server, far } = connected({ forgetAfter: '1s' });
    const reading = rig.ask(server, 'tunnel-read', { flow: far });
    rig.dial(client.restart(), 1);
    expect(reading()).toEqual({ declined: 'sessionEnded' });
    for (const route of 'abc') rig.silenced.add(`${route} up`);
    rig.pass(4_000, 500);
    expect(rig.dataOf('tunnel-session-ended')).toMatchObject([{ reason: 'clientBeganAgain' }, { reason: 'abandoned' }]);
    expect(resultOf(rig.ask(server, 'tunnel-status'))).toEqual({ links: 0, sessions: [] });
    expect(server.secrets.filter(({ handle }) => handle.startsWith('tunnel/'))).toHaveLength(1);
  });
});

/** A client that holds a good key, and sends these bytes after its greeting. */
function hostile(bytes: Uint8Array, name = 'hostile'): RoleDefinition {
  const send = defineAct(
    sendRecords.name,
    ({ link, nowUs, records }: Parameters<typeof sendRecords.run>[0], vault): Exchange => {
      const all = concatBytes(writeRecords([{ type: 'hello', session: name }]), bytes);
      const write = { type: 'write', stream: 1, bytes: all } as const;
      const written = records[0]?.type === 'hello' ? driveHtx(vault, `tunnel/link/${link}`, nowUs, write) : null;
      return { output: written === null ? [] : chunksOf(written.bytes), peerKey: null, records: [], failure: null };
    },
  );
  const deaf = defineAct(receiveBytes.name, (input: Parameters<typeof receiveBytes.run>[0], vault): Exchange => ({
    ...receiveBytes.run(input, vault),
    records: [],
  }));
  return withActs(tunnelClient, send, deaf);
}

describe('a server', () => {
  const oneRoute = { routes: [{ name: 'a', address: 'a' }] };
  const open: WireRecord = { type: 'open', seq: 0, flow: 1 };
  const data = (seq: number, content: Uint8Array = full): WireRecord => ({ type: 'data', seq, flow: 1, content });

  test.each<[string, Uint8Array]>([
    ['malformedRecord', Uint8Array.of(0, 1, 0xff)],
    ['unexpectedRecord', writeRecords([{ type: 'welcome', epoch: 'e' }])],
    ['gapInSession', writeRecords([data(7)])],
    ['badAcknowledgement', writeRecords([{ type: 'ack', next: 1 }])],
    ['badFlow', writeRecords([open, { type: 'end', seq: 1, flow: 1 }, data(2)])],
    ['badFlow', writeRecords([open, { type: 'data', seq: 1, flow: 1, content: full, to: 'tunnel-server-00' }])],
    ['flowOverflow', writeRecords([open, ...[1, 2, 3, 4, 5].map((seq) => data(seq))])],
    ['flowOverflow', writeRecords([open, { type: 'credit', seq: 1, flow: 1, weight: 1 }])],
  ])('counts %s and closes that link, while an honest session goes on', (reason, bytes) => {
    const { rig, client, server, near, far } = connected(oneRoute);
    rig.connect(2, hostile(bytes));
    expect(rig.rejected).toEqual([reason]);
    expect(resultOf<ServerStatus>(rig.ask(server, 'tunnel-status')).links).toBe(1);
    rig.write(client, near, text('fine'));
    expect(readText(rig, server, far)).toBe('fine');
  });

  test('ends a session that opens flows without end and acknowledges nothing', () => {
    const rig = new TunnelRig({ ...oneRoute, flowsMax: 1, buffer: '32 KiB' });
    rig.connect(
      2,
      hostile(writeRecords(Array.from({ length: 200 }, (_, seq) => ({ type: 'open', seq, flow: seq + 1 })))),
    );
    expect(new Set(rig.rejected)).toEqual(new Set(['tooManyFlows']));
    expect(rig.dataOf('tunnel-session-ended')).toMatchObject([{ reason: 'bufferOverflow' }]);
  });

  test.each([
    ['vaultEntriesMax', 200, text('.')],
    ['vaultBytesMax', 1_000_000, full],
  ] as const)('ends the session whose unread pieces would reach %s, and no other', (limit, value, content) => {
    const smallVault = vi.spyOn(limits, limit, 'get').mockReturnValue(value as never);
    onTestFinished(() => smallVault.mockRestore());
    const { rig, client, server, near, far } = connected(oneRoute);
    rig.write(client, near, text('early, '));

    const greedy = rig.connect(2);
    for (let flows = 0; flows < 60 && rig.dataOf('tunnel-session-ended').length === 0; flows += 1) {
      const [flow] = rig.flow(greedy);
      for (let pieces = 0; pieces < 4; pieces += 1) rig.write(greedy, flow, content);
    }
    expect(rig.dataOf('tunnel-session-ended')[0]).toMatchObject({ reason: 'bufferOverflow' });

    rig.write(client, near, text('and late'));
    expect(readText(rig, server, far)).toBe('early, and late');
    expect(rig.rejected).toEqual([]);
  });

  test('lets no client into the session of another, even by its name', () => {
    const { rig, client, server, near, far } = connected(oneRoute);
    const { name } = Object.values(
      (client.context['state'] as { sessions: Record<string, { name: string }> }).sessions,
    )[0]!;
    rig.connect(2, hostile(writeRecords([{ type: 'use', turn: 99 }, open, data(1, text('forged'))]), name));
    rig.write(server, far, text('for the owner'));
    expect(readText(rig, client, near)).toBe('for the owner');
    expect(rig.ask(server, 'tunnel-read', { flow: far })()).toBeUndefined();
    expect(resultOf(rig.ask(server, 'tunnel-accept'))).toMatchObject({ client: keyOf(2) });
  });

  test('refuses an unknown key, and a session too many', () => {
    const { rig } = connected({ ...oneRoute, sessionsMax: 1 });
    rig.connect(3);
    rig.connect(2);
    expect(rig.rejected).toEqual(['unknownPeer', 'tooManySessions']);
  });

  test('closes a link that never shakes hands, and refuses all before it has keys', () => {
    const rig = new TunnelRig({ ...oneRoute, giveUpAfter: '200ms' });
    rig.silenced.add('a down');
    rig.connect();
    rig.silenced.add('a up');
    rig.pass(400);
    expect(rig.rejected).toEqual(['slowHandshake']);
    const keyless = actorHarness(tunnelServer, { sections: { tunnels: { owner: 'operations' } } });
    keyless.hear('a#0', { kind: 'Open', link: 0, ticket: full.slice(0, 120) });
    expect(keyless.sent).toMatchObject([{ message: { kind: 'Refused' } }]);
  });
});
