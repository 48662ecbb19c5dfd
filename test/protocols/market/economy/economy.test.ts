/**
 * The workload, the strategies, the profit accounts and their properties, from written-out values and observations.
 */
import { fc } from '@fast-check/vitest';
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { economyProtocol } from '../../../../src/protocols/market/economy/economy.ts';
import { book, noProfits, perHead, statementsOf } from '../../../../src/protocols/market/economy/profits.ts';
import * as strategies from '../../../../src/protocols/market/economy/strategies.ts';
import type { Player, Strategy } from '../../../../src/protocols/market/economy/strategies.ts';
import {
  arrivalsOf,
  costOf,
  jobCountOf,
  populationOf,
  stakeOf,
  workloadOf,
  workloadSection,
} from '../../../../src/protocols/market/economy/workload.ts';
import { marketParameterRules, type MarketParameters } from '../../../../src/protocols/market/parameters.ts';
import { makeJob } from '../../../../src/protocols/market/work-proof/kinds.ts';
import { segmentOf } from '../../../../src/protocols/market/work-proof/terms.ts';
import { stateAfter } from '../../../../src/protocols/market/work-proof/training.ts';
import { observed } from '../../../support/simulations/observations.ts';

const usual = Object.fromEntries(
  Object.entries(marketParameterRules).map(([name, rule]) => [name, rule.usual]),
) as MarketParameters;
const parameters = { ...usual, stakeBps: 50_000, probationLeases: 2, workerStakeMin: 1_000, panel: 2 };
const decoded = (words: object) => Schema.decodeUnknownSync(workloadSection.schema)(words) as ValueMap;
const workload = (words: object) => workloadOf({ market: decoded(words) });
const player = (strategy: Strategy, tactics: object = {}): Player => ({
  strategy,
  tactics: workload({ tactics }).tactics,
});

describe('a workload', () => {
  it('gives the last participants their strategies, as far as there are any', () => {
    const given = workload({ strategies: { workers: { lazy: '25%', sybil: 1 } } });
    expect(populationOf(given, 'worker', 8)).toEqual([
      'honest',
      'honest',
      'honest',
      'honest',
      'honest',
      'lazy',
      'lazy',
      'sybil',
    ]);
    expect(populationOf(workload({ strategies: { workers: { lazy: 5, sybil: 5 } } }), 'worker', 2)).toEqual([
      'lazy',
      'lazy',
    ]);
    expect(populationOf(given, 'auditor', 1)).toEqual(['honest']);
  });

  it('deals steady and sudden jobs to the sponsors in turn', () => {
    const given = workload({ jobs: 3, jobsPerBlock: 0.25, surge: { jobs: 4, at: 6, blocks: 2 } });
    expect([jobCountOf(given), arrivalsOf(given, 0, 2), arrivalsOf(given, 1, 2)]).toEqual([7, [1, 6, 7, 9], [5, 6, 7]]);
  });

  it('stakes what its slots lock, and prices gas', () => {
    const given = workload({ steps: 4, price: 100, slots: 2 });
    expect((['worker', 'auditor'] as const).map((side) => stakeOf(given, side, 10_000_000, parameters))).toEqual([
      4_000, 20_000,
    ]);
    expect(costOf(given, 5_000_000, parameters)).toBe(30);
  });

  it('refuses shares beyond the whole, and a real contract in a marketplace', () => {
    const prepare = (words: object) => () =>
      workloadSection.prepare!(decoded(words), { counts: { marketplace: 1 } } as never);
    expect(prepare({ strategies: { auditors: { colluding: '70%', griefing: '30%' } } })).not.toThrow();
    expect(prepare({ strategies: { auditors: { colluding: '70%', griefing: '31%' } } })).toThrow('more than 100%');
    expect(prepare({ kind: 'mlp' })).toThrow('only the surrogate');
  });
});

