/**
 * How a system describes its own view of a run to the explorer: pages of facts, a graph, a replay and tables, made from
 * observations. The explorer filters, pages and draws them.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';

export interface ViewDefinition {
  /** The label of its tab. */
  readonly title: string;
  /** The pages of its menu, by path. The first one opens with the view. */
  readonly menu: readonly { readonly page: string; readonly title: string }[];
  /** Begins to read the observations of a run. */
  readonly read: (byzantine: ReadonlySet<NodeId>) => ViewReader;
}

/** A stored run may be untrusted, and a role of a user may emit a kind with other fields, so a reader checks `data`. */
export type ViewObservation = Pick<Observation, 'at' | 'node' | 'kind' | 'data'> & { readonly sequence: number };

export interface ViewReader {
  observation(observation: ViewObservation): void;
  /** Called after the last observation. Undefined if the run has no such page. */
  page(path: string): ViewPage | undefined;
}

export const viewTones = ['good', 'bad', 'alert', 'quiet'] as const;
export type ViewTone = (typeof viewTones)[number];

export type ViewCell =
  | string
  | number
  /** `full` is the text unabridged, which the filter searches too. `page` makes it a link. */
  | { readonly text: string; readonly full?: string; readonly tone?: ViewTone; readonly page?: string }
  /** Shown as a time that links to the event in which the observation was made. */
  | Pick<ViewObservation, 'at' | 'sequence'>;

export interface ViewPage {
  readonly title: string;
  readonly lead: string;
  readonly facts: readonly (readonly [name: string, value: ViewCell])[];
  readonly graph?: ViewGraph;
  readonly replay?: ViewReplay;
  readonly tables: readonly ViewTable[];
}

/** One without rows is left out. */
export interface ViewTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly ViewCell[])[];
}

/** Boxes in columns from left to right. The explorer shows some columns at a time, at first those around `focus`. */
export interface ViewGraph {
  readonly title: string;
  readonly columns: readonly { readonly label: string; readonly boxes: readonly ViewBox[] }[];
  readonly focus: number;
}

export interface ViewBox {
  readonly row: number;
  readonly lines: readonly string[];
  readonly tone: ViewTone;
  readonly page: string;
  /** The column and row of an earlier box, to which a line leads. */
  readonly parent?: readonly [column: number, row: number];
}

/** What changes with time. The explorer shows it as it was at one moment, and plays it. */
export interface ViewReplay {
  readonly texts: { readonly title: string; readonly items: readonly ViewText[] };
  readonly map: ViewMap;
}

/** A value from `at` until the next one of its list. `share`, from 0 to 1, adds a gauge. */
export type ViewChange = {
  readonly at: Micros;
  readonly text: string;
  readonly tone?: ViewTone;
  readonly share?: number;
};

/** A text that grows piece by piece behind what was `given`. It appears with its first state. */
export interface ViewText {
  readonly title: string;
  readonly given: string;
  readonly states: readonly ViewChange[];
  /** A `note` marks its piece. */
  readonly pieces: readonly (Pick<ViewObservation, 'at' | 'sequence'> & {
    readonly text: string;
    readonly note?: string;
  })[];
}

/** Rows of bars over a common line of `places`. Beside the bars, each row has a value for each of the `columns`. */
export interface ViewMap {
  readonly title: string;
  readonly places: readonly string[];
  readonly columns: readonly string[];
  readonly rows: readonly ViewMapRow[];
}

export type ViewMapRow = {
  readonly name: string;
  readonly bars: readonly ViewBar[];
  readonly values: readonly (readonly ViewChange[])[];
};

/** Covers the places `[from, to)`, and earlier bars there. `untilUs` is null if it lasts to the end. */
export type ViewBar = {
  readonly from: number;
  readonly to: number;
  readonly at: Micros;
  readonly untilUs: Micros | null;
  readonly text: string;
  readonly tone: ViewTone;
  readonly isSolid: boolean;
};
