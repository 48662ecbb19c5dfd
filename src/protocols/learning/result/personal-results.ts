/** The results of federated rounds that follow from which workers each round has counted: attendance and personal models. */
import type { BlobReader, DeliveredResult } from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../ml/floats.ts';
import { hasPersonalModels } from '../../../ml/strategies/algorithm.ts';
import { withPersonalValues } from '../../../ml/strategies/strategy.ts';
import type { Kept } from '../../../ml/tasks/local-training.ts';
import { namePersonalScore, poolPersonalScores } from '../../../ml/training/personal-scores.ts';
import { CountedStates } from '../training/counted-states.ts';
import { asTrainedSection, trainedModelFile } from '../training/provenance.ts';
import type { StrategyOptions } from '../training/strategy.ts';

/**
 * The whole model of one worker: the shared one with its personal layers, or its own model or predictor. The file states no
 * terms of privacy, because no artifact describes it, and it must not be mistaken for the file that the artifact describes.
 */
export function makePersonalModelFile(section: ValueMap, shared: Uint8Array, values: Uint8Array): Uint8Array {
  const trained = asTrainedSection(section);
  const { strategy } = section as StrategyOptions;
  if (hasPersonalModels(strategy)) return trainedModelFile(trained, values);
  const weights = withPersonalValues(strategy!, trained.model, floatsOfBytes(shared), floatsOfBytes(values));
  return trainedModelFile(trained, bytesOfFloats(weights));
}

type KeptAfter = { readonly round: number; readonly kept: Kept };

/** Follows one training. */
export class PersonalResults {
  readonly #section: ValueMap;
  readonly #states: CountedStates<KeptAfter>;

  constructor(section: ValueMap) {
    this.#section = section;
    this.#states = new CountedStates(section, (round, kept) => ({ round, kept }));
  }

  observe(observation: Observation): void {
    this.#states.observe(observation);
  }

  /** The blobs that `makeModelFiles` reads. */
  get neededBlobs(): readonly string[] {
    return this.#states.listStates().flatMap(([, { kept }]) => kept.personal?.blob ?? []);
  }

  /** The file of each worker that has a model of its own. `shared` has the weights of the finished model. */
  makeModelFiles(shared: Uint8Array | undefined, read: BlobReader): Map<NodeId, Uint8Array> {
    const files = new Map<NodeId, Uint8Array>();
    for (const [worker, { kept }] of this.#states.listStates()) {
      const values = kept.personal && read(kept.personal.blob);
      if (shared && values) files.set(worker, makePersonalModelFile(this.#section, shared, values));
    }
    return files;
  }

  /** The measures of those models, over the held-out rows of all workers that are honest. */
  measure(isHonest: (worker: NodeId) => boolean): Readonly<Record<string, number>> {
    const scores = this.#states.listStates().flatMap(([worker, { kept }]) => (isHonest(worker) ? [kept.score] : []));
    return namePersonalScore(poolPersonalScores(scores));
  }

  get attendance(): Pick<DeliveredResult, 'makeAttendanceFile'> {
    return { makeAttendanceFile: () => this.#states.makeAttendanceFile() };
  }
}
