/**
 * `learning/gossip-mix`: brings the copies of the public models up to date, and moves the node's model by their
 * aggregate.
 *
 * x ← x + γ · rule({ x̂ⱼ − x̂ }), over the neighbours and the node itself, where x̂ is a public model. With the mean
 * this is CHOCO-SGD (Koloskova, Stich, Jaggi, ICML 2019); without compression x̂ = x. The node's own difference is 0,
 * so centered clipping is centred on its own model, as ClippedGossip is (He, Karimireddy, Jaggi, 2022).
 */
import * as Schema from 'effect/Schema';
import { CountSchema, listOf } from '../../../authoring/protocols/message-definitions.ts';
import { TaskRefused, type TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { Compression } from '../../../ml/compression/compression.ts';
import { bytesOfFloats } from '../../../ml/floats.ts';
import { Model, parameterCount } from '../../../ml/models/models.ts';
import { settleModel } from '../../../ml/models/tensor-kinds.ts';
import { AggregationRule, refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { coordinateMedian } from '../../../ml/rules/coordinate-median.ts';
import { readUpdate } from '../../../ml/tasks/compressed-updates.ts';
import { ruleOfRound, workOfRule } from '../../../ml/tasks/rule-merging.ts';
import { readVector } from '../../../ml/tasks/task-blobs.ts';
import { defineLearningTask } from '../../../ml/tasks/task-definition.ts';
import { Blob, Round } from '../../../ml/tasks/task-inputs.ts';
import { weightedSum } from '../../../ml/vector-arithmetic.ts';
import { modelOfTerms, refuseOutsized, rotate } from './differences.ts';
import { neighboursMax } from './topology.ts';

const [, ...robustRules] = AggregationRule.members;

const Difference = Schema.Struct({ packed: Blob, round: Round });
export type Difference = typeof Difference.Type;

const Public = Schema.Struct({
  node: Schema.String,
  copy: Blob,
  differences: Schema.Array(Difference),
  counts: Schema.Boolean,
});
type Public = typeof Public.Type;

/** The counts of rows of a site and of all its neighbours. A site that has not trained yet has 0. */
const Rows = Schema.Struct({
  own: CountSchema,
  ofNeighbours: Schema.Record(Schema.String, CountSchema),
  isGraphComplete: Schema.Boolean,
});

const MixInput = Schema.Struct({
  model: Model,
  compression: Schema.optionalKey(Compression),
  rule: Schema.Union(robustRules),
  mixing: Schema.Finite,
  round: Round,
  /** The model is their sum. */
  terms: Schema.Array(Blob),
  own: Public,
  neighbours: listOf(Public, neighboursMax),
  /** Whether the node is so far behind that it takes the median of the others in place of its model. */
  adopts: Schema.Boolean,
  /** Only for the mean at sites. */
  rows: Schema.optionalKey(Rows),
});
export type MixInput = typeof MixInput.Type;

export type Mixed = {
  readonly weights: BlobRef;
  readonly own: BlobRef;
  /** For each neighbour its new copy, or what is wrong with it. */
  readonly copies: readonly (BlobRef | string)[];
  /** Why the model stayed as it was; null if it moved. */
  readonly skipped: string | null;
};

const sumOf = (vectors: readonly Float32Array[], factors: readonly number[] = vectors.map(() => 1)): Float32Array =>
  new Float32Array(weightedSum(vectors, factors));

/**
 * Adds one difference at a time, so that a copy has the same bits however many arrived together. Throws `TaskRefused`.
 */
function upToDate(input: MixInput, { node, copy, differences }: Public, context: TaskContext): Float32Array {
  let vector = readVector(input.model, copy, `the model of ${node}`, context);
  for (const { packed, round } of differences) {
    vector = sumOf([
      vector,
      rotate(input, readUpdate(input, packed, `a difference of ${node}`, context).slice(), round, 'back'),
    ]);
  }
  refuseOutsized(input.model, vector, `the model of ${node}`);
  return vector;
}

/**
 * The share Wᵢⱼ of each of these neighbours in the next model of site i. Since nᵢ Wᵢⱼ = nⱼ Wⱼᵢ, mixing keeps the mean of
 * all models weighted by their rows n, and they converge to it.
 *
 * A complete graph reaches that mean in one step. Other graphs take the weights of Metropolis and Hastings (Hastings,
 * Biometrika 1970), min(1, nⱼ / nᵢ) / (degree + 1), which need no count but the neighbour's.
 */
export function sharesByRows(
  { own, ofNeighbours, isGraphComplete }: typeof Rows.Type,
  nodes: readonly string[],
): number[] {
  const counts = nodes.map((node) => ofNeighbours[node] ?? 0);
  const total = counts.reduce((sum, count) => sum + count, own);
  if (isGraphComplete && total > 0) return counts.map((count) => count / total);
  const degree = Object.keys(ofNeighbours).length;
  return counts.map((count) => (count >= own ? 1 : count / own) / (degree + 1));
}

function mix(input: MixInput, context: TaskContext): Mixed {
  const { model, rule, round, neighbours } = input;
  const writeVector = (vector: Float32Array): BlobRef => context.write(bytesOfFloats(vector));
  const weights = modelOfTerms(model, input.terms, context);
  const moved = (next: Float32Array): BlobRef => writeVector(settleModel(model, weights, next));
  const own = upToDate(input, input.own, context);
  const others: { readonly node: string; readonly vector: Float32Array }[] = [];
  const copies = neighbours.map((neighbour) => {
    try {
      const vector = upToDate(input, neighbour, context);
      if (neighbour.counts) others.push({ node: neighbour.node, vector });
      return neighbour.differences.length === 0 ? neighbour.copy : writeVector(vector);
    } catch (error) {
      if (error instanceof TaskRefused) return error.message;
      throw error;
    }
  });
  const result = { own: input.own.differences.length === 0 ? input.own.copy : writeVector(own), copies };
  const skipped =
    others.length === 0 ? 'no neighbour has sent a recent model' : refusalOf(rule, others.length + 1, 'Byzantine node');
  if (skipped !== undefined) return { ...result, weights: writeVector(weights), skipped };
  if (input.adopts) {
    const voters = [...others.map(({ vector }) => vector), ...(others.length > 2 * rule.byzantine ? [] : [weights])];
    return { ...result, weights: moved(coordinateMedian(voters)), skipped: null };
  }
  if (input.rows !== undefined) {
    const shares = sharesByRows(
      input.rows,
      others.map(({ node }) => node),
    );
    const differences = others.map(({ vector }) => sumOf([vector, own], [1, -1]));
    return {
      ...result,
      weights: moved(sumOf([weights, sumOf(differences, shares)], [1, input.mixing])),
      skipped: null,
    };
  }
  const trusting = rule.name === 'monna' ? { ...rule, trustedWorker: input.own.node } : rule;
  const aggregate = ruleOfRound(
    trusting,
    { model, weights: input.own.copy, before: null, round },
    context,
    'committee',
  );
  const pulls = [{ node: input.own.node, vector: own }, ...others].map(({ node, vector }) => ({
    worker: node,
    samples: 1,
    delta: sumOf([vector, own], [1, -1]),
  }));
  return { ...result, weights: moved(sumOf([weights, aggregate(pulls)], [1, input.mixing])), skipped: null };
}

export const gossipMixTask = defineLearningTask({
  name: 'gossip-mix',
  version: 1,
  input: MixInput,
  work(input) {
    const { model, rule, neighbours } = input;
    const vectors = neighbours.reduce((sum, { differences }) => sum + 1 + differences.length, 2);
    return 4 * vectors * parameterCount(model) + workOfRule(rule, input, neighbours.length + 1);
  },
  run: mix,
});
