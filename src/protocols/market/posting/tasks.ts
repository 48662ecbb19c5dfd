/** What a requester computes for its owner's jobs, and how bytes pass between its operations and its blobs. */
import * as Schema from 'effect/Schema';
import { defineAct } from '../../../crypto/acts.ts';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { privateHandle, type PrivateRef } from '../../../kernel/vault.ts';
import { DatasetRefused, decodeDataset, type Dataset } from '../../../ml/data/dataset.ts';
import { defineTask, type MadeJob } from '../exchange/tasks.ts';
import { makeJobResult, scoreJobFile, type JobFacts } from '../result/job-result.ts';
import { postedTunings, type Tuning } from '../result/tuning.ts';
import { decodeTensors } from '../vm/tensor-bytes.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import { stateDigest, termsOf } from '../work-proof/terms.ts';
import type { StepLimits } from './batch-size.ts';
import { accuracyOn } from './layer-model.ts';
import { spelledOut } from './layers.ts';
import { materialIn, type ContractMaterial, type TableMaterial } from './material.ts';
import { fileOfState } from './model-file.ts';
import { FormSchema, type Form, type PostInput } from './operations.ts';
import { isAmong, makeForm, planContractJob, planTableJob, type PlannedJob, type WorkDigests } from './planning.ts';
import type { Sharding } from './shards.ts';

/** `dense` is null for a contract of the owner's. */
export type Prepared = MadeJob & {
  readonly steps: number;
  /** Only a job on several providers has it. */
  readonly sharding?: Sharding;
  readonly dense: { readonly layers: readonly string[]; readonly form: BlobRef; readonly test: BlobRef } | null;
};

type Preparation = {
  readonly pieces: readonly BlobRef[];
  readonly input: PostInput;
  readonly tuning: Tuning;
  /** The ledger jobs whose posts the requester has lost. */
  readonly lostJobs: readonly WorkDigests[];
  readonly limits?: StepLimits;
};

function writeJob(job: PlannedJob, { write, sha256 }: TaskContext): Omit<Prepared, 'dense'> {
  const { code, batches, state, steps, sharding } = job;
  return {
    bundle: write(encode([code, ...batches])),
    state: write(state.slice()),
    terms: termsOf(job, sha256),
    steps,
    ...(sharding && { sharding }),
  };
}

/**
 * Plans a job under the requester's tuning. If another tuning gives one of the lost jobs, the post repeats one from
 * before the tuning changed. The post then keeps that tuning, because a different job would be paid a second time.
 */
function planWithTuning(data: Dataset, preparation: Preparation, { sha256 }: TaskContext): PlannedJob {
  const { input, tuning, lostJobs, limits } = preparation;
  if (lostJobs.length > 0) {
    for (const other of postedTunings.filter((one) => one !== tuning)) {
      try {
        const job = planTableJob(data, input, other, limits);
        if (isAmong(job, lostJobs, sha256)) return job;
      } catch (error) {
        // A post that this tuning refuses has not been paid under it.
        if (!(error instanceof JobRefused)) throw error;
      }
    }
  }
  return planTableJob(data, input, tuning, limits);
}

function fromTable({ train, test, encoding }: TableMaterial, preparation: Preparation, context: TaskContext): Prepared {
  const data = decodeDataset(train.slice(), 'the training rows');
  const heldOut = test.slice();
  decodeDataset(heldOut, 'the test rows');
  const form = makeForm(data, preparation.input, encoding);
  const made = writeJob(planWithTuning(data, preparation, context), context);
  return { ...made, dense: { layers: form.layers, form: context.write(encode(form)), test: context.write(heldOut) } };
}

function fromContract(contract: ContractMaterial, { input, limits }: Preparation, context: TaskContext): Prepared {
  return { ...writeJob(planContractJob(contract, input, limits), context), dense: null };
}

