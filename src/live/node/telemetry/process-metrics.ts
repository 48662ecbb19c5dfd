/** Metrics of a node's process, with the names that Prometheus uses for every process. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { Metrics } from './metrics.ts';

/** Sampling interval of the event loop's delay, in ms: shorter delays are not measured. */
const resolutionMs = 20;

const nanosecondsPerSecond = 1e9;

export class ProcessMetrics {
  readonly #metrics: Metrics;
  readonly #loop = monitorEventLoopDelay({ resolution: resolutionMs });
  #processorSeconds = 0;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
    this.#loop.enable();
    metrics.note('process_start_time_seconds', performance.timeOrigin / 1_000);
  }

  /** Updates the metrics before they are read. */
  refresh(): void {
    const { user, system } = process.cpuUsage();
    const seconds = (user + system) / 1e6;
    this.#metrics.count('process_cpu_seconds_total', '', seconds - this.#processorSeconds);
    this.#processorSeconds = seconds;
    this.#metrics.note('process_resident_memory_bytes', process.memoryUsage.rss());
    this.#metrics.note(
      'nodejs_eventloop_lag_seconds',
      Math.max(0, this.#loop.max / nanosecondsPerSecond - resolutionMs / 1_000),
    );
    this.#loop.reset();
  }

  close(): void {
    this.#loop.disable();
  }
}
