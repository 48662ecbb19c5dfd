/** Computes the answers of a live node's control server. */
import { leafStatesOf } from '../../../authoring/actors/chart/leaf-states.ts';
import type { WorkProgress } from '../../../authoring/actors/system.ts';
import { isStrangerId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { version } from '../../../platform/version.ts';
import type { ControlledNode, Health, NodePeers, NodeStatus } from '../../node/control/answers.ts';
import { peekVaultFile } from '../../node/storage/vault-file.ts';
import { FolderProbe } from '../../node/telemetry/folder-probe.ts';
import { MetricWatcher } from '../../node/telemetry/metric-watcher.ts';
import { Metrics } from '../../node/telemetry/metrics.ts';
import { ProcessMetrics } from '../../node/telemetry/process-metrics.ts';
import { Progress } from '../../node/telemetry/progress.ts';
import { SystemGauges } from '../../node/telemetry/system-gauges.ts';
import type { Play } from '../supervisor/play.ts';

/** Keeps the metrics of a play until it is closed. */
export class WatchedNode implements ControlledNode {
  readonly #version = version();
  readonly #play: Play;
  readonly #folder: FolderProbe;
  readonly #leaves: ReadonlySet<string>;
  readonly #progress = new Progress();
  readonly #metrics = new Metrics();
  readonly #processMetrics = new ProcessMetrics(this.#metrics);
  readonly #gauges: SystemGauges;

  constructor(play: Play) {
    const { role, config } = play.loaded.specification;
    this.#play = play;
    this.#folder = new FolderProbe(play.folder);
    this.#leaves = new Set([...leafStatesOf(role), ...(role.labels ?? [])]);

    const definitions = play.loaded.network.registry.systems.flatMap((system) => system.gauges ?? []);
    this.#gauges = new SystemGauges(definitions, { role: role.name, config, vault: () => peekVaultFile(play.folder) });
    play.watch(new MetricWatcher(this.#metrics, role.name));
    play.watch({ wrote: (entry) => this.#gauges.wrote(entry), settled: () => {} });
  }

  /** Counts a refusal of the control server. */
  countRefusal(reason: string): void {
    this.#metrics.count('orrery_http_refused_total', reason);
  }

  close(): void {
    this.#processMetrics.close();
  }

  /** Any answer at all proves that the event loop runs. */
  health(): Health {
    const refusal = this.#folder.refusal();
    const journal = { name: 'journal', passes: refusal === undefined, words: refusal ?? 'its folder can be written' };
    return { checks: [this.#mailboxCheck(), journal] };
  }

  #mailboxCheck(): Health['checks'][number] {
    const mailboxSize = this.#play.node?.mailboxSize ?? 0;
    const stuckMs = this.#progress.stuckMs(mailboxSize, this.#play.view.steps, performance.now());
    const since = stuckMs === 0 ? '' : `, and none was handled for ${Math.round(stuckMs / 1_000)} s`;
    return {
      name: 'mailbox',
      passes: !Progress.isStuck(stuckMs),
      words: `${counted(mailboxSize, 'input')} waiting${since}`,
    };
  }

  readiness(): Health {
    const { phase } = this.#play.supervisor;
    const isReady = phase === 'resting' || (phase === 'living' && this.#play.view.steps > 0);
    return { checks: [{ name: 'phase', passes: isReady, words: phase }] };
  }

  status(): NodeStatus {
    const { loaded, supervisor, node, states, waiting, view, progress, reach, compute } = this.#play;
    const { specification, network, run, code } = loaded;
    return {
      node: specification.id,
      role: specification.role.name,
      scenario: network.scenario.name,
      run,
      code,
      orrery: this.#version,
      phase: supervisor.phase,
      life: view.life,
      states: states.filter((state) => this.#leaves.has(state)),
      round: progress.state.round,
      ...(waiting !== null && { waiting }),
      peersConnected: view.peers.length,
      mailbox: node?.mailboxSize ?? 0,
      lastStep: view.lastStepMs === null ? null : new Date(view.lastStepMs).toISOString(),
      addresses: node?.endpoints?.addresses ?? [],
      reachable: reach.isReached,
      ...compute.status,
    };
  }

  peers(): NodePeers {
    const { loaded, node, view } = this.#play;
    const { network, self } = loaded;
    const connected = new Set(view.peers);
    const relayed = new Set(node?.endpoints?.relayed);
    const others = (network.membership ?? network).peers.filter(({ id }) => id !== self.id);
    const ids = [...others.map(({ id }) => id), ...view.peers.filter(isStrangerId)];
    return { peers: ids.map((id) => ({ id, connected: connected.has(id), relayed: relayed.has(id) })) };
  }

  work(): WorkProgress {
    return this.#play.progress.state;
  }

  metrics(): string {
    const { node, view, work, progress, clock } = this.#play;
    const metrics = this.#metrics;
    this.#processMetrics.refresh();
    this.#gauges.showIn(metrics);
    metrics.note('orrery_peers_connected', view.peers.length);
    metrics.note('orrery_mailbox_inputs', node?.mailboxSize ?? 0);
    if (view.lastStepMs !== null) metrics.note('orrery_last_step_timestamp_seconds', view.lastStepMs / 1_000);
    for (const [name, { about, figure }] of Object.entries(work.gauges)) {
      const value = progress.state[figure];
      if (value !== null) metrics.show(name, about, value);
    }
    if (clock.aheadMs !== null) metrics.note('orrery_clock_behind_peers_seconds', clock.aheadMs / 1_000);
    return metrics.text();
  }

  startWork(): string | undefined {
    return this.#play.startWork();
  }

  stopWork(): string | undefined {
    return this.#play.stopWork();
  }
}
