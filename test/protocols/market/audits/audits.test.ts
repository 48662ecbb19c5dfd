/** The beacon, its challenges, and what panels decide. */
import { expect, test } from 'vitest';
import { drawAuditors, drawBelow } from '../../../../src/protocols/market/audits/draws.ts';
import { beaconKey } from '../../../../src/protocols/market/entries.ts';
import { revealOf } from '../../../../src/protocols/market/jobs/duties.ts';
import { digest, transfer } from '../../chain/ledger/test-chain.ts';
import { historyOf, nameOf, TestMarket, truth } from '../test-market.ts';

const audited = { auditRateBps: 10_000 };
const attest = (market: TestMarket, job: string, ...findings: ('sound' | 'unavailable')[]): void =>
  market.calls(
    findings.map((finding, place) => [market.seated(job)[place]!, { type: 'attest', job, lease: 1, finding }]),
  );

test('a proposer cannot choose a challenge: other blocks give the same one', () => {
  const challenges = [0, 1, 2].map((padding) => {
    const market = new TestMarket({ ...audited, samples: 2 }, 6);
    const job = market.committed();
    for (let count = 0; count < padding; count += 1) market.send('stranger', transfer('wil', 1));
    market.giveSecrets();
    return market.job(job).lease!.challenge!;
  });
  expect(challenges).toEqual([challenges[0], challenges[0], challenges[0]]);
  expect([new Set(challenges[0]!.segments).size, new Set(challenges[0]!.auditors).size]).toEqual([2, 6]);
});

test('a lease that is committed during a round waits for the next one', () => {
  const market = new TestMarket();
  const [early, late] = [market.assigned(), market.assigned()];
  market.committed(truth, early);
  market.committed(truth, late);
  market.giveSecrets();
  expect(
    market.refuses('wen', { ...revealOf(early, market.job(early).lease!, market.digestsOf(early, truth)), job: late }),
  ).toBe('noChallengeYet');
  market.giveSecrets();
  expect(market.events('challenge-drawn')).toMatchObject([
    { job: early, round: 1, cause: null },
    { job: late, round: 2, cause: null },
  ]);
});

test('a member gives only the secret that it committed to, once, and cannot change it in a round', () => {
  const market = new TestMarket();
  market.committed();
  const call = market.secretOf('ann');
  expect([
    market.refuses('ann', { ...call, secret: digest('other') }),
    market.refuses('ann', { ...call, round: 2 }),
    market.refuses('wen', call),
    market.refuses('ann', { ...call, next: market.member('ann').commitment! }),
    market.refuses('ann', market.update('ann')),
  ]).toEqual(['notCommitted', 'wrongRound', 'noSeat', 'secretRepeated', 'beaconOpen']);
  market.call('ann', { ...market.update('ann', 5), commitment: market.member('ann').commitment });
  market.call('ann', call);
  expect(market.refuses('ann', market.secretOf('ann'))).toBe('noSeat');
});

test('a withheld secret makes the audit certain, and costs its member stake and place', () => {
  const market = new TestMarket({}, 3);
  const job = market.committed();
  const withholder = nameOf(market.entry(beaconKey).open!.members[0]!);
  market.giveSecrets([withholder]);
  market.until(market.entry(beaconKey).open!.deadline);
  expect([
    market.job(job).lease!.challenge!.cause,
    market.member(withholder).standing,
    market.gain(withholder),
  ]).toEqual(['withheldSecret', 'paused', -100]);
  const { commitment } = market.member(withholder);
  expect(market.refuses(withholder, { ...market.update(withholder), commitment })).toBe('secretRepeated');
});

test('without a beacon, a lease is void: no pay for unchecked work, and no slash', () => {
  const market = new TestMarket();
  market.lapse(market.committed());
  expect(market.events('beacon-closed')).toMatchObject([{ value: null }]);
  expect([market.events('lease-ended'), market.gain('wen'), market.violations()]).toMatchObject([
    [{ outcome: 'void' }],
    0,
    [],
  ]);
});

test("a reveal must open the commitment, which must begin with the job's model", () => {
  const market = new TestMarket(audited);
  const job = market.committed();
  market.giveSecrets();
  const reveal = (id: string, history: Uint8Array[]) =>
    revealOf(id, market.job(id).lease!, market.digestsOf(id, history));
  const call = reveal(job, truth);
  expect([
    market.refuses('wil', call),
    market.refuses('wen', { ...call, lease: 2 }),
    market.refuses('wen', reveal(job, historyOf(15))),
    market.refuses('wen', { ...call, ends: call.ends.slice(1) }),
    market.refuses('wen', { ...call, ends: call.ends.toReversed() }),
  ]).toEqual(['notWorker', 'wrongLease', 'notCommitted', 'notCommitted', 'notCommitted']);
  const other = market.committed(truth.slice(1));
  market.giveSecrets();
  expect(market.refuses('wen', reveal(other, truth.slice(1)))).toBe('notCommitted');
});

