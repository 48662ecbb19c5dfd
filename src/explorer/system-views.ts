/**
 * Answers requests for a system's own view of a run. The observations are read once; an answer holds a bounded part of
 * one page.
 */
import type {
  ViewCell,
  ViewDefinition,
  ViewGraph,
  ViewPage,
  ViewReader,
  ViewReplay,
  ViewTable,
} from '../authoring/actors/system-view.ts';
import { isMap } from '../report/run-tables/reading.ts';
import { storedScenarioOf, type StoredScenario } from '../report/run-tables/stored-scenario.ts';
import type { Query } from './query.ts';
import { RequestRefused } from './request-refused.ts';
import { eventUpTo, type ShownRun } from './shown-run.ts';
import type { OfferedView, ShownCell, ShownGraph, ShownPage, ShownReplay, ShownTable } from './view-api.ts';

const observationsMax = 2_000_000;
/** Other requests are answered between two batches. */
const observationsPerBatch = 20_000;
const rowsPerAnswer = 25;
const textsPerAnswer = 6;
const columnsPerAnswer = { otherwise: 10, max: 100 };
const boxesPerColumnMax = 8;

/** The views of the systems whose roles the run has. A role from a file is another role, even under the same name. */
export function offeredViews({ systems }: ShownRun, scenario: StoredScenario | undefined): OfferedView[] {
  const roles = new Set(Object.keys(scenario?.nodes ?? {}).filter((role) => !scenario!.roles.includes(role)));
  return systems.flatMap(({ name: system, roles: own, view }) =>
    view !== undefined && own.some(({ name }) => roles.has(name)) ? { system, title: view.title, menu: view.menu } : [],
  );
}

interface Reading {
  readonly reader: ViewReader;
  readonly readUntilUs: number | null;
  /** Paging and filtering ask for the same page again. */
  latest?: { readonly path: string; readonly page: ViewPage | undefined };
}

const readings = new WeakMap<ShownRun, Map<ViewDefinition, Promise<Reading>>>();

async function read(run: ShownRun, view: ViewDefinition): Promise<Reading> {
  const reader = view.read(
    new Set(storedScenarioOf(run.trace.reader.header.scenario)?.wrap.flatMap(({ nodes }) => nodes)),
  );
  let count = 0;
  for (const { at, node, sequence, value } of run.observations?.reader.records(true) ?? []) {
    count += 1;
    if (count > observationsMax) return { reader, readUntilUs: at };
    if (count % observationsPerBatch === 0) await new Promise((done) => setTimeout(done));
    const [kind, data] = Array.isArray(value) ? value : [];
    if (typeof kind === 'string' && isMap(data)) reader.observation({ at, node, kind, data, sequence });
  }
  return { reader, readUntilUs: null };
}

function readingOf(run: ShownRun, view: ViewDefinition): Promise<Reading> {
  if (!readings.has(run)) readings.set(run, new Map());
  const known = readings.get(run)!;
  if (!known.has(view)) known.set(view, read(run, view));
  return known.get(view)!;
}

export async function answerView(run: ShownRun, system: string, query: Query): Promise<ShownPage> {
  const view = run.systems.find(({ name }) => name === system)?.view;
  if (view === undefined) throw new RequestRefused(404, `there is no system ${system} with a view`);
  const path = query.text('page') ?? view.menu[0]!.page;
  const reading = await readingOf(run, view);
  if (reading.latest?.path !== path) reading.latest = { path, page: reading.reader.page(path) };
  const {
    latest: { page },
    readUntilUs,
  } = reading;
  if (page === undefined) {
    throw new RequestRefused(404, `this run has no page ${JSON.stringify(path.slice(0, 200))} in ${view.title}`);
  }
  return {
    ...factsAndTables(path, page, query, (cell) => shownCell(run, cell)),
    readUntilUs,
    graph: page.graph === undefined || page.graph.columns.length === 0 ? null : shownGraph(page.graph, query),
    ...(page.replay === undefined ? {} : { replay: shownReplay(run, page.replay, filterOf(query), query) }),
  };
}

