/** An owner of data, against the real ledger and requester. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { clientRole } from '../../../src/actors/chain/client/chart.ts';
import type { Part } from '../../../src/actors/chain/client/part.ts';
import type { Step } from '../../../src/actors/chain/client/step.ts';
import type { RoleDefinition } from '../../../src/actors/define.ts';
import { owner, owning } from '../../../src/actors/market/owner.ts';
import { advanceLease } from '../../../src/actors/market/owner/leases.ts';
import { firstState, restore, type State } from '../../../src/actors/market/owner/state.ts';
import type { ActContext } from '../../../src/crypto/acts.ts';
import { decode, type ValueMap } from '../../../src/kernel/codec.ts';
import { privacyLoss } from '../../../src/ml/privacy/accountant.ts';
import type { DataLease } from '../../../src/protocols/market/data-leases/entries.ts';
import { statedArtifactOf } from '../../../src/protocols/market/data-leases/stated-artifact.ts';
import { trainingDigest } from '../../../src/protocols/market/home/terms.ts';
import type { Charge } from '../../../src/protocols/personal-data/budget.ts';
import { afterEnd, clinicRun, inRound, lease, offering, revocation } from './owner-stories.ts';

const revoking = [...offering(), lease(), revocation(inRound(2)), lease({}, afterEnd)];
const spending = [...offering({ epsilon: 2.6 }), lease(), lease({}, afterEnd)];

test('a revocation ends the lease with a refund, and the product goes on without that person', async () => {
  const run = await clinicRun(revoking);
  expect(run.findings).toEqual([]);
  expect(run.ends).toEqual([
    ['consentRevoked', 1, 100],
    ['allRounds', 2, 0],
  ]);
  expect(run.seen('lease-rows-opened').at(-1)!['persons']).toEqual([1, 2, 3]);
  expect(JSON.stringify(run.observations)).not.toMatch(/adalind|61\.234567/u);
});

test('budgets count over all leases and through a loss of power, which costs no second charge', async () => {
  const faults = [{ id: 'power', at: inRound(2), powerOff: { owner: 1 }, restart: '200ms' }];
  const run = await clinicRun(spending, { faults });
  expect(run.findings).toEqual([]);
  expect(run.ends).toEqual([
    ['allRounds', 2, 0],
    ['budgetSpent', 1, 100],
  ]);
  const opened = run.seen('lease-rows-opened');
  const after = (steps: number) => privacyLoss({ ...(opened[0]!['charge'] as Charge), steps }, 1e-5, 'pld').epsilon;
  expect(opened.map(({ epsilon }) => epsilon)).toEqual([1, 2, 2, 3].map(after));
  expect(run.seen('product-withdrawn')).toHaveLength(1);
});

test('a consent that expires ends the lease', async () => {
  const madeUp = { purpose: 'triage', until: '1970-01-01T00:00:03Z' };
  const run = await clinicRun([...offering({ madeUp }), lease({ rounds: 20 })]);
  expect(run.findings).toEqual([]);
  const [[reason, done, refund]] = run.ends as [[string, number, number]];
  expect([reason, refund]).toEqual(['consentExpired', 100 * (20 - done)]);
});

test('a lease that the owner will not run is refunded with a reason, and charges no budget', async () => {
  const unfit = [{ delta: 0.01 }, { model: 'linear-svm.ts' }, { model: { layers: ['dense 3'] } }];
  const run = await clinicRun([...offering(), ...unfit.map((training) => lease(training))]);
  expect(run.findings).toEqual([]);
  const reasons = ['deltaTooHigh', 'unfitModel', 'unknownModel'];
  expect(run.ends.toSorted()).toEqual(reasons.map((reason) => [reason, 0, 200]));
  expect(run.seen('lease-rows-opened')).toEqual([]);
});

test.each([
  [{ epsilonMax: 1 }, 'epsilonTooHigh'],
  [{ price: 101 }, 'offerChanged'],
])('an offer of %j that overtakes a lease refuses it', async (change, reason) => {
  const changing = { at: '1200ms', name: 'market.offer', input: { product: 'vitals', ...change } };
  const run = await clinicRun([...offering(), lease(), changing]);
  expect(run.ends).toEqual([[reason, 0, 200]]);
});

test('a withdrawal lets a begun lease end, here with a model that the owner has installed', async () => {
  const withdrawal = { at: inRound(1), name: 'market.offer', input: { product: 'vitals', withdraw: true } };
  const sections = { owner: { models: { svm: './linear-svm.ts' } } };
  const calls = [...offering(), lease({ model: 'svm' }), withdrawal];
  const run = await clinicRun(calls, sections, { folder: 'examples/own-model' });
  expect(run.findings).toEqual([]);
  expect(run.ends).toEqual([['allRounds', 2, 0]]);
  expect(run.seen('product-withdrawn')).toHaveLength(1);
});

test('stored records of format 1 still give the offer, the terms and the last round', () => {
  const state = firstState({ models: {}, roundGflopMax: 1 });
  const own = { state, set: (changes: Partial<State>) => void Object.assign(state, changes) };
  restore(own, decode(new Uint8Array(readFileSync('test/compatibility/stored/owner/records.cbor'))) as ValueMap);
  expect(Object.values(state.offers).map(({ name, price }) => [name, price])).toEqual([['vitals', 100]]);
  const [id, run] = Object.entries(state.runs)[0]!;
  expect(trainingDigest(run.training)).toBe('4a698da17ea6658492b1cc36ef37f9aaea30060158113cb5cb59d7ae52324f4e');
  const entry = { id, status: 'running', done: 2, confirmed: { artifact: run.results[0]!.hash } } as DataLease;
  own.set({ leases: { [id]: { entry, at: run.height } } });
  const { call } = advanceLease({} as Step, own, id)!;
  expect(call.type === 'deliver-round' && statedArtifactOf(call.artifact)).toMatchObject({ job: id, rounds: 3 });
});

describe('planted bugs', () => {
  function losingWritesOf(name: string): RoleDefinition {
    const deaf = (vault: ActContext): ActContext => ({ ...vault, put: () => undefined });
    const acts = owner.acts!.map((act) =>
      act.name === name ? { ...act, run: (input: never, vault: ActContext) => act.run(input, deaf(vault)) } : act,
    );
    return { ...owner, acts };
  }

  /** It takes a delivered round as paid. */
  const hasty: Part = {
    ...owning,
    proved(step, own, key, value, proof) {
      const entry = value as DataLease | null;
      const isDelivered = entry?.status === 'delivered' && entry.id in (own.state as State).runs;
      const believed = isDelivered ? { ...entry, status: 'running', done: 1, confirmed: entry.delivered } : value;
      owning.proved!(step, own, key, believed, proof);
    },
  };
  const { machine } = clientRole({ name: 'owner', about: '', protocols: [], tasks: [], parts: [hasty] });

  test.each([
    ['an owner uses no row after its revocation', losingWritesOf('privacy/revoke'), revoking],
    ["all leases together stay within each person's budget", losingWritesOf('home/open-round'), spending],
    ['an owner trains only what an accepted lease says', { ...owner, machine }, spending],
  ])('break "%s"', async (property, role, calls) => {
    const run = await clinicRun(calls, {}, { roles: [role] });
    expect(run.findings[0]).toMatchObject({ property });
  });
});
