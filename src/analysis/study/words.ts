/**
 * The schema of a study file: scenario × axes × seeds → table → charts.
 *
 * It checks only keys and their forms. Consistency (whether an axis of a chart is one of the study's, how many runs
 * there are) is checked in study-file.ts; whether a path names something in the scenario is decided when the scenario
 * is resolved with it.
 */
import * as Schema from 'effect/Schema';
import { DurationUs, SizeBytes } from '../../authoring/protocols/schemas/quantities.ts';
import { ScenarioName } from '../../scenario/name.ts';
import type { LooseSchema } from '../../scenario/words.ts';

const optional = Schema.optionalKey;
const about = (text: string) => ({ description: text });

const nameForm = 'a name of letters, digits and dashes that begins in lower case';
/** The name of a column. It may have capitals, because measures such as `backdoorSuccess` have them. */
const Name = Schema.String.check(
  Schema.isPattern(/^[a-z0-9][a-zA-Z0-9]*(?:-[a-zA-Z0-9]+)*$/u, { expected: nameForm }),
  Schema.isMaxLength(80),
);

const columnForm = `${nameForm}, or a trainer's metric such as metrics.auc`;
/** The name of a column, which may also be that of a trainer's metric. */
const Column = Schema.String.check(
  Schema.isPattern(/^[a-z0-9][a-zA-Z0-9]*(?:(?:-[a-zA-Z0-9]+)*|\.[\w@./+ -]{1,70})$/u, { expected: columnForm }),
  Schema.isMaxLength(80),
);

const pathForm = 'a path by keys such as training.rounds';
const Path = Schema.String.check(Schema.isPattern(/^[^.\s=]+(?:\.[^.\s=]+)*$/u, { expected: pathForm }));

/** Paths with their values; nested maps extend the path, as in a scenario file. */
const Settings = Schema.Record(Schema.String, Schema.Unknown);

const Scalar = Schema.Union([Schema.String, Schema.Finite, Schema.Boolean]);
const Label = Schema.Union([Schema.String, Schema.Finite]);

/** One value of an axis: a scalar for the axis's path, or several paths under one label. */
const AxisValue = Schema.Union([
  Scalar,
  Schema.Struct({
    label: Label.annotate(about('The label in tables and charts.')),
    section: optional(
      Schema.String.annotate(about("The section that $section stands for in the paths of this value's cells.")),
    ),
    set: Settings.annotate(about('What this value sets, by path.')),
  }),
]).annotate({ expected: 'a plain value, or { label, set }' });

const Axis = Schema.Struct({
  title: optional(Schema.String.annotate(about('What charts and tables call the axis, its unit in brackets.'))),
  path: optional(Path.annotate(about('The path of the scenario that plain values are put at, as for --set.'))),
  values: Schema.Array(AxisValue).annotate(about('The values that are tried, in the order of the table.')),
});

const seedsForm = 'a seed, a range such as 1..5, or a list of seeds';
const Seed = Schema.Int.check(
  Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }, { expected: seedsForm }),
);
const Seeds = Schema.Union([
  Seed,
  Schema.String.check(Schema.isPattern(/^\d{1,15}\.\.\d{1,15}$/u, { expected: seedsForm })),
  Schema.Array(Seed),
]).annotate({ expected: seedsForm, description: 'The seeds of each cell.' });

const MeasureWords = Schema.Union([
  Column,
  Schema.Struct({
    measure: Schema.String.annotate(about('The name of a measure; `orrery study --measures` lists them.')),
    as: optional(Name.annotate(about('What the table calls it; the name of the measure when left out.'))),
    with: optional(Schema.Record(Schema.String, Schema.Unknown).annotate(about('The options of the measure.'))),
  }),
]).annotate({ expected: 'the name of a measure, or { measure, as, with }' });

const Contrast = Schema.Struct({
  as: Name.annotate(about('What the table calls it.')),
  of: Schema.Union([Column, Schema.Array(Column).check(Schema.isMinLength(1))]).annotate(
    about('A measure; of several, the greatest.'),
  ),
  minus: optional(Column.annotate(about('A measure that is subtracted in each run.'))),
  baseline: optional(
    Schema.Record(Schema.String, Label).annotate(about('By axis, the label of the cell whose figure is subtracted.')),
  ),
  relative: optional(Schema.Boolean.annotate(about('Divides by the figure of the baseline instead.'))),
  over: optional(
    Column.annotate(about('A measure by which it is divided; with a baseline, by the difference of that measure.')),
  ),
});

