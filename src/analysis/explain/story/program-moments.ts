/**
 * Chooses the steps of programs for a failure's story (story.ts).
 *
 * A step of a program consists of *activities*, and an activity's *deeds* are its visible effects, such as answers,
 * observations and file calls. The choice goes back from the activities that the finding names, along messages, timers,
 * callbacks and promises. Requests that merely ran at the same time are thereby left out. Data that pass through a
 * plain variable cannot be followed.
 */
import { callOfAttempt } from '../../../faults/calls/plan.ts';
import type { Finding } from '../../../judge/verdict.ts';
import type { Property } from '../../../kernel/properties.ts';
import { interruptedKind } from '../../../kernel/storage/saves.ts';
import { isUnblockEvent } from '../../../kernel/user-code/program-chart.ts';
import { logKind, separateLoggerFields, lineTemplateOf } from '../../../kernel/user-code/program-lines.ts';
import type { Activity, Deed, Request } from '../../../programs/causes/activity.ts';
import type { StepLog } from '../step-log.ts';
import type { FaultImpact } from './fault-moments.ts';
import { rankOf, type Moment, type Reason } from './moments.ts';
import { goesToStore, listChanges, selectChanges, traceChanges } from './program-changes.ts';
import { counterpartsOf } from './program-counterparts.ts';
import type { FollowedPrograms } from './program-watch.ts';
import { ActivityDescriber, type DeliverySources } from './program-words.ts';
import { leavesOf, sketchOf } from './sketches.ts';

export interface ProgramSources extends DeliverySources {
  readonly finding: Finding;
  readonly facts: readonly number[];
  readonly watches: ReadonlySet<string>;
  readonly property?: Property | undefined;
  readonly log: StepLog;
  readonly impacts: readonly FaultImpact[];
}

type Calls = ReadonlySet<string | undefined>;
type Chosen = Map<Activity, Reason>;

/** The story shows causes up to `distanceMax` steps before a fact. Causes within `mainDistance` are main causes. */
const mainDistance = 6;
const distanceMax = 14;
/** A chain of causes ends once the same input has occurred this often, as it does in a loop. */
const repeatsMax = 3;
/** The most *rivals* that are shown, which are concurrent requests for the same target. */
const rivalsMax = 3;
const cutShortMax = 2;

const isShown = ({ isNotable, resumes, deeds }: Activity): boolean =>
  isNotable || resumes !== undefined || deeds.some(({ type }) => type !== 'answer');

const hasErased = ({ deeds }: Activity): boolean => deeds.some((deed) => deed.type === 'file' && 'erased' in deed);

/**
 * The activities that the finding names. If the program was blocked, the world sees a deed some steps after its
 * activity.
 */
function factsOf({ programs, finding, facts, watches, log }: ProgramSources, calls: Calls): Activity[] {
  const { activities, crashed } = programs;
  const isNamed = (deed: Deed): boolean =>
    deed.type === 'answer'
      ? calls.size === 0 || calls.has(callOfAttempt(deed.call))
      : deed.type === 'record' && watches.has(deed.kind);
  return facts.flatMap((fact) => {
    const step = log.step(fact);
    if (finding.class === 'crash' && crashed?.sequence === fact) return crashed;
    const earlier = activities.filter(({ node, sequence }) => node === step?.node && sequence <= fact);
    const isLate = step?.event === 'saved' || isUnblockEvent(step?.event ?? '');
    const last = isLate ? earlier.findLast(({ deeds }) => deeds.some(isNamed))?.sequence : undefined;
    const activitiesOfStep = earlier.filter(({ sequence }) => sequence === (last ?? fact));
    const namedActivities = activitiesOfStep.filter(({ deeds }) => deeds.some(isNamed));
    return namedActivities.length > 0 ? namedActivities : activitiesOfStep.slice(-1);
  });
}

/** The calls that show why a history is not linearizable. */
function namedCalls({ programs, finding: { timeline } }: ProgramSources): Calls {
  const namedCallList = programs.calls.filter(({ node, at }) =>
    timeline?.calls.some((call) => call.node === node && call.calledAt === at),
  );
  return new Set(namedCallList.map(({ id }) => id));
}

