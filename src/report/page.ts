/**
 * Makes a page: one HTML file that opens from disk, makes no requests, and is readable in light, dark and
 * print.
 *
 * The file contains its style, scripts, charts and numbers. Each chart is a finished drawing, so the page can
 * be read and printed without JavaScript; where scripts run, page-behaviour.ts puts an interactive chart of
 * the same specification and tables in its place. The caller provides the content; all text goes through
 * preact, which escapes it.
 *
 * The page's Content-Security-Policy forbids every connection and every script but its own two, which are
 * named by their digests. vega compiles the expressions of a specification to functions, which needs
 * 'unsafe-eval': specifications come from reports/charts and never from the data of a run, and a page that
 * can neither send nor fetch cannot leak data.
 */
import { readFile } from 'node:fs/promises';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { chartFigure, drawChart, type CompiledCharts, type PageChart } from './figure.ts';
import { behaviourScript } from './page-behaviour.ts';
import { documentOf } from './page-document.ts';
import { safeInScript } from './page-scripts.ts';
import { bundlePath } from './vega.ts';

/** A part of a page: a heading, then charts, then text. */
export interface PageSection {
  readonly title: string;
  /** A sentence or two about the content. */
  readonly lead?: string;
  readonly body?: VNode;
  readonly charts?: readonly PageChart[];
}

export interface PageContent {
  readonly title: string;
  /** The part above the sections; a heading with the title where it is left out. */
  readonly head?: VNode;
  readonly sections: readonly PageSection[];
}

/** The page as one HTML text. The same content gives the same bytes. Throws `ChartRefused`. */
export async function pageOf({ title, head, sections }: PageContent): Promise<string> {
  const drawn: VNode[] = [];
  const compiled: CompiledCharts = new Map();
  for (const section of sections) drawn.push(await drawSection(section, compiled));
  const hasCharts = sections.some(({ charts = [] }) => charts.length > 0);
  const scripts = hasCharts ? [await vegaScript(), behaviourScript()] : [behaviourScript()];
  const parts = [head ?? (html`<header class="head"><h1>${title}</h1></header>` as VNode), ...drawn];
  return documentOf(title, parts, scripts);
}

/** vega for browsers, from its package; it defines the global `vega`. */
async function vegaScript(): Promise<string> {
  return safeInScript(await readFile(bundlePath('vega'), 'utf8'));
}

async function drawSection({ title, lead, body, charts = [] }: PageSection, compiled: CompiledCharts): Promise<VNode> {
  const figures: VNode[] = [];
  for (const chart of charts) figures.push(chartFigure(await drawChart(chart, compiled)));
  return html`
    <section>
      <h2>${title}</h2>
      ${lead === undefined ? null : html`<p class="lead">${lead}</p>`}
      ${figures.length === 0 ? null : html`<div class="figures">${figures}</div>`}
      ${body ?? null}
    </section>
  ` as VNode;
}
