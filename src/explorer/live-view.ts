/** Serves a system's view of a running network. The network is read only while a page asks. */
import type { ViewDefinition, ViewPage } from '../authoring/actors/system-view.ts';
import { closeServer } from '../platform/http/serving.ts';
import { serveWithToken, type ExplorerServer } from './explorer-server.ts';
import { pageFiles } from './page-files.ts';
import type { Query } from './query.ts';
import { RequestRefused } from './request-refused.ts';
import { shownLivePage } from './system-views.ts';
import type { LiveAnswer } from './view-api.ts';

export interface LiveView extends Pick<ViewDefinition, 'title' | 'menu'> {
  /** Reads the network once. A text says why that failed. */
  read(): Promise<LiveReading | string>;
}

export interface LiveReading {
  /** What was read, and how it was verified. */
  readonly source: string;
  /** Why the reading may be out of date. */
  readonly warning: string | null;
  /** Only its facts and tables are shown. Undefined if there is no such page. */
  page(path: string): ViewPage | undefined;
}

/** Between two readings the network gets a rest, several times as long as a reading took. */
const rest = { msMin: 1_000, msMax: 10_000, perWork: 4 } as const;

/** Shares the readings among all pages, and keeps the last good one. */
export class LiveReadings {
  readonly #view: LiveView;
  readonly #nowMs: () => number;
  #last: { readonly reading: LiveReading; readonly atMs: number } | undefined;
  #problem: string | null = null;
  #dueMs = -Infinity;

  constructor(view: LiveView, nowMs: () => number) {
    this.#view = view;
    this.#nowMs = nowMs;
  }

  async #read(): Promise<void> {
    const beganMs = this.#nowMs();
    this.#dueMs = Infinity;
    const reading = await this.#view.read().catch((error: unknown) => `Internal error of Orrery: ${String(error)}`);
    const atMs = this.#nowMs();
    const restMs = Math.min(rest.msMax, rest.perWork * (atMs - beganMs));
    this.#dueMs = atMs + Math.max(rest.msMin, restMs);
    this.#problem = typeof reading === 'string' ? reading : reading.warning;
    if (typeof reading !== 'string') this.#last = { reading, atMs };
  }

  /** Begins a reading if one is due, and does not wait for it: a silent network must not hold up the page. */
  answer(query: Query): LiveAnswer {
    if (this.#nowMs() >= this.#dueMs) void this.#read();
    const { title, menu } = this.#view;
    const common = { title, menu, problem: this.#problem };
    if (this.#last === undefined) return { ...common, reading: null };
    const { reading, atMs } = this.#last;
    const path = query.text('page') || menu[0]!.page;
    const page = reading.page(path);
    const shown = page === undefined ? null : shownLivePage(path, page, query);
    return { ...common, reading: { source: reading.source, ageMs: this.#nowMs() - atMs, shown } };
  }
}

/** Serves the page of a live view and its readings behind a token. Throws `PortRefused`. */
export async function serveLiveView(readings: LiveReadings, port: number): Promise<ExplorerServer> {
  const answer = async (method: string, words: readonly string[], query: Query): Promise<LiveAnswer> => {
    if (method === 'GET' && words.join('/') === 'view') return readings.answer(query);
    throw new RequestRefused(404, 'this server answers only GET /api/view');
  };
  const { gated, address } = await serveWithToken({ answer }, { pageFiles: () => pageFiles('live'), port });
  return { address, close: () => closeServer(gated.server) };
}
