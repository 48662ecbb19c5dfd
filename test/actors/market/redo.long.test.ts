/** Real parties redo a convict's work, from models that they have kept. */
import { expect, test } from 'vitest';
import { settles, smallMarket, story } from './stories.ts';

const market = { jobs: 3, jobsPerBlock: 3, steps: 24, stepGas: 100_000, slots: 2, workerStake: 400_000, recheck: '0%' };
const cheater = { strategies: { workers: { lazy: 1 } } };

/** Each `attempt` has another seed and audit rate. */
async function trade(rules: number, attempt: number, cheating: object, faults: readonly object[] = []) {
  const auditRateBps = 3_500 + 500 * (attempt % 7);
  const parameters = {
    rules,
    auditRateBps,
    stakeBps: 300_000,
    probationLeases: 1,
    newcomerSpeed: 300,
    offerBlocks: 40,
  };
  const run = await story(
    {
      nodes: { ...smallMarket.nodes, provider: 2 },
      ledger: { market: { ...smallMarket.ledger.market, ...parameters } },
      market: { ...market, ...cheating },
      faults,
      limits: { virtualTime: '20s' },
      expect: [...smallMarket.expect, settles, { always: 'every honest worker is paid' }],
    },
    { seed: attempt },
  );
  const modelOf = (id: unknown) => run.seen('job-concluded').find(({ job }) => job === id)!['state'];
  return { ...run, modelOf };
}

/**
 * The first run with a job that is open and holds paid false work when the cheater is refuted. That work is not the
 * job's first, because the requester can make the first model again without keeping it.
 */
async function spoiltRun(rules: number) {
  for (let attempt = 5; attempt < 100; attempt += 1) {
    const run = await trade(rules, attempt, cheater);
    const ends = run.seen('lease-ended');
    const refutedAt = Number(ends.find(({ outcome }) => outcome === 'refuted')?.['height'] ?? Infinity);
    const open = new Set(
      run.seen('job-closed').flatMap(({ job, height }) => (Number(height) > refutedAt ? [job] : [])),
    );
    const paid = ends.filter(({ job, lease, outcome }) => outcome === 'paid' && lease !== 1 && open.has(job));
    const spoilt = run
      .seen('work-falsified')
      .find((one) => paid.some(({ job, lease }) => job === one['job'] && lease === one['lease']));
    if (spoilt !== undefined) return { ...run, attempt, job: spoilt['job'] };
  }
  throw new Error('no cheater was refuted while a job that it had spoiled was open');
}

test('under rules 2 the model equals that of a run without a cheater, also after a restart', async () => {
  const { job, attempt, ...steady } = await spoiltRun(2);
  const honest = await trade(2, attempt, {});
  const kill = { requester: 'all', provider: 'all' };
  const restarted = await trade(2, attempt, cheater, [
    { id: 'kill', at: { observe: 'job-rewound' }, kill, restart: '200ms' },
  ]);
  for (const { modelOf, fields, honestLosses } of [steady, restarted]) {
    expect(modelOf(job)).toBe(honest.modelOf(job));
    expect(fields('job-rewound', 'repaid')).toEqual(fields('job-rewound', 'owed'));
    expect(honestLosses).toEqual([]);
  }
});

test('under rules 1 the model stays spoiled', async () => {
  const { job, attempt, modelOf } = await spoiltRun(1);
  expect(modelOf(job)).not.toBe((await trade(1, attempt, {})).modelOf(job));
});
