/**
 * How sites learn from tables under `privacy`, and when they have too few persons for that.
 * docs/reference/topics/privacy.md has the measurements behind these numbers.
 *
 * Noise moves each weight in a random walk, whose length grows with the rate and falls with a site's persons. The key
 * `privacy.drift` bounds that length. A coordinator does not know the sites' sizes when it prepares a training, so each
 * site lowers its own rate. It uses only its count of persons, which DP-SGD does not hide. So the rate reveals nothing,
 * needs no message, and no site's claim can change another site's rate.
 */
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { factorOf, type Schedule } from '../../../ml/strategies/schedules.ts';
import { estimateMinority, type NoisedPool } from '../learner/noised-scores.ts';
import { fitRoundsToLine, type SiteDefaultsInput } from '../learner/site-defaults.ts';
import type { TrainingWay } from '../training/site-options.ts';
import type { PrivacyOptions, RawPrivateOptions } from './options.ts';

// The defaults.

/** The keys of a decoded section that decide its defaults. */
type RawOptions = RawPrivateOptions & {
  readonly dataset?: string;
  readonly sites?: { readonly columns?: unknown; readonly targets?: unknown };
  readonly statistics?: string;
  readonly model?: unknown;
  readonly trainer?: string;
  readonly rate?: number | 'auto';
  readonly optimizer?: string;
};

/**
 * The default clipping norm. With a smaller norm, the rows of a rare class are clipped so much that the model
 * underrates that class.
 */
const defaultClip = 4;
/**
 * The default number of steps, each of which takes all persons. Sampling would give more steps, but no less total
 * noise.
 */
const defaultSteps = 60;

/** The highest rate, which large sites take, and the drift. A linear classifier is the least harmed by noise. */
const stepSizes = {
  numbers: { rate: 0.2, drift: 0.12 },
  linearClasses: { rate: 2, drift: 0.5 },
  classes: { rate: 1.2, drift: 0.2 },
} as const;

const dpFedAvgDrift = 0.2;

const isPrivateTable = ({ dataset, sites, statistics, privacy }: RawOptions): boolean =>
  dataset === 'sites' && sites?.columns !== undefined && statistics === undefined && privacy !== undefined;

function chooseStepSizes({ sites, model, trainer }: RawOptions): (typeof stepSizes)[keyof typeof stepSizes] {
  if (sites?.targets !== undefined) return stepSizes.numbers;
  return model === 'softmax' && trainer === undefined ? stepSizes.linearClasses : stepSizes.classes;
}

/** About how many times further a momentum carries each gradient, if it is kept for the given number of steps. */
const gainOfMomentum = (momentum: number, steps: number): number => Math.min(1 / (1 - momentum), (steps + 1) / 2);

/** What a way of training adds to the defaults under DP-SGD, so that its rounds average the sites' steps plainly. */
export type PrivateDefaults = (
  section: ValueMap,
  input: Pick<SiteDefaultsInput, 'isWritten' | 'siteCount'>,
) => ValueMap;

/** Adds the defaults to the section of a way of training. Written keys take precedence. */
export function withPrivateDefaults(
  section: ValueMap,
  input: DefaultsInput,
  { key, role, privateDefaults }: TrainingWay & { readonly privateDefaults?: PrivateDefaults },
): ValueMap {
  const raw = section as RawOptions;
  if (!isPrivateTable(raw)) return section;
  const isWritten = (...path: readonly string[]): boolean => input.isWritten([key, ...path]);
  const givenPrivacy = raw.privacy!;
  if (givenPrivacy.mechanism === 'dp-fedavg') {
    const choosesClip = isWritten('privacy', 'clip') || givenPrivacy.adaptiveClip !== undefined;
    return choosesClip ? section : { ...section, privacy: { drift: dpFedAvgDrift, ...givenPrivacy } };
  }

  const isTuned = raw.rate !== 'auto' || (isWritten('optimizer') && raw.optimizer !== 'sgd');
  if (isTuned) return section;

  const { rate, drift } = chooseStepSizes(raw);
  const clip = isWritten('privacy', 'clip') ? givenPrivacy.clip : defaultClip;
  const privacy = { samplingRate: 1, drift, ...givenPrivacy, clip };
  const rounds = isWritten('rounds') ? Number(section['rounds']) : fitRoundsToLine(defaultSteps, section, input);
  const localEpochs = Math.ceil(defaultSteps / rounds);
  const steps = Math.round(localEpochs / Math.max(privacy.samplingRate, 0.01));
  const momentum = isWritten('momentum') ? Number(section['momentum']) : 0;
  const isInRounds = key === 'training';
  // A smaller norm shortens the gradients, and a momentum lengthens the steps.
  const fittedRate =
    (rate * Math.max(1, defaultClip / clip)) / gainOfMomentum(momentum, isInRounds ? steps : steps * rounds);

  const defaults = Object.entries({
    rounds,
    momentum,
    // At a constant rate, the last steps would swing across the optimum.
    rateSchedule: 'linear',
    ...(isInRounds ? { localEpochs } : { localSteps: steps }),
    ...privateDefaults?.(section, { isWritten, siteCount: input.nodes?.get(role)?.length ?? 0 }),
  }).filter(([name]) => !isWritten(name));
  return {
    ...section,
    ...Object.fromEntries(defaults),
    rate: Math.min(1_000, Number(fittedRate.toPrecision(3))),
    privacy,
  };
}

