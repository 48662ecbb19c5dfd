/** A requester's data leases, against a real owner and against ones that deliver something else. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { owner } from '../../../src/actors/market/owner.ts';
import { defineRole } from '../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { TaskContext } from '../../../src/kernel/node/tasks.ts';
import type { Artifact } from '../../../src/protocols/learning/private-training/artifact.ts';
import { artifactChunks, jsonIn } from '../../../src/protocols/market/data-leases/stated-artifact.ts';
import { trainRoundTask, type RoundResult } from '../../../src/protocols/market/home/round.ts';
import { withHash } from '../../../src/protocols/personal-data/documents.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { afterEnd, clinicRun, lease, offering, rows, shortTurns } from './owner-stories.ts';

type Forgery = (result: RoundResult, context: TaskContext) => Partial<RoundResult>;

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const listing = (at: string) => ({ at, name: 'market.leases' });
const until = (virtualTime: string) => ({ limits: { virtualTime } });

function ownerWith(forge: Forgery) {
  const run: typeof trainRoundTask.run = (input, context) => {
    const result = trainRoundTask.run(input, context) as RoundResult;
    return { ...result, ...forge(result, context) };
  };
  const forging = { ...trainRoundTask, small: () => true, run };
  return defineRole({ ...owner, tasks: owner.tasks.map((task) => (task === trainRoundTask ? forging : task)) });
}

/** The owner gives the changed artifact both to the ledger and to the requester. */
const stating =
  (changes: Partial<Artifact>): Forgery =>
  (result, { read, write }) => {
    const document = withHash({ ...(jsonIn(read(result.artifact)) as Artifact), ...changes });
    return {
      hash: document.hash,
      chunks: artifactChunks(document),
      artifact: write(bytesOf(JSON.stringify(document))),
    };
  };

const ofOtherLease = stating({ job: 'f'.repeat(64) });

const noWeights: Forgery = (result, context) => {
  const model = context.write(bytesOf('no weights'));
  return { ...stating({ model: { name: 'softmax', sha256: model.blob } })(result, context), model };
};

test.each<[string, string, number, Forgery]>([
  ['what it trained', 'allRounds', 200, () => ({})],
  ["another lease's artifact to the ledger", 'ownerSilent', 0, ofOtherLease],
  [
    "another lease's artifact to the requester",
    'artifactOfOtherLease',
    100,
    (...given) => ({ artifact: ofOtherLease(...given).artifact! }),
  ],
  ['a changed model', 'otherModel', 100, (_, { write }) => ({ model: write(bytesOf('changed')) })],
  ['a file without weights', 'invalidModel', 100, noWeights],
  ['a damaged artifact', 'invalidArtifact', 100, (_, { write }) => ({ artifact: write(bytesOf('{')) })],
  ['an artifact with other settings', 'termsNotFollowed', 100, stating({ clip: 9 })],
])('if the owner gives %s, the lease ends as %s and costs %i of 200', async (_, reason, spent, forge) => {
  const calls = [...offering(), shortTurns, lease({}, '1500ms'), listing('6s')];
  const run = await clinicRun(calls, until('7s'), { roles: [ownerWith(forge)] });
  expect(run.calls.at(-1)!.result).toMatchObject({ leases: [{ reason, spent, modelRound: spent === 200 ? 2 : null }] });
  expect(run.seen('data-lease-ended')).toMatchObject([{ spent, refund: 200 - spent }]);
});

test('what cannot succeed is declined before any transaction', async () => {
  const declined = (reason: string, training: object, more: object = {}) => ({
    ...lease(training, '1s', more),
    expect: { declined: reason },
  });
  const calls = [
    ...offering(),
    declined('insufficientFunds', { rounds: 10 }),
    declined('priceTooHigh', {}, { priceMax: 99 }),
    declined('epsilonTooLarge', { epsilon: 5 }),
    declined('invalidWeights', {}, { start: { $bytes: '00ff' } }),
    { ...declined('unknownProduct', {}, { product: 'other' }), at: '2s' },
  ];
  const ledger = { market: { rules: 2 }, balances: { 'requester-00': 1_010 } };
  const run = await clinicRun(calls, { ledger, ...until('10s') });
  expect(run.findings).toEqual([]);
  expect(run.observations.filter(({ role, kind }) => role === 'requester' && kind === 'order-signed')).toEqual([]);
});

