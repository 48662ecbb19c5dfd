/** Learns from runs without faults which laws a protocol keeps, and says why the others are off. */
import type { LawSetting, LearnedLaws } from '../../../../authoring/protocols/laws.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import {
  declaredLawIds,
  learnedLawIds,
  learnedLaws,
  needsHabit,
  type Declarations,
  type LawCheck,
  type LawId,
  type LearnedLawId,
} from './catalogue.ts';
import { learnHabits, listIdleWaivers, type Habit } from './habits.ts';
import { LawJudge, type LawfulProtocol } from './judge.ts';
import type { Wiring } from './wiring.ts';

/** A law is learned only from at least this many checks. */
const checksMin = 4;
/** A law that was broken in no more than this share of its checks may show a bug that needs no fault. */
const rareShare = 0.2;

/** These laws would take the equal or old updates of an asynchronous protocol for bugs. */
const synchronousLaws: ReadonlySet<LawId> = new Set(['repeat', 'base', 'single', 'ahead']);

/** Why a law is off although no step has broken it. */
const missingHabits: Partial<Record<LawId, string>> = {
  descent: "models are made anew from another node's",
  resume: "learners train from another node's model",
  state: 'steps keep no state',
  rate: 'learners have rates of their own',
  steady: 'the weight of a round varies',
  turns: 'learners do not train in every round',
  heard: 'updates do not count in every round',
  everyone: 'learners do not train in every round',
};

type Runs = readonly (readonly Observation[])[];

/** What the runs have shown. */
interface Lessons {
  readonly checks: ReadonlyMap<LawId, readonly LawCheck[]>;
  readonly judges: readonly LawJudge[];
}

function judgeRuns(runs: Runs, protocol: LawfulProtocol, setting: LawSetting): Lessons {
  const judges = runs.map(() => new LawJudge(protocol, setting));
  const checks = runs.flatMap((run, index) => run.flatMap((observation) => judges[index]!.observe(observation)));
  return { checks: Map.groupBy(checks, ({ law }) => law), judges };
}

const allSupportLaw = (checks: readonly LawCheck[] = []): boolean => checks.every(({ supportsLaw }) => supportsLaw);

const isAsynchronous = ({ checks }: Lessons): boolean => !allSupportLaw(checks.get('staleness'));

/** The roles at which a law is in force. */
function listRoles(id: LearnedLawId, lessons: Lessons): string[] {
  if (synchronousLaws.has(id) && isAsynchronous(lessons)) return [];
  const byRole = Map.groupBy(lessons.checks.get(id) ?? [], ({ role }) => role);
  const least = id === 'everyone' ? 1 : checksMin;
  return [...byRole].filter(([, ofRole]) => ofRole.length >= least && allSupportLaw(ofRole)).map(([role]) => role);
}

function findObstacle(id: LawId, { judges }: Lessons): string | undefined {
  return judges.map((judge) => judge.findObstacle(id)).find((obstacle) => obstacle !== undefined);
}

function explainOff(id: LearnedLawId, lessons: Lessons): string {
  const checks = lessons.checks.get(id) ?? [];
  if (synchronousLaws.has(id) && isAsynchronous(lessons)) return 'updates are stale without faults';
  const obstacle = needsHabit(id) ? undefined : findObstacle(id, lessons);
  if (obstacle !== undefined) return obstacle;
  if (allSupportLaw(checks)) {
    const hasNoFactors = (id === 'rate' || id === 'steady') && lessons.judges.some(({ hasSeen }) => hasSeen.robustRule);
    return hasNoFactors ? 'a robust rule has no exact factors' : learnedLaws[id].unexercised;
  }

  const broken = checks.filter(({ violation }) => violation !== undefined);
  // Most protocols are not meant to keep these two laws, so a violation would only look like a bug.
  const isOfHabit = id === 'resume' || id === 'state';
  if (broken.length === 0 || isOfHabit) return missingHabits[id] ?? learnedLaws[id].unexercised;
  const doubt = broken.length <= rareShare * checks.length ? ', which may be a bug that needs no fault' : '';
  return `without faults, ${broken[0]!.violation} (${broken.length} of ${counted(checks.length, 'check')}${doubt})`;
}

