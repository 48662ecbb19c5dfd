/**
 * Nodes of the world `tcp` as processes of this machine. With one node per process, a kill is SIGKILL and a pause is
 * SIGSTOP; a process with several nodes emulates these for one node. Only a power failure cannot be emulated, so a node
 * that may lose its power has a process of its own. The nodes of a machine share one process with no other node.
 */
import { selectionsOf } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { isObserver } from '../../faults/selector-words.ts';
import { present } from '../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes, type MachineNodes } from '../../kernel/network/machines.ts';
import { findAbort } from '../../kernel/verdicts/aborts.ts';
import type { NodeOrder, Standing } from '../../live/node/host/orders.ts';
import type { HearReport, Launcher } from './fault-injection/launcher.ts';
import { NodeChild } from './node-child.ts';
import type { FromNodeProcess } from './process-messages.ts';

export interface ProcessLauncherOptions {
  readonly networkFile: string;
  /** Is called when all processes have left. */
  readonly closed?: () => void;
  /** The parent of the node folders. */
  readonly folder: string;
  /** Secret seeds of the nodes' keys, in id order. */
  readonly secrets: ReadonlyMap<NodeId, Uint8Array>;
  /** Nodes in one process, at most. */
  readonly pack: number;
  readonly faults: readonly Fault[];
  readonly machines?: readonly MachineNodes[] | undefined;
  readonly hear: HearReport;
  /** In a soak, where each machine has its own process: receives the answers to `measure`. */
  readonly measured?: (node: NodeId, answer: Extract<FromNodeProcess, { kind: 'measured' }>) => void;
}

export class ProcessLauncher implements Launcher {
  readonly #options: ProcessLauncherOptions;
  /** The number of the process that hosts each node. */
  readonly #places: ReadonlyMap<NodeId, number>;
  readonly #children = new Map<number, NodeChild>();
  readonly #ways: MachineRoutes;
  /** For each process of one machine: the nodes that run or start in it, and its fork. */
  readonly #lives = new Map<number, { readonly nodes: Set<NodeId>; readonly forked: Promise<void> }>();
  #isOver = false;

  constructor(options: ProcessLauncherOptions) {
    this.#options = options;
    this.#ways = new MachineRoutes(options);
    this.#places = placesOf([...options.secrets.keys()], options);
  }

  #place(node: NodeId): number {
    return present(this.#places.get(node), `the process of ${node}`);
  }

  #childOf(node: NodeId): NodeChild | undefined {
    return this.#children.get(this.#place(node));
  }

  #hosted(place: number): NodeId[] {
    return [...this.#places].filter(([, other]) => other === place).map(([node]) => node);
  }

  /** Whether the machine of a node has its process to itself. */
  #isAlone(node: NodeId): boolean {
    return this.#hosted(this.#place(node)).length === this.#ways.machineOf(node).length;
  }

  async start(node: NodeId, standing: Standing): Promise<void> {
    const place = this.#place(node);
    if (this.#isAlone(node)) {
      const life = this.#lives.get(place) ?? { nodes: new Set<NodeId>(), forked: this.#forkAgain(place) };
      this.#lives.set(place, life);
      life.nodes.add(node);
      await life.forked;
    }
    if (this.#isOver) throw new Error(`${node} was to start when its run was over`);
    if (!this.#children.has(place)) this.#children.set(place, this.#fork(place));
    const secret = present(this.#options.secrets.get(node), `the key of ${node}`);
    await this.#children.get(place)!.ask({ kind: 'start', node, secret, standing });
  }

  async #forkAgain(place: number): Promise<void> {
    // After a power failure the process still exists, stopped.
    await this.#children.get(place)?.kill();
    if (!this.#isOver) this.#children.set(place, this.#fork(place));
  }

  /** The process of a machine is no longer needed once its last node has ended. */
  #ended(node: NodeId, place: number): void {
    const life = this.#lives.get(place);
    if (life?.nodes.delete(node) !== true || life.nodes.size > 0) return;
    this.#lives.delete(place);
    void this.#children.get(place)?.leave();
  }

  #fork(place: number): NodeChild {
    const { networkFile, folder, hear, measured } = this.#options;
    const hosted = this.#hosted(place);
    return new NodeChild(
      { networkFile, folder, pack: hosted.length, isSoaked: measured !== undefined },
      {
        measured: (answer) => measured?.(hosted[0]!, answer),
        said: ({ node, report }) => {
          if (report.kind === 'ended') this.#ended(node, place);
          hear(node, report);
        },
        died: (error) => {
          const abort = findAbort(error);
          for (const node of hosted) {
            hear(node, { kind: 'ended', how: 'crashed', words: error.message, ...(abort && { abort }) });
          }
        },
      },
    );
  }

  order(node: NodeId, order: NodeOrder): void {
    this.#childOf(node)?.tell({ kind: 'order', node, order });
  }

  /** Asks the process of a node for its vitals. A paused one answers late, and a dead one never. */
  measure(node: NodeId, collects: boolean): void {
    this.#childOf(node)?.tell({ kind: 'measure', collects });
  }

  async kill(node: NodeId, how: 'kill' | 'powerOff'): Promise<void> {
    const child = this.#childOf(node);
    if (!this.#isAlone(node)) return child?.ask({ kind: 'kill', node });
    this.#lives.delete(this.#place(node));
    // A power failure closes no connections: the process stays silent until its node starts again.
    if (how === 'powerOff') child?.darken();
    else await child?.kill();
  }

  async stop(node: NodeId): Promise<void> {
    await this.#childOf(node)?.ask({ kind: 'stop', node });
  }

  pause(node: NodeId): void {
    if (this.#isAlone(node)) this.#childOf(node)?.signal('SIGSTOP');
    else this.order(node, { kind: 'pause' });
  }

  resume(node: NodeId): void {
    if (this.#isAlone(node)) this.#childOf(node)?.signal('SIGCONT');
    else this.order(node, { kind: 'resume' });
  }

  async close(): Promise<void> {
    this.#isOver = true;
    await Promise.all([...this.#children.values()].map((child) => child.leave()));
    this.#options.closed?.();
  }
}

/**
 * The number of the process that hosts each node: in order, `pack` nodes per process, except machines and the
 * nodes that a fault requires to run alone.
 */
export function placesOf(
  nodes: readonly NodeId[],
  { pack, faults, machines = [] }: Pick<ProcessLauncherOptions, 'pack' | 'faults' | 'machines'>,
): Map<NodeId, number> {
  const needsOwn = (node: NodeId): boolean =>
    faults.some(({ effect }) => {
      if (faultKindOf(effect).needsOwnProcess !== true) return false;
      return selectionsOf(effect).some((who) =>
        who.kind === 'nodes' ? who.nodes.includes(node) : isObserver(who) || who.role === parseNodeId(node)?.role,
      );
    });
  const members = new Set(machines.flat());
  const alone = [...nodes.filter((node) => !members.has(node) && needsOwn(node)).map((node) => [node]), ...machines];
  const shared = nodes.filter((node) => !members.has(node) && !needsOwn(node));
  const sharedPlaces = Math.ceil(shared.length / pack);
  return new Map([
    ...shared.map((node, index): [NodeId, number] => [node, Math.floor(index / pack)]),
    ...alone.flatMap((together, index) => together.map((node): [NodeId, number] => [node, sharedPlaces + index])),
  ]);
}
