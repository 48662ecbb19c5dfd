/**
 * The transport of a node in a scenario with `machines` or `carry`. Each frame takes the way that `MachineRoutes` gives it: within
 * the process, over a carrier, or over the node's direct transport, which a passenger does not have.
 */
import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { radioUseOf } from '../../../authoring/actors/define.ts';
import { parcelOf } from '../../../host/carriage/parcels.ts';
import { hearsOfLinks } from '../../../host/carriage/passengers.ts';
import type { Frame } from '../../../host/frames.ts';
import { AbuseGuard } from '../../../host/guard.ts';
import type { SignerPort } from '../../../host/ports.ts';
import type { Value } from '../../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { MachineRoutes } from '../../../kernel/network/machines.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { rosterQuestion } from '../transport/changing-roster.ts';
import { defaultLimits, peersMaxOf, type TransportLimits, type TransportOptions } from '../transport/options.ts';
import {
  hushable,
  type HushedEvents,
  type Transport,
  type TransportEvents,
  type TransportHost,
} from '../transport/transport.ts';
import { InnerLink, type InnerLinkParts } from './inner-link.ts';
import type { LiveMachine } from './machine.ts';
import type { Member } from './member.ts';
import { indexPeerKeys, type PeerKey } from './peer-keys.ts';

type Shared =
  | 'id'
  | 'secret'
  | 'peers'
  | 'changing'
  | 'protocols'
  | 'settings'
  | 'answers'
  | 'events'
  | 'blobs'
  | 'limits'
  | 'wallClock'
  | 'log';

export interface MemberOptions extends Pick<TransportOptions, Shared> {
  readonly ways: MachineRoutes;
  /** Extends `ways` by the machines that have joined. */
  readonly followRoster?: () => void;
  readonly machine: LiveMachine;
  readonly host: TransportHost;
  /** How long a carrier that shuts down may go on for the last frames of its passengers. */
  readonly drainMsMax: number;
  /** Whether the first frame to each peer over a link is observed, for `nothing goes around the carrier`. */
  readonly observesLinks: boolean;
  /** Is called before a graceful end. */
  readonly closing?: (() => void) | undefined;
  /** Left out for a node that needs no links. */
  readonly startDirect?: ((events: TransportEvents) => Promise<Transport>) | undefined;
}

export async function startMemberTransport(options: MemberOptions): Promise<Transport> {
  const direct = await options.startDirect?.(directEventsOf(options));
  return new MemberTransport(options, direct);
}

/** Members may also be connected over libp2p, for its directory. Neither frames nor news of links count there. */
function directEventsOf({ id, ways, events }: MemberOptions): TransportEvents {
  const isDirect = (peer: NodeId): boolean => ways.between(id, peer).kind === 'direct';
  return {
    ...events,
    arrived: async (frame, gone) =>
      isDirect(frame.from) ? events.arrived(frame, gone) : events.turnedAway('aroundCarrier', frame.from),
    linkUp: (peer) => void (isDirect(peer) && events.linkUp(peer)),
    linkDown: (peer, reason) => void (isDirect(peer) && events.linkDown(peer, reason)),
  };
}

/** The carriers of a mixnet or a mesh need several round trips for the last pieces. */
const drainRoundTrips = 8;

class MemberTransport implements Transport, Member {
  readonly id: NodeId;
  readonly host: TransportHost;
  readonly signer: SignerPort;
  leaving: Promise<void> | undefined;
  readonly #options: MemberOptions;
  readonly #direct: Transport | undefined;
  readonly #events: HushedEvents;
  readonly #limits: TransportLimits;
  readonly #guard: AbuseGuard;
  #keyOf: InnerLinkParts['keyOf'];
  readonly #stopFollowing: (() => void) | undefined;
  readonly #parts: InnerLinkParts;
  readonly #links = new Map<NodeId, InnerLink>();
  /** The peers to which it has sent a frame over a link. */
  readonly #linked = new Set<NodeId>();
  readonly #life = new AbortController();
  readonly #left = Promise.withResolvers<void>();
  #pause: PromiseWithResolvers<void> | undefined;

  constructor(options: MemberOptions, direct: Transport | undefined) {
    this.id = options.id;
    this.host = options.host;
    this.#options = options;
    this.#direct = direct;
    this.#events = hushable(options.events);
    this.#limits = { ...defaultLimits, ...options.limits };
    options.followRoster?.();
    this.#keyOf = indexPeerKeys(options);
    this.#stopFollowing = options.changing?.onChange(() => this.#followRoster());
    const signer = ed25519Node.signerOf(options.secret);
    this.signer = { sign: (_, bytes) => signer.sign(bytes), verify: (...claim) => this.#admitPiece(...claim) };
    this.#guard = new AbuseGuard(this.#limits, peersMaxOf(options), () => performance.now());
    this.#parts = {
      ...options,
      events: this.#events,
      limits: this.#limits,
      hearsOfLinks: hearsOfLinks(options.host.specification.role),
      log: options.log ?? (() => {}),
      over: this.#life.signal,
      resumed: () => this.#pause?.promise,
      isGreylisted: (peer) => this.#guard.isGreylisted(peer),
      keyOf: (peer) => this.#keyOf(peer),
      answer: (...request) => this.#answer(...request),
      linked: (peer) => options.changing?.linked(peer),
    };
  }