test('two leases outlast a power cut at each stage, and their models one after the end', async () => {
  const stages = ['data-lease-requested', 'data-round-delivered', 'data-round-paid', 'data-lease-ended'];
  const cut = { powerOff: { requester: 1 }, restart: '50ms' };
  const faults = [...stages.map((id) => ({ id, at: { observe: id }, ...cut })), { id: 'later', at: '8s', ...cut }];
  const result = { name: 'market.leaseResult', input: { lease: 1 } };
  const run = await clinicRun([...offering(), lease(), lease({}, '2s', { name: 'second' }), listing('9s'), result], {
    faults,
    ...until('10s'),
  });
  const settled = { status: 'settled', spent: 200 };
  expect(run.findings).toEqual([]);
  expect(run.calls.at(-2)!.result).toMatchObject({ leases: [settled, settled] });
  const { model } = run.seen('data-round-delivered').at(-1)!;
  expect(run.calls.at(-1)!.result).toMatchObject({ model: { sha256: model }, proved: { value: settled } });
});

test('a requester that misses its deadline pays the round, and still fetches it', async () => {
  const faults = [{ id: 'away', at: { observe: 'data-lease-accepted' }, kill: { requester: 1 }, restart: '4s' }];
  const run = await clinicRun([...offering(), shortTurns, lease({}, '1500ms'), listing('8s')], {
    faults,
    ...until('9s'),
  });
  expect(run.calls.at(-1)!.result).toMatchObject({ leases: [{ reason: 'notConfirmed', spent: 100, modelRound: 1 }] });
});

test('a cancellation refunds the rounds that have not begun', async () => {
  const cancel = { at: { observe: 'data-round-paid' }, name: 'market.cancelLease', input: { lease: 0 } };
  const run = await clinicRun([...offering(), lease({ rounds: 5 }), cancel], until('5s'));
  expect(run.ends).toEqual([['byRequester', 1, 350]]);
});

test('a requester that cancels once it could have the model pays the whole round', async () => {
  const cancel = { at: { observe: 'data-round-delivered' }, name: 'market.cancelLease', input: { lease: 0 } };
  const run = await clinicRun([...offering(), lease({ rounds: 5 }), cancel, listing('5s')], until('6s'));
  expect(run.findings).toEqual([]);
  expect(run.calls.at(-1)!.result).toMatchObject({ leases: [{ done: 0, spent: 100, modelRound: 1 }] });
});

test.each([
  ['with subjects', rows],
  ['with an empty column of subjects', rows.replaceAll(/\n\w+/gu, '\n')],
])('a leased model is scored on rows %s', async (_, text) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'mine.csv'), text);
  const calls = [...offering(), lease({ model: { layers: ['dense 4', 'tanh', 'dense 2'] } })];
  const run = await clinicRun(calls, { requesters: { leaseTestData: 'mine.csv' }, ...until('5s') }, { folder });
  expect(run.execution.outcome.result?.document).toMatchObject({
    hasMoved: true,
    evaluation: { samples: 4, trivial: { accuracy: 0.5 } },
    sites: [{ site: 'vitals', rounds: 2, share: 1 }],
  });
});

test.each([
  ['consent', 'yes', 'no'],
  ['consent_until', '2090-01-01', '2020-01-01'],
])('a leased model is not scored on any row of a person whom %s leaves out', async (column, yes, no) => {
  const folder = temporaryFolder();
  const [header, ...lines] = rows.trim().split('\n');
  const objector = lines[0]!.replace(/^\w+/u, 'zed');
  const answered = [...lines, objector].map((line) => `${line},${yes}`);
  writeFileSync(join(folder, 'mine.csv'), [`${header},${column}`, ...answered, `${objector},${no}`].join('\n'));
  const calls = [...offering(), lease({ model: { layers: ['dense 2'] } })];
  const run = await clinicRun(calls, { requesters: { leaseTestData: 'mine.csv' }, ...until('5s') }, { folder });
  expect(run.execution.outcome.result?.document).toMatchObject({ evaluation: { samples: 4 } });
});

