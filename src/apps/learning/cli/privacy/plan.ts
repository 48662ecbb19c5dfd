/** `orrery privacy plan`: prints the privacy loss of a planned training for each observer. */
import { counted, printableJson } from '../../../../kernel/text/plain-words.ts';
import { noiseFor, privacyLoss, type Accountant, type PrivacyLoss } from '../../../../ml/privacy/accountant.ts';
import { accountingRanges, type Mechanism } from '../../../../ml/privacy/mechanism.ts';
import { boundWords } from '../../../../protocols/personal-data/budget.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { numberOf, type Range } from './flag-values.ts';

export type PlanFlags = Readonly<
  Partial<Record<'samples' | 'batch' | 'samplingRate' | 'epochs' | 'steps' | 'noise' | 'epsilon', string>>
> & {
  readonly delta: string;
  readonly accountant: Accountant;
  readonly json?: boolean;
  readonly set: readonly string[];
};

type Schedule = Omit<Mechanism, 'noiseMultiplier'>;

const samplesRange: Range = [1, 1e9];

/** Rounds up, but not for the error of a floating-point product such as 0.07 × 100. */
const wholeAbove = (value: number): number => Math.ceil(Number(value.toPrecision(14)));

function samplingRateOf({ samplingRate, batch }: PlanFlags, samples: number | undefined): number {
  if (samplingRate !== undefined) return numberOf('--sampling-rate', samplingRate, accountingRanges.samplingRate);
  if (samples !== undefined && batch !== undefined) {
    return numberOf('--batch', batch, [1, samples], 'whole number') / samples;
  }
  throw new CommandRefused(
    'The plan needs the size of a step. Give --samples and --batch, or --sampling-rate, or a scenario.',
  );
}

function stepsOf({ steps, epochs }: PlanFlags, samplingRate: number): number {
  if (steps !== undefined) return numberOf('--steps', steps, accountingRanges.steps, 'whole number');
  if (epochs === undefined) {
    throw new CommandRefused('The plan needs the length of the training. Give --epochs or --steps.');
  }
  const count = wholeAbove(numberOf('--epochs', epochs, [1e-9, 1e8]) / samplingRate);
  const max = accountingRanges.steps[1];
  if (count > max) {
    throw new CommandRefused(`These epochs take ${count} steps, and the limit is ${max}. Plan larger batches.`);
  }
  return count;
}

function noiseOf({ noise, epsilon, accountant }: PlanFlags, schedule: Schedule, delta: number): number {
  const range = accountingRanges.noiseMultiplier;
  if (noise !== undefined) return numberOf('--noise', noise, range);
  if (epsilon === undefined) throw new CommandRefused('Give --noise to compute ε, or --epsilon to find the noise.');
  const found = noiseFor(schedule, { epsilon: numberOf('--epsilon', epsilon, [0.001, 1e6]), delta }, accountant);
  if (found !== undefined) return found;
  throw new CommandRefused(
    `No noise multiplier up to ${range[1]} keeps this budget. Raise --epsilon or --delta, or plan fewer steps.`,
  );
}

const boundOf = ({ epsilon, accountant }: PrivacyLoss): string =>
  `${boundWords(epsilon)} (${accountant.toUpperCase()})`;

/** Prints the plan and returns the exit code. */
export function plan(flags: PlanFlags, { terminal }: Surroundings): number {
  if (flags.set.length > 0) throw new CommandRefused('--set changes a scenario. Name one, or leave --set out.');
  const samples =
    flags.samples === undefined ? undefined : numberOf('--samples', flags.samples, samplesRange, 'whole number');
  const samplingRate = samplingRateOf(flags, samples);
  const steps = stepsOf(flags, samplingRate);
  const delta = numberOf('--delta', flags.delta, accountingRanges.delta);
  const noiseMultiplier = noiseOf(flags, { samplingRate, steps }, delta);
  const uses = wholeAbove(flags.epochs === undefined ? samplingRate * steps : Number(flags.epochs));
  const secretSampling = privacyLoss({ samplingRate, noiseMultiplier, steps }, delta, flags.accountant);
  const knownSampling = {
    ...privacyLoss({ samplingRate: 1, noiseMultiplier, steps: uses }, delta, flags.accountant),
    uses,
  };
  const everyStep = privacyLoss({ samplingRate: 1, noiseMultiplier, steps }, delta, flags.accountant);
  const figures = { samplingRate, steps, noiseMultiplier, delta, secretSampling, knownSampling, everyStep };
  const lines =
    flags.json === true
      ? [printableJson(figures)]
      : [
          `${counted(steps, 'step')}, sampling rate ${Number(samplingRate.toPrecision(4))}, noise multiplier ${noiseMultiplier}, δ = ${delta}`,
          `${boundOf(secretSampling)} against an observer of the noisy sums, if sampling is Poisson and secret`,
          `${boundOf(knownSampling)} against one who also sees who takes part, for a record in at most ${counted(uses, 'step')}`,
        ];
  for (const line of lines) terminal.result(line);
  if (uses < steps && flags.json !== true) {
    terminal.words(
      `Poisson sampling puts many records into more than ${counted(uses, 'step')}. One in all has ${boundOf(everyStep)}.`,
    );
  }
  if (samples !== undefined && delta >= 1 / samples) {
    terminal.words(`This δ would allow publishing a whole record. Choose --delta well below 1/${samples}.`);
  }
  return exitCodes.pass;
}
