/**
 * Lets a reader recompute an artifact's ε from the file alone.
 *
 * The frozen schema has no field for the number of steps, so each guarantee states it in one of its assumptions.
 */
import * as Schema from 'effect/Schema';
import { Charge, epsilonOf } from '../../personal-data/budget.ts';
import type { Artifact, Guarantee } from './artifact.ts';

type Settings = Pick<Artifact, 'mechanism' | 'noiseMultiplier' | 'samplingRate'>;

const stepsPattern = /^steps = (\d{1,15}) of the Gaussian mechanism, /u;

/** One for each observer and unit of dp-fedavg. */
const guaranteesMax = 3;

/** Another accountant, or a later version of this one, may round in another way. */
const relativeTolerance = 0.001;

/** What so many steps cost under a guarantee. Under dp-fedavg, one person can move an update by twice the norm. */
function chargeUnder(settings: Settings, { unit, amplified }: Guarantee, steps: number): Charge {
  const sensitivity = settings.mechanism === 'dp-fedavg' && unit === 'person' ? 2 : 1;
  return {
    samplingRate: amplified ? settings.samplingRate : 1,
    noiseMultiplier: settings.noiseMultiplier / sensitivity,
    steps,
  };
}

/** The assumption with all that an accountant needs beside δ. `steps` are those of all rounds together. */
export function stepsAssumption(settings: Settings, guarantee: Guarantee, steps: number): string {
  const { noiseMultiplier, samplingRate } = chargeUnder(settings, guarantee, steps);
  return `steps = ${steps} of the Gaussian mechanism, with noiseMultiplier = ${noiseMultiplier} and samplingRate = ${samplingRate}`;
}

export const isStepsAssumption = (assumption: string): boolean => stepsPattern.test(assumption);

/** The steps of all rounds together. Artifacts of earlier versions, and those without noise, state none. */
export function findSteps({ guarantees }: Artifact): number | undefined {
  const stated = guarantees[0]?.assumes.find(isStepsAssumption);
  return stated === undefined ? undefined : Number(stepsPattern.exec(stated)![1]);
}

/** `epsilon` is that of the first guarantee. */
export type Recomputed =
  | { readonly kind: 'confirmed'; readonly steps: number; readonly epsilon: number }
  | { readonly kind: 'unstated' }
  | { readonly kind: 'contradicted'; readonly reason: string };

const contradicted = (reason: string): Recomputed => ({ kind: 'contradicted', reason });

/** Computes the ε of every guarantee again, and compares it with the stated one. */
export function recomputeEpsilon(artifact: Artifact): Recomputed {
  const { guarantees, rounds, delta, budget } = artifact;
  const steps = findSteps(artifact);
  if (steps === undefined) return { kind: 'unstated' };
  if (guarantees.length > guaranteesMax) return contradicted(`it has more than ${guaranteesMax} guarantees`);

  const fitsRounds = rounds === 0 ? steps === 0 : steps >= rounds && steps % rounds === 0;
  if (!fitsRounds) return contradicted(`${steps} steps are no multiple of its ${rounds} rounds`);

  const epsilons: number[] = [];
  for (const guarantee of guarantees) {
    const charge = chargeUnder(artifact, guarantee, steps);
    const isAccountable = Schema.is(Charge)({ ...charge, steps: 1 });
    if (!isAccountable || !guarantee.assumes.includes(stepsAssumption(artifact, guarantee, steps))) {
      return contradicted('the steps of a guarantee do not fit "noiseMultiplier" and "samplingRate"');
    }

    // Workers stop at the budget, and sampling never raises ε.
    const costs = steps === 0 ? [0] : [charge, { ...charge, samplingRate: 1 }].map((one) => epsilonOf([one], delta));
    const epsilon = Math.min(budget, ...costs);
    if (guarantee.epsilon < epsilon * (1 - relativeTolerance)) {
      return contradicted(`it states ε = ${guarantee.epsilon}, but its ${steps} steps cost ${epsilon}`);
    }
    epsilons.push(epsilon);
  }
  return { kind: 'confirmed', steps, epsilon: epsilons[0]! };
}
