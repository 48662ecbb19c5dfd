/**
 * Runs one deployed node in one scenario. Such a run is called a *play*, and may have several incarnations. `Play`
 * starts each of them, and attaches the watchers that follow it, such as the log.
 *
 * A node may be asked to start or stop its network's work. Actors get no operation for that: each request begins a new
 * incarnation with that purpose.
 */
import type { WorkDefinition, WorkView } from '../../../authoring/actors/system.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { unconducted, type NodeReport } from '../../node/host/orders.ts';
import { joinWatchers, type NodeWatcher } from '../../node/host/watcher.ts';
import { NodeView } from '../../node/telemetry/node-view.ts';
import type { SpanExporter } from '../../node/telemetry/span-exporter.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import type { TraceSettings } from '../configuration/trace-settings.ts';
import { JournalLimit } from '../data/journal-limit.ts';
import { compareCuts } from '../data/node-shares.ts';
import { allFileNames } from '../data/system-files.ts';
import { liveServices, type PlayExtension } from '../live-services.ts';
import { ClockWatch } from '../monitoring/clock-watch.ts';
import { LogWatcher, type LinkLog } from '../monitoring/log-watcher.ts';
import type { NodeLog } from '../monitoring/node-log.ts';
import { ReachWatch } from '../monitoring/reach-watch.ts';
import type { MemberLinks } from '../network/member-links.ts';
import type { NodeEnd } from '../node-end.ts';
import { NodeRefused } from '../node-refused.ts';
import type { LoadedNode } from '../start/load-node.ts';
import { publicOperationsOf } from '../start/open-node.ts';
import { startRosterNode, type RosterNode } from '../start/roster-node.ts';
import type { Embedding } from './machine.ts';
import { NodeCompute } from './node-compute.ts';
import { Supervisor, type Report } from './supervisor.ts';

interface PlayParts {
  readonly configuration: NodeConfiguration;
  readonly loaded: LoadedNode;
  readonly work: WorkDefinition;
  readonly log: NodeLog;
  readonly linkLog: LinkLog | undefined;
  readonly links: MemberLinks;
  readonly traces: TraceSettings | undefined;
  /** Whether any role of the machine is confidential. */
  readonly isConfidential: boolean;
  readonly isEmbedded: boolean;
  readonly embedding: Embedding | undefined;
}

/** Call `open`, `run` and `close`. */
export class Play {
  readonly supervisor: Supervisor<RosterNode>;
  readonly configuration: NodeConfiguration;
  readonly folder: string;
  readonly log: NodeLog;
  readonly work: WorkDefinition;
  readonly progress: WorkView;
  readonly view: NodeView;
  readonly clock: ClockWatch;
  readonly reach: ReachWatch;
  /** It is replaced when the node's data are, since threads and programs may keep the earlier ones. */
  compute: NodeCompute;
  /** The current states of the node's chart. */
  states: readonly string[] = [];
  /** For whom the actor has waited for some seconds, if it has. */
  waiting: string | null = null;
  readonly #parts: PlayParts;
  readonly #watchers: NodeWatcher[] = [];
  readonly #extensions: PlayExtension[] = [];
  #exporter: SpanExporter | undefined;
  /** Why a watcher has ended the node. */
  #refusal: NodeRefused | undefined;
  /** The purpose of the latest incarnation that was asked for. */
  #purpose: 'takePart' | 'stopWork' = 'takePart';

  constructor(parts: PlayParts) {
    const { configuration, loaded, work, log, embedding } = parts;
    this.#parts = parts;
    this.configuration = configuration;
    this.folder = configuration.data;
    this.log = log;
    this.work = work;
    this.progress = work.follow();
    this.view = new NodeView(this.progress);
    this.clock = new ClockWatch(log);
    this.reach = new ReachWatch(log, configuration.relay === 'use');
    this.compute = new NodeCompute(loaded);
    this.supervisor = new Supervisor({
      start: configuration.start,
      begin: (report) => this.#begin(report),
      release: (incarnation) => this.#release(incarnation),
      rested: () => {
        log.say('info', 'is idle until it is asked to start');
        embedding?.rested();
      },
    });
  }

