/**
 * Reads a study file, and reports every problem with its line and column.
 *
 * What is checked here needs no scenario: keys, forms, axes with values and labels, seeds, charts that refer to
 * existing axes and measures, and the total number of runs.
 */
import { limits } from '../../kernel/limits.ts';
import { nearestWord } from '../../scenario/nearest-word.ts';
import { inOrderOfPlace, type KeyPath, type Problem, type ReportProblem } from '../../scenario/problems.ts';
import { readText } from '../../scenario/read-text.ts';
import { openScenario } from '../../scenario/resolve.ts';
import { decodeSource } from '../../scenario/text/decode-source.ts';
import { otherKind } from '../../scenario/text/file-kinds.ts';
import { nodeAt, placeOf, type SourceNode } from '../../scenario/text/source.ts';
import { candidatesOf, isRatio } from './contrasts.ts';
import { cellCount, type Axis, type Cell, type AxisValue, type Label } from './grid.ts';
import { seedsOf } from './seeds.ts';
import { changesOf } from './settings.ts';
import {
  curveAxes,
  studySchema,
  type DecodedAxis,
  type DecodedChart,
  type DecodedMeasureChoice,
  type DecodedSeeds,
  type DecodedStudy,
} from './words.ts';

export interface StudyRequest {
  /** The path of the study file, as the user wrote it. */
  readonly file: string;
  /** The values of the `--set` flags: paths in the study file. */
  readonly overrides: readonly string[];
  /** Overrides the seeds of the file, and of its small grid. */
  readonly seeds?: DecodedSeeds;
  /** `small` takes the values and seeds of the key `small`. */
  readonly grid: 'full' | 'small';
}

/** A study file that is well-formed; what it asks of its scenario is not known yet. */
export interface StudyFile {
  readonly words: DecodedStudy;
  readonly root: SourceNode;
  readonly axes: readonly Axis[];
  readonly seeds: readonly number[];
}

export type StudyRead =
  | { readonly kind: 'read'; readonly study: StudyFile }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** Reads a study file and checks what can be checked without its scenario. */
export async function readStudy(request: StudyRequest): Promise<StudyRead> {
  const text = await readText(request.file, 'study file');
  if (text.kind === 'refused') return text;
  const opened = openScenario(text.text, request.file, request.overrides);
  if (opened.kind === 'refused') return opened;
  const decoded = decodeSource(studySchema, opened.root);
  if (decoded.kind === 'refused') {
    const other = otherKind(opened.root, 'study');
    return other === undefined ? decoded : { kind: 'refused', problems: [other] };
  }
  const { root } = decoded;
  const words = decoded.value as DecodedStudy;
  const problems: Problem[] = [];
  const report: ReportProblem = (path, message, nearest) =>
    void problems.push({ message, ...placeOf(root, path), ...(nearest === undefined ? {} : { nearest }) });
  const axes = axesOf(words, root, request.grid, report);
  const seeds = seedsAsked(words, request, report);
  checkCharts(words, report);
  checkContrasts(words, axes, report);
  if (request.grid === 'full') checkPublished(words, axes, report);
  checkSize(axes, seeds, report);
  if (problems.length > 0) return { kind: 'refused', problems: inOrderOfPlace(problems) };
  return { kind: 'read', study: { words, root, axes, seeds } };
}

function seedsAsked(
  words: DecodedStudy,
  { seeds: asked, grid }: StudyRequest,
  report: ReportProblem,
): readonly number[] {
  const small = grid === 'small' ? words.small?.seeds : undefined;
  const seeds = seedsOf(asked ?? small ?? words.seeds);
  if (typeof seeds !== 'string') return seeds;
  report(asked === undefined && small !== undefined ? ['small', 'seeds'] : ['seeds'], seeds);
  return [];
}

/** What a measure is called in the table. */
export function columnOf(words: DecodedMeasureChoice): string {
  return typeof words === 'string' ? words : (words.as ?? words.measure);
}

const measuresIn = ({ measures }: DecodedStudy): string[] => [...measures.map(columnOf), 'passed'];
const columnsIn = (words: DecodedStudy): string[] => [
  ...measuresIn(words),
  ...(words.contrasts ?? []).map(({ as }) => as),
];

function checkColumn(word: string, known: readonly string[], path: KeyPath, report: ReportProblem): void {
  if (known.includes(word)) return;
  const message = `"${word}" is not a measure of this study: name it under "measures", which has ${[...new Set(known)].join(', ')}`;
  report(path, message, nearestWord(word, known));
}

