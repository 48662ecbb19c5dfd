/** Identities and handshakes between vaults, with real cryptography. */
import { createHmac, hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { Vault } from '../../../../src/crypto/vault.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import type { TaskContext } from '../../../../src/kernel/node/tasks.ts';
import { sessionHandle, type VaultCall } from '../../../../src/kernel/vault.ts';
import { primitivesNode as primitives } from '../../../../src/platform/primitives.ts';
import * as acts from '../../../../src/protocols/peers/handshake/acts.ts';
import { rememberedNoncesMax } from '../../../../src/protocols/peers/handshake/compatible.ts';
import * as identity from '../../../../src/protocols/peers/handshake/identity.ts';
import type {
  HandshakeFields,
  HandshakeName,
  HandshakeStep,
  Settings,
} from '../../../../src/protocols/peers/handshake/steps.ts';
import { lowOrderKeys } from '../../../support/values/low-order-keys.ts';

const place = { link: 'other', session: '1' };
const handle = sessionHandle(place.link, place.session);
const text = Uint8Array.of(1, 2, 3);

function peer(name: string, handshake: HandshakeName = 'XX') {
  let draws = 0;
  const random = (bytes: number) => new Uint8Array(hash('sha256', `${name} ${draws++}`, 'buffer')).slice(0, bytes);
  const code = { name, acts: acts.handshakeActs, ciphers: acts.sessionCiphers };
  const vault = new Vault(code, { primitives, random, blobs: {} as TaskContext, pure: true });
  function run(call: VaultCall): unknown {
    const event = vault.run({ type: 'vault', ticket: null, calls: [call] });
    if (event.type === 'vaultRefused') throw new Error(event.reason);
    return event.results[0];
  }
  const step = (call: VaultCall) => run(call) as HandshakeStep;
  return {
    vault,
    run,
    key: run(identity.loadIdentity.call({})) as Uint8Array,
    initiate: (settings: Settings) => step(acts.initiate.call({ ...place, handshake, ...settings })),
    respond: (fields: HandshakeFields, settings: Settings = {}) =>
      step(acts.respond.call({ ...place, handshake, fields, ...settings })),
    proceed: (fields: HandshakeFields) => step(acts.proceed.call({ ...place, fields })),
    forget: () => run(acts.forgetSession.call(place)),
    exported: (label: string) =>
      vault.transact((context) => acts.exportedKey(context, place.link, place.session, label)),
  };
}
type Peer = ReturnType<typeof peer>;

const pair = (handshake: HandshakeName) => [peer('alice', handshake), peer('bob', handshake)] as const;
const fieldsOf = (step: HandshakeStep | undefined) => step!.written!.fields;

function connect(alice: Peer, bob: Peer, settings: Settings = {}): HandshakeStep[] {
  const steps = [alice.initiate({ peerKey: bob.key, ...settings })];
  steps.push(bob.respond(fieldsOf(steps[0])));
  while (steps.at(-1)!.written !== null) {
    steps.push((steps.length % 2 === 0 ? alice : bob).proceed(fieldsOf(steps.at(-1))));
  }
  return steps;
}

describe.each(['compatible', 'XX', 'XK', 'IK', 'X'] as const)('%s', (handshake) => {
  test("gives both ends the other's key, one binding and a session, and leaves nothing else", () => {
    const [alice, bob] = pair(handshake);
    const steps = connect(alice, bob);
    expect(steps.slice(1).map(({ read }) => read!.binding)).toEqual(
      steps.slice(0, -1).map(({ written }) => written!.binding),
    );
    expect(steps.at(-1)!.finished!.binding).toEqual(steps.at(-2)!.finished!.binding);
    expect([0, 1].map((side) => steps.findLast((_, index) => index % 2 === side)!.peerKey)).toEqual([
      bob.key,
      alice.key,
    ]);
    expect(alice.exported('a')).toEqual(bob.exported('a'));
    expect(alice.exported('a')).not.toEqual(bob.exported('b'));
    for (const { vault } of [alice, bob]) {
      expect(vault.entries().map((entry) => entry.handle)).toEqual(['identity', handle]);
    }
    alice.forget();
    expect(() => alice.exported('a')).toThrow('noSession');
  });

  test('refuses altered, replayed and reflected messages of the session', () => {
    const [alice, bob] = pair(handshake);
    connect(alice, bob);
    const sealed = alice.vault.seal(handle, text);
    expect(() => bob.vault.open(handle, sealed.with(sealed.length - 1, sealed.at(-1)! ^ 1))).toThrow('notAuthentic');
    expect(bob.vault.open(handle, sealed)).toEqual(text);
    expect(() => bob.vault.open(handle, sealed)).toThrow('replayed');
    expect(() => alice.vault.open(handle, sealed)).toThrow(/^(?:notAuthentic|replayed|oneWay)$/u);
  });

  test('refuses keys of low order or wrong length, and then accepts the true message once', () => {
    const [alice, bob] = pair(handshake);
    const fields = fieldsOf(alice.initiate({ peerKey: bob.key }));
    for (const bad of [...lowOrderKeys, text, new Uint8Array(33).fill(9)]) {
      expect(() => bob.respond({ ...fields, [handshake === 'compatible' ? 'key' : 'ephemeral']: bad })).toThrow(
        'badKey',
      );
    }
    expect(() => bob.respond({})).toThrow('malformed');
    expect(() => bob.proceed(fields)).toThrow('noHandshake');
    bob.respond(fields);
    expect(() => bob.respond(fields)).toThrow('replayed');
  });

  test('refuses a handshake that is reflected to its own identity', () => {
    const [alice, mirror] = [peer('alice', handshake), peer('alice', handshake)];
    mirror.vault.transact((context) => context.random(1));
    expect(() => connect(alice, mirror)).toThrow('reflected');
  });
});

test.each(['compatible', 'XX', 'XK', 'IK'] as const)(
  '%s refuses the answer of an earlier handshake, and goes on',
  (handshake) => {
    const [alice, bob] = pair(handshake);
    const earlier = connect(alice, bob);
    expect(alice.vault.open(handle, bob.vault.seal(handle, text))).toEqual(text);
    for (const end of [alice, bob]) end.forget();
    const first = fieldsOf(alice.initiate({ peerKey: bob.key }));
    expect(() => alice.proceed(fieldsOf(earlier[1]))).toThrow('notAuthentic');
    expect(() => alice.proceed(first)).toThrow(/^(?:malformed|reflected)$/u);
    expect(alice.proceed(fieldsOf(bob.respond(first))).finished).not.toBeNull();
  },
);

describe('Noise', () => {
  test.each([
    ['XX', '00 21 25'],
    ['XK', '02 21 25'],
    ['IK', '12 24'],
    ['X', '12'],
  ] as const)('grades %s as %s', (handshake, grades) => {
    expect(
      connect(...pair(handshake))
        .slice(1)
        .map(({ read }) => `${read!.source}${read!.destination}`)
        .join(' '),
    ).toBe(grades);
  });

  test('refuses another key than the pinned one, another prologue and another suite', () => {
    const peerKey = peer('carol').key;
    expect(() => connect(...pair('XX'), { peerKey })).toThrow('wrongKey');
    expect(() => peer('alice', 'XK').initiate({})).toThrow('badKey');
    for (const settings of [{ peerKey }, { prologue: text }, { cipher: 'AESGCM' }, { hash: 'BLAKE2s' }] as const) {
      expect(() => connect(...pair('XK'), settings)).toThrow('notAuthentic');
    }
  });

  test('carries a payload of bounded size, and nothing back in a one-way pattern', () => {
    const [alice, bob] = pair('X');
    expect(() => connect(alice, bob, { payload: new Uint8Array(65_440) })).toThrow('tooLarge');
    expect(connect(alice, bob, { payload: text })[1]!.read!.payload).toEqual(text);
    expect(() => bob.vault.seal(handle, text)).toThrow('oneWay');
  });
});

describe('the deployed handshake', () => {
  test('answers a challenge with its HMAC under the digest of the shared secret', () => {
    const [alice, bob] = pair('compatible');
    const [first, second] = connect(alice, bob);
    const shared = hash(
      'sha256',
      primitives.agree(alice.vault.transact(identity.identityOf).secret, bob.key)!,
      'buffer',
    );
    expect(toHex(fieldsOf(second).response!)).toBe(
      createHmac('sha256', shared).update(fieldsOf(first).challenge!).digest('hex'),
    );
  });

  test('keeps its weaknesses: any responder, no proof from the initiator, one key for all sessions', () => {
    const [alice, bob] = pair('compatible');
    expect(connect(alice, bob, { peerKey: peer('carol').key })[2]!.peerKey).toEqual(bob.key);
    bob.forget();
    expect(bob.respond({ key: alice.key, challenge: new Uint8Array(32) }).finished).not.toBeNull();
    expect(bob.vault.open(handle, alice.vault.seal(handle, text))).toEqual(text);
  });

  test('remembers a bounded number of nonces', () => {
    const [alice, bob] = pair('compatible');
    connect(alice, bob);
    for (let count = 0; count <= rememberedNoncesMax; count += 1) alice.vault.seal(handle, text);
    expect(alice.vault.get(handle)).toHaveProperty('state.nonces.length', rememberedNoncesMax);
  });
});

describe('an identity', () => {
  test('survives a restart, and has an id, a fingerprint and a separate signing key', () => {
    const { vault, run, key } = peer('alice');
    vault.crash();
    expect(run(identity.loadIdentity.call({}))).toEqual(key);
    expect(identity.idOf(key)).toBe(hash('sha256', key).slice(0, 32));
    expect(identity.fingerprintOf(new Uint8Array(32))).toBe('6668 7aad f862 bd77 6c8f c18b 8e9f 8e20');
    expect(vault.transact(identity.signingSecretOf)).not.toEqual(vault.transact(identity.identityOf).secret);
  });

  test('is refused when it is damaged, and not replaced', () => {
    const { vault, run, key } = peer('alice');
    for (const value of [null, 'text', { secret: text, publicKey: key }, { secret: key, publicKey: key }]) {
      vault.load([{ handle: 'identity', value, keep: 'disk' }]);
      expect(() => run(identity.loadIdentity.call({}))).toThrow('damagedIdentity');
      expect(vault.get('identity')).toBe(value);
    }
  });

  test('in a scenario is known to the other nodes', () => {
    const [alice, bob] = pair('XX');
    alice.vault.load([]);
    expect(() => alice.initiate({})).toThrow('noIdentity');
    expect([alice.run(identity.loadIdentity.call({ scenarioNode: 'a' }))]).toEqual(
      bob.run(identity.scenarioKeys.call({ nodes: ['a'] })),
    );
    expect(() => alice.run(identity.loadIdentity.call({}))).toThrow('scenarioIdentity');
  });
});
