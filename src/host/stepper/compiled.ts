/**
 * The compiled stepper. It takes the same steps as xstate, from tables that are built from the same chart.
 *
 * A step is one microstep for its event, and then further ones until nothing is left to do: first transitions without
 * an event, then raised events. The tests in test/host/stepper check that states, contexts, commands and errors equal
 * those of the reference stepper.
 */
import type { AnyTransitionDefinition } from 'xstate';
import type { StartInput } from '../../kernel/contract.ts';
import type { StepperDependencies } from './actions.ts';
import { CompiledChart } from './compiled-chart.ts';
import type {
  CandidateTransition,
  TransitionChoice,
  StateConfiguration,
  Microstep,
  EventHandlers,
} from './configuration.ts';
import { evaluateGuard } from './guards.ts';
import { firstProgress, snapshotOf, type StepProgress } from './progress.ts';
import type { ChartSnapshot, StampedEvent, Stepper } from './stepper.ts';

export class CompiledStepper implements Stepper {
  readonly #chart: CompiledChart;
  readonly #dependencies: StepperDependencies;

  /** Throws `NotCompiled` for a chart that is not covered. */
  constructor(dependencies: StepperDependencies) {
    this.#chart = new CompiledChart(dependencies);
    this.#dependencies = dependencies;
  }

  start(input: StartInput): ChartSnapshot {
    const { first } = this.#chart;
    const event = { type: 'xstate.init', input };
    const progress = firstProgress(first.next!, this.#firstContext(input), event);
    this.#takeMicrostep(first, progress);
    this.#runToCompletion(progress);
    return snapshotOf(progress);
  }

  step(snapshot: ChartSnapshot, event: StampedEvent): ChartSnapshot {
    const progress = this.advance(this.configurationOf(snapshot), snapshot.context as object, event, event.type);
    return progress.changed ? snapshotOf(progress) : snapshot;
  }

  configurationOf(snapshot: ChartSnapshot): StateConfiguration {
    return this.#chart.configurationOf(snapshot);
  }

  /** Takes a step without making snapshots. `type` is the event's. The result's `changed` covers the whole step. */
  advance(from: StateConfiguration, context: object, event: StampedEvent, type: string): StepProgress {
    const progress = firstProgress(
      from.isKnownTo(this.#chart) ? from : this.configurationOf(from.states),
      context,
      event,
    );
    const changed = this.#handleEvent(progress, type);
    const mayGoOn = progress.raised !== undefined || progress.configuration.eventless.length > 0;
    progress.changed = (mayGoOn && this.#runToCompletion(progress)) || changed;
    return progress;
  }

  #firstContext(input: StartInput): object {
    const { context = {} } = this.#dependencies.machine.config as { context?: object };
    if (typeof context !== 'function') return context;
    const { self } = this.#dependencies.scope;
    const spawn = (): never => (self as unknown as { system: never }).system;
    return { ...(context as (given: object) => object)({ spawn, input, self }) };
  }

  /** Takes microsteps until nothing more happens by itself; true when one of them changed anything. */
  #runToCompletion(progress: StepProgress): boolean {
    const { maxIterations = Infinity } = this.#dependencies.machine.options as { maxIterations?: number };
    let changedAny = false;
    let mayGoOn = true;
    for (let count = 1; progress.configuration.isActive; count += 1) {
      if (count > maxIterations) throw makeEndlessLoopError(maxIterations);
      const eventless = mayGoOn ? chooseEventless(progress) : progress.configuration.emptyChoice;
      let changed: boolean;
      if (eventless !== progress.configuration.emptyChoice) {
        const microstep = progress.configuration.microstep(eventless);
        changed = this.#takeMicrostep(microstep, progress);
        this.#dependencies.output.took(microstep.taken);
        // A transition that changes nothing would loop forever.
        mayGoOn = changed;
      } else {
        const event = progress.raised?.shift();
        if (event === undefined) break;
        progress.given = { context: progress.given.context, event };
        changed = this.#handleEvent(progress, event.type);
        mayGoOn = true;
      }
      changedAny ||= changed;
    }
    return changedAny;
  }

  /** Takes the transitions that the event at hand enables; true when they changed anything. */
  #handleEvent(progress: StepProgress, type: string): boolean {
    const { configuration } = progress;
    const choice = choose(configuration.handlersOf(type), progress, configuration.emptyChoice);
    const changed =
      choice !== configuration.emptyChoice && this.#takeMicrostep(configuration.microstep(choice), progress);
    this.#dependencies.output.took(choice.transitions);
    return changed;
  }

  #takeMicrostep({ operations, next }: Microstep, progress: StepProgress): boolean {
    progress.changed = next !== undefined;
    for (let index = 0; index < operations.length; index += 1) operations[index]!(progress);
    if (next !== undefined) progress.configuration = next;
    return progress.changed;
  }
}

/** Returns `before` with the enabled transitions of these handlers added. An inner state overrides an outer one. */
function choose(
  { inside, candidates }: EventHandlers,
  progress: StepProgress,
  before: TransitionChoice,
): TransitionChoice {
  let choice = before;
  for (let index = 0; index < inside.length; index += 1) choice = choose(inside[index]!, progress, choice);
  if (choice !== before) return choice;
  for (let index = 0; index < candidates.length; index += 1) {
    if (isEnabledCandidate(candidates[index]!, progress)) return choice.and(candidates[index]!.transition);
  }
  return choice;
}

function isEnabledCandidate(candidate: CandidateTransition, progress: StepProgress): boolean {
  try {
    return evaluateGuard(candidate, progress);
  } catch (error) {
    throw makeGuardError(candidate.transition, progress.given.event.type, error);
  }
}

function chooseEventless(progress: StepProgress): TransitionChoice {
  const { eventless, emptyChoice } = progress.configuration;
  let choice = emptyChoice;
  for (let state = 0; state < eventless.length; state += 1) {
    const candidates = eventless[state]!;
    for (let index = 0; index < candidates.length; index += 1) {
      if (!evaluateGuard(candidates[index]!, progress)) continue;
      const { transition } = candidates[index]!;
      if (choice === emptyChoice || !choice.transitions.includes(transition)) choice = choice.and(transition);
      break;
    }
  }
  return choice;
}

/** The error has the text of xstate 5.33.3, so that a crash reads the same under both steppers. */
function makeGuardError({ guard, source }: AnyTransitionDefinition, type: string, error: unknown): Error {
  const name = typeof guard === 'object' ? (guard as { type: string }).type : guard;
  const named = typeof name === 'string' ? `'${name}' ` : '';
  const problem = `Unable to evaluate guard ${named}in transition for event '${type}' in state node '${source.id}'`;
  return new Error(`${problem}:\n${(error as Error).message}`);
}

function makeEndlessLoopError(microsteps: number): Error {
  return new Error(
    `Infinite loop detected: the machine has processed more than ${microsteps} microsteps without reaching a stable state. ` +
      "This usually happens when there's a cycle of transitions " +
      '(e.g., eventless transitions or raised events causing state A -> B -> C -> A).',
  );
}
