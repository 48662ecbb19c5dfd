/** A study as Markdown, for a gallery under version control: text, charts as files, tables. */
import { seedsText } from '../../analysis/study/seeds.ts';
import { failureText, listCaveats, verdictsText, type StudySummary } from '../../analysis/study/summary.ts';
import type { PageChart } from '../figure.ts';
import { measureTitle, readerTables, type ReaderTable } from './tables.ts';

/** A longer table is easier to read in a spreadsheet than on a page. */
const tableFiguresMax = 80;

/** The text of a study's page. Charts are the files NAME.svg beside it. */
export function studyMarkdown(summary: StudySummary, charts: readonly PageChart[], command: string): string {
  const { plan, failures } = summary;
  const figures = charts.flatMap(({ name, title, caption }) => [
    `## ${escapeMarkdown(title)}`,
    picture(name, title),
    escapeMarkdown(caption),
  ]);
  const charted = new Set(plan.charts.flatMap(({ x, y, colour }) => [x, y, colour]));
  const { shown = [], omitted = [] } = Object.groupBy(readerTables(summary), ({ repeatsCsv, estimates }) => {
    const isOfChart = estimates.some(({ measure }) => charted.has(measure.column));
    return repeatsCsv !== true || (isOfChart && estimates.length <= tableFiguresMax) ? 'shown' : 'omitted';
  });
  const tables = shown.flatMap((table) => [
    `## ${escapeMarkdown(table.title)}`,
    ...(table.lead === undefined ? [] : [escapeMarkdown(table.lead)]),
    markdownTable(table),
    ...(table.remarks ?? []).map(escapeMarkdown),
  ]);
  const notes = [...listCaveats(summary), ...failures.map(failureText)];
  const parts = [
    `# ${plan.name}`,
    escapeMarkdown(plan.about),
    `${plan.cells.length} cells × ${plan.seeds.length} seeds (${seedsText(plan.seeds)}) of \`${plan.scenarioFile}\`; verdicts: ${verdictsText(summary)}. ` +
      'Figures are means over seeds ± half of their 95 % intervals. All numbers: [table.csv](table.csv).',
    ...figures,
    ...(notes.length === 0 ? [] : ['## Caveats', notes.map((note) => `- ${escapeMarkdown(note)}`).join('\n')]),
    ...tables,
    ...(omitted.length === 0 ? [] : ['## Further figures', describeOmitted(omitted)]),
    '## Make it again',
    `\`\`\`sh\n${command}\n\`\`\``,
  ];
  return `${parts.join('\n\n')}\n`;
}

/** Names the measures of the tables that a page leaves out, and defines those that are contrasts. */
function describeOmitted(tables: readonly ReaderTable[]): string {
  const measures = new Set(tables.flatMap(({ estimates }) => estimates.map(({ measure }) => measureTitle(measure))));
  const leads = tables.flatMap(({ lead }) => lead ?? []);
  const names = escapeMarkdown([...measures].join(', '));
  return [`[table.csv](table.csv) also has the figures of ${names}.`, ...leads.map(escapeMarkdown)].join('\n\n');
}

/** The drawing for a light or a dark background, depending on the reader's setting. */
function picture(name: string, title: string): string {
  // An empty line would end the HTML, and the rest of the title would be read as Markdown.
  const oneLine = title.replaceAll(/\s+/gu, ' ');
  const alternative = oneLine.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll('<', '&lt;');
  const dark = `<source media="(prefers-color-scheme: dark)" srcset="${name}.dark.svg">`;
  return `<picture>${dark}<img alt="${alternative}" src="${name}.svg"></picture>`;
}

/** A table in the Markdown of GitHub and Pandoc. */
export function markdownTable({ corner, across, rows }: ReaderTable): string {
  const line = (cells: readonly string[]): string => `| ${cells.map(escapeMarkdown).join(' | ')} |`;
  return [line([corner, ...across]), line(['---', ...across.map(() => '---:')]), ...rows.map(line)].join('\n');
}

/** Escapes a text for tables and lists in Markdown. */
export function escapeMarkdown(text: string): string {
  return text.replaceAll(/[\r\n]+/gu, ' ').replaceAll(/[|<>*_`[\]\\&$~#]/gu, String.raw`\$&`);
}
