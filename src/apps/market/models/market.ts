/**
 * The rules of the market (src/protocols/market), for one job: a sponsor, a cheating and an honest worker, two auditors
 * and a stranger.
 *
 *     orrery check examples/market.ts
 *     orrery check examples/market.ts --set plant=P4
 *     orrery check examples/market.ts --set rules=2 --set steps=1 --set failures=1
 *
 * In each state, each party may send each call, and each deadline may pass. The cheater leaves out the first or the
 * last step of its lease, and may fall silent or pass the job on. All but the honest worker may send false digests and
 * witnesses. One initial state audits no lease, and the other audits all. Under version 2 of the rules, a third
 * makes the worker show a deliberate error, a decoy, in every audit.
 *
 * To keep the states few, the consent is revoked and the job expires only between leases. After each step, balances,
 * stakes and the counters that only name a move or a round get their first values again, and a paused or banned member
 * returns. Left out: several jobs, several calls in one block, members that join or leave, fees, and the ledger's own
 * sweep, which acts like a claim.
 */
import { defineModel } from '../../../checker/model-file.ts';
import type { Model, ModelProperty } from '../../../checker/model.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { MarketRules } from '../../../protocols/market/books.ts';
import {
  beaconKey,
  hasEnded,
  marketJobKey,
  marketKey,
  memberKey,
  rosterKey,
  type JobStatus,
  type Lease,
  type MarketJob,
  type Member,
} from '../../../protocols/market/entries.ts';
import { defenderOf, owesSecret, disputeTurnOf } from '../../../protocols/market/jobs/duties.ts';
import type { MarketParameters } from '../../../protocols/market/parameters.ts';
import { soundRules } from '../../../protocols/market/rules.ts';
import { beaconCall, callsAbout } from './market/calls.ts';
import { lifeCycleBugs } from './market/plants.ts';
import { jobIn, stepProperties } from './market/properties.ts';
import {
  accounts,
  afterBlock,
  entryOf,
  firstEntries,
  grant,
  jobId,
  now,
  parties,
  partyOf,
  type Entries,
  type Sent,
} from './market/steps.ts';
import { trialCallsOf, trialBugs, trialProperties, withHiddenRoot } from './market/trials.ts';

/**
 * `broken` names the property that the last step broke. Equal states are one object, which keeps its actions for the
 * pass of liveness.
 */
type State = {
  readonly number: number;
  readonly entries: Entries;
  readonly broken: string | null;
  actions?: readonly Action[];
};
type Action = { readonly words: string; readonly after: State };

const rulesByBug: Readonly<Record<string, MarketRules>> = { none: soundRules, ...lifeCycleBugs, ...trialBugs };
const segments = 1;

export const model = defineModel({
  name: 'market',
  about: 'One job passes through the rules of the market, under every order of calls and deadlines.',
  parameters: {
    steps: { about: 'the steps of the job; a dispute bisects them', default: 2, min: 1, max: 4 },
    failures: { about: 'the unpaid leases after which the job fails', default: 2, min: 1, max: 2 },
    rules: { about: 'the version of the rules', default: 1, min: 1, max: 2 },
    // The bugs P1 to P8 are in market/plants.ts. Those with words as names are in market/trials.ts, and need version 2.
    plant: {
      about: 'a known fault in the rules; one that is named in words implies rules 2',
      default: 'none',
      oneOf: Object.keys(rulesByBug),
    },
  },
  build: ({ steps, failures, rules, plant }) =>
    market(steps, failures, rulesByBug[plant]!, rules === 2 || plant in trialBugs),
});

/** The lease without the details that change no later step of this model. */
function reduceLease(lease: Lease): Lease {
  const challenge = lease.challenge && {
    ...lease.challenge,
    // After the draw, the seed only decides whether an audit has a decoy, and in which segment. Here all audits have
    // one or none has, and there is only one segment.
    seed: '',
    // Null means no audit. The causes of an audit differ only where work earns turns for validators, which is off here.
    cause: lease.challenge.cause && ('rate' as const),
  };
  // The rules ask what the sponsor has done in the review, and never in which order.
  return { ...lease, challenge, review: lease.review.toSorted() };
}

/**
 * Resets the details in which states would otherwise differ, to their values in `first`. The properties of a step are
 * checked before this, so they see what the step has really paid and punished.
 */
