/**
 * Which nodes belong to the network, and which version of its role each one starts next.
 *
 * The simulator and the fault injector of live runs share these rules, and differ only in how they start and stop a
 * node. An absent node has yet to join, is leaving, or has left. No restart starts it.
 */
import type { RosterState } from '../kernel/contract.ts';
import { inIdOrder, makeNodeId, type NodeId } from '../kernel/ids.ts';
import { MachineRoutes, type Placing } from '../kernel/network/machines.ts';
import type { Micros } from '../kernel/time.ts';
import { expectsAnswer, type CallPlan } from './calls/plan.ts';
import type { MemberFaults } from './define.ts';
import { selectionsOf } from './effects.ts';
import type { Fault } from './faults.ts';
import { isMemberKind } from './registry.ts';

/** What membership asks of a world. */
export interface MemberWorld {
  /** A node is `over` once it has stopped gracefully, and no start is pending. */
  conditionOf(node: NodeId): 'up' | 'down' | 'over';
  startAfter(node: NodeId, delayUs: Micros): void;
  kill(node: NodeId, restartAfterUs: Micros): void;
  /** Begins a graceful stop. The world calls `Members.stopped` when the incarnation ends, in any way. */
  stop(node: NodeId): void;
  /** A node that is down has left: its pending start is void. */
  dismiss(node: NodeId): void;
  /** The running nodes are to hear of `Members.rosterOf`. */
  rosterChanged?(): void;
}

export type SavedMembers = {
  readonly absent: readonly NodeId[];
  readonly leaving: readonly (readonly [NodeId, Micros | null])[];
  readonly joined: readonly string[];
  readonly versions: readonly (readonly [NodeId, string])[];
  readonly enrolled?: readonly NodeId[];
  readonly removed?: readonly NodeId[];
};

const isJoin = ({ effect }: Fault): boolean => effect.kind === 'join' && isMemberKind('join');

const isLeaveForGood = ({ effect, drawn }: Fault): boolean =>
  effect.kind === 'leave' && isMemberKind('leave') && effect.restartAfterUs === undefined && !drawn;

const namedBy = ({ effect }: Fault): NodeId[] =>
  selectionsOf(effect).flatMap((who) => (who.kind === 'nodes' ? who.nodes : []));

/** Two faults with times are ordered by them. Where one awaits an observation, the order of the list decides. */
function isEarlier({ trigger: one }: Fault, { trigger: other }: Fault): boolean {
  return one.kind === 'time' && other.kind === 'time' && one.atUs < other.atUs;
}

/** The nodes that do not run at the start: a `join` names them before any `leave` does. */
export function lateNodes(faults: readonly Fault[]): NodeId[] {
  const first = new Map<NodeId, Fault>();
  for (const fault of faults.filter((one) => isJoin(one) || isLeaveForGood(one))) {
    for (const node of namedBy(fault)) {
      const listedBefore = first.get(node);
      if (listedBefore === undefined || isEarlier(fault, listedBefore)) first.set(node, fault);
    }
  }
  return [...first].filter(([, fault]) => isJoin(fault)).map(([node]) => node);
}

export const changesRoster = ({ effect }: Pick<Fault, 'effect'>): boolean => 'changesRoster' in effect;

/** The nodes that the first roster lacks. No configuration names or counts them. */
export const newcomersOf = (faults: readonly Fault[]): Set<NodeId> =>
  new Set(faults.filter(isJoin).filter(changesRoster).flatMap(namedBy));

/** What decides who joins a scenario's network later. */
interface Joiners extends Placing {
  readonly nodes: Readonly<Record<string, readonly number[]>>;
  readonly faults: readonly Fault[];
  readonly invite?: readonly string[];
  readonly calls?: CallPlan;
}

/** The nodes that a `roster.join` has try the invitation of another. They get none of their own. */
export function rivalsOf({ calls }: Pick<Joiners, 'calls'>): NodeId[] {
  const joins = calls?.written.filter(({ name, input }) => name === 'roster.join' && 'invitation' in input) ?? [];
  return joins.flatMap(({ who, input }) =>
    who.kind === 'nodes' ? who.nodes.filter((node) => node !== input['invitation']) : [],
  );
}

/**
 * The nodes of a scenario with `invite` that its first roster lacks: rivals, one of the last nodes of a role for each
 * `roster.invite`, and then the mates of all these.
 */
export function lateInviteesOf(scenario: Joiners): NodeId[] {
  const { nodes, invite, calls } = scenario;
  if (invite === undefined || calls === undefined) return [];

  const rivals = rivalsOf(scenario);
  const invitations = calls.written.filter((call) => call.name === 'roster.invite' && expectsAnswer(call));
  const invited = Object.entries(nodes).flatMap(([role, indices]) => {
    const count = invitations.filter(({ input }) => input['role'] === role).length;
    const ids = indices.map((index) => makeNodeId(role, index)).filter((id) => !rivals.includes(id));
    return count === 0 ? [] : ids.slice(-count);
  });
  const sites = [...rivals, ...invited];
  return [...new Set([...sites, ...new MachineRoutes(scenario).withMates(sites)])];
}

/** The nodes that a fault or a call adds to the first roster. */
export const allNewcomersOf = (scenario: Joiners): Set<NodeId> =>
  new Set([...newcomersOf(scenario.faults), ...lateInviteesOf(scenario)]);

/** The nodes that these joins and leaves may have made absent when another fault begins. */
export function mayBeAbsentAt(fault: Fault, changes: readonly Fault[]): Set<NodeId> {
  const mayBeAway = (change: Fault): boolean =>
    isJoin(change) ? !isEarlier(change, fault) : isLeaveForGood(change) && !isEarlier(fault, change);
  return new Set(changes.filter(mayBeAway).flatMap(namedBy));
}