test.each([
  [audited, 'unrevealed', -8_000],
  [{}, 'silent', -160],
])('with %j, no reveal is %s', (given, outcome, gain) => {
  const market = new TestMarket(given);
  const job = market.committed();
  market.giveSecrets();
  market.lapse(job);
  expect([market.events('lease-ended')[0]!.outcome, market.gain('wen'), market.job(job).status]).toEqual([
    outcome,
    gain,
    'funded',
  ]);
});

test('a silent panel is slashed and followed by another; the sponsor cannot skip an audit', () => {
  const market = new TestMarket(audited, 4);
  const job = market.revealed();
  const silent = market.seated(job);
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  market.lapse(job);
  expect(market.refuses(silent[0]!, { type: 'attest', job, lease: 1, finding: 'sound' })).toBe('noSeat');
  attest(market, job, 'sound', 'sound');
  expect([market.job(job).status, silent.map((name) => market.member(name).stake)]).toEqual([
    'settled',
    [19_900, 19_900],
  ]);
});

test.each([
  [
    [
      ['unavailable', 'unavailable'],
      ['unavailable', 'sound'],
    ],
    'withheld',
    -8_000,
  ],
  [
    [
      ['unavailable', 'sound'],
      ['unavailable', 'sound'],
    ],
    'void',
    0,
  ],
  [
    [
      ['unavailable', 'sound'],
      ['sound', 'sound'],
    ],
    'paid',
    1_600,
  ],
] as const)('the findings %j leave a lease %s', (panels, outcome, gain) => {
  const market = new TestMarket(audited, 4);
  const job = market.revealed();
  for (const findings of panels) attest(market, job, ...findings);
  if (market.job(job).lease !== null) market.lapse(job);
  expect([market.events('lease-ended')[0]!.outcome, market.gain('wen'), market.violations()]).toEqual([
    outcome,
    gain,
    [],
  ]);
});

test('auditors that deny the data cannot take the pay of a lease that its sponsor has approved', () => {
  const market = new TestMarket(audited);
  const job = market.revealed();
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  attest(market, job, 'unavailable', 'unavailable');
  expect([market.gain('wen'), market.violations()]).toEqual([1_600, []]);
});

test('a worker that commits at once leaves its reviewers the time that a newcomer would need', () => {
  const market = new TestMarket({ newcomerSpeed: 4_000_000 });
  const job = market.revealed();
  expect(market.job(job).deadline - market.height).toBe(6 + 4);
});

test('the members of the beacon hold more stake than may collude, so the richest few cannot own it', () => {
  const many = Array.from({ length: 20 }, (_, index) => `other${index}`);
  const market = new TestMarket({}, 0, many);
  market.calls([
    ...many.map((name) => [name, market.joinAsAuditor(name, 10_000)] as const),
    ...['ann', 'ben', 'cat'].map((name) => [name, market.joinAsAuditor(name, 10_001)] as const),
  ]);
  market.committed();
  expect(market.entry(beaconKey).open!.members).toHaveLength(5);
});

test('an auditor cannot leave a round by joining again', () => {
  const market = new TestMarket({ ...audited, auditorSilenceBps: 10_000, beaconBlocks: 20 });
  const job = market.revealed();
  market.committed();
  market.lapse(job);
  market.call('ann', { type: 'leave' });
  expect([market.member('ann').stake, market.refuses('ann', market.joinAsWorker('ann'))]).toEqual([0, 'dutiesOpen']);
});

test.each([
  [true, 'paid'],
  [false, 'void'],
])('silent auditors and approval %s leave a lease %s', (isApproved, outcome) => {
  const market = new TestMarket(audited);
  const job = market.revealed();
  if (isApproved) market.call('sponsor', { type: 'approve', job, lease: 1 });
  market.lapse(job);
  expect([market.events('lease-ended')[0]!.outcome, market.violations()]).toEqual([outcome, []]);
});

test('draws follow their rates and stakes', () => {
  const seeds = Array.from({ length: 2_000 }, (_, index) => digest(`seed ${index}`));
  const candidates = [
    { account: 'a', stake: 1 },
    { account: 'b', stake: 3 },
    { account: 'c', stake: 0 },
  ];
  expect(seeds.filter((seed) => drawBelow(seed, 'audit', 10_000n) < 2_000).length / 2_000).toBeCloseTo(0.2, 1);
  const panels = seeds.map((seed) => drawAuditors(seed, candidates, 3).join(''));
  expect(new Set(panels)).toEqual(new Set(['ab', 'ba']));
  expect(panels.filter((panel) => panel === 'ba').length / 2_000).toBeCloseTo(0.75, 1);
});
