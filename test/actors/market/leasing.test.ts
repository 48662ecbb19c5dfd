/** A requester's data leases, against a real owner and against ones that deliver something else. */
import { expect, test } from 'vitest';
import { defineRole } from '../../../src/actors/define.ts';
import { owner } from '../../../src/actors/market/owner.ts';
import type { TaskContext } from '../../../src/kernel/tasks.ts';
import type { Artifact } from '../../../src/protocols/learning/private-training/artifact.ts';
import { artifactChunks, jsonIn } from '../../../src/protocols/market/data-leases/stated-artifact.ts';
import { trainRoundTask, type RoundResult } from '../../../src/protocols/market/home/round.ts';
import { withHash } from '../../../src/protocols/personal-data/documents.ts';
import { clinicRun, lease, offering } from './owner-stories.ts';

type Forgery = (result: RoundResult, context: TaskContext) => Partial<RoundResult>;

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const listing = (at: string) => ({ at, name: 'market.leases' });
const until = (virtualTime: string) => ({ limits: { virtualTime } });
const shortTurns = { name: 'market.offer', input: { product: 'vitals', turnBlocks: 12 } };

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
    50,
    (...given) => ({ artifact: ofOtherLease(...given).artifact! }),
  ],
  ['a changed model', 'otherModel', 50, (_, { write }) => ({ model: write(bytesOf('changed')) })],
  ['a file without weights', 'invalidModel', 50, noWeights],
  ['a damaged artifact', 'invalidArtifact', 50, (_, { write }) => ({ artifact: write(bytesOf('{')) })],
  ['an artifact with other settings', 'termsNotFollowed', 50, stating({ clip: 9 })],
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
  const run = await clinicRun([...offering(), lease(), lease({}, '2s'), listing('9s'), result], {
    faults,
    ...until('10s'),
  });
  const settled = { status: 'settled', spent: 200 };
  expect(run.findings).toEqual([]);
  expect(run.calls.at(-2)!.result).toMatchObject({ leases: [settled, settled] });
  const { model } = run.seen('data-round-delivered').at(-1)!;
  expect(run.calls.at(-1)!.result).toMatchObject({ model: { sha256: model }, proved: { value: settled } });
});

test('a requester that misses its deadline pays half a round, and still fetches it', async () => {
  const faults = [{ id: 'away', at: { observe: 'data-lease-accepted' }, kill: { requester: 1 }, restart: '4s' }];
  const run = await clinicRun([...offering(), shortTurns, lease({}, '1500ms'), listing('8s')], {
    faults,
    ...until('9s'),
  });
  expect(run.calls.at(-1)!.result).toMatchObject({ leases: [{ reason: 'notConfirmed', spent: 50, modelRound: 1 }] });
});

test('a cancellation refunds the rounds that have not begun', async () => {
  const cancel = { at: { observe: 'data-round-paid' }, name: 'market.cancelLease', input: { lease: 0 } };
  const run = await clinicRun([...offering(), lease({ rounds: 5 }), cancel], until('5s'));
  expect(run.ends).toEqual([['byRequester', 1, 350]]);
});
