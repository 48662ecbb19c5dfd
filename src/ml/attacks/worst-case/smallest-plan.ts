/**
 * Shrinks a plan of forgeries (plan.ts) to fewer attackers and rounder numbers, as long as it still shows the same
 * flaw.
 */
import {
  findReach,
  isHonestPart,
  listMoves,
  mapMoves,
  partsMax,
  scalePlan,
  type ForgeryPlan,
  type PlanPart,
} from './plan.ts';

/** Joins neighbouring parts that are the same. The barycentre moves with each part before it, so such parts differ. */
function joinEqualParts(parts: readonly PlanPart[]): PlanPart[] {
  const describe = (part: PlanPart): string => JSON.stringify({ ...part, attackers: 0 });
  const joined: PlanPart[] = [];
  for (const part of parts) {
    const last = joined.at(-1);
    if (last === undefined || part.start === 'barycentre' || describe(last) !== describe(part)) joined.push(part);
    else joined[joined.length - 1] = { ...last, attackers: last.attackers + part.attackers };
  }
  return joined;
}

/** Rounds each number to `digits` significant digits, and leaves out what has its default. */
function roundPlan(
  { placement, parts, honestRounds = 0, growingRounds = 1 }: ForgeryPlan,
  digits: number,
): ForgeryPlan {
  const round = (value: number): number => Number(value.toPrecision(digits));
  const roundPart = (part: PlanPart): PlanPart => {
    const { attackers, start, along = {}, rowsFactor = 1 } = mapMoves(part, round);
    return {
      attackers,
      start,
      ...(listMoves(part).length > 0 && { along }),
      ...(rowsFactor !== 1 && { rowsFactor: round(rowsFactor) }),
    };
  };
  return {
    placement,
    parts: joinEqualParts(parts.map(roundPart)),
    ...(honestRounds > 0 && { honestRounds }),
    ...(growingRounds > 1 && { growingRounds }),
  };
}

/** A double needs at most 17 digits, so the last of these changes no number. */
const digitChoices = [2, 3, 4, 6, 17] as const;

/** Lets `count` attackers of a part be honest. They join the last part, which is then the honest one. */
function dismissAttackers({ parts }: ForgeryPlan, part: PlanPart, count: number): PlanPart[] {
  const honest = parts.filter(isHonestPart).reduce((sum, { attackers }) => sum + attackers, count);
  const forging = parts
    .filter((one) => !isHonestPart(one))
    .map((one) => (one === part ? { ...one, attackers: one.attackers - count } : one))
    .filter(({ attackers }) => attackers > 0);
  return [...forging, { attackers: honest, start: 'own' }];
}

/** The plans that are one step simpler, those that gain most first. */
function* listSimplerPlans(plan: ForgeryPlan): Generator<ForgeryPlan> {
  const { parts, honestRounds = 0, growingRounds = 1 } = plan;
  const attackers = parts.reduce((sum, part) => sum + part.attackers, 0);
  const forging = parts.filter((part) => !isHonestPart(part));
  if (growingRounds > 1) yield { ...plan, growingRounds: 1 };
  if (honestRounds > 0) yield* [0, honestRounds - 1].map((fewer) => ({ ...plan, honestRounds: fewer }));
  if (forging.length > 1) yield* forging.map((part) => ({ ...plan, parts: [{ ...part, attackers }] }));
  for (const part of forging) {
    for (const count of new Set([part.attackers, Math.ceil(part.attackers / 2), 1])) {
      const fewer = dismissAttackers(plan, part, count);
      if (fewer.length <= partsMax) yield { ...plan, parts: fewer };
    }
    const withPart = (simpler: PlanPart): ForgeryPlan => ({ ...plan, parts: parts.with(parts.indexOf(part), simpler) });
    if ((part.rowsFactor ?? 1) !== 1) yield withPart({ ...part, rowsFactor: 1 });
    if ((part.rowsFactor ?? 1) > 4) yield withPart({ ...part, rowsFactor: part.rowsFactor! / 3 });
    if (part.start !== 'mean') yield withPart({ ...part, start: 'mean' });
    const moves = listMoves(part);
    yield* moves.map((_, place) => withPart({ ...part, along: Object.fromEntries(moves.toSpliced(place, 1)) }));
  }
  if (findReach(plan) > 1) yield* [0.1, 0.3].map((factor) => scalePlan(plan, factor));
}

/**
 * Rounds a plan as far as `shows` allows, and then takes the first simpler plan that it accepts, until there is none or
 * `trials` are used up. The worst forgery often lies just below a threshold of the rule, which rounding would cross.
 */
export function shrinkPlan(found: ForgeryPlan, shows: (plan: ForgeryPlan) => boolean, trials: number): ForgeryPlan {
  const digits = digitChoices.find((choice) => shows(roundPlan(found, choice))) ?? 17;
  let trialsLeft = trials;
  const isAccepted = (plan: ForgeryPlan): boolean => (trialsLeft -= 1) >= 0 && shows(plan);
  let smallest = roundPlan(found, digits);
  for (;;) {
    const simpler = Array.from(listSimplerPlans(smallest), (plan) => roundPlan(plan, digits)).find(isAccepted);
    if (simpler === undefined) return smallest;
    smallest = simpler;
  }
}
