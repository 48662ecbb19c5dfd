/** The frame of every page, as page.ts describes it: policy, style and scripts. It loads no library for charts. */
import { html } from 'htm/preact';
import { Fragment, h, type ComponentChildren, type VNode } from 'preact';
import { renderToStaticMarkup } from 'preact-render-to-string';
import { printable, printableLines } from '../kernel/text/plain-words.ts';
import { digestForPolicy, inlineScript } from './page-scripts.ts';
import { pageStyle } from './page-style.ts';

/** The page as one HTML text. */
export function documentOf(title: string, parts: ComponentChildren, scripts: readonly string[]): string {
  const policy = [
    "default-src 'none'",
    "style-src 'unsafe-inline'",
    `script-src 'unsafe-eval' ${scripts.map(digestForPolicy).join(' ')}`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  // Texts of a run appear only in these parts; the scripts, which must stay unchanged, come after them.
  const main = printableLines(renderToStaticMarkup(h(Fragment, null, parts)));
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
