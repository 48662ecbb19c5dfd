/** A lease obeys its owner's policy, and tells the requester how good the model is. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { owner } from '../../../src/actors/market/owner.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import type { TrainingResult } from '../../../src/protocols/learning/result/training-result.ts';
import { surveyPersons } from '../../../src/protocols/market/home/acts.ts';
import { boundWords } from '../../../src/protocols/personal-data/budget.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { orderLease } from '../../support/learning/ordered-work.ts';
import { afterEnd, clinicRun, inRound, lease, offering, revocation, rows, shape } from './owner-stories.ts';
import { nothingLearned } from './stories.ts';

const under = (policy: object) => ({ owner: { policy: { personsMin: 4, ...policy } } });

test.each([
  [{ models: ['softmax'], columns: ['Pulse', 'outcome'] }, {}, 'allRounds'],
  [{ models: ['mlp'] }, {}, 'againstPolicy'],
  [{ models: ['softmax'] }, { model: { layers: ['dense 2'] } }, 'againstPolicy'],
  [{ trainers: ['python other.py'] }, { model: 'trainer' }, 'againstPolicy'],
])('under %j, a lease of %j ends with %s', async (policy, training, reason) => {
  const run = await clinicRun([...offering(), lease(training)], { owner: { ...under(policy).owner, trainer: 'node' } });
  expect([run.findings, run.ends[0]![0]]).toEqual([reason === 'allRounds' ? [] : nothingLearned, reason]);
  const rounds = new Set(reason === 'allRounds' ? [1, 2] : []);
  for (const kind of ['lease-rows-opened', 'site-released']) {
    expect(new Set(run.seen(kind).map(({ round }) => round))).toEqual(rounds);
  }
});

test.each([{ personsMin: 5 }, { columns: ['outcome'] }, { columns: ['pulse'] }])(
  '%j offers nothing',
  async (policy) => {
    const run = await clinicRun([...offering(), lease()], under(policy));
    expect([run.seen('persons-enrolled').length, run.seen('product-offered')]).toEqual([1, []]);
    expect(run.calls[1]!.reason).toBe('columns' in policy ? 'forbiddenColumns' : undefined);
  },
);

test('epsilonMax limits all leases together', async () => {
  const operate = [...offering(), lease(), lease({}, afterEnd, { name: 'again' })];
  const run = await clinicRun(operate, under({ epsilonMax: 2.6 }));
  expect(run.ends.map(([reason]) => reason)).toEqual(['allRounds', 'budgetSpent']);
});

test.each([
  [{ masks: 'required' }, 'masksRequired', 0],
  [{ leaseMasks: 'required' }, 'masksRequired', 0],
  [{ masks: 'required', leaseMasks: 'optional' }, undefined, 2],
])('under %j an offer gets the refusal %s', async (policy, refusal, rounds) => {
  const run = await clinicRun([...offering(), lease()], under(policy));
  expect([run.calls[1]!.reason, run.seen('lease-rows-opened').length]).toEqual([refusal, rounds]);
});

const approval = (name: string) => ({
  at: { observe: 'lease-awaits-approval' },
  name: 'market.approve',
  input: { product: 'vitals', lease: name },
});

test('an approval holds for one lease, also through a kill', async () => {
  const operate = [...offering(), lease(), approval('requester-00'), lease({}, afterEnd, { name: 'again' })];
  const faults = [{ id: 'crash', at: inRound(1), kill: { owner: 1 }, restart: '10ms' }];
  const run = await clinicRun([...operate, { at: '30s', name: 'market.offers' }], {
    ...under({ approval: 'required' }),
    faults,
  });
  expect([run.findings, ...run.ends]).toEqual([[], ['allRounds', 2, 0], ['notApproved', 0, 200]]);
  expect(run.seen('lease-awaits-approval')).toHaveLength(2);
});

test('no row is opened for a lease that the approval does not name', async () => {
  const run = await clinicRun([...offering(), lease(), approval('requester-01')], under({ approval: 'required' }));
  expect([run.calls[3]!.reason, run.seen('lease-rows-opened')]).toEqual(['notAwaited', []]);
  expect(run.execution.outcome.warnings).toEqual([
    expect.stringMatching(/owner-00 lacks the approval.*market\.approve/u),
  ]);
});

test('a run does not warn of a lease that got its approval', async () => {
  const run = await clinicRun([...offering(), lease(), approval('requester-00')], under({ approval: 'required' }));
  expect([run.ends[0]![0], run.execution.outcome.warnings]).toEqual(['allRounds', undefined]);
});

test.each([{}, under({})])(
  'under %j, four persons with twelve rows weigh as much as four with four',
  async (sections) => {
    const offers = [rows + 'bo,90,ill\n'.repeat(8), rows].flatMap((table, place) =>
      offering({ rows: table }).map((call) => ({
        ...call,
        node: `owner-0${place}`,
        input: { ...call.input, product: `p${place}` },
      })),
    );
    const operate = [...offers, lease({}, '2s', { product: 'p0', moreProducts: ['p1'] })];
    const { execution } = await clinicRun(operate, { nodes: { validator: 1, requester: 1, owner: 2 }, ...sections });
    const { sites, privacy } = execution.outcome.result!.document as TrainingResult;
    expect(sites![0]!.share).toBe(0.5);
    expect(privacy).toMatch(/ε ≤ (?:1\.99\d|2) at δ = 0.00001 for a person in one product, and ε ≤ 2\.9\d* in all 2/u);
  },
);

test('a run prints the ε of the rounds that a stopped lease has delivered', async () => {
  const { execution, seen } = await clinicRun([...offering(), lease(), revocation(inRound(2))]);
  const spent = seen('lease-rows-opened')[0]!['epsilon'] as number;
  expect(execution.outcome.result!.lines.join()).toContain(`${boundWords(spent)} at δ = 0.00001 for a person.`);
});

test('the end of a retention clears tasks and trainer, once', async () => {
  const operate = [...offering({ madeUp: { purpose: 'triage', until: '1970-01-01T00:00:04Z' } }), lease()];
  const cleared: boolean[] = [];
  const clearsCompute = (result: Value): boolean => {
    cleared.push(surveyPersons.clearsCompute!(result, {}));
    return cleared.at(-1)!;
  };
  const acts = owner.acts!.map((act) => (act.name === surveyPersons.name ? { ...act, clearsCompute } : act));
  await clinicRun([...operate, { at: '6s', name: 'market.offers' }], {}, { roles: [{ ...owner, acts }] });
  expect([cleared[0], cleared.filter(Boolean).length]).toEqual([false, 1]);
});

const subjects = Array.from({ length: 200 }, (_, place) => `s${place + 1}`);
const hashOf = (subject: string): string => createHash('sha256').update(subject).digest('hex');
const ranked = subjects.toSorted((a, b) => (hashOf(a) < hashOf(b) ? -1 : 1));

/** A patient with a high pulse is ill, except among the `contrary`. */
async function leaseFrom(owners: number, policy: object, contrary: readonly string[] = []) {
  const lines = subjects.map((subject, place) => {
    const isHigh = place % 2 === 0;
    return `${isHigh ? 95 : 65},${isHigh === contrary.includes(subject) ? 'well' : 'ill'}`;
  });
  const tables = Array<string>(owners).fill(['pulse,outcome', ...lines].join('\n'));
  const scenario = orderLease(tables, shape, { rounds: 2, epsilon: 8, samplingRate: 1, localEpochs: 10 });
  const { execution, findings } = await runScenario({ ...scenario, requesters: {}, owner: { policy } });
  expect(findings).toEqual([]);
  return execution.outcome.result!.document as TrainingResult;
}

test.each([
  [1, 2],
  [2, 1],
])('%i owners score the model of round %i', async (owners, round) => {
  const { evaluation, note } = await leaseFrom(owners, {});
  expect(evaluation).toMatchObject({ round, sites: owners, samples: 40 * owners });
  expect(evaluation!.accuracy).toBeGreaterThan(0.85);
  expect(note).toMatch(/noise of ±0\.0/u);
});

test('held-out persons are not trained on, although they are the majority', async () => {
  const { evaluation } = await leaseFrom(1, { heldOut: '80%' }, ranked.slice(0, 160));
  expect(evaluation!.accuracy).toBeLessThan(0.1);
});

test.each([{ metrics: ['loss'], heldOut: '20%' }, { heldOut: '0%' }])('%j gives no score', async (policy) => {
  const { evaluation, note } = await leaseFrom(1, policy);
  expect([evaluation, note]).toEqual([undefined, expect.stringContaining('No owner has scored')]);
});