describe('a strategy', () => {
  it('hides any number of skipped steps behind exactly one false segment', async () => {
    const { work, state } = makeJob('surrogate', { seed: 1 });
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 12 }),
        fc.nat(12),
        fc.integer({ min: 1, max: 6 }),
        (steps, trained, segments) => {
          const claim = { work, state, span: { first: 3, steps }, trained };
          const checkpoints = strategies.claimedCheckpoints(claim, segments);
          const wrong = checkpoints
            .slice(1)
            .flatMap((after, index) =>
              String(stateAfter(work, checkpoints[index]!, segmentOf(claim.span, segments, index))) === String(after)
                ? []
                : [index],
            );
          expect(wrong).toEqual(trained < steps ? [strategies.falseSegmentOf(claim, segments)] : []);
          expect(strategies.claimedState(claim, steps)).toEqual(checkpoints.at(-1));
          expect(strategies.falseSegmentOf({ ...claim, state: checkpoints.at(-1)! }, segments)).toBeNull();
        },
      ),
      { numRuns: 40 },
    );
  });

  it('skips steps after its probation, or once it has banked a reputation', () => {
    const trained = (one: Player, paid: number, reputation = 0) =>
      strategies.trainedSteps(one, 10, { paid, reputation }, parameters);
    expect([1, 2].map((paid) => trained(player('lazy', { skip: '25%' }), paid))).toEqual([10, 7]);
    expect([trained(player('sybil', { patient: false }), 0), trained(player('honest'), 9)]).toEqual([0, 10]);
    expect([199, 200].map((reputation) => trained(player('hoarding'), 9, reputation))).toEqual([10, 0]);
  });

  it('takes offers and identities by its kind', () => {
    const workers = (['honest', 'hoarding', 'griefing'] as const).map((name) => player(name));
    expect(
      workers.map((one) => [
        strategies.slotsOf(one, 2),
        strategies.acceptsOffer(one, false),
        strategies.dropsLease(one),
      ]),
    ).toEqual([
      [2, false, false],
      [16, true, false],
      [2, true, true],
    ]);
    expect(strategies.identityStakesOf(player('sybil', { identities: 8 }), 3_300, parameters)).toEqual([
      1_100, 1_100, 1_100,
    ]);
  });

  it('answers an audit by who would see the false segment', () => {
    const challenge = (...auditors: string[]) => ({ cause: 'rate' as const, seed: '', segments: [1], auditors });
    const exposure = (segment: number, ...auditors: string[]) =>
      strategies.exposureOf(challenge(...auditors), segment, (name) => name === 'friend', parameters);
    const all = [
      exposure(0, 'a', 'b'),
      exposure(1, 'friend', 'friend', 'a'),
      exposure(1, 'a', 'friend'),
      exposure(1, 'a', 'b', 'friend'),
    ];
    expect(all).toEqual(['unseen', 'friends', 'mixed', 'strangers']);
    const cautious = player('colluding', { cautious: true });
    expect(all.map((one) => strategies.reveals(cautious, one))).toEqual([true, true, true, false]);
    expect([null, 'friends', 'mixed'].map((one) => strategies.auditResponseOf(cautious, one as never))).toEqual([
      'check',
      'confirm',
      'dispute',
    ]);
    const reviews = (rechecks: boolean, rules?: 2) =>
      (['silent', 'griefing', 'honest'] as const).map((name) =>
        strategies.sponsorResponseOf(player(name), { seats: [] }, rechecks, rules ? { rules } : {}),
      );
    expect([reviews(false), reviews(true), reviews(false, 2), reviews(true, 2)]).toEqual([
      ['ignore', 'dispute', 'confirm'],
      ['ignore', 'dispute', 'check'],
      ['ignore', 'dispute', 'confirm'],
      ['check', 'dispute', 'check'],
    ]);
  });

  it('withholds a secret only if a second draw saves more than it risks and costs', () => {
    const [doomed, spared] = [
      { exposure: 'mixed', loss: 1_000, escape: 0.5 },
      { exposure: 'unseen', loss: 1_000, escape: 0.5 },
    ] as const;
    expect([499, 500].map((penalty) => strategies.withholdsSecret([doomed], penalty))).toEqual([true, false]);
    expect(strategies.withholdsSecret([doomed, spared], 1)).toBe(false);
  });
});

type Told = readonly [kind: string, data: ValueMap, node?: string];

const declared = (name: string, side: string, strategy: string, account = name): Told => [
  'participant-declared',
  { name, account, side, strategy, worth: 2, interestPpm: 1_000 },
];
const block = (height: number, ...events: Told[]): Told[] =>
  events.map(([kind, data], index) => [kind, { ...data, height, index }]);