function requestsAndAnswersOf(calls: Calls, activities: readonly Activity[]): Activity[] {
  return activities.filter(
    ({ call, request, sequence, deeds }) =>
      (calls.has(call) && request?.sequence === sequence) ||
      deeds.some((deed) => deed.type === 'answer' && calls.has(callOfAttempt(deed.call))),
  );
}

/** The earlier activities that conflict with a violation whose finding names only one observation. */
function findCounterparts({ property, finding, programs }: ProgramSources, facts: readonly Activity[]): Activity[] {
  const isOneSided = finding.class === 'fail' && finding.facts.length === 1 && finding.timeline === undefined;
  return isOneSided && property?.kind === 'always' ? counterpartsOf(property, facts, programs.activities) : [];
}

/**
 * The activities whose `fs` calls were still pending when a needed fault destroyed data that their node had written.
 */
function findPendingFileCalls(moments: readonly Moment[], { activities, losses }: FollowedPrograms): Activity[] {
  const isPending = ({ deeds }: Activity): boolean => deeds.some((deed) => deed.type === 'file' && !deed.isDone);
  return losses
    .filter(({ at, node }) =>
      moments.some((moment) => moment.reason === 'fault' && moment.at === at && moment.node === node),
    )
    .flatMap(({ at, node }) => {
      const nodeActivities = activities.filter((activity) => activity.node === node && activity.at <= at);
      const start = nodeActivities.findLastIndex(({ words }) => words === 'starts');
      return nodeActivities.slice(Math.max(0, start)).filter(isPending).slice(-cutShortMax);
    });
}

/**
 * The latest activities during whose file calls a program was stopped, except by a fault that the failure does not
 * need.
 */
function findInterrupted({ programs: { activities }, impacts }: ProgramSources): Activity[] {
  const isInterruption = (deed: Deed): boolean => deed.type === 'record' && deed.kind === interruptedKind;
  const unneededStrikes = impacts.filter(({ need }) => need === 'spare').flatMap(({ strikes }) => strikes);
  return activities
    .filter(({ deeds }) => deeds.some(isInterruption))
    .filter(({ at, node }) => !unneededStrikes.some((strike) => strike.at === at && strike.node === node))
    .slice(-cutShortMax);
}

/** Adds the causes of `effects` to `chosen`. Causes within `mainDistanceMax` steps become main causes. */
function addCauses(
  chosen: Chosen,
  effects: Iterable<Activity>,
  words: ActivityDescriber,
  mainDistanceMax: number,
): void {
  const repeatCounts = new Map<string, number>();
  let nearest = [...effects];
  for (let distance = 1; distance <= distanceMax; distance += 1) {
    const next: Activity[] = [];
    // `nearest` grows during the loop, because a cause that is not shown, or is in the same step, adds no distance.
    for (const effect of nearest) {
      for (const cause of [effect.waiter, effect.trigger, ...effect.sources]) {
        if (cause === undefined || chosen.has(cause)) continue;
        const isFarther = isShown(cause) && cause.sequence !== effect.sequence;
        const likeness = `${cause.node} ${lineTemplateOf(words.describeInput(cause))} ${cause.resumes}`;
        if (isFarther) repeatCounts.set(likeness, (repeatCounts.get(likeness) ?? 0) + 1);
        if (isFarther && distance > 2 && repeatCounts.get(likeness)! > repeatsMax) continue;
        chosen.set(cause, distance <= mainDistanceMax ? 'value' : 'related');
        (isFarther ? next : nearest).push(cause);
      }
    }
    nearest = next;
  }
}

/** Adds to `chosen` the input to which each activity reacted at its node: bytes, the end of a connection or a timer. */
function addInputs(chosen: Chosen, activities: Iterable<Activity>): void {
  for (const activity of activities) {
    let cause = activity;
    while (!cause.isNotable && cause.words === '' && cause.trigger?.node === activity.node) cause = cause.trigger;

    const isWorthTelling = cause.isNotable || cause.sequence === activity.sequence;
    if (isWorthTelling && (chosen.get(cause) ?? 'related') === 'related') chosen.set(cause, 'value');
  }
}

