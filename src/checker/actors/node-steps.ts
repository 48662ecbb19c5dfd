/**
 * Steps of one node: what its chart makes of an input, carried out on its timers, its disk and the network.
 *
 * A chart is stepped once for each snapshot and event, independent of the timers and the disk.
 */
import { reject } from '../../authoring/actors/define.ts';
import type { SymbolicPrimitives } from '../../crypto/symbolic/primitives.ts';
import { usesVault } from '../../crypto/vault.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import { numberedKey, seedKey } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';
import { ActorSteps, type StepOutcome } from './actor-steps.ts';
import { endOf, type OpenCall } from './calls.ts';
import type { Choice } from './choices.ts';
import { withoutJitter } from './jitter.ts';
import type { FrameTable } from './network.ts';
import { NodeStates, afterCommands, hasOnlyItsChart, unborn, type NodeState } from './node-states.ts';
import { firstTime, runningTimers, type NodeTime } from './node-time.ts';
import { NodeVault, emptyVault, type VaultState } from './node-vault.ts';
import { PairMemory } from './pair-memory.ts';
import { PartTable, fitted } from './parts.ts';
import type { Promises } from './promises.ts';
import type { RunRules } from './run-rules.ts';
import type { CheckedNode, CheckedSystem } from './system.ts';

/** What a node does, apart from what it takes out of its inbox. */
export interface NodeStep {
  /** The node's state afterwards. */
  readonly nodeAfter: number;
  /** Frames that leave, each with the place of its receiver. */
  readonly sends: readonly { readonly to: number; readonly frame: number }[];
  /** Observations for the properties, in order. */
  readonly observations: readonly number[];
  /** Its random outcomes. */
  readonly choices: readonly Choice[];
  /** Timers that it armed, in order; needed to assign times to a path (path-times.ts). */
  readonly armed: readonly ArmedTimer[];
}

export interface ArmedTimer {
  readonly id: string;
  /** The type of the event that its firing gives. */
  readonly event: string;
  readonly delayUs: Micros;
  /** Whether its delay may depend on a value that stood for others. */
  readonly isDrawn: boolean;
}

/** The tables that all nodes of a system share. */
export interface SharedParts {
  readonly system: CheckedSystem;
  readonly frames: FrameTable;
  readonly promises: Promises;
  /** Needed if a role has a vault. */
  readonly primitives?: SymbolicPrimitives;
  /** Present in the model of a scenario. */
  readonly rules?: RunRules | undefined;
}

/** The outcome of an input, with the vault afterwards if the role has one. */
export type NodeOutcome = StepOutcome & { readonly vault?: VaultState };

/** An outcome whose snapshot is known by its number; −1 when the step ended in an error. */
type NumberedOutcome = Omit<NodeOutcome, 'snapshot'> & {
  readonly snapshot: number;
  readonly hasReadClock?: boolean;
  readonly jittered?: ReadonlyMap<string, Micros>;
  readonly hasOtherDraws?: boolean;
};

export class NodeSteps {
  readonly states: NodeStates;
  readonly #place: number;
  readonly #role: CheckedNode['role'];
  readonly #shared: SharedParts;
  readonly #actor: ActorSteps;
  readonly #vault: NodeVault | undefined;
  readonly #events = new PartTable();
  readonly #outcomes = new PairMemory<readonly NumberedOutcome[]>();

  constructor(place: number, node: CheckedNode, shared: SharedParts) {
    this.#place = place;
    this.#role = node.role;
    this.#shared = shared;
    this.states = new NodeStates(node.role);
    this.#actor = new ActorSteps(node, shared.system.uniforms ?? {});
    this.#vault = usesVault(node) ? new NodeVault(node, this.#actor, shared.primitives!) : undefined;
  }

