/** The statistics that a run has computed in place of a model, for its report. */
import { join } from 'node:path';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import type { StatisticsSection } from '../authoring/protocols/results/statistics.ts';
import { runFiles } from '../run/folder/place.ts';
import type { Registry } from '../scenario/registry.ts';
import { readChart } from './chart.ts';
import type { PageChart } from './figure.ts';
import type { PageSection } from './page.ts';
import { describeFile } from './result-words.ts';
import { listingOf } from './run-words.ts';

const fileBytesMax = 64 * 1_048_576;
const chartsMax = 60;
const marksMax = 5_000;

const damaged: StatisticsSection = {
  title: 'Statistics',
  table: { columns: [], rows: [] },
  notes: [`${runFiles.statistics} is damaged or of a later Orrery.`],
  block: [],
  charts: [],
};

/** Undefined for a run without statistics. Damaged ones do not prevent the report. */
export function statisticsWordsIn(folder: string, { protocols }: Registry): StatisticsSection | undefined {
  return describeFile(join(folder, runFiles.statistics), fileBytesMax, damaged, (document) =>
    [...protocols.values()].flatMap(({ outcome }) => outcome?.statistics?.describe(document) ?? []),
  );
}

/** Charts are named by their place, because titles are the user's text. */
export async function statisticsCharts(words: StatisticsSection | undefined): Promise<PageChart[]> {
  const drawable = words?.charts.filter(({ table: { rows } }) => rows.length > 0 && rows.length <= marksMax) ?? [];
  const charts: PageChart[] = [];
  for (const [place, { file, title, caption, table }] of drawable.slice(0, chartsMax).entries()) {
    const specification = await readChart(file);
    charts.push({
      name: `${file}-${place + 1}`,
      title,
      caption,
      specification,
      tables: { values: table },
      span: 'half',
    });
  }
  return charts;
}

export function statisticsSections(words: StatisticsSection, charts: readonly PageChart[]): PageSection[] {
  const { title, table, notes, block } = words;
  const body = html`<div>${notes.map((note) => html`<p class="lead">${note}</p>`)}${listingOf(table)}
    ${block.length > 0 && html`<h3>For training.sites</h3><pre>${block.join('\n')}</pre>`}</div>` as VNode;
  const isPart = charts.length < words.charts.length;
  return [
    { title, lead: `From ${runFiles.statistics}.`, body },
    {
      title: 'Charts of the statistics',
      charts,
      ...(isPart && { lead: `${charts.length} of ${words.charts.length} are drawn.` }),
    },
  ];
}
