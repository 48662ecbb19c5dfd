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
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { renderToStaticMarkup } from 'preact-render-to-string';
import { printable, printableLines } from '../kernel/plain-words.ts';
import { chartFigure, drawChart, type PageChart } from './figure.ts';
import { behaviourScript } from './page-behaviour.ts';
import { digestForPolicy, inlineScript, vegaScript } from './page-scripts.ts';
import { pageStyle } from './page-style.ts';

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
  for (const section of sections) drawn.push(await drawSection(section));
  const hasCharts = sections.some(({ charts = [] }) => charts.length > 0);
  const scripts = hasCharts ? [await vegaScript(), behaviourScript()] : [behaviourScript()];
  const policy = [
    "default-src 'none'",
    "style-src 'unsafe-inline'",
    `script-src 'unsafe-eval' ${scripts.map(digestForPolicy).join(' ')}`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  // Texts of a run appear only in these parts; the scripts, which must stay unchanged, come after them.
  const parts = [head ?? (html`<header class="head"><h1>${title}</h1></header>` as VNode), ...drawn];
  const main = printableLines(parts.map((part) => renderToStaticMarkup(part)).join(''));
  const document = html`
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta http-equiv="Content-Security-Policy" content=${policy} />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta name="color-scheme" content="light dark" />
        <title>${printable(title)}</title>
        <style dangerouslySetInnerHTML=${{ __html: pageStyle() }}></style>
      </head>
      <body>
        <main dangerouslySetInnerHTML=${{ __html: main }}></main>
        <footer><p>Written by Orrery. This page is one file and makes no network requests.</p></footer>
        ${scripts.map((script) => inlineScript(script))}
      </body>
    </html>
  `;
  return `<!doctype html>\n${renderToStaticMarkup(document as VNode)}\n`;
}

async function drawSection({ title, lead, body, charts = [] }: PageSection): Promise<VNode> {
  const figures: VNode[] = [];
  for (const chart of charts) figures.push(chartFigure(await drawChart(chart)));
  return html`
    <section>
      <h2>${title}</h2>
      ${lead === undefined ? null : html`<p class="lead">${lead}</p>`}
      ${figures.length === 0 ? null : html`<div class="figures">${figures}</div>`}
      ${body ?? null}
    </section>
  ` as VNode;
}
