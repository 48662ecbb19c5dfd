/** One model from three owners: who leaves and why, what each is paid, and planted bugs that the properties find. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Own } from '../../../src/actors/chain/client/part.ts';
import { allJoints, changeJoint } from '../../../src/actors/market/leasing/joint-state.ts';
import { leasing } from '../../../src/actors/market/leasing/part.ts';
import type { LeasingState } from '../../../src/actors/market/leasing/state.ts';
import { owner } from '../../../src/actors/market/owner.ts';
import { requester } from '../../../src/actors/market/requester.ts';
import { defineRole, type RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../src/kernel/node/tasks.ts';
import { runWithProgram, type ProgramCall } from '../../../src/kernel/user-code/programs.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors } from '../../../src/ml/models/safetensors.ts';
import type { LeaseReport } from '../../../src/protocols/market/data-leases/operations.ts';
import { checkCommonModelTask, planLeaseTask, type CommonStart } from '../../../src/protocols/market/home/planning.ts';
import { trainRoundTask, type RoundInput } from '../../../src/protocols/market/home/round.ts';
import { possessionOf } from '../../../src/protocols/market/home/terms.ts';
import { mergeRoundTask, type Merged, type Merging } from '../../../src/protocols/market/joint-leases/merge.ts';
import { clinicRun, enrolment, lease, revocation, rows, shape } from './owner-stories.ts';

type Story = {
  /** What differs at the owner of `c`. */
  readonly enrol?: object;
  readonly offer?: object;
  readonly input?: object;
  readonly training?: object;
  readonly calls?: readonly object[];
  readonly sections?: object;
  readonly roles?: readonly RoleDefinition[];
  readonly seconds?: number;
};

const products = { product: 'a', moreProducts: ['b', 'c'] };
const merged = { observe: 'joint-round-merged' };
const killingC = (at: unknown) => ({ faults: [{ id: 'gone', at, kill: { id: 'owner-02' } }] });

/** Leases two rounds at 100 each. `members` has why each product left, its merged rounds, and its pay. */
async function jointRun({ enrol, offer, input, training, calls = [], sections, roles = [], seconds = 6 }: Story) {
  const offers = ['a', 'b', 'c'].flatMap((product, place) => {
    const [node, isC] = [`owner-0${place}`, product === 'c'];
    return [
      { at: '200ms', node, name: 'market.enrol', input: { ...enrolment, product, ...(isC && enrol) } },
      { node, name: 'market.offer', input: { product, price: 100, roundsMin: 1, turnBlocks: 24, ...(isC && offer) } },
    ];
  });
  const listing = { at: `${seconds - 0.1}s`, name: 'market.leases' };
  const run = await clinicRun(
    [...offers, lease(training, '1s', { ...products, ...input }), ...calls, listing],
    { nodes: { validator: 1, requester: 1, owner: 3 }, limits: { virtualTime: `${seconds}s` }, ...sections },
    { roles },
  );
  const [report] = (run.calls.at(-1)!.result as { joint?: LeaseReport[] } | undefined)?.joint ?? [];
  const members = report?.members!.map((member) => [member.leftBecause, member.merged, member.lease?.spent ?? null]);
  return { ...run, report, members };
}

function replaceTask<Input>(
  role: RoleDefinition,
  task: TaskDefinition,
  run: (input: Input, context: TaskContext) => unknown,
) {
  const changed = { ...task, small: () => true, asksProgram: () => false, run } as TaskDefinition;
  return defineRole({ ...role, tasks: role.tasks.map((one) => (one === task ? changed : one)) });
}

const whole = (rounds: number) => [null, rounds, 100 * rounds];

test('owners with their own scaling and order of classes finish through power cuts, and a repetition is free', async () => {
  const stages = [
    'joint-lease-begun',
    'data-lease-requested',
    'data-round-delivered',
    'joint-round-merged',
    'data-lease-ended',
  ];
  const faults = stages.map((id) => ({ id, at: { observe: id }, powerOff: { requester: 1 }, restart: '50ms' }));
  const own = { ...shape, classes: ['ill', 'well'], columns: { pulse: { mean: 70, deviation: 5 } } };
  const run = await jointRun({
    enrol: { shape: JSON.stringify(own) },
    calls: [lease({}, '7s', { product: 'c@owner-02', moreProducts: ['a', 'b'] })],
    sections: {
      faults,
      expect: [
        { eventually: 'the last joint lease has merged all rounds' },
        { eventually: 'every joint lease has ended' },
      ],
    },
    seconds: 8,
  });
  expect(run.findings).toEqual([]);
  expect(run.members).toEqual([whole(2), whole(2), whole(2)]);
  expect(run.calls.at(-2)!.result).toMatchObject({ isNew: false, status: 'settled', spent: 600 });
  expect(run.seen('data-lease-requested')).toHaveLength(3);
});

