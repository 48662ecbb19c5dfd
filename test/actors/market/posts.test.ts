/** The jobs of a requester's owner in a simulated market, with the accidents that could cost money. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { jobOperations } from '../../../src/actors/market/requester/operations.ts';
import { blankSummary } from '../../../src/actors/market/requester/posts.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { packContract } from '../../../src/protocols/market/posting/material.ts';
import { assembled } from '../../../src/protocols/market/vm/assembler.ts';
import { encodeTensors } from '../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar } from '../../../src/protocols/market/vm/tensors.ts';
import { stateDigest } from '../../../src/protocols/market/work-proof/terms.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { nothingLearned, smallMarket } from './stories.ts';

const fruit = { name: 'fruit', table: 'fruit', layers: [], steps: 8 };
const post = (input: object = {}, words: object = {}) => ({
  name: 'market.post',
  input: { ...fruit, ...input },
  ...words,
});
const firstPost = post({}, { at: '2s', expect: 'answered' });
const atEnd = { observe: 'job-concluded' };
const model = { at: atEnd, name: 'market.model', input: { job: 'fruit' }, expect: 'answered' };
const killAt = (at: { observe: string; where?: object }, restart = '100ms') => ({
  id: at.observe,
  at,
  powerOff: { id: 'requester-00' },
  restart,
});

function run(operate: readonly object[], sections: object = {}, rules: object = {}) {
  const unaudited = { auditRateBps: 0, probationLeases: 0, allowProfitableCheating: true };
  const scenario = {
    ...smallMarket,
    ledger: { market: { ...smallMarket.ledger.market, ...unaudited, rules: 2, sweepBlocks: 4, ...rules } },
    market: { jobs: 0, workerStake: 100_000 },
    requesters: { tables: { fruit: { dataset: 'csv:data/fruit.csv', label: 'kind' } } },
    limits: { virtualTime: '30s', afterCalls: '200ms' },
    expect: [{ sometimes: 'member-joined' }],
    operate,
    ...sections,
  };
  return runScenario(scenario, { folder: join(repositoryRoot, 'scenarios') });
}

const story = (...words: Parameters<typeof run>) => storyWith([], ...words);

async function storyWith(expected: readonly unknown[], ...words: Parameters<typeof run>) {
  const { findings, observations, calls } = await run(...words);
  expect(findings).toEqual(expected);
  const seen = (kind: string) => observations.filter((one) => one.kind === kind).map(({ data }) => data);
  const escrows = seen('lock-opened').filter(({ purpose }) => purpose === 'escrow').length;
  const signed = observations.filter(({ kind, role }) => kind === 'order-signed' && role === 'requester').length;
  return { seen, escrows, signed, calls, last: calls.at(-1)?.result };
}

test('a post that is repeated around power cuts pays once, and its model outlasts the job', async () => {
  const faults = ['post-accepted', 'job-drafted', 'job-concluded'].map((observe) => killAt({ observe }));
  const again = post({}, { at: { observe: 'lease-committed' }, expect: 'answered' });
  const other = post({ steps: 9 }, { expect: { declined: 'nameTaken' } });
  const early = { name: model.name, input: model.input, expect: { declined: 'notEnded' } };
  const operate = [
    post({}, { at: '2s' }),
    post({}, { at: '2s' }),
    again,
    other,
    early,
    post({}, { at: '10s' }),
    { ...model, at: '11s' },
  ];
  const { seen, escrows, last } = await story(operate, { faults });
  expect(escrows).toBe(1);
  expect(last).toMatchObject({ status: 'settled', model: seen('job-closed')[0]!['artifact'] });
});

test('another name posts the same job again', async () => {
  const operate = [firstPost, post({ name: 'again' }), { at: '5s', name: 'market.jobs' }];
  const { findings } = await run(operate, { expect: [{ always: 'no requester funds the same work twice' }] });
  expect(JSON.stringify(findings)).toContain('have the same data and first model');
});

test('a post that cannot be done is declined, and signs nothing', async () => {
  const reasons = {
    insufficientFunds: { reward: 10 ** 12 },
    priceTooLow: { reward: 8 },
    stakeTooLow: { reward: 250_000 },
    stepTooLarge: { stepGas: 30_000_000 },
    badJob: { layers: [500, 500] },
    unknownTable: { table: 'nuts' },
    saveFailed: {},
  };
  const operate = Object.entries(reasons).map(([declined, input]) =>
    post({ ...input, name: declined }, { at: '2s', expect: { declined } }),
  );
  const faults = [{ id: 'full', at: '1900ms', for: '1s', disk: { nodes: { requester: 'all' }, full: true } }];
  const { signed, last } = await story([...operate, { at: '4s', name: 'market.jobs' }], { faults });
  expect([signed, last]).toEqual([0, { jobs: [] }]);
});

test('a job whose tokens are spent before its funding is cancelled with that reason', async () => {
  const spend = { node: 'requester-00', name: 'wallet.transfer', input: { to: 'auditor-00', amount: 999_900 } };
  const { escrows, last } = await storyWith(nothingLearned, [
    { ...spend, at: '2s' },
    firstPost,
    { at: atEnd, name: 'market.jobs' },
  ]);
  expect(escrows).toBe(0);
  expect(last).toMatchObject({ jobs: [{ status: 'cancelled', reason: 'insufficientFunds' }] });
});

test.each([1, 2])(
  'under rules %i a cancellation outlasts a power cut, and waits for the running lease',
  async (rules) => {
    const cancel = { at: { observe: 'training-begun' }, name: 'market.cancel', input: { job: 'fruit' } };
    const faults = [killAt({ observe: 'world-operation-ended', where: { name: 'market.cancel' } })];
    const { seen, last } = await story([firstPost, cancel, model], { faults }, { rules, newcomerSpeed: 1 });
    expect(seen('lease-ended')).toMatchObject([{ outcome: 'paid' }]);
    expect(last).toMatchObject({ status: 'cancelled', reason: 'bySponsor', done: 1 });
  },
);

test('a post that is cancelled at once, or while it waits, gets all of its escrow back', async () => {
  const cancel = { name: 'market.cancel', input: { job: 'fruit' }, expect: 'answered' };
  const cheap = post({ reward: 8, queue: true }, { at: atEnd, expect: 'answered' });
  const { seen, last } = await story([
    firstPost,
    cancel,
    cheap,
    { ...cancel, at: '5s' },
    { at: '7s', name: 'market.jobs' },
  ]);
  expect(seen('job-closed')).toMatchObject([{ status: 'cancelled', spent: 0, refund: 24 }]);
  expect(last).toMatchObject({ jobs: [{ status: 'cancelled', number: 0 }] });
});

test.each(['market.cancel', 'market.model'])('%s acts only on a name or id that means exactly one job', (operation) => {
  // Ids are digests, so no story of a few jobs has two that begin alike.
  const jobs = [
    { job: 'abcdef0'.padEnd(64, '0'), name: 'twice', status: 'refused' },
    { job: 'abcdef1'.padEnd(64, '0'), name: 'twice', status: 'cancelled' },
    { job: '1234567'.padEnd(64, '0'), name: 'once', status: 'failed' },
  ];
  const ended = jobs.map((one, number) => ({
    summary: { ...blankSummary(one.job, number), ...one, isOpen: false },
    asked: null,
    model: null,
  }));
  const effectsOf = (job: string): unknown[] => {
    const effects: unknown[] = [];
    const step = { decline: (_: string, reason: string) => effects.push(reason) };
    const own = { state: { ended, folders: {}, cancellations: [] }, set: (change: object) => effects.push(change) };
    jobOperations[operation]!.serve(step as never, own as never, 'call', { job } as never);
    return effects;
  };

  for (const text of ['twice', 'abcdef', 'ABCDEF']) {
    expect(effectsOf(text)).toEqual([`unknownJob: more than one job of this requester is called ${text}`]);
  }
  for (const text of ['never', 'abcdef2', '12345']) {
    expect(effectsOf(text)).toEqual([`unknownJob: no job of this requester is called ${text}`]);
  }
  for (const [text, number] of Object.entries({ [jobs[0]!.job]: 0, abcdef1: 1, once: 2, '123456': 2 })) {
    const { job, status } = jobs[number]!;
    const effect = {
      'market.cancel': { cancellations: [{ call: 'call', job }] },
      'market.model': expect.stringContaining(`noModel: the job is ${status},`),
    }[operation];
    expect(effectsOf(text)).toEqual([effect]);
  }
});

test.each([
  [2, 'settled'],
  [1, 'unknown'],
])('under rules %i a requester that returns after the deletion finds the job %s', async (rules, status) => {
  const faults = [killAt({ observe: 'lease-committed' }, '6s')];
  const { seen, last } = await story(
    [firstPost, { at: atEnd, name: 'market.jobs' }],
    { faults },
    { rules, reviewBlocks: 4 },
  );
  expect(last).toMatchObject({ jobs: [{ status }] });
  expect(seen('job-concluded')[0]!['state']).toBe(rules === 2 ? seen('job-closed')[0]!['artifact'] : null);
});

test('a requester that is restored from an older backup finds its job by the repeated post', async () => {
  const faults = [{ id: 'backup', at: '1500ms', for: '3s', restore: { nodes: { requester: 'all' }, down: '100ms' } }];
  const operate = [post({ steps: 3 }, { at: '2s' }), post({ steps: 3 }, { at: '5s' }), model];
  const { escrows, calls, last } = await story(operate, { faults }, { newcomerSpeed: 1 });
  expect([escrows, calls[1]!.result, last]).toMatchObject([
    1,
    { isNew: false },
    { status: 'settled', accuracy: expect.any(Number) },
  ]);
});

test.each([
  ['scaled', 'matched', 0.4],
  ['fixed', 'matched', 0.2],
  ['fixed', 'scaled', 0.2],
])(
  'a lost post on two providers that had the defaults of %s pays once, although they are %s now',
  async (_, tuning, rate) => {
    const requesters = { tuning, tables: { fruit: { dataset: 'csv:data/fruit.csv', label: 'kind' } } };
    const faults = [{ id: 'backup', at: '1500ms', for: '3s', restore: { nodes: { requester: 'all' }, down: '100ms' } }];
    // The first post states what the earlier tuning chose. No provider takes the reward, so its first round stays open.
    const job = { layers: [4], steps: 9, providers: 2, reward: 9, queue: true };
    const operate = [post({ ...job, rate, rounds: 2 }, { at: '2s' }), post(job, { at: '5s', expect: 'answered' })];
    const limits = { virtualTime: '9s' };
    const { escrows, calls } = await storyWith(nothingLearned, operate, { requesters, faults, limits });
    expect([escrows, calls[1]!.result]).toMatchObject([2, { sharding: { rounds: 2 } }]);
  },
);

const [state, result, ...batches] = [1, 2_025, 3, 5].map((value) => encodeTensors([scalar(value)]));
const bytes = packContract({ code: assembled('pop\nmul\n'), state: state!, batches: [...batches, batches[0]!] });
const upload = stateDigest(bytes);
const piece = (offset: number, end?: number) => ({
  name: 'market.upload',
  input: { upload, offset, piece: { $bytes: toHex(bytes.slice(offset, end)) } },
});
const posted = { name: 'market.post', input: { name: 'fruit', upload, steps: 6 } };

test("an uploaded contract gives its result, after the scenario's own job", async () => {
  const { last } = await story(
    [
      { ...piece(0, 9), at: atEnd },
      { ...posted, expect: { declined: 'noUpload' } },
      { ...piece(0, 9), expect: { result: { bytes: 9 } } },
      piece(9),
      posted,
      { ...model, at: { ...atEnd, where: { number: 1 } } },
    ],
    { market: smallMarket.market },
  );
  expect(last).toMatchObject({ status: 'settled', model: stateDigest(result!) });
});

test('an upload with a wrong piece can be sent again', async () => {
  const wrong = { name: 'market.upload', input: { upload, offset: 0, piece: { $bytes: toHex(bytes.toReversed()) } } };
  const refused = { ...posted, expect: { declined: 'noUpload' } };
  const { last } = await story([{ ...wrong, at: '2s' }, refused, piece(0), { ...posted, expect: 'answered' }]);
  expect(last).toMatchObject({ isNew: true });
});
