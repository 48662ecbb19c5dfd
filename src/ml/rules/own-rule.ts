/** A user's rule in a TypeScript file: what it is given, and the checks of what it returns. */
import { seedKey } from '../../kernel/draws.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { makeNodeId } from '../../kernel/ids.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { printable, truncated } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ModuleExports } from '../../kernel/user-code/modules.ts';
import { asyncMistake, isPromise, timed } from '../../kernel/user-code/user-calls.ts';
import { copyOf } from '../../kernel/values/plain-values.ts';
import { coordinateMax, firstUnmergeable } from '../merging/merge.ts';
import type { Range } from '../models/tensor-kinds.ts';
import { drawBetween, streamOf } from '../streams.ts';
import { dot } from './geometry.ts';
import { checkMemory, encodeMemory, isEmptyMemory, type RuleMemory } from './rule-memory.ts';
import { makeScore, refuseScore, ScoreRefused, type Score } from './server-score.ts';

/** What an aggregation rule knows of a round besides its updates. */
export interface OwnRuleContext {
  /** `training.byzantine`. */
  readonly byzantine: number;
  readonly round: number;
  /** The sender of each update and the samples that it claims; empty after bucketing, which mixes senders. */
  readonly senders: readonly { readonly worker: string; readonly samples: number }[];
  /** The model that the workers started from. */
  readonly weights: Float32Array;
  /** What the rule returned in the round before, up to rounding; undefined in the first. */
  readonly lastAggregate: Float32Array | undefined;
  /** `training.aggregateOptions`. */
  readonly options: Readonly<Record<string, number | string | boolean>>;
  /** Uniform in [0, 1), from the training seed and the round. */
  readonly random: () => number;
  /**
   * What the rule remembers, which it changes in place. It is `{}` in the first round, and comes back in the next.
   * Orrery always gives it, and a context that a test builds may leave it out.
   */
  readonly memory?: RuleMemory;
  /**
   * Scores `weights + update` on the server's `training.rootSamples` rows, or `weights` alone without an argument. A
   * loss that is not a number is given as Infinity. Orrery always gives it, and a test's context may leave it out.
   */
  readonly score?: (update?: ArrayLike<number>) => { readonly loss: number; readonly accuracy: number };
}

/**
 * The export `aggregate` of the file, or its default export: merges a round's updates into one. The function must be
 * deterministic, and its only state is `context.memory`.
 */
export type OwnRule = (updates: Float32Array[], context: OwnRuleContext) => ArrayLike<number>;

/**
 * An `OwnRule` that needs `memory` or `score`, which are not optional in its context. `Memory` is the type of what it
 * remembers. Each field of that is missing until the rule sets it.
 *
 * @example
 * ```ts
 * import type { ServerRule } from 'orrery/ml';
 *
 * // Takes the update with the lowest loss, and skips a round that would not beat the best loss so far.
 * export const aggregate: ServerRule<{ best: number }> = (updates, { memory, score }) => {
 *   const losses = updates.map((update) => score(update).loss);
 *   const lowest = Math.min(...losses);
 *   if (lowest >= (memory.best ?? Infinity)) return updates[0]!.fill(0);
 *   memory.best = lowest;
 *   return updates[losses.indexOf(lowest)]!;
 * };
 * ```
 */
export type ServerRule<Memory extends RuleMemory = RuleMemory> = (
  updates: Float32Array[],
  context: Required<Omit<OwnRuleContext, 'memory'>> & { readonly memory: Partial<Memory> },
) => ArrayLike<number>;

const scoreWithoutServer = refuseScore('there are no rows of a server here: try the rule in a scenario');

/**
 * Calls the rule of a file with copies, which it may change, and with the memory itself. Throws `TaskRefused` unless it
 * returns a valid update, and leaves a memory that can be stored.
 */
export function runOwnRule(
  file: string,
  exports: ModuleExports,
  updates: readonly Float32Array[],
  context: OwnRuleContext,
  wide: readonly Range[] = [],
): Float32Array {
  const rule = exports['aggregate'] ?? exports['default'];
  if (typeof rule !== 'function') {
    const found = Object.keys(exports).join(', ') || 'nothing';
    throw new TaskRefused(`${file} exports ${found}: expected "export function aggregate(updates, context)"`);
  }
  if (rule.constructor.name === 'AsyncFunction') {
    throw new TaskRefused(`the rule of ${file} must return at once: remove "async"`);
  }
  const { weights, lastAggregate, options, round, memory = {}, score = scoreWithoutServer } = context;
  const copies = { weights: weights.slice(), lastAggregate: lastAggregate?.slice(), options: { ...options } };
  const where = `the rule of ${file}, given ${updates.length} updates in round ${round},`;
  const given = { ...context, ...copies, memory, score, senders: copyOf(context.senders) };
  let result: unknown;
  try {
    result = rule(
      updates.map((update) => update.slice()),
      given,
    );
  } catch (error) {
    if (error instanceof ScoreRefused) throw new TaskRefused(`${where} ${error.message}`);
    throw new TaskRefused(`${where} threw ${truncated(printable(String(error)), 200)}`);
  }
  if (isPromise(result)) throw new TaskRefused(asyncMistake(`the rule of ${file}`).message);
  if (given.memory !== memory) {
    throw new TaskRefused(`${where} replaced context.memory: change that object in place, as in memory.count = 1`);
  }
  checkMemory(memory, where);
  return checkedUpdate(result, weights.length, wide, where);
}

