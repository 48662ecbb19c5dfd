/** The part of a transport that only an open network needs, and that is loaded only there. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, PeerId } from '@libp2p/interface';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { Frame } from '../../../host/frames.ts';
import { isStrangerId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { MemoryBudget, type Holder } from '../transport/memory-budget.ts';
import { bytesOfFrames } from '../transport/outgoing-frames.ts';
import { answerQuestions, streamNameOfQuestion, type Reply } from '../transport/questions.ts';
import { mayDialAnnounced, socketOf } from './announced.ts';
import { Discovery, OtherNetwork, type DiscoveryParts } from './discovery.ts';
import { streamNameIn } from './kademlia.ts';
import { answerCall, callBytesMax, callQuestion, callTimeoutMs } from './public-calls.ts';
import { isVisitor } from './stranger-keys.ts';
import { resolveNames, Strangers } from './strangers.ts';

export { withRememberedAddresses } from './address-book.ts';
export { kademliaServices } from './kademlia.ts';

const requestStreamsMax = 24;

export class OpenNetwork {
  readonly strangers: Strangers;
  readonly discovery: Discovery;
  readonly resolveNames = resolveNames;
  readonly #parts: DiscoveryParts;
  /** The frames to strangers whose keys are being looked up. */
  readonly #waiting = new Map<NodeId, Frame[]>();
  readonly #memory: MemoryBudget;
  /** The hosts and ports that the node's owner has named. */
  readonly #chosen: Set<string>;

  constructor(parts: DiscoveryParts) {
    this.#parts = parts;
    this.#chosen = new Set(parts.bootstrap.map(socketOf));
    this.#memory = new MemoryBudget(parts.limits.bufferBytesOfStrangersMax, () => this.#holders());
    this.strangers = new Strangers(parts.open.roles, parts, this.#memory.grew);
    this.discovery = new Discovery(parts, this.strangers);
  }

  #holders(): Holder[] {
    const lookUps = Array.from(this.#waiting.values(), (frames) => ({
      heldBytes: bytesOfFrames(frames),
      shed: () => frames.splice(0).forEach((frame) => this.#parts.events.refused(frame, 'queueFull')),
    }));
    return [...this.strangers.holders, ...lookUps];
  }

  /**
   * Every dial passes here, also one of libp2p's own. An address without a peer id is the owner's. The roster's nodes are
   * trusted with their addresses, which a stranger's may name as its relay, unless they are `learned`.
   */
  mayDial(address: Multiaddr): boolean {
    const { open, roster, directory, hasProxy } = this.#parts;
    const text = address.toString();
    const peer = /\/p2p\/([^/]+)$/u.exec(text)?.[1];
    if (open.dialsAnywhere === true || peer === undefined) return true;

    const isTrusted = (id: NodeId): boolean => open.learned?.has(id) !== true;
    const member = roster.nodeOf(peer);
    if (member !== undefined && isTrusted(member)) return true;
    const metIn = member === undefined ? this.strangers.linkOf(peer)?.metIn : open.learned!.get(member);
    if (mayDialAnnounced(text, metIn ?? new Set(), hasProxy)) return true;

    const trusted = [...roster.peers()].filter(({ id }) => isTrusted(id));
    const rosterAddresses = trusted.flatMap((one) => [...one.addresses, ...directory.addressesOf(one.peerId)]);
    return (
      this.#chosen.has(socketOf(text)) || rosterAddresses.some((one) => socketOf(one.toString()) === socketOf(text))
    );
  }

  /** Call it before the libp2p node starts. */
  async listen(): Promise<void> {
    const { node, open } = this.#parts;
    const serve = (streamName: string, reply: Reply): Promise<void> =>
      node.handle(
        streamName,
        async (stream, { remotePeer }) => {
          await this.pace(remotePeer);
          await answerQuestions(stream, callTimeoutMs, reply, callBytesMax);
        },
        { maxInboundStreams: requestStreamsMax, runOnLimitedConnection: true },
      );
    await serve(streamNameIn(open, 'records'), (wanted) => this.discovery.reply(wanted));
    await serve(streamNameOfQuestion(callQuestion), (call) => answerCall(call, open.operations, this.strangers.charge));
  }

  start(): void {
    const { self, limits, over } = this.#parts;
    if (isVisitor(self)) return;
    const timer = setInterval(() => this.discovery.tend(), limits.bootstrapRetryMs);
    over.addEventListener('abort', () => clearInterval(timer), { once: true });
    this.discovery.tend();
  }

  /** Resolves when a request of the peer may be answered. */
  async pace(peer: PeerId): Promise<void> {
    const { roster, links } = this.#parts;
    const link = links.get(roster.nodeOf(peer) ?? '') ?? this.strangers.linkOf(peer);
    await link?.pace();
  }

  opened(connection: Connection): void {
    const { self, roster } = this.#parts;
    if (!roster.knows(connection.remotePeer)) connection.abort(new Error('another has taken its place'));
    else if (roster.nodeOf(connection.remotePeer) !== undefined && !isVisitor(self)) void this.#greet(connection);
  }

  /** A bootstrap address has answered. */
  bootstrapped(connection: Connection): void {
    if (this.#parts.roster.nodeOf(connection.remotePeer) === undefined) void this.#greet(connection);
  }

  /** Repeats the greeting while the connection lasts, until it has shown a node of the roster. */
  async #greet(connection: Connection): Promise<void> {
    const { limits, log, roster } = this.#parts;
    const isMember = roster.nodeOf(connection.remotePeer) !== undefined;
    while (connection.status === 'open') {
      try {
        await this.discovery.greet(connection);
        if (isMember || this.discovery.located().some(({ isUp }) => isUp)) return;
      } catch (error) {
        if (error instanceof OtherNetwork) return log(`${connection.remoteAddr} is no node of this open network`);
      }
      await sleep(limits.bootstrapRetryMs, undefined, { ref: false });
    }
  }

  /**
   * For a visitor: resolves once one of these addresses or a remembered node has answered. Rejects with an
   * `AggregateError`.
   */
  async enter(addresses: readonly string[], signal: AbortSignal): Promise<void> {
    for (const address of addresses) this.#chosen.add(socketOf(address));
    const given = addresses.map(async (address) => this.#parts.node.dial(multiaddr(address), { signal }));
    const remembered = this.discovery.located().map(async (link) => {
      await link.connect();
      return link.connection ?? Promise.reject(new Error(`${link.nodeId} does not answer`));
    });
    await Promise.any([...given, ...remembered].map(async (dialed) => this.discovery.greet(await dialed)));
  }

  /** The connected peers have no newer address of a node that is being dialed. */
  missed(peer: PeerId): void {
    const { roster } = this.#parts;
    const id = roster.nodeOf(peer) ?? roster.strangerOf(peer);
    if (id !== undefined) void this.discovery.search(id);
  }

  /** Whether a stranger of this network can have the id. */
  mayHave(id: NodeId): boolean {
    return isStrangerId(id) && this.#parts.open.roles.includes(parseNodeId(id)!.role);
  }

  send(frame: Frame): void {
    const { events, limits } = this.#parts;
    const waiting = this.#waiting.get(frame.to);
    const link = this.strangers.links.get(frame.to);
    if (link === undefined || waiting !== undefined) this.#memory.grew(frame.bytes.length);
    if (waiting !== undefined) {
      if (waiting.length < limits.strangerQueueFramesMax) waiting.push(frame);
      else events.refused(frame, 'queueFull');
    } else if (link !== undefined) link.send(frame);
    else if (this.#waiting.size < limits.strangersMax) void this.#lookUp(frame);
    else events.refused(frame, 'queueFull');
  }

  async #lookUp(first: Frame): Promise<void> {
    const { events, limits, now, over } = this.#parts;
    const { to } = first;
    const frames = [first];
    const untilMs = now() + limits.dialTimeoutMs;
    this.#waiting.set(to, frames);
    while (!this.strangers.links.has(to) && now() < untilMs && !over.aborted) {
      // The first holder that answers is enough, and a silent one delays the end of a search.
      void this.discovery.search(to);
      await sleep(limits.dialRetryMs / 5);
    }
    this.#waiting.delete(to);
    const link = this.strangers.links.get(to);
    if (link === undefined) events.linkDown(to, 'unreachable');
    else for (const frame of frames) link.send(frame);
  }
}
