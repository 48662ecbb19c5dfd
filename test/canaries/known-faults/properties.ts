/**
 * What the hunt judges beside the invariants of the ledger and the market. None of these properties knows the switch.
 */
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { toBigInt as big } from '../../../src/kernel/numbers/integers.ts';
import { factOf, irrelevant, satisfied, violated, type Property } from '../../../src/kernel/properties.ts';
import { eventWords, type Events } from '../../../src/protocols/chain/ledger/events.ts';
import { leaseWords, short, type ById, type Judgement } from '../../../src/protocols/market/invariants/history.ts';
import {
  boundWords,
  epsilonOf,
  withCharge,
  type Charge,
  type Limit,
} from '../../../src/protocols/personal-data/budget.ts';
import { always as alwaysObserved } from '../stage.ts';

export type Reports = {
  'part-tried': Record<never, never>;
  'chain-described': {
    catalogue: string[];
    reputationPeriodBlocks: number;
    reputationDecay: number;
    reputationTier: number;
  };
  'call-answered': { account: string; type: string; refusal: string | null; height: number };
  'ticket-solved': { account: string; height: number };
  'training-begun': { account: string; job: string };
  'segment-checked': { job: string; lease: number; finding: string; hasSkippedStep: boolean };
  'block-replayed': { height: number; built: string; replayed: string };
  'program-run': { gas: number; limit: number };
  'votes-counted': { powers: number[]; signers: number[]; forwards: boolean; backwards: boolean };
  'rows-used': { charge: Charge; limit: Limit };
};

export const reportWords: Readonly<Record<keyof Reports, string>> = {
  'part-tried': 'a node began to use its part of the system',
  'chain-described': 'the validator listed the documented events, and the parameters of reputation',
  'call-answered': 'a block took a call, or refused it',
  'ticket-solved': 'an account found a ticket that it takes to meet the target',
  'training-begun': 'a worker began to train on the data of a job',
  'segment-checked': 'an auditor checked a sampled segment, in which the worker did or did not skip a step',
  'block-replayed': 'a replica executed a block: the state that its header names, and the one that the replica reached',
  'program-run': 'the machine ran a random program under a limit of gas',
  'votes-counted': 'the same votes were counted in two orders',
  'rows-used': 'a keeper trained on the rows of a person, after it had saved the charge',
};

type Kinds = Reports & { [Kind in keyof Events]: Events[Kind] & { height: number } };
type Judges<Memory> = { [Kind in keyof Kinds]?: (data: Kinds[Kind], memory: Memory, kind: string) => Judgement };

/** One validator reports each event once and in order, so a plain fold suffices. */
function always<Memory extends ValueMap>(name: string, start: () => Memory, judges: Judges<Memory>): Property<Memory> {
  return alwaysObserved(name, Object.keys(judges), start, (memory, observation) => {
    const { kind, data, node } = observation;
    const judgement = judges[kind as keyof Kinds]!(data as never, memory, kind);
    if (typeof judgement !== 'string') return judgement === true ? satisfied : irrelevant;
    return violated(judgement, factOf(observation, `${node} observed ${kind}`));
  });
}

const nothing = (): ValueMap => ({});

/** Reasons that lie in the call or in the moment, and not in its sender. */
const fairRefusals = new Set(['beaconOpen', 'insufficientFunds', 'stakeTooLow', 'wrongSettings', 'secretRepeated']);

const settingsCanChange = always('a member can change its own settings', (): ById<boolean> => ({}), {
  'member-joined': ({ account }, members) => void Object.assign(members, { [account]: true }),
  'member-moved': ({ account, to }, members) =>
    void Object.assign(members, { [account]: to === 'active' || to === 'paused' }),
  'call-answered'({ account, type, refusal }, members) {
    if (type !== 'update' || members[account] !== true || fairRefusals.has(refusal ?? '')) return undefined;
    return refusal === null || `the ledger refused the settings of member ${short(account)} as ${refusal}`;
  },
});

/** `earned` is the last pay for work, until the reputation of its worker changes. */
type Reputations = {
  rules: Reports['chain-described'] | null;
  earned: ById<number>;
  scores: ById<{ score: number; height: number }>;
};

const reputationDecays = always(
  'no activity delays the decay of a reputation',
  (): Reputations => ({
    rules: null,
    earned: {},
    scores: {},
  }),
  {
    'chain-described': (rules, memory) => void Object.assign(memory, { rules }),
    'market-paid'({ account, amount, for: earning }, { earned }) {
      if (earning === 'work') earned[account] = Number(big(amount));
    },
    'reputation-changed'({ account, score, height }, { rules, earned, scores }) {
      const [before, pay] = [scores[account], earned[account]];
      scores[account] = { score, height };
      delete earned[account];
      if (before === undefined || pay === undefined) return undefined;
      const { reputationPeriodBlocks: period, reputationDecay, reputationTier: tier } = rules!;
      const periods = Math.floor(height / period) - Math.floor(before.height / period);
      if (periods === 0) return undefined;
      const most =
        Math.max(0, before.score - periods * reputationDecay) + (pay < tier ? 25 : pay < 10 * tier ? 50 : 100);
      return (
        score <= most ||
        `the reputation of ${short(account)} is ${score} at height ${height}, and its decay leaves ${most} at most`
      );
    },
  },
);