/** Even a small contract may have a long trial, which must not run on the node's own thread. */
const preparationGas = ({ pieces }: Preparation): number =>
  pieces.reduce((sum, { bytes }) => sum + 10 * bytes, 10_000_000);

export const prepareTask = defineTask('prepare-post', preparationGas, (preparation, context): Prepared => {
  const { pieces, input } = preparation;
  const bytes = concatBytes(...pieces.map((piece) => context.read(piece)));
  if (input.upload !== undefined && stateDigest(bytes, context.sha256) !== input.upload) {
    throw new TaskRefused('noUpload: the pieces do not have the SHA-256 of the upload: send them again');
  }
  try {
    const material = materialIn(bytes);
    if (material === undefined) throw new JobRefused('the upload is neither a table nor a contract');
    return 'code' in material
      ? fromContract(material, preparation, context)
      : fromTable(material, preparation, context);
  } catch (error) {
    if (error instanceof JobRefused || error instanceof DatasetRefused) {
      throw new TaskRefused(`badJob: ${error.message}`);
    }
    throw error;
  }
});

const formIn = (bytes: Uint8Array): Form => Schema.decodeUnknownSync(FormSchema)(decode(bytes));

type Evaluation = { readonly state: BlobRef; readonly form: BlobRef; readonly test: BlobRef };

export const evaluateTask = defineTask(
  'evaluate-post',
  ({ test, state }: Evaluation) => 100 * (test.bytes + state.bytes),
  ({ state, form, test }, { read }): number | null =>
    accuracyOn(decodeDataset(read(test), 'the test rows'), read(state), formIn(read(form))),
);

type Ending = Pick<Prepared, 'dense'> & { readonly state: BlobRef; readonly facts: JobFacts };

/** Makes the `TrainingResult` of an ended job. */
export const resultTask = defineTask(
  'make-result',
  ({ dense, state }: Ending) => 200 * ((dense?.test.bytes ?? 0) + state.bytes),
  ({ dense, state, facts }, { read, write }): BlobRef => {
    const file = dense && fileOfState(read(state), formIn(read(dense.form)), {});
    const scores = dense && file ? scoreJobFile(file, decodeDataset(read(dense.test), 'the test rows')) : undefined;
    return write(encode(makeJobResult(facts, scores)));
  },
);

/** A piece goes from the vault into a blob, so that no trace or journal holds the owner's rows. */
export const storePiece = defineAct('market/store-piece', ({ piece }: { readonly piece: PrivateRef }, vault): BlobRef =>
  vault.blobs.write((vault.get(piece.private) as Uint8Array).slice()),
);

/** The state of a `softmax` or `mlp` job shows its layers. */
export function builtInForm(state: Uint8Array): Form | null {
  const matrices = decodeTensors(state)?.filter((_, place) => place % 2 === 0) ?? [];
  if (matrices.length === 0 || matrices.some(({ shape }) => shape.length !== 2)) return null;
  const widths = matrices.map(({ shape }) => shape[1]!);
  const outputs = widths.pop()!;
  return { layers: spelledOut(widths, outputs, true), inputs: matrices[0]!.shape[0]!, outputs, encoding: null };
}

export type KeptModel = {
  readonly state: BlobRef;
  readonly form: BlobRef | 'builtIn' | null;
  readonly result?: BlobRef;
};

/** Hands a model to the operation `call` as private content, which the vault forgets with the answer. */
export const showModel = defineAct('market/show-model', (input: KeptModel & { readonly call: string }, vault) => {
  const { call, form } = input;
  const state = vault.blobs.read(input.state);
  const shown = (field: string, value: Value): PrivateRef => {
    const handle = privateHandle(`operation/${call}/${field}`);
    vault.put(handle, value, 'memory');
    return { private: handle };
  };
  return {
    state: shown('state', state.slice()),
    form: shown('form', form === 'builtIn' ? builtInForm(state) : form && formIn(vault.blobs.read(form))),
    ...(input.result && { result: shown('result', decode(vault.blobs.read(input.result)) ?? null) }),
  };
});
