/** `learning/sum-vectors`: gives `{ vector }`, the sum of factor × vector over vectors of a model's length. */
import * as Schema from 'effect/Schema';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { bytesOfFloats } from '../floats.ts';
import { Model, parameterCount } from '../models/models.ts';
import { weightedSum } from '../vector-arithmetic.ts';
import { readVector } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { Blob } from './task-inputs.ts';

const Term = Schema.Struct({ factor: Schema.Finite, vector: Blob });

export const sumVectorsTask = defineLearningTask({
  name: 'sum-vectors',
  version: 1,
  input: Schema.Struct({
    model: Model,
    terms: Schema.Array(Term).check(Schema.isMinLength(1), Schema.isMaxLength(limits.nodesMax)),
  }),
  work: ({ model, terms }) => 2 * parameterCount(model) * terms.length,
  run({ model, terms }, context) {
    const vectors = terms.map(({ vector }, place) => readVector(model, vector, `term ${place}`, context));
    const sum = new Float32Array(
      weightedSum(
        vectors,
        terms.map(({ factor }) => factor),
      ),
    );
    const at = sum.findIndex((value) => !Number.isFinite(value));
    if (at >= 0) {
      throw new TaskRefused(`coordinate ${at} of a sum is ${sum[at]}; if training diverged, lower the learning rate`);
    }
    return { vector: context.write(bytesOfFloats(sum)) };
  },
});