  #isMember(peer: NodeId): boolean {
    return this.#keyOf(peer)?.isGuest === false;
  }

  #followRoster(): void {
    const memberLinks = [...this.#links].filter(([peer]) => this.#isMember(peer));
    this.#options.followRoster?.();
    this.#keyOf = indexPeerKeys(this.#options);
    for (const [peer, link] of memberLinks) if (!this.#isMember(peer)) link.cutOff();
  }

  #admitPiece(peer: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean {
    const key = this.#keyOf(peer);
    if (key === undefined || !ed25519Node.verify(signature, bytes, key.publicKey)) return false;
    return this.#links.get(peer)?.admitPiece(bytes.length) ?? true;
  }

  mateJoined(mate: NodeId): void {
    this.#options.changing?.linked(mate);
  }

  begin(): void {
    // A radio finds its neighbours by beacons, which reach no local or carried one. Those links are always up.
    const { role, config } = this.host.specification;
    const neighbours = radioUseOf(role)?.neighboursOf(config, this.id) ?? [];
    for (const peer of neighbours.filter((one) => !this.#isDirect(one))) this.#events.linkUp(peer);

    this.#options.machine.join(this);
    this.#direct?.begin?.();
  }

  get addresses(): readonly string[] {
    return this.#direct?.addresses ?? [];
  }

  get connected(): readonly NodeId[] {
    const inner = [...this.#links].flatMap(([peer, { isUp }]) => (isUp ? [peer] : []));
    return inIdOrder([...inner, ...(this.#direct?.connected.filter((peer) => this.#isDirect(peer)) ?? [])]);
  }

  get relayed(): readonly NodeId[] {
    return this.#direct?.relayed.filter((peer) => this.#isDirect(peer)) ?? [];
  }

  get dialTimeoutMs(): number {
    return this.#limits.dialTimeoutMs;
  }

  get isFull(): boolean {
    return [...this.#links].some(([peer, { isFull }]) => isFull && !this.#options.ways.areTogether(this.id, peer));
  }

  #isDirect(peer: NodeId): boolean {
    return this.#options.ways.between(this.id, peer).kind === 'direct';
  }

  linkTo(peer: NodeId): InnerLink {
    let link = this.#links.get(peer);
    if (link !== undefined) return link;
    const { ways, machine } = this.#options;
    const way = ways.between(this.id, peer);
    link = new InnerLink(peer, this.#parts, way.kind === 'carried' ? machine.docks.get(way.entry)! : machine.local);
    this.#links.set(peer, link);
    return link;
  }

  send(frame: Frame): void {
    if (this.#life.signal.aborted) return;
    const refusal = this.#isDirect(frame.to) ? this.#sendOverLink(frame) : this.#sendParcel(frame);
    if (refusal !== undefined) this.#events.refused(frame, refusal);
  }

  #sendOverLink(frame: Frame): string | undefined {
    const { to, kind } = frame;
    if (this.#direct === undefined) return this.#isMember(to) ? 'unknownProtocol' : 'unknownPeer';
    if (this.#options.observesLinks && this.#isMember(to) && !this.#linked.has(to)) {
      this.#linked.add(to);
      this.host.observed('world-link-used', { to, kind });
    }
    this.#direct.send(frame);
    return undefined;
  }

  #sendParcel(frame: Frame): string | undefined {
    const { ways, protocols, blobs } = this.#options;
    const { kind } = ways.between(this.id, frame.to);
    if (kind !== 'local' && !this.#isMember(frame.to)) return 'unknownPeer';
    if (kind === 'none') return 'noCarrier';
    if (!protocols.some(({ name }) => name === frame.protocol)) return 'unknownProtocol';
    return this.linkTo(frame.to).send(parcelOf(frame, blobs, 0));
  }

  /** The blobs of a local or carried frame have come with it. */
  async fetch(peer: NodeId, blobs: readonly BlobRef[]): Promise<void> {
    if (this.#direct !== undefined && this.#isDirect(peer)) return this.#direct.fetch(peer, blobs);
    if (this.#links.get(peer)?.unload(blobs) !== true) throw new Error(`blobs that ${peer} named did not arrive`);
  }

  async ask(peer: NodeId, name: string, question: Value, signal?: AbortSignal): Promise<Value> {
    const member = this.#options.machine.members.get(peer);
    if (member !== undefined) return member.answer(this.id, name, question);

    const { kind } = this.#options.ways.between(this.id, peer);
    if (kind === 'carried' && this.#isMember(peer)) return this.linkTo(peer).ask(name, question, signal);
    if (kind === 'direct' && this.#direct?.ask !== undefined) return this.#direct.ask(peer, name, question, signal);
    throw new Error(`there is no connection to ${peer}`);
  }

  answer(peer: NodeId, name: string, question: Value): Promise<Value> {
    return this.#answer(this.#keyOf(peer), name, question);
  }

  async #answer(asker: PeerKey | undefined, name: string, question: Value): Promise<Value> {
    const { answers = {}, changing } = this.#options;
    await this.#pause?.promise;
    if (asker !== undefined) await this.#pace(asker.id);
    if (asker !== undefined && changing !== undefined && name === rosterQuestion) {
      return changing.answer(asker, question);
    }
    if (asker?.isGuest === false && Object.hasOwn(answers, name)) return answers[name]!(asker.id, question);
    throw new Error(`${this.id} does not answer the question ${name}`);
  }

  /** A question counts against its peer's rate of streams, as on a connection. Rejects for a greylisted peer. */
  async #pace(peer: NodeId): Promise<void> {
    if (this.#options.ways.areTogether(this.id, peer)) return;
    if (this.#guard.isGreylisted(peer)) throw new Error(`${peer} is greylisted`);

    const debtMs = this.#guard.allowanceOf(peer).streams.borrow();
    if (debtMs > 0) await sleep(Math.min(debtMs, this.#limits.questionTimeoutMs));
  }

  /** A carried peer's frames are not slowed down, because that would hold up all others. It is only greylisted. */
  async blame(peer: NodeId, reason: string, gone: AbortSignal): Promise<void> {
    if (this.#isDirect(peer)) return this.#direct?.blame?.(peer, reason, gone);
    await nextTurn();
    if (!this.#guard.allowanceOf(peer).refused(reason).isOffence || !this.#guard.offend(peer)) return;
    this.#events.turnedAway('greylisted', peer);
    this.#links.get(peer)?.disconnect('reset');
  }

  count(reason: string): void {
    // A flood of pieces must not fill the journal, so they are counted like strangers.
    this.#events.turnedAway(reason, undefined);
  }

  hasAddressed(stranger: NodeId): boolean {
    return this.#direct?.hasAddressed?.(stranger) === true;
  }

  disconnect(peer: NodeId): void {
    if (this.#isDirect(peer)) this.#direct?.disconnect(peer);
    else this.#links.get(peer)?.disconnect('broken');
  }

  pause(): void {
    this.#pause ??= Promise.withResolvers();
    this.#direct?.pause();
  }

  resume(): void {
    this.#pause?.resolve();
    this.#pause = undefined;
    this.#direct?.resume();
  }

  windDown(): Promise<void> | undefined {
    this.leaving = this.#left.promise;
    const { machine, ways, drainMsMax } = this.#options;
    const dock = machine.docks.get(this.id);
    if (dock === undefined || this.#pause !== undefined) return undefined;
    const usualMs = Math.ceil((drainRoundTrips * dock.figures.roundTripUs) / 1_000);
    const isCarried = ({ id }: Member): boolean => {
      const over = ways.carrierOver(id);
      return !machine.docks.has(id) || (over !== undefined && ways.carrierBeside(id, over) === this.id);
    };
    return within(Math.min(Math.max(usualMs, this.#limits.closeTimeoutMs), drainMsMax), async (late) => {
      await nextTurn(); // The other members may be told to stop in this turn.
      const others = [...machine.members.values()].filter(isCarried).map(async ({ leaving }) => leaving);
      await Promise.race([Promise.all(others), late.aborted || once(late, 'abort')]);
      await dock.drained(late);
    });
  }

  async close(): Promise<void> {
    this.#options.closing?.();
    this.#leave('closed');
    const docks = [...this.#options.machine.docks.values()];
    const drained = within(this.#limits.closeTimeoutMs, async (late) => {
      for (const dock of docks) await dock.drained(late, this.id);
    });
    await Promise.all([drained, this.#direct?.close()]);
  }

  async abort(): Promise<void> {
    this.#leave('reset');
    await this.#direct?.abort();
  }

  #leave(reason: 'closed' | 'reset'): void {
    this.#stopFollowing?.();
    this.#events.hush();
    this.#life.abort();
    this.#pause?.resolve();
    this.#options.machine.leave(this, reason);
    this.#left.resolve();
  }
}

/** Runs a task with a signal that aborts after a time. Unlike `AbortSignal.timeout`, it keeps the process alive. */
async function within(timeMs: number, task: (late: AbortSignal) => Promise<void>): Promise<void> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), timeMs);
  await task(late.signal).finally(() => clearTimeout(timer));
}
