/**
 * A chart as tables: its actions and guards as functions, and its configurations as they are met.
 *
 * A chart is examined once, when it is compiled; parts that are not covered are found then.
 */
import { StateMachine, type AnyStateMachine, type AnyStateNode, type AnyTransitionDefinition } from 'xstate';
import { limits } from '../../kernel/limits.ts';
import { compileAction, type CompiledAction, type StepperDependencies } from './actions.ts';
import {
  StateConfiguration,
  isInnermost,
  configurationBehind,
  type CandidateTransition,
  type TransitionTables,
  type Microstep,
} from './configuration.ts';
import { compileGuard, noGuard } from './guards.ts';
import { MicrostepRecorder, type RecordedEffect, type RecordedMicrostep } from './microstep-recorder.ts';
import { raisedIn } from './progress.ts';
import { NotCompiled } from './reference.ts';
import type { ChartSnapshot } from './stepper.ts';

export class CompiledChart implements TransitionTables {
  readonly machine: AnyStateMachine;
  readonly #rehearsal: MicrostepRecorder;
  readonly #operations = new Map<unknown, CompiledAction>();
  readonly #candidates = new Map<AnyTransitionDefinition, CandidateTransition>();
  #configurations = new Map<string, StateConfiguration>();
  /** Configurations of snapshots that xstate or a forgotten configuration made, by the list of their states. */
  #byNodes = new WeakMap<object, StateConfiguration>();
  #first: Microstep | undefined;

  /** Throws `NotCompiled` for a chart that is not covered. */
  constructor(dependencies: StepperDependencies) {
    this.machine = dependencies.machine;
    if (Object.getPrototypeOf(this.machine) !== StateMachine.prototype) {
      throw new NotCompiled('its steps were altered by hand');
    }
    this.#compile(this.machine.root, dependencies);
    this.#rehearsal = new MicrostepRecorder(this.machine);
  }

  /** The microstep that enters the initial states. */
  get first(): Microstep {
    return (this.#first ??= this.#played(this.#rehearsal.start()));
  }

  configurationOf(snapshot: ChartSnapshot): StateConfiguration {
    const maker = configurationBehind(snapshot);
    return maker?.isKnownTo(this) === true ? maker : this.#configurationOfForeign(snapshot);
  }

  #configurationOfForeign(snapshot: ChartSnapshot): StateConfiguration {
    const known = this.#byNodes.get(snapshot._nodes);
    if (known !== undefined) return known;
    const configuration = this.#found(snapshot);
    this.#byNodes.set(snapshot._nodes, configuration);
    return configuration;
  }

  candidatesOn(node: AnyStateNode, type: string): readonly CandidateTransition[] {
    return this.#rehearsal.candidates(node, type).map((transition) => this.#candidates.get(transition)!);
  }

  alwaysOf({ always = [] }: AnyStateNode): readonly CandidateTransition[] {
    return always.map((transition) => this.#candidates.get(transition)!);
  }

  microstepOf(states: ChartSnapshot, transitions: readonly AnyTransitionDefinition[]): Microstep {
    return this.#played(this.#rehearsal.take(states, transitions));
  }

  #played({ cues, taken, after }: RecordedMicrostep): Microstep {
    return {
      operations: cues.map(this.#operationOf),
      taken,
      next: after === undefined ? undefined : this.configurationOf(after),
    };
  }

  readonly #operationOf = (cue: RecordedEffect): CompiledAction => {
    if ('action' in cue) return this.#operations.get(cue.action)!;
    return (progress) => {
      raisedIn(progress).push(cue.raised);
    };
  };

  /**
   * Finds or makes the configuration of a snapshot. Its cache key has all that later steps depend on: the active
   * states, in the order in which regions answer an event, and the order in which innermost states try their eventless
   * transitions. The order of the other states in `_nodes` decides nothing, and would only multiply the cache's
   * entries.
   */
  #found(snapshot: ChartSnapshot): StateConfiguration {
    const asked = snapshot._nodes.filter((node: AnyStateNode) => isInnermost(node) && hasAlways(node));
    const key = [snapshot.status, JSON.stringify(snapshot.value), ...asked.map(({ order }) => order)].join(' ');
    let configuration = this.#configurations.get(key);
    if (configuration === undefined) {
      if (this.#configurations.size === limits.chartConfigurationsMax) this.#forget();
      // Without the context, which would otherwise be kept as long as the configuration is.
      configuration = new StateConfiguration({ ...snapshot, context: {} } as ChartSnapshot, this);
      this.#configurations.set(key, configuration);
    }
    return configuration;
  }

  /** Clears the cache, so that memory stays bounded over many runs. */
  #forget(): void {
    for (const configuration of this.#configurations.values()) configuration.forget();
    this.#configurations = new Map();
    this.#byNodes = new WeakMap();
    this.#first = undefined;
  }

  #compile(node: AnyStateNode, dependencies: StepperDependencies): void {
    if (node.invoke.length > 0) throw new NotCompiled(`its state "${node.id}" invokes an actor`);
    if (node.type === 'history') throw new NotCompiled(`its state "${node.id}" is a history`);
    if (node.output !== undefined) throw new NotCompiled(`its state "${node.id}" has an output`);
    const transitions = [...[...node.transitions.values()].flat(), ...(node.always ?? [])] as AnyTransitionDefinition[];
    const initial = node.type === 'compound' ? node.initial.actions : [];
    for (const action of [...node.entry, ...node.exit, ...initial, ...transitions.flatMap(({ actions }) => actions)]) {
      if (!this.#operations.has(action)) this.#operations.set(action, compileAction(action, dependencies));
    }
    for (const transition of transitions) {
      if ((transition.target?.length ?? 0) > 1) {
        throw new NotCompiled(`its state "${node.id}" has a transition to several states at once`);
      }
      const { condition, composed, marks } =
        transition.guard === undefined ? noGuard : compileGuard(transition.guard, this.machine);
      this.#candidates.set(transition, { transition, condition, composed, marks });
    }
    for (const child of Object.values(node.states)) this.#compile(child as AnyStateNode, dependencies);
  }
}

function hasAlways({ always, parent }: AnyStateNode): boolean {
  return always !== undefined || (parent !== undefined && hasAlways(parent));
}
