/** Random histories of all actions, whose books an oracle keeps too. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { fromBigInt, toBigInt as big } from '../../../../src/kernel/numbers/integers.ts';
import {
  accountKey,
  candidatesKey,
  contributionsKey,
  jobKey,
  openProposalsKey,
  parametersKey,
  stakeKey,
} from '../../../../src/protocols/chain/ledger/entries.ts';
import { genesisPlanOf } from '../../../../src/protocols/chain/ledger/genesis.ts';
import { choices, type Action, type Transaction } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { Oracle } from './oracle.ts';
import {
  cheque,
  configOf,
  digest,
  doubleVote,
  register,
  stake,
  TestChain,
  transfer,
  unstake,
  v0,
  v1,
  v2,
  v3,
  v4,
} from './test-chain.ts';

const names = [v0, v1, v2, v3, v4, 'validator-05'];
const pick = <Item>(items: readonly Item[], number: number): Item | undefined => items[number % items.length];

const changes = [
  ['blockReward', 9],
  ['feeBurnBps', 10_000],
  ['epochBlocks', 3],
  ['timelockBlocks', 1],
  ['quorumBps', 9_000],
  ['proposalDeposit', 0],
  ['doubleVoteSlashBps', 10_000],
  ['setSizeMax', 2],
  ['votingBlocks', 1],
  ['minimumFee', 3],
] as const;

/** Turns two numbers into an action that often fits the state. */
function actionsOf(chain: TestChain, name: string, scale: bigint, a: number, b: number): Action[] {
  const amount = fromBigInt(BigInt(pick([a % 50, a * 7, 10_000], b)!) * scale)!;
  const [parameter, value] = pick(changes, a)!;
  const motion = { title: '', changes: [{ parameter, value }] };
  const proposal = pick(chain.entry(openProposalsKey), a) ?? digest('none');
  const jobs = chain
    .events('job-posted')
    .map(({ job }) => ({ ...chain.entry(jobKey(job)), job }))
    .filter(({ status }) => status === 'open');
  const [offered, own] = [pick(jobs, a), jobs.find(({ sponsor }) => sponsor === digest(name))];
  const round = ({ job, round: last } = { job: digest('none'), round: 0 }) => ({ job, round: last + 1 });
  const hasOffered = (account: string): boolean =>
    chain.entry(contributionsKey(account))?.some((one) => one.job === own?.job && one.round === own.round + 1) ?? false;
  const vote: Action = { type: 'vote', proposal, choice: pick([...choices, 'for', 'for'] as const, b)! };
  const contribute: Action = {
    type: 'contribute',
    ...round(offered),
    base: offered?.model ?? proposal,
    update: proposal,
    samples: b + 1,
  };
  const close: Action = {
    type: 'close-round',
    ...round(own),
    model: digest(`${b % 9}`),
    accepted: names.map(digest).filter(hasOffered),
  };
  return [
    transfer(pick([...names, 'newcomer'], a)!, amount),
    stake(amount),
    unstake(amount),
    register(name),
    { type: 'unjail' },
    { type: 'propose', ...motion },
    vote,
    vote,
    vote,
    vote,
    contribute,
    contribute,
    close,
    close,
    chain.council(b % 2 === 0 ? { type: 'cancel', proposal } : { type: 'schedule', ...motion }),
    {
      type: 'post-job',
      model: digest('first'),
      rounds: 1 + (b % 2),
      reward: amount,
      deadline: chain.height + (a % 14),
    },
    cheque(pick(names, a)!, b % 3, 1 + a),
  ];
}

/** Uniform, where fast-check would prefer small numbers, and with them the first actions. */
const number = fc.noBias(fc.nat(999));
const blockOfNumbers = fc.record({
  moves: fc.array(fc.tuple(number, number, number, number), { maxLength: 14, size: 'max' }),
  accused: number,
  absent: number,
});
type Numbers = typeof blockOfNumbers extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function play(chain: TestChain, oracle: Oracle, scale: bigint, { moves, accused, absent }: Numbers): void {
  const candidates: Transaction[] = moves
    .map(([who, what, a, b]) => {
      const name = pick(names, who)!;
      return chain.transaction(name, pick(actionsOf(chain, name, scale, a, b), what)!, 0, 1 + (a % 40));
    })
    .flatMap((one) => [one, { ...one, nonce: one.nonce + 1 }]);
  const parent = chain.ledger;
  const { minimumStake } = oracle.parameters;
  chain.down.clear();
  if (absent < 500) chain.down.add(pick(names, absent)!);
  const evidence =
    accused < 80 ? [doubleVote(pick(names, accused)!, Math.max(0, parent.set.epoch - (absent % 3)))] : [];
  const { block, executed } = chain.block(candidates, evidence);
  const jailed = executed.events
    .filter(({ kind }) => kind === 'validator-jailed')
    .map(({ data }) => data['account'] as string);
  const hasCandidate = chain
    .entry(candidatesKey)
    .some((account) => big(chain.entry(stakeKey(account)).bonded) >= big(minimumStake));
  oracle.apply(parent, block, jailed, hasCandidate);
  const audit = chain.events('ledger-audited').at(-1)!;
  const accounts = [...names, 'newcomer'].map(digest);
  expect({
    free: accounts.map((account) => big(chain.entry(accountKey(account))?.balance ?? 0)),
    bonded: accounts.map((account) => big(chain.entry(stakeKey(account))?.bonded ?? 0)),
    locked: big(audit.locked),
    minted: big(audit.minted),
    treasury: big(audit.treasury),
    burned: big(audit.burned),
    parameters: chain.entry(parametersKey),
  }).toEqual({
    free: accounts.map((account) => oracle.free[account] ?? 0n),
    bonded: accounts.map((account) => oracle.bonded[account] ?? 0n),
    locked: oracle.locked,
    ...oracle.totals,
    parameters: oracle.parameters,
  });
}

/** Checks some histories, and returns the types of the transactions and the kinds of the events in them. */
export async function checkHistories(numRuns: number, blocks: number): Promise<Set<string>> {
  const seen = new Set<string>();
  const history = fc.array(fc.noBias(blockOfNumbers), { minLength: blocks, maxLength: blocks });
  await fc.assert(
    fc.property(fc.constantFrom(1n, 10n ** 18n), history, (scale, numbers) => {
      const [stakePerPower, minimumStake, staked, balance] = [3n, 1_000n, 10_000n, 60_000n].map(
        (amount) => `${amount * scale}`,
      );
      const words = {
        validators: 4,
        stakePerPower,
        minimumStake,
        stake: staked,
        balance,
        epochBlocks: 4,
        unbondingBlocks: 5,
        votingBlocks: 4,
        lateQuorumBlocks: 3,
        timelockBlocks: 2,
        quorumBps: 2_000,
        setSizeMin: 2,
        downtimeMissesMax: 0,
        jailBlocks: 1,
      };
      const chain = new TestChain(words, { validator: names.length });
      const oracle = new Oracle(genesisPlanOf(configOf(words, { validator: names.length })));
      for (const one of numbers) play(chain, oracle, scale, one);
      for (const { kind, data } of chain.observations) seen.add(kind).add(data['type'] as string);
    }),
    { numRuns },
  );
  return seen;
}

export const actionTypes: readonly Action['type'][] = [
  'transfer',
  'stake',
  'unstake',
  'register',
  'unjail',
  'propose',
  'vote',
  'council',
  'post-job',
  'contribute',
  'close-round',
  'settle-receipt',
];
