/** The market's properties accept what validators really observe, and each fires on a planted history. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Observation, Property } from '../../../src/kernel/properties.ts';
import { marketInvariants } from '../../../src/protocols/market/invariants.ts';
import {
  auditorsLoseForCause,
  auditorsLoseShares,
  challengesComeLater,
  panelsAreFull,
  withholdingAudits,
} from '../../../src/protocols/market/invariants/audits.ts';
import {
  challengersHaveStanding,
  depositsAreLocked,
  depositsFollowPay,
  refereeDecides,
} from '../../../src/protocols/market/invariants/disputes.ts';
import {
  deadlinesHold,
  disputesEnd,
  escrowEnds,
  lifeCycle,
  noJobStandsStill,
  reviewsEnd,
  rightParty,
} from '../../../src/protocols/market/invariants/jobs.ts';
import {
  consentIsValid,
  leasesEndOnce,
  paidBySteps,
  slashedOnce,
} from '../../../src/protocols/market/invariants/leases.ts';
import {
  speedIsMeasured,
  stakeStaysBonded,
  targetsFollowSchedule,
  ticketsMeetTargets,
} from '../../../src/protocols/market/invariants/members.ts';
import { convictsAreRedone } from '../../../src/protocols/market/invariants/redo.ts';
import {
  findingsAreBlind,
  onlyCheckingIsPaid,
  plantsAreDrawn,
} from '../../../src/protocols/market/invariants/trials.ts';
import { observed } from '../../support/simulations/observations.ts';
import { digest, v0, v1, violationsOf } from '../chain/ledger/test-chain.ts';
import { historyOf, nameOf, TestMarket, truth } from './test-market.ts';

/**
 * One job is paid after a silent sponsor, one has a lazy worker and a lazy auditor, and one passes a beacon with a
 * withheld secret.
 */
function story(): TestMarket {
  const market = new TestMarket({ auditRateBps: 10_000 }, 4);
  const paid = market.revealed();
  for (const name of market.seated(paid)) market.call(name, { type: 'attest', job: paid, lease: 1, finding: 'sound' });
  market.lapse(paid);
  const job = market.revealed(historyOf(2));
  const [lazy, careful] = market.seated(job) as [string, string];
  market.call(lazy, { type: 'attest', job, lease: 1, finding: 'sound' });
  market.call(careful, {
    type: 'dispute',
    job,
    lease: 1,
    about: market.job(job).lease!.challenge!.segments.indexOf(0),
  });
  market.argue(job, historyOf(2));
  market.call('sponsor', { type: 'cancel', job });
  market.call('wil', market.joinAsWorker('wil'));
  const last = market.committed();
  market.giveSecrets([nameOf(market.events('beacon-opened').at(-1)!.members[0]!)]);
  while (market.job(last).lease!.challenge === null) market.block();
  market.revealed(truth, last);
  market.call('sponsor', { type: 'dispute', job: last, lease: 1, about: 'lease' });
  market.lapse(last);
  market.call('sponsor', { type: 'cancel', job: last });
  market.lapse(market.drafted());
  market.call('wen', { type: 'withdraw' });
  market.call('owner', { type: 'revoke-consent', consent: market.consent });
  return market;
}

/** The story has rules 1. The properties of rules 2 have their plants beside the tests of those rules. */
const ofRules2 = new Set<Property>([convictsAreRedone, findingsAreBlind, plantsAreDrawn, onlyCheckingIsPaid]);
const ofRules1 = marketInvariants.filter((property) => !ofRules2.has(property));

const market = story();
const history = market.observations;
const finalized = (node: string, height: number): Observation => observed(0, node, 'block-finalized', { height });

test('every property holds in the story, and applies', () => {
  const outcomesOf = (property: Property, state = property.start()) =>
    history.filter(({ kind }) => property.watches.includes(kind)).map((one) => property.observe(state, one));
  expect(market.violations()).toEqual([]);
  expect(
    ofRules1.filter((property) => !outcomesOf(property).some(({ applies }) => applies)).map(({ name }) => name),
  ).toEqual([]);
});

