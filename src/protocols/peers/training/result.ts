/** The result of a training among peers, on the rows that its coordinator has held out. */
import type { TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset } from '../../../ml/data/dataset.ts';
import { floatsOfBytes } from '../../../ml/floats.ts';
import { modelFileMarks, modelFileOf } from '../../../ml/models/model-file.ts';
import { makeFileResult, scoreWeights } from '../../learning/result/file-result.ts';
import type { TrainingResult } from '../../learning/result/training-result.ts';
import type { Contributions } from '../../learning/training/contributions.ts';
import { encodingIn, describeModel, provenanceMetadataKeys } from '../../learning/training/provenance.ts';
import { builtModelOf } from './rules.ts';
import type { Evaluated, HeldModel } from './tasks.ts';

/** What a coordinator keeps for the result. `first` is the SHA-256 of the first weights. */
export type Tally = {
  readonly test: BlobRef;
  readonly first: string;
  readonly sites: Contributions | null;
  /** The scores of a named model. They are kept because its code may be out of reach when the result is made. */
  readonly scores?: Omit<Evaluated, 'weights'>;
};

/** A coordinator's model with all that its result needs. The sites of `tally` have their names. */
export type TalliedModel = HeldModel & { readonly rounds: number; readonly tally: Tally };

type Read = TaskContext['read'];

const readMarks = ({ description, settings }: HeldModel, read: Read) => ({
  ...modelFileMarks,
  [provenanceMetadataKeys.model]: describeModel(builtModelOf(settings)),
  ...(description && { data: new TextDecoder().decode(read(description)) }),
});

/** Makes the safetensors file of a peer's model. */
export const makeModelFile = (held: HeldModel, read: Read): Uint8Array =>
  modelFileOf(builtModelOf(held.settings), read(held.weights), readMarks(held, read));

/** Scores a coordinator's model. */
export function makePeerResult(held: TalliedModel, read: Read): TrainingResult {
  const { settings, weights, round, rounds, tally } = held;
  const test = decodeDataset(read(tally.test), 'the test rows');
  const names = encodingIn(readMarks(held, read))?.outputs;
  return makeFileResult({
    round,
    contributions: tally.sites ?? [],
    hasMoved: weights.blob !== tally.first,
    scores: scoreWeights(builtModelOf(settings), floatsOfBytes(read(weights)), test, names, tally.scores),
    stopped: round < rounds ? `this is round ${round} of ${rounds}` : undefined,
  });
}
