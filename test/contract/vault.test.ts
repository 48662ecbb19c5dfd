/** What every vault promises to acts, in the simulator, on a live node and in the checker. */
import { describe, expect, test } from 'vitest';
import { vault as command } from '../../src/authoring/actors/define.ts';
import {
  ActRefused,
  defineAct,
  forgetEntries,
  keepPrivate,
  type ActContext,
  type Keep,
} from '../../src/crypto/acts.ts';
import type { Primitives } from '../../src/crypto/primitives.ts';
import { standInPrimitives } from '../../src/crypto/stand-in-primitives.ts';
import { SymbolicPrimitives } from '../../src/crypto/symbolic/primitives.ts';
import { Vault } from '../../src/crypto/vault.ts';
import { blobsForActs, seededBytes } from '../../src/host/vault-ports.ts';
import type { Value } from '../../src/kernel/codec.ts';
import { seedKey } from '../../src/kernel/draws.ts';
import { limits } from '../../src/kernel/limits.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { sessionHandle } from '../../src/kernel/vault.ts';
import { openLiveVault } from '../../src/live/node/host/node-vault.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { counting, lease } from '../support/actors/whispers.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { lowOrderKeys } from '../support/values/low-order-keys.ts';

const put = defineAct('test/put', ({ handle, value, keep }: { handle: string; value: Value; keep: Keep }, vault) => {
  vault.put(handle, value, keep);
  return vault.list('');
});
const refuse = defineAct('test/refuse', () => {
  throw new ActRefused('no');
});
const code = { name: 'tested', acts: [put, refuse, lease], ciphers: [counting] };
const putting = (handle: string, value: Value, keep: Keep = 'memory') => put.call({ handle, value, keep });
const blobs = blobsForActs(new BlobStore(sha256Node));

/** Each call begins the next incarnation. */
type Lives = () => Vault;

function inMemory(
  primitives: Primitives,
  draw = (n: number, bytes: number) => seededBytes(seedKey(n, 0), bytes),
): Lives {
  let draws = 0;
  const vault = new Vault(code, { primitives, blobs, random: (bytes) => draw((draws += 1), bytes) });
  return () => {
    vault.crash();
    return vault;
  };
}

const worlds: Record<string, () => Lives> = {
  'seeded, with stand-ins': () => inMemory(standInPrimitives),
  'seeded, with real cryptography': () => inMemory(primitivesNode),
  live:
    (folder = temporaryFolder()) =>
    () =>
      openLiveVault(code, folder, new BlobStore(sha256Node)),
  symbolic: (symbols = new SymbolicPrimitives()) =>
    inMemory(symbols, (n, bytes) => symbols.terms.leaf('random', `${n}`, bytes).bytes),
};

describe.each(Object.entries(worlds))('the entries of a vault that is %s', (_, make) => {
  test('are changed by all acts of a command in order, or by none', () => {
    const life = make();
    const vault = life();
    expect(vault.run(command([1], putting('b', 1, 'disk'), putting('a', 2)))).toEqual({
      type: 'vaultDone',
      ticket: [1],
      results: [['b'], ['a', 'b']],
    });
    const before = vault.entries();
    expect(
      vault.run(
        command(
          2,
          putting('b', 3, 'disk'),
          forgetEntries.call({ handles: ['a', 'b'] }),
          putting('c', 4),
          refuse.call({}),
        ),
      ),
    ).toEqual({ type: 'vaultRefused', ticket: 2, call: 3, reason: 'no' });
    expect(vault.entries()).toEqual(before);
    expect(life().entries()).toEqual([{ handle: 'b', value: 1, keep: 'disk' }]);
  });

  test('leave the disk when they are forgotten or moved to memory', () => {
    const life = make();
    life().run(command(0, putting('a', 1, 'disk'), putting('b', 1, 'disk'), putting('c', Uint8Array.of(7), 'disk')));
    life().run(command(0, putting('a', 2), keepPrivate.call({ name: 'text', bytes: Uint8Array.of(1) })));
    life().run(command(0, forgetEntries.call({ handles: ['b'] })));
    expect(life().entries()).toEqual([{ handle: 'c', value: Uint8Array.of(7), keep: 'disk' }]);
  });

  test('hold sessions, which a refusal leaves unchanged and a restart ends', () => {
    const [life, handle, text] = [make(), sessionHandle('peer-00', 's'), Uint8Array.of(1, 2, 3)];
    const vault = life();
    vault.run(command(0, lease.call({ peer: 'peer-00' })));
    const sealed = vault.seal(handle, text);
    expect(vault.seal(handle, text)).not.toEqual(sealed);
    const before = vault.entries();
    expect(() => vault.open(handle, sealed.with(0, 0))).toThrow('notAuthentic');
    expect(vault.entries()).toEqual(before);
    expect([...vault.open(handle, sealed)]).toEqual([...text]);
    expect(() => vault.run(command(0, putting(handle, 1, 'disk')))).toThrow('must be kept in memory');
    expect(() => life().seal(handle, text)).toThrow('unknownSession');
  });
});

