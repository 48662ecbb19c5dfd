/**
 * Calls the operations of a scenario on simulated nodes, in the place of their owners. faults/calls/driver.ts decides
 * what to call, and this file connects it to the simulator. Only a run with calls loads it.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { ActRefused } from '../../crypto/acts.ts';
import { CallDriver, type CallOptions, type CallWorld, type SavedCalls } from '../../faults/calls/driver.ts';
import { isAwaited, type MadeCall } from '../../faults/calls/plan.ts';
import { beginOperation, type OwnerOperation, type OperationOutcome } from '../../host/operations.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { WorldExtension } from '../extension.ts';
import type { InputIntake } from '../node/intake.ts';
import type { Lifecycle } from '../node/lifecycle.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimSupervisor } from '../supervisor/supervisor.ts';
import type { SimEvent, Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';

export interface CallParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly lifecycle: Pick<Lifecycle, 'isAbsent'>;
  readonly supervisor?: SimSupervisor | undefined;
  readonly world: { triggerFaults(kind: string, data: ValueMap, node: NodeId): void };
}

export interface SimCallOptions extends Omit<CallOptions, 'nodes'> {
  /** How long a call may wait for its observation while no other call or fault happens; null for ever. */
  readonly stalledAfterUs: Micros | null;
  readonly virtualTimeMaxUs: Micros;
  readonly onMade: (call: MadeCall) => void;
}

/** Whether an event begins or ends a fault, or starts or stops a node. */
function isChange(event: SimEvent): boolean {
  const { kind } = event;
  if (kind === 'restart') return event.isAwaited;
  return kind === 'faultBegin' || kind === 'faultEnd' || kind === 'start' || kind === 'leaving';
}

export class SimCalls implements CallWorld, WorldExtension {
  readonly name = 'calls';
  readonly driver: CallDriver;
  readonly #parts: CallParts;
  readonly #options: SimCallOptions;
  /** Whether the run lasts until some nodes have finished. */
  readonly #awaitsNodes: boolean;
  /** The time of the last start or fault that is known; it may be in the future. */
  #changeAt: Micros = 0;

  constructor(parts: CallParts, options: SimCallOptions) {
    this.#parts = parts;
    this.#options = options;
    this.#awaitsNodes = [...parts.nodes.values()].some(({ hosted }) => isAwaited(hosted, true));
    const nodes = [...parts.nodes.keys()].filter((id) => parts.supervisor?.isSteward(id) !== true);
    this.driver = new CallDriver(this, { ...options, nodes });
  }

  begin(): void {
    this.driver.begin();
  }

  observed(kind: string, data: ValueMap, node: NodeId): void {
    this.driver.recorded(kind, data, node);
  }

  nodeStopped(node: NodeId): void {
    this.driver.nodeStopped(node);
  }

  get owners(): CallWorld['owners'] {
    return this.#parts.supervisor?.owners;
  }

  get now(): Micros {
    return this.#parts.timeline.now;
  }

  get root(): DrawKey {
    return this.#parts.chance.root;
  }

  /**
   * The draw key does not depend on reseeds. A call that the scenario lists is queued earlier than the same call from a
   * workload, perhaps before a reseed, and both must get the same key.
   */
  schedule(at: Micros, moment: string): void {
    this.#parts.timeline.push(at, this.#parts.chance.fixedKey(moment), { kind: 'call', moment });
  }

  nodesInState(role: string, state: string): NodeId[] {
    return [...this.#parts.nodes.values()]
      .filter((node) => node.up && node.role === role && node.isIn(state))
      .map(({ id }) => id);
  }

  isUp(node: NodeId): boolean {
    return this.#parts.nodes.get(node)!.up;
  }

  isAbsent(node: NodeId): boolean {
    return this.#parts.lifecycle.isAbsent(node) || this.#parts.supervisor?.isOutside(node) === true;
  }

  isHonest(node: NodeId): boolean {
    return this.#parts.nodes.get(node)!.hosted.honest;
  }

  lastChangeAt(): Micros {
    return this.#parts.timeline.entries().findLast(({ value }) => isChange(value))?.at ?? this.#changeAt;
  }

  roleOf(node: NodeId): RoleDefinition {
    return this.#parts.nodes.get(node)!.hosted.role;
  }

  deliver(id: NodeId, operation: OwnerOperation): void {
    const { nodes, intake, chance } = this.#parts;
    const node = nodes.get(id)!;
    let event: InputEvent;
    try {
      event = beginOperation(node.secrets?.vault, operation);
    } catch (error) {
      if (error instanceof ActRefused) return this.driver.answered(operation.id, { declined: error.message });
      throw error;
    }
    intake.inform(node, event, chance.named(`operation ${operation.id}`));
  }

  observe(node: NodeId, kind: string, data: ValueMap): void {
    this.#parts.recorder.observe(node, kind, data);
    this.#parts.world.triggerFaults(kind, data, node);
  }

  noteCall(call: MadeCall): void {
    this.#options.onMade(call);
  }

  /** An id may travel in messages, but only the called node has a client to answer. */
  answered(node: NodeId, call: string, outcome: OperationOutcome, shown?: Value): void {
    if (outcome.report !== undefined) this.driver.takeReport(call, outcome.report);
    if (this.driver.nodeOf(call) === node) this.driver.answered(call, outcome, shown);
  }

  /**
   * Whether the run ends before its next event, which is due at `at`, because all calls and faults have been over for
   * long enough. If so, this moves the clock to the end of the run.
   */
  endsBefore(at: Micros): boolean {
    const { timeline } = this.#parts;
    if (isChange(timeline.peek()!)) this.#changeAt = Math.max(this.#changeAt, at);
    if (this.#parts.supervisor?.isBusy === true) return false;
    if (this.#awaitsNodes || this.driver.isBusy || Math.min(at, this.#options.virtualTimeMaxUs) <= this.#endAt()) {
      return false;
    }
    const coming = timeline.entries().findLast(({ value }) => isChange(value));
    if (coming === undefined) timeline.skipTo(this.#endAt());
    else this.#changeAt = coming.at;
    return coming === undefined;
  }

  #endAt(): Micros {
    const { plan, stalledAfterUs } = this.#options;
    const waitUs = this.driver.isWaiting ? (stalledAfterUs ?? Infinity) : 0;
    return Math.max(this.#changeAt, this.driver.lastEndAt) + Math.max(plan.endsAfterUs ?? Infinity, waitUs);
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    return { driver: this.driver.save(), changeAt: this.#changeAt };
  }

  load(saved: Value): void {
    const { driver, changeAt } = saved as { driver: SavedCalls; changeAt: Micros };
    this.driver.load(driver);
    this.#changeAt = changeAt;
  }
}
