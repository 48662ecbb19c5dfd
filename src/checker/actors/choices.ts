/**
 * Enumerates all outcomes of the random draws of one step.
 *
 * The step is repeated with different *scripts*, each a list of outcomes. A draw beyond the end of the script gets its
 * first outcome, and its other outcomes are tried in later scripts. So every outcome of `choose` is tried, even if an
 * earlier outcome changes which draws follow. As in a run, the draws of one input are keyed by their purpose, so the
 * same purpose gives the same outcome.
 */
import {
  childKey,
  diceFrom,
  drawUniform,
  drawWord,
  numberedKey,
  purposes,
  type Dice,
  type DrawKey,
  type DrawSource,
} from '../../kernel/draws.ts';
import { CheckRefused } from './refused.ts';

/** One draw of a step, and its outcome. */
export interface Choice {
  readonly purpose: string;
  /** How many outcomes there were. */
  readonly outcomes: number;
  readonly chosen: number;
  /** If the draw was sampled: the sample that represents a part of [0, 1). */
  readonly sample?: number;
}

/** Representative values of `uniform`, by purpose; each in [0, 1). */
export type UniformValues = Readonly<Record<string, readonly number[]>>;

/** The most sequences of outcomes that one step may have. A step with more is refused. */
const sequencesMax = 4_096;

/** The progress of a script. */
interface Progress {
  readonly script: readonly number[];
  readonly taken: Choice[];
  /** Whether a representative value replaced a continuous draw, even if only one value was declared. */
  stoodFor: boolean;
}

/** The draws of one input. */
class ScriptedDraws implements DrawSource {
  readonly #progress: Progress;
  readonly #uniforms: UniformValues;
  /** For each purpose: the call that drew, as text, and its outcome. */
  readonly #drawnByPurpose = new Map<string, { readonly as: string; readonly chosen: number }>();

  constructor(progress: Progress, uniforms: UniformValues) {
    this.#progress = progress;
    this.#uniforms = uniforms;
  }

  choose(purpose: string, n: number): number {
    return n === 1 ? 0 : this.#draw(purpose, `choose(dice, '${purpose}', ${n})`, n);
  }

  #draw(purpose: string, as: string, n: number): number {
    const earlier = this.#drawnByPurpose.get(purpose);
    if (earlier !== undefined) {
      if (earlier.as === as) return earlier.chosen;
      throw new CheckRefused(
        `${earlier.as} and ${as} of one input are correlated in a run: give each a purpose of its own`,
      );
    }
    const { script, taken } = this.#progress;
    const chosen = n === 1 ? 0 : (script[taken.length] ?? 0);
    if (n > 1) taken.push({ purpose, outcomes: n, chosen });
    this.#drawnByPurpose.set(purpose, { as, chosen });
    return chosen;
  }

  uniform(purpose: string): number {
    const values = this.#uniforms[purpose];
    if (values === undefined || values.length === 0) {
      throw new CheckRefused(
        `uniform(dice, '${purpose}') has more outcomes than can be tried: declare representative values, uniforms: { '${purpose}': [0] }`,
      );
    }
    this.#progress.stoodFor = true;
    return values[this.#draw(purpose, `uniform(dice, '${purpose}')`, values.length)]!;
  }

  expand(purpose: string): never {
    throw new CheckRefused(
      `expand(dice, '${purpose}') gives a whole stream of words, which cannot be enumerated: use choose`,
    );
  }
}

/** A sample lies near 0, anywhere, or near 1, so that rare branches are taken too. */
const sampleRanges = [
  { from: 0, width: 0.001 },
  { from: 0, width: 1 },
  { from: 0.999, width: 0.001 },
];
/** A step's later samples use the same range as its last independent sample. */
const independentSamplesMax = 2;
/** A choice that would give a step more outcomes than this is sampled. */
const enumeratedMax = 256;

/** The draws of one input, with samples in place of the draws that cannot be enumerated. */
class SampledDraws implements DrawSource {
  readonly #progress: Progress;
  readonly #key: DrawKey;
  readonly #drawnByPurpose = new Map<string, number>();

  constructor(progress: Progress, key: DrawKey) {
    this.#progress = progress;
    this.#key = key;
  }

  choose(purpose: string, n: number): number {
    if (n === 1) return 0;
    const { script, taken } = this.#progress;
    const combinations = taken.reduce((product, { outcomes }) => product * outcomes, n);
    if (this.#drawnByPurpose.has(purpose) || combinations > enumeratedMax) return Math.floor(this.uniform(purpose) * n);
    const chosen = script[taken.length] ?? 0;
    taken.push({ purpose, outcomes: n, chosen });
    this.#drawnByPurpose.set(purpose, (chosen + 0.5) / n);
    return chosen;
  }

  uniform(purpose: string): number {
    const earlier = this.#drawnByPurpose.get(purpose);
    if (earlier !== undefined) return earlier;
    const { script, taken } = this.#progress;
    const shared = taken.filter(({ sample }) => sample !== undefined)[independentSamplesMax - 1];
    const chosen = shared?.chosen ?? script[taken.length] ?? 0;
    const { from, width } = sampleRanges[chosen]!;
    const sample = from + width * drawUniform(childKey(this.#key, purpose), purposes.selection);
    if (shared === undefined) taken.push({ purpose, outcomes: sampleRanges.length, chosen, sample });
    this.#progress.stoodFor = true;
    this.#drawnByPurpose.set(purpose, sample);
    return sample;
  }

  expand(purpose: string): (index: number) => number {
    const stream = Math.floor(this.uniform(purpose) * Number.MAX_SAFE_INTEGER);
    return (index) => drawWord(numberedKey(this.#key, stream, index), purposes.selection);
  }
}

/** The result of one sequence of outcomes. */
export interface Drawn<Result> {
  readonly result: Result;
  readonly choices: readonly Choice[];
  /** Whether the result depends on a representative value of `uniform`. */
  readonly stoodFor: boolean;
}

/**
 * All results of `run`, one per sequence of outcomes; each input gets its own dice. With `sampleKey`, samples take the
 * place of `uniforms`.
 */
export function everyOutcome<Result>(
  uniforms: UniformValues,
  run: (newDice: () => Dice) => Result,
  sampleKey?: DrawKey,
): readonly Drawn<Result>[] {
  const outcomes: Drawn<Result>[] = [];
  let script: readonly number[] | undefined = [];
  while (script !== undefined) {
    const progress: Progress = { script, taken: [], stoodFor: false };
    const result = run(() =>
      diceFrom(sampleKey === undefined ? new ScriptedDraws(progress, uniforms) : new SampledDraws(progress, sampleKey)),
    );
    outcomes.push({ result, choices: progress.taken, stoodFor: progress.stoodFor });
    if (outcomes.length > sequencesMax) throw new CheckRefused(`one step draws in more than ${sequencesMax} ways`);
    script = nextScript(progress.taken);
  }
  return outcomes;
}

/** The next script: advances the last choice that has an untried outcome, and drops the later choices. */
function nextScript(taken: readonly Choice[]): readonly number[] | undefined {
  const last = taken.findLastIndex(({ chosen, outcomes }) => chosen + 1 < outcomes);
  if (last < 0) return undefined;
  return [...taken.slice(0, last).map(({ chosen }) => chosen), taken[last]!.chosen + 1];
}
