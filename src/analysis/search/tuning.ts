/**
 * The constants of the search, as chosen on the bugs in canaries/published and canaries/small. Of a list, each use
 * draws one item. Spans count in the protocol's time-outs.
 */
export const tuning = {
  // Where a run begins.

  /**
   * In the order of `families`. `turns`: how often the family supplies the point. `runsPower`: below 1, a situation
   * that many runs pass is still chosen now and then. `sequelChance`: that a sequel takes the place of the chosen
   * situation.
   */
  families: [
    { turns: 1, runsPower: 0.5, sequelChance: 0 },
    { turns: 1, runsPower: 1, sequelChance: 0 },
    { turns: 1, runsPower: 1, sequelChance: 0 },
    { turns: 3, runsPower: 1, sequelChance: 0 },
    { turns: 3, runsPower: 1, sequelChance: 0.3 },
    { turns: 5, runsPower: 0.7, sequelChance: 0.8 },
    { turns: 0, runsPower: 0.8, sequelChance: 0.5 },
  ],
  /** A situation is seldom chosen once it has had so many tries, and this share of all runs. */
  triesFree: 10,
  triesShare: 0.04,
  /** Of a recent point of the situation, and not its earliest. */
  recentChance: 0.75,
  /** How much later than the earliest point a recent one may be, as a share of the time of faults. */
  laterShare: 0.35,
  fromStartChance: 0.03,
  stepBackChance: 0.2,
  reseedChance: 0.5,

  // What it does.

  styles: ['storm', 'storm', 'ambush', 'ambush', 'settle'],
  stylesAtHazard: ['storm', 'ambush', 'ambush', 'ambush', 'settle', 'settle'],
  /** A step is rare if at most this share of all steps are like it. */
  rareShare: 0.01,
  /** A fault lasts between a third of this span and all of it. */
  spans: [0.05, 0.5, 1.5, 3, 3, 5],
  /** A run without faults in force ends after so many common steps. */
  calmStepsMax: 40,

  // Which branches go on to the end.

  /** The share of the events of branches that this takes; and the same while the mix prefers whole runs. */
  tailShare: 0.1,
  wholeTailShare: 0.75,
  /** A branch may go on if it has met a new situation, or made no progress for so long. Of the others, one in so many. */
  stuckTimeouts: 4,
  unstuckEvery: 8,
} as const;

export const mixTuning = {
  /**
   * Whole runs find shallow bugs soonest, and branches need many situations to choose from. So the weights move from
   * `early` to `late` during `earlyEvents`, and as the situations grow through `earlySituations`. See
   * `StrategyMix.prefersWholeRuns` for `whole`.
   */
  weights: {
    seeds: { early: 4, late: 2, whole: 4 },
    'dense seeds': { early: 28, late: 7, whole: 36 },
    sweeps: { early: 44, late: 15, whole: 40 },
    branches: { early: 24, late: 76, whole: 20 },
  },
  earlyEvents: 400_000,
  earlySituations: { min: 1_000, max: 3_500 },
  /** New situations multiply or divide a weight by at most this. */
  meritMax: 1.5,
  /** About this share of all work so far counts as recent. */
  recentShare: 0.25,
  /** Added to what a strategy has met and to what it should have, so that a few situations decide nothing. */
  priorSituations: 10,
  /** What a run costs beside its events. */
  eventsPerRun: 30,
} as const;

export const denseTuning = {
  /** What takes the place of `chaos.strikes` and `chaos.lasting`, where the file does not write them. */
  strikes: ['12..24', '20..40', '20..40', '40..80'],
  lasting: ['100ms..3s', '100ms..3s', '10ms..600ms'],
} as const;

export const sweepTuning = {
  /** That a sweep begins at a rare situation, and not at the start. */
  fromPointChance: 0.3,
  /** The faults of a sweep from the start. */
  strikes: [4, 12, 24, 40],
  linkFaults: [2, 12, 24, 36],
  /** Single datagrams that it hinders beside those. */
  noiseFaults: [0, 0, 24, 64],
  /** Its kinds: as in a storm; crashes alone; a crash and any two others; or a crash and faults of disks. */
  kinds: ['usual', 'crashes', 'few', 'disks'],
  crashlessChance: 0.1,
  actorChance: 0.75,
  healRates: [0, 0, 0.03],
  /** Multiply the length of its faults. */
  timeScales: [0.3, 1, 1, 1, 3, 3],
  /** The share of occasions that it prefers, and the weight of the others. */
  preferredShares: [0.25, 0.5, 1],
  otherWeight: 0.03,
  /** The highest chance of a move at one occasion. */
  chanceMax: 0.6,
} as const;

