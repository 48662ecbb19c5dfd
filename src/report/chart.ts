/**
 * Reads charts as vega-lite specifications from reports/charts, compiles them, and draws them as SVG.
 *
 * A specification has no data: it names tables (`"data": { "name": "table" }`), which the caller passes for
 * drawing. Drawing needs no canvas and no window, and gives the same bytes for the same tables. Errors in a
 * specification or its tables are reported before drawing.
 */
import { readFile } from 'node:fs/promises';
import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import type { LoggerInterface, Runtime, Spec } from 'vega';
import type { TopLevelSpec } from 'vega-lite';
import type { Table } from '../kernel/text/table.ts';
import { fileStampOf, remembered } from '../platform/code-cache/store.ts';
import { recordsOf } from './table.ts';
import { chartConfiguration, withColours, type ThemeName } from './theme.ts';
import { bundlePath, loadVegaLite, vega } from './vega.ts';

/** A vega-lite 6 specification, as in its file. */
export type ChartSpecification = Readonly<Record<string, unknown>> & { readonly $schema: string };

/** The tables of a chart, by their names in the specification. */
export type ChartTables = Readonly<Record<string, Table>>;

/** The error for a chart that cannot be drawn; its message is for the author of the specification or the data. */
export class ChartRefused extends Error {
  static override readonly name = 'ChartRefused';
  override readonly name = 'ChartRefused';
}

const schemaPattern = /^https:\/\/vega\.github\.io\/schema\/vega-lite\/v6(?:\.\d+)*\.json$/u;

/** Reads reports/charts/NAME.json. Throws `ChartRefused` for an invalid specification. */
export async function readChart(name: string): Promise<ChartSpecification> {
  if (!/^[a-z0-9]+(?:-[a-z0-9]+)*$/u.test(name)) throw new ChartRefused(`"${name}" is not a valid chart name`);
  const file = new URL(`../../reports/charts/${name}.json`, import.meta.url);
  let text: string;
  try {
    text = await readFile(file, 'utf8');
  } catch {
    throw new ChartRefused(`there is no chart "${name}": reports/charts/${name}.json cannot be read`);
  }
  return parseChart(text, name);
}

/** Parses a specification. Throws `ChartRefused`. */
export function parseChart(text: string, name: string): ChartSpecification {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new ChartRefused(`the chart "${name}" is not JSON: ${(error as Error).message}`);
  }
  const schema = typeof json === 'object' && json !== null ? (json as { $schema?: unknown }).$schema : undefined;
  if (typeof schema === 'string' && schemaPattern.test(schema)) return json as ChartSpecification;
  throw new ChartRefused(
    `the chart "${name}" is not a vega-lite 6 specification: its $schema says ${JSON.stringify(schema)}`,
  );
}

/**
 * Sets the time axis of a specification, if it has one, from 0 to slightly after the end of the run, to leave
 * room for marks at the end.
 */
export function withTimeAxis(specification: ChartSpecification, endSeconds: number): ChartSpecification {
  return withParameters(specification, { end_s: endSeconds * 1.005 });
}

/** The title of a time axis; live runs have real time. */
export type Clock = 'virtual time' | 'time';

export const clockOf = (world: string): Clock => (world === 'sim' ? 'virtual time' : 'time');

/** Sets the title of the time axis; the files of charts have "virtual time". */
export function withClock(specification: ChartSpecification, clock: Clock): ChartSpecification {
  const named = (key: string, value: unknown): unknown =>
    key === 'title' && typeof value === 'string' ? value.replace('virtual time' satisfies Clock, clock) : value;
  return clock === 'virtual time'
    ? specification
    : (JSON.parse(JSON.stringify(specification), named) as ChartSpecification);
}

/** Changes the values of some top-level parameters of a specification; others are kept. */
export function withParameters(
  specification: ChartSpecification,
  values: Readonly<Record<string, number>>,
): ChartSpecification {
  const parameters = specification['params'] as readonly { readonly name: string }[] | undefined;
  const params = parameters?.map((one) => (one.name in values ? { ...one, value: values[one.name] } : one));
  return params === undefined ? specification : { ...specification, params };
}

