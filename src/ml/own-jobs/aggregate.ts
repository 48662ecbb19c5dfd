/** Applies the scenario's rule to named tensors of any meaning, such as prototypes, logits or a part of a model. */
import { compareNodeIds } from '../../kernel/ids.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import { warnOnce } from '../../kernel/user-code/user-calls.ts';
import { isBounded } from '../compression/workspace.ts';
import type { WeightedUpdate } from '../merging/merge.ts';
import { refusalOf, scoresModels, type RobustRule } from '../rules/aggregation-rule.ts';
import { excessOf } from '../rules/rule-work.ts';
import { ruleOfRound } from '../tasks/rule-merging.ts';
import { addScaledVectors } from '../vector-arithmetic.ts';
import type { OwnJobInput } from './job-input.ts';
import {
  checkTensors,
  countNumbers,
  findShapeDifference,
  joinTensors,
  listInNameOrder,
  makeFlatModel,
  mapNamed,
  splitTensors,
  type Named,
  type PlainTensor,
  type Shapes,
} from './tensors.ts';

/** What one sender adds to an aggregate. The mean weighs it by `samples`, which is 1 by default. */
export interface AggregatePart<Tensor = PlainTensor> {
  readonly from: string;
  readonly tensors: Named<Tensor>;
  readonly samples?: number;
}

/** The weighted mean in floats. A merge sums integers and so takes only ±64, which features and logits can exceed. */
function computeMean(parts: readonly WeightedUpdate[]): Float32Array {
  const total = parts.reduce((sum, { samples }) => sum + samples, 0);
  return addScaledVectors(parts.map(({ delta, samples }) => [samples / total, delta]));
}

const listShapes = ({ tensors }: AggregatePart): Shapes => mapNamed(tensors, ({ shape }) => shape);

/**
 * The parts with the names and shapes that most senders have, so that one liar can neither choose the shapes nor stop a
 * round. There are none if two such groups are equally large. The user is warned, because the cause may also be a bug.
 */
function keepUsualShapes<Part extends AggregatePart>(parts: readonly Part[]): readonly Part[] {
  const countSenders = (group: readonly Part[]): number => new Set(group.map(({ from }) => from)).size;
  const byShapes = Map.groupBy(parts, (part) => JSON.stringify(listInNameOrder(listShapes(part))));
  const [usual = [], other] = [...byShapes.values()].sort((a, b) => countSenders(b) - countSenders(a));
  if (other === undefined) return usual;

  const isTied = countSenders(other) === countSenders(usual);
  const difference = findShapeDifference(listShapes(other[0]!), listShapes(usual[0]!), `that of ${usual[0]!.from}`);
  const effect = isTied
    ? 'aggregate gives undefined, because no shapes are the most frequent'
    : 'aggregate leaves out the parts whose shapes differ from the most frequent ones';
  warnOnce(`${effect}: the part of ${other[0]!.from} has ${difference}`, effect);
  return isTied ? [] : usual;
}

/** The aggregate of the usable parts; undefined if they are too few for the rule. The order of the parts does not matter. */
export function aggregateTensors(
  given: Iterable<AggregatePart>,
  { rule, round }: Pick<OwnJobInput, 'rule' | 'round'>,
  context: TaskContext,
): Named | undefined {
  if (rule.name === 'fltrust') {
    throw new Error('FLTrust compares updates of the whole model with its own: use the job merge, or another rule');
  }
  if (scoresModels(rule)) {
    throw new Error("the scenario's rule calls score, which needs a whole model: use the job merge, or another rule");
  }
  const parts = Array.from(given, ({ from, tensors, samples = 1 }) => {
    if (typeof from !== 'string') throw new Error('each part of aggregate needs its sender: write { from, tensors }');
    return { from, samples, tensors: checkTensors(tensors, `the tensors of ${from}`) };
  });
  const weighed = parts
    .filter(({ samples }) => samples > 0 && Number.isFinite(samples))
    .sort((a, b) => compareNodeIds(a.from, b.from));
  const fitting = keepUsualShapes(weighed);
  if (fitting.length === 0) return undefined;

  const shapes = listShapes(fitting[0]!);
  if (Object.keys(shapes).length === 0) {
    warnOnce(
      'aggregate was given parts without any tensor, so nothing is shared: check the names by which a job selects them',
    );
  }

  const usable = fitting
    .map(({ from, tensors, samples }) => ({ worker: from, samples, delta: joinTensors(tensors) }))
    .filter(({ delta }) => isBounded(delta));
  if (usable.length === 0 || refusalOf(rule, usable.length) !== undefined) return undefined;

  const numbers = countNumbers(shapes);
  if (rule.name === 'mean' || numbers === 0) return splitTensors(computeMean(usable), shapes);
  return splitTensors(applyRuleToNumbers(rule, usable, round, context), shapes);
}

/** Applies a rule to vectors of one length, which need not be updates of a model. Throws `TaskRefused`. */
export function applyRuleToNumbers(
  rule: RobustRule,
  vectors: readonly WeightedUpdate[],
  round: number,
  context: TaskContext,
): Float32Array {
  const numbers = vectors[0]!.delta.length;
  const excess = excessOf(rule, vectors.length, numbers);
  if (excess !== undefined) throw new TaskRefused(excess);
  const weights = context.write(new Uint8Array(4 * numbers));
  return ruleOfRound(
    rule,
    { model: makeFlatModel(numbers), weights, before: null, round },
    context,
    'committee',
  )(vectors);
}