  /** Opens the next incarnation of a node that is down. */
  begin(before: NodeState): readonly NodeStep[] {
    const incarnation = before.incarnation + 1;
    const work = () =>
      this.#actor
        .begin(incarnation, before.records)
        .flatMap(
          (outcome): readonly NodeOutcome[] => this.#vault?.settle(before.vault ?? emptyVault, outcome) ?? [outcome],
        );
    if (this.#shared.rules === undefined) return this.stepsOf({ ...before, incarnation }, work());
    const time = { ...(before.time ?? firstTime), startUs: before.time?.nowUs ?? 0 };
    return this.#withReadings(time, work).map((outcome) => this.#stepOf({ ...before, incarnation, time }, outcome));
  }

  #withReadings({ nowUs, startUs, samples }: NodeTime, work: () => readonly NodeOutcome[]): readonly NumberedOutcome[] {
    const sampleKey = numberedKey(seedKey(this.#shared.rules!.seed, 0), this.#place, samples);
    const readings = { at: nowUs, mono: nowUs - startUs, sampleKey, hasReadClock: false };
    this.#actor.readings = readings;
    const outcomes = withoutJitter(this.#numbered(work()));
    return readings.hasReadClock ? outcomes.map((outcome) => ({ ...outcome, hasReadClock: true })) : outcomes;
  }

  /** Outcomes that have not read the clock are the same at any time, so they are cached. */
  #timedOutcomesOf(before: NodeState, time: NodeTime, event: InputEvent): readonly NumberedOutcome[] {
    const input = this.#events.numberOf([time.samples, event]);
    const known = this.#outcomes.placeOf(before.snapshot, input);
    if (known >= 0) return this.#outcomes.at(known);
    const outcomes = this.#withReadings(time, () => this.attempt(before, event));
    if (this.#vault === undefined && outcomes[0]?.hasReadClock !== true) {
      this.#outcomes.keep(before.snapshot, input, outcomes);
    }
    return outcomes;
  }

  /** The outcomes of an event. Nothing is numbered or cached, so the caller may discard them. */
  attempt(before: NodeState, event: InputEvent): readonly NodeOutcome[] {
    const snapshot = this.states.snapshotOf(before.snapshot);
    const vault = this.#vault;
    if (vault === undefined) return this.#actor.give(snapshot, event);
    const [opened, state] = vault.opened(before.vault!, event);
    // The host rejects a frame that it cannot open.
    const ofHost = opened.type === 'openFailed' ? [reject(opened['reason'] as string)] : [];
    return this.#actor
      .give(snapshot, opened)
      .flatMap((step) => vault.settle(state, { ...step, commands: [...ofHost, ...step.commands] }));
  }

  stepsOf(before: NodeState, outcomes: readonly NodeOutcome[]): readonly NodeStep[] {
    return this.#numbered(outcomes).map((outcome) => this.#stepOf(before, outcome));
  }

  /** Gives an event to a node that is up. */
  give(before: NodeState, event: InputEvent): readonly NodeStep[] {
    return this.#outcomesOf(before, event).map((outcome) => this.#stepOf(before, outcome));
  }

  #outcomesOf(before: NodeState, event: InputEvent): readonly NumberedOutcome[] {
    if (before.time !== undefined) return this.#timedOutcomesOf(before, before.time, event);
    const work = () => this.#numbered(this.attempt(before, event));
    if (this.#vault !== undefined) return work();
    // Nothing else varies in such a state, so moves.ts already caches the same result.
    if (hasOnlyItsChart(before)) return work();
    return this.#outcomes.of(before.snapshot, this.#events.numberOf(event), work);
  }

  #numbered(outcomes: readonly NodeOutcome[]): readonly NumberedOutcome[] {
    return outcomes.map(({ snapshot, ...rest }) => ({
      ...rest,
      snapshot: snapshot === undefined ? -1 : this.states.numberOfSnapshot(snapshot),
    }));
  }

  #stepOf(before: NodeState, outcome: NumberedOutcome): NodeStep {
    const { snapshot, commands, failure, choices, stoodFor, vault, jittered } = outcome;
    if (outcome.hasReadClock === true) this.#shared.rules!.simplifications.hasReadClock = true;
    if (snapshot < 0) {
      return {
        ...idle(this.states.numberOf({ ...unborn, incarnation: before.incarnation, failure: failure! })),
        choices,
      };
    }
    const { frames } = this.#shared;
    const sends: { to: number; frame: number }[] = [];
    const observations: number[] = [];
    let calls = before.calls ?? none;
    for (const command of commands) {
      if (command.type === 'answer' || command.type === 'decline') {
        const ended = calls.find(({ call }) => call === command.id);
        if (ended !== undefined) {
          observations.push(...this.told('world-operation-ended', endOf(ended, command, this.#role), before));
        }
        calls = calls.filter((open) => open !== ended);
      }
      if (command.type === 'record') observations.push(...this.told(command.kind, command.data, before));
      if (command.type !== 'send') continue;
      const frame = frames.sent(this.#place, before.incarnation, command.to, command.message);
      if (frame !== undefined) sends.push({ to: frames.placeOf(command.to), frame });
    }
    const kept = calls === none ? before : withCalls(before, calls);
    const after = afterCommands(vault === undefined ? kept : { ...kept, vault }, snapshot, commands);
    const armed = commands.flatMap((command) =>
      command.type === 'arm'
        ? [
            {
              id: command.id,
              event: command.event,
              delayUs: command.delayUs,
              isDrawn: jittered?.has(command.id) ?? stoodFor,
            },
          ]
        : [],
    );
    return {
      nodeAfter: this.states.numberOf(this.#withTime(after, armed, outcome)),
      sends: fitted(sends),
      observations: fitted(observations),
      choices: fitted(choices),
      armed: fitted(armed),
    };
  }

  #withTime(
    after: NodeState,
    armed: readonly ArmedTimer[],
    { choices, hasReadClock, jittered, hasOtherDraws = false }: NumberedOutcome,
  ): NodeState {
    const { time } = after;
    const { rules } = this.#shared;
    if (time === undefined || rules === undefined) return after;
    const hasSampled = choices.some(({ sample }) => sample !== undefined);
    rules.simplifications.hasSampled ||= hasSampled || hasOtherDraws;
    rules.simplifications.hasJitter ||= (jittered?.size ?? 0) > 0;
    const nowUs = time.nowUs + Number(rules.hasClock && hasReadClock === true);
    const ids = after.timers.map(([id]) => id);
    const ranges = armed.map(({ id, delayUs }) => ({ id, delayUs, longestUs: jittered?.get(id) ?? delayUs }));
    const timers = runningTimers(time, ids, ranges);
    return { ...after, time: { ...time, nowUs, samples: time.samples + Number(hasSampled), timers } };
  }

  /** The number of the node's observation, if a property watches it. */
  told(kind: string, data: Parameters<Promises['observed']>[2], state?: NodeState): number[] {
    const observation = this.#shared.promises.observed(this.#place, kind, data, state?.time?.nowUs);
    return observation === undefined ? [] : [observation];
  }
}

const none: readonly never[] = [];

/** Replaces a node's open calls. An empty list is left out of the state. */
export function withCalls(state: NodeState, calls: readonly OpenCall[]): NodeState {
  const { calls: _, ...rest } = state;
  return calls.length === 0 ? rest : { ...rest, calls };
}

/** A step without output. */
export const idle = (nodeAfter: number): NodeStep => ({
  nodeAfter,
  sends: none,
  observations: none,
  choices: none,
  armed: none,
});

/** Whether a step leaves everything as it was. */
export function isIdle({ nodeAfter, sends, observations }: NodeStep, before: number): boolean {
  return nodeAfter === before && sends.length === 0 && observations.length === 0;
}