/** Titles and axes make many variants of a specification. The code cache keeps at most this many, of about 10 kB each. */
const cachedChartsMax = 1_024;

/**
 * Compiles a specification to vega, `width` pixels wide. Throws `ChartRefused` where vega-lite warns or fails.
 *
 * Compiling takes longer than a tiny run, so the result is kept in the code cache. Numeric parameters, such as the end of
 * the time axis, differ from run to run. They are compiled as 0, and then set in the signals that vega-lite makes of them.
 */
export function compileChart(specification: ChartSpecification, width?: number): Spec {
  const numbers = readNumbers(specification['params']);
  const zeros = Object.fromEntries([...numbers.keys()].map((name) => [name, 0]));
  const general = { ...withParameters(specification, zeros), ...(width !== undefined && { width }) };

  const text = JSON.stringify(general);
  const stamp = `${fileStampOf(bundlePath('vega-lite'))} ${JSON.stringify(chartConfiguration)} ${text}`;
  const compile = (): Uint8Array => Buffer.from(JSON.stringify(compileWithVegaLite(general)));
  const compiled = JSON.parse(remembered(`chart ${crc32(text) % cachedChartsMax}`, stamp, compile).toString()) as Spec;

  for (const signal of compiled.signals ?? []) {
    if (numbers.has(signal.name)) Object.assign(signal, { value: numbers.get(signal.name) });
  }
  return compiled;
}

/** The numeric values among the parameters of vega-lite or the signals of vega, by name. */
function readNumbers(list: unknown): Map<string, number> {
  const parameters = (list ?? []) as readonly { readonly name: string; readonly value?: unknown }[];
  return new Map(parameters.flatMap(({ name, value }) => (typeof value === 'number' ? [[name, value]] : [])));
}

function compileWithVegaLite(specification: ChartSpecification): Spec {
  const options = { config: chartConfiguration as never, logger: refusingLogger };
  try {
    return loadVegaLite().compile(specification as unknown as TopLevelSpec, options).spec as Spec;
  } catch (error) {
    if (error instanceof ChartRefused) throw error;
    throw new ChartRefused(`the chart cannot be compiled: ${(error as Error).message}`);
  }
}

/**
 * Draws a chart as an SVG document in the colours of a theme. Throws `ChartRefused` when a table or
 * column is missing, or no table has a row.
 */
export async function drawSvg(
  specification: ChartSpecification,
  tables: ChartTables,
  theme: ThemeName = 'light',
): Promise<string> {
  checkTables(specification, tables);
  const svg = await drawCompiled(compileChart(specification), tables, 'chart');
  return withColours(svg, theme);
}

/**
 * Draws a compiled chart with CSS variables as colours, for a page that defines them. Ids inside the drawing
 * begin with `name`, so that one page can have several drawings.
 */
export async function drawCompiled(compiled: Spec, tables: ChartTables, name: string): Promise<string> {
  const view = new vega.View(parseDataflow(compiled), { renderer: 'none', logLevel: vega.Error });
  try {
    for (const [table, content] of Object.entries(tables)) view.data(table, recordsOf(content));
    return withNamesOf(name, await view.toSVG());
  } finally {
    view.finalize();
  }
}

/** An operator of vega's dataflow, which may hold the first value of a signal. */
type Operator = { readonly signal?: string; value?: unknown };

/**
 * Does what `vega.parse` does, through the code cache. As in `compileChart`, the numbers of signals differ from run to
 * run, so they are parsed as 0 and set afterwards.
 */
