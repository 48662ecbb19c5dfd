/** The options from which a simulated world is built. */
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { Primitives } from '../crypto/primitives.ts';
import type { Environment } from '../faults/environment.ts';
import type { FaultEngine } from '../faults/fault-engine.ts';
import type { Fault, Reseed } from '../faults/faults.ts';
import type { NodeSpecification } from '../host/node.ts';
import type { SignerPort } from '../host/ports.ts';
import type { TaskLimit, TaskRunner } from '../host/task-runner.ts';
import type { Value } from '../kernel/codec.ts';
import type { MachineNodes, Placing } from '../kernel/network/machines.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import type { WorldExtension } from './extension.ts';
import type { CallParts, SimCalls } from './faults/calls.ts';
import type { SteeredParts } from './faults/steering.ts';
import type { CarriageParts, SimCarriage } from './network/carriage.ts';
import type { Lifecycle, LifecycleParts } from './node/lifecycle.ts';
import type { Recording } from './playback/recording.ts';
import type { SupervisorParts } from './supervisor/invited-network.ts';
import type { SimSupervisor } from './supervisor/supervisor.ts';
import type { SimEvent } from './timeline.ts';
import type { Watcher } from './watching/recorder.ts';

/** The form in which a receiver gets a message. The choice does not affect results. */
export type WireForm = 'objects' | 'bytes';

/**
 * The point at which a run leaves a start that it shares with other runs. From `atUs` on, new draws come from this
 * seed, faults are scheduled, and observations trigger faults. Only faults that are timed earlier, or that name a
 * frame, belong to the start. Worlds that agree in those faults may load each other's checkpoints from before `atUs`.
 */
export interface RunBranch {
  readonly atUs: Micros;
  readonly seed: number;
}

export interface SimWorldOptions {
  readonly seed: number;
  readonly branch?: RunBranch | undefined;
  readonly salt: number;
  /** The share of buggify points that are enabled (see kernel/node/buggify); none by default. */
  readonly buggify?: number | undefined;
  readonly nodes: readonly NodeSpecification[];
  /** The nodes that share a process, a clock, a region and a device. */
  readonly machines?: readonly MachineNodes[] | undefined;
  readonly environment: Environment;
  readonly faults: readonly Fault[];
  /** When all faults end, in a run with `finally`. */
  readonly healAtUs?: Micros | undefined;
  /**
   * Makes the extension that calls operations. A caller passes it only if needed, so that other runs do not load it.
   */
  readonly calls?: ((parts: CallParts) => SimCalls) | undefined;
  /** Makes the extension that sends frames over carriers, in a run with `carry`. */
  readonly carriage?: ((parts: CarriageParts) => SimCarriage) | undefined;
  /**
   * In a run with `invite`: the machines and carried nodes with their stewards, and a function that makes the
   * supervisor.
   */
  readonly invited?:
    | { readonly placing: Placing; readonly supervise: (parts: SupervisorParts) => SimSupervisor }
    | undefined;
  /** Called with the parts through which a search changes the faults of a running world. */
  readonly steer?: ((parts: SteeredParts) => void) | undefined;
  readonly reseed: readonly Reseed[];
  readonly tasks: ReadonlyMap<string, TaskDefinition>;
  readonly runner: TaskRunner;
  readonly blobs: BlobStore;
  /**
   * The keys of all nodes (see signing.ts). A checkpoint does not contain them, since the options supply them again.
   */
  readonly signer: SignerPort;
  /**
   * The cryptography of vaults; cheap stand-ins by default. A run with an attacker among its faults needs real
   * primitives.
   */
  readonly primitives?: Primitives | undefined;
  /** Values whose blobs are kept although no actor names them, such as the data set. */
  readonly pinned: readonly Value[];
  readonly watcher: Watcher;
  readonly virtualTimeMaxUs: Micros;
  readonly eventsMax: number;
  /** Omitted for no limit. */
  readonly taskLimit?: TaskLimit | undefined;
  /**
   * How long a run that waits for nodes to finish may make no progress (stall-detector.ts); null or omitted for no limit.
   */
  readonly stalledAfterUs?: Micros | null | undefined;
  /** Whether the roles decide instead when the run has stalled, by their `stalledAfter`. */
  readonly stallsWhenCertain?: boolean | undefined;
  /** Names of user-defined roles; their state changes count as progress. */
  readonly ownRoles?: ReadonlySet<string> | undefined;
  /** Steps each input twice and compares (see host/purity). */
  readonly pure: boolean;
  /**
   * With `bytes`, a receiver decodes its own copy of each message, as live nodes do. Otherwise it gets the sender's
   * object.
   */
  readonly wire?: WireForm | undefined;
  /** The recording of a live run that this world is to re-create. */
  readonly recording?: Recording | undefined;
}

/** What restart policies need of a world. */
export interface RestartParts extends Pick<LifecycleParts, 'timeline' | 'chance' | 'nodes' | 'recorder'> {
  readonly lifecycle: Lifecycle;
  readonly faults: FaultEngine;
}

/** Restarts the programs of a world by their policies (programs/restarts). */
export interface Restarts extends WorldExtension {
  /** Called before the world carries out an event. */
  noteEvent(event: SimEvent): void;
  restart(event: Extract<SimEvent, { kind: 'restart' }>): void;
}

/** A role with a `restartPolicy` supplies the code for restarts itself, so that other runs do not load that code. */
export interface RestartedRole extends RoleDefinition {
  readonly makeRestarts?: (parts: RestartParts) => Restarts;
}
