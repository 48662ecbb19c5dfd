/** Transports of members: all on one machine, or each on its own with a carrier that is a queue in memory. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { carrySend } from '../../../src/authoring/actors/carrier.ts';
import type { NodeSpecification } from '../../../src/host/node.ts';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { MachineRoutes } from '../../../src/kernel/network/machines.ts';
import { LiveMachine } from '../../../src/live/node/machine/machine.ts';
import { startMemberTransport } from '../../../src/live/node/machine/member-transport.ts';
import type { TransportOptions } from '../../../src/live/node/transport/options.ts';
import type { TransportHost } from '../../../src/live/node/transport/transport.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { LiveNode, secretOf } from '../live/live-nodes.ts';

export const figures = { pieceBytesMax: 16_000, bytesPerSecond: 1e7, roundTripUs: 20_000, patienceUs: 600_000_000 };
const specification = { role: { protocols: [{ transport: 'stream' }] }, config: {} } as object as NodeSpecification;

export class LiveMembers {
  /** What arrives in place of a piece. */
  onTheWay: (content: Uint8Array) => readonly Uint8Array[] = (content) => [content];
  /** The pieces that wait in each carrier. */
  readonly waiting = new Map<NodeId, Uint8Array[]>();
  /** Such as `peer-00 pieceLost`. A busy machine adds some, so they are not among what happened to a node. */
  readonly mishaps: string[] = [];
  readonly carriers = new Map<NodeId, LiveNode>();
  readonly #ids: readonly NodeId[];
  readonly #ways: MachineRoutes;
  readonly #machines = new Map<NodeId, LiveMachine>();
  readonly #keys = new Map<NodeId, Uint8Array>();

  constructor(way: 'local' | 'carried', count: number) {
    const idsOf = (role: string): NodeId[] => Array.from({ length: count }, (_, index) => makeNodeId(role, index));
    const [nodes, carriers] = [(this.#ids = idsOf('peer')), idsOf('carrier')];
    const machines = nodes.map((node, index) => [carriers[index]!, node]);
    this.#ways = new MachineRoutes(
      way === 'local' ? { machines: [nodes] } : { machines, carry: [{ nodes, over: 'q', carriers }] },
    );
    for (const id of nodes) this.#keys.set(id, ed25519Node.signerOf(secretOf(id)).publicKey);
    for (const id of carriers) this.waiting.set(id, []);
  }

  async start(index: number, changes: Partial<TransportOptions> = {}): Promise<LiveNode> {
    const id = this.#ids[index]!;
    const carrier = this.#ways.carrierBeside(id, 'q');
    if (carrier !== undefined && !this.carriers.has(carrier)) {
      this.carriers.set(carrier, await this.#start(carrier, {}));
    }
    return this.#start(id, changes);
  }

  startAll(): Promise<LiveNode[]> {
    return Promise.all(this.#ids.map((_, index) => this.start(index)));
  }

  async #start(id: NodeId, changes: Partial<TransportOptions>): Promise<LiveNode> {
    const node = new LiveNode(id);
    const [first] = this.#ways.machineOf(id);
    const carriers = new Map(this.waiting.has(first!) ? [[first!, figures]] : []);
    const machine = this.#machines.get(first!) ?? new LiveMachine(this.#ways, carriers);
    this.#machines.set(first!, machine);
    const { events } = node.options;
    const turnedAway: typeof events.turnedAway = (reason, peer) => {
      if (!reason.startsWith('piece')) return events.turnedAway(reason, peer);
      this.mishaps.push(`${id} ${reason}`);
      node.wake();
    };
    node.transport = await startMemberTransport({
      ...node.options,
      peers: [...this.#keys].map(([peer, publicKey]) => ({ id: peer, publicKey, addresses: [] })),
      events: { ...events, turnedAway },
      secret: secretOf(id),
      ways: this.#ways,
      machine,
      host: this.#hostOf(node),
      drainMsMax: 600_000,
      observesLinks: false,
      ...changes,
      limits: { closeTimeoutMs: 600_000, ...changes.limits },
    });
    node.transport.begin!();
    onTestFinished(() => node.transport.abort());
    return node;
  }

  #hostOf(node: LiveNode): TransportHost {
    return {
      specification,
      blobsOf: () => ({ blobsMax: 8, bytesMax: 10_000_000 }),
      observed: () => {},
      operate: async (name, { to, content }) => {
        await nextTurn();
        if (name === carrySend) {
          this.waiting.get(to as NodeId)!.push(...this.onTheWay(content as Uint8Array));
          this.carriers.get(to as NodeId)?.wake();
          return { result: null };
        }
        const waiting = this.waiting.get(node.id)!;
        await node.until(() => waiting.length > 0);
        return { result: { contents: waiting.splice(0) } };
      },
    };
  }
}