/** A running network has no events to which a time could link. */
export const shownLivePage = (path: string, page: ViewPage, query: Query): ShownPage =>
  factsAndTables(path, page, query, (cell) => (typeof cell === 'object' && 'sequence' in cell ? '' : cell));

const filterOf = (query: Query): string[] =>
  (query.text('filter') ?? '')
    .toLowerCase()
    .split(/\s+/u, 16)
    .filter((word) => word !== '');

type ShowCell = (cell: ViewCell) => ShownCell;

function factsAndTables(path: string, page: ViewPage, query: Query, show: ShowCell): ShownPage {
  return {
    page: path,
    title: page.title,
    lead: page.lead,
    readUntilUs: null,
    facts: page.facts.map(([name, cell]) => [name, show(cell)]),
    graph: null,
    tables: page.tables
      .filter(({ rows }) => rows.length > 0)
      .map((table, index) => shownTable(show, table, filterOf(query), query.number(`from${index}`, { otherwise: 0 }))),
  };
}

const shownCell = ({ events }: ShownRun, cell: ViewCell): ShownCell =>
  typeof cell === 'object' && 'sequence' in cell ? { atUs: cell.at, event: eventUpTo(events, cell.sequence) } : cell;

const textOf = (cell: ViewCell): string =>
  typeof cell !== 'object' ? String(cell) : 'text' in cell ? `${cell.text} ${cell.full ?? ''}` : '';

function hasAll(words: readonly string[], text: string): boolean {
  const lower = text.toLowerCase();
  return words.every((word) => lower.includes(word));
}

function shownTable(
  show: ShowCell,
  { title, columns, rows }: ViewTable,
  words: readonly string[],
  asked: number,
): ShownTable {
  const kept = words.length === 0 ? rows : rows.filter((row) => hasAll(words, row.map(textOf).join(' ')));
  const from = asked < kept.length ? asked : 0;
  const shown = kept.slice(from, from + rowsPerAnswer).map((row) => row.map(show));
  return { title, columns, rows: shown, from, step: rowsPerAnswer, total: kept.length };
}

function shownGraph({ title, columns, focus }: ViewGraph, query: Query): ShownGraph {
  const step = Math.max(1, query.number('columns', columnsPerAnswer));
  const from = Math.max(0, Math.min(query.optionalNumber('column') ?? focus - (step >> 1), columns.length - step));
  const shown = columns
    .slice(from, from + step)
    .map(({ label, boxes }) => ({ label, boxes: boxes.slice(0, boxesPerColumnMax) }));
  return { title, columns: shown, from, step, total: columns.length };
}

/** A run in progress shows its latest texts first. */
function shownReplay(
  { events, standing }: ShownRun,
  { texts, map }: ViewReplay,
  words: readonly string[],
  query: Query,
): ShownReplay {
  const kept = texts.items.filter(
    ({ title, given, pieces }) =>
      words.length === 0 || hasAll(words, `${title} ${given}${pieces.map(({ text }) => text).join('')}`),
  );
  const last = Math.max(0, kept.length - textsPerAnswer);
  const from = Math.min(last, query.number('text', { otherwise: standing.verdict === null ? last : 0 }));
  const items = kept.slice(from, from + textsPerAnswer).map((text) => ({
    ...text,
    pieces: text.pieces.map(({ sequence, ...piece }) => ({ ...piece, event: eventUpTo(events, sequence) })),
  }));
  const row = Math.min(Math.max(0, map.rows.length - rowsPerAnswer), query.number('row', { otherwise: 0 }));
  return {
    texts: { title: texts.title, items, from, step: textsPerAnswer, total: kept.length },
    map: {
      ...map,
      rows: map.rows.slice(row, row + rowsPerAnswer),
      from: row,
      step: rowsPerAnswer,
      total: map.rows.length,
    },
  };
}
