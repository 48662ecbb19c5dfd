/**
 * The smallest failing scenario so far, and the one way to replace it.
 *
 * A pass offers changed scenarios; one that fails in the same way replaces the current one. So shrinking that ends
 * early leaves a scenario here that fails.
 */
import type { Fault } from '../../faults/faults.ts';
import type { FailureShape } from '../../judge/failure-shape.ts';
import type { Execution } from '../../run/execute.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { scenarioBytes, type Trials } from './trials.ts';

export class Smallest {
  readonly trials: Trials;
  readonly shape: FailureShape;
  readonly registry: Registry;
  #scenario: ResolvedScenario;
  #execution: Execution | undefined;
  readonly #onSmaller: (scenario: ResolvedScenario) => void;

  /** `scenario` fails with `shape`; `onSmaller` is called with each scenario that replaces it. */
  constructor(
    scenario: ResolvedScenario,
    {
      trials,
      shape,
      registry,
      execution,
      onSmaller,
    }: {
      trials: Trials;
      shape: FailureShape;
      registry: Registry;
      execution: Execution;
      onSmaller: (scenario: ResolvedScenario) => void;
    },
  ) {
    this.#scenario = scenario;
    this.#execution = execution;
    this.trials = trials;
    this.shape = shape;
    this.registry = registry;
    this.#onSmaller = onSmaller;
  }

  get scenario(): ResolvedScenario {
    return this.#scenario;
  }

  /** The run of the scenario; undefined where only its answer was remembered. */
  get execution(): Execution | undefined {
    return this.#execution;
  }

  /** The canonical bytes of the scenario, to see whether passes changed anything. */
  get bytes(): Uint8Array {
    return scenarioBytes(this.#scenario);
  }

  /** Whether a changed scenario fails in the same way; if so, it replaces the current one. */
  async offer(changed: ResolvedScenario, sayable?: true): Promise<boolean> {
    const answer = await this.trials.ask(changed, this.shape, sayable);
    if (answer !== 'same') return false;
    this.#scenario = changed;
    this.#execution = this.trials.latestRunOf(changed);
    this.#onSmaller(changed);
    return true;
  }

  /** Offers the scenario with its list of faults replaced. */
  offerFaults(faults: readonly Fault[], sayable?: true): Promise<boolean> {
    return this.offer({ ...this.#scenario, faults }, sayable);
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
