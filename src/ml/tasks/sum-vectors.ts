/** `learning/sum-vectors`: gives `{ vector }`, a weighted sum of models and updates, such as a model with an update applied. */
import * as Schema from 'effect/Schema';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused } from '../../kernel/tasks.ts';
import { Compression } from '../compression/compression.ts';
import { bytesOfFloats } from '../floats.ts';
import { Model, parameterCount } from '../models/models.ts';
import { weightedSum } from '../vector-arithmetic.ts';
import { readUpdate } from './compressed-updates.ts';
import { readVector } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { Blob } from './task-inputs.ts';

const Term = Schema.Union([Schema.Struct({ factor: Schema.Finite, vector: Blob }), Schema.Struct({ factor: Schema.Finite, packed: Blob })]);

export const sumVectorsTask = defineLearningTask({
  name: 'sum-vectors',
  version: 1,
  input: Schema.Struct({
    model: Model,
    /** Of the terms with `packed`. */
    compression: Schema.optionalKey(Compression),
    terms: Schema.Array(Term).check(Schema.isMinLength(1), Schema.isMaxLength(limits.nodesMax)),
  }),
  work: ({ model, terms }) => 2 * parameterCount(model) * terms.length,
  run(input, context) {
    const vectors = input.terms.map((term, place) => ('vector' in term
      ? readVector(input.model, term.vector, `term ${place}`, context)
      : readUpdate(input, term.packed, `term ${place}`, context)));
    const sum = new Float32Array(weightedSum(vectors, input.terms.map(({ factor }) => factor)));
    const at = sum.findIndex((value) => !Number.isFinite(value));
    if (at >= 0) throw new TaskRefused(`coordinate ${at} of a sum is ${sum[at]}; if training diverged, lower the learning rate`);
    return { vector: context.write(bytesOfFloats(sum)) };
  },
});
