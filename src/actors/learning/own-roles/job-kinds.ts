/**
 * What each job of `orrery/ml` computes, observes and tells its role. Training, evaluation and the arithmetic of a
 * merge are those of the built-in roles, so the same inputs give the same bits.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { childKey, drawWord, numberedKey, purposes, seedKey } from '../../../kernel/draws.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import type { Combined } from '../../../ml/tasks/combine-task.ts';
import { makeStepsInput } from '../../../ml/tasks/local-training.ts';
import { roundEvaluated, roundFinished } from '../../../protocols/learning/learner/observations.ts';
import { shortNameOf, type MadeVector, type VectorTerm } from '../../../protocols/learning/own-roles/observations.ts';
import { drawNameOf, type OwnShare } from '../../../protocols/learning/own-roles/section.ts';
import type { Vector } from '../../../protocols/learning/own-roles/vector.ts';
import { makeDeliveryRecord } from './delivery-records.ts';
import {
  changeMemory,
  readMemory,
  type JobEnding,
  type LearningJobKind,
  type JobNode,
  type JobLabel,
} from './job-runner.ts';
import type { DeliverJob, DrawJob, EvaluateJob, MergeJob, SumJob, TrainJob } from './job-types.ts';

type Planned = ReturnType<LearningJobKind['plan']>;

/** A trainer may report a loss that is not finite. */
type Scores = { readonly accuracy: number; readonly loss: number };

// Jobs report each new vector as a weighted sum of earlier ones. From these terms, lineage.ts (in
// protocols/learning/own-roles) computes how much each learner has contributed to a model.
const termOf = (vector: Vector, factor: number, maker: NodeId | null = null): VectorTerm => [
  shortNameOf(vector.blob),
  factor,
  maker,
];

const madeOf = (vector: Vector, terms: readonly VectorTerm[], isTrained: boolean = false): MadeVector => ({
  name: shortNameOf(vector.blob),
  terms,
  isTrained,
});

function observeDone({ step }: JobNode, job: string, { round }: JobLabel, made: readonly MadeVector[] = []): void {
  step.observe('job-done', { job, round, made });
}

function requireShare({ step, training }: JobNode, job: string): OwnShare {
  if (training.share !== undefined) return training.share;
  const learners = `learning() gives them to the role ${training.learners.role}`;
  throw new Error(`${step.state.self} has no rows for the job ${job}: ${learners}`);
}

/** A deployed node has the test rows only if its role is a tester, so a simulated node must do without them too. */
function requireTester({ step, training }: JobNode, need: string): void {
  const role = parseNodeId(step.state.self)?.role ?? '';
  if (training.test === null || training.testers.includes(role)) return;
  const testers = [...training.testers, role].map((name) => `'${name}'`).join(', ');
  throw new Error(`${need}, and the role ${role} does not get those: give learning() the option testers: [${testers}]`);
}

/** The task that gives a vector of zeros, which is the update of a learner without rows. */
function planZeros({ training: { model, firstWeights } }: JobNode): Planned {
  return { task: 'learning/sum-vectors', input: { model, terms: [{ factor: 0, vector: firstWeights }] } };
}

/** A task that only checks the size of some weights. A job with nothing to score still needs a task, to end with. */
function planCheck({ training: { model, seed } }: JobNode, weights: Vector): Planned {
  return { task: 'learning/first-weights', input: { model, seed, start: weights } };
}

type Trained = { readonly update: Vector; readonly weights?: Vector; readonly loss: number };

/** `train` gives the update alone, which saves hashing the trained weights. `fit` gives both. */
function makeTrainingKind(job: 'train' | 'fit'): LearningJobKind<TrainJob, Trained | { readonly vector: Vector }> {
  return {
    plan(node, { round, weights, near, ...settings }) {
      const { training, step } = node;
      const { train: shard } = requireShare(node, job);
      if (training.samples === 0) return planZeros(node);

      const steps = settings.localSteps ?? (settings.localEpochs === undefined ? training.localSteps : undefined);
      const hyperparameters = hyperparametersOf({ ...training, ...settings }, round);
      const input = {
        model: training.model,
        seed: training.seed,
        worker: drawNameOf(step.state.self),
        round,
        weights,
        shard,
        ...hyperparameters,
        ...(steps !== undefined && makeStepsInput(steps, hyperparameters.batch, training.samples)),
        ...(near && { near }),
        ...(job === 'fit' && { addsWeights: true }),
      };
      return { task: 'learning/train', input };
    },
    end(node, request, result) {
      const { samples } = node.training;
      const {
        update,
        weights = request.weights,
        loss,
      } = 'vector' in result ? { update: result.vector, loss: 0 } : result;
      const made = [madeOf(update, [], samples > 0)];
      if (job === 'fit') {
        made.push(madeOf(weights, [termOf(request.weights, 1), termOf(update, 1, node.step.state.self)]));
      }
      observeDone(node, job, request, made);
      return {
        event:
          job === 'fit'
            ? { type: 'fitted', weights, update, samples, loss }
            : { type: 'trained', update, samples, loss },
      };
    },
  };
}

