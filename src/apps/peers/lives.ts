/**
 * Runs the role `peer` on a live node. When the journal of one life is full, the next life begins, on the same port.
 */
import { peers } from '../../actors/peers/system.ts';
import { cachedRunners, computeThreads } from '../../compute/task-runners.ts';
import { assert } from '../../kernel/assert.ts';
import { BlobStore, isBlobRef } from '../../kernel/blobs.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { seedKey } from '../../kernel/draws.ts';
import { limits } from '../../kernel/limits.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import { LiveNode, type LiveNodeOptions } from '../../live/node/host/live-node.ts';
import { unconducted } from '../../live/node/host/orders.ts';
import { isOnion, type Proxy } from '../../live/node/proxy/proxy.ts';
import { withoutJournal, type NodeFolder } from '../../live/node/storage/node-folder.ts';
import type { TransportEvents } from '../../live/node/transport/transport.ts';
import type { WebSocketTransport } from '../../live/node/websocket/transport.ts';
import { JournalLimit } from '../../live/service/journal-limit.ts';
import { wallClock } from '../../live/service/live-network.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { codeId } from '../../scenario/identity.ts';
import { loadScenario } from '../../scenario/load.ts';
import { prepareSections, specificationsOf } from '../../scenario/prepare.ts';
import type { Listen } from './folder.ts';
import { reachableHost } from './invitation.ts';
import { refusalFor } from './reasons.ts';
import { OperationRefused } from './refused.ts';
import { startWire, wireRole } from './wire.ts';

export interface LivesOptions {
  readonly folder: NodeFolder;
  readonly listen: Listen;
  readonly proxy: Proxy | undefined;
  readonly announce: string | undefined;
  /** 0 keeps no journal. */
  readonly journalBytesMax: number;
  readonly wrote: (entry: JournalEntry) => void;
  readonly log: (line: string) => void;
  /** The actor crashed, or a later life could not begin. */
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

export class Lives {
  readonly #options: LivesOptions;
  readonly #pool = computeThreads(1, [], false, ['peer']);
  readonly #blobs = new BlobStore(sha256Node, limits.liveBlobBytesBeforeCollection);
  readonly #pinned: Value[] = [];
  readonly #underWay = new Set<Promise<unknown>>();
  readonly #limit: JournalLimit;
  #listen: Listen;
  #proxy: Proxy | undefined;
  #wire: WebSocketTransport | undefined;
  #node: Promise<LiveNode>;
  #current: LiveNode | undefined;
  #isClosed = false;

  constructor(options: LivesOptions) {
    this.#options = options;
    this.#listen = options.listen;
    this.#proxy = options.proxy;
    this.#limit = new JournalLimit(options.folder.path, options.journalBytesMax, Math.random(), () => this.#renew());
    this.#node = this.#begin();
  }

  /** Where the node listens, once it does. Rejects if it cannot start. */
  listening(): Promise<Listen> {
    return this.#node.then(() => this.#listen);
  }

  get proxy(): WebSocketTransport['proxy'] {
    return this.#wire!.proxy;
  }

  /** What transport, host and role have refused in this life, by reason. */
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
    // The old life ends at once, so that it cannot send its address by the new route.
    void this.#current?.stop();
    this.#renew();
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
    this.#underWay.add(asked);
    const outcome = await asked.finally(() => this.#underWay.delete(asked));
    if ('result' in outcome)
      return mapFields(outcome.result as ValueMap, (value) => (isBlobRef(value) ? blobs.get(value) : value));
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
  async #begin(): Promise<LiveNode> {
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
    const sessions = { ...(config['sessions'] as ValueMap), ...(this.#advertises ? { advertise: this.address } : {}) };
    try {
      const specification = { ...rest, role: wireRole(role), config: { ...config, sessions } };
      const node = this.#newNode({ ...configured, specification }, async (ofNode) => {
        events = ofNode;
        return wire;
      });
      this.#current = node;
      await node.start();
      return node;
    } catch (error) {
      await wire.abort();
      throw error;
    }
  }

  #newNode(configured: Configured, startTransport: LiveNodeOptions['startTransport']): LiveNode {
    const { folder, journalBytesMax, wrote, failed } = this.#options;
    const blobs = this.#blobs;
    return new LiveNode({
      ...configured,
      blobs,
      folder: journalBytesMax > 0 ? folder : withoutJournal(folder),
      pinned: this.#pinned,
      runner: cachedRunners(this.#pool)(blobs),
      sha256: sha256Node,
      root: seedKey(1, 0),
      // There is no roster whose signatures could be checked. Sessions authenticate the messages.
      signer: { sign: (_, bytes) => ed25519Node.signerOf(folder.secret).sign(bytes), verify: () => false },
      now: wallClock(),
      code: codeId(),
      standing: unconducted,
      dice: () => Number(crypto.getRandomValues(new BigUint64Array(1))[0]! >> 11n),
      watcher: {
        wrote: (entry) => {
          if (journalBytesMax > 0 || entry.entry === 'life') this.#limit.wrote(entry);
          this.#pinAnswer(entry);
          wrote(entry);
        },
        settled: () => {},
      },
      report: (said) => {
        if (said.kind === 'ended' && said.how === 'crashed')
          failed(new OperationRefused('broken', `the peer crashed: ${said.words}`));
      },
      startTransport,
    });
  }

  /** Operations under way end in the old life, and later ones wait for the new one. */
  #renew(): void {
    if (this.#isClosed) return;
    this.#node = Promise.all([this.#node, Promise.allSettled(this.#underWay)])
      .then(([node]) => node.stop())
      .then(() => this.#begin());
    this.#node.catch(this.#options.failed);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const leave = (node: LiveNode): Promise<void> =>
      node.operate('peers.disconnect', {}, [], AbortSignal.timeout(5_000)).then(() => node.stop());
    await this.#node.then(leave, () => {}); // A life that could not begin has reported its error.
    await this.#pool.close();
  }
}
