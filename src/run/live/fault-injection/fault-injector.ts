/**
 * Runs live nodes: starts them, injects the scenario's faults, has its calls made, and detects when the run is over.
 *
 * Triggers, selections and rules are those of the simulator's fault engine. A fault that waits for an observation
 * strikes while the node that made it is blocked, before any of its later commands take effect.
 */
import type { RestoreReport } from '../../../faults/backups.ts';
import { FaultEngine, type FaultMoment, type FaultWorld } from '../../../faults/fault-engine.ts';
import type { Fault, RestoreFault } from '../../../faults/faults.ts';
import { Members } from '../../../faults/members.ts';
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { DrawKey } from '../../../kernel/draws.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { MachineRoutes, type MachineNodes } from '../../../kernel/network/machines.ts';
import type { Micros } from '../../../kernel/time.ts';
import { findAbort, type Abort } from '../../../kernel/verdicts/aborts.ts';
import type { NodeReport, Standing } from '../../../live/node/host/orders.ts';
import { afterWorkingTime } from '../../../live/node/working-time.ts';
import { FaultsInForce } from './faults-in-force.ts';
import type { Launcher } from './launcher.ts';
import { LiveCalls, type CalledNodes, type LiveCallOptions } from './live-calls.ts';
import type { NodeBackups } from './node-backups.ts';

export interface InjectorOptions {
  /** All nodes in id order. */
  readonly nodes: readonly NodeId[];
  /** Nodes whose completion ends the run. */
  readonly concluding: readonly NodeId[];
  readonly faults: readonly Fault[];
  readonly machines?: readonly MachineNodes[] | undefined;
  /** The root key for the random draws of faults. */
  readonly root: DrawKey;
  readonly now: () => Micros;
  readonly launcher: Launcher;
  /** Without it the fault `restore` hits nothing. */
  readonly backups?: NodeBackups;
  /** Without it the scenario's calls are not made. */
  readonly calling?: LiveCallOptions;
  /** Called for everything that the injector does to nodes, for the judge. */
  readonly note: (event: InjectorEvent) => void;
}

/** What was done to a node, when. */
export type InjectorEvent = { readonly at: Micros; readonly node: NodeId } & (
  | { readonly kind: 'hit'; readonly fault: string; readonly what: string }
  | { readonly kind: 'left'; readonly incarnation: number }
  /** The node died between `sentAt` and `at`. */
  | { readonly kind: 'killed'; readonly incarnation: number; readonly how: 'kill' | 'powerOff'; sentAt?: Micros }
);

/** How a run of live nodes ended. */
export type InjectedEnd =
  | { readonly kind: 'concluded' }
  | { readonly kind: 'called' }
  | { readonly kind: 'crashed'; readonly node: NodeId; readonly words: string; readonly abort?: Abort | undefined };

/**
 * Where a node is in its life.
 * - `notStarted` becomes `starting` at `start`, or when the node joins later.
 * - `starting` becomes `up` when the node reports that it has started.
 * - `up` becomes `down` when a fault kills the node. A kill of a node that is `starting` waits until it is `up`.
 * - Any status becomes `left` when the node reports that it has finished, stopped or crashed.
 * - `down` and `left` become `starting` again at a restart.
 */
type Status = 'notStarted' | 'starting' | 'up' | 'down' | 'left';

/** What the injector knows of one node. */
interface NodeRecord {
  status: Status;
  incarnation: number;
  /** The states in which its chart is, by which faults and calls select nodes. */
  states: readonly string[];
  /** For whom the node says that it is waiting. A run that ends unfinished reports this. */
  waiting?: string | undefined;
  /** Whether a start is scheduled, or will be once the node is dead. */
  restarting: boolean;
  /** Faults that pause its current incarnation. */
  readonly pausedBy: Set<string>;
  /** Settles when the previous incarnation has ended and released its resources. */
  death: Promise<void>;
  /**
   * Faults that hit the node while it was starting, deferred until it is up. Processes take time to start; simulated
   * nodes do not.
   */
  readonly onceUp: (() => void)[];
  /** Set from a restore until the next start. */
  fromBackup?: RestoreReport;
}

const createNodeRecord = (): NodeRecord => ({
  status: 'notStarted',
  incarnation: -1,
  states: [],
  restarting: false,
  pausedBy: new Set(),
  death: Promise.resolve(),
  onceUp: [],
});

/** The delay of a restart that names none. It is the shortest that the simulator allows, so both worlds agree. */
const soonestRestartUs: Micros = 1;