/** One earlier merge of a node: the weights that it began with, and the SHA-256 of those that it gave. */
type PastMerge = { readonly round: number; readonly weights: Vector; readonly gave: string };

/**
 * How many merges a node remembers. It may merge several models side by side, as in clustered learning, and each model
 * needs its own last aggregate, which is the centre of centered clipping.
 */
const pastMergesMax = 32;

/** The rules that read the last aggregate. Under any other rule, a node need not keep earlier weights. */
const rulesWithHistory: ReadonlySet<string> = new Set(['centered-clipping', 'file']);

const listPastMerges = ({ step }: JobNode): readonly PastMerge[] =>
  readMemory<{ readonly merges?: readonly PastMerge[] }>(step.state).merges ?? [];

/**
 * Finds the input of the merge that produced `weights`. Subtracting that input from `weights` gives the last aggregate.
 * If another node produced `weights`, as for an edge aggregator, the input of this node's last merge in an earlier
 * round is used instead.
 */
function findWeightsBefore(node: JobNode, { round, weights }: MergeJob): Vector | null {
  const past = listPastMerges(node);
  const earlier = past.findLast(({ gave }) => gave === weights.blob) ?? past.findLast((merge) => merge.round < round);
  return earlier?.weights ?? null;
}

type MergeRequest = Omit<MergeJob, 'updates'> & { readonly updates: readonly ValueMap[] };
type MergeInput = {
  readonly from: NodeId;
  readonly vector: Vector;
  readonly isModel: boolean;
  readonly samples: number;
};

function listParts({ updates }: MergeRequest): MergeInput[] {
  return updates.map(({ from, update, weights, samples = 1 }) => ({
    from: from as NodeId,
    vector: (update ?? weights) as Vector,
    isModel: update === undefined,
    samples: samples as number,
  }));
}

const mergeKind: LearningJobKind<MergeRequest, Combined> = {
  plan(node, request) {
    const { model, aggregate } = node.training;
    const rule = request.rule === 'mean' ? { name: 'mean' } : aggregate;
    if (rule.name === 'fltrust') requireTester(node, 'FLTrust trains on root rows, which go with the test rows');
    const { round, weights } = request;
    const before = findWeightsBefore(node, { round, weights, updates: [] });
    return { task: 'learning/combine', input: { model, round, weights, before, rule, parts: listParts(request) } };
  },
  end(node, request, { update, weights, samples, counted, rejected }) {
    const { step, training } = node;
    const parts = listParts(request);
    for (const { index, reason } of rejected) step.reject(reason, parts[index]!.from);
    const rule = request.rule ?? training.aggregate.name;
    if (rulesWithHistory.has(rule)) {
      const merge = { round: request.round, weights: request.weights, gave: weights.blob };
      changeMemory(step, { merges: [...listPastMerges(node), merge].slice(-pastMergesMax) });
    }

    // A robust rule does not tell how much it took from each part, so the counted parts get equal factors. The run's
    // result then does not state the learners' shares of the model.
    const used = counted.map((index) => parts[index]!);
    const terms = used.flatMap((part) => {
      const factor = rule === 'mean' ? part.samples / samples : 1 / used.length;
      const own = termOf(part.vector, factor, part.from);
      return part.isModel ? [own, termOf(request.weights, -factor)] : [own];
    });
    const moved = madeOf(weights, [termOf(request.weights, 1), termOf(update, 1, step.state.self)]);
    observeDone(node, 'merge', request, [madeOf(update, terms), moved]);
    return { event: { type: 'merged', weights, update, samples, counted: used.map(({ from }) => from) } };
  },
};

type SumRequest = JobLabel & { readonly terms: readonly (SumJob['terms'] extends Iterable<infer One> ? One : never)[] };

