/**
 * Carries the frames of the discovery protocol between a live peer and seeds. The role decides what to tell, to ask and
 * to believe (actors/peers/discovery-search.ts).
 *
 * To the role, a seed is the link `seeds#ID`. To a seed, another peer is `NETWORK#ID`, so that limits apply by network.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Frame } from '../../../host/frames.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { isStrangerId, type NodeId } from '../../../kernel/ids.ts';
import { mayDial, rangeOf } from '../../../kernel/network/address-ranges.ts';
import type { Proxy } from '../../../live/node/proxy/proxy.ts';
import type { StartedTransport } from '../../../live/node/transport/start-transport.ts';
import type { Transport, TransportEvents } from '../../../live/node/transport/transport.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { kademliaLink, seedsMax, type DiscoveryOptions } from '../../../protocols/peers/discovery/options.ts';
import { discoveryProtocol } from '../../../protocols/peers/discovery/protocol.ts';
import type { DiscoverySettings } from '../folder.ts';
import { reachableHost } from '../invitation.ts';
import type { NodeStatus } from '../views.ts';
import { mergeSeeds, parseSeed, seedText, type Seed, type SeedPlaces } from './seed-address.ts';
import { askForSeeds, ownSeedId, seedIdAt, startSeedTransport } from './seed-transport.ts';

/** What the peer's process provides. */
export interface SeedLinksOptions {
  readonly settings: DiscoverySettings;
  /** The key of the peer's folder, which only a seed shows. */
  readonly secret: Uint8Array;
  /** The address of `--announce`. A seed is dialled under its host. */
  readonly announce: string | undefined;
  readonly save: (changed: { readonly discovery: DiscoverySettings }) => void;
  readonly log: (line: string) => void;
  readonly failed: (error: unknown) => void;
}

/** Beyond this many walks of Kademlia at once, a frame goes only to the connected seeds. */
const walksMax = 8;

const ignore = (): void => {};
const neverGone = new AbortController().signal;

/** A peer's links to the seeds. They last as long as the process, across the incarnations of the role. */
export class SeedLinks {
  readonly #options: SeedLinksOptions;
  /** This peer, if it is a seed. */
  readonly #own: Seed | undefined;
  readonly #named: readonly Seed[];
  /** The named seeds that have given their lists. Each is asked once, because a new list restarts the transport. */
  readonly #asked = new Set<Seed>();
  #learned: DiscoverySettings['learned'];
  /** The seeds of the running transport: the named ones, and then the learned ones. */
  #seeds: readonly SeedPlaces[] = [];
  #transport: StartedTransport | undefined;
  #restarted: Promise<void> = Promise.resolve();
  #proxy: Proxy | undefined;
  #role: TransportEvents | undefined;
  #walks = 0;
  #isClosed = false;

  constructor(options: SeedLinksOptions) {
    const { settings, secret, announce } = options;
    const { listen } = settings;
    this.#options = options;
    this.#learned = settings.learned;
    if (listen !== null) {
      const host = announce === undefined ? reachableHost(listen.host) : new URL(announce).hostname;
      this.#own = { host, port: listen.port, key: toHex(ed25519Node.signerOf(secret).publicKey) };
    }
    this.#named = this.#otherSeedsIn(settings.named);
  }

  #otherSeedsIn(texts: readonly string[]): Seed[] {
    const seeds = texts.map((text) => parseSeed(text)!).filter(({ key }) => key !== this.#own?.key);
    const byKey = Map.groupBy(seeds, ({ key }) => key);
    return [...byKey.values()].map(([first]) => first!).slice(0, seedsMax - 1);
  }