/**
 * Adds to `chosen` the file operations of the main requests, and the activities of their rivals. A rival is a
 * concurrent request for the same target, which may share variables with a main request. Returns the rivals.
 */
function addRequests(chosen: Chosen, activities: readonly Activity[]): Set<Request | undefined> {
  const activitiesByRequest = Map.groupBy(activities, ({ request }) => request);
  const main = [...chosen].filter(([{ request }, reason]) => request !== undefined && reason !== 'related');
  const lastActivityByRequest = new Map(
    main.toSorted(([a], [b]) => a.sequence - b.sequence).map(([activity]) => [activity.request!, activity]),
  );
  const rivals = [...activitiesByRequest].filter(
    ([other, otherActivities]) =>
      other !== undefined &&
      !lastActivityByRequest.has(other) &&
      [...lastActivityByRequest].some(
        ([{ target, sequence: from }, { node, sequence: to }]) =>
          target === other.target &&
          otherActivities.some(
            (activity) => activity.node === node && activity.sequence > from && activity.sequence < to,
          ),
      ),
  );
  const shownRivals = rivals.slice(-rivalsMax);
  const fileActivities = [...lastActivityByRequest.keys()].flatMap((request) =>
    (activitiesByRequest.get(request) ?? [])
      .filter(({ deeds }) => deeds.some(({ type }) => type === 'file'))
      .slice(0, mainDistance),
  );
  for (const activity of [
    ...fileActivities,
    ...shownRivals.flatMap(([, rivalActivities]) => rivalActivities.filter(isShown).slice(0, mainDistance)),
  ]) {
    if (rankOf(chosen.get(activity) ?? 'related') > rankOf('cause')) chosen.set(activity, 'cause');
  }
  return new Set(shownRivals.map(([request]) => request));
}

/** The first line of the failure's message, followed by the values that its facts have printed. */
function listFailureTexts({ message }: Finding, facts: readonly Activity[], watches: ReadonlySet<string>): string[] {
  const printed = facts
    .flatMap(({ deeds }) => deeds)
    .flatMap((deed) => (deed.type === 'record' && watches.has(deed.kind) ? separateLoggerFields(deed.data).own : []))
    .map((fields) => JSON.stringify(leavesOf(sketchOf(fields)).map(({ value }) => value)));
  const firstLine = message.split('\n')[0]!.replace(/ at \S+:\d+.*$/u, '');
  return [firstLine, ...printed.toReversed()];
}

/** Chooses the activities that the failure names, that its faults hit directly, or that erased data in a file. */
function chooseNamed(moments: readonly Moment[], sources: ProgramSources): Chosen {
  const { programs } = sources;
  const chosen: Chosen = new Map();
  const calls = namedCalls(sources);
  const facts = factsOf(sources, calls);
  const affected = [
    ...findCounterparts(sources, facts),
    ...findPendingFileCalls(moments, programs),
    ...findInterrupted(sources),
    ...programs.activities.filter(hasErased),
  ];

  for (const activity of requestsAndAnswersOf(calls, programs.activities)) chosen.set(activity, 'value');
  for (const activity of affected) chosen.set(activity, 'effect');
  for (const activity of facts) chosen.set(activity, 'fact');
  return chosen;
}

