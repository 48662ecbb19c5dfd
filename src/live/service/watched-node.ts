/** Computes the answers of a live node's control server. */
import { leafStatesOf } from '../../actors/chart/leaf-states.ts';
import type { WorkDefinition, WorkState, WorkView } from '../../actors/system.ts';
import { isStrangerId } from '../../kernel/ids.ts';
import { counted } from '../../kernel/plain-words.ts';
import { version } from '../../platform/version.ts';
import type { ControlledNode, Health, NodePeers, NodeStatus } from '../node/control/answers.ts';
import type { NodeWatcher } from '../node/host/watcher.ts';
import { peekVaultFile } from '../node/storage/vault-file.ts';
import { FolderProbe } from '../node/telemetry/folder-probe.ts';
import { MetricWatcher } from '../node/telemetry/metric-watcher.ts';
import { Metrics } from '../node/telemetry/metrics.ts';
import type { NodeView } from '../node/telemetry/node-view.ts';
import { ProcessMetrics } from '../node/telemetry/process-metrics.ts';
import { Progress } from '../node/telemetry/progress.ts';
import { SystemGauges } from '../node/telemetry/system-gauges.ts';
import type { ClockWatch } from './clock-watch.ts';
import type { LoadedNode } from './load-node.ts';
import type { NodeService } from './node-service.ts';
import type { ReachWatch } from './reach-watch.ts';

export interface WatchedParts {
  readonly loaded: LoadedNode;
  /** The node's folder. */
  readonly folder: string;
  readonly service: NodeService;
  readonly view: NodeView;
  readonly work: WorkDefinition;
  readonly progress: WorkView;
  readonly clock: ClockWatch;
  readonly reach: ReachWatch;
}

export interface WatchedByMetrics {
  readonly node: ControlledNode;
  readonly watcher: NodeWatcher;
  /** Counts a refusal of the control server. */
  readonly countRefusal: (reason: string) => void;
  readonly close: () => void;
}

/** Starts the metrics of a node, and returns the node's interface for its control server. */
export function watchMetrics(parts: WatchedParts): WatchedByMetrics {
  const metrics = new Metrics();
  const ofProcess = new ProcessMetrics(metrics);
  const {
    specification: {
      role: { name: role },
      config,
    },
    network: { registry },
  } = parts.loaded;
  const definitions = registry.systems.flatMap((system) => system.gauges ?? []);
  const gauges = new SystemGauges(definitions, { role, config, vault: () => peekVaultFile(parts.folder) });
  const common = new MetricWatcher(metrics, role);
  const wrote: NodeWatcher['wrote'] = (entry) => {
    common.wrote(entry);
    gauges.wrote(entry);
  };
  return {
    node: new WatchedNode({ ...parts, metrics, ofProcess, gauges }),
    watcher: { wrote, settled: common.settled },
    countRefusal: (reason) => metrics.count('orrery_http_refused_total', reason),
    close: () => ofProcess.close(),
  };
}

interface AllParts extends WatchedParts {
  readonly metrics: Metrics;
  readonly ofProcess: ProcessMetrics;
  readonly gauges: SystemGauges;
}

class WatchedNode implements ControlledNode {
  readonly #version = version();
  readonly #parts: AllParts;
  readonly #folder: FolderProbe;
  readonly #leaves: ReadonlySet<string>;
  readonly #progress = new Progress();

  constructor(parts: AllParts) {
    this.#parts = parts;
    this.#folder = new FolderProbe(parts.folder);
    const { role } = parts.loaded.specification;
    this.#leaves = new Set([...leafStatesOf(role), ...(role.labels ?? [])]);
  }

  /** Any answer at all proves that the event loop runs. */
  health(): Health {
    const refusal = this.#folder.refusal();
    const journal = { name: 'journal', passes: refusal === undefined, words: refusal ?? 'its folder can be written' };
    return { checks: [this.#mailboxCheck(), journal] };
  }

  #mailboxCheck(): Health['checks'][number] {
    const {
      service: { mailboxSize },
      view: { steps },
    } = this.#parts;
    const stuckMs = this.#progress.stuckMs(mailboxSize, steps, performance.now());
    const since = stuckMs === 0 ? '' : `, and none was handled for ${Math.round(stuckMs / 1_000)} s`;
    return {
      name: 'mailbox',
      passes: !Progress.isStuck(stuckMs),
      words: `${counted(mailboxSize, 'input')} waiting${since}`,
    };
  }

  readiness(): Health {
    const {
      service: { phase },
      view: { steps },
    } = this.#parts;
    const isReady = phase === 'resting' || (phase === 'living' && steps > 0);
    return { checks: [{ name: 'phase', passes: isReady, words: phase }] };
  }

  status(): NodeStatus {
    const {
      loaded: { specification, network, run, code },
      service,
      view,
      progress,
      reach,
    } = this.#parts;
    return {
      node: specification.id,
      role: specification.role.name,
      scenario: network.scenario.name,
      run,
      code,
      orrery: this.#version,
      phase: service.phase,
      life: view.life,
      states: service.states.filter((state) => this.#leaves.has(state)),
      round: progress.state.round,
      ...(service.waiting !== null && { waiting: service.waiting }),
      peersConnected: view.peers.length,
      mailbox: service.mailboxSize,
      lastStep: view.lastStepMs === null ? null : new Date(view.lastStepMs).toISOString(),
      addresses: service.addresses,
      reachable: reach.isReached,
      ...service.acceleration,
    };
  }

  peers(): NodePeers {
    const {
      loaded: { network, self },
      service,
      view,
    } = this.#parts;
    const [connected, relayed] = [new Set(view.peers), new Set(service.relayed)];
    const others = (network.membership ?? network).peers.filter(({ id }) => id !== self.id);
    const ids = [...others.map(({ id }) => id), ...view.peers.filter(isStrangerId)];
    return { peers: ids.map((id) => ({ id, connected: connected.has(id), relayed: relayed.has(id) })) };
  }

  work(): WorkState {
    return this.#parts.progress.state;
  }

  metrics(): string {
    const { metrics, ofProcess, service, view, work, progress, clock, gauges } = this.#parts;
    ofProcess.refresh();
    gauges.showIn(metrics);
    metrics.note('orrery_peers_connected', view.peers.length);
    metrics.note('orrery_mailbox_inputs', service.mailboxSize);
    if (view.lastStepMs !== null) metrics.note('orrery_last_step_timestamp_seconds', view.lastStepMs / 1_000);
    for (const [name, { about, figure }] of Object.entries(work.gauges)) {
      const value = progress.state[figure];
      if (value !== null) metrics.show(name, about, value);
    }
    if (clock.aheadMs !== null) metrics.note('orrery_clock_behind_peers_seconds', clock.aheadMs / 1_000);
    return metrics.text();
  }

  startWork(): string | undefined {
    return this.#parts.service.startWork();
  }

  stopWork(): string | undefined {
    return this.#parts.service.stopWork();
  }
}
