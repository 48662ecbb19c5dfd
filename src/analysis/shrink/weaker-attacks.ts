import { findStrength, listAttacksOnLearning } from '../../scenario/faults/attack-ladder.ts';
/** Passes that make an attack on learning as weak and as late as its failure allows. */
import { findLongestMove, fitPlanToAttackers, scaleMoves } from '../../scenario/faults/attack-plans.ts';
import { countRounds } from '../../scenario/faults/wrap.ts';
import type { Wrap } from '../../scenario/resolved.ts';
import { smallerNumber, smallestWhole } from './plain-numbers.ts';
import type { Smallest } from './smallest.ts';

/** Strengths are searched as whole numbers of this many parts. */
const partsPerUnit = 1_000;

function offerAttack(smallest: Smallest, changed: Wrap): Promise<boolean> {
  const { scenario } = smallest;
  return smallest.offer({ ...scenario, wrap: scenario.wrap.map((one) => (one.id === changed.id ? changed : one)) });
}

/** Drops the parts of a plan that no attacker plays any more, and shortens its moves. */
async function weakenPlan(smallest: Smallest, given: Wrap): Promise<void> {
  const fitted = fitPlanToAttackers(given);
  const attack = fitted !== undefined && (await offerAttack(smallest, fitted)) ? fitted : given;
  const longest = Math.floor(findLongestMove(attack));
  if (longest > 1) await smallerNumber(longest, (shorter) => offerAttack(smallest, scaleMoves(attack, shorter)));
}

/** Lowers the factor, the deviation or the planned moves of each attack that has them. */
export async function weakenAttacks(smallest: Smallest): Promise<void> {
  for (const attack of listAttacksOnLearning(smallest.scenario, smallest.registry)) {
    await weakenPlan(smallest, attack);
    const strength = findStrength(smallest.registry, attack.as);
    const value = strength && attack.options[strength.option];
    if (strength === undefined || typeof value !== 'number' || value <= strength.min) continue;
    const fails = (parts: number): Promise<boolean> =>
      offerAttack(smallest, { ...attack, options: { ...attack.options, [strength.option]: parts / partsPerUnit } });
    await smallerNumber(Math.floor(value * partsPerUnit), fails, strength.min * partsPerUnit);
  }
}

/** Lets each attack begin later, so that it takes as few of the last rounds as it needs. */
export async function delayAttacks(smallest: Smallest): Promise<void> {
  const rounds = countRounds(smallest.scenario.sections, smallest.registry);
  for (const attack of listAttacksOnLearning(smallest.scenario, smallest.registry)) {
    // Without data, an attacker cannot be honest in the rounds before its attack.
    if (attack.holdsData === false) continue;
    const attackedRounds = rounds - (attack.fromRound ?? 1) + 1;
    await smallestWhole(attackedRounds, (fewer) => offerAttack(smallest, { ...attack, fromRound: rounds - fewer + 1 }));
  }
}
