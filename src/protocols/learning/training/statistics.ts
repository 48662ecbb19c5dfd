/**
 * The key `training.statistics`: rounds that sum statistics over the rows of all sites (docs/learning/sites.md).
 *
 * They are a training whose model holds sums, so masks, budgets, restarts and delivery are those of any training.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { idleIf, type IdleKeys, type SectionSettings } from '../../../authoring/protocols/sections/idle-keys.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { omitKeys } from '../../../kernel/collections/maps.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { parseEncoding, placedColumns, type Encoding, type Scaling } from '../../../ml/data/encoding.ts';
import {
  parameterCount,
  type DataModel,
  type Model,
  type StatisticsColumn,
  type StatisticsModel,
} from '../../../ml/models/models.ts';
import type { WantedStatistics } from '../../../ml/statistics/site-reading.ts';
import type { RawPrivateOptions } from '../private-training/options.ts';
import { RawSecureSumOptions } from '../secure-sum/options.ts';
import { isFlower } from './flower.ts';
import type { LearningOptions } from './learning.ts';
import { readStartMetadata, provenanceMetadataKeys, type RawStartOptions } from './provenance.ts';
import { declaredEncoding, formatOf, hasSites, type RawSiteOptions } from './site-shape.ts';
import { heldOutIsNewAdvice } from './start-split.ts';

export const statisticsOptionFields = {
  statistics: Schema.optionalKey(Schema.Literals(['columns', 'auc'])).annotateKey({
    description: 'In place of a training, masked sums over all sites: of each column, or for the AUC of start.',
  }),
} as const;

export type RawStatisticsOptions = Schema.Struct.Type<typeof statisticsOptionFields>;

type RawOptions = RawStatisticsOptions &
  RawSiteOptions & {
    readonly privacy?: { readonly mechanism: string };
    readonly start?: string;
    readonly trainer?: string;
  };

/** Optional keys that no statistics use. */
const unusedKeys = [
  'adaptivePenalty',
  'aggregateOptions',
  'averagePersonal',
  'bucketSize',
  'clientMetrics',
  'clippingNorm',
  'compression',
  'earlyStopping',
  'figures',
  'gradientNormMax',
  'l2Penalty',
  'localSteps',
  'localStepsMin',
  'optimizer',
  'personal',
  'preAggregate',
  'rateSchedule',
  'resume',
  'saveEvery',
  'selection',
  'serverRate',
  'serverRateSchedule',
  'strategies',
  'strategy',
  'trustedWorker',
  'weightDecay',
  'workerMomentum',
];
const trainerKeys = ['trainer', 'trainerConfig', 'trainerTimeout', 'trainerProcesses', 'trainerAnswers'];

/** The values that all statistics have, and those that statistics of columns add. */
const fixedValues = { aggregate: 'mean', byzantine: 0, localEpochs: 1, siteMetrics: 'local' };
const withoutModel = { model: 'mlp', start: 'drawn' };

/** One step of DP-SGD on all rows is the Gaussian mechanism, and is charged as that. */
function gaussianMechanism(written: NonNullable<RawPrivateOptions['privacy']>): ValueMap {
  const { adaptiveClip: _, ...privacy } = written;
  return { ...privacy, samplingRate: 1, clip: 1 };
}

/** `missing: fill` needs the mean of each column, which the statistics are to find. Without noise, any will do. */
function withAnyScales({ sites, missing, privacy }: RawOptions): ValueMap {
  if (missing !== 'fill' || privacy !== undefined || sites?.columns === undefined) return {};
  const anyScale = { mean: 0, deviation: 1 };
  const columns = Object.entries(sites.columns).map(([name, values]) => [
    name,
    values === 'number' ? anyScale : values,
  ]);
  return { sites: { ...sites, columns: Object.fromEntries(columns) } };
}

/** Turns the decoded section of any training at sites into that of its statistics, if it asks for them. */
export function asStatistics(section: ValueMap): ValueMap {
  const { statistics, privacy, secureAggregation } = section as RawStatisticsOptions & RawPrivateOptions;
  if (statistics === undefined) return section;

  const dropped = statistics === 'columns' ? [...unusedKeys, ...trainerKeys] : unusedKeys;
  return {
    ...omitKeys(section, dropped),
    ...fixedValues,
    ...(statistics === 'columns' && { ...withoutModel, ...withAnyScales(section as unknown as RawOptions) }),
    // With noise, each further round would take a part of the budget.
    rounds: privacy === undefined ? 2 : 1,
    secureAggregation: { ...(secureAggregation ?? Schema.decodeUnknownSync(RawSecureSumOptions)({})), groups: 1 },
    ...(privacy && { privacy: gaussianMechanism(privacy) }),
  };
}

