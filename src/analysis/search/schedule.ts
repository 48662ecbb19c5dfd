/**
 * The fault schedule of the current run. Each change stays within the bounds, and is made twice: in the simulation,
 * where it takes effect, and in the path, so that the run can be replayed.
 */
import { withMates } from '../../faults/drawn-kind.ts';
import type { FaultEffect } from '../../faults/faults.ts';
import { waitsForWrite } from '../../faults/kinds/kill.ts';
import type { LinkEffect } from '../../faults/kinds/link.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { StruckRole } from '../../scenario/chaos/read.ts';
import {
  addBegunFault,
  addFault,
  addReseed,
  changeFault,
  delayOf,
  endOfFault,
  type TimedFault,
} from '../../simulator/faults/steering.ts';
import type { SimNodeStatus } from '../../simulator/node/sim-node.ts';
import type { Bounds } from './bounds.ts';
import { beginOf, healedAt, mutationsBefore, type Mutation, type Origin, type Path } from './paths.ts';
import type { Simulation } from './simulation.ts';

/** A datagram that a mutation has delayed. */
export interface Delayed {
  readonly fault: string;
  readonly frame: number;
  readonly from: NodeId;
  readonly kind: string;
}

/** The kinds of faults whose end can still be changed after they have begun. */
const movable: ReadonlySet<string> = new Set(['kill', 'powerOff', 'pause', 'partition', 'gate', 'link']);

const isCrash = ({ fault }: Mutation): boolean => 'restartAfterUs' in fault.effect;

/** When the victim of a mutation no longer counts as struck. */
export const overAt = (mutation: Mutation, { recoveryUs }: Bounds): Micros =>
  healedAt(mutation) + (isCrash(mutation) ? recoveryUs : 0);

/** The mutations of a path that have begun before a time, and still matter then. */
export const activeMutations = ({ mutations }: Path, atUs: Micros, bounds: Bounds): Mutation[] =>
  mutations.filter((mutation) => beginOf(mutation) < atUs && overAt(mutation, bounds) >= atUs);

/** Adds and ends the faults of one run. */
export class FaultSchedule {
  readonly path: Path;
  readonly delayed: Delayed[];
  readonly #simulation: Simulation;
  readonly #bounds: Bounds;

  /** The simulation must be at the point where the path begins. */
  constructor(path: Path, simulation: Simulation, bounds: Bounds, delayed: readonly Delayed[]) {
    this.path = path;
    this.delayed = [...delayed];
    this.#simulation = simulation;
    this.#bounds = bounds;
    if (path.salt !== undefined) addReseed(simulation.parts, { atUs: path.from?.atUs ?? 0, salt: path.salt });
  }

