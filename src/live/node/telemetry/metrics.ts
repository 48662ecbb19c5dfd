/** Counters, gauges and histograms of one process, and their text in the format of Prometheus. */
import * as Context from 'effect/Context';
import * as Metric from 'effect/Metric';
import * as PrometheusMetrics from 'effect/observability/PrometheusMetrics';
import { metricTable, type MetricName, type MetricRow } from './metric-table.ts';

/** Histogram buckets in seconds, from 0.1 ms (a small step) to 10 s (too long for any operation). */
const boundaries = [0.0001, 0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10];

type Meter = Metric.Metric<number, unknown>;

/** Maximum number of values of one label; further ones, which only hostile input causes, are counted together. */
const labelValuesMax = 200;

export class Metrics {
  /** A registry of its own, so that the metrics of nodes in one process stay separate. */
  readonly #context = Context.make(Metric.MetricRegistry, new Map());
  readonly #meters = new Map<MetricName, Map<string, Meter>>();

  /** Adds to a counter. */
  count(name: MetricName, label = '', by = 1): void {
    this.#meterOf(name, label).updateUnsafe(by, this.#context);
  }

  /** Sets a gauge, or adds a duration to a histogram. */
  note(name: MetricName, value: number, label = ''): void {
    this.#meterOf(name, label).updateUnsafe(value, this.#context);
  }

  /** Sets a gauge that the node's system defines. */
  show(name: string, about: string, value: number): void {
    Metric.gauge(name, { description: about }).updateUnsafe(value, this.#context);
  }

  #meterOf(name: MetricName, label: string): Meter {
    let meters = this.#meters.get(name);
    if (meters === undefined) this.#meters.set(name, (meters = new Map()));
    const value = meters.has(label) || meters.size < labelValuesMax ? label : 'other';
    let meter = meters.get(value);
    if (meter === undefined) meters.set(value, (meter = meterOf(name, value)));
    return meter;
  }

  /** All metrics in Prometheus' text format (version 0.0.4). */
  text(): string {
    return PrometheusMetrics.formatUnsafe(this.#context);
  }
}

function meterOf(name: MetricName, value: string): Meter {
  const { type, about, label }: MetricRow = metricTable[name];
  const options = { description: about, ...(label === undefined ? {} : { attributes: { [label]: value } }) };
  if (type === 'histogram') return Metric.histogram(name, { ...options, boundaries });
  return type === 'gauge' ? Metric.gauge(name, options) : Metric.counter(name, { ...options, incremental: true });
}