const isSet = ({ at }: SectionSettings): boolean => at('statistics') !== undefined;

export const idleStatisticsKeys: readonly IdleKeys[] = [
  idleIf(
    [
      ...unusedKeys,
      ...Object.keys(fixedValues),
      'rounds',
      'batch',
      'rate',
      'momentum',
      'secureAggregation.groups',
      'sites.samplesMax',
      'trainAlone',
    ],
    isSet,
    'statistics train nothing',
  ),
  idleIf(
    [...trainerKeys, ...Object.keys(withoutModel), 'hidden'],
    ({ at }) => at('statistics') === 'columns',
    'statistics of columns need no model',
  ),
  idleIf(
    ['decimal', 'sites.heldOut'],
    ({ at }) => at('statistics') === 'columns',
    'each site counts all its rows, and reads their numbers in its own way',
  ),
  idleIf(
    ['missing'],
    ({ at }) => at('statistics') === 'columns' && at('missing') !== 'fill',
    'statistics of columns count the gaps',
  ),
  idleIf(
    ['privacy.clip', 'privacy.samplingRate', 'privacy.adaptiveClip'],
    isSet,
    "statistics take every person's rows once, within fixed bounds",
  ),
];

/** Each has two histograms of 2,048 bins. */
const scoredClassesMax = 100;

function refuse(message: string, ...path: readonly string[]): never {
  throw new SectionRefused(message, path.length === 0 ? ['statistics'] : path);
}

function refuseUnscorable(raw: RawOptions, { predicts, outputs }: Encoding): void {
  if (predicts !== 'classes') refuse('an AUC needs classes, and training.sites has targets');
  if (outputs.length > scoredClassesMax) refuse(`an AUC is computed for at most ${scoredClassesMax} classes`);
  if (raw.start === 'drawn') refuse('name the model to measure, as in start: models/hospitals/model.safetensors');
  if (raw.sites?.heldOut === 0) {
    refuse('an AUC needs rows that the model has not seen: train it again without this key', 'sites', 'heldOut');
  }
  if (isFlower(raw.trainer)) refuse('a Flower client gives no score for each row, so it has no pooled AUC');
}

/** Throws `SectionRefused` if the section asks for statistics that its sites, data or privacy do not allow. */
export function refuseUnfitStatistics(raw: RawOptions, sites: number): void {
  if (raw.statistics === undefined) return;
  if (!hasSites(raw)) refuse('needs dataset: sites; `orrery data show FILE` describes data that you have');
  if (sites < 2) refuse("the sums of one site would be that site's own figures: statistics need two sites or more");
  if (formatOf(raw.sites) === null) refuse('needs data that Orrery reads: write training.sites.columns');
  if (raw.privacy?.mechanism === 'dp-fedavg') {
    const why = "noise that hides a site's whole data would be as large as the sums";
    refuse(`${why}: write dp-sgd, which gives statistics the noise that hides one person`, 'privacy', 'mechanism');
  }

  const encoding = declaredEncoding(raw)!;
  if (raw.statistics === 'auc') return refuseUnscorable(raw, encoding);
  if (encoding.columns === null) refuse('only tables have columns, and the sites have arrays or images');
  if (encoding.kind === 'text') refuse('free text cannot be summed: declare numbers or categories under sites.columns');

  const unbounded = columnsOf(raw).find(({ categories, scale }) => categories === undefined && scale === undefined);
  if (raw.privacy === undefined || unbounded === undefined) return;
  const remedy = 'declare a rough scale from public knowledge, as in { mean: 50, deviation: 20 }';
  refuse(`noise needs bounds for each number: ${remedy}`, 'sites', unbounded.under, unbounded.name);
}

