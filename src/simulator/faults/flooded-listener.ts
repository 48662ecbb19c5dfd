/**
 * Models what a flood costs the node that it attacks, with or without the guard of live nodes (host/guard.ts).
 *
 * Hostile frames take time on the node's link and processor, but never reach its role.
 */
import type { Flood, FloodKind } from '../../faults/kinds/flood.ts';
import { AbuseGuard, guardLimits, type GuardState } from '../../host/guard.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';

/** What one attempt takes if nothing stops it. These figures are assumptions of the model. */
export interface Cost {
  processorUs: Micros;
  inBytes: number;
  outBytes: number;
}

const cost = (processorUs: Micros, inBytes: number, outBytes: number): Readonly<Cost> => ({
  processorUs,
  inBytes,
  outBytes,
});
const acceptCost = cost(100, 200, 100);
const handshakeCost = cost(3_000, 1_000, 1_000);
const costs: Readonly<Record<FloodKind, Readonly<Cost>>> = {
  sybil: handshakeCost,
  eclipse: acceptCost,
  slowloris: acceptCost,
  replay: cost(2_000, 1_000, 500),
  dials: cost(1_000, 300, 300),
  wants: cost(1_500, 200, 250_000),
  grafts: cost(500, 100, 100),
  oversize: cost(5_000, 1_000_000, 0),
  duplicates: cost(100, 1_000, 1_000),
  forgeries: cost(150, 300, 0),
};
/** The part of an oversized frame that has arrived when its length is read. */
const oversizeCutCost = cost(300, limits.frameBytesMax, 0);

const floodsWithoutKey: ReadonlySet<FloodKind> = new Set(['sybil', 'eclipse', 'slowloris', 'replay', 'dials']);

/**
 * As in a live transport, a peer is disconnected once it has opened streams so far ahead of its rate limit. The other
 * two limits bound the processor time and bytes that peers get before other inputs have their turn.
 */
const streamDebtMsMax = 5_000;
const turnUs = 5_000;
const turnBytes = 64_000;

type Member = { readonly isConnected: boolean; readonly readAt: Micros };

export type ListenerState = {
  readonly guard: GuardState | null;
  readonly stalled: readonly (readonly [ticket: number, until: Micros])[];
  readonly members: readonly (readonly [NodeId, Member])[];
  readonly evicted: readonly number[];
};

export interface FloodedListenerParts {
  readonly isGuarded: boolean;
  readonly now: () => Micros;
  readonly onRejected: (reason: string) => void;
}

export class FloodedListener {
  readonly #parts: FloodedListenerParts;
  readonly #guard: AbuseGuard | undefined;
  /** Hostile handshakes that never end, oldest first. */
  #stalled: (readonly [ticket: number, until: Micros])[] = [];
  #members = new Map<NodeId, Member>();
  /** Honest handshakes that have lost their place. */
  #evicted = new Set<number>();
  #spent: Cost = { ...cost(0, 0, 0) };

  constructor(parts: FloodedListenerParts) {
    this.#parts = parts;
    this.#guard = parts.isGuarded ? new AbuseGuard(guardLimits, limits.nodesMax, () => parts.now() / 1_000) : undefined;
  }

  /** The ticket of a new handshake; undefined if it is refused. Without a guard, only a full table refuses one. */
  begin(address: string): number | undefined {
    while (this.#stalled.length > 0 && this.#stalled[0]![1] <= this.#parts.now()) {
      this.#fail(this.#stalled.shift()![0], 'handshake');
    }
    const begun =
      this.#guard?.begin(address) ?? (this.#stalled.length < guardLimits.handshakesMax ? { ticket: 0 } : 'full');
    if (typeof begun === 'string') {
      this.#parts.onRejected(begun);
      return undefined;
    }
    if (begun.evicted === undefined) return begun.ticket;
    this.#parts.onRejected('evicted');
    const index = this.#stalled.findIndex(([ticket]) => ticket === begun.evicted);
    if (index < 0) this.#evicted.add(begun.evicted);
    else this.#stalled.splice(index, 1);
    return begun.ticket;
  }

  /** Whether the handshake of a peer succeeds. */
  prove(peer: NodeId, ticket: number): boolean {
    if (this.#evicted.delete(ticket)) return false;
    const refusal = this.#guard?.prove(peer, ticket);
    if (refusal !== undefined) this.#parts.onRejected(refusal);
    return refusal === undefined;
  }

  /** An honest dialer has given up. */
  abandon(ticket: number): void {
    if (!this.#evicted.delete(ticket)) this.#fail(ticket, 'handshake');
  }

  /** The node has dialed a peer. */
  locate(peer: NodeId, address: string): void {
    this.#guard?.locate(peer, address);
  }

  #fail(ticket: number, reason: string): void {
    this.#guard?.fail(ticket);
    this.#parts.onRejected(reason);
  }

  #spend({ processorUs, inBytes, outBytes }: Readonly<Cost>): void {
    this.#spent.processorUs += processorUs;
    this.#spent.inBytes += inBytes;
    this.#spent.outBytes += outBytes;
  }

