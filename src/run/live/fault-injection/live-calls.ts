/**
 * Makes a scenario's calls of operations in a live run. It provides the `CallWorld` of faults/calls/driver.ts, as
 * simulator/faults/calls.ts does for a simulation.
 */
import { mkdirSync } from 'node:fs';
import { CallDriver, type CallWorld } from '../../../faults/calls/driver.ts';
import type { CallPlan } from '../../../faults/calls/plan.ts';
import { inVersion } from '../../../host/actor.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { seedKey } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { NodeReport, Standing } from '../../../live/node/host/orders.ts';
import { FileJournalWriter } from '../../../live/node/storage/journal-writer.ts';
import { WorkingTimeline } from '../../../live/node/working-time.ts';
import { castOf, type LiveNetwork } from '../../../live/service/network/live-network.ts';
import { listFinalReads } from '../../../scenario/properties/ready-properties.ts';
import { callJournalIn, type CallEntry } from '../call-journal.ts';

/** What the calls need of the fault injector. */
export interface CalledNodes extends Pick<CallWorld, 'nodesInState' | 'isUp' | 'isAbsent' | 'deliver'> {
  incarnationOf(node: NodeId): number;
  versionOf(node: NodeId): string | undefined;
  triggerFaults(kind: string, data: ValueMap, node: NodeId): void;
  /** Whether a fault or the start of a node is scheduled or under way. */
  isChanging(): boolean;
  /** Called now and then while no call is open or scheduled. `isOver` says that `limits.afterCalls` has passed. */
  idle(isOver: boolean): void;
  /** A user's generator has thrown, or the history cannot be written. */
  failed(error: unknown): void;
}

export interface LiveCallOptions {
  readonly network: LiveNetwork;
  /** The parent of the node folders. */
  readonly place: string;
  readonly observed?: (entry: CallEntry) => void;
}

/** How often the run asks whether it is over. */
const lookEveryUs = 20_000;

export class LiveCalls {
  /** Faults wait on it too, so that they keep their order among the calls. */
  readonly timeline: WorkingTimeline;
  readonly #plan: CallPlan;
  readonly #options: LiveCallOptions;
  readonly #nodes: CalledNodes;
  readonly #driver: CallDriver;
  /** Open from `begin` to `close`. */
  #journal: FileJournalWriter | undefined;
  #changeAt: Micros = 0;

  /** Throws `SectionRefused` for a workload that cannot make calls. */
  constructor(plan: CallPlan, options: LiveCallOptions, nodes: CalledNodes) {
    const { scenario, registry, now } = options.network;
    const cast = castOf(options.network);
    const timeline = new WorkingTimeline(now);
    this.timeline = timeline;
    this.#plan = plan;
    this.#options = options;
    this.#nodes = nodes;
    const world: CallWorld = {
      ...nodes,
      get now() {
        return timeline.now;
      },
      root: seedKey(scenario.seed, scenario.salt),
      schedule: (at, moment) => timeline.at(at, () => this.#drive((driver) => driver.due(moment))),
      roleOf: (id) => inVersion(present(cast.get(id), `the node ${id}`), nodes.versionOf(id)).role,
      isHonest: (id) => cast.get(id)?.wrapping === undefined,
      lastChangeAt: () => (nodes.isChanging() ? timeline.now : this.#changeAt),
      observe: (node, kind, data) => this.#observe(node, kind, data),
    };
    const finalReads = listFinalReads(scenario, registry);
    this.#driver = new CallDriver(world, { plan, finalReads, nodes: [...cast.keys()], modules: registry.modules });
  }

  get isBusy(): boolean {
    return this.#driver.isBusy;
  }

  /** Adds what a node must report for the calls. */
  addReportsForCalls(forFaults: Standing): Standing {
    const roleKinds = this.#driver.awaitedKinds.filter((kind) => !kind.startsWith('world-'));
    return { ...forFaults, awaited: [...forFaults.awaited, ...roleKinds], showsStates: true, showsAnswers: true };
  }

  begin(): void {
    const { place } = this.#options;
    mkdirSync(place, { recursive: true });
    this.#journal = new FileJournalWriter(callJournalIn(place), { fsync: false });
    this.#drive((driver) => driver.begin());
    this.timeline.at(0, () => this.#look());
    this.timeline.begin();
  }

  #drive(action: (driver: CallDriver) => void): void {
    if (this.#journal === undefined) return;
    try {
      action(this.#driver);
    } catch (error) {
      this.#nodes.failed(error);
    }
  }

  #observe(node: NodeId, kind: string, data: ValueMap): void {
    const entry = { entry: 'observed', at: this.#options.network.now(), kind, data } as const;
    const placed: CallEntry = { node, incarnation: node === '' ? 0 : this.#nodes.incarnationOf(node), entry };
    this.#journal?.append(placed);
    this.#journal?.flush();
    if (node !== '') this.#options.observed?.(placed);
    this.#nodes.triggerFaults(kind, data, node);
  }

  recorded(kind: string, data: ValueMap, node: NodeId): void {
    this.#drive((driver) => driver.recorded(kind, data, node));
  }

  /** An id may travel in messages, but only the called node has a client to answer. */
  answered(node: NodeId, { call, outcome, shown }: Extract<NodeReport, { kind: 'answered' }>): void {
    if (this.#driver.nodeOf(call) === node) this.#drive((driver) => driver.answered(call, outcome, shown));
  }

  nodeStopped(node: NodeId): void {
    this.#drive((driver) => driver.nodeStopped(node));
  }

  #look(): void {
    const { now } = this.timeline;
    const { isBusy, isWaiting, lastEndAt } = this.#driver;
    this.timeline.at(now + lookEveryUs, () => this.#look());
    if (this.#nodes.isChanging()) this.#changeAt = now;
    if (isBusy) return;
    const waitUs = isWaiting ? (this.#options.network.scenario.stalledAfterUs ?? Infinity) : 0;
    const calmUs = now - Math.max(this.#changeAt, lastEndAt);
    this.#nodes.idle(calmUs > Math.max(this.#plan.endsAfterUs ?? Infinity, waitUs));
  }

  /** Makes no more calls. Calls that are open stay open. */
  close(): void {
    const journal = this.#journal;
    this.#journal = undefined;
    this.timeline.close();
    try {
      journal?.close();
    } catch (error) {
      this.#nodes.failed(error); // The nodes must be stopped all the same.
    }
  }
}
