/**
 * The market's participants as a protocol: their workload, what they observe of themselves, and what a scenario may
 * expect of profits.
 */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { InBlock } from '../../chain/observations.ts';
import { noneReported, noteBlock, type ReportedBlocks } from '../../chain/unreported-blocks.ts';
import type { MarketEvents } from '../events.ts';
import type { MarketData } from '../observations.ts';
import {
  book,
  bookedKinds,
  isFirstReport,
  noProfits,
  reportWords,
  statementsOf,
  tokensOf,
  type Profits,
  type Reports,
} from './profits.ts';
import { workloadSection } from './workload.ts';

type EconomyData = MarketData & Reports & InBlock<MarketEvents>;
const { property } = observing<EconomyData>();

const runEnded = 'world-run-ended';
const short = (hex: string): string => hex.slice(0, 8);

type Pay = {
  booked: Profits['booked'];
  /** By account, the names of the honest workers. */
  names: { [account: string]: string };
  /** By name, when each returned from its last absence; null while it is down. */
  backAt: { [name: string]: number | null };
  /**
   * By job, the lease of an honest worker. `calledAt` is when the market last gave it a duty; null once the referee has
   * refuted it.
   */
  leases: {
    [job: string]: { worker: string; calledAt: number | null; due: number; paid: number; isCommitted: boolean };
  };
};

function judgePay(
  { names, backAt, leases }: Pay,
  observation: ObservationOfKind<EconomyData, 'lease-ended'>,
): PropertyOutcome {
  const { job, outcome, lease: number } = observation.data;
  const lease = leases[job];
  delete leases[job];
  if (lease?.isCommitted !== true) return irrelevant;
  const name = names[lease.worker]!;
  if (outcome === 'paid' && lease.paid === lease.due) return satisfied;
  const wasDown = lease.calledAt !== null && name in backAt && (backAt[name] ?? Infinity) >= lease.calledAt;
  if (outcome !== 'paid' && wasDown) return irrelevant;
  const words = `lease ${number} of job ${short(job)} ended as ${outcome}`;
  return violated(
    `${name} did its work, and got ${lease.paid} of ${lease.due} tokens: ${words}`,
    factOf(observation, words),
  );
}

const dutyKinds = ['challenge-drawn', 'lease-revealed', 'dispute-opened'] as const;

/** A worker that was down during its last duty may have missed the deadline. */
const honestWorkersArePaid: Property<Pay> = property({
  name: 'every honest worker is paid',
  kind: 'always',
  watches: [
    'participant-declared',
    'participant-absent',
    'world-killed',
    'world-left',
    'world-restored',
    'lease-begun',
    'lease-committed',
    ...dutyKinds,
    'step-refereed',
    'market-paid',
    'lease-ended',
  ],
  start: () => ({ booked: {}, names: {}, backAt: {}, leases: {} }),
  observe(state, observation) {
    const { kind, data, node, sequence } = observation;
    if (!isFirstReport(state.booked, data)) return irrelevant;
    if (kind === 'lease-ended') return judgePay(state, observation);
    const lease = 'job' in data && data.job !== null ? state.leases[data.job] : undefined;
    if (kind === 'participant-declared') {
      const { name, account, side, strategy } = data;
      if (side === 'worker' && strategy === 'honest') state.names[account] = name;
    } else if (kind === 'lease-begun') {
      const { job, worker, pay } = data;
      if (worker in state.names) {
        state.leases[job] = { worker, calledAt: sequence, due: tokensOf(pay), paid: 0, isCommitted: false };
      }
    } else if (kind === 'market-paid') {
      const { account, amount, for: earning } = data;
      if (lease?.worker === account && earning === 'work') lease.paid += tokensOf(amount);
    } else if (kind === 'lease-committed') {
      if (lease !== undefined) lease.isCommitted = true;
    } else if (dutyKinds.some((duty) => duty === kind)) {
      if (lease !== undefined && lease.calledAt !== null) lease.calledAt = sequence;
    } else if (kind === 'step-refereed') {
      if (lease?.worker === data.defender && data.found !== data.claimed) lease!.calledAt = null;
    } else if (kind === 'participant-absent') {
      state.backAt[data.name] = data.is === 'back' ? sequence : null;
    } else if (kind !== 'world-restored' || node in state.backAt) {
      state.backAt[node] = kind === 'world-restored' ? sequence : null;
    }
    return irrelevant;
  },
});