  /**
   * Takes the attempts with the numbers `from` up to `to`. A guarded node that `isBusy` leaves the frames of peers in
   * their sockets.
   */
  take(flood: Flood, from: number, to: number, isBusy: boolean): Cost {
    const spent = (this.#spent = { ...cost(0, 0, 0) });
    // `waiting` counts peers in a row that may not send yet. Once all of them wait, the rest of the step is skipped.
    let waiting = 0;
    for (let number = from; number < to && waiting < flood.sources; number += 1) {
      const source = number % flood.sources;
      if (floodsWithoutKey.has(flood.with)) {
        this.#attemptAsStranger(flood.with, source, Math.floor(number / flood.sources));
      } else if (this.#guard === undefined) this.#spend(costs[flood.with]);
      else if (isBusy || spent.processorUs >= turnUs || Math.max(spent.inBytes, spent.outBytes) >= turnBytes) break;
      else waiting = this.#attemptAsPeer(this.#guard, flood.with, source) ? 0 : waiting + 1;
    }
    return spent;
  }

  #attemptAsStranger(kind: FloodKind, source: number, round: number): void {
    const host = kind === 'sybil' || kind === 'eclipse' ? 1 + (round % 250) : 1;
    const ticket = this.begin(`10.${source >> 8}.${source & 255}.${host}`);
    this.#spend(ticket === undefined ? acceptCost : costs[kind]);
    if (ticket === undefined) return;
    const until = this.#parts.now() + guardLimits.handshakeTimeoutMs * 1_000;
    if (kind === 'eclipse' || kind === 'slowloris') this.#stalled.push([ticket, until]);
    else this.#fail(ticket, kind === 'sybil' ? 'stranger' : 'handshake');
  }

  /**
   * One attempt of a peer with a key. One without a connection dials instead. Returns false if it has to wait or is
   * refused.
   */
  #attemptAsPeer(guard: AbuseGuard, kind: FloodKind, source: number): boolean {
    const peer = `flooder ${source}`;
    const now = this.#parts.now();
    const { isConnected, readAt } = this.#members.get(peer) ?? { isConnected: false, readAt: 0 };
    if (readAt > now) return false;
    if (!isConnected) {
      const ticket = this.begin(`11.${source >> 8}.${source & 255}.1`);
      this.#spend(ticket === undefined ? acceptCost : handshakeCost);
      const isIn = ticket !== undefined && this.prove(peer, ticket);
      this.#members.set(peer, { isConnected: isIn, readAt });
      return isIn;
    }
    const { waitMs = 0, offence, endsLink = false } = this.#applyAllowance(guard, kind, peer);
    if (offence !== undefined) this.#parts.onRejected(offence);
    const isListed = offence !== undefined && guard.offend(peer);
    if (isListed) this.#parts.onRejected('greylisted');
    this.#members.set(peer, { isConnected: !endsLink && !isListed, readAt: now + Math.ceil(waitMs * 1_000) });
    return true;
  }

  #applyAllowance(
    guard: AbuseGuard,
    kind: FloodKind,
    peer: NodeId,
  ): { waitMs?: number; offence?: string; endsLink?: boolean } {
    const allowance = guard.allowanceOf(peer);
    if (kind === 'oversize') {
      this.#spend(oversizeCutCost);
      return { offence: 'tooLarge', endsLink: true };
    }
    if (kind === 'wants') {
      this.#spend(costs.wants);
      return { waitMs: allowance.requested('a blob', costs.wants.outBytes)! }; // It waits for each answer, so none is declined.
    }
    this.#spend(costs[kind]);
    if (kind === 'grafts') {
      return allowance.streams.borrow() > streamDebtMsMax ? { offence: 'flood', endsLink: true } : {};
    }
    if (kind === 'duplicates') return { waitMs: allowance.frames.borrow() };
    const { waitMs, isOffence } = allowance.refused('badSignature');
    if (isOffence) return { waitMs, offence: 'badSignature' };
    this.#parts.onRejected('badSignature');
    return { waitMs };
  }

  save(): ListenerState {
    return {
      guard: this.#guard?.save() ?? null,
      stalled: [...this.#stalled],
      members: [...this.#members],
      evicted: [...this.#evicted],
    };
  }

  load({ guard, stalled, members, evicted }: ListenerState): void {
    if (guard !== null) this.#guard?.load(guard);
    this.#stalled = [...stalled];
    this.#members = new Map(members);
    this.#evicted = new Set(evicted);
  }
}
