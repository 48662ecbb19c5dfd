/**
 * The schemas of the answer to `GET /runs/:run/views/:system` (api.ts), which is one page of a system's own view.
 *
 * Each `ShownX` is the JSON form of the type `ViewX` in authoring/actors/system-view.ts. `at` is a virtual time in
 * microseconds, and `event` is the number of an event in the trace.
 */
import * as Schema from 'effect/Schema';
import { viewTones } from '../authoring/actors/system-view.ts';

const optional = Schema.optionalKey;
const Tone = Schema.Literals(viewTones);

/** A view that a run offers: the label of its tab, and the pages of its menu. */
export const OfferedView = Schema.Struct({
  system: Schema.String,
  title: Schema.String,
  menu: Schema.Array(Schema.Struct({ page: Schema.String, title: Schema.String })),
});
export type OfferedView = typeof OfferedView.Type;

/** A text, a number, a text with a colour or a link, or a time that links to an event. */
export const ShownCell = Schema.Union([
  Schema.String,
  Schema.Finite,
  Schema.Struct({
    text: Schema.String,
    full: optional(Schema.String),
    tone: optional(Tone),
    page: optional(Schema.String),
  }),
  Schema.Struct({ atUs: Schema.Int, event: Schema.Int }),
]);
export type ShownCell = typeof ShownCell.Type;

/** A list is sent in pages. An answer holds up to `step` of the list's `total` items, starting at the index `from`. */
const paging = { title: Schema.String, from: Schema.Int, step: Schema.Int, total: Schema.Int };

export const ShownTable = Schema.Struct({
  ...paging,
  columns: Schema.Array(Schema.String),
  rows: Schema.Array(Schema.Array(ShownCell)),
});
export type ShownTable = typeof ShownTable.Type;

const ShownBox = Schema.Struct({
  row: Schema.Int,
  lines: Schema.Array(Schema.String),
  tone: Tone,
  page: Schema.String,
  /** The column and row of an earlier box, to which a line is drawn. */
  parent: optional(Schema.Tuple([Schema.Int, Schema.Int])),
});

export const ShownGraph = Schema.Struct({
  ...paging,
  columns: Schema.Array(Schema.Struct({ label: Schema.String, boxes: Schema.Array(ShownBox) })),
});
export type ShownGraph = typeof ShownGraph.Type;

/** A value over time. Each entry holds from `at` until the next entry. `share`, from 0 to 1, adds a gauge. */
const Changes = Schema.Array(
  Schema.Struct({ at: Schema.Int, text: Schema.String, tone: optional(Tone), share: optional(Schema.Finite) }),
);

/** A text that grows over time: `given` is its fixed start, and each of the `pieces` is appended at its time. */
const ShownText = Schema.Struct({
  title: Schema.String,
  given: Schema.String,
  states: Changes,
  pieces: Schema.Array(
    Schema.Struct({ at: Schema.Int, event: Schema.Int, text: Schema.String, note: optional(Schema.String) }),
  ),
});

/**
 * A bar that covers the map's places from the index `from` up to `to`, which is excluded. It is shown from the time
 * `at` until `untilUs`, or to the end if that is null.
 */
const Bar = Schema.Struct({
  from: Schema.Int,
  to: Schema.Int,
  at: Schema.Int,
  untilUs: Schema.NullOr(Schema.Int),
  text: Schema.String,
  tone: Tone,
  isSolid: Schema.Boolean,
});

/**
 * The part of a page that the explorer plays over time: growing texts, and a map. The map has rows of bars over a
 * common axis of `places`, and beside the bars a value for each of the `columns`.
 */
export const ShownReplay = Schema.Struct({
  texts: Schema.Struct({ ...paging, items: Schema.Array(ShownText) }),
  map: Schema.Struct({
    ...paging,
    places: Schema.Array(Schema.String),
    columns: Schema.Array(Schema.String),
    rows: Schema.Array(Schema.Struct({ name: Schema.String, bars: Schema.Array(Bar), values: Schema.Array(Changes) })),
  }),
});
export type ShownReplay = typeof ShownReplay.Type;

export const ShownPage = Schema.Struct({
  page: Schema.String,
  title: Schema.String,
  lead: Schema.String,
  facts: Schema.Array(Schema.Tuple([Schema.String, ShownCell])),
  graph: Schema.NullOr(ShownGraph),
  replay: optional(ShownReplay),
  tables: Schema.Array(ShownTable),
  /** The time up to which the run was read; null if all of it was. */
  readUntilUs: Schema.NullOr(Schema.Int),
});
export type ShownPage = typeof ShownPage.Type;

/** The answer to `GET /api/view` for a running network (live-view.ts). */
export interface LiveAnswer extends Omit<OfferedView, 'system'> {
  /** Why the reading is missing, or may be out of date. */
  readonly problem: string | null;
  /** The last successful reading. `shown` is null if the requested page does not exist in it. */
  readonly reading: { readonly source: string; readonly ageMs: number; readonly shown: ShownPage | null } | null;
}
