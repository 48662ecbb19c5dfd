/** The public types of jobs in TensorFlow.js. This file loads nothing. */
// The directive brings the declarations of chained operations, such as `x.relu()`, into the user's project.
/// <reference types="@tensorflow/tfjs-core/dist/public/chained_ops/register_all_chained_ops.js" preserve="true" />
import type { Scalar, Tensor } from '@tensorflow/tfjs-core';
import type { JobMaker } from '../../../actors/learning/own-roles/own-job-types.ts';
import type { GradientTerms } from '../../../ml/own-jobs/gradient-terms.ts';
import type { JobRows } from '../../../ml/own-jobs/job-rows.ts';
import type { JobTools } from '../../../ml/own-jobs/job-tools.ts';
import type { OptimizerSettings } from '../../../ml/own-jobs/named-optimizer.ts';
import type { Named } from '../../../ml/own-jobs/tensors.ts';
import type { TwoFunctionMaker } from '../../../ml/strategies/two-functions.ts';

/** The second argument of a job's function in TensorFlow.js: the tools of a plain job, and `gradients`. */
export interface TfjsTools extends Omit<JobTools<Tensor>, 'minimize'> {
  /**
   * Computes a loss at some tensors, and its gradient by each of them. One that the loss does not use gets none, as in
   * PyTorch, so that an optimiser does not decay it.
   * Inside another call, both results can be differentiated again.
   */
  readonly gradients: <At extends Named<Tensor>>(
    at: At,
    loss: (tensors: At) => Tensor,
  ) => { readonly loss: Scalar; readonly gradients: { [Name in keyof At]: Tensor } };
  /**
   * Takes one step of a new optimiser for each batch. The objective returns the loss, which is then differentiated, or
   * both a loss and gradients. The `loss` that `minimize` gives is the mean over the steps.
   */
  readonly minimize: (
    from: Named<Tensor>,
    objective: (
      weights: Named<Tensor>,
      batch: JobRows<Tensor>,
    ) => Tensor | { readonly loss: Tensor | number; readonly gradients: Named<Tensor> },
    changes?: Partial<OptimizerSettings> & GradientTerms<Tensor>,
  ) => { readonly weights: Named<Tensor>; readonly loss: number };
}

/** The `job` that `tfjsJobs` gives. */
export type TfjsJobMaker = JobMaker<Tensor, TfjsTools>;

/** The `defineStrategy` that `tfjsStrategies` gives. */
export type TfjsStrategyMaker = TwoFunctionMaker<Tensor, TfjsTools>;