describe('a repeated lease', () => {
  const answersIn = ({ calls }: Awaited<ReturnType<typeof clinicRun>>) =>
    calls.filter(({ name, outcome }) => name === 'market.lease' && outcome === 'answered').map(({ result }) => result);

  test('pays once: at the same time, during it, after its end, and when the product is gone', async () => {
    const withdrawal = { at: '4s', name: 'market.offer', input: { product: 'vitals', withdraw: true } };
    const repeated = ['1s', '1s', '1500ms', afterEnd, '6s'].map((at) => lease({}, at));
    const run = await clinicRun([...offering(), ...repeated, withdrawal], until('7s'));
    expect(run.findings).toEqual([]);
    expect(run.ends).toEqual([['allRounds', 2, 0]]);
    const { lease: id } = run.seen('data-lease-requested')[0]!;
    const answers = answersIn(run);
    expect(answers).toMatchObject(repeated.map(() => ({ lease: id })));
    expect(answers.filter((answer) => (answer as ValueMap)['isNew'])).toHaveLength(1);
  });

  test.each([
    { observe: 'world-operation-ended', where: { name: 'market.lease' } },
    { observe: 'data-lease-requested' },
    afterEnd,
  ])('pays once after a power cut at %j', async (at) => {
    const faults = [{ id: 'cut', at, powerOff: { requester: 1 }, restart: '50ms' }];
    const run = await clinicRun([...offering(), lease(), lease({}, '2s'), lease({}, '5s')], { faults, ...until('8s') });
    expect(run.findings).toEqual([]);
    expect(run.seen('data-lease-requested')).toHaveLength(1);
    expect(answersIn(run).at(-1)).toMatchObject({ status: 'settled', isNew: false });
  });

  test('pays once if it had the fixed defaults, and they are scaled now', async () => {
    const call = (at: string, terms = {}, more = {}) =>
      lease({}, at, { training: { rounds: 1, epsilon: 4, ...terms }, ...more });
    const allowing = { name: 'market.offer', input: { product: 'vitals', epsilonMax: 4 } };
    const calls = [call('2s', { localEpochs: 1 }), call('3s'), call('4s', {}, { name: 'again' })];
    const sections = { requesters: { tuning: 'scaled' }, ...until('6s') };
    const run = await clinicRun([...offering({ epsilon: 20 }), allowing, ...calls], sections);
    expect(answersIn(run)).toMatchObject([true, false, true].map((isNew) => ({ isNew })));
  });

  test('is a new one under a new name, on other terms, and after an end without cost', async () => {
    const [named, refused] = [
      (at: string) => lease({}, at, { name: 'again' }),
      (at: string) => lease({ delta: 0.01 }, at),
    ];
    const calls = [lease(), named('2s'), named('3s'), lease({ seed: 2 }, '4s'), refused('5s'), refused('8s')];
    const run = await clinicRun([...offering(), ...calls], until('10s'));
    expect(answersIn(run)).toMatchObject([true, true, false, true, true, true].map((isNew) => ({ isNew })));
    expect(run.seen('data-lease-requested')).toHaveLength(5);
  });
});

test('calls for unknown products do not use up the time of a call behind them', async () => {
  const unknown = [{ product: 'typo' }, { moreProducts: ['typo'] }].map((input) => ({
    ...lease({}, '1s', input),
    expect: { declined: 'unknownProduct' },
  }));
  const run = await clinicRun([...offering(), ...unknown, { ...lease(), expect: 'answered' }], until('10s'));
  expect([run.findings, run.ends[0]?.[0]]).toEqual([[], 'allRounds']);
});
