/**
 * What the seeds of a study decide, and the warnings of a study whose seeds changed nothing.
 *
 * A run's seed decides faults and timing. The data, first weights and batches of a training follow from a key of its
 * section, such as `training.seed`, so that the runs of a hunt can share what they compute. A study must set that key
 * too, or its intervals describe one training that was repeated.
 */
import type { Loaded } from '../../scenario/load.ts';
import { nodeAt } from '../../scenario/text/source.ts';
import { cellText, type Cell } from './grid.ts';
import type { ChosenMeasure } from './measures/define.ts';
import { passedMeasure } from './measures/registry.ts';
import type { StudyPlan } from './plan.ts';
import { inSection, plainChange, sectionWord } from './settings.ts';
import type { CellEstimate } from './summary.ts';

/** The key that seeds a training of a cell. */
export interface TrainingSeed {
  /** Such as `training.seed`. */
  readonly path: string;
  /**
   * Where its value comes from. It is the seed of each run if the study lists it under `alsoSeeded`, or if that is
   * `implied` because nothing sets it. Otherwise all runs of the cell have the same value: that of an `axis`, one that
   * is `written` for all cells, or the `default`, which a training that starts from a trained model keeps.
   */
  readonly source: 'alsoSeeded' | 'implied' | 'axis' | 'written' | 'default';
  /** The key of the trained model from which the training starts, such as `training.start`, if there is one. */
  readonly trainedModel?: string;
}

/** The training seeds of a cell, given its scenario with the study's own changes. */
export function findTrainingSeeds(
  { scenario, registry, root }: Extract<Loaded, { kind: 'loaded' }>,
  cell: Cell,
  alsoSeeded: readonly string[],
): TrainingSeed[] {
  const inCell = (path: string): string => inSection(plainChange(path, 0, root.at), cell.section).path.join('.');
  const sourceOf = (section: string, key: string, hasTrainedModel: boolean): TrainingSeed['source'] => {
    const isThisKey = (path: string): boolean => inCell(path) === `${section}.${key}`;
    if (alsoSeeded.some(isThisKey)) return 'alsoSeeded';
    if (cell.changes.some(({ path }) => isThisKey(path.join('.')))) return 'axis';
    if (nodeAt(root, [section, key]) !== undefined) return 'written';
    // Another seed may split the data anew, and so score a trained model on rows that it has learned.
    return hasTrainedModel ? 'default' : 'implied';
  };

  return Object.entries(scenario.sections).flatMap(([section, values]) => {
    const definition = registry.sections.get(section);
    const key = definition?.trainingSeedKey?.(values);
    if (key === undefined) return [];
    const modelKey = definition?.trainedModelKey?.(values);
    const seed = { path: `${section}.${key}`, source: sourceOf(section, key, modelKey !== undefined) };
    return [modelKey === undefined ? seed : { ...seed, trainedModel: `${section}.${modelKey}` }];
  });
}

/** The paths that get the seed of each run although the study does not list them. */
export const listImpliedPaths = (seeds: readonly TrainingSeed[]): string[] =>
  seeds.filter(({ source }) => source === 'implied').map(({ path }) => path);

const isFixed = ({ source }: TrainingSeed): boolean => source !== 'alsoSeeded' && source !== 'implied';

/** Whether a measure scores a trained model, directly or as in `{ measure: mean-of, with: { of: accuracy } }`. */
function isOfModel({ measure, parameters }: ChosenMeasure): boolean {
  return [measure, String(parameters['of'])].some((name) => /^loss$|accuracy$|^metrics\./iu.test(name));
}

const isConstant = ({ estimate, missing }: CellEstimate): boolean => missing === 0 && estimate.min === estimate.max;

/**
 * The estimates that show that the seeds changed nothing; none if the seeds changed one of them. If the study scores a
 * model, only those scores count, because times and traffic vary in any simulation. Contrasts and `passed` never count.
 */
function findUnchanged(plan: StudyPlan, estimates: readonly CellEstimate[]): CellEstimate[] {
  const comparable = estimates.filter(
    ({ measure, estimate }) => plan.measures.includes(measure) && measure.measure !== passedMeasure && estimate.n > 1,
  );
  const comparableOfModel = comparable.filter(({ measure }) => isOfModel(measure));
  const decisive = comparableOfModel.length > 0 ? comparableOfModel : comparable;
  return decisive.every(isConstant) ? decisive : [];
}

/** Among the estimates of one cell, those that only repeat one training, because its seed is fixed. */
export function findRepeated(plan: StudyPlan, cell: Cell, estimates: readonly CellEstimate[]): CellEstimate[] {
  return plan.trainingSeeds[cell.index]!.some(isFixed) ? findUnchanged(plan, estimates) : [];
}

