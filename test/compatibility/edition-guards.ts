/** What holds each behaviour of an edition in place: pinned traces, or a test where the behaviour marks no trace. */

/** Scenarios in the folder `editions`. The trace of each must change when the behaviour is turned off. */
interface Pins {
  readonly pins: readonly string[];
}

/** A test, by its path below `test` and a part of its title. */
interface NamedTest {
  readonly file: string;
  readonly title: string;
}

const pinnedBy = (...names: readonly string[]): Pins => ({ pins: names.map((name) => `${name}.yaml`) });

/** By the names of behaviours. */
export const guards: Readonly<Record<string, Pins | NamedTest>> = {
  numberedFrameKeys: pinnedBy('numbered-keys'),
  thirdTraceFormat: pinnedBy('numbered-keys'),

  chaosAltersNoDatagram: pinnedBy('drawn-faults'),
  chaosReachesOtherRoles: pinnedBy('drawn-faults'),
  chaosAwaitsAnyOccurrence: pinnedBy('drawn-faults'),
  awaitedFaultsLastAsWritten: pinnedBy('drawn-faults'),
  chaosKeepsStrength: pinnedBy('drawn-faults'),
  blockedDialsGoOn: pinnedBy('blocked-dial'),

  killsInsideFileCalls: pinnedBy('file-calls'),
  blockingTakesTime: pinnedBy('file-calls'),
  unusedDiskIsReported: pinnedBy('early-restart'),
  defaultSitePolicy: pinnedBy('default-policy'),

  transactionsInterleave: pinnedBy('transactions'),
  callersKeepCookies: pinnedBy('cookies'),
  timeoutsFollowLines: pinnedBy('slow-line', 'slow-tunnel'),
  routesKeepEdition: {
    file: 'scenario/lines/timeouts.test.ts',
    title: "an invited site's tunnel has the defaults of its network",
  },
  huntsLearnFromBaseline: { file: 'scenario/edition-commands.long.test.ts', title: 'learns from a run without faults' },
  slowServicesGetLowLatency: { file: 'run/service-baseline.test.ts', title: 'a slow service gets a low latency' },
  shrunkFilesKeepDerivedKeys: { file: 'analysis/shrink/tell.test.ts', title: 'keeps what sites would replace' },
  siteDefaults: pinnedBy('swarm-of-sites', 'fedbuff-of-sites', 'gossip-of-sites'),
  sitesPoolResults: pinnedBy('rounds-of-sites'),
  failedTrainingsDoNotPass: {
    file: 'protocols/learning/result/contract.test.ts',
    title: 'does not pass if every training fails',
  },
  ownersFollowPolicy: pinnedBy('approved-training'),
  submissionsKeepEdition: pinnedBy('approved-training'),
  requestersStateResults: pinnedBy('posted-job'),
  ownersCountPersons: pinnedBy('data-lease'),
  peersStateResults: pinnedBy('peers-result'),
  tunnelQueuesAreShort: pinnedBy('slow-tunnel'),
  tunnelsWaitForLines: pinnedBy('slow-tunnel'),

  rateFollowsNoise: pinnedBy('private-sites'),
  privateModelsAreScored: pinnedBy('private-sites'),
  providersMatchOne: pinnedBy('matched-job'),
  tableDefaults: pinnedBy('sixth-edition'),
  sitesCompare: pinnedBy('sixth-edition'),
  trainingsStateAllFigures: pinnedBy('sixth-edition'),
  mixesRenewKeys: pinnedBy('renewed-mix-key'),
  manyWorkersShareByShuffle: pinnedBy('many-workers'),
  restingWorkersAreSilent: pinnedBy('resting-workers'),
  drawnBasesAreSaved: { file: 'compute/frozen-bases.long.test.ts', title: 'saves its drawn tensors from edition 7 on' },
  // The trace of a Flower project depends on the Python that runs it.
  stalledProjectsEnd: { file: 'scenario/projects.test.ts', title: 'ends at a certain stall' },
  projectHuntsVary: { file: 'actors/flower/baseline.test.ts', title: 'edition 5 keeps its hunt' },
  riskedViolationsCrash: { file: 'testing/dropped-violations.test.ts', title: 'is a crash from edition 6 on' },
  chartObservationsAreChecked: { file: 'authoring/actors/chart/chart.test.ts', title: 'is a crash from edition 6 on' },
  batchesFollowTags: {
    file: 'actors/learning/own-roles/batches.test.ts',
    title: 'take different batches from edition 7 on',
  },
  lawsFailRuns: { file: 'protocols/learning/own-roles/laws/editions.test.ts', title: 'fails a run from edition 7 on' },
  largeRunFilesAreCompressed: { file: 'run/folder/compress.test.ts', title: 'are compressed from edition 6 on' },

  attackersPlayParts: { file: 'scenario/attack-ladder.test.ts', title: 'among the first seeds of edition 7' },
  studiesVaryTrainings: { file: 'analysis/study/seeding.test.ts', title: 'is that of the run from edition 7 on' },
  dataSetsApplyConsent: {
    file: 'ml/data/persons/data-sets.test.ts',
    title: 'never reach the model from edition 7 on',
  },
  penaltyFollowsNoise: pinnedBy('adaptive-penalty'),
  sitesTrackLowestLoss: pinnedBy('adaptive-penalty'),
};

/** The behaviours that a scenario of the folder pins. */
export function listPinnedBy(scenario: string): string[] {
  return Object.entries(guards).flatMap(([name, guard]) =>
    'pins' in guard && guard.pins.includes(scenario) ? [name] : [],
  );
}
