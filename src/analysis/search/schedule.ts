/** The faults of the run under way. Every change goes to both its path and its world, and stays within the bounds. */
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
import { beginOf, healedAt, movesBefore, type Move, type Origin, type Path } from './paths.ts';
import type { Stage } from './stage.ts';

/** A datagram that a move has delayed. */
export interface Delayed {
  readonly fault: string;
  readonly frame: number;
  readonly from: NodeId;
  readonly kind: string;
}

/** Kinds whose end can be moved after they have begun. */
const movable: ReadonlySet<string> = new Set(['kill', 'powerOff', 'pause', 'partition', 'gate', 'link']);

const isCrash = ({ fault }: Move): boolean => 'restartAfterUs' in fault.effect;

/** When the victim of a move no longer counts as struck. */
export const overAt = (move: Move, { recoveryUs }: Bounds): Micros => healedAt(move) + (isCrash(move) ? recoveryUs : 0);

/** The moves of a path that have begun before a time, and still matter then. */
export const openMoves = ({ moves }: Path, atUs: Micros, bounds: Bounds): Move[] =>
  moves.filter((move) => beginOf(move) < atUs && overAt(move, bounds) >= atUs);

export class Schedule {
  readonly path: Path;
  readonly delayed: Delayed[];
  readonly #stage: Stage;
  readonly #bounds: Bounds;

  /** The stage is at the point where the path begins. */
  constructor(path: Path, stage: Stage, bounds: Bounds, delayed: readonly Delayed[]) {
    this.path = path;
    this.delayed = [...delayed];
    this.#stage = stage;
    this.#bounds = bounds;
    if (path.salt !== undefined) addReseed(stage.parts, { atUs: path.from?.atUs ?? 0, salt: path.salt });
  }

