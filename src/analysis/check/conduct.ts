/**
 * Runs a check: slices of work, with a look at the clock and the signal between them.
 *
 * Before a symmetry or reduction is relied on it is tried on samples, because a wrong one makes a
 * checker say "holds" of what does not. Clock and rest come from outside.
 */
import type { ExplorationOptions } from '../../checker/exploration.ts';
import type { Model } from '../../checker/model.ts';
import { ModelCheck } from '../../checker/model-check.ts';
import { reductionMistake } from '../../checker/reduction-check.ts';
import { refusalsOf } from '../../checker/refusals.ts';
import { symmetryMistake } from '../../checker/symmetry-check.ts';

export interface CheckRequest {
  readonly order: 'bfs' | 'dfs';
  readonly options: ExplorationOptions;
}

export interface CheckPorts {
  readonly signal: AbortSignal;
  readonly nowMs: () => number;
  readonly onProgress: (progress: CheckProgress) => void;
}

/** How far a check is. */
export interface CheckProgress {
  readonly unique: number;
  readonly generated: number;
  readonly depth: number;
  /** Pairs of a state and open promises, once the search for cycles has begun. */
  readonly pairs: number;
  readonly wallSeconds: number;
}

/** A check that came to an end. */
export interface DoneCheck {
  readonly kind: 'done';
  readonly check: ModelCheck<unknown, unknown>;
  readonly wasInterrupted: boolean;
  readonly wallSeconds: number;
}

export type Conducted = DoneCheck | { readonly kind: 'refused'; readonly messages: readonly string[] };

/** States or steps to a slice. */
const sliceLength = 500;

/** Work between two rests, so that signals are heard. */
const workMs = 100;

const sample = { walks: 20, stepsMax: 40, seed: 1 };

/** Checks a model, or says why it cannot be checked in this way. */
export async function conductCheck(
  model: Model<unknown, unknown>, { order, options }: CheckRequest, { signal, nowMs, onProgress }: CheckPorts,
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
  }
  return { kind: 'done', check, wasInterrupted: false, wallSeconds: wallSeconds() };
}

/** A check of the model; in words, what is wrong when the model throws before it begins. */
function begin(
  model: Model<unknown, unknown>, order: 'bfs' | 'dfs', options: ExplorationOptions,
): ModelCheck<unknown, unknown> | string {
  try {
    return new ModelCheck(model, order, options);
  } catch (error) {
    return `${model.name} throws in its initial states: ${messageOf(error)}`;
  }
}

/** The first line of what a model threw, which may be anything. */
export function messageOf(error: unknown): string {
  return (error instanceof Error ? `${error.name}: ${error.message}` : String(error)).split('\n')[0]!;
}

/** What samples say against the symmetry and the reduction that were asked for. */
function mistakesOf(model: Model<unknown, unknown>, { symmetry, reduction }: ExplorationOptions): readonly string[] {
  try {
    const inSymmetry = symmetry ? symmetryMistake(model, sample) : null;
    const inReduction = reduction ? reductionMistake(model, sample) : null;
    return [
      ...(inSymmetry === null ? [] : [`the symmetry of ${model.name} is invalid: ${inSymmetry}`]),
      ...(inReduction === null ? [] : [`the reduction of ${model.name} is wrong: ${inReduction}`]),
    ];
  } catch {
    // A model that throws is told by the exploration, which knows the path to where it happens.
    return [];
  }
}