  /** The node as it runs, with the changes of its systems. */
  get loaded(): LoadedNode {
    return this.#extensions.at(-1)?.loaded ?? this.#parts.loaded;
  }

  /** The current incarnation, with its transport (`endpoints`) and its `context`. */
  get node(): RosterNode['node'] | undefined {
    return this.supervisor.current?.node;
  }

  /** The watchers get all entries of the journal from now on. */
  watch(...watchers: readonly (NodeWatcher | undefined)[]): void {
    this.#watchers.push(...watchers.filter((watcher) => watcher !== undefined));
  }

  /** Adds the log, the traces, the systems' extensions and the limit of the journal. Throws `NodeRefused`. */
  async open(): Promise<void> {
    const { configuration, log, linkLog, traces } = this.#parts;
    const { id, role } = this.loaded.specification;
    const isConfidential = role.confidential === true || this.#parts.isConfidential;
    const secretive = role.confidential === true ? `the role ${role.name}` : 'its machine';
    if (isConfidential) log.say('info', `${secretive} is confidential: this node keeps no journal`);
    const levels = new Map(role.protocols.flatMap(({ logLevels = {} }) => Object.entries(logLevels)));
    this.watch(new LogWatcher(log, id, isConfidential, role.logged, linkLog, levels), this.view);

    const warn = (line: string): void => log.say('warn', line);
    if (traces !== undefined) await this.#exportSpans({ ...traces, warn });
    for (const { extendPlay } of liveServices) {
      const extension = await extendPlay?.(this);
      if (extension !== undefined) this.#extensions.push(extension);
    }

    const restart = (bytes: number): void => {
      log.say('info', `the journal of this life has ${Math.round(bytes / 1_024)} KiB: the next life begins`);
      this.supervisor.restart();
    };
    this.watch(new JournalLimit(this.folder, configuration.journalMax, Math.random(), restart, warn));

    // The first incarnation may begin much later, and a bad accelerator is refused at the start.
    if (configuration.start === 'demand') await this.#accelerate();
  }

  /** Runs the node to its end. Throws the `NodeRefused` of a watcher, which the owner can mend and so is no crash. */
  async run(signal: AbortSignal): Promise<NodeEnd> {
    const end = await this.supervisor.run(signal);
    if (this.#refusal !== undefined) throw this.#refusal;
    return end;
  }

  async #accelerate(): Promise<void> {
    if (this.configuration.accelerator !== undefined) await this.compute.accelerate(this.loaded, this.log);
  }

  /** The exporter is loaded only when it is configured: its libraries take a fifth of a second. */
  async #exportSpans(settings: TraceSettings): Promise<void> {
    const { openSpanExporter } = await import('../../node/telemetry/span-exporter.ts');
    const { StepSpans } = await import('../../node/telemetry/step-spans.ts');
    const { specification, run, code } = this.loaded;
    const { id, role } = specification;
    const service = { 'service.name': 'orrery-node', 'service.version': code, 'service.instance.id': id };
    const resource = { ...service, 'orrery.role': role.name, 'orrery.run': run, ...settings.resource };
    this.#exporter = await openSpanExporter({ ...settings, resource });
    this.watch(new StepSpans(run, id, this.#exporter.push));
  }

  #findStale(): PlayExtension | undefined {
    return this.#extensions.find((extension) => extension.isStale?.() === true);
  }