/** Describes the chosen activities of one step. Of the lines that they log, only the first and the last are shown. */
function describeStep(
  stepActivities: readonly Activity[],
  chosen: Chosen,
  isRival: boolean,
  words: ActivityDescriber,
): Moment {
  const { at, sequence, node } = stepActivities[0]!;
  const [reason = 'related'] = stepActivities
    .map((activity) => chosen.get(activity)!)
    .sort((a, b) => rankOf(a) - rankOf(b));
  const isSenderShown = ({ trigger }: Activity): boolean =>
    trigger !== undefined && trigger.node !== node && rankOf(chosen.get(trigger) ?? 'related') <= rankOf('value');
  const reacting = stepActivities.some(({ isNotable }) => isNotable)
    ? stepActivities.filter((activity) => activity.isNotable || activity.received === undefined)
    : stepActivities;
  const inputs = [
    ...new Set(reacting.flatMap((activity) => words.describeInput(activity, isSenderShown(activity)) || [])),
  ];
  const resumes = words.describeResumption(stepActivities);

  const deeds = stepActivities.flatMap((activity) => activity.deeds);
  const answer = deeds.find((deed) => deed.type === 'answer');
  const fallback = answer === undefined ? 'goes on' : `call ${callOfAttempt(answer.call)} returns`;
  const input = (isRival ? 'meanwhile: ' : '') + ([...inputs.slice(-2), ...resumes].join(', ') || fallback);
  const logged = deeds.filter((deed) => deed.type === 'record' && deed.kind === logKind);
  const skipped = new Set(logged.slice(1, -1));
  const effects = [...new Set(deeds.flatMap((deed) => (skipped.has(deed) ? '…' : words.describeDeed(deed))))];
  return { at, event: sequence, mark: reason === 'fact' ? '*' : ' ', node, reason, words: input, effects };
}

/**
 * Adds the lost data to the moment of a power failure. They go before the lost messages, because later effects may be
 * cut for lack of room.
 */
function addLosses(moment: Moment, { losses }: FollowedPrograms): Moment {
  const loss = losses.find(({ at, node }) => moment.mark === '!' && at === moment.at && node === moment.node);
  if (loss === undefined) return moment;
  return { ...moment, effects: moment.effects.toSpliced(1, 0, `lost: ${loss.lost.join(', ')}`) };
}

/** The moments of a story, in which the steps of programs are replaced by descriptions in the programs' own terms. */
export function withProgramMoments(moments: readonly Moment[], sources: ProgramSources): Moment[] {
  const { finding, watches, endAt } = sources;
  const activities = sources.programs.activities.filter(({ at }) => at <= endAt);
  const programs = { ...sources.programs, activities };

  // Begin with what the failure names, and with the changes that carry its values.
  const chosen = chooseNamed(moments, { ...sources, programs });
  const facts = [...chosen.keys()].filter((activity) => chosen.get(activity) === 'fact');
  const changes = selectChanges(listChanges(activities, programs.written), listFailureTexts(finding, facts, watches));
  const traced = traceChanges(changes, programs);

  // If the changes went to a store, they explain its data, and farther causes and overlapping requests only distract. A
  // finding about a history names its calls, so it does not even need the direct causes of its facts.
  const words = new ActivityDescriber(sources, changes);
  const reachesStore = changes.some((change) => goesToStore(change, programs.written));
  if (reachesStore) addCauses(chosen, facts, words, finding.timeline === undefined ? 1 : 0);
  else addCauses(chosen, chosen.keys(), words, mainDistance);
  for (const activity of traced) if ((chosen.get(activity) ?? 'related') === 'related') chosen.set(activity, 'value');
  addInputs(chosen, traced);
  const rivals = reachesStore ? new Set() : addRequests(chosen, activities);

  const restarts = new Set(moments.filter(({ reason }) => reason === 'effect').map(({ event }) => event));
  const isRestart = (activity: Activity): boolean => activity.words === 'starts' && restarts.has(activity.sequence);
  for (const activity of activities.filter(isRestart)) {
    if (chosen.get(activity) !== 'fact') chosen.set(activity, 'effect');
  }

  const steps = Map.groupBy(
    activities.filter((activity) => chosen.has(activity)),
    ({ sequence }) => sequence,
  );
  const programMoments = [...steps.values()]
    .filter((stepActivities) =>
      stepActivities.some((activity) => isShown(activity) || isRestart(activity) || chosen.get(activity) === 'fact'),
    )
    .map((stepActivities) =>
      describeStep(
        stepActivities,
        chosen,
        stepActivities.every(({ request }) => rivals.has(request)),
        words,
      ),
    );

  const isKept = ({ event, node, mark }: Moment): boolean =>
    event === null ||
    !programs.nodes.has(node) ||
    (mark === '*' && !programMoments.some((moment) => moment.node === node));
  return [...moments.filter(isKept).map((moment) => addLosses(moment, programs)), ...programMoments].sort(
    (a, b) => a.at - b.at,
  );
}
