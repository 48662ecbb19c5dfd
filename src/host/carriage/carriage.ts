/**
 * A reliable transport on top of an unreliable carrier, such as a mixnet or a mesh.
 *
 * A *carrier* is a node that moves small *pieces* of bytes between machines. The other nodes on its machine are its
 * *passengers*. The *carriage* gives them links to the passengers of other machines. A link behaves like a TCP stream:
 * frames, packed as *parcels*, arrive once and in order, and when it ends, some of the last ones may be lost. The
 * carriage repairs loss from end to end, so a carrier may drop pieces.
 *
 * The same code runs in all worlds, and has no clock. A world calls it, asks for the next piece whenever the carrier
 * has room, and takes its events.
 *
 * Links open by a three-way handshake, in which each end has a fresh number, its *token*. A dial has the dialler's
 * token, and the answer has both. An end opens the link, and drops its earlier one, only when a piece echoes its own
 * unused token. So no replayed piece can open a link.
 */
import type { CarrierFigures } from '../../authoring/actors/carrier.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { blobBytesIn } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import type { BlobBounds } from '../frames.ts';
import type { SignerPort } from '../ports.ts';
import { enqueueParcel, takeSegments, unpack } from './lanes.ts';
import { newPacing, pacedPieceBytes } from './pacing.ts';
import {
  copyOfPairs,
  deadlineOf,
  hasPiece,
  isWaiting,
  mayLaunch,
  newLink,
  newPair,
  type CarriedLink,
  type Pair,
} from './pairs.ts';
import type { ParcelHead, FrameParcel } from './parcels.ts';
import {
  isPieceSignedBy,
  pieceOverheadBytes,
  readCarriedPiece,
  writeCarriedPiece,
  type CarriedPiece,
} from './pieces.ts';
import * as window from './window.ts';

export interface CarriagePorts {
  readonly signer: SignerPort;
  /** Checks the pieces for one node in place of `signer`, where the nodes of a machine admit different keys. */
  readonly verifierOf?: (node: NodeId) => SignerPort | undefined;
  /** A whole number above 0 that this machine has never used, also in earlier incarnations. */
  readonly freshToken: () => number;
  /** The carrier node beside `peer`; undefined unless `node` is on this machine and this carrier joins the two. */
  readonly exitTo: (node: NodeId, peer: NodeId) => NodeId | undefined;
  /** Whether a node of this machine runs. */
  readonly isAboard: (node: NodeId) => boolean;
  /** Whether a node is told of dead peers, so that its idle links must be tested. */
  readonly hearsOfLinks: (node: NodeId) => boolean;
  readonly blobsOf: (node: NodeId, kind: string) => BlobBounds;
}

/** Why a piece is counted among a node's refusals. `pieceLost` is counted by its sender. */
export type PieceMishap = 'pieceLost' | 'pieceRepeated' | 'pieceForged' | 'pieceMalformed' | 'pieceStray';

/** The reasons of `linkDown`, in the terms of other transports. */
export type LinkEnd = 'closed' | 'reset' | 'replaced' | 'broken' | 'stalled' | 'timeout' | 'malformed' | 'tooLarge';

type Between = { readonly node: NodeId; readonly peer: NodeId };

export type CarriageEvent =
  | (Between & { readonly kind: 'arrived'; readonly parcel: FrameParcel })
  | (Between & { readonly kind: 'linkUp' })
  /** All parcels to the peer that have not arrived are lost. */
  | (Between & { readonly kind: 'linkDown'; readonly reason: LinkEnd })
  /** Asks for `wake` at that time, in place of the pair's earlier request. */
  | (Between & { readonly kind: 'wake'; readonly at: Micros })
  /** `node` is null where the piece names no node of this machine. */
  | { readonly kind: 'counted'; readonly node: NodeId | null; readonly mishap: PieceMishap };

/** The input of `carry.send`. */
export type OutgoingPiece = { readonly to: NodeId; readonly content: Uint8Array };

/** This many pieces are acknowledged at once; fewer wait a quarter of a round trip for a piece that goes back. */
const piecesOfReceipt = 8;

/** An idle link is tested this many times within the carrier's time-out, `patienceUs`. */
const probesPerTimeout = 4;

