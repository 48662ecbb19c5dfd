/**
 * At the start of a deployed node, checks that its scenario can continue the training in its records, and recodes the
 * data to the stored model's encoding. node-provenance.ts says where terms and periods are defined.
 */
import * as Schema from 'effect/Schema';
import type { NodeAtStart, OpenProvenance } from '../../../authoring/protocols/results/provenance.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { DatasetRefused, decodeDataset, encodeDataset } from '../../../ml/data/dataset.ts';
import { fitTo, isSame, parseEncoding, whyUnmatched } from '../../../ml/data/encoding.ts';
import { recoded } from '../../../ml/data/recoding.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { personalRowsKey, readRowEncodings } from '../../personal-data/store.ts';
import { guardsRows } from '../learner/site.ts';
import { noiseDifference, trainingTermsOf, type TrainingTerms } from '../private-training/terms.ts';
import { blobsIn } from './checkpoint-file.ts';
import { TrainingProvenance } from './node-provenance.ts';
import type { TrainingConfig } from './options.ts';
import { buildMetadata, provenanceMetadataKeys, asTrainedSection } from './provenance.ts';
import { isTrainingRole, type SiteOptions } from './site-options.ts';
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

/** What a node's records have of a training. */
interface Progress {
  /** Whether they hold weights, or a worker's state. */
  readonly hasState: boolean;
  /** Of an aggregator: its last round, and the model of that round. */
  readonly round: number;
  readonly model: BlobRef | null;
}

/** The records without the enrolled rows, which outlive a training. */
const recordsOfTraining = (records: ValueMap): ValueMap =>
  Object.fromEntries(Object.entries(records).filter(([key]) => key !== personalRowsKey));

function progressOf({ role, records }: NodeAtStart, earlier: StoredProvenance | undefined): Progress {
  if (role === 'aggregator') {
    const { round, model } = newestModelIn(records);
    return { hasState: model !== null, round, model };
  }
  const hasWeights = ({ bytes }: BlobRef): boolean =>
    earlier === undefined || bytes >= 4 * parameterCount(earlier.model);
  return {
    hasState: role === 'worker' ? 'trained' in records : blobsIn(recordsOfTraining(records)).some(hasWeights),
    round: 0,
    model: null,
  };
}

function refusal({ role, section }: NodeAtStart, difference: string): string {
  const isLearner = isTrainingRole(role) || (section['learners'] as ValueMap | undefined)?.['role'] === role;
  const mayHaveBudget = role === 'worker' || (isLearner && guardsRows(section));
  const remedy = mayHaveBudget ? 'run `orrery privacy reset` on it' : 'move its records.sqlite and journal away';
  return `${difference}. Nothing was changed: restore the scenario and its data, or ${remedy} to begin a new training`;
}

function whyOtherModel(
  node: NodeAtStart,
  earlier: StoredProvenance | undefined,
  held: BlobRef | null,
): string | undefined {
  const { model } = asTrainedSection(node.section);
  const wanted = `than that of the scenario (${describeSizedModel(model)})`;
  if (earlier !== undefined && !haveSameTensors(earlier.model, model)) {
    return `it holds another model (${describeSizedModel(earlier.model)}) ${wanted}`;
  }
  if (held === null || held.bytes === 4 * parameterCount(model)) return undefined;
  return `it holds another model (${held.bytes / 4} parameters) ${wanted}`;
}

/** The section with its data in the encoding of the records, or why they cannot be brought into it. */
function recodeSection(
  { section, shared }: NodeAtStart,
  text: string | undefined,
  warnings: string[],
): ValueMap | string {
  const { modelProvenance, consent } = asTrainedSection(section);
  const own = parseEncoding(modelProvenance?.encoding);
  const earlier = parseEncoding(text);
  if (own === undefined || earlier === undefined || isSame(own, earlier)) return section;
  const { sites }: SiteOptions = section;
  if (sites !== undefined) {
    return `${sites.sectionKey ?? 'training'}.sites has other columns, classes or scaling than when it began`;
  }
  const fit = fitTo(own, earlier);
  if (typeof fit === 'string') return fit;
  // Enrolled rows stay as they were encoded, so their scaling cannot follow the scenario.
  const encoding = consent?.rows === 'enrolled' && whyUnmatched(own, earlier) === undefined ? earlier : fit.encoding;
  warnings.push(`the data have changed since this model's training began. ${fit.notes.join(' ')}`);
  const parts = ['train', 'test'].flatMap((part) =>
    blobsIn(section[part] ?? null).flatMap((ref) => {
      const bytes = shared.find(ref);
      return bytes
        ? [[part, shared.put(encodeDataset(recoded(decodeDataset(bytes, part), own, encoding)))] as const]
        : [];
    }),
  );
  const adapted = { ...modelProvenance, encoding: JSON.stringify(encoding) };
  return { ...section, ...Object.fromEntries(parts), modelProvenance: adapted };
}