// The drift.

/** How the workers of a training take their steps. A momentum is kept for `momentumSteps` steps. */
interface Stepping {
  readonly rounds: number;
  readonly rateSchedule?: Schedule | undefined;
  readonly momentum: number;
  readonly momentumSteps: number;
  readonly sitesPerRound: number;
}

/**
 * Under DP-SGD: the highest rate for each person of a site. If all sites are alike and take that rate, the noise in
 * their mean moves a weight with the deviation `drift` during the whole training.
 */
export function computeRatePerPerson(drift: number, privacy: PrivacyOptions, stepping: Stepping): number {
  const { rounds, rateSchedule, momentum, momentumSteps, sitesPerRound } = stepping;
  let squaredFactors = 0;
  for (let round = 1; round <= rounds; round += 1) {
    const factor = factorOf(rateSchedule, round, rounds);
    squaredFactors += factor * factor;
  }

  const noiseOfStep = (privacy.noiseMultiplier * privacy.clip) / privacy.samplingRate;
  const noiseOfSite = noiseOfStep * gainOfMomentum(momentum, momentumSteps) * Math.sqrt(privacy.steps * squaredFactors);
  return (drift * Math.sqrt(sitesPerRound)) / noiseOfSite;
}

/** Under DP-FedAvg: the clipping norm with which the noise moves a weight with the deviation `drift` in all rounds. */
export function computeClipOfDrift(drift: number, noiseMultiplier: number, expected: number, rounds: number): number {
  // With all workers present, their parts add up to about twice the variance that the multiplier states.
  return (drift * expected) / (noiseMultiplier * Math.sqrt(2 * rounds));
}

// Too few persons.

/**
 * A training needs `signalMin` times the deviation of its noise in persons outside of the most common class. These
 * persons count as at most the share `minorityMax` of all persons, and as exactly that share if their number is unknown
 * or there are no classes.
 */
const signalMin = 20;
const minorityMax = 0.2;

/** What the warnings read of a prepared section. */
export type PreparedPrivateTraining = {
  readonly privacy?: PrivacyOptions;
  readonly rounds: number;
  readonly plannedTrainings?: number;
};

/** The deviation of the noise in the sum over all persons of all sites, in persons, averaged over all steps. */
function noiseInPersons(privacy: PrivacyOptions, trainings: number, sites: number): number {
  return (privacy.noiseMultiplier * Math.sqrt(sites)) / (privacy.samplingRate * Math.sqrt(privacy.steps * trainings));
}

const roundUp = (count: number): number => 10 * Math.ceil(count / 10);

/** A site that holds out the usual 20% trains on this many persons for each person that it scores. */
const trainedPerScored = 4;

/** Warns of a model that may be worse than a guess. `noised` is what the sites have reported about the model. */
export function warnOfFewPersons(
  section: PreparedPrivateTraining,
  noised: NoisedPool | undefined,
  key: string,
): string[] {
  const { privacy, rounds, plannedTrainings = rounds } = section;
  if (privacy === undefined || privacy.mock === true) return [];
  const headline = `There are too few persons for ε = ${privacy.epsilon}, so the model may be worse than a guess`;

  if (privacy.mechanism === 'dp-fedavg') {
    const neededCount = (signalMin * privacy.noiseMultiplier) / Math.sqrt(rounds);
    if (privacy.drift === undefined || privacy.expected! >= neededCount) return [];
    const finding = `dp-fedavg treats a whole site as one person, and needs about ${roundUp(neededCount)} sites in a round`;
    return [`${headline}: ${finding}. Set ${key}.privacy.mechanism to dp-sgd.`];
  }

  if (noised === undefined) return [];
  const { sites, scores } = noised;
  // Under masks, sites state only how many persons they have scored.
  const trainedPersons = noised.trainedPersons ?? (scores && trainedPerScored * scores.persons);
  if (trainedPersons === undefined) return [];
  const estimateNote = noised.trainedPersons === undefined ? ' (estimated from the held-out persons)' : '';
  const neededCount = signalMin * noiseInPersons(privacy, plannedTrainings, sites);
  const remedy = `Add persons, or raise ${key}.privacy.epsilon.`;
  if (trainedPersons * minorityMax < neededCount) {
    const finding = `${counted(sites, 'site')} would need about ${roundUp(neededCount / minorityMax)}, and trained on ${trainedPersons}${estimateNote}`;
    return [`${headline}: ${finding}. ${remedy}`];
  }

  const minority = scores && estimateMinority(scores);
  if (minority === undefined || trainedPersons * (minority.share - minority.deviation) >= neededCount) return [];
  const finding = `of the ${trainedPersons} in training${estimateNote}, only about ${Math.ceil(100 * minority.share)}% are outside of the most common class`;
  return [`${headline}: ${finding}. ${remedy}`];
}

/** Where sites report no count of trained persons, the result can only say how many persons they need. */
export function noteNeededPersons(section: PreparedPrivateTraining, sites: number): string | undefined {
  const { privacy, rounds, plannedTrainings = rounds } = section;
  if (privacy?.mechanism !== 'dp-sgd' || privacy.drift === undefined || privacy.mock === true) return undefined;
  const neededCount = roundUp((signalMin * noiseInPersons(privacy, plannedTrainings, sites)) / minorityMax);
  return `With too few persons for this ε, fewer than about ${neededCount} at all sites together, the model may be worse than a guess.`;
}
