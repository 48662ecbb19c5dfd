/** A site's account across trainings, in a vault that restarts after every round. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { defineAct } from '../../../../src/crypto/acts.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../../src/host/vault-ports.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import type { VaultCall } from '../../../../src/kernel/vault.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { notesOnDeclining, whySiteDeclines } from '../../../../src/protocols/learning/learner/site-limit.ts';
import {
  resetSiteAccount,
  siteAccountHandle,
  siteAccountIn,
  type SiteUse,
} from '../../../../src/protocols/learning/private-training/site-budget.ts';
import { chargeSite } from '../../../../src/protocols/learning/private-training/worker-acts.ts';
import { personalHandles } from '../../../../src/protocols/personal-data/store.ts';

/** At δ = 0.00001 the Gaussian mechanism gives ε = 0.93, 1.36, 1.70 and 1.99 for one to four of these rounds. */
const privacy = {
  mechanism: 'dp-sgd',
  epsilon: 1.5,
  delta: 1e-5,
  clip: 1,
  noiseMultiplier: 4,
  samplingRate: 1,
  steps: 1,
} as const;

const reset = defineAct('test/reset', (_, vault) => resetSiteAccount(vault));
const put = defineAct('test/put', (entries: ValueMap, vault) => {
  for (const [handle, value] of Object.entries(entries)) vault.put(handle, value, 'disk');
  return null;
});

function newSite() {
  const blobs = blobsForActs(new BlobStore(sha256Node));
  const vault = new Vault(
    { name: 'site', acts: [chargeSite, reset, put] },
    { primitives: standInPrimitives, blobs, random: (bytes) => new Uint8Array(bytes) },
  );
  function round(use: Partial<SiteUse> = {}): string {
    const call = chargeSite.call({ privacy, training: 1, epsilonMax: null, ...use });
    const event = vault.run({ type: 'vault', ticket: null, calls: [call] });
    vault.crash();
    return event.type === 'vaultDone' ? 'paid' : event.reason;
  }
  return { vault, round };
}

test("a scenario's ε limits its training, and the owner's all trainings together", () => {
  const { round } = newSite();
  expect([1, 1, 1, 2, 2, 3, 1].map((training) => round({ training, epsilonMax: 1.8 }))).toEqual([
    'paid',
    'paid',
    'spentBudget',
    'paid',
    'spentSiteBudget',
    'spentSiteBudget',
    'earlierTraining',
  ]);
  expect(round({ training: 3, epsilonMax: 2.1 })).toBe('paid');
});

test('an account that was opened for rows keeps its charges when the site finds its persons', () => {
  const { round } = newSite();
  const asPersons = { namesPersons: true } as const;
  expect([round(), round(asPersons), round(asPersons)]).toEqual(['paid', 'paid', 'spentBudget']);
});

test('no later scenario raises or dodges the limit of a site', async () => {
  const { round } = newSite();
  expect([round(), round()]).toEqual(['paid', 'paid']);
  const later = fc.record({
    mechanism: fc.constantFrom('dp-sgd', 'dp-fedavg'),
    epsilon: fc.constantFrom(100, 1e6),
    delta: fc.constantFrom(1e-5, 0.5),
    mock: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.option(later), fc.integer({ min: 1, max: 9 }), (changed, training) => {
      const refusal = changed === null || changed.mock ? 'noiseRequired' : 'spentSiteBudget';
      expect(round({ training, privacy: changed && { ...privacy, ...changed } })).toBe(refusal);
    }),
    { numRuns: 20 },
  );
  expect(round({ training: 2, privacy: null, epsilonMax: 'off' })).toBe('paid');
});

test('a training without noise is remembered, and a row pays double under dp-fedavg', () => {
  const { vault, round } = newSite();
  round({ privacy: null });
  round({ training: 2, privacy: { ...privacy, mechanism: 'dp-fedavg', noiseMultiplier: 8 } });
  expect(vault.transact(siteAccountIn)).toMatchObject({
    hasUnnoised: true,
    charges: [{ noiseMultiplier: 4, steps: 1 }],
  });
});

test('a restored account waits for its owner, a reset refunds nothing, and an unreadable one pays nothing', () => {
  const { vault, round } = newSite();
  round();
  const run = (call: VaultCall) => vault.run({ type: 'vault', ticket: null, calls: [call] });
  run(put.call({ [personalHandles.restored]: '2030-01-01T00:00:00Z' }));
  expect(round()).toBe('restoredAccount');
  expect(run(reset.call({}))).toMatchObject({ results: [true] });
  expect([round(), round()]).toEqual(['paid', 'spentSiteBudget']);
  run(put.call({ [siteAccountHandle]: { ...vault.transact(siteAccountIn), format: 2 } }));
  expect(round({ epsilonMax: 'off' })).toBe('unreadableAccount');
});

test('a site declines a new training that it cannot pay for, but returns to the one that it paid', () => {
  const { vault, round } = newSite();
  const declines = (number: number, training: ValueMap): string | null =>
    vault.transact((entries) => whySiteDeclines({ training, trainingRun: { number } }, entries));
  expect(declines(1, { dataset: 'digits' })).toBeNull();
  expect([round(), round(), declines(1, { dataset: 'sites', privacy })]).toEqual(['paid', 'paid', null]);
  expect(declines(2, { dataset: 'sites', privacy })).toContain('budget for all trainings is spent');
  expect(declines(1, { dataset: 'sites' })).toContain('adds no noise');
  expect(declines(2, { dataset: 'digits' })).toContain('needs `dataset: sites`');
  for (const training of [{ dataset: 'sites', privacy }, { dataset: 'sites' }, { dataset: 'digits' }] as ValueMap[]) {
    const notesWith = (limits: ValueMap) =>
      vault.transact((entries) => notesOnDeclining({ training, trainingRun: { number: 2 }, ...limits }, entries));
    expect(declines(2, training)).toContain('owner can write');
    expect(declines(2, training)).not.toContain('1.5');
    expect(notesWith({})).toEqual([expect.stringMatching(/first private training.* ε = 1\.5$/u)]);
    expect(notesWith({ epsilonMax: 1 })).toEqual([]);
  }
});

test.each([
  [{ privacy: { ...privacy, mechanism: 'dp-fedavg', noiseMultiplier: 8 } }, 'without noise'],
  [{ privacy: { ...privacy, mechanism: 'other' }, secureAggregation: {} }, 'without noise'],
  [{ siteMetrics: 'shared' }, 'without noise'],
  [{ selection: { by: 'oort' } }, 'without noise'],
  [{ consent: { rows: 'dealt' } }, 'without noise'],
  [{ privacy: { ...privacy, steps: -1 } }, "outside the accountant's range"],
] as const)('a site declines the prepared options %j', (changed, words) => {
  const training = { dataset: 'sites', privacy, ...changed };
  expect(whySiteDeclines({ training, epsilonMax: 10 }, new Map())).toContain(words);
});
