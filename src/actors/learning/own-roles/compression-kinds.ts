/** The jobs `compress` and `expand`. A learner's vector gets the bytes that the built-in worker would send for it. */
import type { Compressed } from '../../../ml/own-jobs/packed.ts';
import { packTask, unpackTask, type PackInput } from '../../../ml/own-jobs/packing-tasks.ts';
import { shortNameOf, type MadeVector } from '../../../protocols/learning/own-roles/observations.ts';
import type { Vector } from '../../../protocols/learning/own-roles/vector.ts';
import { randomStreamNameOf, packedFormOf, observeDone } from './job-node.ts';
import type { JobNode, LearningJobKind } from './job-runner.ts';
import type { CompressJob, ExpandJob } from './job-types.ts';

/**
 * In the lineage of a model, a compressed vector counts as if it had lost nothing, as it does in federated rounds.
 * Without compression both have the same bytes, so there is no new vector.
 */
function listCopy({ step }: JobNode, copy: Vector, original: Vector): MadeVector[] {
  if (copy.blob === original.blob) return [];
  return [
    { name: shortNameOf(copy.blob), terms: [[shortNameOf(original.blob), 1, step.state.self]], isTrained: false },
  ];
}

/** The job `compress`. */
export const compressKind: LearningJobKind<CompressJob, Compressed> = {
  plan(node, { round, tag = '', vector, tensors, residual = null }) {
    const name = randomStreamNameOf(node);
    // Two vectors of one round would be rounded alike if the tag were not among the keys of the draws.
    const worker = tag === '' ? name : `${name} ${tag}`;
    const { seed } = node.training;
    const input: PackInput = { ...packedFormOf(node), seed, worker, round, plain: vector ?? tensors, residual };
    return { task: packTask.name, input };
  },
  end(node, request, { packed, residual }) {
    const { round, vector } = request;
    const made = vector === undefined ? [] : listCopy(node, packed.packedValues, vector);
    const hadResidual = (request.residual ?? null) !== null;
    node.step.observe('job-done', { job: 'compress', round, made, hadResidual });
    return { event: { type: 'compressed', packed, residual } };
  },
};

/** The job `expand`. */
export const expandKind: LearningJobKind<ExpandJob, { readonly vector: Vector }> = {
  plan: (node, { packed }) => ({ task: unpackTask.name, input: { ...packedFormOf(node), packed } }),
  end(node, request, { vector }) {
    observeDone(node, 'expand', request, listCopy(node, vector, request.packed.packedValues));
    return { event: { type: 'expanded', vector } };
  },
};
