/** Follows the gauges that systems define, such as the height of a chain. */
import type { GaugeDefinition, NodeAtRest } from '../../../authoring/actors/system.ts';
import type { JournalEntry } from '../host/journal-entry.ts';
import type { Metrics } from './metrics.ts';

export class SystemGauges {
  readonly #definitions: readonly GaugeDefinition[];
  readonly #values = new Map<GaugeDefinition, number>();
  /** Undefined once it is read, which waits for the first request. */
  #node: NodeAtRest | undefined;

  constructor(definitions: readonly GaugeDefinition[], node: NodeAtRest) {
    this.#definitions = definitions;
    this.#node = node;
  }

  #raise(gauge: GaugeDefinition, value: unknown): void {
    if (typeof value === 'number') this.#values.set(gauge, Math.max(value, this.#values.get(gauge) ?? value));
  }

  wrote(entry: JournalEntry): void {
    if (entry.entry !== 'observed') return;
    for (const gauge of this.#definitions) {
      if (gauge.kinds.includes(entry.kind)) this.#raise(gauge, entry.data[gauge.field]);
    }
  }

  showIn(metrics: Metrics): void {
    for (const gauge of this.#definitions) this.#raise(gauge, this.#node && gauge.initial?.(this.#node));
    this.#node = undefined;
    for (const [{ name, about }, value] of this.#values) metrics.show(name, about, value);
  }
}