function continuedSection(
  node: NodeAtStart,
  earlier: StoredProvenance | undefined,
  warnings: string[],
): ValueMap | string {
  const marks = buildMetadata(asTrainedSection(node.section));
  if (earlier !== undefined) {
    for (const key of [provenanceMetadataKeys.model, provenanceMetadataKeys.dataset]) {
      const [before = 'data of your own', now = 'data of your own'] = [earlier?.marks[key], marks[key]];
      if (before !== now) warnings.push(`this training began with ${before}, and continues with ${now}`);
    }
  }
  try {
    return recodeSection(node, earlier?.marks[provenanceMetadataKeys.encoding], warnings);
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
  earlier: StoredProvenance | undefined,
  progress: Progress,
  warnings: string[],
): { readonly terms: TrainingTerms; readonly periods: readonly TermsPeriod[] } {
  const own = trainingTermsOf(section as ValueMap & TrainingConfig);
  // The first weights are in the records by now.
  const terms = { ...own, origin: earlier?.periods[0]?.terms?.origin ?? own.origin };
  const ofAggregator = progress.round > 0 ? progress.model!.blob : '';
  const since = role === 'worker' && progress.hasState ? toHex(sha256Pure(encode(records['trained']!))) : ofAggregator;
  const recorded = earlier?.periods ?? (progress.hasState ? [unrecorded] : []);
  // Before the first round only the first weights count, and unrecorded terms leave their origin unknown.
  const before =
    since === ''
      ? recorded.map((period) => period.terms).filter((past) => past === null)
      : termsBehind(recorded, since);
  for (const past of distinct(before)) {
    const difference = past === null ? undefined : noiseDifference(past.privacy, terms.privacy);
    if (difference !== undefined) {
      warnings.push(`earlier rounds had ${difference}: an artifact counts the weaker settings`);
    }
    if (past === null && terms.privacy !== null) {
      warnings.push('an earlier Orrery did not record the settings of this training: no artifact will call it private');
    }
  }
  return { terms, periods: distinct([...before.map((past) => ({ terms: past, since: '' })), { terms, since }]) };
}

/** Outside of federated rounds no node hears of all others' terms, so a training keeps its first ones. */
function lastingTermsOf({ section }: NodeAtStart): {
  readonly terms: TrainingTerms | null;
  readonly periods: TermsPeriod[];
} {
  if (section['privacy'] === undefined) return { terms: null, periods: [] };
  const terms = trainingTermsOf(section as ValueMap & TrainingConfig);
  return { terms, periods: [{ terms, since: '' }] };
}

/**
 * Refuses other terms than those that the training began with. Any record shows that it has begun, also one without
 * whole weights, such as a share of a checkpoint or a compressed update.
 */
function whyOtherTerms(
  node: NodeAtStart,
  stored: StoredProvenance | undefined,
  terms: TrainingTerms | null,
): string | undefined {
  const first = stored?.periods[0]?.terms ?? null;
  if (areEqual(first, terms) || Object.keys(recordsOfTraining(node.records)).length === 0) return undefined;
  const difference = noiseDifference(first?.privacy ?? null, terms?.privacy ?? null) ?? 'other first weights or data';
  return `its training began with ${difference}, and an artifact could not account for both`;
}

function open(node: NodeAtStart, isFederated: boolean): ReturnType<OpenProvenance> {
  const { role, stored } = node;
  if (stored !== undefined && !Schema.is(StoredProvenance)(stored)) {
    return 'a later Orrery wrote its records: use that one';
  }
  const progress = progressOf(node, stored);
  const earlier = progress.hasState ? stored : undefined;
  const warnings: string[] = [];
  const section = continuedSection(node, earlier, warnings);
  if (typeof section === 'string') return refusal(node, `its model does not fit the scenario's data: ${section}`);
  const otherModel = whyOtherModel(node, earlier, progress.model);
  if (otherModel !== undefined) return refusal(node, otherModel);
  const { terms, periods } = isFederated ? periodsOf(node, earlier, progress, warnings) : lastingTermsOf(node);
  const otherTerms = isFederated ? undefined : whyOtherTerms(node, stored, terms);
  if (otherTerms !== undefined) return refusal(node, otherTerms);

  const trained = asTrainedSection(section);
  const wasPersonal = earlier !== undefined && provenanceMetadataKeys.personal in earlier.marks;
  const marks = { ...buildMetadata(trained), ...(wasPersonal && { [provenanceMetadataKeys.personal]: 'true' }) };
  // A worker's dealt rows come encoded from its aggregator.
  const usesOwnData = !isFederated || role === 'aggregator' || 'sites' in section;
  return new TrainingProvenance({
    role,
    section,
    warnings,
    terms,
    hasState: progress.hasState,
    latest: { round: progress.round, model: periods.at(-1)?.since ?? '' },
    encoding: parseEncoding(enrolledEncoding(node) ?? (usesOwnData ? trained.modelProvenance?.encoding : undefined)),
    stored: { format: 1, model: trained.model, marks, periods },
  });
}

export const openFederated: OpenProvenance = (node) => open(node, true);
export const openLearner: OpenProvenance = (node) => open(node, false);
