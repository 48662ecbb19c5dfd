/**
 * How a role takes part in Raft: two regions of its chart, with their delays and guards.
 *
 * `seat` is the member's Raft state (Figure 4): protocols/raft decides, and the chart follows. `disk` retries failed
 * saves. The role names these actions in its `setup`: restoreSeat (with what the disk kept), hearCommittee (a message
 * of another member), standForElection, askWhereAllStand, beatAsLeader, noteFailedSave and tryToSaveAgain; and the
 * delay saveAgain. It takes acknowledged saves at the root of its chart.
 */
import { stampOf } from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs } from '../../authoring/actors/delays.ts';
import { uniform } from '../../kernel/draws.ts';
import type { RaftOptions, RaftState } from '../../protocols/raft/member.ts';
import { ownsKey } from '../../protocols/raft/storage.ts';

/** Messages that may restart the election timer. */
const messagesThatRestart = ['PreVoteAnswered', 'VoteRequested', 'EntriesAppended', 'CheckpointSent'] as const;
const otherMessages = [
  'PreVoteRequested',
  'VoteAnswered',
  'EntriesAnswered',
  'EntriesStored',
  'StandingRequested',
  'StandingTold',
] as const;

const onMessages = {
  ...Object.fromEntries(
    messagesThatRestart.map((kind) => [
      kind,
      [{ guard: 'restartsElectionWait', target: '.waiting', actions: 'hearCommittee' }, { actions: 'hearCommittee' }],
    ]),
  ),
  ...Object.fromEntries(otherMessages.map((kind) => [kind, { actions: 'hearCommittee' }])),
};

const toReturning = { guard: 'isReturning', target: 'returning' } as const;
const toFollower = { guard: 'isFollower', target: 'follower' } as const;
const toAsking = { guard: 'isAsking', target: 'asking' } as const;
const toCandidate = { guard: 'isCandidate', target: 'candidate' } as const;
const toLeader = { guard: 'leadsNow', target: 'leader' } as const;
/** Starts or repeats the pre-vote. */
const toElection = { target: 'waiting', actions: 'standForElection' } as const;
/** The election time-out limits a follower's wait for its leader, and the wait for pre-votes. */
const askInTime = { electionWait: toElection } as const;

export const seatRegion = {
  initial: 'restoring',
  on: onMessages,
  states: {
    restoring: { on: { restored: { target: 'waiting', actions: 'restoreSeat' } } },
    /**
     * A transient state that re-enters the state for the current `standing`, restarting its timers. Only a candidate
     * becomes leader.
     */
    waiting: { always: [toReturning, toFollower, toAsking, toCandidate] },
    returning: {
      entry: 'askWhereAllStand',
      always: toFollower,
      after: { askAgain: { target: 'returning', reenter: true } },
    },
    // Transitions not listed below go through `waiting`, on a time-out or a message that restarts the election timer.
    follower: { after: askInTime },
    asking: { always: toFollower, after: askInTime },
    candidate: { always: [toFollower, toLeader], after: { candidacy: toElection } },
    leader: {
      always: { guard: 'leadsNoMore', target: 'waiting' },
      after: { committeeBeat: { target: 'leader', reenter: true, actions: 'beatAsLeader' } },
    },
  },
} as const;

export const diskRegion = {
  initial: 'sound',
  states: {
    sound: { on: { saveFailed: { guard: 'isCommitteeSave', target: 'failing', actions: 'noteFailedSave' } } },
    failing: {
      on: { saveFailed: { guard: 'isCommitteeSave', actions: 'noteFailedSave' } },
      after: { saveAgain: { target: 'sound', actions: 'tryToSaveAgain' } },
    },
  },
} as const;

type Step<Context> = { readonly context: Context; readonly event: unknown };

/**
 * Guards of the regions that depend only on a member's state; `stands` makes isReturning, isFollower, isAsking and
 * isCandidate.
 */
export function seatGuards<Context>(memberOf: (context: Context) => RaftState) {
  const stands =
    (standing: RaftState['standing']) =>
    ({ context }: Step<Context>): boolean =>
      memberOf(context).standing === standing;
  return {
    stands,
    leadsNow: stands('leader'),
    leadsNoMore: ({ context }: Step<Context>): boolean => memberOf(context).standing !== 'leader',
    isCommitteeSave: ({ event }: Step<Context>): boolean => {
      const { type, key } = event as { readonly type: string; readonly key?: string };
      return (type === 'saved' || type === 'saveFailed') && ownsKey(key!);
    },
  };
}

/** The regions' buggify points, for their role. */
export const seatPoints = {
  'election early': 'a follower or candidate waits an eighth of the time before it asks who would vote for it',
  'standing asked early': 'a member that lost its memory asks again after an eighth of the time',
} as const;

/** Rounds of recovery requests per election time-out. */
const questionsPerElectionTimeout = 2;

/** Delays of the regions, except saveAgain. */
export function seatDelays<Context>(optionsOf: (context: Context) => RaftOptions) {
  return {
    // Figure 2 and §5.2: drawn again each time, so that members rarely campaign simultaneously.
    electionWait: ({ context, event }: Step<Context>) => {
      const { dice } = stampOf(event);
      return perhapsSooner(
        (optionsOf(context).electionTimeout / 1_000) * (1 + uniform(dice, 'election')),
        dice,
        'election early',
      );
    },
    // Votes arrive within one round trip, or the vote was split. A member that voted waits longer, so that few campaign
    // next time.
    candidacy: ({ context, event }: Step<Context>) =>
      (optionsOf(context).electionTimeout / 1_000) * (0.25 + uniform(stampOf(event).dice, 'candidacy')),
    committeeBeat: ({ context }: Step<Context>) => periodMs(optionsOf(context).heartbeatEvery),
    askAgain: ({ context, event }: Step<Context>) =>
      perhapsSooner(
        periodMs(optionsOf(context).electionTimeout, questionsPerElectionTimeout),
        stampOf(event).dice,
        'standing asked early',
      ),
  };
}
