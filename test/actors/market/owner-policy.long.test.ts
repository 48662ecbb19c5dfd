/** A lease obeys its owner's policy, and tells the requester how good the model is. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { orderLease } from '../../support/learning/ordered-work.ts';
import { afterEnd, clinicRun, lease, offering, shape } from './owner-stories.ts';

const under = (policy: object) => ({ owner: { policy: { personsMin: 4, ...policy } } });

test.each([
  [{ models: ['softmax'], columns: ['Pulse', 'outcome'] }, {}, 'allRounds'],
  [{ models: ['mlp'] }, {}, 'againstPolicy'],
  [{ models: ['softmax'] }, { model: { layers: ['dense 2'] } }, 'againstPolicy'],
  [{ trainers: ['python other.py'] }, { model: 'trainer' }, 'againstPolicy'],
])('under %j, a lease of %j ends with %s', async (policy, training, reason) => {
  const run = await clinicRun([...offering(), lease(training)], { owner: { ...under(policy).owner, trainer: 'node' } });
  expect([run.findings, run.ends[0]![0]]).toEqual([[], reason]);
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

test.each(['masks', 'approval'])('a policy that requires %s is refused', async (key) => {
  await expect(clinicRun(offering(), under({ [key]: 'required' }))).rejects.toThrow(`requires ${key}`);
});

const subjects = Array.from({ length: 200 }, (_, place) => `s${place + 1}`);
const hashOf = (subject: string): string => createHash('sha256').update(subject).digest('hex');
const ranked = subjects.toSorted((a, b) => (hashOf(a) < hashOf(b) ? -1 : 1));

/** A patient with a high pulse is ill, except among the `contrary`. */
async function leaseFrom(owners: number, policy: object, contrary: readonly string[] = []) {
  const rows = subjects.map((subject, place) => {
    const isHigh = place % 2 === 0;
    return `${isHigh ? 95 : 65},${isHigh === contrary.includes(subject) ? 'well' : 'ill'}`;
  });
  const tables = Array<string>(owners).fill(['pulse,outcome', ...rows].join('\n'));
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
