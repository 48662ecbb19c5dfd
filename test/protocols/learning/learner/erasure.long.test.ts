/** A deletion in mid-training, in each way of training and in a lease, with kills around it. */
import { expect, test } from 'vitest';
import { worker } from '../../../../src/actors/learning/worker.ts';
import { runScenario, type RunOptions } from '../../../../src/testing/run-scenario.ts';
import { afterEnd, clinicRun, inRound, lease, offering } from '../../../actors/market/owner-stories.ts';
import { buffered, gossiping } from '../../../support/learning/learner-sites.ts';

const inRounds = { key: 'training', role: 'worker', servers: { bootstrap: 1, aggregator: 1, client: 1 }, own: {} };
const ways = [inRounds, { key: 'swarm', role: 'swarm-peer', servers: {}, own: {} }, buffered, gossiping];
const privacy = { mechanism: 'dp-sgd', epsilon: 1_000, noiseMultiplier: 2, samplingRate: '50%' };
/** By then both learners train. */
const opening = { observe: 'rows-opened', occurrence: 2 };
const deletion = (subject: string) => ({ name: 'privacy.revoke', input: { subject, delete: true } });

async function erase(way: (typeof ways)[number], faults: readonly object[] = [], options: RunOptions = {}) {
  const node = `${way.role}-00`;
  const run = await runScenario(
    {
      name: 'erasing',
      nodes: { ...way.servers, [way.role]: 2 },
      [way.key]: { model: 'bowl', rounds: 8, privacy, consent: { rowsPerPerson: 10 }, ...way.own },
      network: { latency: '100ms' },
      disk: { save: '20ms' },
      device: { speed: '5 MFLOP/s' },
      operate: [{ at: opening, node, ...deletion(`${node}.person-0`) }],
      faults,
    },
    options,
  );
  const own = run.observations.filter((one) => one.node === node);
  const deletedAt = own.findIndex(({ kind }) => kind === 'rows-deleted');
  const later = (kind: string) => own.slice(deletedAt).filter((one) => one.kind === kind);
  const next = own.slice(deletedAt).find(({ kind }) => /^(?:rows-opened|update-sent|update-released)$/u.test(kind));
  return { findings: run.findings, all: run.observations, own, isDeleted: deletedAt >= 0, later, next: next?.kind };
}

test.each(ways)('$key drops the training under way, and goes on without the person', async (way) => {
  const { findings, next, later } = await erase(way);
  expect([findings, next]).toEqual([[], 'rows-opened']);
  expect(later('rows-opened').length).toBeGreaterThan(3);
  expect(later('rows-opened').flatMap(({ data }) => data['persons'])).not.toContain(0);
});

test('a worker that does not clear its tasks sends what it trained on the erased rows', async () => {
  const acts = worker.acts!.map((act) => ({ ...act, clearsCompute: () => false }));
  expect((await erase(inRounds, [], { roles: [{ ...worker, acts }] })).next).toBe('update-sent');
});

test.each(ways)('$key repeats the training at no cost to the other persons', async (way) => {
  const { own, all } = await erase(way);
  const [opened, charged] = ['rows-opened', 'budget-charged'].map((name) => own.filter(({ kind }) => kind === name));
  expect(charged).toHaveLength(opened!.length - 1);
  const ofOther = all.filter(({ node, kind }) => node === `${way.role}-01` && kind === 'budget-charged');
  expect(charged![1]!.data['epsilon']).toBe(ofOther[1]!.data['epsilon']);
});

test.each(ways)('$key keeps a site at which many deletions follow each other', async (way) => {
  const node = `${way.role}-00`;
  const operate = Array.from({ length: 14 }, (_, place) => ({
    at: place === 0 ? opening : { observe: 'rows-opened', where: { isCharged: false }, occurrence: place },
    node,
    ...deletion(`${node}.person-${place}`),
  }));
  const { observations } = await runScenario({
    name: 'erasing',
    nodes: { ...way.servers, [way.role]: 2 },
    [way.key]: {
      model: 'bowl',
      rounds: way === buffered ? 200 : 20,
      privacy,
      consent: { rowsPerPerson: 2 },
      ...way.own,
    },
    device: { speed: '5 MFLOP/s' },
    operate,
  });
  const kinds = observations.filter((one) => one.node === node).map(({ kind }) => kind);
  expect(kinds.filter((kind) => kind === 'rows-deleted')).toHaveLength(14);
  expect(kinds.slice(kinds.lastIndexOf('rows-deleted')).join()).toMatch(/update-(?:sent|released)/u);
});

test.each(ways)('$key keeps a confirmed deletion through a kill or power cut around it', async (way) => {
  const id = `${way.role}-00`;
  const moments = [
    ...['1ms', '10ms', '30ms', '90ms'].map((after) => ({ ...opening, after })),
    ...['consent-revoked', 'rows-deleted'].map((observe) => ({ observe })),
  ];
  const outcomes = new Set<boolean>();
  for (const fault of ['kill', 'powerOff']) {
    for (const at of moments) {
      const { findings, isDeleted, later } = await erase(way, [{ id: 'stop', at, [fault]: { id }, restart: '10ms' }]);
      // The stop may leave the only call without an answer.
      expect(findings.filter(({ property }) => property !== 'a call of the scenario is answered')).toEqual([]);
      outcomes.add(isDeleted);
      const persons = new Set(later('rows-opened').flatMap(({ data }) => data['persons']));
      if (!isDeleted) continue;
      expect([persons.has(0), persons.has(1)]).toEqual([false, true]);
    }
  }
  expect(outcomes.size).toBe(2);
});

test.each([undefined, 'kill', 'powerOff'])('a lease ends, and the next lacks the person (fault: %s)', async (fault) => {
  const faults = fault
    ? [{ id: 'stop', at: { observe: 'persons-revoked' }, [fault]: { owner: 1 }, restart: '10ms' }]
    : [];
  const calls = [lease(), { at: inRound(2), ...deletion('adalind') }, lease({}, afterEnd, { name: 'again' })];
  const run = await clinicRun([...offering(), ...calls], { faults });
  expect([run.findings, run.seen('persons-revoked')]).toEqual([[], [{ persons: [0], isErased: true }]]);
  expect(run.ends.map(([reason]) => reason)).toEqual(['consentRevoked', 'allRounds']);
  expect(run.seen('lease-rows-opened').at(-1)!['persons']).toEqual([1, 2, 3]);
});
