/**
 * Runs a live node as a service of this process, until its actor has finished or it is told to shut down.
 *
 * It has no fault injector, and its folder records what it does. A client can also be asked to start or stop
 * a training. Actors get no operation for that: each request begins a new incarnation of the client with that purpose.
 */
import type { CommitteeView } from '../../actors/role-definition.ts';
import type { WorkDefinition } from '../../actors/system.ts';
import { createAccelerator } from '../../compute/backends.ts';
import { ProgramRunner } from '../../compute/program-runner.ts';
import { computeThreads, inlineRunnerOfOneNode, runnersOfOneNode } from '../../compute/task-runners.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { OperationOutcome } from '../../host/operations.ts';
import type { BlobStore } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Placement } from '../../kernel/tasks.ts';
import { installNodeTripwires } from '../../platform/tripwires.ts';
import type { Accelerator } from '../../scenario/services.ts';
import type { NodeStatus } from '../node/control/answers.ts';
import { unconducted, type NodeReport } from '../node/host/orders.ts';
import type { NodeWatcher } from '../node/host/watcher.ts';
import type { NodeFolder } from '../node/storage/node-folder.ts';
import type { SettingsExchange } from '../node/transport/settings.ts';
import { keepingBestModel } from './best-model.ts';
import type { ClockWatch } from './clock-watch.ts';
import type { LoadedNode } from './load-node.ts';
import type { MemberLinks } from './member-links.ts';
import { ModelKeeper } from './model-keeper.ts';
import type { NodeConfiguration } from './node-configuration.ts';
import type { NodeEnd } from './node-end.ts';
import type { NodeLog } from './node-log.ts';
import { refusalOf } from './node-refused.ts';
import { publicOperationsOf } from './open-node.ts';
import type { ProvenanceKeeper } from './provenance-keeper.ts';
import type { ReachWatch } from './reach-watch.ts';
import { startRosterNode, type RosterNode } from './roster-node.ts';

/** What a user's program hears of a node that runs inside it. */
export interface Embedding extends NodeWatcher {
  /** The control server listens. */
  readonly served: (address: string) => void;
  /** An incarnation has begun, or with undefined, the node is idle until it is asked to start. */
  readonly begun: (node: RosterNode['node'] | undefined) => void;
  readonly thrown: (error: unknown) => void;
}

export interface NodeServiceParts {
  readonly embedding?: Embedding | undefined;
  readonly configuration: NodeConfiguration;
  readonly loaded: LoadedNode;
  readonly work: WorkDefinition;
  readonly log: NodeLog;
  readonly watcher: NodeWatcher;
  readonly clock: ClockWatch;
  readonly reach: ReachWatch;
  readonly keeper?: ProvenanceKeeper | undefined;
  readonly links?: MemberLinks | undefined;
}

/** The purpose of an incarnation. */
type Purpose = 'takePart' | 'stopWork';

export class NodeService {
  readonly #parts: NodeServiceParts;
  readonly #pool;
  readonly #program: ProgramRunner;
  #accelerator: Accelerator | undefined;
  readonly #runnerFor;
  /** Must be among the watchers of the node. */
  readonly models: ModelKeeper;
  #phase: NodeStatus['phase'] = 'starting';
  #waiting: string | null = null;
  #states: readonly string[] = [];
  #incarnation: RosterNode | undefined;
  #beginning: Promise<RosterNode> | undefined;
  /** The purpose of the current incarnation, and that of the next one. */
  #purpose: Purpose | undefined;
  #next: Purpose | undefined;
  #wake: () => void = () => {};