function checkedUpdate(result: unknown, dimensions: number, wide: readonly Range[], where: string): Float32Array {
  const expected = `expected an array of ${dimensions} numbers, one for each weight`;
  if (!(Array.isArray(result) || result instanceof Float32Array || result instanceof Float64Array)) {
    throw new TaskRefused(`${where} returned ${result === null ? 'null' : typeof result}: ${expected}`);
  }
  if (result.length !== dimensions) throw new TaskRefused(`${where} returned ${result.length} values: ${expected}`);
  const update = Float32Array.from(result, (value: unknown) => (typeof value === 'number' ? value : NaN));
  const unfit = firstUnmergeable(update, wide);
  if (unfit < 0) return update;
  const found = typeof result[unfit] === 'number' ? result[unfit] : typeof result[unfit];
  throw new TaskRefused(
    `${where} returned ${found} at coordinate ${unfit}: expected a number between ±${coordinateMax}`,
  );
}

type Settings = Pick<OwnRuleContext, 'byzantine' | 'options'> & { readonly file: string };

/** The value that the optional export `leastUpdates(byzantine)` returns; 1 without it. Throws `TaskRefused`. */
export function leastOfOwnRule({ file, byzantine }: Settings, { leastUpdates = 1 }: ModuleExports): number {
  let least: unknown;
  try {
    least = typeof leastUpdates === 'function' ? leastUpdates(byzantine) : leastUpdates;
  } catch (error) {
    least = error;
  }
  if (isPromise(least)) throw new TaskRefused(asyncMistake(`leastUpdates of ${file}`).message);
  if (typeof least === 'number' && Number.isSafeInteger(least) && least >= 1) return least;
  const found = truncated(printable(String(least)), 200);
  throw new TaskRefused(`leastUpdates(${byzantine}) of ${file} gave ${found}: expected a whole number from 1`);
}

/** The updates on which a rule is tried before a run. */
interface Trial {
  readonly count: number;
  readonly dimensions: number;
  readonly hasSenders: boolean;
  /** The scenario's `limits.taskTimeout`. */
  readonly timeoutUs?: Micros | undefined;
}

/** Whether a rule that works with `byzantine: 0` needs more updates, or treats them otherwise, with `byzantine: 1`. */
export function dependsOnByzantine(settings: Settings, exports: ModuleExports, trial: Trial): boolean {
  const tryWith = (byzantine: number): { least: number; result: Float32Array } => {
    const told = { ...settings, byzantine };
    return { least: leastOfOwnRule(told, exports), result: tryOwnRule(told, exports, trial).result };
  };
  const withNone = tryWith(0);
  try {
    const { least, result } = tryWith(1);
    return least !== withNone.least || result.some((value, index) => value !== withNone.result[index]);
  } catch (error) {
    if (error instanceof TaskRefused) return true;
    throw error;
  }
}

/**
 * Runs a rule twice on the same random updates, and a rule with a memory for a second round too. Gives its first
 * result, and says whether it has called `score`, which has no rows here. Throws `TaskRefused` if the rule fails, or if the results differ.
 */
export function tryOwnRule(
  { file, byzantine, options }: Settings,
  exports: ModuleExports,
  trial: Trial,
): { readonly callsScore: boolean; readonly result: Float32Array } {
  const stream = streamOf(seedKey(1, 0));
  const weights = new Float32Array(trial.dimensions).map(() => drawBetween(stream, -0.1, 0.1));
  const updates = Array.from({ length: trial.count }, () => weights.map((weight) => weight * stream()));
  const senders = trial.hasSenders
    ? updates.map((_, place) => ({ worker: makeNodeId('worker', place), samples: 100 }))
    : [];
  let callsScore = false;
  // The model of the trial improves as its weights grow, which every one of its updates makes them do.
  const score: Score = makeScore(trial.dimensions, (update) => {
    callsScore = true;
    const moved = update === undefined ? weights : weights.map((weight, index) => weight + update[index]!);
    const loss = 1 / (1 + dot(moved, moved) / dot(weights, weights));
    return { loss, accuracy: 1 - loss };
  });

  const limit = { timeoutUs: trial.timeoutUs, inputBytes: trial.count * weights.byteLength };
  const run = (): { results: Float32Array[]; memory: Uint8Array } => {
    const memory = {};
    const shared = { byzantine, options, weights, senders, memory, score };
    const runRound = (round: number, lastAggregate?: Float32Array): Float32Array => {
      const context = { ...shared, round, lastAggregate, random: streamOf(seedKey(1 + round, 0)) };
      return timed.call(`the rule of ${file}`, limit, () => runOwnRule(file, exports, updates, context));
    };
    const first = runRound(1);
    const results = isEmptyMemory(memory) ? [first] : [first, runRound(2, first)];
    return { results, memory: encodeMemory(memory) };
  };
  const [one, other] = [run(), run()];
  const isSame = (result: Float32Array, round: number): boolean =>
    result.every((value, index) => value === other.results[round]?.[index]);
  if (one.results.every(isSame) && equalBytes(one.memory, other.memory)) return { callsScore, result: one.results[0]! };
  throw new TaskRefused(
    `the rule of ${file} gave two results for the same updates, so the committee could not agree: ` +
      'keep state only in context.memory, and draw with context.random()',
  );
}
