/**
 * Unsafe roles that are written in unusual ways. The checker finds the attack or refuses the model, and never passes
 * it.
 */
import {
  MacSchema,
  NonceSchema,
  Private,
  Schema,
  SignatureSchema,
  agreement,
  defineAct,
  privateHandle,
  protocol,
  role,
  sealedSchema,
  secret,
  securityObservations,
  sessionHandle,
  violated,
  type ActContext,
  type Property,
} from 'orrery';
import { expect, it } from 'vitest';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { nodesOf } from '../../../src/checker/actors/system.ts';
import { intruderModel } from '../../../src/checker/intruder/intruder-model.ts';
import { concatBytes, equalBytes, toHex } from '../../../src/kernel/encoding/bytes.ts';
import { counting } from '../../support/actors/whispers.ts';
import { checked } from './attacks.ts';

type Make = (key: Uint8Array, vault: ActContext) => Uint8Array;

const [none, nonce] = [new Uint8Array(0), new Uint8Array(12)];
const lost: Property = {
  name: 'lost',
  kind: 'always',
  watches: ['world-intruder-learned'],
  start: () => null,
  observe: () => violated('a secret is lost'),
};
const failures = (one: RoleDefinition, properties: Property[] = [lost]): readonly string[] =>
  checked(intruderModel({ nodes: nodesOf([{ role: one, count: 2 }]), intruder: { messages: 1 }, properties })).failed;

/** Each node draws a key and shows a token, if it makes one. It makes a secret of any token that it gets. */
function trader(token: Schema.Codec<Uint8Array>, make: Make | null, take: (token: Uint8Array) => Make): RoleDefinition {
  const show = defineAct('test/show', (_: Record<never, never>, vault) => {
    vault.put('key', vault.random(32), 'memory');
    return make?.(vault.get('key') as Uint8Array, vault) ?? null;
  });
  const use = defineAct('test/use', (input: { token: Uint8Array }, vault) => {
    const made = take(input.token)(vault.get('key') as Uint8Array, vault);
    if (made !== none) vault.markSecret('made', made);
    return null;
  });
  return role('trader', {
    protocol: protocol('trade', { messages: { Token: { token } } }),
    acts: [show, use],
    start: (node) => node.vault(0, show.call({})),
    on: {
      Token: (message, node) => node.vault(0, use.call(message)),
      vaultDone({ results: [result] }, node) {
        if (result instanceof Uint8Array) node.send('trader-00', 'Token', { token: result });
      },
    },
  });
}

const hashed: Make = (key, { primitives }) => primitives.hash('SHA256', key);
const sealing =
  (text: Uint8Array): Make =>
  (key, { primitives }) =>
    primitives.seal('AESGCM', key, nonce, none, text);

it.each<[string, Schema.Codec<Uint8Array>, Make]>([
  ['a nonce that is a hash', NonceSchema, hashed],
  ['a MAC that is a hash', MacSchema, hashed],
  ['a signature', SignatureSchema, (key, { primitives }) => primitives.sign(key, none)],
  ['a ciphertext', sealedSchema([[]]), sealing(none)],
  ['a ciphertext in plain bytes', Schema.Uint8Array, sealing(none)],
])('replays %s to a role that only compares it', (_, schema, make) => {
  expect(
    failures(
      trader(
        schema,
        make,
        (token) =>
          (...own) =>
            equalBytes(token, make(...own)) ? token : none,
      ),
    ),
  ).toEqual(['lost']);
});

it('puts its own key into a field of plain bytes', () => {
  const agrees =
    (token: Uint8Array): Make =>
    (key, { primitives }) =>
      primitives.agree(key, token) ?? none;
  expect(failures(trader(Schema.Uint8Array, (key, { primitives }) => primitives.publicKey(key), agrees))).toEqual([
    'lost',
  ]);
});

it('fills a field of plain bytes that it has never heard', () => {
  expect(failures(trader(Schema.Uint8Array, null, (token) => () => token))).toEqual(['lost']);
});

it('computes a MAC that is a hash of public values', () => {
  const compares =
    (token: Uint8Array): Make =>
    (_, vault) =>
      equalBytes(token, hashed(nonce, vault)) ? token : none;
  expect(failures(trader(MacSchema, null, compares))).toEqual(['lost']);
});

it('forges a MAC in a field of plain bytes', () => {
  const verifies =
    (token: Uint8Array): Make =>
    (_, { primitives }) =>
      primitives.verifyMac('SHA256', nonce, nonce, token) ? token : none;
  expect(
    failures(trader(Schema.Uint8Array, (_, { primitives }) => primitives.mac('SHA256', nonce, none), verifies)),
  ).toEqual(['lost']);
});

it('refuses a role that uses a nonce twice', () => {
  const twice: Make = (...own) => concatBytes(sealing(none)(...own), sealing(nonce)(...own));
  expect(() => failures(trader(Schema.Uint8Array, twice, () => () => none))).toThrow(
    'two ciphertexts have the same key and nonce',
  );
});

it('reads private content in a session whose key it has', () => {
  const begin = defineAct('test/begin', (_: Record<never, never>, vault) => {
    vault.put(privateHandle('text'), vault.random(32), 'memory');
    vault.markSecret('text', vault.get(privateHandle('text')) as Uint8Array);
    vault.put(
      sessionHandle('teller-00', 's'),
      { cipher: counting.name, state: { key: new Uint8Array(32), next: 0 } },
      'memory',
    );
    return null;
  });
  expect(
    failures(
      role('teller', {
        protocol: protocol('tales', { messages: { Tale: { text: Private } }, sealed: ['Tale'] }),
        acts: [begin],
        ciphers: [counting],
        start: (node) => node.vault(0, begin.call({})),
        on: {
          vaultDone: (_, node) =>
            node.sendSealed('teller-00', 's', 'Tale', { text: { private: privateHandle('text') } }),
        },
      }),
    ),
  ).toEqual(['lost']);
});

it.each([
  [
    'secret-claimed',
    (peer: string) => ({ secret: 'kye', peer }),
    'claims the secret "kye", which none of its acts has marked',
  ],
  ['secret-claimed', () => ({ secret: 'key', peer: 'owner-01' }), 'the peer "owner-01", which is not a key'],
  [
    'agreement-claimed',
    () => ({ side: 'initiator', peer: 'owner-01', binding: '' }),
    'the peer "owner-01", which is not a key',
  ],
  ['key-owned', (_: string, key: string) => ({ key }), 'owns several keys'],
] as const)('refuses a %s that it could not hold the role to', (kind, dataOf, words) => {
  const begin = defineAct('test/begin', (_: Record<never, never>, { primitives, random, markSecret }) => {
    markSecret('key', nonce);
    return [random(32), random(32)].map((key) => toHex(primitives.publicKey(key)));
  });
  const owner = role('owner', {
    protocol: protocol('claims', { messages: { Nothing: {} }, observations: securityObservations }),
    acts: [begin],
    start: (node) => node.vault(0, begin.call({})),
    on: {
      vaultDone({ results }, node) {
        const keys = results[0] as [string, string];
        node.observe('key-owned', { key: keys[0] });
        node.observe(kind as 'key-owned', dataOf(...keys) as never);
      },
    },
  });
  expect(() => failures(owner, [secret, agreement])).toThrow(words);
});
