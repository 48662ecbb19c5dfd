/**
 * Runs a scenario in a live world: the same actors, in real time, over real connections.
 *
 * While it runs, nodes write their journals and a fault injector strikes them. When it is over the journals are fed in
 * order to the same judge as for simulated runs, and the folder is of the same form.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { createAccelerator } from '../../compute/backends.ts';
import { ProgramRunner } from '../../compute/program-runner.ts';
import { cachedRunners, computeThreads } from '../../compute/task-runners.ts';
import { secretBytes } from '../../crypto/identity.ts';
import { isAwaited } from '../../faults/calls/plan.ts';
import { inVersion } from '../../host/actor.ts';
import { PlacementTally } from '../../judge/acceleration.ts';
import { calledWords, concludedWords, type Finding } from '../../judge/verdict.ts';
import { assert } from '../../kernel/assert.ts';
import { seedKey } from '../../kernel/draws.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { NodeReport } from '../../live/node/host/orders.ts';
import type { Peer } from '../../live/node/transport/transport.ts';
import { lastLogLines, withLastLines } from '../../live/service/monitoring/last-lines.ts';
import { attachedFor, castOf, runClock, type LiveNetwork } from '../../live/service/network/live-network.ts';
import { writeNetwork } from '../../live/service/network/network-file.ts';
import { nodeIdsOf, rosterText } from '../../live/service/network/roster.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { stopIdlePrograms } from '../../platform/subprocesses/program-pool.ts';
import { installNodeTripwires } from '../../platform/tripwires.ts';
import { codeId } from '../../scenario/identity.ts';
import { liveRefusals } from '../../scenario/live-refusals.ts';
import { digestOfFile, prepareSections } from '../../scenario/prepare.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { ownRolesOf } from '../../scenario/roles/role-files.ts';
import { programOf } from '../../scenario/subprocesses/programs.ts';
import { concludeRun, takeFolder } from '../conclude.ts';
import { listAwaited } from '../execute.ts';
import type { RunFolder } from '../folder.ts';
import { nodesFolder, runFiles } from '../folder/place.ts';
import { JudgedRun, type FinishedRun, type Judged, type JudgedEnd } from '../judged-run.ts';
import { keepInputs } from '../keep-inputs.ts';
import { OutcomeWatch } from '../outcome.ts';
import type { RunOptions, RunResult, Standing } from '../result.ts';
import { simulateBaseline } from '../simulate.ts';
import { callJournalIn, journalsWithCalls, type CallEntry } from './call-journal.ts';
import { conductedFile, noteConducted } from './conducted-file.ts';
import { FaultInjector, type InjectedEnd, type InjectorEvent } from './fault-injection/fault-injector.ts';
import type { HearReport, Launcher } from './fault-injection/launcher.ts';
import { NodeBackups } from './fault-injection/node-backups.ts';
import { LocalLauncher } from './local-launcher.ts';
import { isPortFree, reservePorts } from './ports.ts';
import { ProcessLauncher } from './process-launcher.ts';
import { RunBlobs } from './run-blobs.ts';
import { ToldRun } from './told-run.ts';

/**
 * Executes a scenario live. Throws `FolderRefused`, `SectionRefused` or `BackendUnavailable`, after which nothing is
 * left.
 */
export async function runLive(written: ResolvedScenario, registry: Registry, options: RunOptions): Promise<RunResult> {
  assert(options.folder !== undefined, 'a live run needs a folder for its journals');
  const [refusal] = liveRefusals(written, registry.adversaries, registry.roles);
  if (refusal !== undefined) throw new SectionRefused(refusal, []);
  const scenario = await simulateBaseline(written, registry, options);
  installNodeTripwires();
  const folder = takeFolder(options.folder, registry, options);
  try {
    const finishInputs = keepInputs(folder, scenario, registry, options);
    const finished = await runOnFreePorts(scenario, registry, options, folder);
    return await concludeRun(scenario, registry, finished, options, folder, finishInputs());
  } catch (error) {
    folder.abandon();
    throw error;
  }
}

