/** An owner of data, against the real ledger and requester. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { clientRole } from '../../../src/actors/chain/client/chart.ts';
import type { Part } from '../../../src/actors/chain/client/part.ts';
import type { ChainStep } from '../../../src/actors/chain/client/step.ts';
import { owner, owning } from '../../../src/actors/market/owner.ts';
import { advanceLease } from '../../../src/actors/market/owner/leases.ts';
import { firstOwnerState, restoreOwner, type OwnerState } from '../../../src/actors/market/owner/state.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { ActContext } from '../../../src/crypto/acts.ts';
import { decode, type ValueMap } from '../../../src/kernel/codec.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import type { TaskDefinition } from '../../../src/kernel/node/tasks.ts';
import { runWithProgram, type ProgramCall } from '../../../src/kernel/user-code/programs.ts';
import { writeSafetensors } from '../../../src/ml/models/safetensors.ts';
import { privacyLoss } from '../../../src/ml/privacy/accountant.ts';
import type { DataLease } from '../../../src/protocols/market/data-leases/entries.ts';
import { statedArtifactOf } from '../../../src/protocols/market/data-leases/stated-artifact.ts';
import type { Survey } from '../../../src/protocols/market/home/acts.ts';
import { planLeaseTask } from '../../../src/protocols/market/home/planning.ts';
import { trainRoundTask, type RoundInput, type RoundResult } from '../../../src/protocols/market/home/round.ts';
import { trainingDigest } from '../../../src/protocols/market/home/terms.ts';
import type { Charge } from '../../../src/protocols/personal-data/budget.ts';
import { grantConsent } from '../../../src/protocols/personal-data/consent.ts';
import { timestampOf } from '../../../src/protocols/personal-data/documents.ts';
import { afterEnd, clinicRun, enrolment, inRound, lease, offering, revocation, shortTurns } from './owner-stories.ts';
import { nothingLearned } from './stories.ts';

const ownerOf = (part: Part): RoleDefinition => ({
  ...owner,
  machine: clientRole({ name: 'owner', about: '', protocols: [], tasks: [], parts: [part] }).machine,
});

const again = (at: unknown) => lease({}, at, { name: 'again' });
const revoking = [...offering(), lease(), revocation(inRound(2)), again(afterEnd)];
const spending = [...offering({ epsilon: 2.6 }), lease(), again(afterEnd)];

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

// A simulated consent that begins at time 0 counts as a day old (consent-times.ts).
test.each([
  ['-3h', ['allRounds', 2, 0]],
  ['-25h', ['clockSetBack', 1, 100]],
])("a lease during which the owner's clock jumps by %s ends as %j", async (jump, end) => {
  const faults = [{ id: 'jump', at: inRound(1), clock: { nodes: { owner: 1 }, jump } }];
  const run = await clinicRun([...offering(), lease()], { faults });
  expect([run.findings, run.ends]).toEqual([[], [end]]);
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

test.each([
  ['ownerSilent', 0, [], [{ id: 'away', at: inRound(2), powerOff: { owner: 1 }, restart: '4s' }]],
  ['consentRevoked', 0, [revocation(inRound(2))], []],
  // The paused owner signs the delivery before it learns of the end.
  ['ownerSilent', 1, [], [{ id: 'paused', at: inRound(2), pause: { owner: 1 }, for: '4s' }]],
])('a round that ends as %s costs the budget of %i rounds', async (reason, lost, calls, faults) => {
  const run = await clinicRun([...offering(), shortTurns, lease({}, '1500ms'), ...calls, again('9s')], { faults });
  expect(run.findings).toEqual([]);
  expect(run.ends).toEqual([
    [reason, 1, 100],
    ['allRounds', 2, 0],
  ]);
  const opened = run.seen('lease-rows-opened');
  const after = (steps: number) => privacyLoss({ ...(opened[0]!['charge'] as Charge), steps }, 1e-5, 'pld').epsilon;
  expect(opened.map(({ epsilon }) => epsilon)).toEqual([1, 2, 2 + lost, 3 + lost].map(after));
});

test('an owner that is lost for good gains at most the round that it has delivered', async () => {
  const faults = [{ id: 'lost', at: { observe: 'data-round-delivered' }, kill: { owner: 1 } }];
  const run = await clinicRun([...offering(), shortTurns, lease({}, '1500ms'), again(afterEnd)], { faults });
  expect(run.findings).toEqual(nothingLearned);
  expect(run.ends).toEqual([
    ['notConfirmed', 0, 100],
    ['ownerSilent', 0, 200],
  ]);
});

test('a round whose training outlasts its deadline costs no budget', async () => {
  const isLate = ({ training, round }: RoundInput): boolean => training.seed === 2 && round === 2;
  const slow = { ...trainRoundTask, small: () => true, work: (input: RoundInput) => (isLate(input) ? 5e10 : 1) };
  const roles = [{ ...owner, tasks: owner.tasks.map((task) => (task === trainRoundTask ? slow : task)) }];
  const run = await clinicRun([...offering(), shortTurns, lease({ seed: 2 }, '1500ms'), again('12s')], {}, { roles });
  expect(run.findings).toEqual([]);
  expect(run.ends.map(([reason]) => reason)).toEqual(['ownerSilent', 'allRounds']);
  const [, late, next] = run.seen('lease-rows-opened');
  expect(next!['epsilon']).toBe(late!['epsilon']);
});

test('a consent that expires ends the lease', async () => {
  const madeUp = { purpose: 'triage', until: '1970-01-01T00:00:03Z' };
  const run = await clinicRun([...offering({ madeUp }), lease({ rounds: 20 })]);
  expect(run.findings).toEqual([]);
  const [[reason, done, refund]] = run.ends as [[string, number, number]];
  expect([reason, refund]).toEqual(['consentExpired', 100 * (20 - done)]);
});

test.each(['kept', 'lost'])(
  'an idle owner without a chain destroys expired keys in time, with rows %s',
  async (rows) => {
    const erasedAtUs: number[] = [];
    const watched: Part = {
      ...owning,
      start: (step, own, keys, records) => owning.start(step, own, keys, rows === 'kept' ? records : {}),
      answered(step, own, about, result, refusal) {
        if ((result as Survey | null)?.isErased === true) erasedAtUs.push(step.at);
        owning.answered!(step, own, about, result, refusal);
      },
    };
    const [enrol] = offering({ madeUp: { purpose: 'triage', until: '1970-01-01T00:00:03Z' } });
    const faults = [
      { id: 'chain', at: '500ms', powerOff: { validator: 1 }, restart: '5s' },
      { id: 'owner', at: '1s', powerOff: { owner: 1 }, restart: '200ms' },
    ];
    await clinicRun([enrol!, { at: '6s', name: 'market.offers' }], { faults }, { roles: [ownerOf(watched)] });
    // The retention ends at 3 s, and a status period has 400 ms.
    expect(erasedAtUs).toEqual([expect.toSatisfy((atUs) => atUs >= 3_000_000 && atUs < 3_500_000)]);
  },
);

test('a lease that the owner will not run is refunded with a reason, and charges no budget', async () => {
  const unfit = [{ delta: 0.01 }, { model: 'linear-svm.ts' }, { model: { layers: ['dense 3'] } }];
  const run = await clinicRun([...offering(), ...unfit.map((training) => lease(training))]);
  expect(run.findings).toEqual(nothingLearned);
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

test("a trainer starts from a model that it made, and from no weights of a requester's choice", async () => {
  const trainer: ProgramCall = (request) => {
    const { secret: _, ...privacy } = request().head['privacy'] as ValueMap;
    return { head: { tensors: [{ name: 'w', shape: [1] }], loss: 0, privacy }, body: new Uint8Array(4) };
  };
  const models: Uint8Array[] = [];
  const inProcess = (task: TaskDefinition): TaskDefinition => ({
    ...task,
    small: () => true,
    asksProgram: () => false,
    run(input, context) {
      const result = runWithProgram(trainer, () => task.run(input, context));
      if (task === trainRoundTask) models.push(context.read((result as RoundResult).model));
      return result;
    },
  });
  const isOfLease = (task: TaskDefinition): boolean => task === trainRoundTask || task === planLeaseTask;
  const roles = [{ ...owner, tasks: owner.tasks.map((task) => (isOfLease(task) ? inProcess(task) : task)) }];
  const runWith = (...later: object[]) =>
    clinicRun([...offering(), lease({ model: 'trainer' }), ...later], { owner: { trainer: 'node' } }, { roles });
  const from = (file: Uint8Array, at: string) =>
    lease({ model: 'trainer' }, at, { start: { $bytes: toHex(file) }, requirePrivate: false });

  await runWith();
  const crafted = writeSafetensors([{ name: 'w', shape: [1], values: Float32Array.of(3e38) }]);
  const run = await runWith(from(crafted, '4s'), from(models.at(-1)!, '6s'));
  expect(run.findings).toEqual([]);
  expect(run.ends).toEqual([
    ['allRounds', 2, 0],
    ['weightsForTrainer', 0, 200],
    ['allRounds', 2, 0],
  ]);
  expect(run.seen('lease-rows-opened')).toHaveLength(4);
});

describe('consents', () => {
  const at = (seconds: number): string => timestampOf(1_000_000 * seconds);
  const consentOf = (subject: string, until = 3_600) =>
    grantConsent({ subject, dataProduct: 'vitals', purpose: 'triage', retention: { from: at(0), until: at(until) } });
  const enrolling = (when: string, consent: object) => ({
    at: when,
    name: 'market.enrol',
    input: {
      product: 'vitals',
      shape: enrolment.shape,
      rows: 'subject,pulse,outcome\neve,60,well\n',
      consents: JSON.stringify([consent]),
    },
  });

  test('that are forged, altered or expired get a reason, and change no lease', async () => {
    const bad = [
      ['invalidConsent', { ...consentOf('mallory'), subject: 'eve' }],
      ['invalidConsent', { ...consentOf('eve'), hash: 'f'.repeat(64) }],
      ['invalidConsent', { ...consentOf('eve', 1), retention: consentOf('eve').retention }],
      ['expired', consentOf('eve', 1)],
    ] as const;
    const refused = bad.map(([declined, consent], index) => ({
      ...enrolling(`${1_400 + 100 * index}ms`, consent),
      expect: { declined },
    }));
    const run = await clinicRun([...offering(), lease(), ...refused]);
    expect(run.findings).toEqual([]);
    expect(run.ends).toEqual([['allRounds', 2, 0]]);
    expect(run.seen('product-offered')).toHaveLength(1);
  });

  test('that expire before the owner has accepted refund the whole lease', async () => {
    const faults = [{ id: 'away', at: { observe: 'product-offered' }, kill: { owner: 1 }, restart: '4s' }];
    const run = await clinicRun([...offering(), enrolling('100ms', consentOf('eve', 3)), lease()], { faults });
    expect(run.findings).toEqual(nothingLearned);
    expect(run.ends).toEqual([['manifestsChanged', 0, 200]]);
  });
});

test('stored records of format 1 still give the offer, the terms and the last round', () => {
  const state = firstOwnerState({ models: {}, roundGflopMax: 1 });
  const own = { state, set: (changes: Partial<OwnerState>) => void Object.assign(state, changes) };
  restoreOwner(own, decode(new Uint8Array(readFileSync('test/compatibility/stored/owner/records.cbor'))) as ValueMap);
  expect(Object.values(state.offers).map(({ name, price }) => [name, price])).toEqual([['vitals', 100]]);
  const [id, run] = Object.entries(state.runs)[0]!;
  expect(trainingDigest(run.training)).toBe('4a698da17ea6658492b1cc36ef37f9aaea30060158113cb5cb59d7ae52324f4e');
  const entry = { id, status: 'running', done: 2, confirmed: { artifact: run.results[0]!.hash } } as DataLease;
  own.set({ leases: { [id]: { entry, at: run.height } } });
  const { call } = advanceLease({} as ChainStep, own, id)!;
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
      const isDelivered = entry?.status === 'delivered' && entry.id in (own.state as OwnerState).runs;
      const believed = isDelivered ? { ...entry, status: 'running', done: 1, confirmed: entry.delivered } : value;
      owning.proved!(step, own, key, believed, proof);
    },
  };

  /** It takes a settled lease as one that expired before its last round. */
  const generous: Part = {
    ...owning,
    proved(step, own, key, value, proof) {
      const entry = value as DataLease | null;
      if (entry?.status !== 'settled') return owning.proved!(step, own, key, value, proof);
      const { runs } = own.state as OwnerState;
      own.set({ runs: { ...runs, [entry.id]: { ...runs[entry.id], results: [] } } });
      owning.proved!(step, own, key, { ...entry, status: 'expired', done: 1 }, proof);
    },
  };

  test.each([
    ['an owner takes back no charge for a delivered round', ownerOf(generous), spending],
    ['an owner uses no row after its revocation', losingWritesOf('privacy/revoke'), revoking],
    ["all leases together stay within each person's budget", losingWritesOf('home/open-round'), spending],
    ['an owner trains only what an accepted lease says', ownerOf(hasty), spending],
  ])('break "%s"', async (property, role, calls) => {
    const run = await clinicRun(calls, {}, { roles: [role] });
    expect(run.findings[0]).toMatchObject({ property });
  });
});
