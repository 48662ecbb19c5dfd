/**
 * At the start of a deployed node, checks that its scenario can continue the training in its records, and recodes the
 * data to the stored model's encoding. node-provenance.ts says where terms and periods are defined.
 */
import * as Schema from 'effect/Schema';
import type { NodeAtStart, OpenProvenance } from '../../../authoring/protocols/results/provenance.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { DatasetRefused, decodeDataset, encodeDataset } from '../../../ml/data/dataset.ts';
import { fitTo, isSame, parseEncoding, placedColumns, whyUnmatched } from '../../../ml/data/encoding.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { recoded } from '../../../ml/data/recoding.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import type { Metadata } from '../../../ml/models/safetensors.ts';
import { personalRowsKey, readRowEncodings } from '../../personal-data/store.ts';
import { guardsRows } from '../learner/site.ts';
import { noiseDifference, trainingTermsOf, type TrainingTerms } from '../private-training/terms.ts';
import { blobsIn } from './checkpoint-file.ts';
import { describeConsentFeature } from './consent-features.ts';
import { describePersonFeature } from './data-persons.ts';
import { TrainingProvenance } from './node-provenance.ts';
import type { TrainingConfig } from './options.ts';
import { buildMetadata, provenanceMetadataKeys, asTrainedSection } from './provenance.ts';
import { findLearnedSplit, undoEdit, whyOtherSplit, whyOtherUnnamedSplit } from './restarted-split.ts';
import { isTrainingRole, type SiteOptions } from './site-options.ts';
import { markSplit } from './start-split.ts';
import {
  areEqual,
  distinct,
  haveSameTensors,
  newestModelIn,
  describeSizedModel,
  StoredProvenance,
  termsBehind,
  unrecorded,
  type TermsPeriod,
} from './stored-provenance.ts';

/** How far a training has come, according to a node's records. */
interface Progress {
  /** Whether the records hold weights, or a worker's state. */
  readonly hasState: boolean;
  /** For an aggregator: its last round, and the model of that round. */
  readonly round: number;
  readonly model: BlobRef | null;
}

/** The records without the enrolled rows, because those rows outlive a training. */
const recordsOfTraining = (records: ValueMap): ValueMap => omitKey(records, personalRowsKey);

function progressOf({ role, records }: NodeAtStart, earlierProvenance: StoredProvenance | undefined): Progress {
  if (role === 'aggregator') {
    const { round, model } = newestModelIn(records);
    return { hasState: model !== null, round, model };
  }
  const hasWeights = ({ bytes }: BlobRef): boolean =>
    earlierProvenance === undefined || bytes >= 4 * parameterCount(earlierProvenance.model);
  return {
    hasState: role === 'worker' ? 'trained' in records : blobsIn(recordsOfTraining(records)).some(hasWeights),
    round: 0,
    model: null,
  };
}

function describeNewStart({ role, section }: NodeAtStart): string {
  const isLearner = isTrainingRole(role) || (section['learners'] as ValueMap | undefined)?.['role'] === role;
  const mayHaveBudget = role === 'worker' || (isLearner && guardsRows(section));
  const remedy = mayHaveBudget ? 'run `orrery privacy reset` on it' : 'move its records.sqlite and journal away';
  const saving = role === 'aggregator' ? 'save its model with `orrery privacy model` and ' : '';
  return `${saving}${remedy} to begin a new training`;
}

const refusal = (node: NodeAtStart, cause: string, remedies: readonly string[] = [undoEdit]): string =>
  `${cause}. Nothing was changed: ${[...remedies, describeNewStart(node)].join('; or ')}`;

function refuseForbiddenFeature(
  node: NodeAtStart,
  earlierProvenance: StoredProvenance | undefined,
): string | undefined {
  const storedEncoding = parseEncoding(earlierProvenance?.marks[provenanceMetadataKeys.encoding]);
  const { askingConsent, identifying } = asTrainedSection(node.section).modelProvenance ?? {};
  const cause =
    describeConsentFeature(storedEncoding, askingConsent) ?? describePersonFeature(storedEncoding, identifying);
  return cause && `its model ${cause}. Otherwise, ${describeNewStart(node)}. Nothing was changed`;
}

/** Names the columns in which the stored model tells more categories apart than the scenario's data have. */
function adviseOnSpellings({ section }: NodeAtStart, { marks }: StoredProvenance): string {
  const columns = placedColumns(parseEncoding(asTrainedSection(section).modelProvenance?.encoding)?.columns ?? []);
  const merged = (parseEncoding(marks[provenanceMetadataKeys.encoding])?.columns ?? [])
    .filter(({ column, texts }) => texts.length > (columns.get(column)?.texts.length ?? Infinity))
    .map(({ column }) => column);
  if (merged.length === 0) return '';
  return `. Its model has more categories in ${fewOf(merged)}: if those are spellings such as Yes and yes, name the column under verbatim`;
}

