/**
 * Tests an actor against a simple model of it: both take the same steps and must agree after each
 * (model-based testing; Claessen & Hughes, "Testing monadic code with QuickCheck", 2002).
 *
 * fast-check draws and shrinks the sequence. A failure reports the shortest sequence found, its inputs as
 * lines to paste, and the parameters that repeat the draw.
 */
import type * as FastCheck from 'fast-check';
import { forgetStrayViolation, refuseStrayViolation } from '../kernel/properties.ts';
import { anObject, callUser, checkAnswer, warnOnce } from '../kernel/user-code/user-calls.ts';
import type { ActorHarness } from './actor-harness.ts';
import { checkPropertyNow } from './check-property.ts';
import { fc } from './fast-check.ts';
import { replayWords } from './replay-words.ts';
import { reportEarlyEnd, warnOfIgnoredLimits } from './time-limits.ts';

/** One step of the model and the actor. */
export interface ModelStep<Model> {
  /** Describes the step in reports. */
  readonly words: string;
  /** Whether the step is possible in the current state; always where it is left out. */
  readonly possible?: (model: Readonly<Model>) => boolean;
  /** Applies the step to the model and the actor, and throws where they disagree. */
  readonly take: (model: Model, actor: ActorHarness) => void;
}

/** What `modelTest` compares: a simple model, an actor, and steps that both can take. */
export interface ModelTestOptions<Model extends object> {
  readonly model: () => Model;
  readonly actor: () => ActorHarness;
  /** The kinds of steps; each sequence mixes them. */
  readonly steps: readonly FastCheck.Arbitrary<ModelStep<Model>>[];
  /** Throws or returns false where model and actor disagree; called before the first step and after each. */
  readonly agree?: (model: Readonly<Model>, actor: ActorHarness) => void;
  /** Steps of one sequence at most; 40 where it is left out. */
  readonly stepsMax?: number;
  /** The replay path from the report of a failure, which says which steps of a drawn sequence were taken. */
  readonly replayPath?: string;
}

function checkAgreement(answer: unknown): void {
  if (checkAnswer('`agree`', answer) === false) throw new Error('`agree` returned false');
  refuseStrayViolation('`agree`', 'throw an error, or return false');
}

class StepCommand<Model extends object> implements FastCheck.Command<Model, ActorHarness> {
  readonly #step: ModelStep<Model>;
  readonly #agree: ModelTestOptions<Model>['agree'];

  constructor(step: ModelStep<Model>, agree: ModelTestOptions<Model>['agree']) {
    this.#step = step;
    this.#agree = agree;
  }

  check(model: Readonly<Model>): boolean {
    if (this.#step.possible === undefined) return true;
    const what = `\`possible\` of the step "${this.#step.words}"`;
    const isPossible = callUser(what, () => this.#step.possible?.(model));
    if (isPossible === undefined) {
      warnOnce('`possible` of a step returned undefined, which counts as true: return true or false');
    }
    return isPossible ?? true;
  }

  run(model: Model, actor: ActorHarness): void {
    const what = `\`take\` of the step "${this.#step.words}"`;
    checkAnswer(what, this.#step.take(model, actor));
    refuseStrayViolation(what, 'throw an error');
    checkAgreement(this.#agree?.(model, actor));
  }

  toString(): string {
    return this.#step.words;
  }
}

/** The comment in which fast-check writes which steps of a sequence were taken. */
const replayComment = / ?\/\*replayPath="([^"]*)"\*\/$/u;

/**
 * Runs drawn sequences of steps, and throws with the shortest one at which model and actor disagree.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import * as fc from 'fast-check';
 * import { actorHarness, modelTest, type ModelStep } from 'orrery/testing';
 * import { pinger } from './ping.ts';
 *
 * const tick: ModelStep<{ pings: number }> = {
 *   words: '100 ms pass',
 *   take(model, actor) {
 *     model.pings += 1;
 *     assert.deepEqual(actor.pass(100).sent[0]?.message, { kind: 'Ping', n: model.pings });
 *   },
 * };
 * modelTest({
 *   model: () => ({ pings: 0 }),
 *   actor: () => actorHarness(pinger, { nodes: { ponger: 1 } }),
 *   steps: [fc.constant(tick)],
 * });
 * ```
 */
export function modelTest<Model extends object>(
  options: ModelTestOptions<Model>,
  parameters: FastCheck.Parameters<unknown> = {},
): void {
  const { steps, agree, stepsMax = 40, replayPath } = options;
  if ('timeout' in parameters) {
    warnOnce('`timeout` has no effect in modelTest, whose runs are synchronous: use `interruptAfterTimeLimit`');
  }
  const both = steps.map((drawn) => drawn.map((step) => new StepCommand(step, agree)));
  const commands = fc.commands(both, { maxCommands: stepsMax, ...(replayPath === undefined ? {} : { replayPath }) });
  const property = fc.property(commands, (sequence) => {
    const run = runOf(sequence, options);
    if (run.error !== undefined) throw run.error;
  });
  const details = checkPropertyNow(
    property,
    parameters as FastCheck.Parameters<[Iterable<FastCheck.Command<Model, ActorHarness>>]>,
  );
  warnOfIgnoredLimits(parameters, details);
  if (details.counterexample === null) return reportEarlyEnd(details);
  // The counterexample is run once more to get its inputs; an actor is a fold, so they are the same.
  const { actor, error } = runOf(details.counterexample[0], options);
  const found = error ?? details.errorInstance;
  const steppedThrough = String(details.counterexample[0]);
  const taken = replayComment.exec(steppedThrough)?.[1] ?? '';
  throw new Error(
    [
      `Model and actor disagree after ${details.numShrinks} shrinks: ${found instanceof Error ? found.message : String(found)}`,
      `steps: ${steppedThrough.replace(replayComment, '')}`,
      actor === undefined ? '' : `inputs:\n${actor.script}`,
      `${replayWords(details)}, with replayPath: ${JSON.stringify(taken)} among the options`,
    ]
      .filter((part) => part !== '')
      .join('\n'),
    { cause: found },
  );
}

/** One sequence, taken from the start. */
function runOf<Model extends object>(
  sequence: Iterable<FastCheck.Command<Model, ActorHarness>>,
  { model, actor, agree }: ModelTestOptions<Model>,
): { readonly actor?: ActorHarness; readonly error?: unknown } {
  let real: ActorHarness | undefined;
  try {
    fc.modelRun(() => {
      real = callUser('`actor`', actor, anObject);
      const first = { model: callUser('`model`', model, anObject), real };
      forgetStrayViolation();
      checkAgreement(agree?.(first.model, first.real));
      return first;
    }, sequence);
    return real === undefined ? {} : { actor: real };
  } catch (error) {
    return { ...(real === undefined ? {} : { actor: real }), error };
  }
}
