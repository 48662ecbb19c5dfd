/**
 * Runs the role `peer` on a live node. When the journal of one incarnation is full, the next incarnation begins, on the
 * same port.
 */
import { peers } from '../../actors/peers/system.ts';
import { cachedRunners, computeThreads } from '../../compute/task-runners.ts';
import { assert } from '../../kernel/assert.ts';
import { isBlobRef, type BlobStore } from '../../kernel/blobs.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import type { LiveNode, LiveNodeOptions } from '../../live/node/host/live-node.ts';
import { isOnion, type Proxy } from '../../live/node/proxy/proxy.ts';
import { withoutJournal, type NodeFolder } from '../../live/node/storage/node-folder.ts';
import type { TransportEvents } from '../../live/node/transport/transport.ts';
import type { WebSocketTransport } from '../../live/node/websocket/transport.ts';
import { newLiveBlobStore, startIncarnation } from '../../live/service/incarnation.ts';
import { JournalLimit } from '../../live/service/journal-limit.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { codeId } from '../../scenario/identity.ts';
import { loadScenario } from '../../scenario/load.ts';
import { prepareSections, specificationsOf } from '../../scenario/prepare.ts';
import type { SeedLinks } from './discovery/seed-links.ts';
import type { Listen } from './folder.ts';
import { reachableHost } from './invitation.ts';
import { refusalFor } from './reasons.ts';
import { OperationRefused } from './refused.ts';
import { startWire, wireRole } from './wire.ts';

export interface SupervisorOptions {
  readonly folder: NodeFolder;
  readonly listen: Listen;
  readonly proxy: Proxy | undefined;
  readonly announce: string | undefined;
  /** Undefined while discovery is off. */
  readonly seeds?: SeedLinks | undefined;
  /** 0 keeps no journal. */
  readonly journalBytesMax: number;
  readonly wrote: (entry: JournalEntry) => void;
  readonly log: (line: string) => void;
  /** The actor crashed, or a later incarnation could not begin. */
  readonly failed: (error: unknown) => void;
}

const mapFields = (fields: ValueMap, map: (value: Value) => Value): ValueMap =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value)]));

const forwarded = (target: () => TransportEvents | undefined): TransportEvents => ({
  arrived: async (...event) => target()?.arrived(...event),
  linkUp: (...event) => target()?.linkUp(...event),
  linkDown: (...event) => target()?.linkDown(...event),
  refused: (...event) => target()?.refused(...event),
  turnedAway: (...event) => target()?.turnedAway(...event),
});

type Configured = Pick<LiveNodeOptions, 'specification' | 'tasks' | 'environment'>;

const scenarioText =
  'name: peer\nnodes: { peer: 1 }\nsessions: { identity: own, strangers: ask }\nexpect: [sometimes: session-opened]\n';

/** The deadline of a handshake includes the dial, for which a proxy has 30 s and the peer 10 s more. */
const behindProxy = ['sessions.limits.timeout=50s'];

/** The role gets its defaults in the same way as in a simulation: from a scenario, which has this one node. */
async function configure(folder: NodeFolder, blobs: BlobStore, hasProxy: boolean): Promise<Configured> {
  const loaded = await loadScenario({
    file: 'peer.yaml',
    text: scenarioText,
    overrides: hasProxy ? behindProxy : [],
    systems: [peers],
  });
  assert(loaded.kind === 'loaded', () => `the scenario of a live peer is refused: ${JSON.stringify(loaded)}`);
  const { scenario, registry } = loaded;
  const sections = prepareSections(scenario, registry, { files: new Map(), gunzip: gunzipData }, blobs);
  const { publicKey } = ed25519Node.signerOf(folder.secret);
  const [specification] = specificationsOf(scenario, registry, sections, { publicKeyOf: () => publicKey });
  return { specification: specification!, tasks: registry.tasks, environment: scenario.weather };
}