test('a repetition finds its joint lease though a product is no longer offered', async () => {
  const withdrawal = { at: merged, node: 'owner-02', name: 'market.offer', input: { product: 'c', withdraw: true } };
  const run = await jointRun({ calls: [withdrawal, lease({}, '5s', products)] });
  expect(run.seen('product-withdrawn')).toHaveLength(1);
  expect(run.calls.at(-2)!.result).toMatchObject({ isNew: false, lease: run.report!.lease });
});

const otherShape = { shape: enrolment.shape.replace('pulse', 'age'), rows: rows.replace('pulse', 'age') };
/** The owner with five rows ignores the common model. */
const selfish = replaceTask<RoundInput>(owner, trainRoundTask, (input, context) => {
  const before = context.write(writeSafetensors(readSafetensors(context.read(input.before)).tensors));
  return trainRoundTask.run(input.round === 2 && input.plan.joint!.rows === 5 ? { ...input, before } : input, context);
});

test.each<[reason: string, rounds: number, pay: number | null, Story]>([
  ['otherColumns', 0, null, { enrol: otherShape }],
  ['deltaTooHigh', 0, null, { enrol: { delta: 1e-7 } }],
  ['priceTooHigh', 0, null, { offer: { price: 101 }, input: { priceMax: 100 } }],
  ['noAnswer', 0, null, { offer: { turnBlocks: 4 }, sections: killingC('900ms'), seconds: 9 }],
  ['consentRevoked', 1, 100, { calls: [{ ...revocation(merged), node: 'owner-02' }] }],
  ['budgetSpent', 1, 100, { enrol: { epsilon: 1.4 } }],
  ['unfitPart', 1, 200, { enrol: { rows: `${rows}ed,80,ill\n` }, roles: [selfish] }],
  ['ownerSilent', 1, 100, { offer: { turnBlocks: 16 }, sections: killingC(merged), seconds: 13 }],
  ['tooLate', 1, 100, { offer: { turnBlocks: 1_000 }, sections: killingC(merged), seconds: 13 }],
])(
  'a product leaves as %s after %i rounds with the pay %s, and the others finish',
  async (reason, rounds, pay, story) => {
    const run = await jointRun({ seconds: 8, ...story, training: { rounds: 3 } });
    expect(run.findings).toEqual([]);
    expect(run.members).toEqual([whole(3), whole(3), [reason, rounds, pay]]);
    expect(run.report).toMatchObject({ status: 'settled', modelRound: 3 });
    expect(run.seen('joint-product-left')).toMatchObject([{ product: 'c@owner-02', reason }]);
    expect(run.seen('data-lease-requested')).toHaveLength(pay === null ? 2 : 3);
  },
);

test('an owner that withholds its files loses a dispute, and the others finish', async () => {
  const sections = {
    nodes: { validator: 1, requester: 1, owner: 3, auditor: 2 },
    ledger: { market: { rules: 4, moveBlocks: 12, reviewBlocks: 12, beaconMembers: 2 } },
    wrap: { owner: { as: 'lease-withhold', count: 1 } },
  };
  const run = await jointRun({ sections, seconds: 14 });
  expect(run.findings).toEqual([]);
  expect(run.report).toMatchObject({ status: 'settled', spent: 400 });
  expect(run.ends).toContainEqual(['withheld', 0, 200]);
});

test.each([
  [true, 'cancelled', 3],
  [false, 'settled', 1],
])('a cancellation with joint: %s leaves it %s, and ends %i leases', async (joint, status, ended) => {
  const run = await jointRun({ calls: [{ at: merged, name: 'market.cancelLease', input: { lease: 0, joint } }] });
  expect(run.findings).toEqual([]);
  expect(run.report).toMatchObject({ status, hasEnded: true });
  expect(run.ends.filter(([reason]) => reason === 'byRequester')).toHaveLength(ended);
});

const personal = { $bytes: toHex(writeSafetensors([], { 'orrery.personal': 'true' })) };

