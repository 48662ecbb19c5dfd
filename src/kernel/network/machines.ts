/** Which nodes share a machine, and which way a frame between two nodes takes. All worlds decide it here. */
import { inIdOrder, type NodeId } from '../ids.ts';

/** Two or more nodes in one process, in id order. A node that is in no machine has one to itself. */
export type MachineNodes = readonly NodeId[];

/** One entry of a scenario's `carry`. */
export interface CarryRule {
  /** The passengers: all frames between one of them and another machine are carried. */
  readonly nodes: readonly NodeId[];
  /** The name of the carrier. */
  readonly over: string;
  /** The nodes whose roles are that carrier. A machine has at most one. */
  readonly carriers: readonly NodeId[];
  /** The paths of the time-outs that do not follow from this carrier, such as `swarm.slack`. */
  readonly keepTimeouts?: readonly string[];
}

export interface Placing {
  readonly machines?: readonly MachineNodes[] | undefined;
  readonly carry?: readonly CarryRule[] | undefined;
}

/**
 * - `local`: both nodes are on one machine.
 * - `carried`: from the carrier node on the sender's machine to that on the receiver's.
 * - `none`: it would have to be carried, but the two machines share no such carrier.
 */
export type FramePath =
  | { readonly kind: 'direct' | 'local' | 'none' }
  | { readonly kind: 'carried'; readonly over: string; readonly entry: NodeId; readonly exit: NodeId };

const direct: FramePath = { kind: 'direct' };
const local: FramePath = { kind: 'local' };
const none: FramePath = { kind: 'none' };

export class MachineRoutes {
  readonly #machines = new Map<NodeId, MachineNodes>();
  /** The carrier of each passenger. */
  readonly #over = new Map<NodeId, string>();
  /** By the name of a carrier and the first node of a machine. */
  readonly #carriers = new Map<string, NodeId>();

  constructor(placing: Placing) {
    this.extend(placing);
  }

  /** Adds the machines of nodes that have joined the network. */
  extend({ machines = [], carry = [] }: Placing): void {
    for (const machine of machines) for (const node of machine) this.#machines.set(node, machine);
    for (const { nodes, over, carriers } of carry) {
      for (const node of nodes) this.#over.set(node, over);
      for (const node of carriers) this.#carriers.set(`${over} ${this.machineOf(node)[0]}`, node);
    }
  }

  /** The node itself, and those that share its machine. */
  machineOf(node: NodeId): MachineNodes {
    return this.#machines.get(node) ?? [node];
  }

  /** The node by whose name a machine draws its clock, region, speed and charge. */
  firstOf(node: NodeId): NodeId {
    return this.#machines.get(node)?.[0] ?? node;
  }

  /** The nodes, and all that share a machine with one of them, each once. */
  withMates(nodes: readonly NodeId[]): readonly NodeId[] {
    if (this.#machines.size === 0 || !nodes.some((node) => this.#machines.has(node))) return nodes;
    return inIdOrder(new Set(nodes.flatMap((node) => this.machineOf(node))));
  }

  areTogether(a: NodeId, b: NodeId): boolean {
    return a === b || (this.#machines.has(a) && this.#machines.get(a) === this.#machines.get(b));
  }

  /** The carrier that takes all frames of a passenger; undefined for any other node. */
  carrierOver(node: NodeId): string | undefined {
    return this.#over.get(node);
  }

  /** The node that is this carrier on the machine of `node`. */
  carrierBeside(node: NodeId, over: string): NodeId | undefined {
    return this.#carriers.get(`${over} ${this.machineOf(node)[0]}`);
  }

  between(from: NodeId, to: NodeId): FramePath {
    if (this.areTogether(from, to)) return local;
    const ofSender = this.#over.get(from);
    const ofReceiver = this.#over.get(to);
    const over = ofSender ?? ofReceiver;
    if (over === undefined) return direct;
    if ((ofReceiver ?? over) !== over) return none;
    const entry = this.carrierBeside(from, over);
    const exit = this.carrierBeside(to, over);
    return entry === undefined || exit === undefined ? none : { kind: 'carried', over, entry, exit };
  }
}
