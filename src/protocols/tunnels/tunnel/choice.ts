/**
 * How a policy ranks routes. Each has a first criterion, and measured quality decides between equals.
 *
 * | policy | first criterion |
 * |---|---|
 * | offline-first | needs no internet |
 * | privacy-first | most privacy; a route below the floor is left out |
 * | performance-first | none |
 * | cost-aware | least cost |
 * | battery-aware | least power while the battery is low, and else none |
 * | adaptive | a sum of delay, cost, power and exposure, in which power weighs more as the battery drains |
 */
import type { Policy, Route } from './options.ts';
import type { Quality } from './quality.ts';

export interface Situation {
  readonly policy: Policy;
  /** From 0 to 1. */
  readonly battery: number;
  readonly lowBattery: number;
  readonly privacyFloor: number;
}

export interface Candidate {
  readonly route: Route;
  readonly quality: Quality;
  readonly standing: 'active' | 'warm' | 'cold';
}

/** Hysteresis: the delay of a route in use counts less, so that only a clearly better one replaces it. */
const incumbency = { active: 0.6, warm: 0.8, cold: 1 };
/** Differences well below this are noise. */
const noiseUs = 5_000;
/** The delay that adaptive counts as half as bad as the worst. */
const halfBadUs = 100_000;

/** An unmeasured route counts as fast, so that it is tried. */
const delayOf = ({ quality, standing }: Candidate): number =>
  ((quality.quietRttUs ?? 0) + noiseUs) * (1 + 4 * quality.loss) * incumbency[standing];

/** The power at 10 kB/s. */
const powerOf = ({ watts, joulesPerMb }: Route): number => watts + joulesPerMb / 100;

const isSaving = ({ policy, battery, lowBattery }: Situation): boolean =>
  (policy === 'battery-aware' || policy === 'adaptive') && battery < lowBattery;

/** The active route and a warm one, unless energy is short. */
export const linksWanted = (situation: Situation): number => (isSaving(situation) ? 1 : 2);

function blend(candidate: Candidate, all: readonly Route[], situation: Situation): number {
  const { route } = candidate;
  const share = (of: (one: Route) => number): number => (of(route) === 0 ? 0 : of(route) / Math.max(...all.map(of)));
  const delay = delayOf(candidate);
  const energyWeight = isSaving(situation) ? 2 : (1 - situation.battery) / 2;
  return (
    delay / (delay + halfBadUs) +
    share(({ costPerMb }) => costPerMb) / 2 +
    share(powerOf) * energyWeight +
    (3 - route.privacy) / 6
  );
}

/** Less is better. */
const firstCriterion: Record<Policy, (candidate: Candidate, all: readonly Route[], situation: Situation) => number> = {
  'offline-first': ({ route }) => Number(route.needsInternet),
  'privacy-first': ({ route }) => -route.privacy,
  'performance-first': () => 0,
  'cost-aware': ({ route }) => route.costPerMb,
  'battery-aware': ({ route }, _, situation) => (isSaving(situation) ? powerOf(route) : 0),
  adaptive: blend,
};

/** The candidates that the policy allows, best first. Ties keep the given order. */
export function rank<One extends Candidate>(candidates: readonly One[], situation: Situation): One[] {
  const all = candidates.map(({ route }) => route);
  return candidates
    .filter(({ route }) => situation.policy !== 'privacy-first' || route.privacy >= situation.privacyFloor)
    .map((one) => ({ one, first: firstCriterion[situation.policy](one, all, situation), delay: delayOf(one) }))
    .sort((a, b) => a.first - b.first || a.delay - b.delay)
    .map(({ one }) => one);
}

/**
 * Whether a redundant session on `active` may send its copies on `second`. A copy costs and reveals as much as the
 * original, so `second` must be no worse by the first criterion. Only adaptive has no single criterion to keep.
 */
export function allowsCopy(active: Candidate, second: Candidate, situation: Situation): boolean {
  if (situation.policy === 'adaptive') return true;

  const criterion = firstCriterion[situation.policy];
  const routes = [active.route, second.route];
  return criterion(second, routes, situation) <= criterion(active, routes, situation);
}
