/**
 * One step of one actor: the only way to a chart.
 *
 * A step is taken by one of two steppers (stepper/stepper.ts); this file has what holds under both:
 * the name of the stepped node, tripwires, the words of errors, and what the role's chart and
 * context have agreed on.
 */
import type { AnyStateMachine } from 'xstate';
import type { ChartMarks, WatchedRole } from '../authoring/actors/chart/watched.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { ChartAgreement, ChartStates } from '../authoring/actors/role-definition.ts';
import { InvariantViolation } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Input, StartInput } from '../kernel/contract.ts';
import { limits } from '../kernel/limits.ts';
import { listenToBuggify } from '../kernel/node/buggify.ts';
import { refuseStrayViolation } from '../kernel/properties.ts';
import { asyncMistake, isChangeOfFrozen, isObject, isPromise } from '../kernel/user-code/user-calls.ts';
import { copyOf } from '../kernel/values/plain-values.ts';
import { CompiledStepper } from './stepper/compiled.ts';
import type { Configuration } from './stepper/configuration.ts';
import { StepOutput } from './stepper/output.ts';
import type { Progress } from './stepper/progress.ts';
import { scopeOf } from './stepper/reference.ts';
import type { Snapshot, StampedEvent, StepCommand, Stepper, StepperName } from './stepper/stepper.ts';
import { Steppers } from './stepper/steppers.ts';
import { placeOfThrown, wordsOfThrown, type FrameChoice } from './thrown-words.ts';
import { armTripwires, disarmTripwires, guarded, type StepSubject } from './tripwires.ts';

export interface StepResult {
  readonly snapshot: Snapshot;
  readonly commands: readonly StepCommand[];
}

const output = new StepOutput();
const steppers = new Steppers(output);

let chosen: StepperName = 'compiled';

/** Selects the stepper of this process. The choice does not affect results. */
export function useStepper(name: StepperName): void {
  chosen = name;
}

listenToBuggify((point, fires) => output.passed(point, fires));

/** Sets the bound on microsteps, past which a cycle of `always` ends. */
export function prepareMachine(machine: AnyStateMachine): void {
  (machine.options as { maxIterations?: number }).maxIterations = limits.microstepsPerStepMax;
}

/** Why a role is stepped by the reference although its chart was to be compiled, as the end of a sentence. */
export function reasonForReference({ machine }: RoleDefinition): string | undefined {
  return steppers.of(machine, 'compiled').reason;
}

const subject: StepSubject = { node: '', role: '', event: '' };