const callsExist = always('every call of a client is one that the ledger has', nothing, {
  'call-answered': ({ type, refusal }) =>
    refusal !== 'malformed' || `the ledger cannot read the call that a client sends to ${type}`,
});

const auditSeesLocks = always('the audit of the state examines every lock', () => ({ open: 0 }), {
  'lock-opened': (_, memory) => void (memory.open += 1),
  'lock-ended': (_, memory) => void (memory.open -= 1),
  'ledger-audited': ({ height, locks }, { open }) =>
    open === 0
      ? undefined
      : locks >= open || `at height ${height}, ${open} locks are open, and the audit examined ${locks}`,
});

const isListed = (_: unknown, { catalogue }: { catalogue: string[] }, kind: string): Judgement =>
  catalogue.includes(kind) || `the ledger reported the event ${kind}, which its catalogue lacks`;

/**
 * It watches the kinds of the sound catalogue, so it finds only a catalogue that has lost one of them, and cannot fail
 * for the sound system. There the compiler keeps the catalogue whole: `eventWords` needs each key of `Events`, and a
 * draft emits no other.
 */
const catalogueIsTrue = always(
  'the catalogue lists every event that the ledger reports',
  () => ({ catalogue: [] as string[] }),
  {
    ...Object.fromEntries(Object.keys(eventWords).map((kind) => [kind, isListed])),
    'chain-described': ({ catalogue }, memory) => void Object.assign(memory, { catalogue }),
  },
);

const trainingNeedsLease = always('a worker trains only under a lease that has begun', (): ById<string> => ({}), {
  'lease-begun': ({ job, worker }, workers) => void Object.assign(workers, { [job]: worker }),
  'lease-ended': ({ job }, workers) => void delete workers[job],
  'training-begun': ({ account, job }, workers) =>
    workers[job] === account || `worker ${short(account)} trains on the data of job ${short(job)} without a lease`,
});

const budgetHolds = always(
  'no person is charged beyond the privacy budget',
  () => ({ charges: [] as readonly Charge[] }),
  {
    'rows-used'({ charge, limit }, memory) {
      memory.charges = withCharge(memory.charges, charge);
      const epsilon = epsilonOf(memory.charges, limit.delta);
      return (
        epsilon <= limit.epsilon ||
        `the uses of a person's rows add up to ${boundWords(epsilon)}, and the budget is ${limit.epsilon}`
      );
    },
  },
);

/** An admission lowers the target for the later ones of its block. */
const ticketsAreAccepted = always(
  'the ledger accepts a ticket that was honestly solved',
  () => ({
    solved: {} as ById<number>,
    admittedAt: 0,
  }),
  {
    'ticket-solved': ({ account, height }, { solved }) => void Object.assign(solved, { [account]: height }),
    'member-joined'({ role, height }, memory) {
      if (role === 'worker') memory.admittedAt = height;
    },
    'call-answered'({ account, type, refusal, height }, { solved, admittedAt }) {
      if (type !== 'join' || solved[account] !== height) return undefined;
      return (
        refusal !== 'weakTicket' ||
        admittedAt === height ||
        `the ledger refused the ticket that ${short(account)} had solved`
      );
    },
  },
);

const auditsFindSkips = always('the check of a segment finds a skipped step', nothing, {
  'segment-checked'(check) {
    if (!check.hasSkippedStep) return undefined;
    return (
      check.finding === 'wrong' || `a segment of ${leaseWords(check)} lacks a step, and its check says ${check.finding}`
    );
  },
});

const replicasAgree = always('a block gives the same state on every node', nothing, {
  'block-replayed': ({ height, built, replayed }) =>
    built === replayed || `block ${height} names the state ${short(built)}, and a replica reached ${short(replayed)}`,
});

const quorumsAreExact = always('a quorum does not depend on the order of its votes', nothing, {
  'votes-counted': ({ powers, signers, forwards, backwards }) =>
    forwards === backwards ||
    `of the powers ${powers.join(', ')}, the votes ${signers.join(', ')} are a quorum in only one order`,
});

const gasIsLimited = always('a program uses no more gas than its limit', nothing, {
  'program-run': ({ gas, limit }) => gas <= limit || `a program used ${gas} gas, and its limit was ${limit}`,
});

export const huntInvariants: readonly Property[] = [
  settingsCanChange,
  reputationDecays,
  callsExist,
  auditSeesLocks,
  catalogueIsTrue,
  trainingNeedsLease,
  budgetHolds,
  ticketsAreAccepted,
  auditsFindSkips,
  replicasAgree,
  quorumsAreExact,
  gasIsLimited,
];