describe.each(Object.entries(worlds))('the primitives of a vault that is %s', (world, make) => {
  const within = (work: (vault: ActContext) => void) => () => make()().transact(work);
  const [text, other] = [Uint8Array.of(1, 2, 3, 4, 5), Uint8Array.of(1, 2, 3, 4, 5, 0)];

  test(
    'agree on a secret, but not with a bad key',
    within(({ primitives: p, random }) => {
      const [a, b, c] = [random(32), random(32), random(32)];
      expect(p.agree(a, p.publicKey(b))).toHaveLength(32);
      expect(p.agree(a, p.publicKey(b))).toEqual(p.agree(b, p.publicKey(a)));
      expect(p.agree(a, p.publicKey(b))).not.toEqual(p.agree(c, p.publicKey(b)));
      for (const key of [...lowOrderKeys, text]) expect(p.agree(a, key)).toBeUndefined();
    }),
  );

  test(
    'open only what was sealed with that key, nonce and associated data',
    within(({ primitives: p, random }) => {
      const [key, nonce] = [random(32), new Uint8Array(12)];
      const sealed = p.seal('ChaChaPoly', key, nonce, text, other);
      expect([sealed.length, ...p.open('ChaChaPoly', key, nonce, text, sealed)!]).toEqual([22, ...other]);
      expect(
        [
          p.open('AESGCM', key, nonce, text, sealed),
          p.open('ChaChaPoly', random(32), nonce, text, sealed),
          p.open('ChaChaPoly', key, nonce.with(11, 1), text, sealed),
          p.open('ChaChaPoly', key, nonce, other, sealed),
          p.open('ChaChaPoly', key, nonce, text, text),
        ].filter(Boolean),
      ).toEqual([]);
      // Terms have no bits.
      const bits = world === 'symbolic' ? 0 : 8 * sealed.length;
      for (let bit = 0; bit < bits; bit += 1) {
        expect(
          p.open('ChaChaPoly', key, nonce, text, sealed.with(bit >> 3, sealed[bit >> 3]! ^ (1 << (bit & 7)))),
        ).toBeUndefined();
      }
    }),
  );

  test(
    'authenticate one text under one key, and derive distinct keys',
    within(({ primitives: p, random }) => {
      const [a, b] = [random(32), random(32)];
      const [signature, mac] = [p.sign(a, text), p.mac('SHA256', a, text)];
      const tries = [
        [a, text],
        [b, text],
        [a, other],
      ] as const;
      expect(tries.map(([key, bytes]) => p.verify(p.verifyingKey(key), bytes, signature))).toEqual([
        true,
        false,
        false,
      ]);
      expect(tries.map(([key, bytes]) => p.verifyMac('SHA256', key, bytes, mac))).toEqual([true, false, false]);
      const derived = tries.flatMap(([key, info]) => p.deriveKeys('SHA256', a, key, info, 3));
      const keys = [mac, p.hash('SHA256', a), p.hash('BLAKE2s', a), ...derived];
      expect([signature.length, new Set(keys.map(String)).size, ...new Set(keys.map(({ length }) => length))]).toEqual([
        64, 12, 32,
      ]);
    }),
  );
});

test('the stand-in for RSA unwraps only with the right key', () => {
  const { rsaKeys, rsaWrap, rsaUnwrap } = standInPrimitives;
  const [key, entropy] = [seededBytes(seedKey(1, 0), 32), seededBytes(seedKey(2, 0), 32)];
  const { secret, publicKey } = rsaKeys(entropy);
  const wrapped = rsaWrap(publicKey, key, entropy)!;
  expect([publicKey.length, wrapped.length, rsaUnwrap(secret, wrapped)]).toEqual([256, 256, key]);
  const refused = [
    rsaUnwrap(rsaKeys(key).secret, wrapped),
    rsaUnwrap(secret, wrapped.with(40, ~wrapped[40]!)),
    rsaWrap(key, key, key),
  ];
  expect(refused.filter(Boolean)).toEqual([]);
});

test('a vault has limits on one entry, on all bytes and on the number of entries', () => {
  const vault = inMemory(standInPrimitives)();
  const fill = (count: number, value: Value) => () =>
    vault.transact((context) => {
      for (let index = 0; index < count; index += 1) context.put(`${index}`, value, 'memory');
    });
  const large = new Uint8Array(limits.vaultEntryBytesMax);
  expect(fill(1, large)).toThrow('entryTooLarge');
  expect(fill(17, large.subarray(10))).toThrow('vaultFull');
  expect(fill(limits.vaultEntriesMax + 1, 0)).toThrow('vaultFull');
  expect(fill(16, large.subarray(10))).not.toThrow();
});

test('mistakes in acts are named', () => {
  let hidden = 0;
  const counts = defineAct('test/count', () => (hidden += 1));
  const changes = defineAct('test/change', (_, vault) => (vault.get('list') as number[]).push(1));
  const ports = { primitives: standInPrimitives, blobs, random: () => new Uint8Array(0), pure: true };
  const vault = new Vault({ name: 'careless', acts: [put, counts, changes] }, ports);
  expect(() => vault.run(command(0, counts.call({})))).toThrow('test/count (role careless) gave two results');
  expect(() => vault.run(command(0, putting('list', []), changes.call({})))).toThrow('changed an entry in place');
  expect(() => vault.run(command(0, refuse.call({})))).toThrow("add it to the role's `acts`");
  expect(() => new Vault({ name: 'careless', acts: [put, { ...put }] }, ports)).toThrow('two acts named test/put');
});