function reduceEntries(entries: Entries, first: Entries): Entries {
  const job = jobIn(entries);
  const lease = job.lease && reduceLease(job.lease);
  // The beacon is the auditors' shared source of randomness. Between a commitment and its challenge, a round of it is
  // under way, which needs the beacon's entry and the members' commitments as they are.
  const waitsForBeacon = lease !== null && lease.commitment !== null && lease.challenge === null;
  return Object.fromEntries(
    Object.entries(entries).flatMap(([key, value]): [string, Value][] => {
      // These are simplifications. Reputation and the roster weight the draw of a worker, and every party is rich.
      if (key.startsWith('reputation/')) return [];
      if (key.startsWith('account/') || key === 'supply' || key === rosterKey('worker')) return [[key, first[key]!]];
      // `move` only lets the rules refuse a late call, and the parties here always name the current move.
      if (key === marketJobKey(jobId)) return [[key, { ...job, lease, move: 0 }]];
      if (waitsForBeacon) return [[key, value]];
      if (key === beaconKey) return [[key, first[key]!]];
      if (!key.startsWith('market/member/')) return [[key, value]];
      // A member keeps only what ties it to the job, so a paused or banned one returns.
      const { locked, jobs } = value as Member;
      return [[key, { ...(first[key] as Member), locked, jobs }]];
    }),
  );
}

/** Every call that some party may try in this state, with its words for a report. The rules may still refuse it. */
function callsIn(entries: Entries): { readonly sent: Sent; readonly words: string }[] {
  const job = jobIn(entries);
  const beacon = entryOf(entries, beaconKey)!;
  const revoke = {
    call: { type: 'revoke-consent', consent: grant.manifest.hash },
    words: 'revoke the consent',
    isDishonest: false,
  } as const;
  const hasHiddenRoots = entryOf(entries, marketKey)!.rules === 2;
  const aboutJob = callsAbout(job, segments).map((plain) =>
    hasHiddenRoots ? { ...plain, call: withHiddenRoot(plain.call, job, segments) } : plain,
  );
  const calls = [...aboutJob, ...(job.lease === null ? [revoke] : [])];
  return parties.flatMap((party) => {
    const account = accounts[party];
    // The honest worker sends only honest calls. The others may send any call, but no honest commitment to work.
    const own = calls.filter(({ call, isDishonest }) =>
      party === 'worker' ? !isDishonest : isDishonest || call.type !== 'commit',
    );
    const rounds = owesSecret(beacon, account) ? [beacon.round] : [];
    const secrets = rounds.map((round) =>
      beaconCall(account, entryOf(entries, memberKey(account))!.commitments, round),
    );
    return [
      ...own,
      ...trialCallsOf(job, account, segments),
      ...secrets.map((call) => ({ call, words: 'give its secret' })),
    ].map(({ call, words }) => ({ sent: { party, call }, words: `${party}: ${words}` }));
  });
}

/** The entries after a deadline has passed, with the words for a report. */
type Lapse = { readonly lapsed: Entries; readonly words: string };

function lapsesIn(entries: Entries): Lapse[] {
  const { deadline, expiresAt, lease } = jobIn(entries);
  const beacon = entryOf(entries, beaconKey)!;
  const past = now - 1;
  const withJob = (changes: Partial<MarketJob>): Entries => ({
    ...entries,
    [marketJobKey(jobId)]: { ...jobIn(entries), ...changes },
  });
  const lapses: Lapse[] = [];
  if (deadline >= now && deadline !== expiresAt) {
    lapses.push({ lapsed: withJob({ deadline: past }), words: 'the deadline passes' });
  }
  if (expiresAt >= now && lease === null) {
    lapses.push({ lapsed: withJob({ deadline: past, expiresAt: past }), words: 'the job expires' });
  }
  if (beacon.open !== null) {
    const lapsed = { ...entries, [beaconKey]: { ...beacon, open: { ...beacon.open, deadline: now } } };
    lapses.push({ lapsed, words: 'the round of the beacon ends' });
  }
  return lapses;
}

