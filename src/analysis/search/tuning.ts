/**
 * The constants of the guided search, as tuned on the bugs in test/canaries/published and test/canaries/small.
 *
 * A list holds alternatives: each use draws one item, so an item that appears twice is twice as likely. Most durations
 * are multiples of the *time-out*, which is the usual delay of the protocol's timers (statistics.ts).
 */
import type { families } from './families.ts';

/** How the archive chooses among the situations of one family. */
interface FamilyTuning {
  /** The family's weight when a point to branch from is chosen. */
  readonly weight: number;
  /** The exponent of the number of runs that reached a situation. Below 1, common situations are chosen more often. */
  readonly runsExponent: number;
  /** The chance that the chosen situation is replaced by one of its follow-ups. */
  readonly followUpChance: number;
}

/** The tuning of each family. families.ts says what its situations are. */
export const familyTuning: Readonly<Record<keyof typeof families, FamilyTuning>> = {
  step: { weight: 1, runsExponent: 0.5, followUpChance: 0 },
  history: { weight: 1, runsExponent: 1, followUpChance: 0 },
  column: { weight: 1, runsExponent: 1, followUpChance: 0 },
  difference: { weight: 3, runsExponent: 1, followUpChance: 0 },
  fact: { weight: 3, runsExponent: 1, followUpChance: 0.3 },
  hazard: { weight: 5, runsExponent: 0.7, followUpChance: 0.8 },
  followUp: { weight: 0, runsExponent: 0.8, followUpChance: 0.5 },
};

/** Where a branch begins, which faults it gets, and whether it runs to the scenario's end. */
export const tuning = {
  /**
   * A situation is mostly skipped once it was chosen more than `timesChosenFree + timesChosenShare × all runs` times.
   */
  timesChosenFree: 10,
  timesChosenShare: 0.04,
  /** The chance that a branch begins at a recent point of its situation, and not at the earliest. */
  recentChance: 0.75,
  /** How much later than the earliest point a recent point may be, as a share of `chaos.until`. */
  laterShare: 0.35,
  /** The chance that a branch begins at the scenario's start. */
  fromStartChance: 0.03,
  /** The chance that a branch begins up to one time-out before its point. */
  stepBackChance: 0.2,
  /** The chance that a branch draws new latencies and other random values from its point on. */
  reseedChance: 0.5,

  /** How a branch chooses its faults: by random-mutator.ts, targeted-mutator.ts or isolation.ts. */
  mutatorKinds: ['random', 'random', 'targeted', 'targeted', 'isolate'],
  /** How a branch that begins at a hazard chooses its faults. */
  mutatorKindsAtHazard: ['random', 'targeted', 'targeted', 'targeted', 'isolate', 'isolate'],
  /** A step is rare if at most this share of all steps are like it. */
  rareShare: 0.01,
  /** The longest duration of a fault, in time-outs. It lasts at least a third of that. */
  faultTimeouts: [0.05, 0.5, 1.5, 3, 3, 5],
  /** A branch without active faults ends after this many steps in a row that are not rare. */
  commonStepsMax: 40,

  /** The share of the branches' events that is spent on running some branches to the scenario's end. */
  tailShare: 0.1,
  /** Replaces `tailShare` while `StrategyScheduler.prefersWholeRuns` holds. */
  wholeTailShare: 0.75,
  /** A branch may run to the end if it reached a new situation, or made no progress for this many time-outs. */
  stuckTimeouts: 4,
  /** Of the other branches, one in this many may run to the end. */
  unstuckEvery: 8,
} as const;

/** How the strategies share the work of a search (strategies.ts). */
export const schedulerTuning = {
  /**
   * Whole runs find shallow bugs soonest, and branches need many situations to choose from. So the weights move from
   * `early` to `late`. `whole` applies while `StrategyScheduler.prefersWholeRuns` holds.
   */
  weights: {
    seeds: { early: 4, late: 2, whole: 4 },
    'dense seeds': { early: 28, late: 7, whole: 36 },
    sweeps: { early: 44, late: 15, whole: 40 },
    branches: { early: 24, late: 76, whole: 20 },
  },
  /** The late weights apply after this many events at the latest. */
  earlyEvents: 400_000,
  /** The weights also move from `early` to `late` as the number of situations grows through this range. */
  earlySituations: { min: 1_000, max: 3_500 },
  /** The largest factor by which recent new situations raise or lower a strategy's weight. */
  energyMax: 1.5,
  /** The share of all work so far that counts as recent. */
  recentShare: 0.25,
  /**
   * This prior is added to a strategy's actual and expected new situations, so that a few situations decide nothing.
   */
  priorSituations: 10,
  /** The fixed cost of a run, in events. */
  eventsPerRun: 30,
} as const;