/** The columns of a table as the scenario declares them, and then what is learned. */
function columnsOf(raw: RawSiteOptions): StatisticsColumn[] {
  const { columns, features, label, outputs, predicts, targets } = declaredEncoding(raw)!;

  const makeNumberColumn = (
    name: string,
    under: 'columns' | 'targets',
    scaling: Scaling,
    at: number,
  ): StatisticsColumn => {
    if (scaling === null || raw.sites?.[under]?.[name] === 'number') return { name, under };
    return { name, under, scale: { mean: scaling.means[at]!, deviation: scaling.deviations[at]! } };
  };
  const featureColumns = [...placedColumns(columns!).values()].map(
    ({ column: name, kind, texts, slot }): StatisticsColumn =>
      kind === 'number'
        ? makeNumberColumn(name, 'columns', features, slot)
        : { name, under: 'columns', categories: texts },
  );

  const withFills = featureColumns.map((column) => {
    const written = Object(raw.sites?.columns?.[column.name]) as Required<Pick<StatisticsColumn, 'fill'>>;
    return Object.hasOwn(written, 'fill') ? { ...column, fill: written.fill } : column;
  });

  if (predicts === 'classes') return [...withFills, { name: label!, under: 'classes', categories: outputs }];
  return [...withFills, ...outputs.map((name, at) => makeNumberColumn(name, 'targets', targets, at))];
}

/** Whether the model's file says that it was trained with `privacy`. */
function followsPrivacy(raw: RawStartOptions, files: PrepareInput['files']): boolean {
  return readStartMetadata(raw, files)?.[provenanceMetadataKeys.privacy]?.includes('"mechanism":') === true;
}

/** What the sites are asked for; undefined in a training. A deployed site has the `prepared` model, and no files. */
export function wantedStatistics(
  raw: RawOptions,
  source: Pick<PrepareInput, 'files'> | { readonly prepared: Model },
): WantedStatistics | undefined {
  const isNoised = raw.privacy !== undefined;
  if (raw.statistics !== 'auc') return raw.statistics && { isNoised, of: 'columns', columns: columnsOf(raw) };
  if ('files' in source) return { isNoised, of: 'auc', followsPrivacy: followsPrivacy(raw, source.files) };
  return { isNoised, of: 'auc', followsPrivacy: 'followsPrivacy' in source.prepared && source.prepared.followsPrivacy };
}

function modelOf(wanted: WantedStatistics, { model, start, modelProvenance }: LearningOptions): StatisticsModel {
  if (wanted.of === 'columns') return { name: 'statistics', ...wanted };

  if (modelProvenance?.hasOtherSplit === true) {
    const why = 'Orrery cannot show that the sites hold out the same rows as when this model was trained';
    refuse(`${why}, so its AUC could be too high. ${heldOutIsNewAdvice}`, 'start');
  }
  const classNames = present(parseEncoding(modelProvenance?.encoding), 'the encoding of sites').outputs;
  const weights = present(start, 'the weights of a scored model');
  return { name: 'statistics', ...wanted, scored: model as DataModel, weights, classNames };
}

/** Puts the sums in the place of the model. Each site weighs 1, so that the total of a round is their plain sum. */
export function withStatistics(raw: RawOptions, learning: LearningOptions, input: PrepareInput): LearningOptions {
  const wanted = wantedStatistics(raw, input);
  if (wanted === undefined) return learning;
  const sites = {
    ...present(learning.sites, 'the sites of statistics'),
    samplesUnit: 1,
    samplesMax: Number.MAX_SAFE_INTEGER,
  };
  const model = modelOf(wanted, learning);
  const start = input.write(new Uint8Array(4 * parameterCount(model)));
  return { ...learning, model, start, samplesEach: 1, sites };
}

/**
 * Whether the statistics are complete: the last round changed the sums and, where two sums are needed, an earlier round
 * had changed the zeros of `start`. A skipped round changes nothing, so another round follows it.
 */
export function hasAllSums(
  { start, rounds }: Pick<LearningOptions, 'start'> & { readonly rounds: number },
  { model, modelBefore }: { readonly model: BlobRef | null; readonly modelBefore: BlobRef | null },
): boolean {
  if (modelBefore === null || model?.blob === modelBefore.blob) return false;
  return rounds === 1 || modelBefore.blob !== start?.blob;
}

/** For the statistic `auc`, returns the model whose AUC is measured. Any other model is returned unchanged. */
export const learningModelOf = (model: Model): Model =>
  model.name === 'statistics' && model.of === 'auc' ? model.scored : model;
