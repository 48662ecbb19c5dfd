/** The records in which a node keeps the models that it has delivered. docs/compatibility.md lists their format. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { shortNameOf } from '../../../protocols/learning/own-roles/observations.ts';
import type { PreparedTraining } from '../../../protocols/learning/own-roles/section.ts';
import type { DeliveredModels, DeliverJob, OwnPrediction, RoundModel } from './job-types.ts';

/** The keys of the records. The 1 is the version of their format. */
const keys = { model: '1/model', personal: '1/personal', namedPrefix: '1/named/' } as const;

/** `file` is the model of a predictor. The record names that blob so that the node keeps it. */
type DeliveryRecord = Omit<RoundModel, 'predict'> & {
  readonly training: string;
  readonly predict?: OwnPrediction;
  readonly file?: BlobRef;
};

/** The first weights change with the model and the seed, and the test rows with the data. More rounds change neither. */
export function identifyTraining({ firstWeights, test }: PreparedTraining): string {
  return [firstWeights, test].map((blob) => shortNameOf(blob?.blob ?? '')).join(' ');
}

/** Throws for a record of another training, from which a node must not go on. `what` is what the record holds. */
export function refuseOtherTraining(what: string): never {
  const why = `its records have ${what} of a training with other data or other first weights`;
  throw new Error(`this node cannot go on, because ${why}: give it an empty data folder, or its earlier scenario`);
}

/** The record that a delivery writes. */
export function makeDeliveryRecord(
  training: PreparedTraining,
  { round, weights, predict, name, personal }: Pick<DeliverJob, 'name' | 'personal'> & RoundModel,
  file: BlobRef | undefined,
): { readonly key: string; readonly value: DeliveryRecord } {
  const sharedKey = name === undefined ? keys.model : keys.namedPrefix + name;
  const value = { round, weights, training: identifyTraining(training), ...(predict && file && { predict, file }) };
  return { key: personal === true ? keys.personal : sharedKey, value };
}

/** Reads those records at a start. Throws if they are those of another training, from which a node must not go on. */
export function readDeliveryRecords(training: PreparedTraining, records: ValueMap): DeliveredModels {
  const read = (key: string): RoundModel => {
    const record = records[key] as DeliveryRecord | undefined;
    if (record === undefined) return { round: 0, weights: training.firstWeights };
    const { round, weights, predict } = record;
    if (record.training === identifyTraining(training)) return { round, weights, ...(predict && { predict }) };
    return refuseOtherTraining('a model');
  };
  const named = Object.keys(records).filter((key) => key.startsWith(keys.namedPrefix));
  return {
    delivered: read(keys.model),
    deliveredPersonal: read(keys.personal),
    deliveredByName: Object.fromEntries(named.map((key) => [key.slice(keys.namedPrefix.length), read(key)])),
  };
}
