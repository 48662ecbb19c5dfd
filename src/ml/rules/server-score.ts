/** The function `score` of a user's rule: the loss and accuracy of a model on the rows that a server holds. */
import * as Schema from 'effect/Schema';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { Evaluation } from '../training/evaluation.ts';
import { RootTraining } from './root-training.ts';

/** The rows of a server, which are FLTrust's root data set. */
export const ServerRows = Schema.Struct({ data: RootTraining.fields.data, samples: RootTraining.fields.samples });
export type ServerRows = typeof ServerRows.Type;

/** Scores the round's model after an update, or that model itself without one. */
export type Score = (update?: ArrayLike<number>) => Evaluation;

/** A call of `score` that cannot be answered. Its message continues a sentence whose subject is the rule. */
export class ScoreRefused extends TaskRefused {}

/** A `score` for a place without rows. `why` gives the reason and the remedy. */
export const refuseScore =
  (why: string): Score =>
  () => {
    throw new ScoreRefused(`called score, but ${why}`);
  };

function checkArgument(update: unknown, dimensions: number): Float32Array {
  const isList = Array.isArray(update) || update instanceof Float32Array || update instanceof Float64Array;
  const expected = `expected an update of ${dimensions} numbers, or nothing for the model itself`;
  if (!isList) throw new ScoreRefused(`gave score ${update === null ? 'null' : typeof update}: ${expected}`);
  if (update.length !== dimensions) throw new ScoreRefused(`gave score ${update.length} values: ${expected}`);
  const unfit = update.findIndex((value: unknown) => typeof value !== 'number');
  if (unfit >= 0) throw new ScoreRefused(`gave score ${typeof update[unfit]} at coordinate ${unfit}: ${expected}`);
  return new Float32Array(update);
}

/**
 * Makes `score` of a function that evaluates an update. A forged update can make a model overflow, and NaN would break
 * the rule's comparisons, so such a model gets the worst scores.
 */
export function makeScore(dimensions: number, evaluate: (update: Float32Array | undefined) => Evaluation): Score {
  return (update) => {
    const { loss, accuracy } = evaluate(update === undefined ? undefined : checkArgument(update, dimensions));
    return { loss: Number.isNaN(loss) ? Infinity : loss, accuracy: Number.isNaN(accuracy) ? 0 : accuracy };
  };
}
