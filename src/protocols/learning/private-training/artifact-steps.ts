/**
 * Lets a reader recompute the ε of a privacy artifact (artifact.ts) from the file alone.
 *
 * The frozen schema has no field for the number of steps, so each guarantee states it in one of its assumptions.
 */
import * as Schema from 'effect/Schema';
import { Charge, epsilonOf } from '../../personal-data/budget.ts';
import type { Artifact, Guarantee } from './artifact.ts';
import { chargeOf } from './options.ts';

type Settings = Pick<Artifact, 'mechanism' | 'noiseMultiplier' | 'samplingRate'>;

const stepsPattern = /^steps = (\d{1,15}) /u;

/** An artifact has at most one guarantee for each observer and unit of privacy that dp-fedavg covers. */
const guaranteesMax = 3;

/** Another accountant, or a later version of this one, may round in another way. */
const relativeTolerance = 0.001;

/**
 * What a number of steps costs under a guarantee. A guarantee about one person also holds if a worker has several
 * persons.
 */
function chargeUnder(settings: Settings, { unit, amplified }: Guarantee, steps: number): Charge {
  const charge = chargeOf({ ...settings, steps }, unit === 'worker' ? 1 : 2);
  return { ...charge, samplingRate: amplified ? settings.samplingRate : 1 };
}

/**
 * Writes the assumption that gives an accountant every figure it needs except δ. `steps` counts the steps of all
 * rounds.
 *
 * The form of this text is frozen, because stored artifacts are parsed by it: it begins with `steps = N`, and has
 * `NAME = NUMBER` for the other two figures.
 */
export function stepsAssumption(settings: Settings, guarantee: Guarantee, steps: number): string {
  const { noiseMultiplier, samplingRate } = chargeUnder(settings, guarantee, steps);
  return `steps = ${steps} of the Gaussian mechanism, with noiseMultiplier = ${noiseMultiplier} and samplingRate = ${samplingRate}`;
}

export const isStepsAssumption = (assumption: string): boolean => stepsPattern.test(assumption);

/** Whether a guarantee states the figures of this charge. */
function statesCharge({ assumes }: Guarantee, charge: Charge): boolean {
  const stated = assumes.find(isStepsAssumption) ?? '';
  const figureOf = (name: string): number => Number(new RegExp(`\\b${name} = ([\\d.e+-]+)`, 'u').exec(stated)?.[1]);
  return (['steps', 'noiseMultiplier', 'samplingRate'] as const).every((name) => figureOf(name) === charge[name]);
}

/** The steps of all rounds together. Artifacts of earlier versions, and those without noise, state none. */
export function findSteps({ guarantees }: Artifact): number | undefined {
  const stated = guarantees[0]?.assumes.find(isStepsAssumption);
  return stated === undefined ? undefined : Number(stepsPattern.exec(stated)![1]);
}

/** `epsilon` is what the steps cost under the first guarantee. It may exceed the budget, at which workers stop. */
export type Recomputed =
  | { readonly kind: 'confirmed'; readonly steps: number; readonly epsilon: number }
  | { readonly kind: 'unstated' }
  | { readonly kind: 'contradicted'; readonly reason: string };

const contradiction = (reason: string): Recomputed => ({ kind: 'contradicted', reason });

/** Computes the ε of every guarantee again, and compares it with the stated one. */
export function recomputeEpsilon(artifact: Artifact): Recomputed {
  const { guarantees, rounds, delta, budget } = artifact;
  const steps = findSteps(artifact);
  if (steps === undefined) return { kind: 'unstated' };
  if (guarantees.length > guaranteesMax) return contradiction(`it has more than ${guaranteesMax} guarantees`);

  const fitsRounds = rounds === 0 ? steps === 0 : steps >= rounds && steps % rounds === 0;
  if (!fitsRounds) return contradiction(`${steps} steps are no multiple of its ${rounds} rounds`);

  const epsilons: number[] = [];
  for (const guarantee of guarantees) {
    const charge = chargeUnder(artifact, guarantee, steps);
    const isAccountable = Schema.is(Charge)({ ...charge, steps: 1 });
    if (!isAccountable || !statesCharge(guarantee, charge)) {
      return contradiction('the steps of a guarantee do not fit "noiseMultiplier" and "samplingRate"');
    }

    // Workers stop at the budget, and sampling never raises ε.
    const costs = steps === 0 ? [0] : [charge, { ...charge, samplingRate: 1 }].map((one) => epsilonOf([one], delta));
    const epsilon = Math.min(...costs);
    if (guarantee.epsilon < Math.min(budget, epsilon) * (1 - relativeTolerance)) {
      return contradiction(`it states ε = ${guarantee.epsilon}, but its ${steps} steps cost ${epsilon}`);
    }
    epsilons.push(epsilon);
  }
  return { kind: 'confirmed', steps, epsilon: epsilons[0]! };
}
