/** One round of a lease: its order to the learner, and the two files that leave the owner. */
import { primitivesPure } from '../../../crypto/primitives-pure.ts';
import { decode } from '../../../kernel/codec.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { decodeDataset, encodeDataset } from '../../../ml/data/dataset.ts';
import type { SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../ml/floats.ts';
import { parametersOfFile } from '../../../ml/models/model-file.ts';
import type { DataModel } from '../../../ml/models/models.ts';
import { SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import { asTaskRefusal } from '../../../ml/tasks/task-definition.ts';
import { outputsOf } from '../../../ml/training/local-training.ts';
import { scorePrivately, type NoisedScores } from '../../learning/learner/noised-scores.ts';
import { joinPersons } from '../../learning/learner/persons.ts';
import { keepInMemory, trainOnOrder, type TrainingOrder } from '../../learning/learner/training.ts';
import { artifactUnder, type Artifact } from '../../learning/private-training/artifact.ts';
import { expandSeed } from '../../learning/private-training/entropy.ts';
import { termsText } from '../../learning/private-training/terms.ts';
import { provenanceMetadataKeys, simulatedMark, trainedModelFile } from '../../learning/training/provenance.ts';
import { withHash } from '../../personal-data/documents.ts';
import { artifactChunks } from '../data-leases/stated-artifact.ts';
import { convertRows, readEncoding } from '../joint-leases/encodings.ts';
import { lineageMark, type Lineage } from '../joint-leases/merge.ts';
import type { OpenedRound, RoundSecrets } from './acts.ts';
import type { Plan } from './planning.ts';
import type { LeaseTraining } from './terms.ts';

export type RoundInput = Pick<OpenedRound, 'secrets' | 'isSimulated'> & {
  readonly lease: string;
  readonly round: number;
  readonly training: LeaseTraining;
  readonly plan: Omit<Plan, 'first'>;
  /** The file of the model before this round. */
  readonly before: BlobRef;
  /** In a joint lease, the SHA-256 of the owner's own model of the round before. */
  readonly previous?: string | null;
  readonly encoding: BlobRef;
  readonly atUs: Micros;
  /** Set in the last round, if the model is to be scored. */
  readonly scoredUnder?: SitePolicy;
};

/** `hash` is that of the artifact, and `chunks` are the artifact as the ledger takes it. */
export type RoundResult = {
  readonly round: number;
  readonly model: BlobRef;
  readonly artifact: BlobRef;
  readonly hash: string;
  readonly chunks: readonly Uint8Array[];
  /** The scores that are stored in the model's file. */
  readonly scores?: NoisedScores;
};

const leaseAssumptions = [
  "only this lease counts: others on the same persons add to its ε, up to each person's budget at the owner",
  "the product's columns, classes and scaling are public, and so is the time that a round takes",
];

const jointAssumption =
  "later rounds began from the requester's merged models: a person who is also at another owner pays that lease's ε too";

/** Each person is converted alone, so that no person's rows affect those of another. */
function inCommonEncoding(rows: RoundSecrets['rows'], input: RoundInput, { read }: TaskContext): RoundSecrets['rows'] {
  const { joint } = input.plan;
  if (joint === undefined || joint.encoding.blob === input.encoding.blob) return rows;

  const own = readEncoding(read(input.encoding))!;
  const common = readEncoding(read(joint.encoding))!;
  return rows.map((bytes) => encodeDataset(convertRows(decodeDataset(bytes, 'rows'), own, common)));
}

const isOfModel = (error: unknown): boolean =>
  asTaskRefusal(error) instanceof TaskRefused || error instanceof SafetensorsRefused;

/**
 * Spends what the held-out persons have paid in all rounds. No owner sees the last model of a joint lease, so there it
 * scores the one before. Undefined for a trainer that gives no outputs.
 */
function scoreLastRound(input: RoundInput, trained: Float32Array, context: TaskContext): NoisedScores | undefined {
  const { plan, round, scoredUnder: policy } = input;
  if (policy === undefined || (plan.joint !== undefined && round === 1)) return undefined;
  const { heldOut } = decode(context.read(input.secrets)) as RoundSecrets;
  if (heldOut === undefined || heldOut.rows.length < policy.personsMin) return undefined;

  const persons = joinPersons(inCommonEncoding(heldOut.rows, input, context));
  const weights = plan.joint === undefined ? trained : parametersOfFile(plan.model, context.read(input.before));
  const charge = { ...plan.terms.privacy, steps: round * plan.terms.privacy.steps };
  try {
    const outputs = outputsOf(plan.model as DataModel, weights, persons.data, input.training.seed);
    return scorePrivately(persons, outputs, { charge, policy, entropy: expandSeed(primitivesPure, heldOut.seed) });
  } catch (error) {
    if (isOfModel(error)) return undefined;
    throw error;
  }
}

/** The learner's order for a round. */
function writeOrder(input: RoundInput, memory: TaskContext): TrainingOrder {
  const { secrets, training, plan, before, round } = input;
  const { seed: secret, rows } = decode(memory.read(secrets)) as RoundSecrets;
  const { data, rowsOfPersons } = joinPersons(inCommonEncoding(rows, input, memory));
  const { seed, rate, momentum, optimizer, localEpochs: epochs, samplingRate } = training;
  const batch = Math.ceil(samplingRate * data.labels.length);
  const steps = { seed, worker: 'owner', round, epochs, batch, rate, momentum, optimizer };
  const weights = memory.write(bytesOfFloats(parametersOfFile(plan.model, memory.read(before))));
  const privacy = { ...plan.terms.privacy, rowsOfPersons, skipsUnfit: true, entropy: memory.write(secret) };
  return {
    ...steps,
    model: plan.model,
    weights,
    shard: memory.write(encodeDataset(data)),
    privacy,
    givesWeights: true,
  };
}

/** The reason of a failure enters the journal, and that of a model or trainer may quote a row. */
function trainRound(input: RoundInput, memory: TaskContext): Float32Array {
  try {
    const weights = floatsOfBytes(memory.read(trainOnOrder(writeOrder(input, memory), memory).update));
    if (weights.every(Number.isFinite)) return weights;
  } catch (error) {
    if (!isOfModel(error)) throw error;
    throw new TaskRefused('trainingFailed: try the model on public rows with `orrery run` to see why');
  }
  throw new TaskRefused('trainingFailed: the weights are not finite');
}

function artifactOf({ lease, round, plan, isSimulated, atUs }: RoundInput, model: BlobRef): Artifact {
  const finished = { job: lease, modelDigest: model.blob, round, isSimulated, atUs, statesOwnRounds: true };
  const artifact = artifactUnder(plan.terms, plan.model.name, finished, []);
  const guarantees = artifact.guarantees.map((guarantee) => ({
    ...guarantee,
    assumes: [...guarantee.assumes, ...leaseAssumptions, ...(plan.joint ? [jointAssumption] : [])],
  }));
  return withHash({ ...artifact, guarantees });
}

export const trainRoundTask: TaskDefinition = {
  name: 'home/train',
  version: 1,
  small: () => false,
  work: ({ plan }: RoundInput) => plan.work,
  asksProgram: ({ plan }: RoundInput) => plan.model.name === 'process',
  run(input: RoundInput, context: TaskContext): RoundResult {
    const { plan, round, before, previous = null } = input;
    const lineage: Lineage | undefined = plan.joint && { rows: plan.joint.rows, from: before.blob, previous };
    const weights = trainRound(input, keepInMemory(context));
    const scores = scoreLastRound(input, weights, context);
    const marks = {
      [provenanceMetadataKeys.encoding]: new TextDecoder().decode(context.read(plan.joint?.encoding ?? input.encoding)),
      [provenanceMetadataKeys.personal]: 'true',
      [provenanceMetadataKeys.privacy]: termsText([plan.terms]),
      ...(input.isSimulated && simulatedMark),
      // The parts of a joint lease may differ only in this mark, so it also holds the scores.
      ...((lineage ?? scores) && { [lineageMark]: JSON.stringify({ ...lineage, scores }) }),
    };
    const model = context.write(trainedModelFile(plan, bytesOfFloats(weights), marks));
    const document = artifactOf(input, model);
    const artifact = context.write(new TextEncoder().encode(`${JSON.stringify(document, null, 2)}\n`));
    return { round, model, artifact, hash: document.hash, chunks: artifactChunks(document), ...(scores && { scores }) };
  },
};