/** This module's path as stacks have it; a bundle without an address of its own has none. */
const ownPath = (import.meta.url ?? '').replace(/^file:\/\//u, '');
/** The folder of Orrery's sources, whose frames say nothing about the error of a user's role. */
const ownFolder = ownPath.replace(/host\/[^/]*$/u, '');

/** A role's own lines: those above the step that are neither of Orrery nor of a package. */
const linesOfRole: FrameChoice = {
  admits: (file) => (ownFolder === '' || !file.includes(ownFolder)) && !file.includes('/node_modules/'),
  until: ownPath,
};

/**
 * An error that a step throws names the node that was stepped. An error of the role's own says its kind, its message
 * and the role's first line on the stack; the error itself is the cause.
 */
function named(error: unknown): unknown {
  const violation = error instanceof InvariantViolation;
  if (violation && 'node' in error.context) return error;
  const { node, role, event } = subject;
  const isUnexplained = isChangeOfFrozen(error) && !error.message.includes('in place');
  const advice = isUnexplained ? 'a step changed its context or event in place: return new values; ' : '';
  const words = violation ? error.message : `${advice}${wordsOfThrown(error)}`;
  const place = violation ? '' : placeOfThrown(error, linesOfRole);
  const context = { node, role, event };
  return new InvariantViolation(`${words} (node ${node}, role ${role}, event ${event})${place}`, context, {
    cause: error,
  });
}

function checkAgreements(agreements: readonly ChartAgreement[], states: unknown, context: unknown): void {
  for (let index = 0; index < agreements.length; index += 1) {
    const { name, holds } = agreements[index]!;
    const answer = holds(states as ChartStates, context as never);
    if (answer === true) continue;
    if (isPromise(answer)) throw named(asyncMistake(`the agreement "${name}"`));
    if (!answer) {
      throw named(new InvariantViolation(`"${name}" does not hold after the step`));
    }
  }
  try {
    refuseStrayViolation('an agreement', 'return false');
  } catch (error) {
    throw named(error);
  }
}

/** The path to an async function in a chart. xstate takes its promise for true, or for an empty context. */
function asyncPartOf(part: unknown, seen: Set<unknown>): string[] | undefined {
  if (typeof part === 'function' && part.constructor.name === 'AsyncFunction') return [];
  if ((typeof part !== 'function' && !isObject(part)) || ArrayBuffer.isView(part) || seen.has(part)) return undefined;
  seen.add(part);
  for (const [key, inner] of Object.entries(part)) {
    const path = key === 'meta' || key === 'invoke' ? undefined : asyncPartOf(inner, seen);
    if (path !== undefined) return [key, ...path];
  }
  return undefined;
}

let stopping = false;

/** Stops a debugger, where one is attached, at the beginning of the next step. */
export function stopAtNextStep(): void {
  stopping = true;
}

/** Its parameters are what the user sees in the debugger; they are returned so that the engine keeps them. */
function stopBefore(
  role: RoleDefinition,
  node: string,
  snapshot: Snapshot | undefined,
  event: StampedEvent | StartInput,
): unknown {
  stopping = false;
  if (role.stopInside !== undefined) return role.stopInside(node);
  debugger; // `replay --break-at` stops here: step out, and then into the role's chart.
  return [role, node, snapshot, event];
}

/**
 * Where a compiled chart is, which `RoleSteps.advance` changes in place. It stands for a snapshot, whose fifteen fields
 * each step would otherwise allocate. The ring takes 0.94 of the time.
 */
export interface ChartPosition {
  configuration: Configuration | undefined;
  context: object | undefined;
}

/** The steps of one role, with what each of them needs of its definition. All nodes of the role share it. */
export class RoleSteps {
  static readonly #made = new WeakMap<RoleDefinition, RoleSteps>();
  readonly #role: RoleDefinition;
  readonly #name: string;
  readonly #machine: AnyStateMachine;
  readonly #watch: ChartMarks | undefined;
  readonly #agreements: readonly ChartAgreement[] | undefined;
  readonly #asyncPart: string | undefined;
  #chosen: StepperName | undefined;
  #stepper: Stepper | undefined;
  #compiled: CompiledStepper | undefined;

  private constructor(role: RoleDefinition) {
    this.#role = role;
    this.#name = role.name;
    this.#machine = role.machine;
    this.#watch = (role as Partial<WatchedRole>).watch;
    this.#agreements = role.agreements;
    const {
      config,
      implementations: { guards, delays, actions },
    } = role.machine;
    this.#asyncPart = asyncPartOf({ ...config, guards, delays, actions }, new Set())?.join('.');
  }

  static of(role: RoleDefinition): RoleSteps {
    let steps = RoleSteps.#made.get(role);
    if (steps === undefined) RoleSteps.#made.set(role, (steps = new RoleSteps(role)));
    return steps;
  }

  start(input: StartInput): StepResult {
    this.#begin(input.self, 'start');
    if (stopping) stopBefore(this.#role, input.self, undefined, input);
    this.#watch?.started();
    const { snapshot, commands } = this.#take((stepper) => {
      if (this.#asyncPart !== undefined) throw asyncMistake(`\`${this.#asyncPart}\` of the chart`);
      return stepper.start(input);
    });
    // A context that is written as an object would be shared by all nodes.
    const isShared = typeof this.#machine.config.context === 'object';
    return { snapshot: isShared ? { ...snapshot, context: copyOf(snapshot.context) } : snapshot, commands };
  }

  step(node: string, snapshot: Snapshot, event: StampedEvent): StepResult {
    this.#begin(node, event.type);
    if (stopping) stopBefore(this.#role, node, snapshot, event);
    return snapshot.status === 'active'
      ? this.#take((stepper) => stepper.step(snapshot, event))
      : { snapshot, commands: [] };
  }

  /** The compiled stepper, if that is the one in use and no debugger waits. */
  get compiled(): CompiledStepper | undefined {
    return this.#chosen === chosen && !stopping ? this.#compiled : undefined;
  }

  /** `step` by the `compiled` stepper, from an active position. `type` is the event's. */
  advance(node: string, position: ChartPosition, event: StampedEvent, type: string): readonly StepCommand[] {
    this.#begin(node, type);
    let progress: Progress;
    try {
      armTripwires(subject);
      try {
        progress = this.#compiled!.advance(position.configuration!, position.context!, event, type);
      } finally {
        disarmTripwires();
      }
    } catch (error) {
      throw named(error);
    }
    const {
      configuration,
      given: { context },
    } = progress;
    if (this.#agreements !== undefined) checkAgreements(this.#agreements, configuration.states.value, context);
    position.configuration = configuration;
    position.context = context;
    return output.take();
  }

  #begin(node: string, event: string): void {
    subject.node = node;
    subject.role = this.#name;
    subject.event = event;
    output.begin(this.#watch);
  }

  #take(take: (stepper: Stepper) => Snapshot): StepResult {
    if (this.#chosen !== chosen) {
      this.#stepper = steppers.of(this.#machine, chosen).stepper;
      this.#compiled = this.#stepper instanceof CompiledStepper ? this.#stepper : undefined;
      this.#chosen = chosen;
    }
    let snapshot: Snapshot;
    try {
      snapshot = guarded(subject, () => take(this.#stepper!));
    } catch (error) {
      throw named(error);
    }
    if (this.#agreements !== undefined) checkAgreements(this.#agreements, snapshot.value, snapshot.context);
    return { snapshot, commands: output.take() };
  }
}

/** The first step of an incarnation: enters the initial states. */
export function startStep(role: RoleDefinition, input: StartInput): StepResult {
  return RoleSteps.of(role).start(input);
}

/** Folds one input. An event that the chart does not await gives the same snapshot and no command. */
export function step(role: RoleDefinition, node: string, snapshot: Snapshot, input: Input): StepResult {
  return stepStamped(role, node, snapshot, stampedEvent(input));
}

/** An input as one object, as charts see it. Most are messages, which need no copy of unknown fields. */
export function stampedEvent({ event, at, mono, dice }: Input): StampedEvent {
  const { type, message } = event;
  if (message === undefined) {
    // Adding fields after a spread takes the engine's slow path.
    const stamped: Record<string, Value> = { type, at, mono, dice };
    for (const key in event) {
      if (key !== 'type' && key !== 'at' && key !== 'mono' && key !== 'dice') stamped[key] = event[key]!;
    }
    return stamped as StampedEvent;
  }
  const { from, signed, session } = event;
  if (session !== undefined) return { type, from: from!, message, session, at, mono, dice };
  const stamped =
    signed === undefined ? { type, from, message, at, mono, dice } : { type, from, message, signed, at, mono, dice };
  return stamped as StampedEvent;
}

/** Folds one event under its stamp; that of a checker has clocks that throw when they are read. */
export function stepStamped(role: RoleDefinition, node: string, snapshot: Snapshot, event: StampedEvent): StepResult {
  return RoleSteps.of(role).step(node, snapshot, event);
}

/** A snapshot as a plain value, without fields that are undefined. */
export function persistSnapshot(role: RoleDefinition, snapshot: Snapshot): Value {
  // xstate would search the context for child actors, byte by byte. Roles have none.
  const persisted = role.machine.getPersistedSnapshot({ ...snapshot, context: {} }) as unknown as Record<
    string,
    Value | undefined
  >;
  persisted['context'] = snapshot.context as Value;
  const plain: Record<string, Value> = {};
  for (const [key, value] of Object.entries(persisted)) {
    if (value !== undefined) plain[key] = value;
  }
  return plain;
}

/** Many worlds may begin with one saved value, and snapshots never change. */
const revived = new WeakMap<object, Snapshot>();

/** The snapshot of a persisted value; its next steps are those of the original. */
export function reviveSnapshot({ machine }: RoleDefinition, persisted: Value): Snapshot {
  const known = revived.get(persisted as object);
  if (known?.machine === machine) return known;
  // As in `persistSnapshot`, xstate must not search the context.
  const { context, ...chart } = persisted as ValueMap;
  const restored = machine.restoreSnapshot({ ...chart, context: {} } as never, scopeOf(output) as never);
  const snapshot = { ...restored, context } as Snapshot;
  revived.set(persisted as object, snapshot);
  return snapshot;
}
