/**
 * One interface for stepping the two kinds of actors: the chart of an honest role, and an adversary that runs copies of
 * that chart. A hosted node and the replay of a journal need not know which kind they have.
 */
import type { AdversaryWrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { present } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Input, StartInput } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';
import { AdversaryActor, type AdversaryState } from './adversary.ts';
import type { NodeSpecification } from './node-specification.ts';
import { persistSnapshot, limitMicrosteps, reviveSnapshot, RoleSteps, stampedEvent } from './step.ts';
import type { ChartSnapshot, HostedCommand } from './stepper/stepper.ts';

/** The state of an actor between two inputs. */
export type ActorState = ChartSnapshot | AdversaryState;

export interface ActorStep {
  readonly state: ActorState;
  readonly commands: readonly HostedCommand[];
}

export interface Actor {
  /** The first step of an incarnation. */
  start(input: StartInput): ActorStep;
  /** Returns the state and the commands that follow from one input. */
  step(node: NodeId, state: ActorState, input: Input): ActorStep;
  /** Converts a state to a plain value and back without changing its behaviour. */
  persist(state: ActorState): Value;
  revive(persisted: Value): ActorState;
}

/** The actor of a role. With a `wrapping`, it is an adversary. */
export function actorOf(role: RoleDefinition, wrapping: AdversaryWrapping | undefined): Actor {
  return wrapping === undefined ? new ChartActor(role) : (new AdversaryActor(role, wrapping) as Actor);
}

class ChartActor implements Actor {
  readonly #role: RoleDefinition;
  readonly #steps: RoleSteps;

  constructor(role: RoleDefinition) {
    this.#role = role;
    this.#steps = RoleSteps.of(role);
    limitMicrosteps(role.machine);
  }

  start(input: StartInput): ActorStep {
    const { snapshot, commands } = this.#steps.start(input);
    return { state: snapshot, commands };
  }

  step(node: NodeId, state: ActorState, input: Input): ActorStep {
    const { snapshot, commands } = this.#steps.step(node, state as ChartSnapshot, stampedEvent(input));
    return { state: snapshot, commands };
  }

  persist(state: ActorState): Value {
    return persistSnapshot(this.#role, state as ChartSnapshot);
  }

  revive(persisted: Value): ActorState {
    return reviveSnapshot(this.#role, persisted);
  }
}

/** The charts of an actor: one, or those of an adversary's copies. */
export function snapshotsOfActor(state: ActorState): readonly ChartSnapshot[] {
  return 'copies' in state ? state.copies : [state];
}

/** Whether every chart of an actor has come to an end. */
export function isActorFinished(state: ActorState): boolean {
  return 'copies' in state ? state.copies.every(({ status }) => status === 'done') : state.status === 'done';
}

/** The values in an actor's memory. The world keeps the blobs that they name. */
export function memoryOfActor(state: ActorState): readonly Value[] {
  const contexts = snapshotsOfActor(state).map((chart) => (chart as { context: Value }).context);
  return 'copies' in state ? [...contexts, state.memory] : contexts;
}

/** The specification of a node in the given version of its role; undefined means the first version. */
export function inVersion(node: NodeSpecification, version: Value | undefined): NodeSpecification {
  if (version === undefined) return node;
  const found = node.versions?.find(({ role }) => role.versionFile === version);
  return present(found, `the version ${JSON.stringify(version)} of ${node.id}`);
}

/** The specification of a node with the assignment and the version that its event `start` names. */
export function asStarted(
  node: NodeSpecification,
  start: { readonly [field: string]: Value | undefined },
): NodeSpecification {
  const { assignment, version } = start;
  return inVersion(assignment === undefined ? node : node.assign!(assignment as ValueMap), version);
}

/** The field by which a start names the version of its role, unless that is the first one. */
export const versionField = ({ versionFile: version }: RoleDefinition): { readonly version?: string } =>
  version === undefined ? {} : { version };

/** Whether a role is told that its node leaves, by the event `leaving`. */
export const hearsOfLeaving = ({ machine }: RoleDefinition): boolean => machine.events.includes('leaving');

/** Whether a node that is leaving still takes an event: it only waits for its saves. */
export const reachesLeavingNode = ({ type }: { readonly type: string }): boolean =>
  type === 'saved' || type === 'saveFailed' || type === 'restored' || type === 'leaving';