/** Checks labels that are given by the name of their axis. */
function checkLabels(given: Cell['labels'], axes: readonly Axis[], path: KeyPath, report: ReportProblem): void {
  const names = axes.map(({ name }) => name);
  for (const [name, label] of Object.entries(given)) {
    const labels = axes.find((axis) => axis.name === name)?.values.map((value) => String(value.label));
    if (labels === undefined) {
      report([...path, name], `"${name}" is not an axis of this study`, nearestWord(name, names));
    } else if (!labels.includes(String(label))) {
      report([...path, name], `"${label}" is not in this grid: expected ${labels.join(', ')}`);
    }
  }
}

function checkPublished(words: DecodedStudy, axes: readonly Axis[], report: ReportProblem): void {
  if (words.published === undefined) return;
  checkColumn(words.published.of, columnsIn(words), ['published', 'of'], report);
  words.published.figures.forEach(({ cell }, index) => {
    const path = ['published', 'figures', index, 'cell'];
    checkLabels(cell, axes, path, report);
    const missing = axes.find(({ name }) => !Object.hasOwn(cell, name));
    if (missing !== undefined) report(path, `names no single cell: add a label of the axis "${missing.name}"`);
  });
}

function checkContrasts(words: DecodedStudy, axes: readonly Axis[], report: ReportProblem): void {
  const { contrasts = [], sensitivity = [] } = words;
  const measures = measuresIn(words);
  const columns = columnsIn(words);
  contrasts.forEach((contrast, index) => {
    const { as, minus, over, baseline, relative } = contrast;
    const path = ['contrasts', index];
    if (columns.indexOf(as) < measures.length + index) {
      report([...path, 'as'], `two columns are called "${as}": give one another name`);
    }
    for (const word of candidatesOf(contrast)) checkColumn(word, measures, [...path, 'of'], report);
    for (const [key, word] of Object.entries({ minus, over })) {
      if (word !== undefined) checkColumn(word, measures, [...path, key], report);
    }
    if (isRatio(contrast) && candidatesOf(contrast).length > 1) {
      report([...path, 'of'], 'a ratio takes one measure: name only one');
    }
    if (relative === true && (baseline === undefined || over !== undefined)) {
      report([...path, 'relative'], 'needs a "baseline", and no "over"');
    }
    checkLabels(baseline ?? {}, axes, [...path, 'baseline'], report);
  });
  sensitivity.forEach((word, index) => {
    checkColumn(word, columns, ['sensitivity', index], report);
    const contrast = contrasts.find(({ as }) => as === word);
    if (contrast !== undefined && isRatio(contrast)) {
      report(['sensitivity', index], 'is a ratio of means, which no single run has: name its parts');
    }
  });
}

function checkClaims(chart: DecodedChart, columns: readonly string[], path: KeyPath, report: ReportProblem): void {
  if (chart.chart !== 'study-regions') {
    const key = (['regions', 'otherwise', 'marks'] as const).find((one) => chart[one] !== undefined);
    if (key !== undefined) report([...path, key], 'belongs to the chart study-regions');
    return;
  }
  if ((chart.regions ?? []).length === 0) {
    report(path, 'a study-regions needs "regions", such as [{ label: low, of: accuracy, below: 0.9 }]');
  }
  if (chart.colour !== undefined) report([...path, 'colour'], 'the regions decide the colour: remove it');
  for (const key of ['regions', 'marks'] as const) {
    chart[key]?.forEach(({ of, above, below }, index) => {
      checkColumn(of, columns, [...path, key, index, 'of'], report);
      const bounds = [above, below].filter((bound) => bound !== undefined);
      if (bounds.length !== 1) {
        report([...path, key, index], 'expected exactly one of above and below');
      }
    });
  }
}

function checkCharts(words: DecodedStudy, report: ReportProblem): void {
  const columns = columnsIn(words);
  const axes = Object.keys(words.axes);
  (words.charts ?? []).forEach((chart, index) => {
    checkClaims(chart, columns, ['charts', index], report);
    if (chart.chart === 'study-curves' && !curveAxes.some((name) => name === chart.x)) {
      report(['charts', index, 'x'], `a curve runs along ${curveAxes.join(', ')}`, nearestWord(chart.x, curveAxes));
    }
    for (const [key, wanted] of wantedBy(chart)) {
      const word = chart[key];
      if (word === undefined) {
        if (chart.chart === 'study-heat') report(['charts', index], `a ${chart.chart} needs a "${key}"`);
        continue;
      }
      const path = ['charts', index, key];
      if (wanted === 'measure') checkColumn(word, columns, path, report);
      if (wanted === 'measure' || axes.includes(word)) continue;
      report(path, `"${word}" is not an axis of this study: expected ${axes.join(', ')}`, nearestWord(word, axes));
    }
  });
}