/** The declarations that are missing, each with a value that these runs agree with, where they have shown one. */
function suggestDeclarations(runs: Runs, protocol: LawfulProtocol, setting: LawSetting, lessons: Lessons): string[] {
  const agrees = (weighs: NonNullable<Declarations['weighs']>): boolean => {
    const checks = judgeRuns(runs.slice(0, 1), { ...protocol, weighs }, setting).checks.get('weighs');
    return checks !== undefined && allSupportLaw(checks);
  };
  const ages = lessons.checks.get('staleness');
  // Between peers, a missing neighbour changes all weights, so only a server's can be declared.
  const hasServer = lessons.judges.every(
    ({ hasSeen }) => hasSeen.modelOfServer && !hasSeen.robustRule && !hasSeen.ownMix,
  );
  const weighs = protocol.weighs === undefined && hasServer ? (['rows', 'equally'] as const).find(agrees) : undefined;
  return [
    ...(protocol.staleness === undefined && ages
      ? [`staleness: ${allSupportLaw(ages) ? "'none'" : '{ rounds: N }'}`]
      : []),
    ...(weighs === undefined ? [] : [`weighs: '${weighs}'`]),
    ...(protocol.missing === undefined && hasServer ? ["missing: 'renormalise' or 'countAsZero'"] : []),
  ];
}

/** The habits of wiring. An asynchronous learner may work on one round again, but its server does not. */
function listHabits(protocol: LawfulProtocol, lessons: Lessons, wirings: readonly Wiring[]): Habit[] {
  const mayRepeat = ({ law, role }: Habit): boolean => synchronousLaws.has(law) && role === protocol.learners;
  return learnHabits(wirings, protocol.waives ?? []).filter((habit) => !(mayRepeat(habit) && isAsynchronous(lessons)));
}

/** Decides which laws hold a protocol from now on. */
export function learnLaws(runs: Runs, protocol: LawfulProtocol, setting: LawSetting): LearnedLaws {
  const lessons = judgeRuns(runs, protocol, setting);
  const wirings = lessons.judges.map((judge) => judge.readWiring());
  const habits = listHabits(protocol, lessons, wirings);
  const byRole = new Map<string, string[]>();
  const inForce: LawId[] = [];
  const off: (readonly [reason: string, id: LawId])[] = [];
  for (const id of learnedLawIds) {
    const isWaived = protocol.waives?.includes(id) === true;
    const entries = [
      ...(isWaived ? [] : listRoles(id, lessons)).map((role) => [role, id] as const),
      ...habits.filter(({ law }) => law === id).map(({ role, text }) => [role, JSON.stringify(text)] as const),
    ];
    for (const [role, entry] of entries) byRole.set(role, [...(byRole.get(role) ?? []), entry]);
    if (entries.length > 0) inForce.push(id);
    else off.push([isWaived ? 'learning(…) has a waiver' : explainOff(id, lessons), id]);
  }
  inForce.push(...declaredLawIds.filter((id) => protocol[id] !== undefined));

  const reasons = Map.groupBy(off, ([reason]) => reason);
  const suggested = suggestDeclarations(runs, protocol, setting, lessons);
  const notes = [
    inForce.length === 0 ? 'No law of training is in force.' : `Laws of training in force: ${inForce.join(', ')}.`,
    ...Array.from(reasons, ([reason, laws]) => `Off: ${laws.map(([, id]) => id).join(', ')}, because ${reason}.`),
    ...listIdleWaivers(wirings, protocol.waives ?? []).map((waiver) => `The waiver '${waiver}' matches no job.`),
    ...(suggested.length === 0 ? [] : [`To judge more, declare in learning(…): ${suggested.join('; ')}.`]),
  ];
  const roleEntries = [...byRole]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([role, ids]) => `${role}: [${ids.join(', ')}]`);
  return { value: `{${roleEntries.join(', ')}}`, notes };
}
