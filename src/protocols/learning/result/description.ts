/** Describes the result of a training for a terminal or a report. Texts in the result come from other nodes. */
import * as Schema from 'effect/Schema';
import type { ResultSummary } from '../../../authoring/protocols/results/result.ts';
import { alignedLines } from '../../../kernel/text/aligned-lines.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { tableOf, type Table } from '../../../kernel/text/table.ts';
import { chartCurves, describeCurves, formatWithMargin } from './curves.ts';
import { describeRareClass } from './rare-outcome.ts';
import { BackdoorResult, TrainingResult, type ResultFigures, type SiteResult } from './training-result.ts';

/** The rows of a table on a terminal. */
const shownRowsMax = 20;

/** Whether the content of a metrics.json is a result that this release can read. */
export const isTrainingResult = (document: unknown): document is TrainingResult => Schema.is(TrainingResult)(document);

/** One sentence; none if the model has no figures. */
function describeFigures(figures: ResultFigures | undefined): string[] {
  if (figures === undefined) return [];
  const { sites, samples, accuracy, accuracyMargin, loss, trivial, isRegression, ofText } = figures;
  const { unit = ofText === undefined ? 'row' : 'text' } = figures;
  const name = isRegression === true ? 'R²' : ofText === 'tokens' ? 'next-token accuracy' : 'accuracy';
  const trivialLossNote =
    trivial?.loss === undefined ? '' : ` (always the classes' shares: ${trivial.loss.toFixed(3)})`;
  const parts = [
    ...(accuracy === undefined
      ? []
      : [`${name} ${formatWithMargin(accuracy, accuracyMargin)}${describeTrivial(figures)}`]),
    ...(loss === undefined ? [] : [`loss ${loss.toFixed(3)}${trivialLossNote}`]),
    ...(ofText === undefined ? [] : listTextFigures(figures)),
  ];
  const holders = sites === 0 ? '' : ` of ${counted(sites, 'site')}`;
  return parts.length === 0 ? [] : [`On ${counted(samples, `held-out ${unit}`)}${holders}: ${parts.join(', ')}.`];
}

/** These have a sentence of their own, or are of the training rows. */
const isStatedElsewhere = (name: string): boolean =>
  /^(?:train\..*|auc|aucMargin|meanSiteAuc|brier|calibrationError)$/u.test(name);

/** A model of text is judged by figures such as its perplexity, or by those that only its trainer can compute. */
function listTextFigures({ metrics = {} }: ResultFigures): string[] {
  const own = Object.entries(metrics).filter(([name]) => !isStatedElsewhere(name));
  return own.map(([name, figure]) => `${name} ${figure.toFixed(3)}`);
}

function describeTrivial({ trivial, samples }: ResultFigures): string {
  if (trivial === undefined) return '';
  const prediction = trivial.class === undefined ? 'the mean' : `"${trivial.class}"`;
  if (trivial.samples === samples || trivial.class === undefined) {
    return ` (always ${prediction}: ${formatWithMargin(trivial.accuracy, trivial.margin)})`;
  }

  // Under label skew, the score on some sites' rows says little of the others.
  const withheld = samples - trivial.samples;
  const least = (trivial.accuracy * trivial.samples) / samples;
  const range = `${least.toFixed(3)} to ${(least + withheld / samples).toFixed(3)}`;
  return ` (always ${prediction}: ${range}, as the classes of ${counted(withheld, 'row')} are withheld)`;
}

/** One sentence; none if the scenario has no backdoor. */
function describeSuccess(result: TrainingResult): string[] {
  const backdoor = 'backdoor' in result ? result.backdoor : undefined;
  if (!Schema.is(BackdoorResult)(backdoor)) return [];
  const { success, target, samples, trigger } = backdoor;
  if (success === undefined) return [`The success of the backdoor to "${target}" (${trigger}) was not measured.`];
  const rows = `${counted(samples, 'held-out row')} of other classes`;
  return [`With the backdoor's trigger (${trigger}), ${success.toFixed(3)} of ${rows} become "${target}".`];
}