  #knownSeeds(): SeedPlaces[] {
    const lists = Object.values(this.#learned).map((texts) => this.#otherSeedsIn(texts));
    return mergeSeeds(this.#named, lists).slice(0, seedsMax - 1);
  }

  /** The role's `sessions.discovery`. */
  get roleOptions(): DiscoveryOptions {
    const chosen = this.#own === undefined ? this.#named : [this.#own, ...this.#named];
    const [range, another] = new Set(chosen.map(({ host }) => rangeOf(host)));
    const kademlia = { isSeed: this.#own !== undefined, range: another === undefined ? range! : 'public' };
    return { seeds: [kademliaLink], kademlia };
  }

  get status(): Pick<NodeStatus, 'seed' | 'seeds'> {
    const connected = this.#transport?.connected ?? [];
    const seeds = this.#seeds.flatMap((places, at) =>
      places.map((seed) => ({ seed: seedText(seed), connected: connected.includes(seedIdAt(at)) })),
    );
    return { ...(this.#own && { seed: seedText(this.#own) }), seeds };
  }

  /** Connects to the seeds by this route, and ends earlier connections. Rejects if a seed cannot listen. */
  connect(proxy: Proxy | undefined): Promise<void> {
    this.#proxy = proxy;
    return this.#restart();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#restart();
  }

  #restart(): Promise<void> {
    // The caller of an earlier start has received its error.
    this.#restarted = this.#restarted.catch(ignore).then(async () => {
      const former = this.#transport;
      this.#transport = undefined;
      await former?.abort();
      if (!this.#isClosed) await this.#start();
    });
    return this.#restarted;
  }

  async #start(): Promise<void> {
    const { settings, secret, log } = this.#options;
    this.#seeds = this.#knownSeeds();
    this.#transport = await startSeedTransport({
      seeds: this.#seeds,
      named: this.#named,
      own: this.#own && { secret, listen: settings.listen!, host: this.#own.host },
      proxy: this.#proxy,
      log: (line) => log(`discovery: ${line}`),
      events: {
        arrived: async (frame, gone) => this.#role?.arrived({ ...frame, from: this.#linkOf(frame.from) }, gone),
        linkUp: (id) => this.#linkUp(id),
        // The role repeats its offers, and gives up a search by itself.
        linkDown: ignore,
        refused: ignore,
        turnedAway: (reason) => this.#role?.turnedAway(reason, undefined),
      },
    });
  }

  #linkOf(id: NodeId): string {
    if (!isStrangerId(id)) return `${kademliaLink}#${id}`;
    return `${this.#transport?.open!.strangers.links.get(id)?.network ?? ''}#${id}`;
  }

  #linkUp(id: NodeId): void {
    if (isStrangerId(id)) return;
    this.#role?.linkUp(this.#linkOf(id));
    this.#learnSeedsFrom(id).catch(this.#options.failed);
  }

  async #learnSeedsFrom(id: NodeId): Promise<void> {
    const source = this.#named.find((_, at) => seedIdAt(at) === id);
    if (source === undefined || this.#asked.has(source) || this.#transport === undefined) return;
    const listed = await askForSeeds(this.#transport, id);
    if (listed === undefined || this.#isClosed) return;

    const dialable = listed.filter(({ host }) => mayDial(rangeOf(host), rangeOf(source.host)));
    this.#asked.add(source);
    this.#remember(seedText(source), dialable.map(seedText));
    if (!isDeepStrictEqual(this.#knownSeeds(), this.#seeds)) await this.#restart();
  }

  /** A list that cannot be saved is still used until the process ends. */
  #remember(source: string, listed: readonly string[]): void {
    const { settings, save, log } = this.#options;
    if (isDeepStrictEqual(listed, this.#learned[source] ?? [])) return;

    this.#learned = { ...this.#learned, [source]: listed };
    try {
      save({ discovery: { ...settings, learned: this.#learned } });
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      log(`discovery: the learned seeds are not saved for the next start: ${error.message}`);
    }
  }

  #sendTo(id: NodeId, frame: Frame): void {
    if (id !== ownSeedId) return this.#transport?.send({ ...frame, to: id });
    const arrived = { ...frame, from: this.#linkOf(id) };
    setImmediate(() => this.#role?.arrived(arrived, neverGone).catch(this.#options.failed));
  }

  /** The connected seeds get the frame at once, and others when the walk towards its key reaches them. */
  #sendToHolders(frame: Frame): void {
    const transport = this.#transport;
    const reached = new Set<NodeId>();
    const sendOnce = (id: NodeId): void => {
      if (!reached.has(id) && !isStrangerId(id)) this.#sendTo(id, frame);
      reached.add(id);
    };
    if (this.#own !== undefined) sendOnce(ownSeedId);
    for (const id of transport?.connected ?? []) sendOnce(id);
    if (transport === undefined || this.#walks >= walksMax) return;

    this.#walks += 1;
    void transport
      .open!.discovery.walk(fromHex(frame.message['key'] as string), sendOnce)
      .catch(ignore) // A walk that runs out of time has reached the seeds that answer.
      .finally(() => (this.#walks -= 1));
  }

  /** The transport of one incarnation: `wire`, except for the frames of discovery. */
  beside(wire: Transport, role: TransportEvents): Transport {
    const detach = (): void => {
      if (this.#role === role) this.#role = undefined;
    };
    return {
      addresses: wire.addresses,
      relayed: wire.relayed,
      get connected() {
        return wire.connected;
      },
      begin: () => void (this.#role = role),
      send: (frame) => {
        if (frame.protocol !== discoveryProtocol.name) wire.send(frame);
        else if (frame.to === kademliaLink) this.#sendToHolders(frame);
        else this.#sendTo(frame.to.slice(frame.to.indexOf('#') + 1), frame);
      },
      fetch: (peer, blobs) => wire.fetch(peer, blobs),
      ...(wire.blame && { blame: wire.blame.bind(wire) }),
      disconnect: (peer) => wire.disconnect(peer),
      pause: () => wire.pause(),
      resume: () => wire.resume(),
      close() {
        detach();
        return wire.close();
      },
      abort() {
        detach();
        return wire.abort();
      },
    };
  }
}
