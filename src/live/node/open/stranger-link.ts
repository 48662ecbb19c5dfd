/**
 * The link to one stranger (strangers.ts). Each frame that it brings is charged to a budget that all strangers share.
 */
import type { Connection, PeerId, Stream } from '@libp2p/interface';
import type { Frame } from '../../../host/frames.ts';
import { AbuseGuard } from '../../../host/guard.ts';
import type { AddressRange } from '../../../kernel/network/address-ranges.ts';
import { Buffers, outsiderBufferLimits } from '../transport/buffers.ts';
import { Link, type LinkParts } from '../transport/link.ts';
import type { KnownPeer } from '../transport/roster.ts';
import type { TransportEvents } from '../transport/transport.ts';
import { workOf } from './options.ts';
import { isVisitor } from './stranger-keys.ts';

/** Resolves when this amount of a stranger's work has its turn. Rejects if too much is waiting. */
export type Charge = (work: number) => Promise<void>;

/** What all strangers share. */
export interface Budgets {
  readonly charge: Charge;
  /** As `MemoryBudget.grew`. */
  readonly grew: (bytes: number) => void;
}

function eventsOf(
  peer: KnownPeer,
  events: TransportEvents,
  charge: Charge,
  life: AbortSignal,
  overloaded: () => void,
): TransportEvents {
  const isHeard = !isVisitor(peer.id);
  /** The sessions that have lost a frame. Each ends there, so that no later frame passes the gap. */
  const gapped = new WeakSet<AbortSignal>();
  return {
    async arrived(frame, gone) {
      if (gapped.has(gone) || life.aborted) return;
      try {
        await charge(workOf.frame + frame.bytes.length * workOf.byte);
      } catch {
        gapped.add(gone);
        events.turnedAway('flood', peer.id);
        return overloaded();
      }
      await events.arrived(frame, gone);
    },
    linkUp: (id) => void (isHeard && events.linkUp(id)),
    linkDown: (id, reason) => void (isHeard && events.linkDown(id, reason)),
    refused: (frame, reason) => events.refused(frame, reason),
    turnedAway: (reason, id) => events.turnedAway(reason, id),
  };
}

export class StrangerLink extends Link {
  readonly peer: KnownPeer;
  /** A guard for this stranger alone, so that strangers fill no table of the roster's. */
  readonly guard: AbuseGuard;
  readonly buffers: Buffers;
  /** The ranges of addresses in which this node or a holder has met it. */
  readonly metIn = new Set<AddressRange>();
  /** The /24 or /48 of its last connection. */
  network = '';
  /** When it last connected, or was looked up. */
  seenAtMs = 0;
  /** Whether this node has sent it a frame. */
  isAddressed = false;
  readonly #life: AbortController;
  readonly #budgets: Budgets;

  constructor(id: string, peerId: PeerId, parts: LinkParts, budgets: Budgets) {
    const peer = { id, peerId, publicKey: peerId.publicKey!.raw, addresses: [], rank: 0 };
    const limits = { ...parts.limits, sendQueueFramesMax: parts.limits.strangerQueueFramesMax };
    const guard = new AbuseGuard(limits, 1, parts.now);
    const life = new AbortController();
    super(peer, {
      ...parts,
      limits,
      guard,
      over: life.signal,
      events: eventsOf(peer, parts.events, budgets.charge, life.signal, () => this.disconnect('reset')),
      mayTalk: () => !parts.stillness.isStill && !guard.isGreylisted(id),
    });
    this.peer = peer;
    this.guard = guard;
    this.#life = life;
    this.buffers = new Buffers({
      limits: outsiderBufferLimits,
      grew: budgets.grew,
      exceeded: (excess) => this.cutOff(excess),
    });
    this.#budgets = budgets;
  }

  override send(frame: Frame): void {
    this.isAddressed = true;
    this.#budgets.grew(frame.bytes.length);
    super.send(frame);
  }

  override accept(protocol: string, stream: Stream, connection: Connection): void {
    if (isVisitor(this.peer.id)) stream.abort(new Error('a visitor sends no frames'));
    else super.accept(protocol, stream, connection);
  }

  override async pace(): Promise<void> {
    await super.pace();
    await this.#budgets.charge(workOf.request);
  }

  /** Ends its connection and its dials for good. */
  end(): void {
    this.#life.abort();
    this.disconnect('reset');
  }
}
