/**
 * Makes the checkpoints of a training from its nodes' observations, so that no node spends time or messages on them.
 */
import type {
  BlobsByName,
  CheckpointDefinition,
  CheckpointWatch,
  CheckpointFile,
} from '../../../authoring/protocols/results/checkpoints.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { bytesOfFloats } from '../../../ml/floats.ts';
import { firstWeights } from '../../../ml/models/first-weights.ts';
import { findUnitOfSites } from '../private-training/artifact.ts';
import { federatedModelFile } from '../private-training/terms.ts';
import { defined, type CarriedState } from '../round-commit/carried.ts';
import { blobsIn, encodeCheckpointFile, type RecordedSplit, type TrainingCheckpoint } from './checkpoint-file.ts';
import { CountedStates } from './counted-states.ts';
import type { TrainingConfig } from './options.ts';
import { listProtections } from './protections.ts';
import { describeStrategy } from './resume.ts';
import { recordSplit } from './resumed-split.ts';
import { isKind } from './site-delivery.ts';

/** A node's observation of a round, with the bytes of its blobs: the store frees those once the node has moved on. */
interface Held {
  readonly round: number;
  readonly value: ValueMap;
  readonly blobs: readonly (readonly [name: string, bytes: Uint8Array | undefined])[];
}

type ClosedRound = Held & { readonly weights: string };

/**
 * A live worker's disk has only its last two residuals, or is gone. The loss of a residual must not cost the whole
 * checkpoint.
 */
function withoutLostResidual(state: ValueMap, named: BlobsByName): ValueMap {
  const { residual = null, ...rest } = state;
  return blobsIn(residual).every(({ blob }) => named(blob) !== undefined) ? state : rest;
}

/** Whether the data of `round-closed` are those of the best round so far, as early stopping judges it. */
export const isBestRound = ({ round, carried }: ValueMap): boolean =>
  carried !== undefined && (carried as CarriedState).best?.round === round;

class TrainingCheckpoints implements CheckpointWatch {
  readonly #options: TrainingConfig;
  readonly #named: BlobsByName;
  readonly #workers: CountedStates<Held>;
  /** How many rounds each worker has paid for. */
  readonly #paidRounds = new Map<NodeId, number>();
  #split: RecordedSplit | undefined;
  #closed: ClosedRound | undefined;
  #before: ClosedRound | undefined;
  #best: ClosedRound | undefined;

  constructor(section: ValueMap, named: BlobsByName) {
    this.#options = section as unknown as TrainingConfig;
    this.#named = named;
    this.#workers = new CountedStates(section, (round, kept) => this.#hold(round, kept));
    const { resumed, start } = this.#options;
    if (resumed === undefined || start === null) return;
    const { round, carried, modelBefore } = resumed;
    this.#closed = this.#holdRound(round, carried, start.blob);
    const best = isBestRound(resumed) ? start : this.#options.modelProvenance?.bestModel;
    if (best !== undefined) this.#best = this.#holdRound(round, {}, best.blob);
    if (modelBefore !== null) this.#before = this.#holdRound(round - 1, {}, modelBefore.blob);
  }

  #hold(round: number, value: Value | undefined, ...more: readonly string[]): Held {
    const names = [...blobsIn(value ?? {}).map(({ blob }) => blob), ...more];
    return { round, value: (value ?? {}) as ValueMap, blobs: names.map((name) => [name, this.#named(name)]) };
  }

  #holdRound(round: number, carried: Value | undefined, weights: string): ClosedRound {
    return { ...this.#hold(round, carried, weights), weights };
  }

  /** No node reports the model before round 1. A rule such as centered clipping needs it in round 2. */
  #beginning(): ClosedRound {
    const { start, model, seed } = this.#options;
    if (start !== null) return this.#holdRound(0, {}, start.blob);
    const bytes = bytesOfFloats(firstWeights(model, seed));
    const weights = toHex(sha256Pure(bytes));
    return { round: 0, value: {}, weights, blobs: [[weights, bytes]] };
  }

  /** Sites evaluate a model after its round, so only then is it known to be the best. */
  #noteEvaluation(observation: Observation): void {
    if (!isKind(observation, 'evaluation-committed') || !observation.honest) return;
    const { data } = observation;
    const closed = this.#closed;
    if (closed === undefined || closed.round !== data.round || !isBestRound(data)) return;
    this.#closed = { ...closed, value: data.carried };
    this.#best = this.#closed;
  }

