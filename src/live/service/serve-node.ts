/** Runs a live node with its log, its metrics, its control server and, where a collector is configured, its traces. */
import type { NodeWatcher } from '../node/host/watcher.ts';
import { NodeView } from '../node/telemetry/node-view.ts';
import type { SpanExporter } from '../node/telemetry/span-exporter.ts';
import { StepSpans } from '../node/telemetry/step-spans.ts';
import { ClockWatch } from './clock-watch.ts';
import { JournalLimit } from './journal-limit.ts';
import type { LoadedNode } from './load-node.ts';
import { LogWatcher, type LinkLog } from './log-watcher.ts';
import type { LoadedMachine } from './machine/load-machine.ts';
import type { MemberLinks } from './member-links.ts';
import { serveAsMember } from './membership/serve-member.ts';
import { NodeControl, type NodeControlOptions } from './node-control.ts';
import type { NodeEnd } from './node-end.ts';
import { NodeService } from './node-service.ts';
import { openProvenance } from './provenance-keeper.ts';
import { ReachWatch } from './reach-watch.ts';
import { ReleaseLog } from './release-log.ts';
import type { TraceSettings } from './trace-settings.ts';
import type { Participant } from './trainings/participant.ts';
import { workOf } from './work.ts';

export interface ServeNodeOptions extends NodeControlOptions {
  readonly loaded: LoadedNode;
  /** Set in a network that runs one training after another. */
  readonly participant?: Participant | undefined;
  /** Set if the node shares a machine. All nodes of that run then. */
  readonly machine?: LoadedMachine | undefined;
  /** For a node of a machine: its way to the others, and whether any of them is confidential. */
  readonly links?: MemberLinks;
  readonly isConfidential?: boolean;
  readonly linkLog?: LinkLog;
  readonly watcher?: NodeWatcher | undefined;
  readonly traces: TraceSettings | undefined;
  /** Triggers a graceful shutdown. */
  readonly signal: AbortSignal;
}

/** Runs a node until it has ended. Throws `NodeRefused` for errors that the user can fix. */
export async function serveNode(options: ServeNodeOptions): Promise<NodeEnd> {
  if (options.machine !== undefined) {
    const { serveMachine } = await import('./machine/serve-machine.ts');
    return serveMachine(options, options.machine, serveScenario);
  }
  const { membership } = options.loaded.network;
  return membership === undefined ? serveControlled(options) : serveAsMember(membership, options, serveControlled);
}

async function serveControlled(options: ServeNodeOptions): Promise<NodeEnd> {
  if (options.participant !== undefined) {
    const { serveTrainings } = await import('./trainings/serve-trainings.ts');
    return serveTrainings(options, options.participant, serveScenario);
  }
  const control = new NodeControl(options);
  try {
    return await serveScenario(options, control);
  } finally {
    await control.close();
  }
}

export type ServeScenario = typeof serveScenario;

/** Runs the node in one scenario. */
async function serveScenario(options: ServeNodeOptions, control: Pick<NodeControl, 'show'>): Promise<NodeEnd> {
  const { configuration, log, traces, signal, embedding } = options;
  const { loaded, keeper } = await openProvenance(options.loaded, configuration.data, log);
  const { id, role } = loaded.specification;
  const confidential = role.confidential === true || options.isConfidential === true;
  const secretive = role.confidential === true ? `the role ${role.name}` : 'its machine';
  if (confidential) log.say('info', `${secretive} is confidential: this node keeps no journal`);
  // Watchers that are added later get all entries from then on.
  const watchers: NodeWatcher[] = [new LogWatcher(log, id, confidential, role.logged, options.linkLog)];
  if (options.watcher !== undefined) watchers.push(options.watcher);
  const warn = (line: string): void => log.say('warn', line);
  const exporter = traces === undefined ? undefined : await exporterOf({ ...traces, warn }, loaded);
  if (exporter !== undefined) watchers.push(new StepSpans(loaded.run, id, exporter.push));
  const work = options.participant?.work ?? workOf(loaded.network.registry.systems);
  const { number: training = 1 } = (loaded.specification.config['trainingRun'] ?? {}) as { readonly number?: number };
  if (work.releasing !== undefined) {
    watchers.push(new ReleaseLog(configuration.data, training, log).watch(work.releasing));
  }
  const progress = work.follow();
  const view = new NodeView(progress);
  watchers.push(view);
  if (embedding !== undefined) watchers.push(embedding);
  const clock = new ClockWatch(log);
  const reach = new ReachWatch(log, configuration.relay === 'use');
  const service = new NodeService({
    configuration,
    loaded,
    work,
    log,
    clock,
    reach,
    keeper,
    embedding,
    links: options.links,
    watcher: watchersOf(watchers),
  });
  watchers.push(service.models);
  const renew = (bytes: number): void => {
    log.say('info', `the journal of this life has ${Math.round(bytes / 1_024)} KiB: the next life begins`);
    service.renew();
  };
  watchers.push(new JournalLimit(configuration.data, configuration.journalMax, lotOfSystem(), renew, warn));
  const closing: (() => Promise<void>)[] = [() => service.close()];
  if (exporter !== undefined) closing.push(exporter.close);
  try {
    const shown = { loaded: options.loaded, folder: configuration.data, service, view, work, progress, clock, reach };
    const metrics = await control.show(shown);
    if (metrics !== undefined) watchers.push(metrics);
    return await service.serve(signal);
  } finally {
    await Promise.all(closing.map((close) => close()));
  }
}

/** A random number in [0, 1) from the operating system. */
function lotOfSystem(): number {
  return crypto.getRandomValues(new Uint32Array(1))[0]! / 0x1_0000_0000;
}

/** Loaded only when it is configured, as the control server is: its libraries take a fifth of a second. */
async function exporterOf(settings: TraceSettings, { specification, run, code }: LoadedNode): Promise<SpanExporter> {
  const { openSpanExporter } = await import('../node/telemetry/span-exporter.ts');
  const { id, role } = specification;
  const service = { 'service.name': 'orrery-node', 'service.version': code, 'service.instance.id': id };
  const resource = { ...service, 'orrery.role': role.name, 'orrery.run': run, ...settings.resource };
  return openSpanExporter({ ...settings, resource });
}

// Combines several watchers of one node into one.

export function watchersOf(watchers: readonly NodeWatcher[]): NodeWatcher {
  return {
    wrote: (entry) => {
      for (const watcher of watchers) watcher.wrote(entry);
    },
    settled: () => {
      for (const watcher of watchers) watcher.settled();
    },
  };
}