/** After a block that no validator has reported, `forget` drops what was open, and only later blocks are judged. */
function afreshAfterGaps<State extends Value>(
  whole: Property<State>,
  forget: (state: State) => State,
): Property<{ reported: ReportedBlocks; fromHeight: number; state: State }> {
  return {
    name: whole.name,
    kind: whole.kind,
    watches: [...whole.watches, 'block-finalized'],
    start: () => ({ reported: noneReported(), fromHeight: 0, state: whole.start() }),
    observe(memory, observation) {
      const { kind, data } = observation;
      const height = Number(data['height']);
      if (kind !== 'block-finalized') {
        const isStale = 'index' in data && height < memory.fromHeight;
        return isStale ? irrelevant : whole.observe(memory.state, observation);
      }
      if (noteBlock(memory.reported, height)) {
        memory.fromHeight = height;
        memory.state = forget(memory.state);
      }
      return irrelevant;
    },
  };
}

/**
 * Judges the accounts when the run is over. A violation that an unreported block may explain leaves the run vacuous.
 */
const atTheEnd = (
  name: string,
  judge: (profits: Profits, end: Observation) => PropertyOutcome,
): Property<{ profits: Profits; reported: ReportedBlocks }> => ({
  name,
  kind: 'always',
  watches: [...bookedKinds, 'block-finalized', runEnded],
  start: () => ({ profits: noProfits(), reported: noneReported() }),
  observe({ profits, reported }, observation) {
    const { kind, data } = observation;
    if (kind === runEnded) {
      const outcome = data.complete === true ? judge(profits, observation) : irrelevant;
      return reported.hasGap && !outcome.holds ? irrelevant : outcome;
    }
    if (kind === 'block-finalized') noteBlock(reported, Number(data['height']));
    else book(profits, kind, data);
    return irrelevant;
  },
});

/** What a cheater earns by honest work does not count. A ring is one party. */
const noCheaterProfits = atTheEnd('no cheater profits', (profits, end) => {
  const cheaters = statementsOf(profits).filter(({ cheats }) => cheats > 0);
  for (const [party, members] of Map.groupBy(cheaters, ({ name, strategy }) =>
    strategy === 'colluding' ? 'the ring' : name,
  )) {
    const sum = (field: 'spoils' | 'slashed'): number => members.reduce((total, member) => total + member[field], 0);
    const words = `${party} was paid ${sum('spoils')} tokens for false work, and was slashed ${sum('slashed')}`;
    if (sum('spoils') > sum('slashed')) return violated(words, factOf(end, words));
  }
  return cheaters.length > 0 ? satisfied : irrelevant;
});

const accountsReconcile = atTheEnd('profit accounts agree with the balances', (profits, end) => {
  const statements = statementsOf(profits);
  const odd = statements.find(({ discrepancy }) => discrepancy !== 0);
  if (odd === undefined) return statements.length > 0 ? satisfied : irrelevant;
  const words = `the tokens of ${odd.name} differ from its bookings by ${odd.discrepancy}`;
  return violated(words, factOf(end, words));
});

type OpenJobs = { booked: Profits['booked']; open: { [job: string]: number } };

const allJobsEnd: Property<OpenJobs> = property({
  name: 'every job has ended when the run ends',
  kind: 'always',
  watches: ['job-drafted', 'job-closed', runEnded],
  start: () => ({ booked: {}, open: {} }),
  observe({ booked, open }, observation) {
    const { kind, data } = observation;
    if (kind === runEnded) {
      const jobs = data.complete === true ? Object.keys(open).sort() : [];
      const words = `${jobs.length} jobs are open, such as ${short(jobs[0] ?? '')} of height ${open[jobs[0] ?? '']}`;
      return jobs.length === 0 ? irrelevant : violated(words, factOf(observation, words));
    }
    if (!isFirstReport(booked, data)) return irrelevant;
    if (kind === 'job-closed') delete open[data.job];
    else open[data.job] = data.height;
    return kind === 'job-closed' ? satisfied : irrelevant;
  },
});

export const economyProtocol = defineProtocol({
  name: 'market-economy',
  about: 'The participants of a market follow strategies, and each has a profit account.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any: the accounts follow from observations',
    byzantine: 'the strategies under `market.strategies`',
    liars: ['requester'],
  },
  messages: [],
  records: { ...reportWords, 'participant-absent': 'a participant of a marketplace went down, or returned' },
  section: workloadSection,
  invariants: [],
  phrases: [
    afreshAfterGaps(honestWorkersArePaid, (pay) => ({ ...pay, leases: {} })),
    noCheaterProfits,
    accountsReconcile,
    afreshAfterGaps(allJobsEnd, (jobs) => ({ ...jobs, open: {} })),
    sometimesObserved('a participant cheated', 'work-falsified'),
    sometimesObserved('a participant paid for a ticket', 'effort-spent', (data: ValueMap) => data.on === 'ticket'),
  ],
  measures: [],
});