export const stormTuning = {
  timeoutsMax: 4,
  /** Crashes can wipe out what a bug of messages needs. */
  crashlessChance: 0.35,
  /** The chances of a move at a rare step or message. */
  nodeRates: [0, 0.03, 0.08, 0.2],
  linkRates: [0, 0.1, 0.25, 0.5],
  healRates: [0, 0.03, 0.15],
  /** The same at the step for whose sake the point was chosen. */
  firstNodeRate: 0.6,
  firstLinkRate: 0.35,
  /** Even a heartbeat counts as this rare, because its loss begins an election. */
  linkRarityMin: 0.3,
  /** The chance that a recent move is made again when its occasion recurs. */
  repeatRates: [0, 0, 0.7],
  /** The chance that a run hinders single datagrams in place of links, and which share of them. */
  noiseChance: 0.25,
  noiseShare: 0.3,
  /** For each fault in force at the point: the chance that it ends now, and else that its end is drawn again. */
  ends: [
    [0, 0],
    [0.3, 0.5],
    [0, 1],
    [0.5, 1],
    [1, 0],
  ],
  /**
   * What a link fault covers beside its frame. With `each`, every later frame of the step gets a fault of its own. With
   * `most`, its kind reaches only one node.
   */
  scopes: ['pair', 'pair', 'sender', 'each', 'each', 'receiver', 'most', 'all kinds', 'all kinds'],
  /** Of a delay in place of a loss, and of the longest delay. */
  delayChances: [0.1, 0.6, 0.6, 1],
  longDelayChance: 0.2,
  /** Of a duplicate in place of a loss. */
  duplicateChances: [0, 0.05, 0.1, 0.6],
  /** That the sender of a hindered frame crashes after its step. */
  fatalChance: 0.12,
  /** That a strike aims at the node that has just acted. */
  actorChance: 0.5,
  quickRestartChances: [0.1, 0.4, 0.9],
} as const;

export const ambushTuning = {
  /** What may happen to the messages for each receiver. */
  fates: [['late'], ['never'], ['late', 'never'], ['late', 'never'], ['prompt', 'never'], ['prompt', 'late', 'never']],
  /** Whether that holds for the step alone, or for a while for its kinds of messages, or for the whole link. */
  covers: [['step'], ['step'], ['step'], ['kind'], ['link'], ['step', 'link']],
  lateTimeouts: [0.5, 1, 2.5],
  /** Which further steps are attacked: those that its messages cause, or like steps of other nodes. */
  pursuits: ['none', 'chain', 'chain', 'alike', 'alike'],
  attacksMax: 4,
  crashChances: [0, 0, 0.6, 1],
  quickRestartChance: 0.75,
  interruptChance: 0.3,
  /** That a receiver crashes in place of the sender, and that the two then hear no third peer for a while. */
  receiverChance: 0.15,
  secludeChance: 0.5,
  /** Of repeating the ambush of one of the path's latest moves. */
  repeatChance: 0.35,
  repeatedMovesMax: 6,
  /** For each fault in force at the point, and for each that only delays what it has caught. */
  endChances: [0, 0.5, 1, 1],
  releaseChances: [0, 0, 0.5],
} as const;

export const settlingTuning = {
  /** That a storm or an ambush settles at its end, and that it does so at once at a rare hazard. */
  chance: 0.33,
  chanceAtHazard: 0.5,
  /** A hazard is rare if at most this share of all runs meet it. */
  rareHazardShare: 0.1,
  /** For each fault in force. */
  endChance: 0.9,
  /** That nodes are cut off; that these are the keepers of a hazard; and otherwise, that they are half of a role. */
  cutChance: 0.8,
  keeperChance: 0.8,
  halfChance: 0.2,
  /** That the other nodes restart in turn meanwhile. */
  restartChance: 0.15,
  /** Settling ends when properties have had so many observations. */
  observations: 6,
} as const;

export const arrivalTuning = {
  /** That the receiver of a delayed message restarts, and how long before the arrival it is up again. */
  chances: [0, 0.3, 1],
  startUpTimeoutsMax: 0.2,
} as const;

export const restartTuning = {
  /** That a node which restarts is struck again, and how many of its steps that save come before that. */
  chances: [0, 0, 0, 0.3, 1],
  sparedSaves: [0, 0, 1, 1, 2, 3],
  /** That it finds its disk full instead. */
  fullDiskChance: 0.3,
  /** That its disk is delayed, in place of a second crash; and that it is then slow, and does not stall. */
  diskChance: 0.7,
  slowDiskChance: 0.2,
} as const;