/** The `chaos.strikes` and `chaos.lasting` of a dense seed, unless the scenario states them. */
export const denseTuning = {
  strikes: ['12..24', '20..40', '20..40', '40..80'],
  lasting: ['100ms..3s', '100ms..3s', '10ms..600ms'],
} as const;

/** Runs that add faults at steps and messages until `chaos.until` (sweep.ts). */
export const sweepTuning = {
  /** The chance that a sweep begins at a rare situation, and not at the start. */
  fromPointChance: 0.3,
  /** The number of node faults in a sweep from the start. */
  strikes: [4, 12, 24, 40],
  /** The number of link faults in such a sweep. */
  linkFaults: [2, 12, 24, 36],
  /** The number of single datagrams that a sweep also delays, loses or duplicates. */
  noiseFaults: [0, 0, 24, 64],
  /** A sweep's kinds of node faults: all, only crashes, a crash and any two kinds, or a crash and disk faults. */
  kinds: ['usual', 'crashes', 'few', 'disks'],
  /** The chance that a sweep has no crashes. */
  crashlessChance: 0.1,
  /** The chance that a node fault hits the node that has just taken a step. */
  actorChance: 0.75,
  /** The chance that a rare step ends an active fault. */
  healRates: [0, 0, 0.03],
  /** The factor for the durations of a sweep's faults. */
  timeScales: [0.3, 1, 1, 1, 3, 3],
  /** The share of the kinds of steps and messages that a sweep prefers as targets. */
  preferredShares: [0.25, 0.5, 1],
  /** The weight of the other kinds. A preferred kind has the weight 1. */
  otherWeight: 0.03,
  /** The highest chance of a fault at one step or message. */
  chanceMax: 0.6,
} as const;

/** Branches with many faults (random-mutator.ts). */
export const randomTuning = {
  /** The longest time for which the mutator adds faults, in time-outs. */
  timeoutsMax: 4,
  /** The chance that a branch has no crashes. A crash can erase the state that a bug needs. */
  crashlessChance: 0.35,
  /** The chance of a node fault at a rare step. */
  nodeRates: [0, 0.03, 0.08, 0.2],
  /** The chance of a link fault at a rare message. */
  linkRates: [0, 0.1, 0.25, 0.5],
  /** The chance that a rare step ends an active fault. */
  healRates: [0, 0.03, 0.15],
  /** The chances of a node fault and of a link fault at the first step of the branch. */
  firstNodeRate: 0.6,
  firstLinkRate: 0.35,
  /** Every message counts as at least this rare. Even a lost heartbeat matters, because it can begin an election. */
  linkRarityMin: 0.3,
  /** The chance that a recent fault is repeated when its kind of step or message recurs. */
  repeatRates: [0, 0, 0.7],
  /** The chance that a branch adds noise, which means faults of single datagrams, in place of faults of links. */
  noiseChance: 0.25,
  /** The share of datagrams that get such a fault. */
  noiseShare: 0.3,
  /**
   * For each fault that is active when the branch begins: the chance that it ends, or else that its end is drawn again.
   */
  activeFaults: [
    { endChance: 0, redrawChance: 0 },
    { endChance: 0.3, redrawChance: 0.5 },
    { endChance: 0, redrawChance: 1 },
    { endChance: 0.5, redrawChance: 1 },
    { endChance: 1, redrawChance: 0 },
  ],
  /**
   * Which frames a link fault covers, besides the frame that is being sent:
   *
   * - `pair`: frames of the same kind between the same two nodes.
   * - `sender`, `receiver`: frames of the same kind from the same sender, or to the same receiver.
   * - `each`: as `pair`, and each later frame of the step gets a fault of its own.
   * - `most`: frames of the same kind to all nodes of the receiver's role but one.
   * - `all kinds`: all frames from the sender to the receiver.
   */
  scopes: ['pair', 'pair', 'sender', 'each', 'each', 'receiver', 'most', 'all kinds', 'all kinds'],
  /** The chance that a link fault delays datagrams. */
  delayChances: [0.1, 0.6, 0.6, 1],
  /** The chance that a delay is as long as `chaos` allows. */
  longDelayChance: 0.2,
  /** The chance that a link fault which does not delay datagrams duplicates them. Otherwise it loses them. */
  duplicateChances: [0, 0.05, 0.1, 0.6],
  /** The chance that the sender crashes after the step whose frame got a link fault. */
  senderCrashChance: 0.12,
  /** The chance that a node fault hits the node that has just taken a step. */
  actorChance: 0.5,
  /** The chance that a crashed node restarts as soon as `chaos` allows. */
  quickRestartChances: [0.1, 0.4, 0.9],
} as const;

