/** Jobs of half a million weights in a simulated market of rules 5. */

import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { largeLayers, writeWideTable } from './large-table.ts';

const deadlines = { offerBlocks: 60, leaseBlocks: 120, beaconBlocks: 60, moveBlocks: 30, reviewBlocks: 30 };
const post = {
  name: 'market.post',
  input: { name: 'large', table: 'wide', layers: largeLayers, steps: 16, queue: true },
};

async function runLargeJob(sections: object, market: object = {}, rules: object = {}) {
  const scenario = {
    name: 'large-job',
    nodes: { validator: 1, requester: 1, provider: 2, auditor: 2 },
    simplex: { steadyBlocks: true, emptyBlockAfter: '500ms' },
    ledger: { market: { rules: 5, beaconMembers: 2, ...deadlines, ...rules } },
    market: { jobs: 0, workerStake: 500_000, ...market },
    requesters: { tables: { wide: { dataset: 'csv:wide.csv', label: 'y' } } },
    operate: [
      { at: '5s', ...post, expect: 'answered' },
      { at: { observe: 'job-concluded' }, name: 'market.model', input: { job: 'large' }, expect: 'answered' },
    ],
    limits: { virtualTime: '20m', afterCalls: '1ms' },
    expect: [{ always: 'every honest worker is paid' }, { eventually: { jobAccuracy: '>= 0.9' } }],
    ...sections,
  };
  const { findings, observations, calls } = await runScenario(scenario, { folder: writeWideTable(), seed: 1 });
  expect(findings).toEqual([]);
  const seen = (kind: string) => observations.filter((one) => one.kind === kind).map(({ data }) => data);
  return { seen, calls, observations };
}

test('a cheater is convicted by a witness of a million bytes, and another provider finishes the job', async () => {
  const cheating = { strategies: { workers: { lazy: 1 } }, tactics: { patient: false, cautious: false } };
  // The honest provider is away at first, so the cheater gets the first lease.
  const faults = [{ id: 'late', at: '3s', kill: { id: 'provider-00' }, restart: '60s' }];
  const { seen } = await runLargeJob({ faults }, cheating);

  expect(seen('dispute-opened')).toMatchObject([{ deposit: 800 }]);
  expect(seen('step-refereed')).toMatchObject([{ found: expect.any(String) }]);
  expect(seen('lease-ended').map(({ outcome }) => outcome)).toEqual(['refuted', 'paid']);
  // Each part of 5 KiB moves the job's deadline.
  expect(seen('job-moved').filter(({ to }) => to === 'disputed').length).toBeGreaterThan(1_000_000 / 5_120);
});

test('a result that does not reach the requester is delivered through the ledger', async () => {
  const link = { from: { provider: 'all' }, to: { requester: 'all' }, messages: ['StateGiven'], hold: true };
  const faults = [{ id: 'cut', at: { observe: 'lease-begun' }, link }];
  const { seen, observations } = await runLargeJob({ faults }, { recheck: 0 });

  expect(seen('dispute-resolved')).toMatchObject([{ subject: 'delivery', by: 'referee' }]);
  expect(seen('job-moved').filter(({ to }) => to === 'disputed').length).toBeGreaterThan(1_000_000 / 5_120);
  // The requester has read the result, and has not trained the lease itself.
  expect(observations.filter(({ role, kind }) => role === 'requester' && kind === 'effort-spent')).toEqual([]);
});

test.each([{ rules: 4 }, { witnessBytesMax: 900_000 }])(
  'a market with %j declines the post at no cost',
  async (rules) => {
    const operate = [{ at: '5s', ...post, expect: { declined: 'badJob' } }];
    const { seen, calls } = await runLargeJob({ operate, expect: [{ sometimes: 'member-joined' }] }, {}, rules);
    expect(JSON.stringify(calls)).toContain('ledger.market.witnessBytesMax');
    expect(seen('job-drafted')).toEqual([]);
  },
);
