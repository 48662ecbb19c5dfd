/** The answer to `GET /runs/:run/views/:system` (api.ts): one page of a system's own view (authoring/actors/system-view.ts). */
import * as Schema from 'effect/Schema';
import { viewTones } from '../authoring/actors/system-view.ts';

const optional = Schema.optionalKey;
const Tone = Schema.Literals(viewTones);

export const OfferedView = Schema.Struct({
  system: Schema.String,
  title: Schema.String,
  menu: Schema.Array(Schema.Struct({ page: Schema.String, title: Schema.String })),
});
export type OfferedView = typeof OfferedView.Type;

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

/** The part of a list that an answer holds: up to `step` of `total` items, from the index `from`. */
const part = { title: Schema.String, from: Schema.Int, step: Schema.Int, total: Schema.Int };

export const ShownTable = Schema.Struct({
  ...part,
  columns: Schema.Array(Schema.String),
  rows: Schema.Array(Schema.Array(ShownCell)),
});
export type ShownTable = typeof ShownTable.Type;

const ShownBox = Schema.Struct({
  row: Schema.Int,
  lines: Schema.Array(Schema.String),
  tone: Tone,
  page: Schema.String,
  parent: optional(Schema.Tuple([Schema.Int, Schema.Int])),
});

export const ShownGraph = Schema.Struct({
  ...part,
  columns: Schema.Array(Schema.Struct({ label: Schema.String, boxes: Schema.Array(ShownBox) })),
});
export type ShownGraph = typeof ShownGraph.Type;

const Changes = Schema.Array(
  Schema.Struct({ at: Schema.Int, text: Schema.String, tone: optional(Tone), share: optional(Schema.Finite) }),
);

const ShownText = Schema.Struct({
  title: Schema.String,
  given: Schema.String,
  states: Changes,
  pieces: Schema.Array(
    Schema.Struct({ at: Schema.Int, event: Schema.Int, text: Schema.String, note: optional(Schema.String) }),
  ),
});

const Bar = Schema.Struct({
  from: Schema.Int,
  to: Schema.Int,
  at: Schema.Int,
  untilUs: Schema.NullOr(Schema.Int),
  text: Schema.String,
  tone: Tone,
  isSolid: Schema.Boolean,
});

export const ShownReplay = Schema.Struct({
  texts: Schema.Struct({ ...part, items: Schema.Array(ShownText) }),
  map: Schema.Struct({
    ...part,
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
  /** The last one that succeeded. `shown` is null if it has no such page. */
  readonly reading: { readonly source: string; readonly ageMs: number; readonly shown: ShownPage | null } | null;
}
