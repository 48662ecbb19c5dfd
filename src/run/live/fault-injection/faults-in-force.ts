/**
 * Tracks which faults are in force at each live node, as the orders that apply them. An order is sent when it changes,
 * and again to a node that starts later.
 */
import { selectionsOf } from '../../../faults/effects.ts';
import type { FaultEngine } from '../../../faults/fault-engine.ts';
import type { Fault } from '../../../faults/faults.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { noFrameFaults, type FrameFaults, type NodeOrder, type Standing } from '../../../live/node/host/orders.ts';

/** An order that stays in force; a node that starts later gets it too. */
type Lasting = Extract<NodeOrder, { kind: 'compute' | 'disk' | 'clock' }>;

interface Told {
  frames: FrameFaults;
  /** Task and disk orders by fault, and every clock order so far. */
  readonly lasting: Map<string, Lasting>;
  /** The number of clock orders so far. */
  clocks: number;
  /** Orders queued while the node is starting and cannot receive them; undefined at all other times. */
  late: NodeOrder[] | undefined;
}

export class FaultsInForce {
  readonly #engine: FaultEngine;
  readonly #nodes: readonly NodeId[];
  readonly #send: (node: NodeId, order: NodeOrder) => void;
  readonly #told: ReadonlyMap<NodeId, Told>;
  readonly #awaited: readonly string[];
  readonly #showsStates: boolean;

  /** `send` reaches living nodes only. */
  constructor(
    engine: FaultEngine,
    faults: readonly Fault[],
    nodes: readonly NodeId[],
    send: (node: NodeId, order: NodeOrder) => void,
  ) {
    this.#engine = engine;
    this.#nodes = nodes;
    this.#send = send;
    this.#told = new Map(
      nodes.map((id) => [id, { frames: noFrameFaults, lasting: new Map(), clocks: 0, late: undefined }]),
    );
    this.#awaited = [...new Set(faults.flatMap(({ trigger }) => (trigger.kind === 'record' ? [trigger.record] : [])))];
    this.#showsStates = faults.some(({ effect }) => selectionsOf(effect).some(({ kind }) => kind === 'state'));
  }

  /** Whether a fault waits for observations of this kind. */
  awaits(kind: string): boolean {
    return this.#awaited.includes(kind);
  }

  /** Returns what a node that starts now is told. Further orders for it are queued until `endStart`. */
  beginStart(node: NodeId): Standing {
    const told = this.#told.get(node)!;
    const { frames, lasting } = told;
    told.late = [];
    return {
      awaited: this.#awaited,
      showsStates: this.#showsStates,
      orders: [{ kind: 'frames', faults: frames }, ...lasting.values()],
    };
  }

  /** Puts a lasting order in force, or takes it back, and tells its node. */
  put(node: NodeId, order: Lasting): void {
    const told = this.#told.get(node)!;
    const { lasting } = told;
    const ends = (order.kind === 'compute' && order.compute === null) || (order.kind === 'disk' && order.disk === null);
    const name = order.kind === 'clock' ? `clock ${(told.clocks += 1)}` : `${order.kind} ${order.fault}`;
    if (ends) lasting.delete(name);
    else lasting.set(name, order);
    this.#tell(node, order);
  }

  #tell(node: NodeId, order: NodeOrder): void {
    const { late } = this.#told.get(node)!;
    if (late === undefined) this.#send(node, order);
    else late.push(order);
  }

  /** Sends each node its frame faults, if they have changed. */
  sendFrameFaults(): void {
    for (const node of this.#nodes) {
      const told = this.#told.get(node)!;
      const frames = this.#framesOf(node);
      if (sameFaults(told.frames, frames)) continue;
      told.frames = frames;
      this.#tell(node, { kind: 'frames', faults: frames });
    }
  }

  /** A node has just started, and is told what has changed meanwhile, in order. */
  endStart(node: NodeId): void {
    const told = this.#told.get(node)!;
    const { late = [] } = told;
    told.late = undefined;
    for (const order of late) this.#send(node, order);
  }

  #framesOf(node: NodeId): FrameFaults {
    const cuts = this.#nodes.flatMap((peer): [NodeId, string][] => {
      const fault = peer === node ? '' : this.#engine.cutBy(node, peer);
      return fault === '' ? [] : [[peer, fault]];
    });
    const rules = this.#engine.rules.filter(({ from }) => from.has(node));
    const named = [...this.#engine.named].filter(([frame]) => frame.startsWith(`${node}#`));
    return { rules, named, cuts };
  }

  release(fault: string): void {
    this.sendFrameFaults();
    for (const node of this.#nodes) this.#tell(node, { kind: 'release', fault });
  }
}

const sameFaults = (a: FrameFaults, b: FrameFaults): boolean =>
  a.rules.length === b.rules.length &&
  a.rules.every((rule, index) => rule === b.rules[index]) &&
  a.named.length === b.named.length &&
  a.cuts.length === b.cuts.length &&
  a.cuts.every(([peer, fault], index) => peer === b.cuts[index]![0] && fault === b.cuts[index]![1]);
