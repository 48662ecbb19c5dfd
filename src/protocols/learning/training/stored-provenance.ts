/**
 * The record in which a deployed node keeps the *provenance* of its model: the architecture, the metadata, and the
 * *terms* (privacy and data settings, private-training/terms.ts) under which it was trained. With this record, the
 * weights on a node's disk can be written as a model file.
 */
import * as Schema from 'effect/Schema';
import { encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { modelFileOf } from '../../../ml/models/model-file.ts';
import { Model, parameterCount, tensorsOf } from '../../../ml/models/models.ts';
import type { Metadata } from '../../../ml/models/safetensors.ts';
import { RecordedTerms, termsText } from '../private-training/terms.ts';
import { firstMember, restoreMember } from '../round-commit/committee.ts';
import { applyEntry } from '../round-commit/ledger.ts';
import type { CheckpointState } from '../round-commit/messages.ts';
import { describeModel, provenanceMetadataKeys } from './provenance.ts';

/** Terms beyond this many periods count as not recorded. */
export const periodsMax = 64;

/** Terms that were in force at a node or one of its peers. */
export const TermsPeriod = Schema.Struct({
  terms: RecordedTerms,
  /**
   * The digest of the model, or of the worker's state, when these terms came into force. That model was not trained
   * under them. The digest may be empty.
   */
  since: Schema.String.check(Schema.isMaxLength(64)),
});

/** The mark (start-split.ts) of the data set that a model learns from. Null if it has none, as with `testData`. */
export const LearnedSplit = Schema.NullOr(Schema.Int);

export const StoredProvenance = Schema.Struct({
  format: Schema.Literal(1),
  model: Model,
  /** The metadata of its model files, without the terms. */
  marks: Schema.Record(Schema.String, Schema.String),
  periods: Schema.Array(TermsPeriod),
  /** Absent if the model learns no rows of a user's data set, and in the records of 0.5.0 and earlier. */
  split: Schema.optionalKey(LearnedSplit),
});

export type TermsPeriod = typeof TermsPeriod.Type;
export type LearnedSplit = typeof LearnedSplit.Type;
export type StoredProvenance = typeof StoredProvenance.Type;

export const unrecorded: TermsPeriod = { terms: null, since: '' };

export const areEqual = (a: Value, b: Value): boolean => equalBytes(encode(a), encode(b));

export const distinct = <Item extends Value>(items: readonly Item[]): Item[] =>
  items.filter((item, at) => items.findIndex((other) => areEqual(item, other)) === at);

/** The terms under which a model may have been trained. `model` is the name of its blob. */
export const termsBehind = (periods: readonly TermsPeriod[], model: string): RecordedTerms[] =>
  distinct(periods.filter(({ since }) => since !== model).map(({ terms }) => terms));

/** Makes a model file from stored weights, with their provenance in its metadata. */
export function storedModelFile(
  { model, marks, periods }: StoredProvenance,
  name: string,
  weights: Uint8Array,
  more: Metadata = {},
): Uint8Array {
  const terms = termsBehind(periods, name);
  const privacy = periods.length === 0 ? {} : { [provenanceMetadataKeys.privacy]: termsText(terms) };
  return modelFileOf(model, weights, { ...marks, ...privacy, ...more });
}

/** The last round in an aggregator's log, committed or not, and its model. */
export function newestModelIn(records: ValueMap): CheckpointState {
  const member = firstMember('aggregator-00', ['aggregator-00'], 0);
  const { checkpoint, log } = restoreMember(member, records, [], { trustDisk: true }, 0).state;
  return log.reduce(applyEntry, checkpoint);
}

const layoutOf = (model: Model): Value => tensorsOf(model).map(({ name, shape }) => [name, shape]);
export const haveSameTensors = (a: Model, b: Model): boolean => areEqual(layoutOf(a), layoutOf(b));

export const describeSizedModel = (model: Model): string =>
  `${describeModel(model)}, ${counted(parameterCount(model), 'parameter')}`;