test('validators may stop within a block, skip blocks and repeat them', async () => {
  const blocks = Array.from({ length: market.height + 1 }, (_, height) =>
    history.filter(({ data }) => data['height'] === height),
  );
  const turn = fc.record({
    node: fc.constantFrom(v0, v1),
    jump: fc.integer({ min: -4, max: 3 }),
    stopsAfter: fc.nat(60),
  });
  await fc.assert(
    fc.property(fc.array(turn, { minLength: 150, maxLength: 250 }), (turns) => {
      const next: Record<string, number> = { [v0]: 1, [v1]: 1 };
      const seen = turns.flatMap(({ node, jump, stopsAfter }) => {
        const height = Math.min(next[node]!, market.height);
        const stops = stopsAfter < 6;
        next[node] = stops ? Math.max(1, height + 1 + jump) : height + 1;
        const events = blocks[height]!.slice(0, stops ? 2 * stopsAfter : undefined).map((one) => ({ ...one, node }));
        return [finalized(node, height), ...events, ...(stops ? [observed(0, node, 'world-restored')] : [])];
      });
      expect(marketInvariants.flatMap((property) => violationsOf(property, seen))).toEqual([]);
    }),
    { numRuns: 40 },
  );
});

test('a property judges again after a gap', () => {
  const moved = (height: number, from: string, to: string) =>
    observed(0, v0, 'job-moved', { job: 'a', from, to, height, index: 0 });
  const seen = [finalized(v0, 7), moved(7, 'funded', 'assigned'), finalized(v0, 8), moved(8, 'committed', 'revealed')];
  expect(violationsOf(lifeCycle, seen)).toEqual(['job a went from committed to revealed, but it was assigned']);
});

type Plant = () => readonly Observation[];

const find = (kind: string, where: ValueMap): Observation =>
  history.find(
    (one) => one.kind === kind && Object.entries(where).every(([field, value]) => one.data[field] === value),
  )!;
const altered = (one: Observation, change: ValueMap): Observation => ({ ...one, data: { ...one.data, ...change } });
const replaced =
  (kind: string, where: ValueMap, by: (one: Observation) => Observation[]): Plant =>
  () =>
    history.toSpliced(history.indexOf(find(kind, where)), 1, ...by(find(kind, where)));
const changed = (kind: string, where: ValueMap, change: ValueMap): Plant =>
  replaced(kind, where, (one) => [altered(one, change)]);
const without = (kind: string, where: ValueMap = {}): Plant => replaced(kind, where, () => []);
const twice = (kind: string, where: ValueMap = {}): Plant =>
  replaced(kind, where, (one) => [one, altered(one, { index: Number(one.data['index']) + 0.5 })]);
const endsAt =
  (where: ValueMap): Plant =>
  () => [
    ...history.slice(0, history.indexOf(find('job-moved', where)) + 1),
    observed(0, v0, 'block-settled', { height: 999, index: 0 }),
  ];
const stranger = digest('stranger');
const disputedAt = find('dispute-opened', {}).data['height']!;
const tiny = (last: number): string => `${last}`.padStart(64, '0');