export class PeerSupervisor {
  readonly #options: SupervisorOptions;
  readonly #pool = computeThreads(1, [], false, ['peer']);
  readonly #blobs = newLiveBlobStore();
  readonly #pinned: Value[] = [];
  readonly #pendingOperations = new Set<Promise<unknown>>();
  readonly #journalLimit: JournalLimit;
  #listen: Listen;
  #proxy: Proxy | undefined;
  #wire: WebSocketTransport | undefined;
  #node: Promise<LiveNode>;
  #current: LiveNode | undefined;
  #isClosed = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#listen = options.listen;
    this.#proxy = options.proxy;
    this.#journalLimit = new JournalLimit(options.folder.path, options.journalBytesMax, Math.random(), () =>
      this.#restart(),
    );
    this.#node = this.#start();
  }

  /** Where the node listens, once it does. Rejects if it cannot start. */
  listening(): Promise<Listen> {
    return this.#node.then(() => this.#listen);
  }

  get proxy(): WebSocketTransport['proxy'] {
    return this.#wire!.proxy;
  }

  /** What transport, host and role have refused in this incarnation, by reason. */
  get refused(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#current?.counters.rejected ?? []);
  }

  /** Where others dial this node. Behind a proxy, the transport accepts only calls from this machine. */
  get address(): string {
    const host = this.#proxy === undefined ? reachableHost(this.#listen.host) : '127.0.0.1';
    return this.#options.announce ?? `ws://${host}:${this.#listen.port}/ws`;
  }

  /**
   * Whether the role tells the peers that it dials where to call back. Through a proxy, an IP address would reveal the
   * node. On a direct connection, an onion address would reveal where its service runs.
   */
  get #advertises(): boolean {
    return (this.#proxy !== undefined) === isOnion(new URL(this.address).hostname);
  }

  async setProxy(proxy: Proxy | undefined): Promise<void> {
    const advertised = this.#advertises;
    this.#proxy = proxy;
    this.#wire?.setProxy(proxy);
    if (advertised === this.#advertises) return;
    // The old incarnation ends at once, so that it cannot send its address by the new route.
    void this.#current?.stop();
    this.#restart();
    await this.#node;
  }

  /** Fields of bytes travel to and from the actor as blobs. */
  async operate(
    name: string,
    input: ValueMap,
    privateFields: readonly string[],
    signal: AbortSignal,
  ): Promise<ValueMap> {
    const blobs = this.#blobs;
    const stored = (value: Value): Value => (value instanceof Uint8Array ? blobs.put(value) : value);
    const asked = this.#node.then((node) => node.operate(name, mapFields(input, stored), privateFields, signal));
    this.#pendingOperations.add(asked);
    const outcome = await asked.finally(() => this.#pendingOperations.delete(asked));
    if ('result' in outcome) {
      return mapFields(outcome.result as ValueMap, (value) => (isBlobRef(value) ? blobs.get(value) : value));
    }
    throw refusalFor(outcome.declined);
  }

  /** Keeps the blobs of an answer from being collected at the end of its step, before `operate` has read them. */
  #pinAnswer(entry: JournalEntry): void {
    if (entry.entry !== 'command' || (entry.command as ValueMap)['type'] !== 'answer') return;
    if (this.#pinned.push(entry.command) === 1) setImmediate(() => this.#pinned.splice(0));
  }

  /**
   * The transport starts first, because the role's configuration names its port. No event can come before the node has
   * started.
   */
  async #start(): Promise<LiveNode> {
    const hasProxy = this.#proxy !== undefined;
    const {
      specification: { role, config, ...rest },
      ...configured
    } = await configure(this.#options.folder, this.#blobs, hasProxy);
    let events: TransportEvents | undefined;
    const wire = await startWire({
      listen: this.#listen,
      events: forwarded(() => events),
      blobs: this.#blobs,
      protocols: role.protocols,
      log: this.#options.log,
    });
    wire.setProxy(this.#proxy); // Before the actor's first step, and so before its first dial.
    this.#wire = wire;
    this.#listen = { ...this.#listen, port: Number(new URL(wire.addresses[0]!).port || 80) };
    const { seeds } = this.#options;
    const sessions = {
      ...(config['sessions'] as ValueMap),
      ...(this.#advertises ? { advertise: this.address } : {}),
      ...(seeds && { discovery: seeds.roleOptions }),
    };
    try {
      const specification = { ...rest, role: wireRole(role), config: { ...config, sessions } };
      this.#current = await this.#startNode({ ...configured, specification }, async (ofNode) => {
        events = ofNode;
        return seeds?.beside(wire, ofNode) ?? wire;
      });
      return this.#current;
    } catch (error) {
      await wire.abort();
      throw error;
    }
  }

  /** A peer has no roster whose signatures it could check. Sessions authenticate its messages. */
  #startNode(configured: Configured, startTransport: LiveNodeOptions['startTransport']): Promise<LiveNode> {
    const { folder, journalBytesMax, wrote, failed } = this.#options;
    const blobs = this.#blobs;
    return startIncarnation({
      ...configured,
      blobs,
      folder: journalBytesMax > 0 ? folder : withoutJournal(folder),
      pinned: this.#pinned,
      runner: cachedRunners(this.#pool)(blobs),
      code: codeId(),
      watcher: {
        wrote: (entry) => {
          if (journalBytesMax > 0 || entry.entry === 'life') this.#journalLimit.wrote(entry);
          this.#pinAnswer(entry);
          wrote(entry);
        },
        settled: this.#journalLimit.settled,
      },
      crashed: (message) => failed(new OperationRefused('broken', `the peer crashed: ${message}`)),
      startTransport,
    });
  }

  /** Operations under way end in the old incarnation, and later ones wait for the new one. */
  #restart(): void {
    if (this.#isClosed) return;
    this.#node = Promise.all([this.#node, Promise.allSettled(this.#pendingOperations)])
      .then(([node]) => node.stop())
      .then(() => this.#start());
    this.#node.catch(this.#options.failed);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const leave = (node: LiveNode): Promise<void> =>
      node.operate('peers.disconnect', {}, [], AbortSignal.timeout(5_000)).then(() => node.stop());
    await this.#node.then(leave, () => {}); // An incarnation that could not begin has reported its error.
    await this.#pool.close();
  }
}