  /** The earliest time at which something can still happen. */
  get soonUs(): Micros {
    return Math.max(this.#stage.world.now + 1, this.path.from?.atUs ?? 0);
  }

  /** Gives the world what the path did before a time. `open` are the moves that the world has already. */
  repeat(open: readonly Move[], beforeUs: Micros): void {
    for (const { fault } of this.path.moves) {
      const before = open.find((move) => move.fault.id === fault.id)?.fault;
      if (before !== undefined) this.#change(before, fault);
      else if (fault.trigger.atUs < beforeUs) addFault(this.#stage.parts, fault);
    }
  }

  #change(before: TimedFault, after: TimedFault): void {
    const frames = this.delayed.filter(({ fault }) => fault === before.id).map(({ frame }) => frame);
    changeFault(this.#stage.parts, before, after, frames);
  }

  #note(atUs: Micros, effect: FaultEffect, origin: Origin, victim?: NodeId): TimedFault {
    this.path.lastNumber += 1;
    const fault: TimedFault = {
      id: `${effect.kind}-${this.path.lastNumber}`,
      drawn: true,
      trigger: { kind: 'time', atUs },
      effect,
    };
    this.path.moves.push(victim === undefined ? { fault, origin } : { fault, origin, victim });
    return fault;
  }

  /** Adds a link fault that has begun a microsecond ago, so that it hits the frame that is being sent. */
  hinder(effect: LinkEffect, origin: Origin): void {
    addBegunFault(this.#stage.parts, this.#note(this.#stage.world.now - 1, effect, origin), effect);
  }

  /** Adds a link fault that begins later. */
  hinderFrom(atUs: Micros, effect: LinkEffect, origin: Origin): void {
    addFault(this.#stage.parts, this.#note(atUs, effect, origin));
  }

  /** Strikes a node if the bounds allow it. Earlier strikes are ended where that makes room. */
  strike(victim: NodeId, atUs: Micros, effect: FaultEffect, origin: Origin): boolean {
    const { roles, strikesMax } = this.#bounds;
    const machine = withMates([victim], this.#bounds.field);
    // A disk may be in trouble while its node recovers.
    const isAlike = (move: Move): boolean =>
      machine.includes(move.victim ?? '') &&
      (effect.kind === 'disk' ? healedAt(move) : overAt(move, this.#bounds)) >= atUs &&
      (isCrash(move) || move.fault.effect.kind === effect.kind);
    // A crash may wait for the writes of the recovery from an earlier one.
    const mayOverlap = (move: Move): boolean =>
      waitsForWrite(effect) && !waitsForWrite(move.fault.effect) && beginOf(move) < atUs;
    if (this.#statusOf(victim) !== 'up') return false;
    if (this.path.moves.some((move) => isAlike(move) && !mayOverlap(move))) return false;
    if (strikesMax < Infinity && this.#strikes() >= strikesMax) return false;
    const struck = roles.filter(({ nodes }) => machine.some((node) => nodes.includes(node)));
    if (!struck.every((role) => this.#makeRoom(role, machine, atUs))) return false;
    addFault(this.#stage.parts, this.#note(atUs, effect, origin, victim));
    return true;
  }

  /** Whether the limit of a role allows a strike at a machine, after other strikes have been ended for it. */
  #makeRoom({ role, atOnceMax }: StruckRole, machine: readonly NodeId[], atUs: Micros): boolean {
    const nodes = this.#bounds.nodesByRole.get(role)!;
    const ofRole = (node: NodeId): boolean => nodes.includes(node);
    const struckBy = ({ victim }: Move): NodeId[] =>
      victim === undefined ? [] : withMates([victim], this.#bounds.field).filter(ofRole);
    const rivals = (): Move[] =>
      this.path.moves.filter((move) => overAt(move, this.#bounds) >= atUs && struckBy(move).length > 0);
    const known = [...machine.filter(ofRole), ...nodes.filter((node) => this.#isDownByScenario(node))];
    const hasRoom = (): boolean => new Set([...known, ...rivals().flatMap(struckBy)]).size <= atOnceMax;
    for (const move of rivals()) if (!machine.includes(move.victim!) && !hasRoom()) this.endAt(move, this.soonUs);
    return hasRoom();
  }

  #strikes(): number {
    return movesBefore({ path: this.path, atUs: Infinity }).filter(({ victim }) => victim !== undefined).length;
  }

  /** A node that is idle between two trainings is up as long as its steward is. */
  #statusOf(node: NodeId): SimNodeStatus {
    const [steward = node] = [...(this.#bounds.stewards ?? [])].find(([, beside]) => beside === node) ?? [];
    return this.#stage.nodes.get(steward)!.status;
  }

  #isDownByScenario(node: NodeId): boolean {
    const status = this.#statusOf(node);
    if (status !== 'dark' && status !== 'closed') return false;
    const machine = withMates([node], this.#bounds.field);
    return !this.path.moves.some(
      (move) => machine.includes(move.victim ?? '') && isCrash(move) && healedAt(move) >= this.soonUs - 1,
    );
  }

  isDelaying({ fault }: Delayed): boolean {
    return this.path.moves.some(
      (move) => move.fault.id === fault && beginOf(move) + delayOf(move.fault) >= this.soonUs,
    );
  }

  /** The moves that `endAt` can change. */
  inForce(): Move[] {
    return this.path.moves.filter((move) => this.#isInForce(move));
  }

  #isInForce(move: Move): boolean {
    const { fault } = move;
    if (waitsForWrite(fault.effect)) return false; // The time of its restart is not known.
    const lastUs = Math.max(endOfFault(fault), beginOf(move) + delayOf(fault));
    return beginOf(move) < this.soonUs - 1 && lastUs >= this.soonUs && movable.has(fault.effect.kind);
  }

  /** Ends a move as near to a time as the bounds allow. Datagrams that it still delays arrive from then on. */
  endAt(move: Move, atUs: Micros): void {
    if (!this.#isInForce(move)) return;
    const { fault } = move;
    const { effect } = fault;
    const { untilUs, lastingUs, strikeUsMin, delayUsMax } = this.#bounds;
    const wantedUs = atUs - beginOf(move);
    const leftUs = untilUs - beginOf(move);
    let changes: object;
    if (effect.kind !== 'link') {
      const spanUs = Math.min(Math.max(wantedUs, strikeUsMin), lastingUs.max, leftUs);
      changes = isCrash(move) ? { restartAfterUs: spanUs } : { forUs: spanUs };
    } else if (effect.link.delayUs === undefined) {
      changes = { forUs: Math.min(wantedUs, lastingUs.max, leftUs, effect.link.hold === true ? delayUsMax : Infinity) };
    } else {
      const forUs = Math.min(wantedUs, effect.forUs!);
      const hasDelivered = beginOf(move) + effect.link.delayUs < this.soonUs;
      changes = hasDelivered ? { forUs } : { forUs, link: { delayUs: Math.min(wantedUs, delayUsMax, leftUs - forUs) } };
    }
    const changed: TimedFault = { ...fault, effect: { ...effect, ...changes } };
    this.path.moves[this.path.moves.indexOf(move)] = { ...move, fault: changed };
    this.#change(fault, changed);
  }
}
