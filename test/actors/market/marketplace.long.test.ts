/** The marketplace with all strategies at once, and through the command line. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { trade } from './marketplace-runs.ts';

const scenario = fileURLToPath(new URL('../../../scenarios/marketplace.yaml', import.meta.url));

it.each([1, 2, 3, 4, 5, 6])('keeps its promises among all strategies, outages and deaths (%i)', async (round) => {
  const { broken, results } = await trade(
    {
      sponsors: { silent: 1, griefing: 1 },
      workers: { lazy: 1, colluding: 2, griefing: 1, hoarding: 1, sybil: 1, 'front-runner': 1 },
      auditors: { colluding: 2, griefing: 1, 'lazy-verifier': 1, 'front-runner': 1 },
    },
    [
      'market.jobs=60',
      'market.steps=20',
      'market.recheck=10%',
      'ledger.market.auditRateBps=3000',
      'ledger.market.moveBlocks=12',
      'ledger.market.reviewBlocks=30',
      'ledger.market.beaconBlocks=12',
      'ledger.balance=100000000',
      `market.tactics.cautious=${round % 2 === 0}`,
      'marketplace={ sponsors: 4, workers: 14, auditors: 9, deaths: 2, outages: 0.5%, outageBlocks: 8, speed: 20000000, speedSpread: 40% }',
    ],
  );
  expect(broken).toEqual([]);
  expect(results['jobs-settled']).toBeGreaterThan(50);
});

it('sees a ring withhold a secret that would expose a friend', async () => {
  const settings = [
    'marketplace.auditors=2',
    'ledger.market.samples=1',
    'ledger.market.allowProfitableCheating=true',
    'market.jobs=100',
    'marketplace.workers=8',
    'market.lifeBlocks=60',
    'market.jobsPerBlock=100',
    'ledger.market.beaconBlocks=3',
  ];
  const { broken, of } = await trade({ workers: { colluding: '100%' }, auditors: { colluding: 1 } }, settings);
  expect(broken).toEqual([]);
  expect(of('beacon-closed').flatMap(({ withheld }) => withheld)).toContain(
    of('participant-declared').at(-1)!['account'],
  );
});

it('shows the accounts on the terminal and in the report, and replays', async () => {
  const folder = temporaryFolder();
  const { exitCode, stderr } = await orreryHere(['run', scenario, '--out', 'run'], { folder });
  expect(exitCode).toBe(0);
  expect(stderr).toMatch(/Mean profit per head, in tokens:\n +side +strategy +heads .* profit\n +sponsor +honest +2 /u);
  expect(stderr).toMatch(/Jobs:\n.*\n +settled +done +80\n/u);
  expect(readFileSync(join(folder, 'run', 'report.html'), 'utf8')).toMatch(/Leases[^]*Profit accounts[^]*provider-15/u);
  expect((await orreryHere(['replay', 'run'], { folder })).exitCode).toBe(0);
});

it('shrinks a profitable cheat to a few jobs and participants', async () => {
  const folder = temporaryFolder();
  const set = [
    'market.jobs=16',
    'market.recheck=0%',
    'ledger.market.auditRateBps=0',
    'ledger.market.probationLeases=0',
    'ledger.market.allowProfitableCheating=true',
    'expect=[{ always: no cheater profits }, { sometimes: a job was settled }]',
  ].flatMap((one) => ['--set', one]);
  expect((await orreryHere(['run', scenario, '--out', 'run', '--no-report', ...set], { folder })).stdout).toMatch(
    /^verdict=fail/u,
  );
  expect((await orreryHere(['shrink', 'run', '--out', 'small.yaml'], { folder })).exitCode).toBe(0);
  const small = readFileSync(join(folder, 'small.yaml'), 'utf8');
  expect(small).toMatch(/marketplace: \{ sponsors: 1, workers: \d+, auditors: 2,/u);
  expect(Number(/\bjobs: ([1-9]\d*)/u.exec(small)![1])).toBeLessThan(16);
});
