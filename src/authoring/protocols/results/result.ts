/** How a protocol states what its work has delivered, for a run's summary, its report and its metrics.json. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Observation, Property } from '../../../kernel/properties.ts';
import type { Table } from '../../../kernel/text/table.ts';

/** A chart of a result. */
export interface ResultChart {
  /** The file of the chart's specification in reports/charts. The specification calls its data `values`. */
  readonly file: string;
  readonly title: string;
  readonly caption: string;
  readonly table: Table;
}

/** A result for a reader. All texts are safe to print. */
export interface ResultSummary {
  readonly sentences: readonly string[];
  readonly tables: readonly Table[];
  readonly warnings: readonly string[];
  readonly charts?: readonly ResultChart[];
}

type Measures = Readonly<Record<string, number>>;

/** The parts of a delivered result that become parts of the run's outcome as they are. */
export interface ResultDetails {
  /** Files that belong to single nodes, by their paths below the run's folder of further models. */
  readonly filesOfNodes?: ReadonlyMap<string, Uint8Array>;
  /** @internal The pieces of the CSV file that lists which node has which rows. */
  readonly rowList?: readonly Uint8Array[];
  /** @internal Makes the pieces of the CSV file that lists which workers each round has counted. */
  readonly makeAttendanceFile?: () => readonly Uint8Array[] | undefined;
  /** @internal The rule of aggregation that the scenario names, if no role has applied it or tried to. */
  readonly unusedRule?: string;
  /** For a measure that was observed but is left out of `measures`: why, and what to do. */
  readonly whyOmitted?: Readonly<Record<string, string>>;
}

/** What a run has delivered. */
export interface DeliveredResult extends ResultDetails {
  /** The content of metrics.json, and the same as lines of a terminal. */
  readonly stated?: { readonly document: object; readonly lines: readonly string[] };
  /** The delivered model, in place of any that the protocol's `outcome` names. */
  readonly modelFile?: Uint8Array;
  /** The run's measures, of which those of a model describe the delivered one. */
  readonly measures: Measures;
  /** Lines for the end of the run's summary. */
  readonly warnings?: readonly string[];
  /** Set if nothing was learned, so that the run must not pass. */
  readonly whyFruitless?: string;
}

/** Follows one training of a run. It also gets the observations of adversaries. */
export interface ResultWatch {
  observe(observation: Observation): void;
  /** The SHA-256 of the blobs that `end` reads beside the model. */
  readonly neededBlobs?: readonly string[];
  /** `model` is the SHA-256 of the run's model, and `latest` has the last value of each measure. */
  end(model: string | null, latest: Measures, read: BlobReader): DeliveredResult;
}

/** The kinds of observation whose figures would mislead in a run, each with the reason. No reader shows them. */
export type Withheld = Readonly<Record<string, string>>;

/** `section` is the protocol's prepared section. */
export interface ResultDefinition {
  /** Undefined if the section has no such result. */
  readonly watch: (section: ValueMap) => ResultWatch | undefined;
  /** @internal */
  readonly findWithheld?: (section: ValueMap) => Withheld;
  /** Undefined for a document that is damaged, or another protocol's. */
  readonly describe: (document: unknown) => ResultSummary | undefined;
}

/** Gives the bytes with this SHA-256, if the run still has them. */
export type BlobReader = (name: string) => Uint8Array | undefined;

/** Follows the trainings that users order during a run. */
export interface OrderedWorkWatch extends Pick<ResultWatch, 'observe'> {
  /** The SHA-256 of the model that was delivered last. */
  readonly model: string | null;
  end(latest: Measures, read: BlobReader): DeliveredResult;
}

/** The result of a protocol whose nodes train on request, and go on running afterwards. */
export interface OrderedWork extends Pick<ResultDefinition, 'describe'> {
  /** Takes all prepared sections. Undefined if no node can order work. */
  readonly watch: (sections: Readonly<Record<string, ValueMap>>) => OrderedWorkWatch | undefined;
  /** The phrases by which a scenario expects an order to fail. */
  readonly failures?: readonly Pick<Property, 'name'>[];
}