  async #reload(extension: PlayExtension): Promise<void> {
    await this.compute.close();
    await extension.reload?.();
    this.compute = new NodeCompute(this.loaded);
    await this.#accelerate();
  }

  async #begin(report: Report): Promise<RosterNode> {
    await this.#accelerate();
    // Nothing is awaited between the last check and the lock on the folder, so no command changes it unnoticed.
    for (let stale = this.#findStale(); stale !== undefined; stale = this.#findStale()) await this.#reload(stale);

    const { configuration, log, links, isEmbedded, embedding } = this.#parts;
    const { data: folder, journal } = configuration;
    const { network, specification, self, secret, transportOptions, cut } = this.loaded;
    const { role } = specification;
    const operations = publicOperationsOf(role, this.operate);

    return startRosterNode(network, {
      specification: this.#purpose === 'stopWork' ? stopping(specification, this.work.asker) : specification,
      report: (news) => {
        this.#hear(news);
        report(news);
      },
      watcher: joinWatchers(this.#watchers),
      folder,
      links,
      isDeployed: true,
      isEmbedded,
      thrown: (error) => {
        if (error instanceof NodeRefused) this.#refusal = error;
        embedding?.thrown?.(error);
      },
      warn: (line) => log.say('warn', line),
      deviceLimits: configuration.link,
      folderOptions: {
        publicKey: self.publicKey,
        ...(secret && { secret }),
        fileNames: allFileNames,
        fsync: journal === 'fsync',
        keepsJournal: journal !== 'off' && role.confidential !== true,
      },
      runnerFor: this.compute.runnerFor,
      standing: { ...unconducted, showsStates: true },
      transportOptions: {
        ...(cut !== undefined && { settings: compareCuts(cut, (line) => log.say('warn', line)) }),
        ...transportOptions,
        open: transportOptions.open && { ...transportOptions.open, folder, operations },
        reach: this.reach.hear,
        log: (line) => log.say('warn', line),
        wallClock: { now: Date.now, compared: this.clock.compared },
      },
    });
  }

  #hear(report: NodeReport): void {
    if (report.kind === 'started') this.log.say('info', `listening on ${report.addresses.join(' ') || 'no port'}`);
    if (report.kind === 'states') this.states = report.states;
    if (report.kind !== 'waiting') return;
    this.waiting = report.waiting;
    if (report.waiting !== null) this.log.say('info', report.waiting);
  }

  #release({ folder }: RosterNode): void {
    this.states = [];
    this.waiting = null;
    try {
      for (const extension of this.#extensions) extension.incarnationEnded();
    } finally {
      folder.close();
    }
  }

  /** Gives an operation of the node's owner to the actor. */
  readonly operate = (name: string, input: ValueMap, signal?: AbortSignal): Promise<OperationOutcome> => {
    const { privateFields = [] } = this.loaded.specification.role.hostedOperations?.[name] ?? {};
    const toActor = (): Promise<OperationOutcome> => this.supervisor.operate(name, input, privateFields, signal);
    return this.#extensions.find(({ operate }) => operate !== undefined)?.operate?.(name, input, toActor) ?? toActor();
  };

  /** Starts the network's work, or joins it if it is already running; returns the reason if the node cannot. */
  startWork(): string | undefined {
    const isStopping = this.supervisor.isActive && this.#purpose === 'stopWork';
    return isStopping
      ? `it is stopping the ${this.work.name}: ask again when it has`
      : this.#restartForPurpose('takePart');
  }

  /** Makes the node stop the work; returns the reason if it cannot. */
  stopWork(): string | undefined {
    return this.#restartForPurpose('stopWork');
  }

  #restartForPurpose(purpose: 'takePart' | 'stopWork'): string | undefined {
    const refusal = this.supervisor.phase === 'ended' ? 'it has ended' : whyCannotStartWork(this.loaded, this.work);
    if (refusal !== undefined) return refusal;
    if (this.supervisor.isActive && this.#purpose === purpose) return undefined;

    this.#purpose = purpose;
    this.supervisor.start();
    return undefined;
  }

  async close(): Promise<void> {
    const opened = [this.compute, this.#exporter, ...this.#extensions];
    await Promise.all(opened.map(async (part) => part?.close?.()));
  }
}

function whyCannotStartWork(
  { specification: { role }, network }: LoadedNode,
  work: WorkDefinition,
): string | undefined {
  const { key, configures = key } = role.section ?? {};
  const { name, asker } = work;
  if (asker.section !== '' && configures === asker.section && !network.registry.own.has(role.name)) return undefined;
  if (asker.role === '') return 'its network has no work that can be started on request';
  if (role.name === asker.role && role.protocols.length === 0) return `no ${name} runs: submit one`;
  return `only a ${asker.role} starts and stops a ${name}, and this node is of the role ${role.name}`;
}

/** The specification of the node with a configuration that stops the work. */
function stopping(specification: NodeSpecification, asker: WorkDefinition['asker']): NodeSpecification {
  const section = { ...(specification.config[asker.section] as ValueMap), ...asker.stopping };
  return { ...specification, config: { ...specification.config, [asker.section]: section } };
}
