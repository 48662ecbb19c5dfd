/**
 * Lets a reader recompute the ε of a privacy artifact (artifact.ts) from the file alone.
 *
 * The frozen schema has no field for the number of steps, so each guarantee states it in one of its assumptions. A
 * training that was resumed with other settings has one such assumption for each setting, and the latest comes first.
 */
import * as Schema from 'effect/Schema';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { Charge, epsilonOf, withCharge } from '../../personal-data/budget.ts';
import type { Artifact, Guarantee } from './artifact.ts';
import type { Period } from './earlier-account.ts';
import { chargeOf } from './options.ts';

type Settings = Pick<Artifact, 'mechanism' | 'noiseMultiplier' | 'samplingRate'>;
type Claim = Pick<Guarantee, 'unit' | 'amplified'>;

const stepsPattern = /^steps = (\d{1,15}) /u;

/** An artifact has at most one guarantee for each observer and unit of privacy that dp-fedavg covers. */
const guaranteesMax = 3;

/** The accountant needs time for each setting, so a file must not have any number of them. */
const settingsMax = 1_000;

/** Another accountant, or a later version of this one, may round in another way. */
const relativeTolerance = 0.001;

/** So many rounds under one setting. Its `steps` are those of one round. */
type Stretch = Omit<Period, 'paidRounds'>;

/**
 * What a number of steps costs under a guarantee. A guarantee about one person also holds if a worker has several
 * persons.
 */
function chargeUnder(settings: Settings, { unit, amplified }: Claim, steps: number): Charge {
  const charge = chargeOf({ ...settings, steps }, unit === 'worker' ? 1 : 2);
  return { ...charge, samplingRate: amplified ? settings.samplingRate : 1 };
}

/** The charges of all rounds under a guarantee: one for each setting, in the order in which they first occur. */
export function listCharges(mechanism: Settings['mechanism'], stretches: readonly Stretch[], claim: Claim): Charge[] {
  const bySetting = Map.groupBy(stretches, (one) => [one.noiseMultiplier, one.samplingRate, one.steps].join());
  return Array.from(bySetting.values(), (alike) => {
    const steps = addUp(alike.map((one) => one.steps * one.rounds));
    return chargeUnder({ ...alike[0]!, mechanism }, claim, steps);
  });
}

/** The ε of these charges together. Sampling never raises it. */
export function costOfCharges(charges: readonly Charge[], delta: number): number {
  const taken = charges.filter(({ steps }) => steps > 0);
  const unsampled = taken.map((charge) => ({ ...charge, samplingRate: 1 }));
  return Math.min(...[taken, unsampled].map((list) => epsilonOf(list.reduce(withCharge, []), delta)));
}

/**
 * Writes an assumption that gives an accountant every figure of one setting except δ.
 *
 * The form of this text is frozen, because stored artifacts are parsed by it: it begins with `steps = N`, and has
 * `NAME = NUMBER` for the other two figures.
 */
export const stepsAssumption = ({ steps, noiseMultiplier, samplingRate }: Charge): string =>
  `steps = ${steps} of the Gaussian mechanism, with noiseMultiplier = ${noiseMultiplier} and samplingRate = ${samplingRate}`;

export const isStepsAssumption = (assumption: string): boolean => stepsPattern.test(assumption);

/** The charges that a guarantee states. A figure that cannot be read is NaN. */
function readCharges({ assumes }: Guarantee): Charge[] {
  return assumes.filter(isStepsAssumption).map((stated) => {
    const read = (name: string): number => Number(new RegExp(`\\b${name} = ([\\d.e+-]+)`, 'u').exec(stated)?.[1]);
    return { steps: read('steps'), noiseMultiplier: read('noiseMultiplier'), samplingRate: read('samplingRate') };
  });
}

/** The steps of all rounds together. Artifacts of earlier versions, and those without an ε, state none. */
export function findSteps({ guarantees: [first] }: Artifact): number | undefined {
  const charges = first === undefined ? [] : readCharges(first);
  return charges.length === 0 ? undefined : addUp(charges.map(({ steps }) => steps));
}

/** Whether the training was resumed with another noise, sampling or number of steps in a round. */
export const hasSeveralSettings = ({ guarantees: [first] }: Artifact): boolean =>
  first !== undefined && readCharges(first).length > 1;

/** Whether the charges have all steps, and the first has the settings that the artifact's fields state. */
function fitsArtifact(artifact: Artifact, guarantee: Guarantee, charges: readonly Charge[]): boolean {
  const { noiseMultiplier, samplingRate } = chargeUnder(artifact, guarantee, 0);
  return (
    charges.length <= settingsMax &&
    charges.every((charge) => Schema.is(Charge)({ ...charge, steps: 1 })) &&
    addUp(charges.map(({ steps }) => steps)) === findSteps(artifact) &&
    charges[0]?.noiseMultiplier === noiseMultiplier &&
    charges[0].samplingRate === samplingRate
  );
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

  const isEven = hasSeveralSettings(artifact) || steps % rounds === 0;
  const fitsRounds = rounds === 0 ? steps === 0 : steps >= rounds && isEven;
  if (!fitsRounds) return contradiction(`${steps} steps are no multiple of its ${rounds} rounds`);

  const epsilons: number[] = [];
  for (const guarantee of guarantees) {
    const charges = readCharges(guarantee);
    if (!fitsArtifact(artifact, guarantee, charges)) {
      return contradiction('the steps of a guarantee do not fit "noiseMultiplier" and "samplingRate"');
    }

    // Workers stop at the budget.
    const epsilon = costOfCharges(charges, delta);
    if (guarantee.epsilon < Math.min(budget, epsilon) * (1 - relativeTolerance)) {
      return contradiction(`it states ε = ${guarantee.epsilon}, but its ${steps} steps cost ${epsilon}`);
    }
    epsilons.push(epsilon);
  }
  return { kind: 'confirmed', steps, epsilon: epsilons[0]! };
}