function describe({ entries }: State): Record<string, string> {
  const { status, deadline, escrow, offer, lease, dispute } = jobIn(entries);
  const seats = lease?.seats.map(({ account, finding }) => `${partyOf(account)} ${finding ?? 'open'}`) ?? [];
  return {
    job: `${status}${deadline < now && !hasEnded(status) ? ', overdue' : ''}, escrow ${Number(escrow)}`,
    worker: partyOf((lease ?? offer)?.worker ?? '') ?? 'none',
    review: [...seats, ...(lease?.review ?? [])].join(', ') || 'none',
    dispute:
      dispute === null
        ? 'none'
        : `${partyOf(dispute.challenger)} against ${partyOf(defenderOf(dispute))}, ${dispute.range.steps} steps, ${disputeTurnOf(dispute)} is due`,
  };
}

const reaches = (status: JobStatus): ModelProperty<State> => ({
  name: `the job is ${status}`,
  kind: 'sometimes',
  holds: ({ entries }) => jobIn(entries).status === status,
});

const propertiesOf = (checkedStepProperties: typeof stepProperties): ModelProperty<State>[] => [
  ...checkedStepProperties.map(([name]) => ({
    name,
    kind: 'always' as const,
    holds: ({ broken }: State) => broken !== name,
  })),
  {
    name: 'the job ends',
    kind: 'eventually',
    holds: ({ entries, broken }) => broken !== null || hasEnded(jobIn(entries).status),
  },
  ...(['settled', 'expired', 'cancelled', 'failed', 'resolved'] as const).map(reaches),
  {
    name: 'an auditor defends a segment',
    kind: 'sometimes',
    holds: ({ entries }) => (jobIn(entries).dispute?.lost ?? 0) > 0,
  },
];

const starts: readonly Partial<MarketParameters>[] = [{ auditRateBps: 0 }, { auditRateBps: 10_000 }];
const trialStarts = [...starts, { auditRateBps: 10_000, plantRateBps: 10_000 }].map(
  (start): Partial<MarketParameters> => ({ rules: 2, plantRateBps: 0, fineBps: 40_000, ...start }),
);

function market(
  steps: number,
  failuresMax: number,
  rules: MarketRules,
  hasTrials: boolean,
): Omit<Model<State, Action>, 'name' | 'about'> {
  const checkedStepProperties = hasTrials ? [...stepProperties, ...trialProperties] : stepProperties;
  const firsts = (hasTrials ? trialStarts : starts).map((start) =>
    firstEntries(
      {
        ...start,
        failuresMax,
        segments,
        samples: 1,
        panel: 2,
        probationLeases: 0,
        stakeBps: 50_000,
        beaconMembers: 2,
      },
      steps,
    ),
  );

  const states = new Map<string, State>();

  function stateOf(entries: Entries, broken: string | null): State {
    // A consent's manifest and the parameters are large, and most steps change neither.
    const changed = Object.keys(entries)
      .filter((key) => entries[key] !== firsts[0]![key])
      .toSorted();
    const text = JSON.stringify([broken, changed.map((key) => [key, entries[key]])]);
    if (!states.has(text)) states.set(text, { number: states.size, entries, broken });
    return states.get(text)!;
  }

  function actionsFrom(before: Entries, start: Entries, sent: Sent | undefined, words: string): Action[] {
    const stepped = afterBlock(start, sent === undefined ? [] : [sent], rules);
    if (stepped === undefined) return [];
    const step = { ...stepped, before, segments, call: sent?.call, sender: sent && accounts[sent.party] };
    const broken = checkedStepProperties.find(([, holds]) => !holds(step))?.[0] ?? null;
    return [{ words, after: stateOf(reduceEntries(stepped.entries, firsts[0]!), broken) }];
  }

  const actionsIn = ({ entries, broken }: State): Action[] =>
    broken !== null || hasEnded(jobIn(entries).status)
      ? []
      : [
          ...callsIn(entries).flatMap(({ sent, words }) => actionsFrom(entries, entries, sent, words)),
          ...lapsesIn(entries).flatMap(({ lapsed, words }) => actionsFrom(entries, lapsed, undefined, words)),
        ];

  return {
    // This turns off the checker's test for states that were changed in place. Only the cache `actions` is written in
    // place, and the test would walk through that cache into all later states. It could also find nothing, because it
    // compares fingerprints, which hold only `number`.
    immutable: true,
    init: () => firsts.map((entries) => stateOf(entries, null)),
    actions: (state) => (state.actions ??= actionsIn(state)),
    fingerprint: ({ number }, words) => words.word(number),
    next: (_, { after }) => after,
    properties: propertiesOf(checkedStepProperties),
    actionText: ({ words }) => words,
    describe,
  };
}
