/** How a protocol whose rounds compute statistics, and train no model, presents them in files and reports. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Table } from '../../../kernel/text/table.ts';
import type { ResultChart } from './result.ts';

/** Statistics as a section of a run's report. */
export interface StatisticsSection {
  readonly title: string;
  readonly table: Table;
  readonly notes: readonly string[];
  /** Lines of YAML for a scenario. */
  readonly block: readonly string[];
  readonly charts: readonly ResultChart[];
}

/** The content of statistics.json, and the lines of statistics.txt and the terminal. */
export interface RunStatistics {
  readonly document: object;
  readonly lines: readonly string[];
}

/** `section` is the protocol's prepared section. */
export interface StatisticsDefinition {
  /** Whether statistics take the place of the model's files and its artifact. The section may also be a decoded one. */
  readonly isWanted: (section: ValueMap) => boolean;
  /** The protocol's measures that only a model has. */
  readonly absentMeasures: readonly string[];
  /**
   * The property that a scenario expects in place of its bounds on `absentMeasures`, if it expects no other progress.
   */
  readonly finished: string;
  /** From the blob of the last round; undefined if no round has a result. It must be equal on all nodes. */
  readonly make: (section: ValueMap, blob: Uint8Array, stepsCharged?: number) => RunStatistics | undefined;
  /** Undefined for a stored document of another kind. */
  readonly describe: (document: unknown) => StatisticsSection | undefined;
}
