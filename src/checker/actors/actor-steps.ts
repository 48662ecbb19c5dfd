/**
 * Steps of real roles without time: each input is folded by host/step once for every outcome of its dice.
 *
 * `at` and `mono` are 0. A role that does not declare `ticks` may not look at them, because what it
 * does by a clock would then be tried for one reading alone: its stamp throws when it is read. The model of a scenario
 * gives `Readings` instead.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { limitMicrosteps, startStep, stepStamped } from '../../host/step.ts';
import type { ChartSnapshot, HostedCommand } from '../../host/stepper/stepper.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { InputEvent, Stamp, StartInput } from '../../kernel/contract.ts';
import type { Dice, DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { isChangeOfFrozen } from '../../kernel/user-code/user-calls.ts';
import { copyOf, withOwnBytes, withOwnData } from '../../kernel/values/plain-values.ts';
import { everyOutcome, type Choice, type UniformValues } from './choices.ts';
import { CheckRefused, refusalBehind } from './refused.ts';

/** The result of one input to an actor. */
export interface StepOutcome {
  /** Undefined when the role threw; `failure` has the message. */
  readonly snapshot: ChartSnapshot | undefined;
  readonly commands: readonly HostedCommand[];
  readonly failure?: string;
  readonly choices: readonly Choice[];
  /** Whether a declared value of `uniform` stood for others that a run may draw. */
  readonly stoodFor: boolean;
}

/** The clocks and the random numbers of one step. */
export interface Readings {
  readonly at: number;
  readonly mono: number;
  readonly sampleKey: DrawKey;
  /** The step sets this. */
  hasReadClock: boolean;
}

type Taken = Omit<StepOutcome, 'choices' | 'stoodFor'>;

export class ActorSteps {
  readonly #node: NodeId;
  readonly #role: RoleDefinition;
  readonly #config: ValueMap;
  readonly #uniforms: UniformValues;
  /** Whether the role has tried to change frozen data, so that each step needs a copy. */
  #needsCopies = false;
  /** What the next steps read, including those that a vault's answers cause. */
  readings: Readings | undefined;

  constructor({ id, role, config }: { id: NodeId; role: RoleDefinition; config: ValueMap }, uniforms: UniformValues) {
    this.#node = id;
    this.#role = role;
    this.#config = config;
    this.#uniforms = uniforms;
    limitMicrosteps(role.machine);
  }

  /** Opens an incarnation: the actor starts, and learns what its disk kept, in one go. */
  begin(incarnation: number, records: ValueMap): readonly StepOutcome[] {
    return this.#everyOutcome((newDice) => {
      const config = this.#needsCopies ? copyOf(this.#config) : this.#config;
      const input = this.#stamped({ self: this.#node, incarnation, config }, newDice()) as StartInput;
      const started = startStep(this.#role, input);
      const restored = this.#step(started.snapshot, { type: 'restored', records, damaged: [] }, newDice());
      return { snapshot: restored.snapshot, commands: [...started.commands, ...restored.commands] };
    });
  }

  /** Folds one event. */
  give(snapshot: ChartSnapshot, event: InputEvent): readonly StepOutcome[] {
    return this.#everyOutcome((newDice) => this.#step(snapshot, event, newDice()));
  }

  #step(snapshot: ChartSnapshot, event: InputEvent, dice: Dice) {
    // Other states share the context and the event, and bytes cannot be frozen.
    const context = this.#needsCopies ? copyOf(snapshot.context) : withOwnBytes(snapshot.context);
    const before = context === snapshot.context ? snapshot : { ...snapshot, context };
    return stepStamped(this.#role, this.#node, before, this.#stamped(withOwnData(event), dice));
  }

  #everyOutcome(take: (newDice: () => Dice) => Taken): readonly StepOutcome[] {
    let metFrozen = false;
    const onFailure = ({ cause }: Error): void => {
      metFrozen ||= isChangeOfFrozen(cause);
    };
    const outcomes = everyOutcome(
      this.#uniforms,
      (newDice) => orFailure(() => take(newDice), onFailure),
      this.readings?.sampleKey,
    );
    if (!metFrozen || this.#needsCopies) return outcomes.map(({ result, ...draws }) => ({ ...result, ...draws }));
    this.#needsCopies = true;
    return this.#everyOutcome(take);
  }

  #stamped<Event extends object>(event: Event, dice: Dice): Event & Stamp {
    if (this.readings !== undefined) return withReadings(event, dice, this.readings);
    if (this.#role.ticks === true) return { ...event, at: 0, mono: 0, dice };
    const role = this.#role.name;
    return Object.defineProperties(
      { ...event, dice },
      { at: unreadable(role, 'at'), mono: unreadable(role, 'mono') },
    ) as Event & Stamp;
  }
}

function withReadings<Event extends object>(event: Event, dice: Dice, readings: Readings): Event & Stamp {
  return {
    ...event,
    dice,
    get at() {
      readings.hasReadClock = true;
      return readings.at;
    },
    get mono() {
      readings.hasReadClock = true;
      return readings.mono;
    },
  };
}

/** A clock that throws when it is read. */
function unreadable(role: string, clock: 'at' | 'mono'): PropertyDescriptor {
  return {
    enumerable: true,
    get(): never {
      throw new CheckRefused(
        `the role ${role} reads \`${clock}\`, and a checker has no clocks: declare ticks: true, and it reads 0`,
      );
    },
  };
}

/** An error in the role is an outcome, like a crash in a run; a refusal concerns the system and is rethrown. */
function orFailure(take: () => Taken, onFailure: (error: Error) => void): Taken {
  try {
    return take();
  } catch (error) {
    const refusal = refusalBehind(error);
    if (refusal !== undefined) throw refusal;
    if (!(error instanceof InvariantViolation)) throw error;
    onFailure(error);
    return { snapshot: undefined, commands: [], failure: error.message };
  }
}