const isStarting = ({ status, restarting }: NodeRecord): boolean => restarting || status === 'starting';

export class FaultInjector {
  readonly #options: InjectorOptions;
  readonly #nodes: ReadonlyMap<NodeId, NodeRecord>;
  readonly #routes: MachineRoutes;
  readonly #members: Members;
  readonly #engine: FaultEngine;
  readonly #faultsInForce: FaultsInForce;
  readonly #calls: LiveCalls | undefined;
  /** Cancel functions of the scheduled actions. */
  readonly #scheduled = new Set<() => void>();
  readonly #ended = Promise.withResolvers<InjectedEnd>();
  /** The zero point of scenario time: the moment when all nodes were up. */
  #origin: Micros = 0;
  #hasBegun = false;
  /** The nodes that have finished their work before `close`. A node that was told to leave is not among them. */
  readonly #finished = new Set<NodeId>();
  #unfinishedAtClose: NodeId[] | undefined;
  #isOver = false;

  constructor(options: InjectorOptions) {
    const { nodes, faults, root, launcher, calling } = options;
    this.#options = options;
    this.#routes = new MachineRoutes(options);
    this.#nodes = new Map(nodes.map((id) => [id, createNodeRecord()]));
    this.#members = new Members(faults, {
      conditionOf: (id) => {
        const { status, restarting } = this.#node(id);
        if (status === 'up' || status === 'starting') return 'up';
        return status === 'left' && !restarting ? 'over' : 'down';
      },
      startAfter: (id, delayUs) => void this.#restartAfter(id, delayUs),
      kill: (id, restartAfterUs) => this.#killMachine(id, 'kill', restartAfterUs),
      stop: (id) => this.#beginLeaving(id),
      dismiss: (id) => this.#dismiss(id),
      rosterChanged: () => nodes.forEach((id) => this.#tellRoster(id)),
    });
    const plan = calling?.network.scenario.calls;
    const routes = options.machines && this.#routes;
    this.#engine = new FaultEngine(this.#faultWorld(), faults, root, routes, plan?.ending?.healAtUs);
    this.#faultsInForce = new FaultsInForce(this.#engine, faults, nodes, (node, order) => {
      if (this.#isUp(node)) launcher.order(node, order);
    });
    this.#calls = calling && plan && new LiveCalls(plan, calling, this.#calledNodes());
  }

  #calledNodes(): CalledNodes {
    const { launcher, concluding } = this.#options;
    return {
      nodesInState: (role, state) => this.#nodesInState(role, state),
      isUp: (id) => this.#isUp(id),
      isAbsent: (id) => this.isAbsent(id),
      incarnationOf: (id) => this.#node(id).incarnation,
      versionOf: (id) => this.#members.versionOf(id),
      deliver: (id, operation) => launcher.order(id, { kind: 'operate', operation }),
      triggerFaults: (kind, data, node) => {
        if (this.#faultsInForce.awaits(kind)) this.#triggerFaults(kind, data, node);
      },
      isChanging: () => this.#scheduled.size > 0 || [...this.#nodes.values()].some(isStarting),
      idle: (isOver) => {
        if (isOver && concluding.length === 0) this.#ended.resolve({ kind: 'called' });
        else this.#lookForEnd();
      },
      failed: (error) => this.#endWithCrash('', error),
    };
  }

  /** Settles when the nodes in `concluding` have ended, or when one has crashed. */
  get ended(): Promise<InjectedEnd> {
    return this.#ended.promise;
  }

  /** Nodes whose end is still awaited, or was at `close`: the shutdown after that finishes no node's work. */
  unfinished(): NodeId[] {
    return this.#unfinishedAtClose ?? this.#options.concluding.filter((id) => this.#isExpected(id));
  }

  /** The awaited nodes if all of them are gone for good and none has finished; otherwise an empty list. */
  listAbandoned(): NodeId[] {
    const { concluding } = this.#options;
    const mayComplete = this.unfinished().length > 0 || concluding.some((id) => this.#finished.has(id));
    return mayComplete ? [] : [...concluding];
  }

  /** For whom the nodes had been waiting when the run ended. */
  waits(): readonly Pick<NodeRecord, 'waiting'>[] {
    return [...this.#nodes.values()];
  }

  /** Whether a node has yet to join, is leaving, or has left. */
  isAbsent(id: NodeId): boolean {
    return this.#members.isAbsent(id);
  }

  nodesUp(): number {
    return [...this.#nodes.keys()].filter((id) => this.#isUp(id)).length;
  }

  activeFaults(): string[] {
    return this.#engine.activeFaults();
  }

  /**
   * Called once all nodes are listening: the actors take their first steps and scenario time starts, as it does in the
   * simulator when the nodes start.
   */
  begin(): void {
    if (this.#isOver) return;
    const { now, launcher } = this.#options;
    this.#calls?.begin();
    this.#origin = now();
    this.#hasBegun = true;
    for (const id of this.#nodes.keys()) if (this.#isUp(id)) launcher.order(id, { kind: 'resume' });
    this.#engine.schedule();
    this.#faultsInForce.sendFrameFaults();
  }

  /** Starts a node that does not join later. Its actor waits for `begin`. A node that cannot start ends the run. */
  async start(id: NodeId): Promise<void> {
    const node = this.#node(id);
    assert(node.status === 'notStarted', () => `${id} has been started`);
    if (!this.isAbsent(id)) await this.#launch(id, node);
  }

  async #launch(id: NodeId, node: NodeRecord): Promise<void> {
    node.status = 'starting';
    node.restarting = false;
    node.pausedBy.clear();
    const version = this.#members.versionOf(id);
    const forFaults = this.#faultsInForce.beginStart(id);
    const standing: Standing = {
      ...(this.#calls?.addReportsForCalls(forFaults) ?? forFaults),
      ...(version !== undefined && { version }),
      ...(node.fromBackup && { fromBackup: node.fromBackup }),
    };
    delete node.fromBackup;
    const paused: Standing = { ...standing, orders: [...standing.orders, { kind: 'pause' }] };
    try {
      await this.#options.launcher.start(id, this.#hasBegun ? standing : paused);
      for (const strike of node.onceUp.splice(0)) strike();
    } catch (error) {
      // A node that is down was killed just as it started, which is no crash.
      if (this.#node(id).status !== 'down') this.#endWithCrash(id, error);
    }
  }

  #tellRoster(id: NodeId): void {
    const roster = this.#members.rosterOf(this.#nodes.keys());
    if (roster !== undefined && this.#isUp(id)) this.#options.launcher.order(id, { kind: 'roster', roster });
  }

  /** Handles a report from a node. */
  readonly hear = (id: NodeId, report: NodeReport): void => {
    const node = this.#node(id);
    switch (report.kind) {
      case 'started':
        node.status = 'up';
        node.incarnation = report.incarnation;
        this.#tellRoster(id);
        return this.#faultsInForce.endStart(id);
      case 'states':
        node.states = report.states;
        return;
      case 'waiting':
        if (!this.#isOver) node.waiting = report.waiting ?? undefined;
        return;
      case 'observed':
        if (report.awaits === null) return; // No fault or call waits for it.
        this.#calls?.recorded(report.record, report.data, id);
        this.#triggerFaults(report.record, report.data, id);
        return this.#letContinue(id, report.awaits);
      case 'answered':
        this.#calls?.answered(id, report);
        return this.#letContinue(id, report.awaits);
      case 'ended':
        // A node that had finished before it could be killed is not restarted.
        if (!this.#isOver) node.waiting = undefined;
        if (!this.#isOver && report.how === 'finished' && !this.isAbsent(id)) this.#finished.add(id);
        node.status = 'left';
        node.restarting = false;
        this.#calls?.nodeStopped(id);
        if (report.how === 'stopped' && this.isAbsent(id)) this.#noteLeft(id);
        this.#members.stopped(id);
        if (report.how === 'crashed') {
          this.#ended.resolve({ kind: 'crashed', node: id, words: report.words, abort: report.abort });
        } else this.#lookForEnd();
    }
  };

  #triggerFaults(kind: string, data: ValueMap, node: NodeId): void {
    if (this.#isOver) return;
    this.#engine.recorded(kind, data, node);
    this.#faultsInForce.sendFrameFaults();
  }

  /**
   * Unblocks a node that waits at its report `number` for the faults that the report triggers, unless one killed it.
   */
  #letContinue(id: NodeId, number: number | null): void {
    if (number !== null && this.#isUp(id)) this.#options.launcher.order(id, { kind: 'carryOn', number });
  }

  #node(id: NodeId): NodeRecord {
    const node = this.#nodes.get(id);
    assert(node !== undefined, () => `there is no node ${id}`);
    return node;
  }

  #isUp(id: NodeId): boolean {
    return this.#node(id).status === 'up';
  }

  #isExpected(id: NodeId): boolean {
    const { status, restarting } = this.#node(id);
    if (status === 'starting' || status === 'up') return true;
    return this.isAbsent(id) ? this.#members.willJoin(id) : restarting || status === 'notStarted';
  }

  #lookForEnd(): void {
    const { concluding } = this.#options;
    if (this.#calls?.isBusy === true) return;
    if (concluding.length > 0 && this.unfinished().length === 0) this.#ended.resolve({ kind: 'concluded' });
  }

  #later(delayUs: Micros, action: () => void): void {
    if (this.#isOver) return;
    const act = (): void => {
      this.#scheduled.delete(cancel);
      action();
    };
    const cancel = this.#calls?.timeline.after(delayUs, act) ?? afterWorkingTime(delayUs, this.#options.now, act);
    this.#scheduled.add(cancel);
  }

  #beginOrEndFault(fault: string, what: FaultMoment): void {
    if (what === 'faultBegin') this.#engine.begin(fault);
    else this.#engine.end(fault);
    this.#faultsInForce.sendFrameFaults();
  }

  #faultWorld(): FaultWorld {
    const { now, launcher, note } = this.#options;
    // This is a function because the constructor makes the engine, and so this world, before `#faultsInForce`.
    const inForce = (): FaultsInForce => this.#faultsInForce;
    const elapsed = (): Micros => this.#calls?.timeline.now ?? now() - this.#origin;
    return {
      get now() {
        return elapsed();
      },
      schedule: (at, fault, what) => this.#later(at - elapsed(), () => this.#beginOrEndFault(fault, what)),
      nodesInState: (role, state) => this.#nodesInState(role, state),
      members: this.#members,
      killNode: (id, how, restartAfterUs) => this.#kill(id, how, restartAfterUs),
      restartNode: (id) => {
        const { status } = this.#node(id);
        if (status === 'left' || status === 'notStarted' || this.isAbsent(id)) return false;
        return this.#kill(id, 'kill', soonestRestartUs) || this.#restartAfter(id, soonestRestartUs);
      },
      pauseNode: (id, fault) => {
        const { status, pausedBy, onceUp } = this.#node(id);
        if (status !== 'up' && status !== 'starting') return false;
        pausedBy.add(fault);
        if (status === 'up') launcher.pause(id);
        else onceUp.push(() => pausedBy.has(fault) && launcher.pause(id));
        return true;
      },
      resumeNode: (id, fault) => {
        const { pausedBy } = this.#node(id);
        if (pausedBy.delete(fault) && pausedBy.size === 0 && this.#isUp(id)) launcher.resume(id);
      },
      slowNode: () => {
        assert(false, 'a scenario with slow processors is refused before it is run live');
      },
      faultCompute: (id, fault, compute) => inForce().put(id, { kind: 'compute', fault, compute }),
      turnClock: (id, jumpUs, driftPpm) => {
        inForce().put(id, { kind: 'clock', jumpUs, driftPpm });
        return this.#isExpected(id);
      },
      faultDisk: (id, fault, disk) => inForce().put(id, { kind: 'disk', fault, disk }),
      backUpNode: (id, fault, restore) => this.#backUp(id, fault, restore),
      restoreNode: (id, fault, restore) => this.#restore(id, fault, restore),
      cutsChanged: () => {},
      release: (fault) => inForce().release(fault),
      hit: (fault, what, node) => note({ kind: 'hit', at: now(), node, fault, what }),
    };
  }

  #nodesInState(role: string, state: string): NodeId[] {
    return inIdOrder([...this.#nodes.keys()].filter((id) => this.#isIn(id, role, state)));
  }

  #isIn(id: NodeId, role: string, state: string): boolean {
    return this.#isUp(id) && parseNodeId(id)!.role === role && this.#node(id).states.includes(state);
  }

  /** Puts a strike off while a node of the machine is starting. Returns whether it did. */
  #deferWhileStarting(id: NodeId, strike: () => void): boolean {
    const members = this.#routes.machineOf(id).map((member) => this.#node(member));
    const starting = members.find(({ status }) => status === 'starting');
    if (starting === undefined) return false;
    starting.onceUp.push(strike);
    return true;
  }

  #killMachine(id: NodeId, how: 'kill' | 'powerOff', restartAfterUs: Micros | undefined): void {
    for (const member of this.#routes.machineOf(id)) this.#kill(member, how, restartAfterUs);
  }

  #kill(id: NodeId, how: 'kill' | 'powerOff', restartAfterUs: Micros | undefined): boolean {
    const { launcher, note, now } = this.#options;
    const node = this.#node(id);
    if (node.status !== 'up' && node.status !== 'starting') return false;
    if (this.#deferWhileStarting(id, () => this.#killMachine(id, how, restartAfterUs))) return true;
    node.status = 'down';
    node.states = [];
    node.waiting = undefined;
    const { incarnation } = node;
    node.restarting = restartAfterUs !== undefined;
    const sentAt = now();
    node.death = launcher
      .kill(id, how)
      .then(() => {
        if (node.status !== 'down') return;
        // Note the kill only now: until it was dead, the node could still write to its journal.
        note({ kind: 'killed', at: now(), node: id, incarnation, how, sentAt });
        this.#members.stopped(id);
        if (restartAfterUs !== undefined) this.#restartAfter(id, restartAfterUs);
      })
      .catch((error: unknown) => this.#endWithCrash(id, error));
    this.#calls?.nodeStopped(id);
    this.#lookForEnd();
    return true;
  }

  #beginLeaving(id: NodeId): void {
    const node = this.#node(id);
    if (node.status === 'starting') return void node.onceUp.push(() => this.#beginLeaving(id));
    const { incarnation } = node;
    this.#options.launcher.order(id, { kind: 'leave' });
    this.#later(limits.leavingUsMax, () => {
      if (this.#isUp(id) && node.incarnation === incarnation) this.#kill(id, 'kill', undefined);
    });
  }

  #dismiss(id: NodeId): void {
    const node = this.#node(id);
    node.restarting = false;
    if (node.status === 'down') node.death = node.death.then(() => this.#noteLeft(id));
    this.#lookForEnd();
  }

  #noteLeft(id: NodeId): void {
    this.#options.note({ kind: 'left', at: this.#options.now(), node: id, incarnation: this.#node(id).incarnation });
  }

  #backUp(id: NodeId, fault: string, restore: RestoreFault): void {
    try {
      if (!this.isAbsent(id)) this.#options.backups?.take(id, fault, restore, this.#members.versionOf(id));
    } catch (error) {
      this.#endWithCrash(id, error);
    }
  }

  #restore(id: NodeId, fault: string, restore: RestoreFault): void {
    const { backups, note, now } = this.#options;
    const node = this.#node(id);
    if (backups?.has(id, fault) !== true || node.status === 'left' || this.isAbsent(id)) return;
    if (this.#deferWhileStarting(id, () => this.#restore(id, fault, restore))) return;
    note({ kind: 'hit', at: now(), node: id, fault, what: 'restore' });
    this.#killMachine(id, 'kill', restore.down ?? soonestRestartUs);
    node.death = node.death
      .then(async () => {
        if (node.status === 'down') node.fromBackup = await backups.restore(id, fault, restore, now());
      })
      .catch((error: unknown) => this.#endWithCrash(id, error));
    if (!node.restarting) this.#restartAfter(id, restore.down ?? soonestRestartUs);
  }

  /** Ends the run, because a node could not be started or ended as the scenario wants it. */
  #endWithCrash(node: NodeId, error: unknown): void {
    const words = error instanceof Error ? error.message : String(error);
    this.#ended.resolve({ kind: 'crashed', node, words, abort: findAbort(error) });
  }

  #restartAfter(id: NodeId, delayUs: Micros): boolean {
    if (this.isAbsent(id)) return false;
    const node = this.#node(id);
    const { incarnation } = node;
    node.restarting = true;
    this.#later(delayUs, () => void this.#restart(id, incarnation));
    return true;
  }

  /** Nodes of a machine that died together start together, or the next strike could meet only some of them. */
  async #restart(id: NodeId, incarnation: number): Promise<void> {
    const node = this.#node(id);
    const members = this.#routes.machineOf(id);
    await Promise.all(members.map((member) => this.#node(member).death));
    if (node.incarnation !== incarnation || !this.#awaitsStart(id)) return; // Another restart came first.
    const together = node.status === 'down' ? members.filter((member) => this.#node(member).status === 'down') : [id];
    for (const member of together) if (this.#awaitsStart(member)) void this.#launch(member, this.#node(member));
  }

  #awaitsStart(id: NodeId): boolean {
    const { status, restarting } = this.#node(id);
    return !this.#isOver && status !== 'up' && status !== 'starting' && restarting && !this.isAbsent(id);
  }

  /** Stops injecting faults and starting nodes. */
  close(): void {
    this.#unfinishedAtClose = this.unfinished();
    this.#isOver = true;
    for (const cancel of this.#scheduled) cancel();
    this.#scheduled.clear();
    this.#calls?.close();
  }
}
