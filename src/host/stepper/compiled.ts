/**
 * The compiled stepper: takes the steps that xstate takes, from tables made of the same chart.
 *
 * A step is a microstep for its event, and then further ones until nothing is left to do: transitions
 * without an event come first, then what was raised. test/host/stepper holds that states, contexts, commands and
 * errors are those of the reference.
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
import type { Snapshot, StampedEvent, Stepper } from './stepper.ts';

export class CompiledStepper implements Stepper {
  readonly #chart: CompiledChart;
  readonly #surroundings: StepperDependencies;

  /** Throws `NotCompiled` for a chart that is not covered. */
  constructor(surroundings: StepperDependencies) {
    this.#chart = new CompiledChart(surroundings);
    this.#surroundings = surroundings;
  }

  start(input: StartInput): Snapshot {
    const { first } = this.#chart;
    const event = { type: 'xstate.init', input };
    const progress = firstProgress(first.next!, this.#firstContext(input), event);
    this.#take(first, progress);
    this.#settle(progress);
    return snapshotOf(progress);
  }

  step(snapshot: Snapshot, event: StampedEvent): Snapshot {
    const progress = this.advance(this.configurationOf(snapshot), snapshot.context as object, event, event.type);
    return progress.changed ? snapshotOf(progress) : snapshot;
  }

  configurationOf(snapshot: Snapshot): StateConfiguration {
    return this.#chart.configurationOf(snapshot);
  }

  /** A step without snapshots. `type` is the event's, and `changed` of the result is about the whole step. */
  advance(from: StateConfiguration, context: object, event: StampedEvent, type: string): StepProgress {
    const progress = firstProgress(
      from.isKnownTo(this.#chart) ? from : this.configurationOf(from.states),
      context,
      event,
    );
    const changed = this.#answer(progress, type);
    const mayGoOn = progress.raised !== undefined || progress.configuration.eventless.length > 0;
    progress.changed = (mayGoOn && this.#settle(progress)) || changed;
    return progress;
  }

  #firstContext(input: StartInput): object {
    const { context = {} } = this.#surroundings.machine.config as { context?: object };
    if (typeof context !== 'function') return context;
    const { self } = this.#surroundings.scope;
    const spawn = (): never => (self as unknown as { system: never }).system;
    return { ...(context as (given: object) => object)({ spawn, input, self }) };
  }

  /** Takes microsteps until nothing more happens by itself; true when one of them changed anything. */
  #settle(progress: StepProgress): boolean {
    const { maxIterations = Infinity } = this.#surroundings.machine.options as { maxIterations?: number };
    let changedAny = false;
    let mayGoOn = true;
    for (let count = 1; progress.configuration.isActive; count += 1) {
      if (count > maxIterations) throw endless(maxIterations);
      const eventless = mayGoOn ? eventlessOf(progress) : progress.configuration.nothing;
      let changed: boolean;
      if (eventless !== progress.configuration.nothing) {
        const microstep = progress.configuration.microstep(eventless);
        changed = this.#take(microstep, progress);
        this.#surroundings.output.took(microstep.taken);
        // A transition that changes nothing would loop forever.
        mayGoOn = changed;
      } else {
        const event = progress.raised?.shift();
        if (event === undefined) break;
        progress.given = { context: progress.given.context, event };
        changed = this.#answer(progress, event.type);
        mayGoOn = true;
      }
      changedAny ||= changed;
    }
    return changedAny;
  }

  /** Takes the transitions that the event at hand enables; true when they changed anything. */
  #answer(progress: StepProgress, type: string): boolean {
    const { configuration } = progress;
    const choice = choose(configuration.respondentsTo(type), progress, configuration.nothing);
    const changed = choice !== configuration.nothing && this.#take(configuration.microstep(choice), progress);
    this.#surroundings.output.took(choice.transitions);
    return changed;
  }

  #take({ operations, next }: Microstep, progress: StepProgress): boolean {
    progress.changed = next !== undefined;
    for (let index = 0; index < operations.length; index += 1) operations[index]!(progress);
    if (next !== undefined) progress.configuration = next;
    return progress.changed;
  }
}

/** Adds the transitions that answer the event. */
function choose(
  { inside, candidates }: EventHandlers,
  progress: StepProgress,
  before: TransitionChoice,
): TransitionChoice {
  let choice = before;
  for (let index = 0; index < inside.length; index += 1) choice = choose(inside[index]!, progress, choice);
  if (choice !== before) return choice;
  for (let index = 0; index < candidates.length; index += 1) {
    if (agrees(candidates[index]!, progress)) return choice.and(candidates[index]!.transition);
  }
  return choice;
}

function agrees(candidate: CandidateTransition, progress: StepProgress): boolean {
  try {
    return evaluateGuard(candidate, progress);
  } catch (error) {
    throw guardFailed(candidate.transition, progress.given.event.type, error);
  }
}

function eventlessOf(progress: StepProgress): TransitionChoice {
  const { eventless, nothing } = progress.configuration;
  let choice = nothing;
  for (let state = 0; state < eventless.length; state += 1) {
    const candidates = eventless[state]!;
    for (let index = 0; index < candidates.length; index += 1) {
      if (!evaluateGuard(candidates[index]!, progress)) continue;
      const { transition } = candidates[index]!;
      if (choice === nothing || !choice.transitions.includes(transition)) choice = choice.and(transition);
      break;
    }
  }
  return choice;
}

/** In the words of xstate 5.33.3, so that a crash reads the same under both steppers. */
function guardFailed({ guard, source }: AnyTransitionDefinition, type: string, error: unknown): Error {
  const name =
    typeof guard === 'string' ? guard : typeof guard === 'object' ? (guard as { type: string }).type : undefined;
  const named = name === undefined ? '' : `'${name}' `;
  const words = `Unable to evaluate guard ${named}in transition for event '${type}' in state node '${source.id}'`;
  return new Error(`${words}:\n${(error as Error).message}`);
}

function endless(microsteps: number): Error {
  return new Error(
    `Infinite loop detected: the machine has processed more than ${microsteps} microsteps without reaching a stable state. ` +
      "This usually happens when there's a cycle of transitions " +
      '(e.g., eventless transitions or raised events causing state A -> B -> C -> A).',
  );
}
