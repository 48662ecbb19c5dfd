/**
 * Editions: a scenario's `edition` selects its defaults and how its run follows from its seed.
 *
 * A released edition never changes, so that a seed that has found a bug goes on finding it. A change that would alter
 * existing runs is therefore a *behaviour* of an edition that is not released yet: it gets a row in a table, and its
 * code asks `isEnabled`. The framework's table is below. A system has its own in `protocols/SYSTEM/editions.ts`.
 * docs/reference/editions.md is generated from all of them.
 */

/** All editions, the oldest first. */
export const editions = [1, 2, 3, 4, 5, 6, 7] as const;

/** A value of the scenario key `edition`. Resolved scenarios and stored files keep it under its first name, `draws`. */
export type Edition = (typeof editions)[number];

/** The edition of a scenario that names none. */
export const firstEdition = 1 satisfies Edition;

/** The edition that `orrery init` writes. */
export const newestEdition = 7 satisfies Edition;

/** Something that changed with an edition. */
export interface EditionBehaviour {
  /** The first edition that has it. */
  readonly since: Edition;
  /** What happens from then on, in whole sentences of Markdown. Links start from docs/reference. */
  readonly about: string;
}

/** A table of behaviours, with the function that reads it. */
export interface BehaviourTable<Name extends string> {
  readonly behaviours: Readonly<Record<Name, EditionBehaviour>>;
  /** Whether an edition has a behaviour. Undefined stands for the first edition. */
  readonly isEnabled: (name: Name, edition: number | undefined) => boolean;
}

/** Declares the behaviours of the framework or of one system. A file exports both parts of the result. */
export function defineBehaviours<Name extends string>(
  behaviours: Readonly<Record<Name, EditionBehaviour>>,
): BehaviourTable<Name> {
  return { behaviours, isEnabled: () => true };
}

/** The behaviours of the framework. */
export const { behaviours, isEnabled } = defineBehaviours({
  numberedFrameKeys: {
    since: 2,
    about: 'The random draws about a message follow from numbers instead of a text, which makes runs faster.',
  },
  thirdTraceFormat: {
    since: 2,
    about: 'Traces have [format 3](topics/run-files.md#trace-files) instead of format 2.',
  },
  chaosAltersNoDatagram: {
    since: 3,
    about: 'A `link` fault that chaos draws corrupts no datagram.',
  },
  chaosReachesOtherRoles: {
    since: 3,
    about: 'The links, gates and partitions that chaos draws also reach roles that `atOnce` does not name.',
  },
  chaosAwaitsAnyOccurrence: {
    since: 3,
    about:
      'A fault of `chaos.at` may begin at any occurrence of its observation. ' +
      'Earlier editions take the first match in one of the first ten rounds.',
  },
  awaitedFaultsLastAsWritten: {
    since: 3,
    about: 'A fault of `chaos.at` lasts as `chaos.lasting` says. Earlier editions end it within 1 s.',
  },
  chaosKeepsStrength: {
    since: 3,
    about: 'No drawn fault exceeds `chaos.strength`. Earlier editions may round a fraction up.',
  },
  blockedDialsGoOn: {
    since: 3,
    about:
      'A dial that meets a pause, partition or power failure goes on when the fault ends. ' +
      'In earlier editions it waits for `network.dialTimeout`, so a short pause can delay messages by 5 s.',
  },
  killsInsideFileCalls: {
    since: 4,
    about: "Chaos also draws [kills inside a program's file calls](programs.md#kills-inside-file-calls).",
  },
  blockingTakesTime: {
    since: 4,
    about: "A program's synchronous file calls and busy waits take virtual time.",
  },
  unusedDiskIsReported: {
    since: 4,
    about: 'A node learns that its disk was never written, so a member of Raft that restarts that early votes at once.',
  },
  defaultSitePolicy: {
    since: 4,
    about: 'A simulated site without a policy file follows the [default policy](../learning/site-policy.md).',
  },
  transactionsInterleave: {
    since: 5,
    about:
      "PostgreSQL's [transactions interleave](programs.md#transactions) until their first write, " +
      'and its connections share no session state.',
  },
  callersKeepCookies: {
    since: 5,
    about: 'Each [caller](callers.md) of a service keeps its cookies, also where nobody logs in.',
  },
  timeoutsFollowLines: {
    since: 5,
    about: 'Default [time-outs](../learning/evaluation.md) allow for slow and far lines.',
  },
  routesKeepEdition: {
    since: 5,
    about: 'The carrier of an invited site has the edition of its network, instead of the first.',
  },
  huntsLearnFromBaseline: {
    since: 5,
    about:
      'The hunt of a service or a project first learns from a run without faults, and then also judges whether a service recovers, and what a project learns.',
  },
  slowServicesGetLowLatency: {
    since: 5,
    about: 'A service of several programs that is too slow at the default latency runs with `network.latency: 1ms`.',
  },
  shrunkFilesKeepDerivedKeys: {
    since: 5,
    about: 'A shrunk scenario keeps each key whose default follows from other keys.',
  },
  stalledProjectsEnd: {
    since: 6,
    about:
      'The run of a Flower project has `limits.stalledAfter: certain` instead of `off`, so it ends once nothing can ' +
      'change. So has a project whose scenario has neither `edition` nor `chaos`.',
  },
  projectHuntsVary: {
    since: 6,
    about:
      "The [hunt of a Flower project](../start/from-flower.md#what-a-hunt-varies) varies the app's random draws and " +
      'the order of replies, aims faults at the nodes that a round samples, and does not fail for the two known ' +
      "failures of Flower's defaults. So does the hunt of a project that names no edition.",
  },
  riskedViolationsCrash: {
    since: 6,
    about:
      'An expectation that joins violations made in advance by `&&`, as in `ensure(a, violated(…)) && …`, is a `crash`, ' +
      'because it could never report the first one. Earlier editions warn.',
  },
  largeRunFilesAreCompressed: {
    since: 6,
    about:
      'The trace, observations, events and journal of a run [are compressed](../guides/runs.md#long-runs) if they are large.',
  },
  chartObservationsAreChecked: {
    since: 6,
    about:
      'An observation of a `defineRole` chart that does not fit its fields is a `crash`, as under `role` and `chart`. ' +
      'Earlier editions warn.',
  },
  attackersPlayParts: {
    since: 7,
    about:
      '`as: any` also tries [a lie about rows, attackers with different parts, and the worst case]' +
      '(topics/robust-learning.md#how-a-seed-chooses-its-attack) that a search finds. ' +
      'An attack file knows its `rank`, and may lie about its rows.',
  },
  studiesVaryTrainings: {
    since: 7,
    about:
      'The seeds of a study also [decide the training](../guides/studies.md#what-the-seeds-vary). ' +
      'In earlier editions, every seed repeats one training unless the study has `alsoSeeded`.',
  },
});
