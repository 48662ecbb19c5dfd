/** Each strategy attempts its attack on the real rules, under all invariants of the market. */
import { describe, expect, it } from 'vitest';
import { marketplaceSection } from '../../../src/actors/market/marketplace/options.ts';
import { trade } from './marketplace-runs.ts';

describe('a marketplace', () => {
  it('pays an honest worker its price, less its costs', async () => {
    const { broken, results, last } = await trade({}, ['market.jobs=3', 'marketplace.workers=1'], { pure: true });
    expect(broken).toEqual([]);
    expect(results).toMatchObject({ 'jobs-settled': 3, 'jobs-unsettled': 0, 'false-leases-paid': 0 });
    const { earned, fees, effort, interest, profit } = last('worker');
    // It joins, and then accepts, commits and reveals each job. Each audit makes it train the job again for the
    // opening.
    expect([earned, fees]).toEqual([3 * 1_600, 1 + 3 * 3]);
    expect(effort - 2 * 3 * 960).toBeGreaterThan(0);
    expect(effort - 2 * 3 * 960).toBeLessThan(200);
    expect(interest).toBeCloseTo(8_000 * 1e-4 * ((results['market-blocks'] as number) - 1), -1);
    expect([profit, results['profit-honest-worker']]).toEqual([earned - fees - effort - interest, profit]);
  });

  it('refutes and bans a lazy worker, and passes its job on', async () => {
    const { broken, results, last, of } = await trade({ workers: { lazy: 1 } }, ['market.tactics.skip=50%']);
    expect(broken).toEqual([]);
    expect(results['jobs-settled']).toBe(12);
    expect(of('step-refereed')).toMatchObject([{ step: 2 }]);
    expect(last('worker')).toMatchObject({ strategy: 'lazy', cheats: 1, earned: 0, slashed: 8_000 });
  });

  it('slashes a cautious cheater that never reveals, and cannot ban it', async () => {
    const { broken, outcomes, of } = await trade({ workers: { lazy: 1 } }, ['market.tactics.cautious=true']);
    expect(broken).toEqual([]);
    expect(outcomes).toContain('unrevealed');
    expect(of('member-moved').map(({ to }) => to)).not.toContain('banned');
  });

  it('pays a ring that holds every seat, which breaks `no cheater profits`', async () => {
    const ring = { workers: { colluding: 1 }, auditors: { colluding: '100%' } };
    const { broken, results, last } = await trade(ring, [
      'expect=[{ always: no cheater profits }, { sometimes: a participant cheated }]',
    ]);
    expect(broken).toEqual([
      expect.stringMatching(/: the ring was paid \d+ tokens for false work, and was slashed 0$/u),
    ]);
    expect(results['false-leases-paid']).toBe(last('worker').cheats);
    expect(results['cheating-predicted']).toBeGreaterThan(0);
  });

  it.each(['colluding', 'lazy-verifier'])('slashes a %s auditor that confirms false work', async (strategy) => {
    const { broken, last } = await trade({ workers: { colluding: 1 }, auditors: { [strategy]: 1 } }, [
      'marketplace.auditors=2',
    ]);
    expect(broken).toEqual([]);
    expect(last('auditor').slashed).toBe(4_000);
  });

  it('lets a friend take the bounty of a lost lease', async () => {
    const ring = { workers: { colluding: 1 }, auditors: { colluding: 1 } };
    const { broken, of, last } = await trade(ring, ['marketplace.auditors=2', 'market.tactics.cautious=true']);
    expect(broken).toEqual([]);
    const friend = of('participant-declared').at(-1)!['account'];
    expect(of('market-paid').filter((one) => one['for'] === 'bounty')).toMatchObject([
      { account: friend, amount: 2_000 },
    ]);
    expect(last('auditor').slashed).toBe(0);
  });

  it.each([
    ['auditor', 'auditors'],
    ['sponsor', 'sponsors'],
  ])('takes the deposits of a griefing %s', async (side, key) => {
    const { broken, outcomes, of, last } = await trade({ [key]: { griefing: 1 } }, [
      'market.jobs=4',
      'marketplace.auditors=2',
    ]);
    expect(broken).toEqual([]);
    expect(outcomes).toEqual(['paid', 'paid', 'paid', 'paid']);
    expect(of('market-charged').filter((one) => one['for'] === 'deposit')).toHaveLength(side === 'auditor' ? 4 : 2);
    expect(last(side).effort).toBe(0);
  });

  it('charges a worker for each lease that it drops', async () => {
    const { broken, outcomes, last } = await trade({ workers: { griefing: 1 } });
    expect(broken).toEqual([]);
    expect(outcomes).toContain('silent');
    expect(last('worker').charged).toBe(160 * outcomes.filter((outcome) => outcome === 'silent').length);
  });

  it('lets the leases of a hoarder lapse, and convicts it once it cashes its reputation', async () => {
    const settings = [
      'marketplace.workers=1',
      'market.workerStake=200000',
      'market.jobsPerBlock=100',
      'market.jobs=16',
      'market.lifeBlocks=80',
    ];
    const { broken, outcomes } = await trade({ workers: { hoarding: 1 } }, settings);
    expect(broken).toEqual([]);
    expect(outcomes).toEqual(expect.arrayContaining(['paid', 'silent', 'refuted']));
  });

  it('makes a Sybil pay for a new identity after each ban', async () => {
    const { broken, of, last } = await trade({ workers: { sybil: 1 } }, ['marketplace.workers=2']);
    expect(broken).toEqual([]);
    const identities = of('member-joined').filter(({ node }) => node === last('worker').name);
    expect(identities.length).toBeGreaterThan(2);
    expect(new Set(identities.map(({ stake }) => stake))).toEqual(new Set([4_000]));
    expect(last('worker').profit).toBeLessThan(0);
  });

  it('refuses the copied calls of a worker, but gives an auditor the bounty that it outbids', async () => {
    const strategies = { workers: { lazy: 1, 'front-runner': 1 }, auditors: { 'front-runner': 1 } };
    const { broken, of, verdict } = await trade(strategies, ['marketplace.auditors=2']);
    expect(broken).toEqual([]);
    expect(Object.keys(verdict.rejected)).toEqual(expect.arrayContaining(['notOffered', 'notWorker']));
    const frontRunner = of('participant-declared').at(-1)!['account'];
    expect(of('market-paid').filter((one) => one['for'] === 'bounty')).toMatchObject([{ account: frontRunner }]);
  });

  it('pays the workers of a silent sponsor, and passes on the work of a dead one', async () => {
    const { broken, results, of } = await trade({ sponsors: { silent: '100%' } }, [
      'marketplace.deaths=1',
      'market.jobs=6',
    ]);
    expect(broken).toEqual([]);
    expect(results['jobs-settled']).toBe(6);
    expect(of('job-moved').filter(({ to }) => to === 'accepted').length).toBeGreaterThanOrEqual(6);
  });

  it('holds funding back while a surge keeps the base fee above the limit', async () => {
    const surge = [
      'market.jobs=1',
      'market.surge={ jobs: 11, at: 2, blocks: 1 }',
      'ledger.market.unitsTarget=4',
      'market.baseFeeMax=9',
    ];
    const { broken, results, of } = await trade({}, surge);
    expect(broken).toEqual([]);
    expect(results['jobs-settled']).toBe(12);
    expect(Math.max(...of('base-fee-moved').map(({ baseFee }) => baseFee as number))).toBe(10);
    expect(
      Math.max(
        ...of('market-charged')
          .filter((one) => one['for'] === 'baseFee')
          .map(({ amount }) => amount as number),
      ),
    ).toBe(4 * 9);
  });

  it('plays every strategy honestly as a control', async () => {
    const { results, outcomes } = await trade({ workers: { lazy: 2 } }, ['marketplace.control=true', 'market.jobs=4']);
    expect(new Set(outcomes)).toEqual(new Set(['paid']));
    expect(results).toHaveProperty('profit-lazy-worker');
  });

  it.each([
    ['marketplace.auditors=1', /the panel and the beacon need 2/u],
    ['market.kind=mlp', /runs only the surrogate/u],
    ['market.stepGas=30000000', /stepGasMax is 20000000/u],
    ['ledger.market.unitsTarget=1', /a job has 4 units/u],
    ['market.workerStake=1', /workerStakeMin is 400/u],
    ['ledger.balance=9000', /each auditor stakes 20000/u],
    ['nodes.marketplace=2', /is one node/u],
    ['market.strategies={ workers: { lazy: 60%, sybil: 60% } }', /add up to more than 100%/u],
  ])('refuses %s', async (setting, message) => {
    await expect(trade({}, [setting])).rejects.toThrow(message);
  });

  it('cannot be deployed', () => {
    expect(marketplaceSection.undeployable!({}, { marketplace: 1 })).toMatch(/is a simulation/u);
  });
});

it.each([
  [2, [], true],
  [2, ['market.recheck=0%'], false],
  [1, [], false],
])('under rules %i with %j a sponsor rechecks some of its leases: %s', async (rules, set, doesRecheck) => {
  const steps = ['market.steps=4', 'market.jobs=60', 'market.jobsPerBlock=1', 'ledger.market.segments=2'];
  const { of, broken } = await trade({}, [`ledger.market.rules=${rules}`, ...steps, ...set]);
  const sponsors = new Set(
    of('participant-declared').flatMap(({ side, account }) => (side === 'sponsor' ? [account] : [])),
  );
  const rechecks = of('effort-spent').filter(({ account }) => sponsors.has(account)).length;
  expect(broken).toEqual([]);
  // Of 60 draws or more, the share has a deviation below 0.06.
  expect(rechecks / of('lease-ended').length).toBeLessThan(0.6);
  expect(rechecks > 0).toBe(doesRecheck);
});