/** A run chooses its ports at most this often. After that, a port in use is reported as the crash of its node. */
const portChoicesMax = 3;

/** Starts again on other ports if another program took one before its node listened. No actor has stepped by then. */
async function runOnFreePorts(
  scenario: ResolvedScenario,
  registry: Registry,
  options: RunOptions,
  folder: RunFolder,
): Promise<FinishedRun> {
  const portCount = scenario.world === 'tcp' ? nodeIdsOf(scenario.nodes).length : 0;
  for (let choice = 1; ; choice += 1) {
    const reservation = await reservePorts(portCount);
    try {
      const run = new LiveRun(scenario, registry, options, folder, reservation.ports);
      const finished = await run.run({ mayChooseAgain: choice < portChoicesMax });
      if (finished !== 'portTaken') return finished;
    } finally {
      reservation.release();
    }
    rmSync(join(folder.writtenPath, nodesFolder), { recursive: true, force: true });
  }
}

type RunNetwork = LiveNetwork & { readonly shared: RunBlobs };

/** A network with new keys, and their secret seeds. `ports` has one for each node in the world `tcp`. */
export function networkOnThisMachine(
  scenario: ResolvedScenario,
  registry: Registry,
  options: Pick<RunOptions, 'files' | 'webGpu'>,
  ports: readonly number[],
  originNs: bigint,
): { readonly network: RunNetwork; readonly secrets: ReadonlyMap<NodeId, Uint8Array> } {
  const shared = new RunBlobs(sha256Node);
  const sections = prepareSections(scenario, registry, { ...options, gunzip: gunzipData }, shared);
  const secrets = new Map(
    nodeIdsOf(scenario.nodes).map((id) => [id, crypto.getRandomValues(new Uint8Array(secretBytes))]),
  );
  const medium = scenario.world === 'tcp' ? 'tcp' : 'memory';
  // Runs in one process share the memory transport, so each needs its own addresses.
  const addressOf = (id: NodeId, index: number): string =>
    medium === 'tcp' ? `/ip4/127.0.0.1/tcp/${ports[index]}` : `/memory/${originNs}-${id}`;
  const peers = [...secrets].map(([id, secret], index): Peer => {
    const { publicKey } = ed25519Node.signerOf(secret);
    return { id, publicKey, addresses: [addressOf(id, index)] };
  });
  const { webGpu = [] } = options;
  const casting = { scenario, registry, sections, peers };
  const attached = attachedFor(casting, [...secrets.keys()], options.files);
  return {
    secrets,
    network: { ...casting, shared, attached, medium, webGpu, now: runClock(originNs), code: codeId() },
  };
}

/** How a live run ended, or why it was ended. */
type LiveEnd = InjectedEnd | { readonly kind: 'interrupted' } | { readonly kind: 'time' };

class LiveRun {
  readonly #options: RunOptions;
  readonly #folder: RunFolder;
  readonly #network: RunNetwork;
  readonly #secrets: ReadonlyMap<NodeId, Uint8Array>;
  readonly #ports: readonly number[];
  readonly #originNs = process.hrtime.bigint();
  readonly #began = performance.now();
  /** What was done to nodes, in order of time. */
  readonly #events: InjectorEvent[] = [];
  /** When the run began to stop its nodes. */
  #overAtUs = Infinity;
  #haveAllStarted = false;

