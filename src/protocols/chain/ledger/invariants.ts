/**
 * Properties of the ledger, judged from what validators observe. They share no code with the transitions.
 *
 * Every validator reports the same events, but it may stop between two, skip heights or repeat them. So each fact is
 * kept under its identity with the place of its first report, and the same fact at another place is a violation, in any
 * order of arrival.
 */
import { encode, type Value } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { toBigInt as big, type Unsigned } from '../../../kernel/numbers/integers.ts';
import {
  factOf,
  handlerOf,
  irrelevant,
  satisfied,
  violated,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { InBlock } from '../observations.ts';
import { clockOfEvent, notePausedBlocks, type PausedBlocks } from '../reported-clocks.ts';
import type { Events } from './events.ts';

type Observed<Kind extends keyof Events> = InBlock<Events>[Kind];

/** The first report of a fact. `place` is equal for all reports of one event. */
type Report = {
  place: string;
  height: number;
  clock: number;
  detail: Value;
  sequence: number;
  at: number;
  node: string;
};
type Reports = { [identity: string]: Report };

/** A judge returns what is wrong, if anything. */
type Judges = { [Kind in keyof Events]?: (data: Observed<Kind>, memory: Memory) => string | undefined };

class Memory {
  readonly reports: Reports;
  readonly observation: Observation;
  /** The ledger's clock in the block of the observation. */
  readonly clock: number;
  /** The last report that was looked at, which a verdict shows. */
  recalled: Report | undefined;

  constructor(reports: Reports, observation: Observation, clock: number) {
    this.reports = reports;
    this.clock = clock;
    this.observation = observation;
  }

  recall(identity: string): Report | undefined {
    const report = this.reports[identity];
    this.recalled = report ?? this.recalled;
    return report;
  }

  /** Notes a fact. If it was reported at another place, says so after `words`. */
  once(identity: string, words: string, detail: Value = null): string | undefined {
    const { data, sequence, at, node } = this.observation;
    const height = Number(data['height']);
    const place = `${height}/${data['index'] ?? ''}/${detail === null ? '' : toHex(encode(detail))}`;
    const first = (this.reports[identity] ??= { place, height, clock: this.clock, detail, sequence, at, node });
    if (first.place === place) return undefined;
    this.recalled = first;
    return `${words}, at heights ${first.height} and ${height}`;
  }
}

function always(name: string, judges: Judges): Property<{ reports: Reports; paused: PausedBlocks }> {
  return {
    name,
    kind: 'always',
    watches: [...Object.keys(judges), 'block-finalized'],
    start: () => ({ reports: {}, paused: {} }),
    observe({ reports, paused }, observation): PropertyOutcome {
      const { kind, data, node } = observation;
      if (kind === 'block-finalized') notePausedBlocks(paused, observation);
      const judge = handlerOf(judges, kind);
      if (judge === undefined) return irrelevant;
      const memory = new Memory(reports, observation, clockOfEvent(paused, observation));
      const because = judge(data, memory);
      if (because === undefined) return satisfied;
      const { recalled: first } = memory;
      const earlier =
        first === undefined || first.sequence === observation.sequence
          ? []
          : [
              {
                sequence: first.sequence,
                at: first.at,
                node: first.node,
                words: `${first.node} reported height ${first.height}`,
              },
            ];
      return violated(because, ...earlier, factOf(observation, `${node} observed ${kind} at height ${data['height']}`));
    },
  };
}

const short = (hex: string): string => hex.slice(0, 8);
const unless = (holds: boolean, words: string): string | undefined => (holds ? undefined : words);

export const tokensAddUp = always('minted = free + locked + treasury + burned', {
  'ledger-audited'({ height, minted, free, locked, treasury, burned, bonded, staked }) {
    const sum = big(free) + big(locked) + big(treasury) + big(burned);
    return (
      unless(
        sum === big(minted),
        `at height ${height}, ${big(minted)} tokens are minted, and the entries hold ${sum}`,
      ) ??
      unless(
        big(bonded) === big(staked),
        `at height ${height}, the total stake is ${big(staked)}, and accounts bond ${big(bonded)}`,
      )
    );
  },
  'block-settled'({ height, minted, before, after }) {
    const gained = big(after) - big(before);
    return unless(
      gained === big(minted),
      `block ${height} minted ${big(minted)} tokens, and changed the sum of all holdings by ${gained}`,
    );
  },
});

export const nothingSpentTwice = always('nothing is spent twice', {
  'transaction-finalized'({ from, nonce, id, height }, memory) {
    return (
      memory.once(`${from}/${nonce}`, `account ${short(from)} used nonce ${nonce} twice`, id.slice(0, 16)) ??
      unless(
        (memory.recall(`${from}/${nonce - 1}`)?.height ?? 0) <= height,
        `account ${short(from)} used nonce ${nonce} too early`,
      ) ??
      unless(
        (memory.recall(`${from}/${nonce + 1}`)?.height ?? height) >= height,
        `account ${short(from)} used nonce ${nonce} too late`,
      )
    );
  },
  'job-round-closed': ({ job, round }, memory) =>
    memory.once(`${job}/round/${round}`, `round ${round} of job ${short(job)} was paid twice`),
  'contributor-paid': ({ job, round, account }, memory) =>
    memory.once(`${job}/${round}/${account}`, `round ${round} of job ${short(job)} paid ${short(account)} twice`),
});

function lockFault(lock: string, memory: Memory): string | undefined {
  const opened = memory.recall(`opened/${lock}`);
  const ended = memory.recall(`ended/${lock}`);
  if (opened === undefined || ended === undefined) return undefined;
  return (
    unless(opened.height <= ended.height, `lock ${short(lock)} ended before it was opened`) ??
    unless(
      opened.detail === ended.detail,
      `lock ${short(lock)} held ${opened.detail as string}, and gave ${ended.detail as string}`,
    )
  );
}

export const locksEndOnce = always('every lock ends exactly once', {
  'lock-opened': ({ lock, amount }, memory) =>
    memory.once(`opened/${lock}`, `lock ${short(lock)} was opened twice`, `${big(amount)}`) ?? lockFault(lock, memory),
  'lock-ended': ({ lock, returned, spent }, memory) =>
    memory.once(`ended/${lock}`, `lock ${short(lock)} ended twice`, `${big(returned) + big(spent)}`) ??
    lockFault(lock, memory),
  'ledger-audited': ({ height, overdue }) =>
    unless(overdue === 0, `at height ${height}, locks that were due have not ended: ${overdue}`),
});

/** The first epoch of the key with which an account voted in `epoch`. */
function keySince(account: string, epoch: number, { reports }: Memory): number {
  let since = epoch;
  while (since > 0 && reports[`${account}/key/${since}`] === undefined) since -= 1;
  return since;
}

export const slashedOnce = always('an offence is slashed at most once, unbonding stake included', {
  // An account may replace its key twice in one epoch, so a second place is no violation.
  'vote-key-replaced': ({ account, epoch }, memory) => void memory.once(`${account}/key/${epoch}`, ''),
  'validator-slashed'({ account, node, offence, epoch, view, stake, rateBps, bonded, unbonding, amount }, memory) {
    const due = (big(stake) * BigInt(rateBps)) / 10_000n;
    const held = big(bonded) + big(unbonding);
    const identity =
      offence === 'doubleVote' ? `${account}/${keySince(account, epoch, memory)}` : `${account}/${epoch}/${view}`;
    return (
      memory.once(
        identity,
        `${node} was slashed twice for ${offence === 'doubleVote' ? 'double votes' : 'one downtime'}`,
      ) ??
      unless(big(amount) === (due < held ? due : held), `${node} owed ${due} and held ${held}, but lost ${big(amount)}`)
    );
  },
});

export const oneHeightEverywhere = always('a parameter changes at one height everywhere', {
  'parameter-changed': ({ proposal, parameter, value }, memory) =>
    memory.once(
      `${proposal}/${parameter}`,
      `validators differ on how proposal ${short(proposal)} changed ${parameter}`,
      value,
    ),
  'ledger-audited': ({ height, parameters }, memory) =>
    memory.once(`${height}`, 'validators have different parameters', parameters),
});

const moves = new Set([
  'null>active',
  'null>queued',
  'active>defeated',
  'active>queued',
  'queued>cancelled',
  'queued>executed',
]);

function pollFault({ proposal, from, to, poll }: Observed<'proposal-moved'>, memory: Memory): string | undefined {
  const name = `proposal ${short(proposal)}`;
  if (from !== 'active' && to !== 'active') return undefined;
  if (poll === null) return `${name} has no poll`;
  const opened = memory.recall(`${proposal}/null`);
  const closed = memory.recall(`${proposal}/active`);
  if (opened !== undefined && closed !== undefined && toHex(encode(opened.detail)) !== toHex(encode(closed.detail))) {
    return `the snapshot or quorum of ${name} changed during its vote`;
  }
  if (to === 'active') return unless(poll.snapshot < memory.clock, `the snapshot of ${name} is not in the past`);
  const hasPassed = big(poll.for) + big(poll.abstain) >= big(poll.quorum) && big(poll.for) > big(poll.against);
  return (
    unless(
      memory.clock === poll.deadline,
      `the vote on ${name} ended at height ${memory.clock}, and its deadline was ${poll.deadline}`,
    ) ?? unless(hasPassed === (to === 'queued'), `${name} was ${to} against its votes`)
  );
}

function approvalFault({ nonce, signers, threshold }: Events['chain-paused'], memory: Memory): string | undefined {
  const { size } = new Set(signers);
  return (
    unless(threshold > 0 && size >= threshold, `the council acted with ${size} of ${threshold} approvals`) ??
    memory.once(`council/${nonce}`, `the council used nonce ${nonce} twice`)
  );
}

export const proposalsFollowRules = always('a proposal moves only by its votes or by the council', {
  'proposal-moved'(data, memory) {
    const { proposal, height, from, to, poll } = data;
    const name = `proposal ${short(proposal)}`;
    const needsCouncil = to === 'cancelled' || (from === null && to === 'queued');
    const terms: Unsigned[] = poll === null ? [] : [poll.snapshot, poll.quorum];
    return (
      unless(moves.has(`${from}>${to}`), `${name} went from ${from ?? 'nothing'} to ${to}`) ??
      memory.once(
        `${proposal}/${from}`,
        `${name} ${from === null ? 'was made' : `left the state ${from}`} twice`,
        terms,
      ) ??
      unless(
        !needsCouncil || memory.recall(`${proposal}/ordered/${to}`)?.height === height,
        `${name} was ${to} without the council`,
      ) ??
      pollFault(data, memory)
    );
  },
  'proposal-voted': ({ proposal, account }, memory) =>
    memory.once(`${proposal}/vote/${account}`, `account ${short(account)} voted twice on proposal ${short(proposal)}`),
  'proposal-extended': ({ proposal }, memory) =>
    memory.once(`${proposal}/extended`, `proposal ${short(proposal)} was extended twice`),
  'chain-paused': approvalFault,
  'chain-resumed': approvalFault,
  'council-acted'(data, memory) {
    const { order, proposal } = data;
    const identity = `${proposal}/ordered/${order === 'cancel' ? 'cancelled' : 'queued'}`;
    return (
      approvalFault(data, memory) ??
      (proposal === null
        ? undefined
        : memory.once(identity, `the council repeated an order on proposal ${short(proposal)}`))
    );
  },
});

export const timelockHolds = always('a parameter changes only through the timelock', {
  'proposal-moved'({ proposal, from, to, executesAt, timelock }, memory) {
    const name = `proposal ${short(proposal)}`;
    if (to === 'queued' && (executesAt ?? 0) < memory.clock + Math.max(1, timelock)) {
      return `${name} was queued for less than ${timelock} blocks`;
    }
    if (to !== 'queued' && from !== 'queued') return undefined;
    const repeated = memory.once(`${proposal}/${to}`, `${name} was ${to} twice`, executesAt);
    const queued = memory.recall(`${proposal}/queued`);
    const executed = memory.recall(`${proposal}/executed`);
    const due = (queued ?? executed)?.detail as number;
    return (
      repeated ??
      unless(
        executed === undefined || executed.clock === due,
        `${name} was due at height ${due}, and ran at ${executed?.clock}`,
      ) ??
      unless(
        executed === undefined || memory.recall(`${proposal}/cancelled`) === undefined,
        `${name} was cancelled and executed`,
      )
    );
  },
  'parameter-changed': ({ proposal, parameter, height }, memory) =>
    unless(
      memory.recall(`${proposal}/executed`)?.height === height,
      `${parameter} changed at height ${height}, where no proposal ran`,
    ),
});

export const ledgerInvariants: readonly Property[] = [
  tokensAddUp,
  nothingSpentTwice,
  locksEndOnce,
  slashedOnce,
  oneHeightEverywhere,
  proposalsFollowRules,
  timelockHolds,
];
