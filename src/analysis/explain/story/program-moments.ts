/**
 * Chooses the steps of programs for a failure's story (story.ts).
 *
 * It goes back from the steps that the finding names, along messages, timers, callbacks and promises. Requests that
 * merely ran at the same time are thereby left out. It cannot see data that pass through a plain variable.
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
import { ProgramWords, type DeliverySources } from './program-words.ts';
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

/**
 * Counting back from a fact, the story tells up to `distanceMax` steps, and the nearest `mainDistance` are main ones.
 */
const mainDistance = 6;
const distanceMax = 14;
/** A chain ends once it has met the same thing this often, as in a loop. */
const repeatsMax = 3;
const rivalsMax = 3;
const cutShortMax = 2;

const isTold = ({ isNotable, resumes, deeds }: Activity): boolean =>
  isNotable || resumes !== undefined || deeds.some(({ type }) => type !== 'answer');

const hasErased = ({ deeds }: Activity): boolean => deeds.some((deed) => deed.type === 'file' && 'erased' in deed);

/** The activities that the finding names. The world may see a deed some steps later, if the program has blocked. */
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
    const momentsOfStep = earlier.filter(({ sequence }) => sequence === (last ?? fact));
    const named = momentsOfStep.filter(({ deeds }) => deeds.some(isNamed));
    return named.length > 0 ? named : momentsOfStep.slice(-1);
  });
}

/** The calls that show why a history is not linearizable. */
function namedCalls({ programs, finding: { timeline } }: ProgramSources): Calls {
  const named = programs.calls.filter(({ node, at }) =>
    timeline?.calls.some((call) => call.node === node && call.calledAt === at),
  );
  return new Set(named.map(({ id }) => id));
}

function requestsAndAnswersOf(calls: Calls, activities: readonly Activity[]): Activity[] {
  return activities.filter(
    ({ call, request, sequence, deeds }) =>
      (calls.has(call) && request?.sequence === sequence) ||
      deeds.some((deed) => deed.type === 'answer' && calls.has(callOfAttempt(deed.call))),
  );
}

/** The other side of a violation that names one observation only. */
function otherSideOf({ property, finding, programs }: ProgramSources, facts: readonly Activity[]): Activity[] {
  const isOneSided = finding.class === 'fail' && finding.facts.length === 1 && finding.timeline === undefined;
  return isOneSided && property?.kind === 'always' ? counterpartsOf(property, facts, programs.activities) : [];
}

/** The calls of `fs` that were under way when a needed fault took what a node had written. */
function cutShortOf(moments: readonly Moment[], { activities, losses }: FollowedPrograms): Activity[] {
  const isPending = ({ deeds }: Activity): boolean => deeds.some((deed) => deed.type === 'file' && !deed.isDone);
  return losses
    .filter(({ at, node }) => moments.some((one) => one.reason === 'fault' && one.at === at && one.node === node))
    .flatMap(({ at, node }) => {
      const own = activities.filter((one) => one.node === node && one.at <= at);
      const start = own.findLastIndex(({ words }) => words === 'starts');
      return own.slice(Math.max(0, start)).filter(isPending).slice(-cutShortMax);
    });
}

/** The latest activities in whose file calls a program was stopped, unless by a spare fault. */
function interruptedOf({ programs: { activities }, impacts }: ProgramSources): Activity[] {
  const isInterruption = (deed: Deed): boolean => deed.type === 'record' && deed.kind === interruptedKind;
  const spare = impacts.filter(({ need }) => need === 'spare').flatMap(({ strikes }) => strikes);
  return activities
    .filter(({ deeds }) => deeds.some(isInterruption))
    .filter(({ at, node }) => !spare.some((strike) => strike.at === at && strike.node === node))
    .slice(-cutShortMax);
}

