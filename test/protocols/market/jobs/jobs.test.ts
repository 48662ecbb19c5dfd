/** A job from its draft to each of its ends: consent, escrow, offers and pay. */
import { expect, test } from 'vitest';
import { supplyKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import type { Call, CallOf } from '../../../../src/protocols/market/calls.ts';
import { jobIdOf, pricesKey } from '../../../../src/protocols/market/entries.ts';
import { dutyOf } from '../../../../src/protocols/market/jobs/duties.ts';
import { stateDigest } from '../../../../src/protocols/market/work-proof/terms.ts';
import { revokeConsent } from '../../../../src/protocols/personal-data/consent.ts';
import { digest, TestChain } from '../../chain/ledger/test-chain.ts';
import { manifestOf, nameOf, TestMarket, truth } from '../test-market.ts';

test('a job passes through its states, and each asks the right party for its move', () => {
  const market = new TestMarket({ probationLeases: 1 });
  const job = market.drafted();
  const duties = () =>
    ['sponsor', 'wen', 'ann'].map((name) => dutyOf(market.job(job), digest(name), market.height + 1) ?? '');
  expect(duties()).toEqual(['fund', '', '']);
  market.call('sponsor', { type: 'fund', job, baseFeeMax: 8 });
  expect([duties(), market.job(job).escrow, market.member('wen').locked]).toEqual([['', 'answer', ''], 1_760, 8_000]);
  market.assigned(job);
  expect(duties()).toEqual(['', 'commit', '']);
  expect(market.job(job).lease).toMatchObject({ consent: market.consent, artifact: stateDigest(truth[0]!) });
  market.committed(truth, job);
  expect(duties()).toEqual(['', '', '']);
  market.giveSecrets();
  expect(duties()).toEqual(['', 'reveal', '']);
  market.revealed(truth, job);
  expect(duties()).toEqual(['review', '', 'audit']);
  market.calls(['ann', 'ben'].map((name) => [name, { type: 'attest', job, lease: 1, finding: 'sound' }]));
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  expect(market.statesOf(job)).toEqual(['draft', 'funded', 'assigned', 'committed', 'revealed', 'accepted', 'settled']);
  expect(market.job(job)).toMatchObject({ artifact: stateDigest(truth[16]!), escrow: 0, spent: 1_760 });
  expect([market.gain('wen'), market.balance('sponsor'), market.member('wen').locked]).toEqual([
    1_600,
    1_000_000 - 1_760 - 16 * 8 - 3,
    0,
  ]);
  expect(market.refuses('sponsor', { type: 'approve', job, lease: 1 })).toBe('wrongJobState');
  market.until(market.height + 32);
  expect([market.job(job), market.violations()]).toEqual([undefined, []]);
});

test('a silent sponsor does not keep the pay from its worker, with a claim or without one', () => {
  for (const isClaimed of [true, false]) {
    const market = new TestMarket();
    const job = market.revealed();
    if (isClaimed) market.lapse(job);
    else market.until(market.job(job).deadline + 16);
    expect([market.gain('wen'), market.events('job-closed')[0]]).toMatchObject([
      1_600,
      { status: 'settled', refund: 160 },
    ]);
  }
});

test('a job that is not funded, not taken or cancelled returns its escrow', () => {
  const market = new TestMarket();
  market.lapse(market.drafted());
  market.lapse(market.funded({ speedMin: 16_000_001, expiresAt: market.height + 5 }));
  const job = market.funded();
  expect(market.refuses('wen', { type: 'cancel', job })).toBe('notSponsor');
  market.call('sponsor', { type: 'cancel', job });
  expect(market.events('job-closed').map(({ status, reason, refund }) => [status, reason, refund])).toEqual([
    ['expired', 'notFunded', 0],
    ['expired', 'noWorker', 1_760],
    ['cancelled', 'bySponsor', 1_760],
  ]);
  expect([market.member('wen').locked, market.entry(pricesKey).funded]).toEqual([0, 0]);
  expect(market.refuses('sponsor', { type: 'cancel', job: market.assigned() })).toBe('wrongJobState');
});

test('the work of a silent worker passes on, and each worker is paid by its steps', () => {
  const market = new TestMarket({ newcomerSpeed: 1_500_000 });
  const job = market.revealed(truth, market.committed(truth, market.assigned(market.funded({ reward: 1_001 }))));
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  expect([market.job(job).done, market.member('wen').speed]).toEqual([6, 6_000_000]);
  market.assigned(job);
  market.call('wil', market.joinAsWorker('wil', { stake: 1_600 }));
  market.lapse(job);
  expect(market.member('wen')).toMatchObject({ standing: 'paused', speed: 3_000_000, stake: 100_000 - 62 });
  while (market.job(job).status !== 'settled') {
    market.revealed(truth, market.committed(truth, market.assigned(job)));
    market.call('sponsor', { type: 'approve', job, lease: market.job(job).leases });
  }
  // The small stake halves the spans of the second worker.
  expect(
    market.events('lease-ended').map(({ worker, outcome, steps, pay }) => [nameOf(worker), outcome, steps, pay]),
  ).toEqual([
    ['wen', 'paid', 6, 375],
    ['wen', 'silent', 10, 0],
    ['wil', 'paid', 3, 188],
    ['wil', 'paid', 3, 187],
    ['wil', 'paid', 4, 251],
  ]);
  expect([market.job(job).artifact, market.violations()]).toEqual([stateDigest(truth[16]!), []]);
});

test('a job fails after too many unpaid leases', () => {
  const market = new TestMarket({ failuresMax: 1 });
  market.lapse(market.assigned());
  expect(market.events('job-closed')).toMatchObject([{ status: 'failed', reason: 'tooManyFailures', refund: 1_760 }]);
});

test("an offer needs auditors, a free slot and the worker's price; declining costs nothing, and ignoring it pauses", () => {
  const market = new TestMarket({}, 1);
  const [first, second, third] = [market.funded(), market.funded(), market.funded()] as [string, string, string];
  const offers = () => [first, second, third].map((job) => market.job(job).offer !== null);
  expect(offers()).toEqual([false, false, false]);
  market.call('ben', market.joinAsAuditor('ben'));
  expect(offers()).toEqual([true, true, false]);
  expect(market.refuses('wil', { type: 'accept', job: first, offer: 1 })).toBe('notOffered');
  expect(market.refuses('wen', { type: 'accept', job: first, offer: 2 })).toBe('notOffered');
  market.call('wen', { type: 'decline', job: first, offer: 1 });
  expect([offers(), market.member('wen').standing]).toEqual([[false, true, true], 'active']);
  market.lapse(second);
  market.call('stranger', { type: 'claim', job: third });
  expect([offers(), market.member('wen').standing, market.gain('wen')]).toEqual([[false, false, false], 'paused', 0]);
  market.call('wen', { ...market.update('wen'), priceMin: 101 });
  market.until(market.height + 16);
  expect(offers()).toEqual([false, false, false]);
  market.call('wen', { ...market.update('wen'), priceMin: 100 });
  expect(offers().filter(Boolean)).toHaveLength(2);
});

function fullMarket(changes: object): TestMarket {
  const sponsors = ['stranger', 'wil', 'cat', 'dan'];
  const market = new TestMarket({ draftBlocks: 20, offerBlocks: 100 });
  const {
    terms: { data },
  } = market.draftOf();
  market.calls(
    sponsors.map((name) => [
      name,
      { type: 'grant-consent', manifest: manifestOf(name), data, sponsor: digest(name), until: 99 },
    ]),
  );
  for (const name of sponsors) {
    const calls = Array.from({ length: 64 }, (_, number): Call[] => [
      market.draftOf({ number, consent: manifestOf(name).hash, ...changes }),
      { type: 'fund', job: jobIdOf(digest(name), number), baseFeeMax: 8 },
    ]).flat();
    for (const part of [calls.slice(0, 64), calls.slice(64)]) {
      market.block(part.map((call, ahead) => market.transaction(name, { type: 'market', call }, ahead)));
    }
  }
  return market;
}

test('jobs that no worker fits cannot keep a full market closed', () => {
  const market = fullMarket({ speedMin: 1e15 });
  expect(market.events('job-closed')).toMatchObject([{ reason: 'crowdedOut', refund: 1_760 }]);
  expect(market.job(market.assigned()).status).toBe('assigned');
});

test('a better price takes the place of the cheapest waiting job in a full market', () => {
  const market = fullMarket({});
  expect(market.refuses('sponsor', { type: 'fund', job: market.drafted(), baseFeeMax: 8 })).toBe('marketFull');
  market.funded({ reward: 1_616 });
  expect([market.events('job-closed'), market.entry(pricesKey).funded, market.violations()]).toMatchObject([
    [{ reason: 'crowdedOut', refund: 1_760 }],
    256,
    [],
  ]);
});

test('no lease begins without a consent for this sponsor, data and purpose', () => {
  const market = new TestMarket({ draftBlocks: 20 });
  const { terms } = market.draftOf();
  const grant = (changes = {}): CallOf<'grant-consent'> => ({
    type: 'grant-consent',
    manifest: manifestOf('wil'),
    data: terms.data,
    sponsor: digest('sponsor'),
    until: 100,
    ...changes,
  });
  expect([
    market.refuses('stranger', grant()),
    market.refuses('wil', grant({ manifest: { ...manifestOf('wil'), purpose: 'other' } })),
    market.refuses('wil', grant({ manifest: revokeConsent(manifestOf('wil'), '2000-01-01T00:00:00Z') })),
    market.refuses('wil', grant({ until: 1 })),
    market.refuses('owner', grant({ manifest: manifestOf('owner') })),
    market.refuses('sponsor', { type: 'revoke-consent', consent: market.consent }),
  ]).toEqual(['notSubject', 'invalidConsent', 'consentRevoked', 'consentExpired', 'consentExists', 'notSubject']);
  market.calls([
    ['wil', grant({ sponsor: digest('stranger') })],
    ['wen', grant({ manifest: manifestOf('wen'), until: 2 })],
  ]);
  const fundingOf = (changes: object) =>
    market.refuses('sponsor', { type: 'fund', job: market.drafted(changes), baseFeeMax: 8 });
  expect(
    [
      { consent: digest('none') },
      { purpose: 'other' },
      { terms: { ...terms, data: digest('other') } },
      { consent: manifestOf('wil').hash },
      { consent: manifestOf('wen').hash },
    ].map(fundingOf),
  ).toEqual(['unknownConsent', 'consentForOtherUse', 'consentForOtherUse', 'consentForOtherUse', 'consentExpired']);
  const [running, offered] = [market.assigned(), market.funded()];
  market.call('owner', { type: 'revoke-consent', consent: market.consent });
  expect(market.refuses('wen', { type: 'accept', job: offered, offer: 1 })).toBe('consentRevoked');
  market.call('wen', { type: 'decline', job: offered, offer: 1 });
  market.lapse(market.revealed(truth, market.committed(truth, running)));
  expect(market.events('job-closed')).toMatchObject([
    { status: 'failed', reason: 'consentRevoked', refund: 1_760 },
    { status: 'settled' },
  ]);
});

test('drafts and funding have limits', () => {
  const market = new TestMarket({ unitsTarget: 16, draftBlocks: 20 });
  const { terms } = market.draftOf();
  expect(
    [
      { number: 1 },
      { terms: { ...terms, stepGas: 20_000_001 } },
      { steps: 33 },
      { reward: 15 },
      { expiresAt: 2 },
      { expiresAt: 1_000_003 },
      { steps: 0 },
    ].map((changes) => market.refuses('sponsor', market.draftOf(changes))),
  ).toEqual([
    'wrongJobNumber',
    'stepTooLarge',
    'jobTooLarge',
    'rewardTooLow',
    'deadlinePassed',
    'deadlineTooFar',
    'malformed',
  ]);
  const fund = (job: string, baseFeeMax = 8) => ({ type: 'fund', job, baseFeeMax }) as const;
  const [job, dear] = [market.drafted(), market.drafted({ reward: 999_999 })];
  const widest = market.drafted({ reward: new Uint8Array(32).fill(255) });
  expect([
    market.refuses('wen', fund(job)),
    market.refuses('sponsor', fund(job, 7)),
    market.refuses('sponsor', fund(dear)),
    market.refuses('sponsor', fund(widest)),
    market.refuses('sponsor', fund(digest('none'))),
  ]).toEqual(['notSponsor', 'baseFeeTooHigh', 'insufficientFunds', 'overflow', 'unknownJob']);
  expect(new TestChain().refusal('validator-00', { type: 'market', call: fund(job) })).toBe('noMarket');
});

test('a full block raises the base fee, which is burned, and quiet blocks lower it to its floor', () => {
  const market = new TestMarket({ unitsTarget: 16, baseFee: 800 });
  const jobs = [market.drafted(), market.drafted(), market.drafted()];
  const { burned } = market.entry(supplyKey);
  const { block, refused } = market.block(
    jobs.map((job, ahead) =>
      market.transaction('sponsor', { type: 'market', call: { type: 'fund', job, baseFeeMax: 900 } }, ahead),
    ),
  );
  expect([block.transactions.length, refused, market.entry(supplyKey).burned]).toEqual([
    2,
    [],
    Number(burned) + 32 * 800,
  ]);
  market.until(market.height + 3);
  expect(market.events('base-fee-moved').map(({ baseFee }) => baseFee)).toEqual([900, 800]);
});

/** How many of 20 offers go to a worker that has settled one job, beside a newcomer with nine times its stake. */
function countOffersToVeteran(reputationWeight: number): number {
  const market = new TestMarket({ probationLeases: 1, reputationWeight }, 2, [], { reputationTier: 1 });
  const settled = market.revealed();
  market.calls(['ann', 'ben'].map((name) => [name, { type: 'attest', job: settled, lease: 1, finding: 'sound' }]));
  market.call('sponsor', { type: 'approve', job: settled, lease: 1 });
  market.call('wil', market.joinAsWorker('wil', { stake: 900_000 }));

  const offered = Array.from({ length: 20 }, () => {
    const job = market.funded({ steps: 1, reward: 100 });
    const { worker } = market.job(job).offer!;
    market.call('sponsor', { type: 'cancel', job });
    return worker;
  });
  return offered.filter((worker) => nameOf(worker) === 'wen').length;
}

test('reputationWeight gives a worker with a reputation more offers', () => {
  expect(countOffersToVeteran(100)).toBeGreaterThan(countOffersToVeteran(0) + 4);
});