/** Branches with few faults, which aim at one step and its messages (targeted-mutator.ts). */
export const targetedTuning = {
  /** When the messages arrive. A branch draws one of these lists, and then one item of the list for each receiver. */
  deliveries: [
    ['late'],
    ['never'],
    ['late', 'never'],
    ['late', 'never'],
    ['prompt', 'never'],
    ['prompt', 'late', 'never'],
  ],
  /**
   * Whether the delivery applies to this step's messages, to later messages of the same kind, or to the whole link. It
   * is drawn like `deliveries`.
   */
  scopes: [['step'], ['step'], ['step'], ['kind'], ['link'], ['step', 'link']],
  /** The longest delay of a late message, in time-outs. */
  lateTimeouts: [0.5, 1, 2.5],
  /** Which further steps get faults: none, the steps that the messages cause, or similar steps of other nodes. */
  spreads: ['none', 'chain', 'chain', 'alike', 'alike'],
  /** The most steps that get faults. */
  targetsMax: 4,
  /** The chance that the node of such a step crashes. */
  crashChances: [0, 0, 0.6, 1],
  /** The chance that a crashed node restarts as soon as `chaos` allows. */
  quickRestartChance: 0.75,
  /** The chance that the node crashes during the save of the first step, whose messages then get no faults. */
  interruptChance: 0.3,
  /** The chance that a receiver crashes in place of the sender. */
  receiverChance: 0.15,
  /** The chance that the sender and that receiver are then cut off from their peers. */
  isolateChance: 0.5,
  /**
   * The chance that a branch repeats the plan of one of the last `repeatedMutationsMax` targeted faults on its path.
   */
  repeatChance: 0.35,
  repeatedMutationsMax: 6,
  /** The chance that an active fault ends when the branch begins. */
  endChances: [0, 0.5, 1, 1],
  /** The chance that datagrams which an ended fault still delays arrive within a time-out. */
  releaseChances: [0, 0, 0.5],
} as const;

/** Ending the faults of a branch and cutting off nodes, so that hidden damage shows (isolation.ts). */
export const isolationTuning = {
  /** The chance that a branch isolates nodes after its mutator has finished. */
  chance: 0.33,
  /** The chance that a branch isolates nodes as soon as it meets a rare hazard. */
  chanceAtHazard: 0.5,
  /** A hazard is rare if at most this share of all runs meet it. */
  rareHazardShare: 0.1,
  /** The chance that an active fault ends. */
  endChance: 0.9,
  /** The chance that nodes are cut off. */
  cutChance: 0.8,
  /** The chance that the nodes to cut off are the nodes that hold the data of a hazard. */
  holderChance: 0.8,
  /** The chance that half of a role is cut off in place of a single node. */
  halfChance: 0.2,
  /** The chance that the other nodes of the role restart in turn meanwhile. */
  restartChance: 0.15,
  /** The branch may end once properties have had this many further observations. */
  observations: 6,
} as const;

/** Restarting a node just before a delayed message reaches it (receiver-restarts.ts). */
export const receiverRestartTuning = {
  /** The chance that the receiver of a delayed message restarts. */
  chances: [0, 0.3, 1],
  /** The longest time from that restart to the arrival, in time-outs. */
  startUpTimeoutsMax: 0.2,
} as const;

/** A second fault while a node recovers from a crash (recovery-faults.ts). */
export const recoveryTuning = {
  /** The chance that a restarted node gets a second fault. */
  chances: [0, 0, 0, 0.3, 1],
  /** The chance that this fault is a full disk, from the restart on. */
  fullDiskChance: 0.3,
  /** Otherwise, how many of the node's steps may save before the fault. */
  skippedSaves: [0, 0, 1, 1, 2, 3],
  /** The chance that it then is a stalled or slow disk, and not a second crash. */
  diskChance: 0.7,
  /** The chance that such a disk is slow, and does not stall. */
  slowDiskChance: 0.2,
} as const;