const paid = (account: string, amount: number): Told => ['market-paid', { account, amount, for: 'work', job: 'j' }];
const ended = (outcome: string, pay = 0): Told => ['lease-ended', { job: 'j', lease: 1, outcome, pay }];
const moved = (account: string, before: number, balance: number): Told => [
  'balance-changed',
  { account, before, balance },
];

const oneJob: Told[] = [
  declared('s', 'sponsor', 'honest'),
  declared('w', 'worker', 'sybil'),
  declared('w', 'worker', 'sybil', 'w2'),
  ...block(
    10,
    ['transaction-finalized', { from: 'w', fee: 1, to: 'w2', amount: 500 }],
    ['member-joined', { account: 'w2', stake: 400 }],
    ['lock-opened', { account: 's', amount: 300 }],
    ['market-charged', { account: 's', amount: 8, for: 'baseFee' }],
    moved('w', 1_000, 499),
    moved('w2', 0, 100),
    moved('s', 1_000, 692),
  ),
  ['effort-spent', { account: 'w2', cost: 60 }],
  ...block(
    20,
    paid('w2', 100),
    ended('paid', 100),
    ['lock-ended', { account: 's', purpose: 'escrow', returned: 200, spent: 100 }],
    ['job-closed', { job: 'j', sponsor: 's' }],
    ['market-charged', { account: 'w2', amount: 40, for: 'silence' }],
    ['member-staked', { account: 'w2', amount: 40 }],
    moved('w2', 100, 160),
    moved('s', 692, 892),
  ),
  ...block(30, ['member-withdrew', { account: 'w2', amount: 400 }], moved('w2', 160, 560)),
];

function accountsOf(told: readonly Told[]) {
  const profits = noProfits();
  for (const [kind, data] of told) book(profits, kind, data);
  return statementsOf(profits);
}

/** The reasons of a property's violations. */
function judged(name: string, told: readonly Told[]): string[] {
  const property = economyProtocol.phrases.find((one) => one.name === name)!;
  const state = property.start();
  const all: Told[] = [...told, ['world-run-ended', { complete: true }]];
  return all
    .filter(([kind]) => property.watches.includes(kind))
    .flatMap(
      ([kind, data, node = 'validator-00'], sequence) =>
        property.observe(state, observed(sequence, node, kind, data)).because ?? [],
    );
}

describe('profit accounts', () => {
  it('add up pay, charges, fees, effort and interest over all identities', () => {
    expect(accountsOf(oneJob)).toMatchObject([
      { name: 's', received: 200, charged: 108, interest: 3, profit: 89, discrepancy: 0 },
      { name: 'w', earned: 100, charged: 40, fees: 1, effort: 60, interest: 8, profit: -9, discrepancy: 0, held: 0 },
    ]);
    expect(perHead(accountsOf([...oneJob, declared('t', 'sponsor', 'honest')]))[0]).toMatchObject({
      heads: 2,
      profit: 44.5,
    });
  });

  it('book an event once, however many validators report it', () => {
    const again = oneJob.filter(([, data]) => 'index' in data);
    expect(accountsOf([...oneJob.slice(0, 6), ...again.slice(0, 2), ...oneJob.slice(6), ...again])).toEqual(
      accountsOf(oneJob),
    );
  });

  it('give a sponsor nothing for a model that a false lease has spoilt', () => {
    expect(accountsOf(oneJob.toSpliced(3, 0, ['work-falsified', { account: 'w2', job: 'j', lease: 1 }]))).toMatchObject(
      [{ received: 0 }, { cheats: 1, spoils: 100, slashed: 0 }],
    );
  });

  it('are not faulted after a block that no validator has reported', () => {
    const after = (height: number): string[] =>
      judged('profit accounts agree with the balances', [
        ['block-finalized', { height }],
        ...oneJob,
        ...block(40, moved('s', 892, 893)),
      ]);
    expect(after(1)).toHaveLength(1);
    expect(after(2)).toEqual([]);
  });

  it('notice tokens that no event explains', () => {
    const name = 'profit accounts agree with the balances';
    expect(judged(name, oneJob)).toEqual([]);
    expect(judged(name, [...oneJob, ...block(40, moved('s', 892, 893))])).toEqual([
      'the tokens of s differ from its bookings by 1',
    ]);
  });
});