  /** The earliest time at which something can still happen. */
  get nextUs(): Micros {
    return Math.max(this.#simulation.world.now + 1, this.path.from?.atUs ?? 0);
  }

  /**
   * Injects the path's mutations that begin before `beforeUs`. The simulation already has those in `open`, so they are
   * only updated.
   */
  replay(open: readonly Mutation[], beforeUs: Micros): void {
    for (const { fault } of this.path.mutations) {
      const before = open.find((mutation) => mutation.fault.id === fault.id)?.fault;
      if (before !== undefined) this.#change(before, fault);
      else if (fault.trigger.atUs < beforeUs) addFault(this.#simulation.parts, fault);
    }
  }

  #change(before: TimedFault, after: TimedFault): void {
    const frames = this.delayed.filter(({ fault }) => fault === before.id).map(({ frame }) => frame);
    changeFault(this.#simulation.parts, before, after, frames);
  }

  #recordMutation(atUs: Micros, effect: FaultEffect, origin: Origin, victim?: NodeId): TimedFault {
    this.path.lastNumber += 1;
    const fault: TimedFault = {
      id: `${effect.kind}-${this.path.lastNumber}`,
      drawn: true,
      trigger: { kind: 'time', atUs },
      effect,
    };
    this.path.mutations.push(victim === undefined ? { fault, origin } : { fault, origin, victim });
    return fault;
  }

  /** Adds a link fault that is dated back by a microsecond, so that it hits the frame that is being sent. */
  addLinkFault(effect: LinkEffect, origin: Origin): void {
    addBegunFault(this.#simulation.parts, this.#recordMutation(this.#simulation.world.now - 1, effect, origin), effect);
  }

  /** Adds a link fault that begins later. */
  addLinkFaultAt(atUs: Micros, effect: LinkEffect, origin: Origin): void {
    addFault(this.#simulation.parts, this.#recordMutation(atUs, effect, origin));
  }

  /** Strikes a node if the bounds allow it. Earlier strikes are ended where that makes room. */
  strike(victim: NodeId, atUs: Micros, effect: FaultEffect, origin: Origin): boolean {
    const { roles, strikesMax } = this.#bounds;
    const machine = withMates([victim], this.#bounds.topology);
    // A disk fault may overlap its node's recovery from a crash, but other faults must wait until the recovery is over.
    const isAlike = (mutation: Mutation): boolean =>
      machine.includes(mutation.victim ?? '') &&
      (effect.kind === 'disk' ? healedAt(mutation) : overAt(mutation, this.#bounds)) >= atUs &&
      (isCrash(mutation) || mutation.fault.effect.kind === effect.kind);
    // A crash that waits for a write may overlap an earlier crash, since it aims at the writes of that recovery.
    const mayOverlap = (mutation: Mutation): boolean =>
      waitsForWrite(effect) && !waitsForWrite(mutation.fault.effect) && beginOf(mutation) < atUs;
    if (this.#statusOf(victim) !== 'up') return false;
    if (this.path.mutations.some((mutation) => isAlike(mutation) && !mayOverlap(mutation))) return false;
    if (strikesMax < Infinity && this.#strikes() >= strikesMax) return false;
    const struck = roles.filter(({ nodes }) => machine.some((node) => nodes.includes(node)));
    if (!struck.every((role) => this.#makeRoom(role, machine, atUs))) return false;
    addFault(this.#simulation.parts, this.#recordMutation(atUs, effect, origin, victim));
    return true;
  }

  /**
   * Ends other strikes if a role is at its limit (`chaos.atOnce`), and returns whether this machine may now be struck.
   */
  #makeRoom({ role, atOnceMax }: StruckRole, machine: readonly NodeId[], atUs: Micros): boolean {
    const nodes = this.#bounds.nodesByRole.get(role)!;
    const hasRole = (node: NodeId): boolean => nodes.includes(node);
    const struckBy = ({ victim }: Mutation): NodeId[] =>
      victim === undefined ? [] : withMates([victim], this.#bounds.topology).filter(hasRole);
    const rivals = (): Mutation[] =>
      this.path.mutations.filter((mutation) => overAt(mutation, this.#bounds) >= atUs && struckBy(mutation).length > 0);
    const known = [...machine.filter(hasRole), ...nodes.filter((node) => this.#isDownByScenario(node))];
    const hasRoom = (): boolean => new Set([...known, ...rivals().flatMap(struckBy)]).size <= atOnceMax;
    for (const mutation of rivals()) {
      if (!machine.includes(mutation.victim!) && !hasRoom()) this.endAt(mutation, this.nextUs);
    }
    return hasRoom();
  }

  #strikes(): number {
    return mutationsBefore({ path: this.path, atUs: Infinity }).filter(({ victim }) => victim !== undefined).length;
  }

  /** A node that is idle between two trainings is up as long as its steward is. */
  #statusOf(node: NodeId): SimNodeStatus {
    const [steward = node] = [...(this.#bounds.stewards ?? [])].find(([, beside]) => beside === node) ?? [];
    return this.#simulation.nodes.get(steward)!.status;
  }

  #isDownByScenario(node: NodeId): boolean {
    const status = this.#statusOf(node);
    if (status !== 'dark' && status !== 'closed') return false;
    const machine = withMates([node], this.#bounds.topology);
    return !this.path.mutations.some(
      (mutation) =>
        machine.includes(mutation.victim ?? '') && isCrash(mutation) && healedAt(mutation) >= this.nextUs - 1,
    );
  }

  isDelaying({ fault }: Delayed): boolean {
    return this.path.mutations.some(
      (mutation) => mutation.fault.id === fault && beginOf(mutation) + delayOf(mutation.fault) >= this.nextUs,
    );
  }

  /** The mutations that `endAt` can change. */
  listActive(): Mutation[] {
    return this.path.mutations.filter((mutation) => this.#isActive(mutation));
  }

  #isActive(mutation: Mutation): boolean {
    const { fault } = mutation;
    if (waitsForWrite(fault.effect)) return false; // The time of its restart is not known.
    const lastUs = Math.max(endOfFault(fault), beginOf(mutation) + delayOf(fault));
    return beginOf(mutation) < this.nextUs - 1 && lastUs >= this.nextUs && movable.has(fault.effect.kind);
  }

  /** Ends a mutation as near to a time as the bounds allow. Datagrams that it still delays arrive from then on. */
  endAt(mutation: Mutation, atUs: Micros): void {
    if (!this.#isActive(mutation)) return;
    const { fault } = mutation;
    const { effect } = fault;
    const { untilUs, lastingUs, strikeUsMin, delayUsMax } = this.#bounds;
    const wantedUs = atUs - beginOf(mutation);
    const leftUs = untilUs - beginOf(mutation);
    let changes: object;
    if (effect.kind !== 'link') {
      const spanUs = Math.min(Math.max(wantedUs, strikeUsMin), lastingUs.max, leftUs);
      changes = isCrash(mutation) ? { restartAfterUs: spanUs } : { forUs: spanUs };
    } else if (effect.link.delayUs === undefined) {
      changes = { forUs: Math.min(wantedUs, lastingUs.max, leftUs, effect.link.hold === true ? delayUsMax : Infinity) };
    } else {
      const forUs = Math.min(wantedUs, effect.forUs!);
      const hasDelivered = beginOf(mutation) + effect.link.delayUs < this.nextUs;
      changes = hasDelivered ? { forUs } : { forUs, link: { delayUs: Math.min(wantedUs, delayUsMax, leftUs - forUs) } };
    }
    const changed: TimedFault = { ...fault, effect: { ...effect, ...changes } };
    this.path.mutations[this.path.mutations.indexOf(mutation)] = { ...mutation, fault: changed };
    this.#change(fault, changed);
  }
}
