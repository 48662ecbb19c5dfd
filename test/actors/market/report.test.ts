/** The market's tables, from written-out observations. */
import { expect, test } from 'vitest';
import { marketReport } from '../../../src/actors/market/report.ts';

type Told = readonly [kind: string, data: object];

const declared: Told = [
  'participant-declared',
  { name: 'provider-00', account: 'w', side: 'worker', strategy: 'honest', interestPpm: 0 },
];
const joined = (account: string, role: string): Told => ['member-joined', { account, role, stake: 10 }];
const moved = (from: string | null, to: string, job = 'j'): Told => ['job-moved', { job, from, to }];
const funded = [moved(null, 'draft'), moved('draft', 'funded')];
const members = [joined('a', 'auditor'), joined('b', 'auditor'), joined('w', 'worker')];

/** A second validator reports the same events, after the first. */
function tablesOf(events: readonly Told[]) {
  const reader = marketReport.read();
  const opened: Told = ['market-opened', { panel: 2 }];
  const all = [opened, ...events].map(([kind, data], index): Told => [kind, { ...data, height: 1, index }]);
  for (const [kind, data] of [declared, ...all, ...all.slice(0, -1)]) reader.observation({ kind, data } as never);
  return reader.tables();
}

test.each<[string, Told[]]>([
  ['draft: waits for its sponsor to fund it', [moved(null, 'draft')]],
  [
    'funded: waits for 2 active auditors, and has 1',
    [...members, ...funded, ['member-moved', { account: 'a', to: 'paused' }]],
  ],
  ['funded: waits for a worker, and none is active', [...members.slice(0, 2), ...funded]],
  ['funded: waits for a free worker whose price, speed and stake fit', [...members, ...funded]],
  ['funded: waits for a worker to answer an offer', [...members, ...funded, ['lease-offered', { job: 'j' }]]],
  [
    'committed: waits for the worker to reveal',
    [...funded, moved('assigned', 'committed'), ['challenge-drawn', { job: 'j' }]],
  ],
])('an open job is %s', (reason, events) => {
  const closed: Told = ['job-closed', { job: 'k', status: 'expired', reason: 'crowdedOut' }];
  expect(tablesOf([moved(null, 'draft', 'k'), closed, ...events])['jobs']!.rows).toEqual([
    ['expired', 'crowdedOut', 1],
    ['open', reason, 1],
  ]);
});

test('a row of the profit table adds up to its profit', () => {
  const { strategies } = tablesOf([
    ['market-paid', { account: 'w', for: 'work', amount: 100, job: null }],
    ['effort-spent', { account: 'w', cost: 60 }],
    ['market-charged', { account: 'w', for: 'silence', amount: 10 }],
    ['transaction-finalized', { from: 'w', fee: 3, to: null }],
  ]);
  expect(strategies!.rows).toEqual([['worker', 'honest', 1, 100, 0, -10, -3, -60, 0, 27]]);
});