const Claim = Schema.Struct({
  label: Schema.String,
  of: Column.annotate(about('A measure or a contrast.')),
  above: optional(Schema.Finite),
  below: optional(Schema.Finite),
});

/** The charts that a study can have: reports/charts/NAME.json each. */
export const chartNames = [
  'study-curves',
  'study-lines',
  'study-bars',
  'study-heat',
  'study-regions',
  'study-trade-off',
  'study-magnitudes',
] as const;

/** What may run along a `study-curves`. */
export const curveAxes = ['round', 'seconds', 'bytes'] as const;
export type CurveAxis = (typeof curveAxes)[number];

const Chart = Schema.Struct({
  chart: Schema.Literals(chartNames).annotate({ title: 'chart' }),
  title: optional(Schema.String),
  x: Schema.String.annotate(
    about(
      'The axis of the study that runs along the chart; for study-trade-off a measure; for study-curves round, seconds or bytes.',
    ),
  ),
  y: Schema.String.annotate(about('A measure of the study; for study-heat and study-regions an axis.')),
  colour: optional(Schema.String.annotate(about('The axis that is told apart by colour; for study-heat the measure.'))),
  regions: optional(
    Schema.Array(Claim)
      .check(Schema.isMaxLength(4))
      .annotate(about('Of study-regions: the claims that colour a cell.')),
  ),
  otherwise: optional(
    Schema.String.annotate(about('Of study-regions: the label of the cells in which all claims are false.')),
  ),
  marks: optional(
    Schema.Array(Claim)
      .check(Schema.isMaxLength(3))
      .annotate(about('Of study-regions: claims that add a sign to a cell.')),
  ),
});

/** Figures from elsewhere, such as a paper, that are shown beside those of the full grid. */
const Published = Schema.Struct({
  source: Schema.String.annotate(about('Where the figures are from, and what they are.')),
  of: Column.annotate(about('The measure or contrast that they correspond to.')),
  figures: Schema.Array(
    Schema.Struct({
      cell: Schema.Record(Schema.String, Label).annotate(about('By axis, the label of the cell.')),
      value: Schema.Finite,
    }),
  ).check(Schema.isMinLength(1)),
  relative: optional(
    Schema.Boolean.annotate(about('Shows ratios to the first figure instead of differences, for unlike settings.')),
  ),
  remarks: optional(
    Schema.Array(Schema.String).annotate(about('Sentences on the differences, shown below the table.')),
  ),
});

/** The same study on fewer values and seeds, for tests and a first look. */
const Small = Schema.Struct({
  set: optional(Settings),
  axes: optional(
    Schema.Record(Schema.String, Schema.Array(Label)).annotate(about('Labels of the values that are kept.')),
  ),
  seeds: optional(Seeds),
});

const Words = Schema.Struct({
  name: ScenarioName,
  about: Schema.String.annotate(about('What the study asks, in a sentence or two.')),
  scenario: Schema.String.annotate(about('The scenario file, relative to this file.')),
  set: optional(Settings.annotate(about('What every run sets, by path.'))),
  axes: Schema.Record(Schema.String, Axis),
  seeds: Seeds,
  alsoSeeded: optional(
    Schema.Array(Path).annotate(
      about('Paths that are set to the seed as well, such as a key that seeds a role of your own.'),
    ),
  ),
  measures: Schema.Array(MeasureWords),
  contrasts: optional(Schema.Array(Contrast)),
  sensitivity: optional(
    Schema.Array(Name).annotate(about('The measures and contrasts whose variance is divided among the axes.')),
  ),
  published: optional(Published),
  charts: optional(Schema.Array(Chart)),
  limits: optional(
    Schema.Struct({
      time: optional(DurationUs.annotate(about('Wall time after which a run counts as hung.'))),
      memory: optional(SizeBytes.annotate(about('Heap of the process that makes a run.'))),
    }),
  ),
  small: optional(Small),
});

export type DecodedStudy = typeof Words.Type;
export type DecodedAxis = typeof Axis.Type;
export type DecodedChart = typeof Chart.Type;
export type DecodedContrast = typeof Contrast.Type;
export type PublishedFigures = typeof Published.Type;
export type DecodedClaim = typeof Claim.Type;
export type DecodedSeeds = typeof Seeds.Type;
export type DecodedMeasureChoice = typeof MeasureWords.Type;

/** The schema of a study file. */
export const studySchema = Words as unknown as LooseSchema;