  observe(observation: Observation): boolean {
    const { kind, node, data, honest } = observation;
    this.#noteEvaluation(observation);
    if (kind === 'budget-charged' && honest) this.#paidRounds.set(node, (this.#paidRounds.get(node) ?? 0) + 1);
    this.#workers.observe(observation);
    const { round, weights } = data;
    if (kind !== 'round-closed' || !honest || typeof round !== 'number' || typeof weights !== 'string') return false;
    if (round <= (this.#closed?.round ?? 0)) return false;
    this.#before = this.#closed?.round === round - 1 ? this.#closed : undefined;
    this.#closed = this.#holdRound(round, data['carried'], weights);
    if (isBestRound(data)) this.#best = this.#holdRound(round, {}, weights);
    const { saveEvery } = this.#options;
    return saveEvery !== undefined && round % saveEvery === 0;
  }

  #describePaid(): Pick<TrainingCheckpoint, 'paid'> {
    const { privacy, consent, person } = this.#options;
    if (privacy === undefined) return {};
    const rounds = [...this.#paidRounds.values()].reduce((most, count) => Math.max(most, count), 0);
    const isByPerson = findUnitOfSites(this.#options).isByPerson === true;
    const unit = defined({ rowsPerPerson: consent?.rowsPerPerson, person: person?.toString() });
    return { paid: { rounds, isByPerson, ...unit } };
  }

  latest(): CheckpointFile | undefined {
    if (this.#closed === undefined) return undefined;
    const { round, weights, value: carried } = this.#closed;
    const { aggregate, resumed } = this.#options;
    if (round === 1 && resumed === undefined && aggregate.name !== 'mean') this.#before ??= this.#beginning();
    const workerStates = this.#workers.listStates();
    const states = [this.#best, this.#before, this.#closed, ...workerStates.map(([, state]) => state)];
    const held = new Map(states.flatMap((state) => state?.blobs ?? []));
    // The blobs of a live run come from the disks of its nodes, after all observations.
    const named: BlobsByName = (name) => held.get(name) ?? this.#named(name);
    const model = named(weights);
    if (model === undefined) return undefined;
    const before = this.#before?.weights;
    const modelBefore =
      before === undefined || named(before) === undefined ? null : { blob: before, bytes: model.length };
    const workers = Object.fromEntries(
      workerStates.map(([worker, { value }]) => [worker, withoutLostResidual(value, named)]),
    );
    const modelFile = federatedModelFile(this.#options, model);
    const checkpoint = { round, weights, modelBefore, carried, workers, strategy: describeStrategy(this.#options) };
    const best = this.#best && 'best' in carried ? named(this.#best.weights) : undefined;
    const bestModel = best && { bestModel: { blob: this.#best!.weights, bytes: best.length } };
    this.#split ??= recordSplit(this.#options, named);
    const history = { ...this.#describePaid(), split: this.#split };
    const pieces = encodeCheckpointFile({ ...checkpoint, ...bestModel, ...history }, modelFile, named);
    return (
      pieces && { round, pieces, modelFile, ...(best && { bestModelFile: federatedModelFile(this.#options, best) }) }
    );
  }
}

export const trainingCheckpoints: CheckpointDefinition = {
  key: 'resume',
  listProtections,
  watch: (section, blobs) => new TrainingCheckpoints(section, blobs),
};
