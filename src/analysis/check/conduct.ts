/**
 * Runs a check in slices, and checks the clock and the abort signal between them.
 *
 * A symmetry or reduction is first tested on samples, because a wrong one makes the checker report that a violated
 * property holds. The caller supplies the clock, the signal and the progress callback.
 */
import type { ExplorationOptions } from '../../checker/exploration.ts';
import { ModelCheck } from '../../checker/model-check.ts';
import type { Model } from '../../checker/model.ts';
import { reductionMistake } from '../../checker/reduction-check.ts';
import { refusalsOf } from '../../checker/refusals.ts';
import { symmetryMistake } from '../../checker/symmetry-check.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';

export interface CheckRequest {
  readonly order: 'bfs' | 'dfs';
  readonly options: ExplorationOptions;
}

export interface CheckPorts {
  readonly signal: AbortSignal;
  readonly nowMs: () => number;
  readonly onProgress: (progress: CheckProgress) => void;
  /** A sentence once the check has used up its time or memory. */
  readonly limitReached?: () => string | undefined;
}

/** The progress of a check. */
export interface CheckProgress {
  readonly unique: number;
  readonly generated: number;
  readonly depth: number;
  /** Pairs of a state and its pending liveness obligations, once the search for cycles has begun. */
  readonly pairs: number;
  /** The deep walks that have begun; `generated` counts their steps. */
  readonly walks?: number;
  readonly isShortening?: boolean;
  readonly wallSeconds: number;
}

/** A check that came to an end. */
export interface DoneCheck {
  readonly kind: 'done';
  readonly check: ModelCheck<unknown, unknown>;
  readonly wasInterrupted: boolean;
  /** What `limitReached` said, if that ended the check. */
  readonly limit?: string;
  readonly wallSeconds: number;
}

export type Conducted = DoneCheck | { readonly kind: 'refused'; readonly messages: readonly string[] };

/** States or steps per slice. */
const sliceLength = 500;

/** How long to work before yielding to the event loop, so that signals are handled. */
export const workMs = 100;

const sample = { walks: 20, stepsMax: 40, seed: 1 };

/** Checks a model, or says why it cannot be checked in this way. */
export async function conductCheck(
  model: Model<unknown, unknown>,
  { order, options }: CheckRequest,
  { signal, nowMs, onProgress, limitReached }: CheckPorts,
): Promise<Conducted> {
  const hasDepthMax = options.depthMax !== Number.POSITIVE_INFINITY;
  const messages = refusalsOf(model, { order, symmetry: options.symmetry, reduction: options.reduction, hasDepthMax });
  if (messages.length > 0) return { kind: 'refused', messages };
  const mistakes = mistakesOf(model, options);
  if (mistakes.length > 0) return { kind: 'refused', messages: mistakes };
  const fromMs = nowMs();
  const wallSeconds = (): number => (nowMs() - fromMs) / 1_000;
  const check = begin(model, order, options);
  if (typeof check === 'string') return { kind: 'refused', messages: [check] };
  let restedMs = fromMs;
  while (!check.advance(sliceLength)) {
    if (nowMs() - restedMs < workMs) continue;
    await new Promise((done) => setImmediate(done));
    restedMs = nowMs();
    const { visited, generated, depth } = check.exploration;
    onProgress({ unique: visited.count, generated, depth, pairs: check.pairs, wallSeconds: wallSeconds() });
    if (signal.aborted) return { kind: 'done', check, wasInterrupted: true, wallSeconds: wallSeconds() };
    const limit = limitReached?.();
    if (limit !== undefined) return { kind: 'done', check, wasInterrupted: false, limit, wallSeconds: wallSeconds() };
  }
  return { kind: 'done', check, wasInterrupted: false, wallSeconds: wallSeconds() };
}

/** Creates the check, or returns an error message if the model throws before the check begins. */
function begin(
  model: Model<unknown, unknown>,
  order: 'bfs' | 'dfs',
  options: ExplorationOptions,
): ModelCheck<unknown, unknown> | string {
  try {
    return new ModelCheck(model, order, options);
  } catch (error) {
    if (error instanceof UserMistake && error.cause === undefined) return error.message;
    return `${model.name} throws in its initial states: ${messageOf(error)}`;
  }
}

/** The first line of what a model threw, which may be anything. */
export function messageOf(error: unknown): string {
  // The result follows "The model threw:".
  if (error instanceof UserMistake) return error.message.split('\n')[0]!.replace(/^(.*?) threw (.*)$/u, '$2, in $1');
  return (error instanceof Error ? `${error.name}: ${error.message}` : String(error)).split('\n')[0]!;
}

/** Whether an exploration meets this exception too. */
const isExplored = ({ cause, message }: UserMistake): boolean =>
  cause !== undefined && !message.startsWith('`renamed`');

/** Errors that sampling finds in the requested symmetry and reduction. */
function mistakesOf(model: Model<unknown, unknown>, { symmetry, reduction }: ExplorationOptions): readonly string[] {
  try {
    const inSymmetry = symmetry ? symmetryMistake(model, sample) : null;
    const inReduction = reduction ? reductionMistake(model, sample) : null;
    return [
      ...(inSymmetry === null ? [] : [`the symmetry of ${model.name} is invalid: ${inSymmetry}`]),
      ...(inReduction === null ? [] : [`the reduction of ${model.name} is wrong: ${inReduction}`]),
    ];
  } catch (error) {
    // A wrong answer may not occur again, as that of `renamed` beside a `fingerprintRenamed`.
    if (error instanceof UserMistake && !isExplored(error)) return [error.message];
    // The exploration reports a model that throws, because it knows the path to the exception.
    return [];
  }
}
