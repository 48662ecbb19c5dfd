/**
 * Starts each incarnation of the peer of `orrery peer start`. This peer has no roster, uses WebSockets, and keeps its
 * port across incarnations.
 */
import { peers } from '../../actors/peers/system.ts';
import { ProgramRunner } from '../../compute/program-runner.ts';
import { cachedRunners, computeThreads } from '../../compute/task-runners.ts';
import type { ThreadPool } from '../../compute/threads.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { BlobStore } from '../../kernel/storage/blobs.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import type { LiveNode, LiveNodeOptions } from '../../live/node/host/live-node.ts';
import { isOnion, type Proxy } from '../../live/node/proxy/proxy.ts';
import { withoutJournal, type NodeFolder } from '../../live/node/storage/node-folder.ts';
import type { TransportEvents } from '../../live/node/transport/transport.ts';
import { urlOf } from '../../live/node/websocket/dial.ts';
import type { WebSocketTransport } from '../../live/node/websocket/transport.ts';
import { JournalLimit } from '../../live/service/data/journal-limit.ts';
import type { LoadedScenario } from '../../live/service/data/node-needs.ts';
import { newLiveBlobStore, startIncarnation } from '../../live/service/incarnation.ts';
import { Supervisor, type Launched, type Report } from '../../live/service/supervisor/supervisor.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import type { Allowed } from '../../protocols/peers/training/rules.ts';
import { codeId } from '../../scenario/identity.ts';
import { loadScenario } from '../../scenario/load.ts';
import { prepareSections, specificationsOf } from '../../scenario/prepare.ts';
import { problemText } from '../../scenario/problems.ts';
import { ownRolesOf } from '../../scenario/roles/role-files.ts';
import { programOfNodes, programOfTasks } from '../../scenario/subprocesses/programs.ts';
import { ActorCalls, type PeerIncarnation } from './actor-calls.ts';
import type { SeedLinks } from './discovery/seed-links.ts';
import type { Listen } from './folder.ts';
import { reachableHost } from './invitation.ts';
import type { OperatedPeer } from './operator.ts';
import { makeRefusalFromReason } from './reasons.ts';
import { OperationRefused } from './refused.ts';
import { startWire, wireRole } from './wire.ts';

export interface LonePeerOptions {
  readonly folder: NodeFolder;
  readonly listen: Listen;
  readonly proxy: Proxy | undefined;
  readonly announce: string | undefined;
  /** Undefined while discovery is off. */
  readonly seeds?: SeedLinks | undefined;
  /** Its paths and its command count from the working folder. */
  readonly allowed?: Allowed | undefined;
  /** 0 keeps no journal. */
  readonly journalBytesMax: number;
  readonly wrote: (entry: JournalEntry) => void;
  readonly log: (line: string) => void;
  /** The actor crashed, or a later incarnation could not begin. */
  readonly failed: (error: unknown) => void;
}

const forwarded = (target: () => TransportEvents | undefined): TransportEvents => ({
  arrived: async (...event) => target()?.arrived(...event),
  linkUp: (...event) => target()?.linkUp(...event),
  linkDown: (...event) => target()?.linkDown(...event),
  refused: (...event) => target()?.refused(...event),
  turnedAway: (...event) => target()?.turnedAway(...event),
});

type Configured = Pick<LiveNodeOptions, 'specification' | 'tasks' | 'environment'>;

/** On a slow line, one frame of a shard takes minutes. The pings of the WebSocket still notice a dead peer in 40 s. */
const frameMsMax = 600_000;

const scenarioText = `name: peer
nodes: { peer: 1 }
sessions: { identity: own, strangers: ask, limits: { pingAfter: ${frameMsMax}ms } }
peerWork: { waitsBySize: true }
expect: [sometimes: session-opened]
`;

/** The deadline of a handshake includes the dial, for which a proxy has 30 s and the peer 10 s more. */
const behindProxy = ['sessions.limits.timeout=50s'];

const file = 'peer.yaml';

/** The role gets its defaults in the same way as in a simulation: from a scenario, which has this one node. */
async function loadPeer(allowed: Allowed, { hasProxy }: { readonly hasProxy: boolean }): Promise<LoadedScenario> {
  const modelOverrides = Object.entries(allowed).map(([key, value]) => `peerWork.${key}=${JSON.stringify(value)}`);
  const overrides = [...modelOverrides, ...(hasProxy ? behindProxy : [])];
  const loaded = await loadScenario({ file, text: scenarioText, overrides, systems: [peers] });
  if (loaded.kind === 'loaded') return loaded;
  throw new OperationRefused('invalid', loaded.problems.map(problemText).join('; '));
}

