/** `orrery market jobs`, and the commands that show the same jobs. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { trainingWork } from '../../../../../src/actors/learning/training-work.ts';
import { blankSummary } from '../../../../../src/actors/market/requester/posts.ts';
import { completedId } from '../../../../../src/apps/chain/cli/job-view.ts';
import type { ControlledNode, NodeStatus } from '../../../../../src/live/node/control/answers.ts';
import { serveControl } from '../../../../../src/live/node/control/control-server.ts';
import { dataLeaseIdOf } from '../../../../../src/protocols/market/data-leases/entries.ts';
import { leaseOperations } from '../../../../../src/protocols/market/data-leases/operations.ts';
import { requesterOperations, type JobSummary } from '../../../../../src/protocols/market/posting/operations.ts';
import { encodeTensors } from '../../../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar } from '../../../../../src/protocols/market/vm/tensors.ts';
import { stateDigest } from '../../../../../src/protocols/market/work-proof/terms.ts';
import { digest } from '../../../../protocols/chain/ledger/test-chain.ts';
import { offer, product, request } from '../../../../protocols/market/data-leases/test-leases.ts';
import { TestMarket } from '../../../../protocols/market/test-market.ts';
import type { Json } from '../../../chain/cli/served-ledger.ts';
import { serve } from '../served-market.ts';

const about = 'age\u001B[2J\npulse\u202E';

async function threeKinds() {
  const all = await serve(new TestMarket({ rules: 2, sweepBlocks: 2 }));
  const { market } = all;
  const rounds = market.send('sponsor', { type: 'post-job', model: digest('m'), rounds: 3, reward: 70, deadline: 90 });
  market.send('owner', { type: 'market', call: { ...offer, about, turnBlocks: 90 } });
  market.send('sponsor', { type: 'market', call: request });
  const work = market.assigned();
  all.publish();
  return { ...all, ids: { rounds, work, data: dataLeaseIdOf(digest('sponsor'), 0) } };
}

const oldLease = {
  lease: digest('old'),
  product,
  status: 'settled',
  reason: null,
  hasEnded: true,
  rounds: 2,
  done: 2,
  price: 9,
  spent: 18,
  modelRound: 2,
};

const status: NodeStatus = {
  node: 'requester-00',
  role: 'requester',
  scenario: 'chain',
  run: 'run',
  phase: 'living',
  life: 0,
  states: [],
  round: null,
  peersConnected: 1,
  mailbox: 0,
  lastStep: null,
  addresses: [],
  reachable: null,
};

async function serveRequester(
  { served, deploy }: Awaited<ReturnType<typeof serve>>,
  jobs: readonly JobSummary[],
  giveState?: (piece?: string) => Uint8Array,
) {
  const operations = {
    definitions: { ...requesterOperations, ...leaseOperations },
    async operate(name: string, input: unknown) {
      if (name === 'market.jobs') return { result: { jobs } };
      if (name !== 'market.model') return { result: { leases: name === 'market.leases' ? [oldLease] : [] } };
      return { result: { ...jobs[0]!, state: giveState!((input as { piece?: string }).piece), form: null } };
    },
  };
  const token = readFileSync(served.file('token'), 'utf8');
  const server = await serveControl({ status: () => status } as ControlledNode, {
    host: '127.0.0.1',
    port: 0,
    token,
    work: trainingWork,
    operations,
  });
  onTestFinished(() => server.close());
  deploy('requester-00', server.address);
  return server.address;
}

it('shows every kind of job with the same fields in every command', async () => {
  const { run, ids } = await threeKinds();
  const jobs: Json[] = (await run('market', 'jobs', '--json')).json['jobs']!;
  expect(Object.fromEntries(jobs.map((job) => [job['kind'], job]))).toMatchObject({
    rounds: { job: ids.rounds, total: 3, escrow: '210', waitsFor: 'the sponsor to close round 1 with contributions' },
    work: { job: ids.work, total: 16, escrow: '1760', waitsFor: 'provider-00 to train 16 steps' },
    data: { job: ids.data, total: 2, escrow: '202', waitsFor: 'the owner to accept' },
  });
  expect(new Set(jobs.map((job) => Object.keys(job).toSorted().join())).size).toBe(1);
  for (const { name: _, isProved: __, ...job } of jobs) {
    const id = String(job['job']);
    for (const line of [`market jobs ${id.slice(0, 6)}`, `chain model ${id.slice(0, 9)}`, `chain market ${id}`]) {
      expect((await run(...line.split(' '), '--json')).json).toMatchObject(job);
    }
  }
  expect((await run('chain', 'model', ids.rounds, '--json')).json).toMatchObject({
    closed: 0,
    rounds: 3,
    reward: '70',
    deadline: 90,
    round: null,
  });
  expect((await run('chain', 'account', 'sponsor')).out).toMatch(/in escrow +2172\n/u);
  expect(await run('market', 'jobs', 'abcdef', '--json')).toMatchObject({
    exitCode: 20,
    json: { reason: 'unknownJob' },
  });
  expect((await run('market', 'jobs', 'ab')).exitCode).toBe(2);
  expect(() => completedId('abcdef', ['abcdef0', 'abcdef1'])).toThrow('give more digits');
});

it("lists the data on offer, and keeps an owner's text from the terminal's controls", async () => {
  const { run } = await threeKinds();
  for (const words of [[], ['vitals']]) {
    const { out } = await run('market', 'jobs', ...words);
    expect(out).toContain('3 rows of 2 persons; ε up to 4, at least 2 rounds. age\uFFFD[2J\uFFFDpulse\uFFFD\n');
  }
  expect((await run('market', 'jobs', '--json')).json).toMatchObject({ products: [{ product, about, price: '101' }] });
});

it("does not deny a job that is in rounds, or is another requester's", async () => {
  const all = await threeKinds();
  await serveRequester(all, []);
  const reasons = { [all.ids.rounds]: 'notInMarket', [all.ids.work]: 'notOwnJob', abcdef: 'unknownJob' };
  for (const [id, reason] of Object.entries(reasons)) {
    for (const verb of ['model', 'cancel']) {
      expect(await all.run('market', verb, id, '--json')).toMatchObject({ exitCode: 20, json: { reason } });
    }
  }
});

it("refuses another node at a party's address", async () => {
  const all = await threeKinds();
  all.deploy('requester-01', await serveRequester(all, []));
  const said = await all.run('market', 'cancel', all.ids.work, '--party', 'requester-01', '--json');
  expect(said).toMatchObject({ exitCode: 22, json: { reason: 'otherNode' } });
});

it('says what the market lacks for a job', async () => {
  const { market, publish, run } = await serve(new TestMarket({ offerBlocks: 50, sweepBlocks: 100 }, 1));
  const awaited = async (job: string): Promise<unknown> => {
    publish();
    return (await run('market', 'jobs', job, '--json')).json['waitsFor'];
  };
  const job = market.funded();
  expect(await awaited(job)).toBe('auditors: 1 active, 2 needed');
  market.call('wen', { ...market.update('wen'), priceMin: 101, slots: 1 });
  market.call('ben', market.joinAsAuditor('ben'));
  expect(await awaited(job)).toBe('a provider: all ask more than its 100 a unit');
  expect(await awaited(market.funded({ steps: 1, reward: 30_000 }))).toContain('none has the stake of 150000');
  market.call('wen', { ...market.update('wen'), slots: 1 });
  expect(await awaited(job)).toBe('provider-00 to accept it');
  expect(await awaited(market.funded())).toBe('a provider: all that suit are busy');
  market.call('wen', { type: 'decline', job, offer: 1 });
  expect(await awaited(job)).toBe('a provider: all that suit have declined or failed it');
  market.call('wen', { type: 'leave' });
  expect(await awaited(job)).toBe('a provider: none is active');
});

it.each([
  [1, false],
  [2, true],
])("shows the user's job after a ledger of rules %i has deleted it", async (rules, isProved) => {
  const all = await serve(new TestMarket({ rules, sweepBlocks: 2 }));
  const { market, run } = all;
  const job = market.funded();
  market.call('sponsor', { type: 'cancel', job });
  const end = { job, name: 'fruit', status: 'cancelled', reason: 'bySponsor', done: 0, endedAt: market.height };
  const rest = { number: 0, isOpen: false, isCancelling: false, steps: 16, reward: 1_600, spent: 0 };
  await serveRequester(all, [{ ...end, ...rest, model: null, accuracy: null }]);
  market.until(market.height + 4);
  all.publish();
  expect(market.job(job)).toBeUndefined();
  expect((await run('market', 'jobs', 'fruit', '--json')).json).toMatchObject({ ...end, total: 16, isProved });
  const { out } = await run('market', 'jobs');
  expect(out).toMatch(/ fruit +cancelled +0 of 16 +ended in block 4 +work/u);
  expect(/fruit.*not verified/u.test(out)).toBe(!isProved);
  expect(out).toMatch(/settled +2 of 2 +data +requester-00 +18 +not verified/u);
  // No requester answers at the validator's address.
  all.deploy('requester-00', all.served.address);
  expect(await run('market', 'jobs')).toMatchObject({ exitCode: 0, words: expect.stringContaining('are missing') });
});

const stateOf = (value: number): Uint8Array => encodeTensors([scalar(value)]);

it.each([
  ['takes their mean', [10, 20], 15, undefined],
  ['refuses another mean', [10, 20], 16, 'otherModel'],
  ['refuses states that the chain lacks', [10, 22], 16, 'otherModel'],
])('lists the pieces of a sharded job as one job, and %s', async (_, given, mean, reason) => {
  const all = await serve(new TestMarket({ rules: 2 }));
  const averaged = [10, 20].map((value) => all.market.funded({ artifact: stateDigest(stateOf(value)) }));
  for (const job of averaged) all.market.call('sponsor', { type: 'cancel', job });
  all.publish();
  const sharding = { shards: 2, rounds: 1, averaged, pieces: averaged.map((job, shard) => ({ job, round: 0, shard })) };
  const summary = { ...blankSummary(digest('whole'), 0), name: 'whole', model: stateDigest(stateOf(mean)), sharding };
  await serveRequester(all, [summary], (piece) =>
    stateOf(piece === undefined ? mean : given[averaged.indexOf(piece)]!),
  );

  expect((await all.run('market', 'jobs', '--json')).json['jobs']).toMatchObject([{ name: 'whole' }, { kind: 'data' }]);
  expect((await all.run('market', 'jobs', 'whole')).out).toMatch(/round 1, shard 2 +cancelled/u);
  const said = await all.run('market', 'model', 'whole', '--unfinished', '--out', all.served.file('model'), '--json');
  expect(said.json).toMatchObject(reason === undefined ? { verified: { against: 'node' } } : { reason });
});

it('lists older jobs on request, from a state of several parts', async () => {
  const { market, publish, run } = await serve(new TestMarket());
  const post = { type: 'post-job', model: digest('m'), rounds: 1, reward: 1 } as const;
  for (const deadline of [5, 6, 7]) {
    market.block(Array.from({ length: 40 }, (_, ahead) => market.transaction('sponsor', { ...post, deadline }, ahead)));
  }
  market.until(7);
  publish();
  expect((await run('market', 'jobs')).out).toContain('--all adds 100 older jobs.');
  expect((await run('market', 'jobs', '--all')).out.match(/expired/gu)).toHaveLength(120);
});

it('lists the jobs of one block, although the chain moves between the parts', async () => {
  const { market, served, publish, run } = await serve(new TestMarket());
  const post = { type: 'post-job', model: digest('m'), rounds: 1, reward: 1 } as const;
  const postJobs = (): void => {
    const deadline = market.ledger.header.height + 2;
    market.block(Array.from({ length: 20 }, (_, ahead) => market.transaction('sponsor', { ...post, deadline }, ahead)));
    publish();
  };
  for (let block = 0; block < 6; block += 1) postJobs();
  served.forgeries['chain.entries'] = (part) => {
    if (part.start === '') postJobs();
    return part;
  };
  const { out } = await run('market', 'jobs', '--all');
  expect(out.match(/expired/gu)).toHaveLength(140);
  expect(out).toContain(`As of block ${market.ledger.header.height}.`);
});

it('refuses a list that omits a job, and shows an account without a list', async () => {
  const { served, run, ids } = await threeKinds();
  served.forgeries['chain.entries'] = (part) => ({
    ...part,
    entries: part.entries.filter(({ key }) => key !== `job/${ids.rounds}`),
  });
  expect(await run('market', 'jobs', '--json')).toMatchObject({ exitCode: 20, json: { reason: 'badProof' } });
  served.forgeries['chain.entries'] = () => ({});
  expect(await run('chain', 'account', 'sponsor', '--json')).toMatchObject({ exitCode: 0, json: { escrow: null } });
});