function parseDataflow(compiled: Spec): Runtime {
  const numbers = readNumbers(compiled.signals);
  const signals = compiled.signals?.map((signal) => (numbers.has(signal.name) ? { ...signal, value: 0 } : signal));
  const general = { ...compiled, ...(signals && { signals }) };

  const text = JSON.stringify(general);
  const stamp = `${fileStampOf(bundlePath('vega'))} ${text}`;
  const parse = (): Uint8Array => serialize(vega.parse(general));
  const dataflow = deserialize(remembered(`dataflow ${crc32(text) % cachedChartsMax}`, stamp, parse)) as Runtime;

  for (const operator of dataflow.operators as readonly Operator[]) {
    if (operator.signal !== undefined && numbers.has(operator.signal)) operator.value = numbers.get(operator.signal);
  }
  return dataflow;
}

/** vega numbers its clip paths over the life of the process; here the numbers begin again in each drawing. */
function withNamesOf(name: string, svg: string): string {
  const numbers = new Map<string, number>();
  return svg.replaceAll(/(?<=id="|url\(#)((?:clip|gradient_)\d+)/gu, (counted) => {
    if (!numbers.has(counted)) numbers.set(counted, numbers.size);
    return `${name}-part-${numbers.get(counted)}`;
  });
}

/** Whether a chart has data: all of its tables exist, and one has a row. */
export function hasData(specification: ChartSpecification, tables: ChartTables): boolean {
  const names = tableNamesOf(specification);
  return names.every((name) => tables[name] !== undefined) && names.some((name) => tables[name]!.rows.length > 0);
}

/** Throws `ChartRefused` where a chart's tables do not match it. */
export function checkTables(specification: ChartSpecification, tables: ChartTables): void {
  const names = tableNamesOf(specification);
  const missing = names.find((name) => tables[name] === undefined);
  if (missing !== undefined) throw new ChartRefused(`the chart's table "${missing}" is missing`);
  const unused = Object.keys(tables).find((name) => !names.includes(name));
  if (unused !== undefined) throw new ChartRefused(`the chart shows no table "${unused}"`);
  if (!hasData(specification, tables)) throw new ChartRefused('the chart has no data: its tables have no rows');
  const columns = new Set(Object.values(tables).flatMap((table) => table.columns));
  const known = [...columns].join(', ');
  const made = new Set(textsUnder(specification, 'as'));
  const unknown = textsUnder(specification, 'field').find((field) => !columns.has(field) && !made.has(field));
  if (unknown !== undefined) throw new ChartRefused(`the chart shows a column "${unknown}"; its tables have ${known}`);
}

/** Names of the tables that a specification uses, each once. */
export function tableNamesOf(specification: ChartSpecification): string[] {
  const names: string[] = [];
  visit(specification, (key, value) => {
    if (key !== 'data' || typeof value !== 'object' || value === null) return;
    const { name } = value as { name?: unknown };
    if (typeof name === 'string' && !names.includes(name)) names.push(name);
  });
  return names;
}

/** All texts under a key, directly or in a list. */
function textsUnder(specification: ChartSpecification, wanted: string): string[] {
  const texts: string[] = [];
  visit(specification, (key, value) => {
    if (key !== wanted) return;
    texts.push(...[value].flat().filter((part) => typeof part === 'string'));
  });
  return texts;
}

function visit(value: unknown, look: (key: string, value: unknown) => void): void {
  if (typeof value !== 'object' || value === null) return;
  for (const [key, part] of Object.entries(value)) {
    look(key, part);
    visit(part, look);
  }
}

/**
 * vega-lite warns when it ignores or guesses a setting, so a specification must be explicit. One warning is
 * ignored: it also appears for `fit-x`, which needs no height, in charts whose rows have heights.
 */
const refusingLogger: LoggerInterface = {
  level: (() => refusingLogger) as never,
  error: (...words: readonly unknown[]) => refuse(words),
  warn: (...words: readonly unknown[]) => refuse(words),
  info: () => refusingLogger,
  debug: () => refusingLogger,
};

function refuse(words: readonly unknown[]): LoggerInterface {
  if (String(words[0]).startsWith('Dropping "fit-y"')) return refusingLogger;
  throw new ChartRefused(`vega-lite says: ${words.join(' ')}`);
}