const probe: CarriedPiece['segments'] = [[0, new Uint8Array(0)]];
const noReceipt = { expected: 0, early: new Uint8Array(0) };
const noSegments = { number: 0, segments: [] };

export class Carriage {
  readonly #figures: CarrierFigures;
  readonly #ports: CarriagePorts;
  /** By node, and then by peer. Only a peer with a key gets an entry. */
  readonly #pairs = new Map<NodeId, Map<NodeId, Pair>>();
  /** The pairs that have a piece to send, in the order of their turns. */
  #ready = new Set<Pair>();
  #events: CarriageEvent[] = [];

  constructor(figures: CarrierFigures, ports: CarriagePorts) {
    this.#figures = figures;
    this.#ports = ports;
  }

  /** What has happened since the last call. */
  takeEvents(): readonly CarriageEvent[] {
    return this.#events.splice(0);
  }

  /** Whether `nextPiece` would give one. */
  get hasPiece(): boolean {
    return this.#ready.size > 0;
  }

  /** The peers that a node has an open link to. */
  peersOf(node: NodeId): NodeId[] {
    return this.#pairsOf(node).flatMap(({ peer, link }) => (link !== null && link.theirs !== 0 ? [peer] : []));
  }

  /** Whether a link is open, or being dialled. */
  hasLink(node: NodeId, peer: NodeId): boolean {
    return (this.#pairs.get(node)?.get(peer)?.link ?? null) !== null;
  }

  /** Whether a node that has left has nothing more to send. */
  isDrained(node: NodeId): boolean {
    return this.#pairsOf(node).every(({ link, farewell }) => link === null && farewell === null);
  }

  /** Queues a parcel, and dials if necessary. Returns why it is refused, if it is. */
  send(node: NodeId, peer: NodeId, parcel: FrameParcel, now: Micros): string | undefined {
    const pair = this.#pair(node, peer);
    if (pair.link?.isClosing === true) this.#forget(pair, 'reset');
    const link = pair.link ?? newLink(pair.unused, 0, now);
    if (!isWaiting(link)) link.heardAt = now;
    const refusal = enqueueParcel(link.outgoing, parcel);
    if (refusal === undefined) pair.link = link;
    this.#reschedule(pair, now);
    return refusal;
  }

  /** Takes what the carrier has received. Nothing about it is trusted. */
  receive(content: Uint8Array, now: Micros): void {
    const piece = content.length > this.#figures.pieceBytesMax ? undefined : readCarriedPiece(content);
    if (piece === undefined) return this.#count(null, 'pieceMalformed');
    const { from, to } = piece;
    if (this.#ports.exitTo(to, from) === undefined) return this.#count(null, 'pieceStray');
    const verifier = this.#ports.verifierOf?.(to) ?? this.#ports.signer;
    if (!isPieceSignedBy(from, content, verifier)) return this.#count(to, 'pieceForged');
    if (!this.#ports.isAboard(to) && this.#pairs.get(to)?.get(from)?.link?.isClosing !== true) return;
    const pair = this.#pair(to, from);
    this.#handlePiece(pair, piece, now);
    this.#reschedule(pair, now);
  }

  #handlePiece(pair: Pair, piece: CarriedPiece, now: Micros): void {
    const { mine, yours, ending } = piece;
    if (ending === '' && yours === pair.unused) this.#open(pair, mine, now);
    const { link } = pair;
    const isOfLink = link !== null && link.theirs === mine && (yours === link.own || yours === 0);
    if (ending !== '') {
      if (isOfLink) this.#end(pair, ending);
    } else if (!isOfLink) {
      if (yours === 0) pair.caller = mine;
      else pair.farewell = { mine: yours, yours: mine, ending: 'reset' };
    } else if (yours === 0) link.receiptAt = now;
    else this.#handlePieceOfLink(pair, link, piece, now);
  }

  #open(pair: Pair, theirs: number, now: Micros): void {
    if (pair.link !== null && pair.link.theirs !== 0) this.#end(pair, 'replaced');
    pair.link ??= newLink(pair.unused, theirs, now);
    // The peer may have dialled at the same time, and still wait for an answer.
    Object.assign(pair.link, { theirs, heardAt: now, receiptAt: now, dialAt: null });
    pair.link.sending.timeOuts = 0;
    if (this.#figures.queueUsMax !== undefined) pair.link.sending.pacing = newPacing(this.#figures.queueUsMax);
    pair.unused = this.#ports.freshToken();
    if (pair.caller === theirs) pair.caller = null;
    if (!pair.link.isClosing) this.#events.push({ kind: 'linkUp', node: pair.node, peer: pair.peer });
  }

  #handlePieceOfLink(pair: Pair, link: CarriedLink, piece: CarriedPiece, now: Micros): void {
    const { node, peer } = pair;
    if (this.#ports.hearsOfLinks(node)) link.probeAt = now + Math.ceil(this.#figures.patienceUs / probesPerTimeout);
    if (window.acknowledgePieces(link.sending, piece, now)) link.heardAt = now;
    if (piece.segments.length === 0) return;
    const accepted = window.acceptPiece(link.receiving, piece);
    if (accepted === 'beyondWindow') return this.#count(node, 'pieceMalformed');
    link.unreceipted += 1;
    const isPressing = accepted === 'repeated' || link.unreceipted >= piecesOfReceipt;
    link.receiptAt = isPressing ? now : (link.receiptAt ?? now + Math.ceil(this.#figures.roundTripUs / 4));
    if (accepted === 'repeated') return this.#count(node, 'pieceRepeated');
    if (link.isClosing) return;
    for (const segment of accepted) {
      const { parcels, refusal } = unpack(link.incoming, segment, (head) => this.#admits(node, head));
      for (const parcel of parcels) this.#events.push({ kind: 'arrived', node, peer, parcel });
      if (refusal === undefined) continue;
      this.#count(node, 'pieceMalformed');
      return this.#end(pair, refusal, 'reset');
    }
  }

  #admits(node: NodeId, { kind, pushed }: ParcelHead): boolean {
    if (pushed.length === 0) return true;
    const { blobsMax, bytesMax } = this.#ports.blobsOf(node, kind);
    const fits = pushed.length <= blobsMax && pushed.every(({ bytes }) => bytes <= bytesMax);
    return fits && blobBytesIn(pushed) <= limits.carriedBytesMax;
  }

  /** The next piece for the carrier. Pairs take turns. */
  nextPiece(now: Micros): OutgoingPiece | undefined {
    const [pair] = this.#ready;
    if (pair === undefined) return undefined;
    const { node: from, peer: to } = pair;
    const piece = { from, to, ending: '', ...noReceipt, ...noSegments, ...this.#takeNextFields(pair, now) } as const;
    this.#ready.delete(pair);
    this.#reschedule(pair, now);
    return { to: this.#ports.exitTo(from, to)!, content: writeCarriedPiece(piece, this.#ports.signer) };
  }

  #takeNextFields(pair: Pair, now: Micros): Pick<CarriedPiece, 'mine' | 'yours'> & Partial<CarriedPiece> {
    const { farewell, caller, link } = pair;
    if (farewell !== null) {
      pair.farewell = null;
      return farewell;
    }
    if (caller !== null) {
      pair.caller = null;
      return { mine: pair.unused, yours: caller };
    }
    const { own, theirs, sending, outgoing, receiving } = link!;
    if (theirs === 0) {
      link!.dialAt = now + window.timeOutUs(sending, this.#figures);
      sending.timeOuts += 1;
      return { mine: own, yours: 0 };
    }
    const bytesMax = this.#figures.pieceBytesMax - pieceOverheadBytes(pair.node, pair.peer);
    const roomBytes = sending.pacing === undefined ? bytesMax : Math.min(bytesMax, pacedPieceBytes(sending.pacing));
    let flight = window.takeRepeat(sending, now);
    if (flight === undefined && mayLaunch(link!)) {
      flight = window.launchPiece(sending, outgoing.parcels > 0 ? takeSegments(outgoing, roomBytes) : probe, now);
      link!.isProbing = false;
    }
    link!.receiptAt = null;
    link!.unreceipted = 0;
    const { number, segments } = flight ?? noSegments;
    return { mine: own, yours: theirs, ...window.receiptForPieces(receiving), number, segments };
  }

  /** A time that a `wake` event asked for has come. A call at any other time does no harm. */
  wake(node: NodeId, peer: NodeId, now: Micros): void {
    const pair = this.#pairs.get(node)?.get(peer);
    if (pair === undefined) return;
    if (pair.wakeAt !== null && pair.wakeAt <= now) pair.wakeAt = null;
    const { link } = pair;
    if (link !== null && isWaiting(link) && now - link.heardAt >= this.#figures.patienceUs) {
      this.#end(pair, link.theirs === 0 ? 'timeout' : 'stalled', 'reset');
    } else if (link !== null && !isWaiting(link) && now >= (link.probeAt ?? Infinity)) {
      Object.assign(link, { isProbing: true, heardAt: now });
    } else if (link !== null) {
      const lost = window.expirePieces(link.sending, this.#figures, now);
      for (let count = 0; count < lost; count += 1) this.#count(node, 'pieceLost');
    }
    this.#reschedule(pair, now);
  }

  /** Aborts a link, as a fault does. */
  disconnect(node: NodeId, peer: NodeId, now: Micros): void {
    const pair = this.#pair(node, peer);
    if (pair.link !== null) this.#end(pair, 'broken', 'reset');
    this.#reschedule(pair, now);
  }

  /** A node shuts down gracefully: its links close when their parcels have arrived. It gets no more events. */
  leave(node: NodeId, now: Micros): void {
    for (const pair of this.#pairsOf(node)) {
      if (pair.link !== null) pair.link.isClosing = true;
      this.#reschedule(pair, now);
    }
  }

  /** A node's memory is gone. Its peers find out when they next send. */
  drop(node: NodeId): void {
    for (const pair of this.#pairsOf(node)) this.#ready.delete(pair);
    this.#pairs.delete(node);
  }

  #end(pair: Pair, reason: LinkEnd, ending?: 'reset'): void {
    if (!pair.link!.isClosing) this.#events.push({ kind: 'linkDown', node: pair.node, peer: pair.peer, reason });
    this.#forget(pair, ending);
  }

  /** Ends a link, and with an `ending`, tells the peer. */
  #forget(pair: Pair, ending: 'closed' | 'reset' | undefined): void {
    const { own, theirs } = pair.link!;
    if (theirs === 0) pair.unused = this.#ports.freshToken();
    else if (ending !== undefined) pair.farewell = { mine: own, yours: theirs, ending };
    pair.link = null;
  }

  /** Puts a pair that has changed into the right queues. */
  #reschedule(pair: Pair, now: Micros): void {
    if (pair.link?.isClosing === true && !isWaiting(pair.link)) this.#forget(pair, 'closed');
    if (hasPiece(pair, now)) this.#ready.add(pair);
    else this.#ready.delete(pair);
    const at = pair.link && deadlineOf(pair.link, this.#figures, now);
    if (at === null || (pair.wakeAt !== null && pair.wakeAt <= at)) return;
    pair.wakeAt = at;
    this.#events.push({ kind: 'wake', node: pair.node, peer: pair.peer, at });
  }

  #count(node: NodeId | null, mishap: PieceMishap): void {
    this.#events.push({ kind: 'counted', node, mishap });
  }

  #pair(node: NodeId, peer: NodeId): Pair {
    return this.#pairs.get(node)?.get(peer) ?? this.#addPair(newPair(node, peer, this.#ports.freshToken()));
  }

  #addPair(pair: Pair): Pair {
    if (!this.#pairs.has(pair.node)) this.#pairs.set(pair.node, new Map());
    this.#pairs.get(pair.node)!.set(pair.peer, pair);
    return pair;
  }

  #pairsOf(node: NodeId): Pair[] {
    return [...(this.#pairs.get(node)?.values() ?? [])];
  }

  /** Its state as a plain value, when no event waits to be taken. Lists keep the orders that decide anything. */
  save(): Value {
    const pairs = [...this.#pairs.keys()].flatMap((node) => this.#pairsOf(node));
    return { pairs: copyOfPairs(pairs), ready: [...this.#ready].map(({ node, peer }) => [node, peer]) };
  }

  load(saved: Value): void {
    const { pairs, ready } = saved as { pairs: Pair[]; ready: [NodeId, NodeId][] };
    this.#pairs.clear();
    for (const pair of copyOfPairs(pairs)) this.#addPair(pair);
    this.#ready = new Set(ready.map(([node, peer]) => this.#pair(node, peer)));
    this.#events = [];
  }
}
