/** The interfaces through which the driver of a scenario's calls (driver.ts) uses a simulated or a live world. */
import type { OperationDefinitions, RoleDefinition } from '../../authoring/actors/define.ts';
import type { OwnerOperation } from '../../host/operations.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { OwnModule } from '../../kernel/user-code/modules.ts';
import type { CallEnd, CallPlan, MadeCall } from './plan.ts';

/** What the driver asks of a world. */
export interface CallWorld {
  readonly now: Micros;
  /** The root of the workloads' draws. */
  readonly root: DrawKey;
  /** Calls `due` with the moment's name, at a time that is now or later. */
  schedule(at: Micros, moment: string): void;
  nodesInState(role: string, state: string): readonly NodeId[];
  isUp(node: NodeId): boolean;
  /** Whether a node has yet to join, or has left. */
  isAbsent?(node: NodeId): boolean;
  isHonest(node: NodeId): boolean;
  /** When a fault last began or ended, or a node started. It is now or later while such a change is pending. */
  lastChangeAt(): Micros;
  roleOf(node: NodeId): RoleDefinition;
  /** Gives a valid input to a node that is up. The world calls `answered`, at once or later. */
  deliver(node: NodeId, operation: OwnerOperation): void;
  /** With `invite`, these take the operations of stewards, also for a node that is down, and end them. */
  readonly owners?: (Pick<CallWorld, 'deliver'> & { readonly operations: OperationDefinitions }) | undefined;
  /** Records an observation, and gives it to the triggers of faults. `node` is empty for one of the whole run. */
  observe(node: NodeId, kind: string, data: ValueMap): void;
  /** Is told of each call with its private fields, which no observation has. */
  noteCall?(call: MadeCall): void;
}

/** An operation that is among the default final calls even if it changes something, as a dequeue does. */
export interface FinalRead {
  readonly name: string;
  /** If it is given, the call is repeated at each node until this accepts its end. */
  readonly until?: (end: CallEnd) => boolean;
}

export interface CallOptions {
  readonly plan: CallPlan;
  readonly finalReads?: readonly FinalRead[];
  /** All nodes, in id order. */
  readonly nodes: readonly NodeId[];
  readonly modules: ReadonlyMap<string, OwnModule>;
  /** Asks generators twice, and compares. */
  readonly pure?: boolean;
}