const sumKind: LearningJobKind<SumRequest, { readonly vector: Vector }> = {
  plan: ({ training: { model } }, { terms }) => ({
    task: 'learning/sum-vectors',
    input: { model, terms: terms.map(([factor, vector]) => ({ factor, vector })) },
  }),
  end(node, request, { vector }) {
    const terms = request.terms.map(([factor, term]) => termOf(term, factor));
    observeDone(node, 'sum', request, [madeOf(vector, terms)]);
    return { event: { type: 'summed', vector } };
  },
};

const initialWeightsKind: LearningJobKind<DrawJob & JobLabel, { readonly weights: Vector }> = {
  plan({ training: { model, seed, firstWeights } }, { index }) {
    if (index > 0 && model.name === 'process') {
      throw new Error('the job draw needs a model that Orrery can initialise, and a trainer has its own first weights');
    }
    const ownSeed = drawWord(numberedKey(childKey(seedKey(seed, 0), 'further weights'), index), purposes.selection);
    return {
      task: 'learning/first-weights',
      input: { model, seed: ownSeed, start: index === 0 ? firstWeights : null },
    };
  },
  end(node, request, { weights }) {
    observeDone(node, 'draw', request, [madeOf(weights, [])]);
    return { event: { type: 'drawn', index: request.index, weights } };
  },
};

type Rows = EvaluateJob['on'];

function planEvaluation(node: JobNode, job: string, weights: Vector, on: Rows): Planned {
  const { model, seed, test, clientTest } = node.training;
  if (on === 'test') requireTester(node, `the job ${job} needs the test rows`);
  if (on === 'heldOut' && !clientTest) {
    throw new Error(
      `the job ${job} needs held-out rows, and the learners hold out none: write training.clientTest: 20%`,
    );
  }
  const rows = on === 'test' ? test : requireShare(node, job)[on];
  // The model `bowl` is a quadratic function, which is evaluated without rows.
  if (rows === null && model.name !== 'bowl') return planCheck(node, weights);
  return { task: 'learning/evaluate', input: { model, seed, weights, test: rows } };
}

/** What an evaluation has measured, with the number of its rows. Without any row, all three are 0. */
function readScores({ training }: JobNode, on: Rows, result: Partial<Scores>): Scores & { readonly samples: number } {
  const samples = { train: training.samples, heldOut: training.heldOutSamples, test: training.testSamples }[on];
  return { accuracy: result.accuracy ?? 0, loss: result.loss ?? 0, samples };
}

const evaluateKind: LearningJobKind<EvaluateJob, Partial<Scores>> = {
  plan: (node, { weights, on }) => planEvaluation(node, 'evaluate', weights, on),
  end(node, request, result) {
    observeDone(node, 'evaluate', request);
    return { event: { type: 'evaluated', weights: request.weights, ...readScores(node, request.on, result) } };
  },
};

const rowsOfDelivery = ({ personal }: DeliverJob): Rows => (personal === true ? 'heldOut' : 'test');

const deliverKind: LearningJobKind<DeliverJob, Partial<Scores>> = {
  plan(node, request) {
    const evaluation = planEvaluation(node, 'deliver', request.weights, rowsOfDelivery(request));
    return request.round === 0 ? planCheck(node, request.weights) : evaluation;
  },
  end(node, request, result): JobEnding {
    const { step } = node;
    const { round, weights, personal: isPersonal = false } = request;
    const scores = readScores(node, rowsOfDelivery(request), result);
    const name = isPersonal ? step.state.self : (request.name ?? '');
    const event = { type: 'delivered', weights, name, ...scores };
    observeDone(node, 'deliver', request);
    // Round 0 has the first weights. They are no result, so they are not scored, and a node has them at every start.
    if (round === 0) return { event: { ...event, samples: 0 } };

    // The observation comes before the save. Otherwise a crash between the two could hide a model that a restart finds.
    const evaluated = roundEvaluated(round, weights, scores);
    if (name === '') step.issue(evaluated, roundFinished(round));
    else step.observe('model-evaluated', { ...evaluated.data, name, isPersonal, samples: scores.samples });
    return { event, record: makeDeliveryRecord(node.training, request) };
  },
};

/** The kinds of job, by the name of the function that starts each. */
export const learningJobKinds = {
  train: makeTrainingKind('train'),
  fit: makeTrainingKind('fit'),
  merge: mergeKind,
  sum: sumKind,
  draw: initialWeightsKind,
  evaluate: evaluateKind,
  deliver: deliverKind,
} as const;
