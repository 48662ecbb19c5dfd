/**
 * Renders the factor with which each learner's update of each round entered a model, beside the factors in the run
 * without faults. A run's report, a hunt's page and the explorer show this table.
 */
import { h, type JSX } from 'preact';
import {
  describeRow,
  formatFactor,
  nameRounds,
  titleContents,
  type ContentsRow,
  type ContentsTable,
} from '../../analysis/results/contents-table.ts';

/** The style of the table. Its first column stays in view when a narrow screen scrolls the factors. */
export const contentsStyle = `
.story-contents { margin: 12px 0; }
.story-contents > div { overflow-x: auto; margin: 4px 0; }
.story-contents table { width: auto; border-collapse: collapse; font-size: 13.5px; white-space: nowrap; }
.story-contents th, .story-contents td { padding: 3px 8px; border: 0; text-align: right; background: var(--ground); }
.story-contents th, .story-contents .usual { color: var(--quiet); font-weight: 400; }
.story-contents tbody { border-top: 1px solid var(--grid); }
.story-contents th:first-child { position: sticky; left: 0; text-align: left; }
.story-contents td.words { text-align: left; color: var(--quiet); }
.story-contents .differs > tr > * { background: var(--panel); }
.story-contents .differs b { color: var(--bad); }
.story-contents .story-note { color: var(--ink); }
@media (max-width: 720px) {
  .story-contents table { font-size: 11.5px; }
  .story-contents th, .story-contents td { padding: 3px; }
  .story-contents thead th, .story-contents td.words { white-space: normal; }
}
`;

/** The table with its heading and its notes. It renders nothing if the story has no table. */
export function StoryContents({ table }: { readonly table: ContentsTable | undefined }): JSX.Element | null {
  if (table === undefined) return null;
  const headerCells = ['round', '', ...table.columns].map((column) => h('th', { scope: 'col' }, column));
  const rows = table.rows.map((row) => renderRow(table, row));
  return h(
    'div',
    { class: 'story-contents' },
    h('p', null, h('b', null, titleContents(table))),
    rows.length > 0 && h('div', null, h('table', null, h('thead', null, h('tr', null, ...headerCells)), ...rows)),
    ...table.notes.map((note) => h('p', { class: 'story-note' }, note)),
  );
}

/** One row of factors. If they differ from the run without faults, the factors of that run follow in a second line. */
function renderRow(table: ContentsTable, row: ContentsRow): JSX.Element {
  const differs = row.differingRounds > 0;
  const faultFreeFactors = row.withoutFaults?.map(formatFactor);
  const factorCells = (row.factors ?? []).map(formatFactor).map((text, column) => {
    return h(
      'td',
      null,
      faultFreeFactors === undefined || faultFreeFactors[column] === text ? text : h('b', null, text),
    );
  });
  const rounds = differs ? h('b', null, `${nameRounds(row)} ≠`) : nameRounds(row);
  const colSpan = row.factors === null ? table.columns.length + 1 : undefined;
  const labelCells = [h('th', { scope: 'row' }, rounds), h('td', { class: 'words', colSpan }, describeRow(table, row))];
  const faultFreeCells = faultFreeFactors && [
    h('th', null),
    h('td', { class: 'words' }, 'without faults'),
    ...faultFreeFactors.map((text) => h('td', { class: 'usual' }, text)),
  ];
  const lines = [h('tr', null, ...labelCells, ...factorCells), faultFreeCells && h('tr', null, ...faultFreeCells)];
  return h('tbody', { class: differs ? 'differs' : undefined }, ...lines);
}