describe('the properties of the economy', () => {
  const lease = (...after: Told[]): Told[] => [
    declared('provider-00', 'worker', 'honest', 'w'),
    ...block(1, ['lease-begun', { job: 'j', worker: 'w', pay: 100 }], ['lease-committed', { job: 'j' }]),
    ...after,
  ];

  it('demand the full pay of committed work, unless its worker was down', () => {
    const name = 'every honest worker is paid';
    expect(judged(name, lease(...block(2, paid('w', 100), ended('paid'))))).toEqual([]);
    expect(judged(name, lease(...block(2, paid('w', 99), ended('paid'))))).toEqual([
      expect.stringContaining('got 99 of 100 tokens'),
    ]);
    expect(judged(name, lease(...block(2, ended('void'))))).toEqual([expect.stringContaining('ended as void')]);
    expect(judged(name, lease(['world-killed', {}, 'provider-00'], ...block(2, ended('unrevealed'))))).toEqual([]);
    const blink: Told[] = [
      ['world-killed', {}, 'provider-00'],
      ['world-restored', {}, 'provider-00'],
    ];
    const [opened, refuted]: [Told, Told] = [
      ['dispute-opened', { job: 'j' }],
      ['step-refereed', { job: 'j', defender: 'w', found: null }],
    ];
    expect(judged(name, lease(...block(2, opened), ...blink, ...block(3, ended('refuted'))))).toEqual([]);
    expect(judged(name, lease(...blink, ...block(2, opened, ended('refuted'))))).toHaveLength(1);
    expect(judged(name, lease(...block(2, opened), ...blink, ...block(3, refuted, ended('refuted'))))).toHaveLength(1);
  });

  it('weigh the pay for false work against the slashes', () => {
    const cheat = (slashed: number): Told[] => [
      declared('w', 'worker', 'lazy'),
      ['work-falsified', { account: 'w', job: 'j', lease: 1 }],
      ...block(1, paid('w', 100), ended('paid', 100), paid('w', 700), [
        'market-charged',
        { account: 'w', amount: slashed, for: 'fraud' },
      ]),
    ];
    expect(judged('no cheater profits', cheat(100))).toEqual([]);
    expect(judged('no cheater profits', cheat(99))).toEqual([
      'w was paid 100 tokens for false work, and was slashed 99',
    ]);
    const ring: Told[] = [
      declared('w', 'worker', 'colluding'),
      declared('a', 'auditor', 'colluding'),
      ...cheat(100).slice(1),
      ...block(2, ['market-paid', { account: 'a', amount: 25, for: 'bounty' }]),
      ...block(3, ['market-charged', { account: 'w', amount: 9, for: 'silence' }]),
    ];
    expect(judged('no cheater profits', ring)).toEqual([
      'the ring was paid 100 tokens for false work, and was slashed 75',
    ]);
  });

  it.each<[string, Told[]]>([
    [
      'every honest worker is paid',
      [
        ['lease-begun', { job: 'j', worker: 'w', pay: 100 }],
        ['lease-committed', { job: 'j' }],
      ],
    ],
    ['every job has ended when the run ends', [['job-drafted', { job: 'j' }]]],
  ])('excuse only what began before an unreported block: %s', (name, begun) => {
    const gap: Told = ['block-finalized', { height: 3 }];
    const violations = (...told: Told[]): number =>
      judged(name, [declared('provider-00', 'worker', 'honest', 'w'), ...told, ...block(4, ended('void'))]).length;
    expect(violations(...block(1, ...begun), gap)).toBe(0);
    expect(violations(gap, ...block(2, ...begun))).toBe(0);
    expect(violations(gap, ...block(3, ...begun))).toBe(1);
  });

  it('name a job that is still open', () => {
    const [name, drafted] = ['every job has ended when the run ends', block(4, ['job-drafted', { job: 'j' }])];
    expect(judged(name, drafted)).toEqual(['1 jobs are open, such as j of height 4']);
    expect(judged(name, [...drafted, ...block(5, ['job-closed', { job: 'j' }]), ...drafted])).toEqual([]);
  });
});