const rounded = (figure: number, digits = 3): number => Number(figure.toFixed(digits));

const roundedOrEmpty = (figure: number | undefined): number | string => (figure === undefined ? '' : rounded(figure));

function tabulateClasses(classes: NonNullable<ResultFigures['classes']>): Table {
  const hasPrecision = classes.some(({ precision }) => precision !== undefined);
  return tableOf(
    ['class', 'rows', 'recall', ...(hasPrecision ? ['precision'] : [])],
    classes.map((one) => ({
      class: printable(one.class),
      rows: one.samples,
      recall: rounded(one.recall),
      precision: roundedOrEmpty(one.precision),
    })),
  );
}

function tabulateSites(sites: readonly SiteResult[]): Table {
  const columns = ['site', 'rounds', ...(sites.some(({ share }) => share !== undefined) ? ['share'] : [])];
  const digits = sites.length > 50 ? 6 : 3;
  return tableOf(
    columns,
    sites.map(({ site, rounds, share = 0 }) => ({ site: printable(site), rounds, share: rounded(share, digits) })),
  );
}

function tabulateModels(models: NonNullable<TrainingResult['models']>): Table {
  return tableOf(
    ['model', 'round', 'scored on', 'accuracy', 'loss'],
    models.map(({ name, round, isPersonal, samples = 0, accuracy, loss }) => ({
      model: printable(name),
      round,
      'scored on': isPersonal === true ? `${counted(samples, 'row')} of its own` : 'the test rows',
      accuracy: roundedOrEmpty(accuracy),
      loss: roundedOrEmpty(loss),
    })),
  );
}

/** All that the result states. */
export function describeResult(result: TrainingResult): ResultSummary {
  const { evaluation, note, privacy, sites = [], models = [], warnings = [] } = result;
  return {
    sentences: [
      describeFigures(evaluation),
      describeCurves(evaluation),
      describeRareClass(evaluation),
      describeSuccess(result),
      note ?? [],
      privacy ?? [],
    ]
      .flat()
      .map((text) => printable(text)),
    tables: [tabulateClasses(evaluation?.classes ?? []), tabulateSites(sites), tabulateModels(models)].filter(
      ({ rows }) => rows.length > 0,
    ),
    warnings: warnings.map((text) => printable(text)),
    charts: chartCurves(evaluation),
  };
}

/** One sentence if the shared model is older than the others, as after a warm-up, so that no reader mixes their figures. */
function describeLaterModels({ round, models = [] }: TrainingResult): string[] {
  const last = models.reduce((highest, named) => Math.max(highest, named.round), round);
  if (last === round) return [];
  return [`This is the shared model of round ${round}. Named or personal models go on to round ${last}.`];
}

/** The result in a few lines of a terminal, without its tables. */
export function listBriefLines(result: TrainingResult): string[] {
  const { sentences, warnings } = describeResult(result);
  const [worst] = (result.evaluation?.classes ?? []).toSorted((a, b) => a.recall - b.recall);
  const recall = worst && `The lowest recall is ${worst.recall.toFixed(3)}, of "${printable(worst.class)}". `;
  const hasOnlyNamed = result.evaluation === undefined && result.models !== undefined;
  const unscored = sentences.length === 0 ? 'It has no score of its own. ' : '';
  const remark = hasOnlyNamed ? 'There is no shared model, but only named or personal ones. ' : (recall ?? unscored);
  return [
    ...describeLaterModels(result),
    ...sentences,
    `${remark}More is in metrics.json.`,
    ...warnings.map((text) => `warning: ${text}`),
  ];
}

/** All of the result as lines of a terminal. */
export function listResultLines(result: TrainingResult): string[] {
  const { sentences, tables, warnings } = describeResult(result);
  const tableLines = tables.flatMap(({ columns, rows }) => [
    ...alignedLines({ columns, rows: rows.slice(0, shownRowsMax) }),
    ...(rows.length > shownRowsMax ? [`and ${rows.length - shownRowsMax} more in metrics.json`] : []),
  ]);
  return [...sentences, ...tableLines, ...warnings.map((warning) => `warning: ${warning}`)];
}