test.each<[string, Story]>([
  ['unknownProduct', { input: { moreProducts: ['b', 'typo'] }, seconds: 10 }],
  ['repeatedProduct', { input: { moreProducts: ['a@owner-00'] } }],
  ['ambiguousProduct', { enrol: { product: 'b' }, offer: { product: 'b' } }],
  ['insufficientFunds', { sections: { ledger: { market: { rules: 2 }, balances: { 'requester-00': 599 } } } }],
  ['personalStart', { input: { start: personal } }],
  ['personalStart', { input: { start: personal, requirePrivate: true } }],
])('a call is declined as %s before any transaction', async (reason, story) => {
  const run = await jointRun({ seconds: 2, ...story });
  expect(run.calls.at(-2)).toMatchObject({ outcome: 'declined', reason });
  expect(run.observations.filter(({ role, kind }) => role === 'requester' && kind === 'order-signed')).toEqual([]);
});

test.each([
  [false, ['weightsForTrainer', 0, null]],
  [true, whole(2)],
])('trainers with foreignWeights: %s end as %j', async (foreignWeights, member) => {
  const trainer: ProgramCall = (request) => {
    const { secret: _, ...privacy } = request().head['privacy'] as ValueMap;
    return { head: { tensors: [{ name: 'w', shape: [1] }], loss: 0, privacy }, body: new Uint8Array(4) };
  };
  const role = [planLeaseTask, trainRoundTask].reduce(
    (before, task) =>
      replaceTask<never>(before, task, (input, context) => runWithProgram(trainer, () => task.run(input, context))),
    owner,
  );
  const sections = { owner: { trainer: 'node', foreignWeights } };
  const run = await jointRun({ training: { model: 'trainer' }, sections, roles: [role] });
  expect(run.members).toEqual([member, member, member]);
});

test.each(['weightsNotHeld', 'unfitWeights'])(
  'a common model is refused as %s before it is charged',
  async (reason) => {
    const role = replaceTask<Merging>(requester, mergeRoundTask, (input, context): Merged => {
      const file = writeSafetensors([]);
      const possession = possessionOf(reason === 'unfitWeights' ? input.requester : 'another', file);
      return { rows: [1, 1, 1], common: { model: context.write(file), possession } };
    });
    const run = await jointRun({ roles: [role] });
    expect(run.ends).toEqual(Array.from({ length: 3 }, () => [reason, 1, 100]));
    expect(run.seen('lease-rows-opened')).toHaveLength(3);
  },
);

describe('a planted bug is found:', () => {
  const part = leasing.parts[0]!;
  const sound = { ...part };

  test('a requester forgets the leases of its members in a restart', async () => {
    const spy = vi.spyOn(part, 'start').mockImplementation((step, own, keys, records) => {
      const rest = Object.entries(records).filter(([key]) => !key.startsWith('market/lease/'));
      sound.start(step, own, keys, Object.fromEntries(rest));
    });
    onTestFinished(() => spy.mockRestore());

    const faults = [{ id: 'cut', at: { observe: 'joint-round-begun' }, kill: { requester: 1 }, restart: '50ms' }];
    const { findings } = await jointRun({ sections: { faults } });
    expect(JSON.stringify(findings)).toContain('a joint lease leases each product once');
  });

  test("a requester stores an owner's model of the round before", async () => {
    const spy = vi.spyOn(part, 'computed').mockImplementation((step, untyped, event) => {
      const own = untyped as unknown as Own<LeasingState>;
      for (const { joint, computing } of allJoints(own.state)) {
        const stale = computing?.map(({ place, result }) => ({ place, result: joint.members[place]!.last ?? result }));
        changeJoint(own, joint.id, { computing: stale ?? null });
      }
      sound.computed!(step, untyped, event);
    });
    onTestFinished(() => spy.mockRestore());

    const { findings } = await jointRun({});
    expect(JSON.stringify(findings)).toContain('a joint lease merges the models that the ledger has for that round');
  });

  test('an owner continues from another model', async () => {
    const role = replaceTask<{ common: CommonStart }>(owner, checkCommonModelTask, ({ common }, { read, write }) => ({
      ...common,
      model: write(writeSafetensors(readSafetensors(read(common.model)).tensors)),
    }));
    const { findings } = await jointRun({ roles: [role] });
    expect(JSON.stringify(findings)).toContain('all owners of a joint lease continue from the one merged model');
  });

  test('a requester never merges, and its owners stop waiting', async () => {
    const role = replaceTask(requester, mergeRoundTask, () => {
      throw new TaskRefused('planted');
    });
    const goal = 'the last joint lease has merged all rounds';
    const run = await jointRun({ roles: [role], sections: { expect: [{ eventually: goal }] }, seconds: 13 });
    expect(JSON.stringify(run.findings)).toContain(goal);
    expect(run.ends).toEqual(Array.from({ length: 3 }, () => ['noCommonModel', 1, 100]));
  });
});