function configure(folder: NodeFolder, blobs: BlobStore, loaded: LoadedScenario): Configured {
  const { scenario, registry } = loaded;
  const sections = prepareSections(scenario, registry, { files: new Map(), gunzip: gunzipData }, blobs);
  const { publicKey } = ed25519Node.signerOf(folder.secret);
  const [specification] = specificationsOf(scenario, registry, sections, { publicKeyOf: () => publicKey });
  return { specification: specification!, tasks: registry.tasks, environment: scenario.weather };
}

/** Call `start` first, and `close` even if that fails. */
export class LonePeer implements OperatedPeer {
  readonly #options: LonePeerOptions;
  /** Loaded at the start, so that all incarnations have the code that the threads have. */
  #scenarios: Record<'direct' | 'proxied', LoadedScenario> | undefined;
  #pool: ThreadPool | undefined;
  #trainer: ProgramRunner | undefined;
  readonly #blobs = newLiveBlobStore();
  readonly #supervisor = new Supervisor({ begin: (report) => this.#begin(report) });
  readonly calls = new ActorCalls(this.#supervisor);
  readonly #journalLimit: JournalLimit;
  #listen: Listen;
  #proxy: Proxy | undefined;
  #wire: WebSocketTransport | undefined;
  #launched: Launched | undefined;

  constructor(options: LonePeerOptions) {
    this.#options = options;
    this.#listen = options.listen;
    this.#proxy = options.proxy;
    this.#journalLimit = new JournalLimit(options.folder.path, options.journalBytesMax, Math.random(), () =>
      this.calls.restartWhenAnswered(),
    );
  }

  /** Gives the address at which the node listens. Rejects if it cannot start. */
  async start(): Promise<Listen> {
    const { allowed = {} } = this.#options;
    const direct = await loadPeer(allowed, { hasProxy: false });
    this.#scenarios = { direct, proxied: await loadPeer(allowed, { hasProxy: true }) };
    this.#pool = computeThreads(1, ownRolesOf(direct.scenario, file), false, ['peer']);
    const trainer = programOfNodes(direct.scenario, direct.registry, file);
    this.#trainer = new ProgramRunner(trainer ?? programOfTasks(direct.registry.tasks.values()));
    this.#launched = await this.#supervisor.launch(
      (words) => new OperationRefused('broken', `the peer crashed: ${words}`),
    );
    this.#launched.failure.catch(this.#options.failed);
    return this.#listen;
  }

  get proxy(): WebSocketTransport['proxy'] {
    return this.#wire!.proxy;
  }

  checkAddress(address: string): void {
    if (urlOf(address) !== undefined) return;
    throw new OperationRefused('invalid', 'address: write ws://HOST:PORT/ws or HOST:PORT');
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
    this.#supervisor.restart();
    if ((await this.#supervisor.running()) === undefined) throw makeRefusalFromReason('nodeStopped');
  }

  /**
   * The transport starts first, because the role's configuration names its port. No event can come before the node has
   * started.
   */
  async #begin(report: Report): Promise<PeerIncarnation> {
    const loaded = this.#scenarios![this.#proxy === undefined ? 'direct' : 'proxied'];
    const {
      specification: { role, config, ...rest },
      ...configured
    } = configure(this.#options.folder, this.#blobs, loaded);
    let events: TransportEvents | undefined;
    const wire = await startWire({
      listen: this.#listen,
      events: forwarded(() => events),
      blobs: this.#blobs,
      protocols: role.protocols,
      limits: { stallLimitMs: frameMsMax },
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
      const node = await this.#startNode({ ...configured, specification }, report, async (ofNode) => {
        events = ofNode;
        return seeds?.beside(wire, ofNode) ?? wire;
      });
      return { node, blobs: this.#blobs };
    } catch (error) {
      await wire.abort();
      throw error;
    }
  }

  /** A peer has no roster whose signatures it could check. Sessions authenticate its messages. */
  #startNode(
    configured: Configured,
    report: Report,
    startTransport: LiveNodeOptions['startTransport'],
  ): Promise<LiveNode> {
    const { folder, journalBytesMax, wrote } = this.#options;
    const blobs = this.#blobs;
    return startIncarnation({
      ...configured,
      blobs,
      folder: journalBytesMax > 0 ? folder : withoutJournal(folder),
      runner: this.#trainer!.beside(cachedRunners(this.#pool!))(blobs),
      code: codeId(),
      watcher: {
        wrote: (entry) => {
          if (journalBytesMax > 0 || entry.entry === 'life') this.#journalLimit.wrote(entry);
          this.calls.wrote(entry);
          wrote(entry);
        },
        settled: this.#journalLimit.settled,
      },
      report,
      startTransport,
    });
  }

  async close(): Promise<void> {
    if (this.#launched !== undefined) {
      await this.#supervisor.operate('peers.disconnect', {}, [], AbortSignal.timeout(5_000));
      await this.#launched.stop();
    }
    await this.#trainer?.close();
    await this.#pool?.close();
  }
}