  constructor(
    scenario: ResolvedScenario,
    registry: Registry,
    options: RunOptions,
    folder: RunFolder,
    ports: readonly number[],
  ) {
    this.#options = options;
    this.#folder = folder;
    this.#ports = ports;
    const { network, secrets } = networkOnThisMachine(scenario, registry, options, ports, this.#originNs);
    this.#network = network;
    this.#secrets = secrets;
  }

  async run({ mayChooseAgain }: { readonly mayChooseAgain: boolean }): Promise<FinishedRun | 'portTaken'> {
    const { webGpu = [], sections, registry } = this.#network;
    const trial = webGpu.length === 0 ? undefined : await createAccelerator();
    await trial?.open(sections, registry).finally(() => trial.close());
    const placements = trial && new PlacementTally(trial.numerics);
    const place = join(this.#folder.writtenPath, nodesFolder);
    // The public keys suffice to rebuild the nodes' configuration; ports mean nothing after the run.
    this.#folder.writeRoster(rosterText(this.#network.peers.map((peer) => ({ ...peer, addresses: [] }))));
    const progress = new LiveProgress(this.#network, this.#options);
    const hear: HearReport = (node, report) => {
      if (report.kind === 'trained') return placements?.add(node, report.placement);
      progress.hear(node, report, () => ({ nodesUp: injector.nodesUp(), activeFaults: injector.activeFaults() }));
      injector.hear(node, report);
    };
    const launcher = launcherOf({
      network: this.#network,
      originNs: this.#originNs,
      runFolder: this.#folder.writtenPath,
      folder: place,
      secrets: this.#secrets,
      options: this.#options,
      hear,
    });
    let injector: FaultInjector;
    try {
      injector = this.#injectorOf(launcher, hear);
    } catch (error) {
      await launcher.close();
      throw error;
    }
    let end: LiveEnd;
    try {
      end = await this.#conduct(injector);
      // A terminal's Ctrl-C also reaches processes that are still loading their code, and their exit may be noticed
      // first.
      if (this.#options.signal.aborted) end = { kind: 'interrupted' };
    } finally {
      this.#overAtUs = this.#network.now();
      injector.close();
      await launcher.close();
    }
    if (end.kind === 'crashed' && mayChooseAgain && (await this.#wasPortTaken())) return 'portTaken';
    if (end.kind === 'crashed') {
      end = { ...end, words: withLastLines(end.words, lastLogLines(join(place, end.node), end.node)) };
    }
    const finished = this.#judge(place, end, injector);
    // The keys were made for this run alone, and are not needed any more.
    for (const node of this.#secrets.keys()) rmSync(join(place, node, 'identity.pem'), { force: true });
    rmSync(join(place, 'network.cbor'), { force: true });
    rmSync(join(place, conductedFile), { force: true });
    rmSync(callJournalIn(place), { force: true });
    return placements === undefined ? finished : { ...finished, acceleration: placements.acceleration };
  }

  /** Whether the start failed and a port is in use, although all processes of the run have ended. */
  async #wasPortTaken(): Promise<boolean> {
    if (this.#haveAllStarted) return false;
    return (await Promise.all(this.#ports.map(isPortFree))).includes(false);
  }

  #injectorOf(launcher: Launcher, hear: HearReport): FaultInjector {
    const { scenario, now } = this.#network;
    const nodes = [...this.#secrets.keys()];
    const cast = castOf(this.#network);
    const concluding = nodes.filter((id) => isAwaited(cast.get(id)!, scenario.calls !== undefined));
    const root = seedKey(scenario.seed, scenario.salt);
    const conducted = join(this.#folder.writtenPath, nodesFolder, conductedFile);
    const note = (event: InjectorEvent): void => {
      this.#events.push(event);
      noteConducted(conducted, event);
    };
    const place = join(this.#folder.writtenPath, nodesFolder);
    const backups = new NodeBackups(place, (id, version) => inVersion(cast.get(id)!, version).role.recovery);
    const observed = ({ node, entry: { at, kind, data } }: CallEntry): void =>
      hear(node, { kind: 'observed', at, record: kind, data, awaits: null });
    const calling = { network: this.#network, place, observed };
    return new FaultInjector({
      nodes,
      concluding,
      faults: scenario.faults,
      machines: scenario.machines,
      root,
      now,
      launcher,
      backups,
      note,
      calling,
    });
  }

  /** Starts all nodes, and waits for the end. */
  async #conduct(injector: FaultInjector): Promise<LiveEnd> {
    const { signal } = this.#options;
    const { virtualTimeMaxUs } = this.#network.scenario;
    const interrupted = new Promise<LiveEnd>((resolve) => {
      if (signal.aborted) resolve({ kind: 'interrupted' });
      else signal.addEventListener('abort', () => resolve({ kind: 'interrupted' }), { once: true });
    });
    const started = Promise.all([...this.#secrets.keys()].map((id) => injector.start(id))).then(() => {});
    const early = await Promise.race([started, interrupted, injector.ended]);
    if (early !== undefined) return early;
    this.#haveAllStarted = true;
    injector.begin();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const time = new Promise<LiveEnd>((resolve) => {
      timer = setTimeout(() => resolve({ kind: 'time' }), Math.min(2 ** 31 - 1, virtualTimeMaxUs / 1_000));
    });
    return Promise.race([injector.ended, interrupted, time]).finally(() => clearTimeout(timer));
  }

  #judge(place: string, end: LiveEnd, injector: FaultInjector): FinishedRun {
    const { scenario, registry, sections, shared } = this.#network;
    const cast = castOf(this.#network);
    const data = Object.fromEntries(
      [...this.#options.files].map(([name, bytes]) => [name, digestOfFile(bytes, sha256Node)]),
    );
    const prepared = { specifications: [...cast.values()], sections, data, pinned: [] };
    const judged = new JudgedRun(scenario, registry, prepared, {
      sha256: sha256Node,
      recorder: this.#folder,
      blobs: shared,
    });
    const told = new ToldRun(judged.watcher, cast);
    told.tellWhole(journalsWithCalls(place), this.#events, this.#overAtUs);
    const { now, counters } = told;
    // A crash is attributed to the crashed node's last step; other nodes may have gone on for a moment.
    const event = (end.kind === 'crashed' ? told.lastInputOf(end.node) : undefined) ?? judged.lastEvent;
    const finding = findingOf(end, injector.unfinished(), listAwaited(injector.waits()), { at: now, event });
    const complete = end.kind !== 'crashed' && end.kind !== 'interrupted';
    const folders = Array.from(cast.keys(), (node) => join(place, node));
    return {
      ...finishWithModels(judged, folders, shared, {
        at: now,
        complete,
        because: endWords[end.kind],
        unfinished: injector.unfinished(),
        abandoned: injector.listAbandoned(),
      }),
      findings: finding === undefined ? [] : [finding],
      complete,
      data,
      events: counters.inputs,
      messages: counters.messages,
      virtualUs: now,
      wallSeconds: (performance.now() - this.#began) / 1_000,
      rejected: Object.fromEntries(counters.rejected),
      activeFaults: injector.activeFaults(),
    };
  }
}

/** Why a run ended, as the end of a sentence. */
const endWords: Readonly<Record<LiveEnd['kind'], string>> = {
  concluded: concludedWords,
  called: calledWords,
  time: 'its time was over',
  interrupted: 'it was interrupted',
  crashed: 'a node crashed',
};

/** The finding, if any, that follows from how the run ended. */
function findingOf(
  end: LiveEnd,
  unfinished: readonly NodeId[],
  awaited: readonly string[],
  { at, event }: { at: number; event: number },
): Finding | undefined {
  const base = { property: '', at, event, facts: [] };
  if (end.kind === 'crashed') {
    const { node, words, abort } = end;
    return { ...base, class: abort === undefined ? 'crash' : 'aborted', node, message: abort?.message ?? words };
  }
  if (end.kind === 'interrupted') {
    return { ...base, class: 'interrupted', node: '', message: 'the run was interrupted before its end' };
  }
  if (end.kind !== 'time' || unfinished.length === 0) return undefined;
  const message = `${unfinished.join(', ')} had not finished when ${endWords.time}`;
  return { ...base, class: 'stalled', node: unfinished[0]!, message: [message, ...awaited].join('\n') };
}

/** Finishes the judging with the last models and the checkpoint, which it looks for in the folders of the nodes. */
function finishWithModels(judged: JudgedRun, folders: readonly string[], blobs: RunBlobs, end: JudgedEnd): Judged {
  const models = [judged.model ?? [], judged.namedModels].flat();
  try {
    if (models.length === 0) return judged.finish(blobs, end);
    for (const folder of folders) {
      if (models.every((model) => blobs.named(model) !== undefined) && !judged.lacksCheckpoint) break;
      blobs.openFolder(folder);
    }
    return judged.finish(blobs, end);
  } finally {
    blobs.closeFolders();
  }
}

// Chooses what hosts the nodes of a live run: this process for the world `memory`, processes of their own for `tcp`.

export interface LaunchRequest {
  readonly network: LiveNetwork;
  /** The moment of the machine's monotonic clock at which the run began, in ns. */
  readonly originNs: bigint;
  /** The folder of the run as it is written, with the resolved scenario in it. */
  readonly runFolder: string;
  /** The parent of the node folders. */
  readonly folder: string;
  /** Secret seeds of the nodes' keys. */
  readonly secrets: ReadonlyMap<NodeId, Uint8Array>;
  readonly options: RunOptions;
  readonly hear: HearReport;
}

export function launcherOf(request: LaunchRequest): Launcher {
  return request.network.medium === 'tcp' ? processesOf(request) : ownProcessOf(request);
}

function processesOf({ network, originNs, runFolder, folder, secrets, options, hear }: LaunchRequest): Launcher {
  mkdirSync(folder, { recursive: true });
  void stopIdlePrograms(); // Each node process starts its own.
  const networkFile = join(folder, 'network.cbor');
  const closed = writeNetwork(networkFile, network, join(runFolder, runFiles.scenario), originNs);
  return new ProcessLauncher({
    networkFile,
    folder,
    secrets,
    pack: options.pack ?? 1,
    faults: network.scenario.faults,
    machines: network.scenario.machines,
    hear,
    closed,
  });
}

function ownProcessOf({ network, folder, secrets, options, hear }: LaunchRequest): Launcher {
  const ownRoles = ownRolesOf(network.scenario, options.scenarioFile);
  const pool = computeThreads(
    options.threads ?? availableParallelism(),
    ownRoles,
    false,
    Object.keys(network.scenario.nodes),
  );
  const program = new ProgramRunner(programOf(options.files));
  const closed = (): Promise<void> => program.close().then(() => pool.close());
  return new LocalLauncher({ network, folder, secrets, hear, runnerFor: program.beside(cachedRunners(pool)), closed });
}

// Follows a live run by what its nodes report, to show its progress; the judge reads the journals later.

export class LiveProgress {
  readonly #network: LiveNetwork;
  readonly #options: Pick<RunOptions, 'onProgress' | 'onObservation'>;
  readonly #outcome: OutcomeWatch;
  readonly #began = performance.now();
  #observations = 0;

  constructor(network: LiveNetwork, options: Pick<RunOptions, 'onProgress' | 'onObservation'>) {
    this.#network = network;
    this.#options = options;
    this.#outcome = new OutcomeWatch(network.scenario, network.registry, network.sections);
  }

  hear(node: NodeId, report: NodeReport, standing: () => Standing): void {
    if (report.kind !== 'observed') return;
    this.#observations += 1;
    const { at, record: kind, data } = report;
    const observation = { sequence: 0, at, node, role: parseNodeId(node)!.role, honest: true, kind, data };
    this.#outcome.observe(observation);
    this.#options.onObservation?.(observation);
    const wallSeconds = (performance.now() - this.#began) / 1_000;
    const virtualUs = this.#network.now();
    this.#options.onProgress({
      virtualUs,
      events: this.#observations,
      wallSeconds,
      standing,
      ...this.#outcome.progress(),
    });
  }
}
