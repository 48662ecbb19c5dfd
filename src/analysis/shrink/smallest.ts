/**
 * The smallest failing scenario so far, and the one way to replace it.
 *
 * A pass offers changed scenarios; one that fails in the same way replaces the current one. So shrinking that ends
 * early leaves a scenario here that fails.
 */
import type { Fault } from '../../faults/faults.ts';
import type { FailureShape } from '../../judge/failure-shape.ts';
import { present } from '../../kernel/assert.ts';
import type { Micros } from '../../kernel/time.ts';
import { trialEnd } from '../../run/trial.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { FailingRun } from './fairness.ts';
import { ShrinkingCut, type NotedRun, type Trials } from './trials.ts';

export class Smallest {
  readonly trials: Trials;
  readonly shape: FailureShape;
  readonly registry: Registry;
  #scenario: ResolvedScenario;
  #run: NotedRun | undefined;
  readonly #onSmaller: (scenario: ResolvedScenario) => void;

  /** `scenario` fails with `shape`; `onSmaller` is called with each scenario that replaces it. */
  constructor(
    scenario: ResolvedScenario,
    {
      trials,
      shape,
      registry,
      onSmaller,
    }: {
      trials: Trials;
      shape: FailureShape;
      registry: Registry;
      onSmaller: (scenario: ResolvedScenario) => void;
    },
  ) {
    this.#scenario = scenario;
    this.trials = trials;
    this.shape = shape;
    this.registry = registry;
    this.#onSmaller = onSmaller;
  }

  get scenario(): ResolvedScenario {
    return this.#scenario;
  }

  /** The run of the scenario, which is repeated where only its answer was remembered. */
  async observed(): Promise<FailingRun> {
    const run = (this.#run ??= await this.trials.observe(this.#scenario));
    const finding = present(trialEnd(run.execution).findings[0], 'the finding of a scenario that failed before');
    return { ...run, scenario: this.#scenario, finding };
  }

  /**
   * Runs a pass with cheap trials that end at a horizon, and verifies only its result in full. If that does not hold,
   * the pass is undone, and repeated with full trials.
   */
  async provisionally(horizonUs: Micros, pass: () => Promise<void>): Promise<void> {
    const before = this.#scenario;
    this.trials.horizonUs = horizonUs;
    try {
      await pass();
      if (await this.#keepOrUndo(before)) return;
    } catch (error) {
      if (!(error instanceof ShrinkingCut)) throw error;
      this.trials.ignoreCut();
      await this.#keepOrUndo(before);
      throw error;
    }
    await pass();
  }

  async #keepOrUndo(before: ResolvedScenario): Promise<boolean> {
    this.trials.horizonUs = undefined;
    if (this.#scenario === before || (await this.offer({ ...this.#scenario }))) return true;
    this.#scenario = before;
    this.#run = undefined;
    return false;
  }

  /** Whether a changed scenario fails in the same way; if so, it replaces the current one. */
  async offer(changed: ResolvedScenario): Promise<boolean> {
    const answer = await this.trials.ask(changed, this.shape);
    if (answer !== 'same') return false;
    this.#scenario = changed;
    this.#run = this.trials.latestRunOf(changed);
    this.#onSmaller(changed);
    return true;
  }

  /** Offers the scenario with its list of faults replaced. */
  offerFaults(faults: readonly Fault[]): Promise<boolean> {
    return this.offer({ ...this.#scenario, faults });
  }

  /** Offers the scenario with the fault of the same id replaced. */
  offerFault(changed: Fault): Promise<boolean> {
    return this.offerFaults(this.#scenario.faults.map((fault) => (fault.id === changed.id ? changed : fault)));
  }

  /** A fault by its id. */
  fault(id: string): Fault | undefined {
    return this.#scenario.faults.find((fault) => fault.id === id);
  }
}