/** Adds the causes of `effects`. Those up to `mainDistanceMax` are main ones. */
function addCauses(chosen: Chosen, effects: Iterable<Activity>, words: ProgramWords, mainDistanceMax: number): void {
  const met = new Map<string, number>();
  let nearest = [...effects];
  for (let distance = 1; distance <= distanceMax; distance += 1) {
    const next: Activity[] = [];
    // The list grows: what is not told, or lies in the same step, adds no distance.
    for (const effect of nearest) {
      for (const cause of [effect.waiter, effect.trigger, ...effect.sources]) {
        if (cause === undefined || chosen.has(cause)) continue;
        const isFarther = isTold(cause) && cause.sequence !== effect.sequence;
        const likeness = `${cause.node} ${lineTemplateOf(words.describeInput(cause))} ${cause.resumes}`;
        if (isFarther) met.set(likeness, (met.get(likeness) ?? 0) + 1);
        if (isFarther && distance > 2 && met.get(likeness)! > repeatsMax) continue;
        chosen.set(cause, distance <= mainDistanceMax ? 'value' : 'related');
        (isFarther ? next : nearest).push(cause);
      }
    }
    nearest = next;
  }
}

/** Adds what each of some activities reacted to at its node: bytes, the end of a connection or a timer. */
function addInputs(chosen: Chosen, activities: Iterable<Activity>): void {
  for (const activity of activities) {
    let cause = activity;
    while (!cause.isNotable && cause.words === '' && cause.trigger?.node === activity.node) cause = cause.trigger;

    const isWorthTelling = cause.isNotable || cause.sequence === activity.sequence;
    if (isWorthTelling && (chosen.get(cause) ?? 'related') === 'related') chosen.set(cause, 'value');
  }
}

/**
 * Adds what the main requests did beside their answers, and gives the requests for the same target that ran meanwhile,
 * which may share variables with them.
 */
function addRequests(chosen: Chosen, activities: readonly Activity[]): Set<Request | undefined> {
  const served = Map.groupBy(activities, ({ request }) => request);
  const main = [...chosen].filter(([{ request }, reason]) => request !== undefined && reason !== 'related');
  const ends = new Map(main.toSorted(([a], [b]) => a.sequence - b.sequence).map(([one]) => [one.request!, one]));
  const rivals = [...served].filter(
    ([other, own]) =>
      other !== undefined &&
      !ends.has(other) &&
      [...ends].some(
        ([{ target, sequence: from }, { node, sequence: to }]) =>
          target === other.target && own.some((one) => one.node === node && one.sequence > from && one.sequence < to),
      ),
  );
  const told = rivals.slice(-rivalsMax);
  const aside = [...ends.keys()].flatMap((request) =>
    (served.get(request) ?? []).filter(({ deeds }) => deeds.some(({ type }) => type === 'file')).slice(0, mainDistance),
  );
  for (const one of [...aside, ...told.flatMap(([, own]) => own.filter(isTold).slice(0, mainDistance))]) {
    if (rankOf(chosen.get(one) ?? 'related') > rankOf('cause')) chosen.set(one, 'cause');
  }
  return new Set(told.map(([request]) => request));
}

/** What a failure says of itself, and then the values that its facts have printed. */
function listFailureTexts({ message }: Finding, facts: readonly Activity[], watches: ReadonlySet<string>): string[] {
  const printed = facts
    .flatMap(({ deeds }) => deeds)
    .flatMap((deed) => (deed.type === 'record' && watches.has(deed.kind) ? separateLoggerFields(deed.data).own : []))
    .map((fields) => JSON.stringify(leavesOf(sketchOf(fields)).map(({ value }) => value)));
  const firstLine = message.split('\n')[0]!.replace(/ at \S+:\d+.*$/u, '');
  return [firstLine, ...printed.toReversed()];
}

/** The activities that the failure names, those that its faults hit directly, and those that erased its value. */
function chooseNamed(moments: readonly Moment[], sources: ProgramSources): Chosen {
  const { programs } = sources;
  const chosen: Chosen = new Map();
  const calls = namedCalls(sources);
  const facts = factsOf(sources, calls);
  const affected = [
    ...otherSideOf(sources, facts),
    ...cutShortOf(moments, programs),
    ...interruptedOf(sources),
    ...programs.activities.filter(hasErased),
  ];

  for (const one of requestsAndAnswersOf(calls, programs.activities)) chosen.set(one, 'value');
  for (const one of affected) chosen.set(one, 'effect');
  for (const one of facts) chosen.set(one, 'fact');
  return chosen;
}

