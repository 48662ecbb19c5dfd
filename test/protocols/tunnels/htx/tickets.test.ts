/** Access tickets, their replay window, and connections in a vault. */
import { createHash, hkdfSync } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { defineAct, type ActContext } from '../../../../src/crypto/acts.ts';
import type { Primitives } from '../../../../src/crypto/primitives.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { assert } from '../../../../src/kernel/assert.ts';
import type { Value } from '../../../../src/kernel/codec.ts';
import { concatBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import {
  admissionLimits,
  admitTicket,
  sourcePrefix,
  type Presented,
} from '../../../../src/protocols/tunnels/htx/admission.ts';
import { acceptHtx, dialHtx, driveHtx } from '../../../../src/protocols/tunnels/htx/in-vault.ts';
import { profileNames, type ProfileName } from '../../../../src/protocols/tunnels/htx/profiles.ts';
import { parseTicketHeader, policyText, ticketHeader } from '../../../../src/protocols/tunnels/htx/ticket-text.ts';
import { makeTicket, ticketBytes } from '../../../../src/protocols/tunnels/htx/tickets.ts';
import { lowOrderKeys } from '../../../support/values/low-order-keys.ts';
import { entropy, keyPair, utf8 } from './pair.ts';

const hourUs = 3_600e6;
const noon = 480_000;

function unused(): never {
  throw new Error('HTX uses no blobs');
}

function server(primitives: Primitives = primitivesNode, profile: ProfileName = '1.1', pure = true) {
  const [own, random] = [keyPair(primitives, 'ticket key'), entropy('tickets')];
  let work: (context: ActContext) => Value = unused;
  const act = defineAct('test/work', (_, context) => work(context));
  const vault = new Vault(
    { name: 'server', acts: [act] },
    { primitives, random, pure, blobs: { read: unused, write: unused } },
  );
  function run<Result extends Value>(next: (context: ActContext) => Result): Result {
    work = next;
    const event = vault.run({ type: 'vault', ticket: null, calls: [act.call({})] });
    assert(event.type === 'vaultDone', 'the act was refused');
    return event.results[0] as Result;
  }
  return {
    own,
    vault,
    run,
    make: (hour = noon, ticketKey = own.publicKey) =>
      makeTicket({ primitives, random }, { profile, ticketKey, wallUs: hour * hourUs })!,
    admit: (ticket: Uint8Array, hour = noon, more: Partial<Presented> = {}) =>
      run((context) =>
        admitTicket(context, own, { profile, ticket, source: 'a', wallUs: hour * hourUs, nowUs: 0, ...more }),
      ),
  };
}

const changed = (ticket: Uint8Array, at: number, bits = 1): Uint8Array =>
  ticket.map((byte, index) => (index === at ? byte ^ bits : byte));

test('a ticket is what 1.1 §5.2 says, computed by node:crypto', () => {
  const { own, make } = server();
  const ticket = make();
  const salt = createHash('sha256')
    .update('betanet-ticket-v1')
    .update(ticket.subarray(33, 41))
    .update(fromHex('0000000000075300'));
  const proof = hkdfSync('sha256', primitivesNode.agree(own.secret, ticket.subarray(1, 33))!, salt.digest(), '', 32);
  expect([ticket[0], toHex(ticket.subarray(73, 105))]).toEqual([1, toHex(new Uint8Array(proof))]);
});

test('its padding takes every length from 24 to 64', () => {
  const { make } = server(standInPrimitives);
  const lengths = new Set(Array.from({ length: 1_000 }, () => make().length - ticketBytes));
  expect([Math.min(...lengths), Math.max(...lengths), lengths.size]).toEqual([24, 64, 41]);
  expect(make(noon, lowOrderKeys[0])).toBeUndefined();
});

test.each(profileNames)('%s: a ticket is admitted once, within an hour of its own', (profile) => {
  const { make, admit } = server(primitivesNode, profile);
  expect([-2, -1, 0, 1, 2].map((shift) => admit(make(noon + shift)))).toEqual([
    'forgedTicket',
    null,
    null,
    null,
    'forgedTicket',
  ]);
  const ticket = make(noon + 1);
  expect([0, 0, 1, 2.99, 3].map((later) => admit(ticket, noon + later))).toEqual([
    null,
    'replayedTicket',
    'replayedTicket',
    'replayedTicket',
    'forgedTicket',
  ]);
});

test("a replay is known though its nonce, its padding or the top bit of the client's key differs", () => {
  const { make, admit } = server();
  const ticket = make();
  expect(
    [ticket, changed(ticket, 50), changed(ticket, 110), changed(ticket, 32, 0x80)].map((shown) => admit(shown)),
  ).toEqual([null, 'replayedTicket', 'replayedTicket', 'replayedTicket']);
});

test('forgeries are refused by reason, and are not remembered', () => {
  const { make, admit, vault } = server();
  const ticket = make();
  const forgeries = {
    malformedTicket: [
      new Uint8Array(0),
      changed(ticket, 0),
      ticket.slice(0, 128),
      concatBytes(ticket, new Uint8Array(41)),
    ],
    unknownTicketKey: [changed(ticket, 33), make(noon, keyPair(primitivesNode, 'other').publicKey)],
    forgedTicket: [
      changed(ticket, 1),
      changed(ticket, 104),
      concatBytes(Uint8Array.of(1), lowOrderKeys[0]!, ticket.subarray(33)),
    ],
  };
  for (const [reason, tickets] of Object.entries(forgeries)) {
    for (const forged of tickets) expect(admit(forged)).toBe(reason);
  }
  expect(vault.entries().map(({ handle }) => handle.split('/')[1])).toEqual(['rate']);
  expect(admit(ticket)).toBe(null);
});

test('a source that floods is limited, others are not, and the buckets are bounded', () => {
  const { make, admit, vault } = server(standInPrimitives, '1.1', false);
  const rate = { perSecond: 2, burst: 3 };
  const flood = (nowUs: number) =>
    [1, 2, 3, 4].map(() => admit(utf8('junk'), noon, { rate, nowUs }) === 'tooManyTickets');
  expect([flood(0), flood(500_000)]).toEqual([
    [false, false, false, true],
    [false, true, true, true],
  ]);
  expect(admit(make(), noon, { rate, source: 'b' })).toBe(null);
  for (let source = 0; source < 3_000; source += 1) admit(utf8('junk'), noon, { source: String(source) });
  expect(vault.entries().length).toBeLessThanOrEqual(admissionLimits.rateBuckets + 1);
});

test('one source fills only half of a shard; a full one refuses new tickets and forgets none, until its hour is over', () => {
  // All marks fall into one shard.
  const mac: Primitives['mac'] = (hash, key, bytes) => standInPrimitives.mac(hash, key, bytes).fill(0, 12);
  const { make, admit, vault } = server({ ...standInPrimitives, mac }, '1.1', false);
  const more = { rate: { perSecond: 1, burst: 1_000 } };
  const tickets = Array.from({ length: admissionLimits.ticketsPerShard }, () => make());
  const admitted = (sourceOf: (index: number) => string): number =>
    tickets.filter((ticket, index) => admit(ticket, noon, { ...more, source: sourceOf(index) }) === null).length;
  expect([admitted(() => 'a'), admitted(() => 'b'), admitted(String)]).toEqual([128, 4, 124]);
  expect([admit(make(), noon, { source: 'c' }), admit(tickets[0]!, noon, more)]).toEqual([
    'replayWindowFull',
    'replayedTicket',
  ]);
  expect(admit(make(noon + 3), noon + 3, more)).toBe(null);
  expect(vault.entries().filter(({ handle }) => handle.startsWith('htx/spent'))).toHaveLength(1);
  // The clock goes back.
  expect(admit(tickets[0]!, noon, more)).toBe('replayedTicket');
});

test.each([
  ['192.0.2.77', '192.0.2.0/24'],
  ['::ffff:192.0.2.1', '192.0.2.0/24'],
  ['2001:DB8:1:2ff:3:4:5:6', '2001:db8:1:200::/56'],
  ['2001:db8::1%eth0', '2001:db8:0:0::/56'],
  ['::1', '0:0:0:0::/56'],
  ['gateway-00', 'gateway-00'],
])('%s shares the rate limit of %s', (address, prefix) => {
  expect(sourcePrefix(address)).toBe(prefix);
});

describe('BN-Ticket', () => {
  test('the policy of 1.1', () => {
    expect(policyText({ places: { cookie: 5, query: 3, body: 2 }, padding: { min: 24, max: 64 } })).toBe(
      'v1; carriers=cookie:0.5,query:0.3,body:0.2; len=24..64',
    );
  });

  test('the token of 1.2', () => {
    const ticket = server(standInPrimitives, '1.2').make();
    const value = ticketHeader(ticket);
    expect([ticket.length, value]).toEqual([120, `v=v1; tok=${Buffer.from(ticket).toString('base64url')}`]);
    expect(parseTicketHeader(`${value}; ctx="a-1"`)).toEqual(ticket);
    for (const bad of [`${value}=`, value.slice(0, -1), value.replace('v1', 'v2')]) {
      expect(parseTicketHeader(bad)).toBeUndefined();
    }
  });
});

test('in a vault, bad bytes end and erase their own connection only, and a restart erases all', () => {
  const { own, vault, run } = server();
  const hear = (handle: string, bytes: Uint8Array) =>
    run((context) => driveHtx(context, handle, 0, { type: 'receive', bytes }));
  for (const name of ['a', 'b']) {
    run((context) => acceptHtx(context, `${name}/server`, { profile: '1.2', own }, null));
    const end = { profile: '1.2', own: keyPair(primitivesNode, name) } as const;
    const first = run((context) => dialHtx(context, `${name}/client`, end, own.publicKey));
    hear(`${name}/server`, hear(`${name}/client`, hear(`${name}/server`, first.bytes).bytes).bytes);
  }
  const { bytes } = run((context) =>
    driveHtx(context, 'a/client', 0, { type: 'write', stream: 1, bytes: utf8('hello') }),
  );
  expect(hear('b/server', bytes).events).toEqual([{ type: 'closed', reason: 'notAuthentic', code: 2 }]);
  expect([vault.get('b/server'), hear('b/server', bytes).refusal]).toEqual([undefined, 'notOpen']);
  expect(hear('a/server', bytes).events).toEqual([{ type: 'data', stream: 1, bytes: utf8('hello') }]);
  vault.crash();
  expect(vault.entries()).toEqual([]);
});