const plants: readonly (readonly [Property, Plant, string])[] = [
  [lifeCycle, changed('job-moved', { to: 'assigned' }, { to: 'accepted' }), 'went from funded to accepted'],
  [lifeCycle, without('job-moved', { to: 'revealed' }), 'but it was committed'],
  [lifeCycle, twice('job-moved', { to: 'settled' }), 'but it had ended'],
  [rightParty, changed('job-moved', { to: 'committed' }, { by: stranger }), 'not by its worker'],
  [rightParty, changed('job-moved', { to: 'cancelled' }, { by: null }), 'not by its sponsor'],
  [rightParty, changed('job-moved', { from: 'disputed' }, { by: stranger }), 'by the stranger'],
  [deadlinesHold, changed('job-moved', { to: 'assigned' }, { deadline: 0 }), 'with the deadline 0'],
  [
    deadlinesHold,
    replaced('job-moved', { to: 'assigned' }, (one) => [altered(one, { deadline: one.data['height']! })]),
    'deadline was',
  ],
  [
    deadlinesHold,
    changed('job-moved', { to: 'committed' }, { to: 'funded' }),
    'went from assigned to funded at height',
  ],
  [noJobStandsStill, endsAt({ to: 'assigned' }), 'is still assigned'],
  [reviewsEnd, endsAt({ to: 'revealed' }), 'is still revealed'],
  [disputesEnd, endsAt({ to: 'disputed' }), 'is still disputed'],
  [escrowEnds, without('lock-ended', { purpose: 'escrow' }), 'has not ended'],
  [escrowEnds, changed('lock-ended', { purpose: 'escrow' }, { returned: 7 }), 'refunded 7'],
  [consentIsValid, without('consent-registered'), 'was never granted'],
  [consentIsValid, replaced('consent-registered', {}, (one) => [{ ...one, kind: 'consent-cancelled' }]), 'was revoked'],
  [consentIsValid, changed('consent-registered', {}, { until: 1 }), 'ended at height 1'],
  [consentIsValid, changed('job-drafted', {}, { purpose: 'advertising' }), 'differs in its purpose'],
  [leasesEndOnce, twice('lease-begun'), 'began while lease 1 lasted'],
  [leasesEndOnce, twice('lease-ended'), 'was not open'],
  [leasesEndOnce, without('lease-ended'), 'outlived its job'],
  [paidBySteps, changed('lease-begun', {}, { pay: 1_601 }), 'which are worth 1600'],
  [paidBySteps, changed('lease-begun', {}, { artifact: stranger }), 'does not continue from the model'],
  [paidBySteps, twice('market-paid', { for: 'work' }), 'did not owe'],
  [paidBySteps, without('market-paid', { for: 'work' }), 'ended as paid, without pay'],
  [
    paidBySteps,
    changed('job-closed', { status: 'cancelled' }, { status: 'settled' }),
    'is settled after 0 of 16 steps',
  ],
  [slashedOnce, changed('lease-begun', {}, { stake: 7_999 }), 'locks only 7999'],
  [slashedOnce, changed('lease-ended', { outcome: 'refuted' }, { slashed: 8_001 }), 'lost 8001 of a stake of 8000'],
  [slashedOnce, twice('market-charged', { for: 'fraud' }), 'owed 0, and lost 8000'],
  [slashedOnce, without('market-charged', { for: 'fraud' }), 'kept the 8000'],
  [slashedOnce, changed('market-charged', { for: 'fraud' }, { account: stranger }), 'no lease of it had ended'],
  [challengesComeLater, changed('beacon-closed', {}, { value: null }), 'gave no value'],
  [
    challengesComeLater,
    replaced('lease-committed', {}, (one) => [
      { ...altered(one, { round: 1, index: Number(one.data['index']) - 0.5 }), kind: 'beacon-opened' },
      one,
    ]),
    'opened before',
  ],
  [challengesComeLater, twice('challenge-drawn'), 'without a commitment'],
  [withholdingAudits, changed('challenge-drawn', { round: 3 }, { cause: null }), 'is not audited'],
  [panelsAreFull, changed('challenge-drawn', {}, { auditors: [stranger] }), 'drew 1 of 4 auditors, not 4'],
  [panelsAreFull, changed('challenge-drawn', {}, { auditors: [stranger, stranger] }), 'an auditor twice'],
  [panelsAreFull, changed('challenge-drawn', {}, { segments: [1, 1] }), 'the segments [1,1]'],
  [
    auditorsLoseForCause,
    changed('market-charged', { for: 'falseAttestation' }, { account: stranger }),
    'no dispute refuted',
  ],
  [auditorsLoseForCause, changed('dispute-resolved', {}, { winner: stranger }), 'no dispute refuted'],
  [auditorsLoseShares, changed('market-charged', { for: 'falseAttestation' }, { amount: 4_001 }), 'lost 4001 of'],
  [challengersHaveStanding, changed('job-moved', { to: 'disputed' }, { by: stranger }), 'had no right'],
  [challengersHaveStanding, twice('job-moved', { to: 'disputed' }), 'or had used it'],
  [depositsFollowPay, changed('dispute-opened', {}, { deposit: 2 }), 'a deposit is 200, but it was 2'],
  [depositsAreLocked, without('lock-opened', { purpose: 'deposit' }), 'without a lock'],
  [depositsAreLocked, without('lock-ended', { purpose: 'deposit' }), 'a deposit outlived'],
  [
    depositsAreLocked,
    changed('block-settled', { height: disputedAt }, { before: 0, after: 200 }),
    'no account has paid',
  ],
  [refereeDecides, changed('dispute-resolved', {}, { winner: stranger }), 'went against'],
  [refereeDecides, () => history.filter(({ kind }) => kind !== 'step-refereed'), 'without running a step'],
  [
    ticketsMeetTargets,
    changed('member-joined', { role: 'worker' }, { ticket: tiny(2), target: tiny(1) }),
    'joined with the ticket',
  ],
  [
    targetsFollowSchedule,
    changed('member-joined', { account: digest('wil') }, { target: 'e'.repeat(64) }),
    '93% of what the schedule',
  ],
  [speedIsMeasured, changed('lease-offered', { worker: digest('wil') }, { speed: 5 }), 'for the speed 5'],
  [stakeStaysBonded, without('member-moved', { to: 'banned' }), 'while it took part'],
  [stakeStaysBonded, changed('market-opened', {}, { leaveBlocks: 900 }), 'was bonded until'],
];

test.each(plants.map(([property, plant, words]) => [property.name, words, property, plant] as const))(
  '"%s" says: %s',
  (...row) => {
    const [, words, property, plant] = row;
    expect(violationsOf(property, plant())[0]).toContain(words);
  },
);

test('every property has a plant', () => {
  expect(new Set(plants.map(([property]) => property))).toEqual(new Set(ofRules1));
});
