/** Lists the warnings about the result of a training, so that a user does not overlook them. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { siteMeanNames } from '../training/site-figures.ts';
import type { ResultFigures, SiteResult, TrainingResult } from './training-result.ts';
import { warnOfTrivialModel } from './trivial-warning.ts';

/** A site hardly counts below this part of the median site's rounds, or below this part of an equal share. */
const roundsPartMin = 0.5;
const sharePartMin = 0.04;
/** By how much gossiping sites' own models may score better at home than the delivered one does on all rows. */
const disagreementMax = 0.03;
const namedSitesMax = 10;

/** `key` is that of the training's section. A training that `selectsSites` leaves them out of rounds on purpose. */
type Training = {
  readonly key: string;
  readonly selectsSites: boolean;
  readonly isMasked?: boolean;
  /** The weights of all sites together. Each round that is not empty adds 1. */
  readonly totalWeight?: number;
  readonly warnsOfStop?: boolean;
  /** Whether its workers were dealt their rows. One sentence then names all that counted little. */
  readonly isDealt?: boolean;
  /** The drawn tensors that the model file lacks. */
  readonly lostTensors?: readonly string[];
};

/** One sentence for each. */
export function listWarnings(result: TrainingResult, training: Training): string[] {
  const { hasMoved, evaluation, sites = [] } = result;
  const unevaluated = sites.filter(({ isEvaluated }) => isEvaluated === false).map(({ site }) => site);
  return [
    ...(hasMoved === false ? ['The weights have not moved: this is the model that the training began with.'] : []),
    ...warnOfLostTensors(training),
    ...warnOfEmptyRounds(result, training),
    ...warnOfSites(result, training),
    ...(unevaluated.length > 0 ? [`The figures lack the held-out rows of ${fewOf(unevaluated)}.`] : []),
    ...(evaluation === undefined ? [] : warnOfFigures(evaluation, training)),
    ...warnOfStop(result, training),
  ];
}

function warnOfLostTensors({ lostTensors = [] }: Training): string[] {
  if (lostTensors.length === 0) return [];
  const remedy = 'A new training saves such tensors with the model.';
  return [`The model file lacks frozen tensors that were drawn at random: ${fewOf(lostTensors)}. ${remedy}`];
}

function warnOfStop({ round, stopped }: TrainingResult, { warnsOfStop }: Training): string[] {
  if (warnsOfStop !== true || stopped === undefined) return [];
  return [`The training stopped early, after ${counted(round, 'round')}: ${stopped}.`];
}

/** With secure aggregation, a round may be empty. Where all sites miss the same rounds, none falls below the median. */
function warnOfEmptyRounds({ round, resumedRounds = 0, sites = [] }: TrainingResult, training: Training): string[] {
  // Sites may miss different rounds, so their own counts give only a lower bound.
  const filled = Math.max(Math.round(training.totalWeight ?? 0), ...sites.map(({ rounds }) => rounds));
  const all = round - resumedRounds;
  if (training.isMasked !== true || training.selectsSites || filled === 0 || filled >= all) return [];
  const why = 'Behind masks, a round is empty if too few sites stay, or if every training fails or changes nothing.';
  return [`Sites counted in only ${filled} of ${all} rounds. ${why}`];
}

function warnOfSites(
  { round, resumedRounds = 0, sites = [] }: TrainingResult,
  { selectsSites, isDealt }: Training,
): string[] {
  const counts = sites.map(({ rounds }) => rounds).filter((rounds) => rounds > 0);
  const median = counts.sort((a, b) => a - b)[counts.length >>> 1] ?? 0;
  const describe = ({ site, rounds, share = 1, reason }: SiteResult): string[] => {
    const why = reason === undefined ? '' : `: ${reason}`;
    if (rounds === 0) return [`${site} counted in no round, so the model has learned nothing from its rows${why}.`];
    if (rounds < median * roundsPartMin && !selectsSites) {
      return [`${site} counted in only ${rounds} of ${counted(round - resumedRounds, 'round')}${why}.`];
    }
    return share * sites.length < sharePartMin ? [`${site} has a share of only ${(100 * share).toPrecision(2)}%.`] : [];
  };

  if (isDealt === true) {
    // A selection leaves workers out by chance, so their counts show nothing.
    const judged = selectsSites ? sites.filter(({ reason }) => reason !== undefined) : sites;
    const names = judged.filter((one) => describe(one).length > 0).map(({ site }) => site);
    const what = 'counted in far fewer rounds than the others, or had a far smaller share';
    return names.length === 0 ? [] : [`${names.length} of ${sites.length} workers ${what}: ${fewOf(names)}.`];
  }

  const warnings = sites.flatMap(describe);
  const more = warnings.splice(namedSitesMax).length;
  return more === 0 ? warnings : [...warnings, `${counted(more, 'more site')} hardly counted.`];
}

function warnOfFigures(figures: ResultFigures, { key }: Training): string[] {
  const { accuracy, classes = [], metrics, rareClass } = figures;
  const warnings: string[] = [];
  const missed = classes.filter(({ recall }) => recall === 0).map((one) => one.class);
  const missesRareClass = rareClass !== undefined && missed.includes(rareClass.class);
  const remedy = missesRareClass ? ' A rare class needs a lower threshold than a probability of 0.5.' : '';
  if (missed.length > 0) warnings.push(`The model recognises no held-out row of ${fewOf(missed)}.${remedy}`);
  if (accuracy === undefined) return warnings;

  warnings.push(...warnOfTrivialModel(figures));
  const atHome = metrics?.[siteMeanNames.accuracy] ?? accuracy;
  if (atHome > accuracy + disagreementMax) {
    const found = `they score ${atHome.toFixed(3)} at their own sites, and this one ${accuracy.toFixed(3)} on all rows`;
    warnings.push(`The sites' models disagree: ${found}. Set ${key}.topology to all, or lower localSteps.`);
  }
  return warnings;
}