  constructor(parts: NodeServiceParts) {
    if (parts.embedding === undefined) installNodeTripwires();
    this.#parts = parts;
    // One thread: nodes that share a machine share its processors.
    this.#pool = computeThreads(1, parts.loaded.ownRoles, true, Object.keys(parts.loaded.network.scenario.nodes));
    this.#program = new ProgramRunner(parts.loaded.program);
    const runners = isWithoutFile(parts.loaded) ? inlineRunnerOfOneNode : runnersOfOneNode(this.#pool);
    const exact = this.#program.beside(runners);
    this.#runnerFor = (blobs: BlobStore) => this.#accelerator?.beside(exact(blobs), blobs) ?? exact(blobs);
    const {
      loaded: {
        specification: { role },
        network: { sections },
      },
      configuration: { data: folder },
      log,
    } = parts;
    this.models = new ModelKeeper({
      job: parts.loaded.network.scenario.name,
      isListedTraining: 'trainingRun' in parts.loaded.specification.config,
      role,
      sections,
      folder,
      log,
      named: (blob) => this.#incarnation?.blobs.named(blob),
      provenance: parts.keeper?.provenance,
    });
  }

  /** The fields of the status of a node that uses WebGPU. */
  get acceleration(): Pick<NodeStatus, 'numerics' | 'trainsOn'> {
    return this.#accelerator === undefined
      ? {}
      : { numerics: this.#accelerator.numerics, trainsOn: placementWords(this.#accelerator.placement) };
  }

  get phase(): NodeStatus['phase'] {
    return this.#phase;
  }

  /** The current states of the node's chart. */
  get states(): readonly string[] {
    return this.#states;
  }

  get mailboxSize(): number {
    return this.#incarnation?.node.mailboxSize ?? 0;
  }

  get addresses(): readonly string[] {
    return this.#incarnation?.node.endpoints?.addresses ?? [];
  }

  /** The transport of the current incarnation. */
  get links(): RosterNode['node']['endpoints'] {
    return this.#incarnation?.node.endpoints;
  }

  /** For whom the actor has waited for some seconds, if it has. */
  get waiting(): string | null {
    return this.#waiting;
  }

  #noteWait(waiting: string | null): void {
    this.#waiting = waiting;
    if (waiting !== null) this.#parts.log.say('info', waiting);
  }

  /** Null unless the node takes part in the committee of this training. */
  committeeView(trainingId: unknown): CommitteeView | null {
    const { network, specification } = this.#parts.loaded;
    const context = this.#incarnation?.node.context;
    if (context === undefined || trainingId !== network.trainingId) return null;
    return specification.role.committeeView?.(context) ?? null;
  }

  /** Peers whose connection leads through a relay. */
  get relayed(): readonly NodeId[] {
    return this.#incarnation?.node.endpoints?.relayed ?? [];
  }

  /** Runs incarnations until the last one has ended; `signal` triggers a graceful shutdown. Throws `NodeRefused`. */
  async serve(signal: AbortSignal): Promise<NodeEnd> {
    const { start } = this.#parts.configuration;
    const rests = start !== 'now';
    if (start !== 'demand') this.#next ??= 'takePart';
    try {
      await this.#openAccelerator().catch((error: unknown) => Promise.reject(refusalOf(error) ?? error));
      for (;;) {
        const purpose = await this.#asked(signal);
        if (purpose === undefined) return { how: 'stopped', words: '' };
        const end = await this.#live(purpose, signal);
        const isOver = this.#next === undefined && !rests;
        if (signal.aborted || end.how === 'crashed' || isOver) return end;
      }
    } finally {
      this.#phase = 'ended';
    }
  }

  /** Takes a device, if the node is configured with one and has data to train on. */
  async #openAccelerator(): Promise<void> {
    const { configuration, loaded, log } = this.#parts;
    if (configuration.accelerator === undefined || loaded.isWithoutData) return;
    const accelerator = await createAccelerator((placement) => {
      const level = 'device' in placement ? 'info' : 'warn';
      log.say(level, `trains on ${placementWords(placement)}`, { data: { numerics: accelerator.numerics } });
    });
    this.#accelerator = accelerator;
    await accelerator.open(loaded.network.sections, loaded.network.registry);
  }

  /** Waits for the purpose of the next incarnation; undefined when the node must shut down. */
  async #asked(signal: AbortSignal): Promise<Purpose | undefined> {
    if (this.#next === undefined && !signal.aborted) {
      this.#phase = 'resting';
      this.#parts.embedding?.begun(undefined);
      this.#parts.log.say('info', 'is idle until it is asked to start');
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#wake = resolve;
      signal.addEventListener('abort', this.#wake, { once: true });
      await promise;
      signal.removeEventListener('abort', this.#wake);
    }
    const next = this.#next;
    this.#next = undefined;
    return signal.aborted && this.#phase === 'resting' ? undefined : next;
  }

  async #live(purpose: Purpose, signal: AbortSignal): Promise<NodeEnd> {
    this.#phase = 'starting';
    this.#purpose = purpose;
    const ended = Promise.withResolvers<NodeEnd>();
    this.#beginning = this.#begin(purpose, (report) => this.#hear(report, ended.resolve));
    const incarnation = await this.#beginning;
    this.#incarnation = incarnation;
    this.#parts.embedding?.begun(incarnation.node);
    const leave = (): void => void incarnation.node.stop();
    signal.addEventListener('abort', leave, { once: true });
    // Another request may have arrived while it began.
    if (signal.aborted || this.#next !== undefined) leave();
    try {
      return await ended.promise;
    } finally {
      signal.removeEventListener('abort', leave);
      this.#incarnation = undefined;
      this.#purpose = undefined;
      this.#states = [];
      this.#waiting = null;
      try {
        this.models.write();
      } finally {
        closeFolder(incarnation.folder);
      }
    }
  }

  #hear(report: NodeReport, ended: (end: NodeEnd) => void): void {
    if (report.kind === 'ended') ended(report);
    else if (report.kind === 'states') this.#states = report.states;
    else if (report.kind === 'waiting') this.#noteWait(report.waiting);
    else if (report.kind === 'started') {
      this.#phase = 'living';
      this.#parts.log.say('info', `listening on ${report.addresses.join(' ') || 'no port'}`);
    }
  }