/** Which keys of a chart name axes, and which a measure. */
function wantedBy({ chart }: DecodedChart): readonly (readonly ['x' | 'y' | 'colour', 'axis' | 'measure'])[] {
  // Only the roles of the scenario say which measures have curves, so the plan checks that `y`.
  if (chart === 'study-curves') return [['colour', 'axis']];
  if (chart === 'study-heat') {
    return [
      ['x', 'axis'],
      ['y', 'axis'],
      ['colour', 'measure'],
    ];
  }
  if (chart === 'study-regions') {
    return [
      ['x', 'axis'],
      ['y', 'axis'],
    ];
  }
  return [
    ['x', chart === 'study-trade-off' ? 'measure' : 'axis'],
    ['y', 'measure'],
    ['colour', 'axis'],
  ];
}

function checkSize(axes: readonly Axis[], seeds: readonly number[], report: ReportProblem): void {
  const cells = cellCount(axes);
  const product = axes.map(({ values }) => values.length).join(' × ');
  if (cells > limits.studyCellsMax) {
    report(['axes'], `${product} values make ${cells} cells; a study has at most ${limits.studyCellsMax}`);
  } else if (cells * seeds.length > limits.studyRunsMax) {
    const runs = cells * seeds.length;
    report(
      ['seeds'],
      `${cells} cells × ${seeds.length} seeds make ${runs} runs; a study has at most ${limits.studyRunsMax}`,
    );
  }
}

// The axes of a study file, as values with labels and changes.
//
// The small grid keeps the values whose labels it lists, in the order of the full one, and all values
// of the axes that it does not mention.

/** Names of columns that a table has besides its axes. */
const takenNames: ReadonlySet<string> = new Set([
  'measure',
  'unit',
  'n',
  'mean',
  'low',
  'high',
  'min',
  'max',
  'missing',
  'failed',
  'seed',
  'verdict',
  'trace',
  'virtualSeconds',
]);

/** All axes in the order of the file; what is wrong with them is reported. */
export function axesOf(words: DecodedStudy, root: SourceNode, grid: 'full' | 'small', report: ReportProblem): Axis[] {
  const axes = Object.entries(words.axes).map(([name, axis]): Axis => {
    const path: KeyPath = ['axes', name];
    if (takenNames.has(name)) report(path, `"${name}" is a column of every table: give the axis another name`);
    return { name, title: axis.title ?? name, values: valuesOf(axis, path, root, report) };
  });
  if (axes.length === 0) {
    report(['axes'], 'has no axis: expected at least one, such as rule: { path: training.aggregate, values: [mean] }');
  }
  if (grid === 'full') return axes;
  if (words.small === undefined) report([], 'has no small grid: expected a key "small" with axes, seeds or set');
  const kept = words.small?.axes ?? {};
  for (const name of Object.keys(kept)) {
    if (words.axes[name] === undefined) {
      report(
        ['small', 'axes', name],
        `"${name}" is not an axis of this study`,
        nearestWord(name, Object.keys(words.axes)),
      );
    }
  }
  return axes.map((axis) => (kept[axis.name] === undefined ? axis : smaller(axis, kept[axis.name]!, report)));
}

function smaller(axis: Axis, labels: readonly Label[], report: ReportProblem): Axis {
  const known = axis.values.map(({ label }) => String(label));
  const wanted = labels.map(String);
  if (wanted.length === 0) report(['small', 'axes', axis.name], 'keeps no value, so nothing would run');
  wanted.forEach((label, index) => {
    if (known.includes(label)) return;
    report(['small', 'axes', axis.name, index], `"${label}" is not a label of this axis`, nearestWord(label, known));
  });
  return { ...axis, values: axis.values.filter(({ label }) => wanted.includes(String(label))) };
}

function valuesOf(axis: DecodedAxis, path: KeyPath, root: SourceNode, report: ReportProblem): AxisValue[] {
  if (axis.values.length === 0) report([...path, 'values'], 'has no values, so nothing would run');
  const seen = new Set<string>();
  return axis.values.map((words, index) => {
    const place = [...path, 'values', index];
    const value = valueOf(words, axis.path, nodeAt(root, place)!, (message) => report(place, message));
    if (seen.has(String(value.label))) report(place, `the value "${value.label}" is listed twice`);
    seen.add(String(value.label));
    return value;
  });
}

function valueOf(
  words: DecodedAxis['values'][number],
  path: string | undefined,
  node: SourceNode,
  wrong: (message: string) => void,
): AxisValue {
  if (typeof words === 'object') {
    const changes = changesOf(nodeAt(node, ['set']));
    if (changes.length === 0) wrong('sets nothing: expected paths with values under "set"');
    return { label: words.label, ...(words.section !== undefined && { section: words.section }), changes };
  }
  const label = typeof words === 'boolean' ? String(words) : words;
  if (path === undefined) {
    wrong('is a plain value, and the axis has no path to put it at');
    return { label, changes: [] };
  }
  return { label, changes: [{ path: path.split('.'), value: node }] };
}