/** What a reader must know if the seeds changed nothing, or left the training alone, with the remedy. */
export function describeIdleSeeds(plan: StudyPlan, estimates: readonly CellEstimate[]): string[] {
  const repeated = estimates.filter(({ isRepeated }) => isRepeated === true);
  if (repeated.length > 0) return [describeRepeatedTraining(plan, repeated)];

  const unchanged = findUnchanged(plan, estimates);
  if (unchanged.length === 0) return describeNarrowIntervals(plan, estimates);
  const remedy = plan.trainingSeeds.some((seeds) => seeds.length > 0)
    ? 'If the training draws nothing at random, one seed is enough. Otherwise add a finer measure, such as loss.'
    : 'Add something that seeds decide, such as chaos, or list the keys that seed your roles under alsoSeeded.';
  return [
    `The seeds changed nothing in ${nameColumns(unchanged)}: all runs of a cell gave the same values, ` +
      `so the intervals do not show how much a result can vary. ${remedy}`,
  ];
}

const nameColumns = (estimates: readonly CellEstimate[]): string =>
  [...new Set(estimates.map(({ measure }) => measure.column))].join(', ');

/** Warns if only faults and timing have varied a model's scores, which another training would vary far more. */
function describeNarrowIntervals(plan: StudyPlan, estimates: readonly CellEstimate[]): string[] {
  // Whoever writes the training's seed has chosen to keep it.
  const listDefaults = ({ cell }: CellEstimate): TrainingSeed[] =>
    plan.trainingSeeds[cell.index]!.filter(({ source }) => source === 'default');
  const narrow = estimates.filter(
    (one) => isOfModel(one.measure) && one.estimate.n > 1 && listDefaults(one).length > 0,
  );
  if (narrow.length === 0) return [];

  const fixed = narrow.flatMap(listDefaults);
  return [
    'The seeds vary faults and timing, but not the data, first weights or batches, so the intervals of ' +
      `${nameColumns(narrow)} may be too narrow. ${describeRemedy(plan, fixed)}`,
  ];
}

const listPaths = (seeds: readonly TrainingSeed[]): string[] => [...new Set(seeds.map(({ path }) => path))];

function describeRepeatedTraining(plan: StudyPlan, repeated: readonly CellEstimate[]): string {
  const cells = [...new Set(repeated.map(({ cell }) => cell))];
  const fixed = cells.flatMap(({ index }) => plan.trainingSeeds[index]!.filter(isFixed));
  const where =
    cells.length === plan.cells.length
      ? ''
      : ` in ${cells.length} of ${plan.cells.length} cells, such as ${cellText(cells[0]!)}`;
  return (
    `The seeds changed nothing in ${nameColumns(repeated)}${where}: the runs of a cell have the same ` +
    `${listPaths(fixed).join(' or ')}, so they repeat one training, and the intervals say nothing about another. ` +
    describeRemedy(plan, fixed)
  );
}

function describeRemedy(plan: StudyPlan, fixed: readonly TrainingSeed[]): string {
  const paths = listPaths(fixed);
  const kept = fixed.find(({ trainedModel }) => trainedModel !== undefined);
  if (kept !== undefined) {
    return (
      `Another seed may split the data anew, and score the model of ${kept.trainedModel} on rows that it has ` +
      `learned. Only if it has learned none of these data, add "alsoSeeded: [${kept.path}]" to the study. ` +
      'A model that Orrery has trained on other data of yours also needs "heldOutIsNew: true" beside start.'
    );
  }
  if (fixed.every(({ source }) => source === 'axis')) {
    const advice = 'For intervals over trainings, remove that key from the axis, and list it under alsoSeeded.';
    return `An axis sets ${paths.join(' or ')}, so one seed is enough. ${advice}`;
  }

  const removal = `remove ${paths.join(' and ')} from the scenario`;
  // `alsoSeeded` applies to all cells, and a cell refuses the path of a section that it lacks.
  const isInAllCells = (path: string): boolean =>
    plan.trainingSeeds.every((seeds) => seeds.some((seed) => seed.path === path));
  const hasSections = plan.cells.every(({ section }) => section !== undefined);
  if (!paths.every(isInAllCells) && !hasSections) return `To vary the training, ${removal}.`;

  const listed = paths.every(isInAllCells) ? paths.join(', ') : `${sectionWord}.seed`;
  return `To vary the training, add "alsoSeeded: [${listed}]" to the study, or ${removal}.`;
}
