/** Learns from runs without faults which laws a protocol keeps, and says why the others are off. */
import type { LawSetting, LearnedLaws } from '../../../../authoring/protocols/laws.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import {
  declaredLawIds,
  lawsOfModels,
  learnedLawIds,
  learnedLaws,
  zeroWeightsReason,
  type Declarations,
  type LawCheck,
  type LawId,
  type LearnedLawId,
} from './catalogue.ts';
import { LawJudge, type LawfulProtocol } from './judge.ts';

/** A law is learned only from at least this many checks. */
const checksMin = 4;
/** A law that was broken in no more than this share of its checks may show a bug that needs no fault. */
const rareShare = 0.2;

/** These laws would take the equal or old updates of an asynchronous protocol for bugs. */
const synchronousLaws: ReadonlySet<LawId> = new Set(['repeat', 'base']);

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

/** The roles at which a law is in force. */
function listRoles(id: LearnedLawId, { checks }: Lessons): string[] {
  if (synchronousLaws.has(id) && !allSupportLaw(checks.get('staleness'))) return [];
  const byRole = Map.groupBy(checks.get(id) ?? [], ({ role }) => role);
  const least = id === 'everyone' ? 1 : checksMin;
  return [...byRole].filter(([, ofRole]) => ofRole.length >= least && allSupportLaw(ofRole)).map(([role]) => role);
}

function explainUnknownVectors({ judges }: Lessons): string | undefined {
  if (!judges.some(({ hasSeen }) => hasSeen.unknownVector)) return undefined;
  const jobs = [...new Set(judges.flatMap(({ ownJobs }) => [...ownJobs]))];
  const source =
    jobs.length === 0 ? 'a task of your own' : `your own ${jobs.length === 1 ? 'job' : 'jobs'} ${jobs.join(', ')}`;
  return `Orrery cannot follow the arithmetic of ${source}`;
}

function explainAmbiguousVectors(id: LawId, { judges }: Lessons): string | undefined {
  if (!lawsOfModels.has(id) || !judges.some(({ hasSeen }) => hasSeen.ambiguousVector)) return undefined;
  return zeroWeightsReason;
}

function explainOff(id: LearnedLawId, lessons: Lessons): string {
  const checks = lessons.checks.get(id) ?? [];
  if (synchronousLaws.has(id) && !allSupportLaw(lessons.checks.get('staleness'))) {
    return 'updates are stale without faults';
  }
  if (allSupportLaw(checks)) {
    const isOfVectors = id !== 'turns' && id !== 'everyone';
    const hasNoFactors = (id === 'rate' || id === 'steady') && lessons.judges.some(({ hasSeen }) => hasSeen.robustRule);
    const ruleReason = hasNoFactors ? 'a robust rule has no exact factors' : undefined;
    return (isOfVectors ? explainUnknownVectors(lessons) : undefined) ?? ruleReason ?? learnedLaws[id].unexercised;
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
    ({ hasSeen }) => hasSeen.modelOfServer && !hasSeen.robustRule && !hasSeen.ambiguousVector,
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

/** Why a declared law cannot be judged in this scenario; undefined if it can. */
function explainIdleDeclaration(id: LawId, lessons: Lessons): string | undefined {
  const isRobust = id !== 'staleness' && lessons.judges.some(({ hasSeen }) => hasSeen.robustRule);
  if (isRobust) return 'a robust rule has no exact factors';
  return lessons.checks.has(id) ? undefined : explainUnknownVectors(lessons);
}

/** Decides which laws hold a protocol from now on. */
export function learnLaws(runs: Runs, protocol: LawfulProtocol, setting: LawSetting): LearnedLaws {
  const lessons = judgeRuns(runs, protocol, setting);
  const byRole = new Map<string, LawId[]>();
  const inForce: LawId[] = [];
  const off: (readonly [reason: string, id: LawId])[] = [];
  for (const id of learnedLawIds) {
    const isWaived = protocol.waives?.includes(id) === true;
    const obstacle = isWaived ? 'learning(…) has a waiver' : explainAmbiguousVectors(id, lessons);
    const roles = obstacle === undefined ? listRoles(id, lessons) : [];
    for (const role of roles) byRole.set(role, [...(byRole.get(role) ?? []), id]);
    if (roles.length > 0) inForce.push(id);
    else off.push([obstacle ?? explainOff(id, lessons), id]);
  }
  for (const id of declaredLawIds.filter((one) => protocol[one] !== undefined)) {
    const reason = explainAmbiguousVectors(id, lessons) ?? explainIdleDeclaration(id, lessons);
    if (reason === undefined) inForce.push(id);
    else off.push([reason, id]);
  }

  const reasons = Map.groupBy(off, ([reason]) => reason);
  const suggested = suggestDeclarations(runs, protocol, setting, lessons);
  const notes = [
    inForce.length === 0 ? 'No law of training is in force.' : `Laws of training in force: ${inForce.join(', ')}.`,
    ...Array.from(reasons, ([reason, laws]) => `Off: ${laws.map(([, id]) => id).join(', ')}, because ${reason}.`),
    ...(suggested.length === 0 ? [] : [`To judge more, declare in learning(…): ${suggested.join('; ')}.`]),
  ];
  const roleEntries = [...byRole]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([role, ids]) => `${role}: [${ids.join(', ')}]`);
  return { value: `{${roleEntries.join(', ')}}`, notes };
}
