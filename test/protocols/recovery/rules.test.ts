import { describe, expect, it } from 'vitest';
import { ActRefused } from '../../../src/crypto/acts.ts';
import { Vault } from '../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../src/host/vault-ports.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { selectForBackup, restoreStorage } from '../../../src/kernel/storage/recovery.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { chainRecoveryPhrases, validatorRecovery } from '../../../src/protocols/chain/recovery.ts';
import { workerRecovery } from '../../../src/protocols/learning/private-training/recovery.ts';
import { requireMaskableSum } from '../../../src/protocols/learning/secure-sum/client.ts';
import { sphinxKeyRecovery } from '../../../src/protocols/mixnet/key-acts.ts';
import { grantConsent } from '../../../src/protocols/personal-data/consent.ts';
import { chargedBudget, enrolPerson } from '../../../src/protocols/personal-data/store.ts';
import { raftRecovery } from '../../../src/protocols/raft/recovery.ts';
import { observed } from '../../support/simulations/observations.ts';

const restoring = { atUs: Date.UTC(2026, 0) * 1_000, rewinds: false };

describe('a restored worker', () => {
  const [ada, limit] = [
    { subject: 'ada', dataProduct: 'scans' },
    { epsilon: 3, delta: 1e-5 },
  ];
  const consentFrom = (year: number) =>
    grantConsent({
      ...ada,
      purpose: 'triage',
      retention: { from: `${year}-01-01T00:00:00Z`, until: '2040-01-01T00:00:00Z' },
    });

  function vaultOf(entries: ValueMap) {
    const held = new Map(Object.entries(entries));
    const ports = {
      primitives: primitivesNode,
      blobs: blobsForActs(new BlobStore(sha256Node)),
      random: (n: number) => new Uint8Array(n),
    };
    const context = new Vault({ name: 'worker' }, ports).transact((one) => one);
    return { held, vault: { ...context, get: (handle: string) => held.get(handle), put: held.set.bind(held) } };
  }

  const original = vaultOf({});
  enrolPerson(original.vault, 'worker-00', consentFrom(2020), limit);
  const stored = { records: { 'personal-rows': 1, shard: 2 }, vault: Object.fromEntries(original.held) };

  it('has a backup without any person', () => {
    expect(Object.keys(stored.vault)).toContain('personal/key/ada');
    expect(selectForBackup(workerRecovery, stored)).toEqual({ records: { shard: 2 }, vault: {} });
  });

  it('takes no former consent, opens no budget for a new one, and masks no round', () => {
    const { vault } = vaultOf(restoreStorage(workerRecovery, stored, restoring).vault);
    expect(() => enrolPerson(vault, 'worker-00', consentFrom(2020), limit)).toThrow(new ActRefused('revoked'));
    enrolPerson(vault, 'worker-00', consentFrom(2027), limit);
    expect(chargedBudget(vault, 'worker-00', ada, { samplingRate: 1, noiseMultiplier: 2, steps: 1 }, limit)).toBe(
      'missingBudget',
    );
    expect(() => requireMaskableSum(vault, 1_000_000)).toThrow('alreadyMasked');
  });
});

it('no backup holds a key of a mix', () => {
  expect(selectForBackup(sphinxKeyRecovery, { records: {}, vault: { 'mixnet/key/3.0': 1 } }).vault).toEqual({});
});

it('a member whose backup has no vote keeps no record of Raft, and a validator without a vault is suspended', () => {
  expect(restoreStorage(raftRecovery, { records: { 'log/1': 1, other: 2 }, vault: {} }, restoring).records).toEqual({
    other: 2,
  });
  const { vault } = restoreStorage(validatorRecovery, { records: {}, vault: {} }, restoring);
  expect(vault).toMatchObject({ 'chain/signer': { isSuspended: true } });
  expect([1, 3, 4, 5].map((nodes) => raftRecovery.atOnceMax!(nodes))).toEqual([0, 1, 1, 2]);
  expect([1, 3, 4, 7].map((nodes) => validatorRecovery.atOnceMax!(nodes))).toEqual([0, 0, 1, 2]);
});

describe('the properties of a drill', () => {
  const final = (at: number, node: string, height: number): Observation =>
    observed(at, node, 'block-finalized', { height, digest: 'd' });
  const restored = [
    final(1, 'validator-00', 5),
    observed(2, 'validator-01', 'world-restored', { backup: { recoversWithinUs: 10_000 } }),
  ];
  const end = observed(20, '', 'world-run-ended', { complete: true });
  const suspended = observed(3, 'validator-01', 'signing-suspended');
  const holding = (...observations: readonly Observation[]): boolean[] =>
    chainRecoveryPhrases.map((property) => {
      const state = property.start();
      return observations
        .filter(({ kind }) => property.watches.includes(kind))
        .every((one) => property.observe(state, one).holds);
    });

  it('fail for a node that stays behind, and for one that catches up and never takes part', () => {
    expect(holding(...restored, final(4, 'validator-01', 4), end)).toEqual([false, false]);
    expect(holding(...restored, suspended, final(4, 'validator-01', 6), end)).toEqual([true, false]);
    const resumed = observed(4, 'validator-01', 'signing-resumed');
    expect(holding(...restored, suspended, resumed, final(5, 'validator-01', 6), end)).toEqual([true, true]);
  });
});
