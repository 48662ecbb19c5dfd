/**
 * The page for exploring a model: a state, the path to it, and its possible next steps.
 *
 * It consists of links, so it needs no scripts and has none; its Content-Security-Policy permits only its own
 * style, by digest. All text goes through preact, which escapes it.
 */
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { renderToStaticMarkup } from 'preact-render-to-string';
import type { FirstState, ModelView, PossibleAction } from '../analysis/check/model-view.ts';
import { printable, printableLines } from '../kernel/text/plain-words.ts';
import { reasonAndTimeline } from '../kernel/verdicts/call-timeline.ts';
import { digestForPolicy } from './page-scripts.ts';
import { pageStyle } from './page-style.ts';

/** A page with its Content-Security-Policy. */
export interface ServedPage {
  readonly html: string;
  readonly policy: string;
}

const modelStyle = `
.columns { display: grid; grid-template-columns: minmax(0, 3fr) minmax(0, 2fr); gap: 8px 48px; }
.columns > section:first-child + section { border-top: 1px solid var(--edge); }
td.part { white-space: nowrap; color: var(--quiet); width: 1%; }
td.text, .changes { overflow-wrap: anywhere; }
.was { color: var(--quiet); text-decoration: line-through; margin-right: 6px; }
.changed { font-weight: 600; }
ol.way, ul.actions { list-style: none; margin: 0; padding: 0; display: grid; gap: 8px; }
ol.way { counter-reset: step -1; }
ol.way li { counter-increment: step; display: flex; gap: 10px; }
ol.way li::before { content: counter(step); color: var(--quiet); min-width: 2ch; text-align: right; }
.changes { color: var(--quiet); font-size: 13px; }
@media (max-width: 860px) { .columns { grid-template-columns: minmax(0, 1fr); } }
`;

/** The page for the state at the end of a path. */
export function modelPage(view: ModelView): ServedPage {
  const { model, about, parameters, numbers, way, replay } = view;
  const back = way.at(-2)?.numbers;
  return pageOf(
    `${model} ${numbers}`,
    html`
    <header class="head">
      <div class="title"><h1><a href="/">${model}</a></h1><span class="quiet">${parameters}</span></div>
      <p class="about">${about}</p>
      <div class="paste"><code>${replay}</code></div>
      <p class="quiet">
        ${back === undefined ? null : html`<a class="back" href=${`/${back}`} rel="prev">back one step</a> · `}
        The address of this page is this path; <a href=${`/${numbers}`}>/${numbers}</a> shows it again.</p>
    </header>
    <div class="columns">
      <div>
        ${possible(view)}
        <section><h2>State</h2>${stateTable(view)}</section>
      </div>
      <div>
        <section><h2>Expectations</h2>${propertyTable(view)}</section>
        <section><h2>Path to this state</h2>
          <ol class="way">${way.map((step) => html`<li><a href=${`/${step.numbers}`}>${step.text}</a></li>`)}</ol>
        </section>
      </div>
    </div>
  ` as VNode,
  );
}

/** The page for choosing one of several initial states. */
export function firstStatesPage(model: string, about: string, states: readonly FirstState[]): ServedPage {
  return pageOf(
    model,
    html`
    <header class="head"><h1>${model}</h1><p class="about">${about}</p></header>
    <section><h2>First states</h2>
      <ul class="actions">${states.map(
        ({ numbers, parts }) => html`
        <li><a href=${`/${numbers}`}>first state ${numbers}</a>
          <div class="changes">${Object.entries(parts)
            .map(([part, text]) => `${part}: ${text}`)
            .join('; ')}</div></li>`,
      )}
      </ul>
    </section>
  ` as VNode,
  );
}

/** A page that explains an error. */
export function refusalPage(message: string): ServedPage {
  return pageOf(
    'Page not available',
    html`
    <header class="head">
      <h1>Page not available</h1><p class="about">${message}</p><p><a href="/">To the first state</a></p>
    </header>
  ` as VNode,
  );
}

function possible({ actions }: ModelView): VNode {
  return html`
    <section><h2>Possible steps</h2>
      ${actions.length === 0 ? html`<p class="lead">Nothing: the path ends here.</p>` : null}
      <ul class="actions">${actions.map(actionItem)}</ul>
    </section>
  ` as VNode;
}

function actionItem({ text, numbers, why, changes, breaks }: PossibleAction): VNode {
  const changed = changes.map(
    ({ part, before, after }) => `${part}: ${before === '' ? '' : `${before} → `}${after === '' ? 'gone' : after}`,
  );
  const words = numbers === null ? why : changed.length === 0 ? 'leads back to the same state' : changed.join('; ');
  return html`
    <li>
      ${numbers === null ? html`<span class="quiet">${text}</span>` : html`<a href=${`/${numbers}`}>${text}</a>`}
      ${breaks.map((name) => html` <strong class="bad">breaks “${name}”</strong>`)}
      <div class="changes">${words}</div>
    </li>
  ` as VNode;
}

function stateTable({ parts }: ModelView): VNode {
  return html`
    <table class="state"><tbody>${parts.map(
      ({ part, text, before }) => html`
      <tr><td class="part">${part}</td>
        <td class="text">${before === null || before === '' ? null : html`<span class="was">${before}</span>`}
          <span class=${before === null ? '' : 'changed'}>${text}</span></td></tr>`,
    )}
    </tbody></table>
  ` as VNode;
}

function propertyTable({ properties }: ModelView): VNode {
  const along = { fails: 'fails', met: 'came true', kept: 'holds so far', unmet: 'not yet' };
  return html`
    <table class="promises"><thead><tr><th></th><th>expectation</th><th>true here</th><th>on this path</th></tr></thead>
      <tbody>${properties.map(
        ({ kind, property, holdsHere, verdict, step, because }) => html`
        <tr><td class="part">${kind}</td>
          <td class="text">${property}${because === null ? null : reasonOf(because)}</td>
          <td>${holdsHere ? 'yes' : 'no'}</td>
          <td class=${`outcome ${verdict === 'fails' ? 'bad' : verdict === 'unmet' ? 'quiet' : 'good'}`}>
            ${along[verdict]}${step === null ? '' : ` after step ${step}`}</td></tr>`,
      )}
      </tbody></table>
  ` as VNode;
}

function pageOf(title: string, body: VNode): ServedPage {
  const style = `${pageStyle()}${modelStyle}`;
  const main = printableLines(renderToStaticMarkup(body));
  const document = html`
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta name="color-scheme" content="light dark" />
        <link rel="icon" href="data:," />
        <title>${printable(title)}</title>
        <style dangerouslySetInnerHTML=${{ __html: style }}></style>
      </head>
      <body><main dangerouslySetInnerHTML=${{ __html: main }}></main></body>
    </html>
  `;
  const policy = [
    "default-src 'none'",
    `style-src ${digestForPolicy(style)}`,
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ];
  return { html: `<!doctype html>\n${renderToStaticMarkup(document as VNode)}\n`, policy: policy.join('; ') };
}

function reasonOf(because: string): ReturnType<typeof html> {
  const [reason, ...timeline] = reasonAndTimeline(because);
  return html`<div class="changes">${reason}${timeline.length === 0 ? null : html`<pre>${timeline.join('\n')}</pre>`}</div>`;
}