export class Members implements MemberFaults {
  readonly #world: MemberWorld;
  /** The ids of the joins that name each node. */
  readonly #joins = new Map<NodeId, string[]>();
  #absent: Set<NodeId>;
  /** The nodes that are stopping, each with the time after which it comes back, or null. */
  #leaving = new Map<NodeId, Micros | null>();
  /** The joins that have happened, as `FAULT NODE`. */
  #joined = new Set<string>();
  #versions = new Map<NodeId, string>();
  /** Undefined if no fault changes the roster. */
  readonly #newcomers: ReadonlySet<NodeId> | undefined;
  #enrolled = new Set<NodeId>();
  #removed = new Set<NodeId>();

  constructor(faults: readonly Fault[], world: MemberWorld) {
    this.#world = world;
    this.#newcomers = faults.some(changesRoster) ? newcomersOf(faults) : undefined;
    this.#absent = new Set([...lateNodes(faults), ...(this.#newcomers ?? [])]);
    for (const fault of faults.filter(isJoin)) {
      for (const node of namedBy(fault)) this.#joins.set(node, [...(this.#joins.get(node) ?? []), fault.id]);
    }
  }

  isAbsent(node: NodeId): boolean {
    return this.#absent.has(node);
  }

  /** Whether an absent node has a join ahead of it. */
  willJoin(node: NodeId): boolean {
    if (!this.#absent.has(node) || this.#removed.has(node)) return false;
    if (typeof this.#leaving.get(node) === 'number') return true;
    return this.#joins.get(node)?.some((fault) => !this.#joined.has(`${fault} ${node}`)) === true;
  }

  /** The version that a node starts next; undefined for the role that the scenario begins with. */
  versionOf(node: NodeId): string | undefined {
    return this.#versions.get(node);
  }

  join(node: NodeId, fault: string): boolean {
    this.#joined.add(`${fault} ${node}`);
    if (!this.#absent.has(node) || !this.#isInRoster(node)) return false;
    if (this.#leaving.has(node)) this.#leaving.set(node, 1);
    else this.#admit(node, 1);
    return true;
  }

  enrol(node: NodeId, fault: string): boolean {
    if (!this.#removed.has(node) && !this.#enrolled.has(node)) {
      this.#enrolled.add(node);
      this.#world.rosterChanged?.();
    }
    return this.join(node, fault);
  }

  remove(node: NodeId): boolean {
    if (this.#removed.has(node)) return false;
    this.#removed.add(node);
    this.leave(node, undefined);
    this.#world.rosterChanged?.();
    return true;
  }

  #isInRoster(node: NodeId): boolean {
    if (this.#removed.has(node)) return false;
    return this.#newcomers?.has(node) !== true || this.#enrolled.has(node);
  }

  /** The roster of a world with these nodes; undefined if no fault changes it. */
  rosterOf(all: Iterable<NodeId>): RosterState | undefined {
    if (this.#newcomers === undefined) return undefined;
    return {
      version: 1 + this.#enrolled.size + this.#removed.size,
      nodes: inIdOrder(all).filter((node) => this.#isInRoster(node)),
      removed: inIdOrder(this.#removed),
    };
  }

  #admit(node: NodeId, delayUs: Micros): void {
    this.#absent.delete(node);
    this.#world.startAfter(node, delayUs);
  }

  leave(node: NodeId, restartAfterUs: Micros | undefined): boolean {
    const isForGood = restartAfterUs === undefined;
    if (this.#absent.has(node)) {
      const cancelsReturn = isForGood && typeof this.#leaving.get(node) === 'number';
      if (cancelsReturn) this.#leaving.set(node, null);
      return cancelsReturn;
    }
    const condition = this.#world.conditionOf(node);
    if (condition === 'over' || (condition === 'down' && !isForGood)) return false;
    this.#absent.add(node);
    if (condition === 'up') {
      this.#leaving.set(node, restartAfterUs ?? null);
      this.#world.stop(node);
    } else {
      this.#world.dismiss(node);
    }
    return true;
  }

  /** An incarnation has ended. */
  stopped(node: NodeId): void {
    const restartAfterUs = this.#leaving.get(node);
    this.#leaving.delete(node);
    if (typeof restartAfterUs === 'number') this.#admit(node, restartAfterUs);
  }

  /** A node that is not running gets the version at its next start. */
  upgrade(node: NodeId, version: string, downUs: Micros): boolean {
    this.#versions.set(node, version);
    if (this.#absent.has(node)) return this.willJoin(node);
    const condition = this.#world.conditionOf(node);
    if (condition === 'up') this.#world.kill(node, downUs);
    return condition !== 'over';
  }

  /** Undefined where there is nothing to remember. */
  save(): SavedMembers | undefined {
    if (this.#absent.size + this.#joined.size + this.#versions.size + this.#removed.size === 0) return undefined;
    return {
      absent: [...this.#absent],
      leaving: [...this.#leaving],
      joined: [...this.#joined],
      versions: [...this.#versions],
      ...(this.#newcomers && { enrolled: [...this.#enrolled], removed: [...this.#removed] }),
    };
  }

  load(saved: SavedMembers | undefined): void {
    this.#absent = new Set(saved?.absent);
    this.#leaving = new Map(saved?.leaving);
    this.#joined = new Set(saved?.joined);
    this.#versions = new Map(saved?.versions);
    this.#enrolled = new Set(saved?.enrolled);
    this.#removed = new Set(saved?.removed);
  }
}