function whyOtherModel(
  node: NodeAtStart,
  earlierProvenance: StoredProvenance | undefined,
  heldModel: BlobRef | null,
): string | undefined {
  const { model } = asTrainedSection(node.section);
  const comparison = `than that of the scenario (${describeSizedModel(model)})`;
  if (earlierProvenance !== undefined && !haveSameTensors(earlierProvenance.model, model)) {
    return `it holds another model (${describeSizedModel(earlierProvenance.model)}) ${comparison}${adviseOnSpellings(node, earlierProvenance)}`;
  }
  if (heldModel === null || heldModel.bytes === 4 * parameterCount(model)) return undefined;
  return `it holds another model (${heldModel.bytes / 4} parameters) ${comparison}`;
}

/** The section with its data in the encoding of the records, or the reason why the data cannot be recoded. */
function recodeSection(
  { section, shared }: NodeAtStart,
  text: string | undefined,
  warnings: string[],
): ValueMap | string {
  const { modelProvenance, consent } = asTrainedSection(section);
  const scenarioEncoding = parseEncoding(modelProvenance?.encoding);
  const storedEncoding = parseEncoding(text);
  if (scenarioEncoding === undefined || storedEncoding === undefined || isSame(scenarioEncoding, storedEncoding)) {
    return section;
  }
  const { sites }: SiteOptions = section;
  if (sites !== undefined) {
    return `${sites.sectionKey ?? 'training'}.sites has other columns, classes or scaling than when it began`;
  }
  const fit = fitTo(scenarioEncoding, storedEncoding);
  if (typeof fit === 'string') return fit;
  // Enrolled rows stay as they were encoded, so their scaling cannot follow the scenario.
  const encoding =
    consent?.rows === 'enrolled' && whyUnmatched(scenarioEncoding, storedEncoding) === undefined
      ? storedEncoding
      : fit.encoding;
  warnings.push(`the data have changed since this model's training began. ${fit.notes.join(' ')}`);
  const parts = ['train', 'test'].flatMap((part) =>
    blobsIn(section[part] ?? null).flatMap((ref) => {
      const bytes = shared.find(ref);
      return bytes
        ? [[part, shared.put(encodeDataset(recoded(decodeDataset(bytes, part), scenarioEncoding, encoding)))] as const]
        : [];
    }),
  );
  const adapted: ValueMap = { ...section, ...Object.fromEntries(parts) };
  const { train = null, test = null } = adapted;
  const isMarked = modelProvenance?.splitMark !== undefined && isBlobRef(train) && isBlobRef(test);
  const adaptedProvenance = {
    ...modelProvenance,
    encoding: JSON.stringify(encoding),
    ...(isMarked && { splitMark: markSplit(train, test) }),
  };
  return { ...adapted, modelProvenance: adaptedProvenance };
}

function continuedSection(
  node: NodeAtStart,
  earlierProvenance: StoredProvenance | undefined,
  warnings: string[],
): ValueMap | string {
  const marks = buildMetadata(asTrainedSection(node.section));
  if (earlierProvenance !== undefined) {
    for (const key of [provenanceMetadataKeys.model, provenanceMetadataKeys.dataset]) {
      const [before = 'data of your own', now = 'data of your own'] = [earlierProvenance?.marks[key], marks[key]];
      if (before !== now) warnings.push(`this training began with ${before}, and continues with ${now}`);
    }
  }
  try {
    return recodeSection(node, earlierProvenance?.marks[provenanceMetadataKeys.encoding], warnings);
  } catch (error) {
    if (error instanceof DatasetRefused) return error.message;
    throw error;
  }
}

/** The encoding of a worker's enrolled rows, where it was recorded. */
function enrolledEncoding({ section, records, blobs }: NodeAtStart): string | undefined {
  const { consent } = asTrainedSection(section);
  const [rows] = blobsIn(records[personalRowsKey] ?? null);
  return consent?.rows === 'enrolled' && rows ? readRowEncodings(blobs.get(rows)).get(consent.dataProduct) : undefined;
}

/** The terms of this start, and all periods: first the earlier terms under which the stored state was trained. */
function periodsOf(
  { role, section, records }: NodeAtStart,
  earlierProvenance: StoredProvenance | undefined,
  progress: Progress,
  warnings: string[],
): { readonly terms: TrainingTerms; readonly periods: readonly TermsPeriod[] } {
  const scenarioTerms = trainingTermsOf(section as ValueMap & TrainingConfig);
  // The first weights are in the records by now.
  const terms = { ...scenarioTerms, origin: earlierProvenance?.periods[0]?.terms?.origin ?? scenarioTerms.origin };
  const aggregatorModel = progress.round > 0 ? progress.model!.blob : '';
  const since =
    role === 'worker' && progress.hasState ? toHex(sha256Pure(encode(records['trained']!))) : aggregatorModel;
  const recordedPeriods = earlierProvenance?.periods ?? (progress.hasState ? [unrecorded] : []);
  // Before the first round only the first weights count, and unrecorded terms leave their origin unknown.
  const earlierTerms =
    since === ''
      ? recordedPeriods.map((period) => period.terms).filter((pastTerms) => pastTerms === null)
      : termsBehind(recordedPeriods, since);
  for (const pastTerms of distinct(earlierTerms)) {
    const difference = pastTerms === null ? undefined : noiseDifference(pastTerms.privacy, terms.privacy);
    if (difference !== undefined) {
      warnings.push(`earlier rounds had ${difference}: an artifact counts the weaker settings`);
    }
    if (pastTerms === null && terms.privacy !== null) {
      warnings.push('an earlier Orrery did not record the settings of this training: no artifact will call it private');
    }
  }
  return {
    terms,
    periods: distinct([...earlierTerms.map((pastTerms) => ({ terms: pastTerms, since: '' })), { terms, since }]),
  };
}