  async #begin(purpose: Purpose, report: (report: NodeReport) => void): Promise<RosterNode> {
    const {
      configuration: { data, journal, link },
      loaded,
      work,
      log,
      watcher,
      clock,
      reach,
      embedding,
    } = this.#parts;
    const { network, specification, self, transportOptions } = loaded;
    const operations = publicOperationsOf(specification.role, (...call) => this.operate(...call));
    const isConfidential = specification.role.confidential === true;
    try {
      return await startRosterNode(network, {
        report,
        ...keepingBestModel(specification.role, () => this.#incarnation, watcher),
        specification: purpose === 'stopWork' ? stopping(specification, work.asker) : specification,
        folder: data,
        isDeployed: true,
        isEmbedded: embedding !== undefined,
        thrown: embedding?.thrown,
        deviceLimits: link,
        links: this.#parts.links,
        keeping: {
          publicKey: self.publicKey,
          ...(loaded.secret && { secret: loaded.secret }),
          fsync: journal === 'fsync',
          keepsJournal: journal !== 'off' && !isConfidential,
        },
        runnerFor: this.#runnerFor,
        standing: { ...unconducted, showsStates: true },
        transportOptions: {
          ...transportOptions,
          open: transportOptions.open && { ...transportOptions.open, folder: data, operations },
          reach: reach.hear,
          settings: this.#settingsExchange(),
          log: (line) => log.say('warn', line),
          wallClock: { now: Date.now, compared: clock.compared },
        },
      });
    } catch (error) {
      throw refusalOf(error) ?? error;
    }
  }

  #settingsExchange(): SettingsExchange | undefined {
    const { keeper } = this.#parts;
    return (
      keeper && {
        own: () => keeper.provenance.statement(),
        accepts: async (peer, settings) => {
          await this.#beginning; // The transport listens before the incarnation has begun.
          if (this.#incarnation === undefined) return false;
          const { isAccepted, isNews = false } = await keeper.hear(peer, settings, this.#incarnation.folder.records);
          // Peers ask once for each connection, and the next incarnation has new ones.
          if (isNews) this.renew();
          return isAccepted && !isNews;
        },
      }
    );
  }

  /** Gives an operation of the node's owner to the actor of the current incarnation. */
  async operate(name: string, input: ValueMap, signal: AbortSignal): Promise<OperationOutcome> {
    const { privateFields = [] } = this.#parts.loaded.specification.role.hostedOperations?.[name] ?? {};
    return this.#incarnation?.node.operate(name, input, privateFields, signal) ?? { declined: 'nodeStopped' };
  }

  /** Begins the next incarnation with the purpose of the current one. */
  renew(): void {
    if (this.#purpose !== undefined && this.#next === undefined) this.#ask(this.#purpose);
  }

  /** Starts the network's work, or joins it if it is already running; returns the reason if the node cannot. */
  startWork(): string | undefined {
    const refusal = this.#refusal();
    if (refusal !== undefined) return refusal;
    if ((this.#next ?? this.#purpose) === 'stopWork') {
      return `it is stopping the ${this.#parts.work.name}: ask again when it has`;
    }
    if (this.#purpose === undefined) this.#ask('takePart');
    return undefined;
  }

  /** Makes the node stop the work. */
  stopWork(): string | undefined {
    const refusal = this.#refusal();
    if (refusal === undefined && this.#purpose !== 'stopWork') this.#ask('stopWork');
    return refusal;
  }

  #refusal(): string | undefined {
    if (this.#phase === 'ended') return 'it has ended';
    const {
      specification: { role },
      network: { registry },
    } = this.#parts.loaded;
    const { key, configures = key } = role.section ?? {};
    const { name, asker } = this.#parts.work;
    if (asker.section !== '' && configures === asker.section && !registry.own.has(role.name)) return undefined;
    if (asker.role === '') return 'its network has no work that can be started on request';
    if (role.name === asker.role && role.protocols.length === 0) return `no ${name} runs: submit one`;
    return `only a ${asker.role} starts and stops a ${name}, and this node is of the role ${role.name}`;
  }

  #ask(purpose: Purpose): void {
    this.#next = purpose;
    this.#wake();
    void this.#incarnation?.node.stop();
  }

  async close(): Promise<void> {
    await this.#accelerator?.close();
    await this.#program.close();
    await this.#pool.close();
  }
}

/** Threads load tasks from files, so they lack those of a role that a program gave as an object alone. */
const isWithoutFile = ({ specification: { role, isOwn }, ownRoles }: LoadedNode): boolean =>
  isOwn === true && !ownRoles.some(({ name }) => name === role.name);

const placementWords = (placement: Placement): string =>
  'device' in placement
    ? `WebGPU (${placement.device})`
    : `WebAssembly until a device is there, because ${placement.failure}`;

/** A full disk ends an incarnation, but it is not a failure of the actor. */
function closeFolder(folder: NodeFolder): void {
  try {
    folder.close();
  } catch (error) {
    throw refusalOf(error) ?? error;
  }
}

/** The specification of the node with a configuration that stops the work. */
function stopping(
  specification: NodeSpecification,
  { section: key, stopping: words }: WorkDefinition['asker'],
): NodeSpecification {
  const section = specification.config[key] as ValueMap;
  return { ...specification, config: { ...specification.config, [key]: { ...section, ...words } } };
}