/** `own` are the chosen activities of one step. Of the lines that they log, the first and the last are told. */
function describeStep(own: readonly Activity[], chosen: Chosen, isRival: boolean, words: ProgramWords): Moment {
  const { at, sequence, node } = own[0]!;
  const [reason = 'related'] = own.map((one) => chosen.get(one)!).sort((a, b) => rankOf(a) - rankOf(b));
  const isSenderShown = ({ trigger }: Activity): boolean =>
    trigger !== undefined && trigger.node !== node && rankOf(chosen.get(trigger) ?? 'related') <= rankOf('value');
  const reacting = own.some(({ isNotable }) => isNotable)
    ? own.filter((one) => one.isNotable || one.received === undefined)
    : own;
  const inputs = [...new Set(reacting.flatMap((one) => words.describeInput(one, isSenderShown(one)) || []))];
  const resumes = words.describeResumption(own);

  const deeds = own.flatMap((one) => one.deeds);
  const answer = deeds.find((deed) => deed.type === 'answer');
  const fallback = answer === undefined ? 'goes on' : `call ${callOfAttempt(answer.call)} returns`;
  const input = (isRival ? 'meanwhile: ' : '') + ([...inputs.slice(-2), ...resumes].join(', ') || fallback);
  const logged = deeds.filter((deed) => deed.type === 'record' && deed.kind === logKind);
  const skipped = new Set(logged.slice(1, -1));
  const effects = [...new Set(deeds.flatMap((deed) => (skipped.has(deed) ? '…' : words.describeDeed(deed))))];
  return { at, event: sequence, mark: reason === 'fact' ? '*' : ' ', node, reason, words: input, effects };
}

/** Adds to a loss of power what it took. That comes before the lost messages, because later effects may find no room. */
function addLosses(moment: Moment, { losses }: FollowedPrograms): Moment {
  const loss = losses.find(({ at, node }) => moment.mark === '!' && at === moment.at && node === moment.node);
  if (loss === undefined) return moment;
  return { ...moment, effects: moment.effects.toSpliced(1, 0, `lost: ${loss.lost.join(', ')}`) };
}

/** The moments of a story, with those of programs told in their own terms. */
export function withProgramMoments(moments: readonly Moment[], sources: ProgramSources): Moment[] {
  const { finding, watches, endAt } = sources;
  const activities = sources.programs.activities.filter(({ at }) => at <= endAt);
  const programs = { ...sources.programs, activities };

  // Begin with what the failure names, and with the changes that carry its values.
  const chosen = chooseNamed(moments, { ...sources, programs });
  const facts = [...chosen.keys()].filter((one) => chosen.get(one) === 'fact');
  const changes = selectChanges(listChanges(activities, programs.written), listFailureTexts(finding, facts, watches));
  const traced = traceChanges(changes, programs);

  // The changes of a store explain its data. Farther causes and overlapping requests then only distract.
  // A history names its calls, and needs not even the direct causes of its facts.
  const words = new ProgramWords(sources, changes);
  const isOfStore = changes.some((change) => goesToStore(change, programs.written));
  if (isOfStore) addCauses(chosen, facts, words, finding.timeline === undefined ? 1 : 0);
  else addCauses(chosen, chosen.keys(), words, mainDistance);
  for (const one of traced) if ((chosen.get(one) ?? 'related') === 'related') chosen.set(one, 'value');
  addInputs(chosen, traced);
  const rivals = isOfStore ? new Set() : addRequests(chosen, activities);

  const restarts = new Set(moments.filter(({ reason }) => reason === 'effect').map(({ event }) => event));
  const isRestart = (one: Activity): boolean => one.words === 'starts' && restarts.has(one.sequence);
  for (const one of activities.filter(isRestart)) if (chosen.get(one) !== 'fact') chosen.set(one, 'effect');

  const steps = Map.groupBy(
    activities.filter((one) => chosen.has(one)),
    ({ sequence }) => sequence,
  );
  const told = [...steps.values()]
    .filter((own) => own.some((one) => isTold(one) || isRestart(one) || chosen.get(one) === 'fact'))
    .map((own) =>
      describeStep(
        own,
        chosen,
        own.every(({ request }) => rivals.has(request)),
        words,
      ),
    );

  const isKept = ({ event, node, mark }: Moment): boolean =>
    event === null || !programs.nodes.has(node) || (mark === '*' && !told.some((one) => one.node === node));
  return [...moments.filter(isKept).map((moment) => addLosses(moment, programs)), ...told].sort((a, b) => a.at - b.at);
}