/** Outside of federated rounds, no node learns the terms of all other nodes, so a training keeps its first terms. */
function lastingTermsOf({ section }: NodeAtStart): {
  readonly terms: TrainingTerms | null;
  readonly periods: TermsPeriod[];
} {
  if (section['privacy'] === undefined) return { terms: null, periods: [] };
  const terms = trainingTermsOf(section as ValueMap & TrainingConfig);
  return { terms, periods: [{ terms, since: '' }] };
}

/**
 * Refuses terms that differ from the terms that the training began with. Any record shows that the training has begun,
 * even a record without whole weights, such as a share of a checkpoint or a compressed update.
 */
function whyOtherTerms(
  node: NodeAtStart,
  stored: StoredProvenance | undefined,
  terms: TrainingTerms | null,
): string | undefined {
  const firstTerms = stored?.periods[0]?.terms ?? null;
  if (areEqual(firstTerms, terms) || Object.keys(recordsOfTraining(node.records)).length === 0) return undefined;
  const difference =
    noiseDifference(firstTerms?.privacy ?? null, terms?.privacy ?? null) ?? 'other first weights or data';
  return `its training began with ${difference}, and an artifact could not account for both`;
}

/**
 * The metadata of a model that continues from stored weights. It names a split only if all earlier starts had that split
 * too, because the weights may otherwise have learned the rows that are held out now.
 */
function continueMarks(marks: Metadata, earlierMarks: Metadata = {}): Metadata {
  const { personal, split } = provenanceMetadataKeys;
  const kept = marks[split] === earlierMarks[split] ? marks : omitKey(marks, split);
  return { ...kept, ...(personal in earlierMarks && { [personal]: 'true' }) };
}

function openProvenance(node: NodeAtStart, isFederated: boolean): ReturnType<OpenProvenance> {
  const { role, stored } = node;
  if (stored !== undefined && !Schema.is(StoredProvenance)(stored)) {
    return 'a later Orrery wrote its records: use that one';
  }
  const progress = progressOf(node, stored);
  const earlierProvenance = progress.hasState ? stored : undefined;
  const featureRefusal = refuseForbiddenFeature(node, earlierProvenance);
  if (featureRefusal !== undefined) return featureRefusal;

  const warnings: string[] = [];
  const section = continuedSection(node, earlierProvenance, warnings);
  if (typeof section === 'string') return refusal(node, `its model does not fit the scenario's data: ${section}`);
  const otherModel = whyOtherModel(node, earlierProvenance, progress.model);
  if (otherModel !== undefined) return refusal(node, otherModel);
  const { terms, periods } = isFederated
    ? periodsOf(node, earlierProvenance, progress, warnings)
    : lastingTermsOf(node);
  const otherTerms = isFederated ? undefined : whyOtherTerms(node, stored, terms);
  if (otherTerms !== undefined) return refusal(node, otherTerms);

  // A worker's dealt rows come encoded from its aggregator.
  const usesOwnData = !isFederated || role === 'aggregator' || 'sites' in section;
  const isSplitUnnamed = usesOwnData && progress.hasState && stored?.split === undefined;
  const otherSplit = isSplitUnnamed
    ? whyOtherUnnamedSplit(node, stored)
    : whyOtherSplit(section, earlierProvenance?.split);
  if (otherSplit !== undefined) return refusal(node, otherSplit.cause, otherSplit.remedies);
  const learnedSplit = usesOwnData ? findLearnedSplit(section) : undefined;
  const split = learnedSplit === undefined ? earlierProvenance?.split : learnedSplit;

  const trained = asTrainedSection(section);
  const scenarioMarks = buildMetadata(trained);
  const marks = progress.hasState ? continueMarks(scenarioMarks, earlierProvenance?.marks) : scenarioMarks;
  return new TrainingProvenance({
    role,
    section,
    warnings,
    terms,
    hasState: progress.hasState,
    latest: { round: progress.round, model: periods.at(-1)?.since ?? '' },
    encoding: parseEncoding(enrolledEncoding(node) ?? (usesOwnData ? trained.modelProvenance?.encoding : undefined)),
    stored: { format: 1, model: trained.model, marks, periods, ...(split !== undefined && { split }) },
  });
}

export const openFederated: OpenProvenance = (node) => openProvenance(node, true);
export const openLearner: OpenProvenance = (node) => openProvenance(node, false);
