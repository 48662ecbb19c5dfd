/** The results of a study as files, from runs that are written out. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { summarize, type StudySummary } from '../../../src/analysis/study/summary.ts';
import { FolderRefused } from '../../../src/platform/refused.ts';
import { studyCharts } from '../../../src/report/study/charts.ts';
import { writeFolder } from '../../../src/report/study/files.ts';
import { estimateText, figureText } from '../../../src/report/study/numbers.ts';
import { galleryFiles, studyFiles } from '../../../src/report/study/results.ts';
import { cellLines } from '../../../src/report/study/text.ts';
import { planOf, smallStudy, writeStudy } from '../../analysis/study/studies.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const study = {
  ...smallStudy,
  axes: {
    tone: { title: 'tone | <of voice>', values: ['low', 'high'], path: 'mischief.colour' },
    ticks: { title: 'ticks', path: 'mischief.ticks', values: [1, 2] },
  },
  seeds: '1..3',
  measures: ['last-tick', { measure: 'count', with: { of: 'tick' }, as: 'counted' }],
  charts: [
    { chart: 'study-lines', title: 'Ticks & <tones>', x: 'ticks', y: 'last-tick', colour: 'tone' },
    { chart: 'study-bars', x: 'ticks', y: 'counted', colour: 'tone' },
    { chart: 'study-lines', x: 'tone', y: 'counted' },
    { chart: 'study-heat', x: 'ticks', y: 'tone', colour: 'last-tick' },
  ],
};

/** A study of twelve runs: the last tick is seed + ticks, one run was lost, one never ticked. */
async function summary(further: object = {}): Promise<StudySummary> {
  const plan = await planOf(writeStudy(temporaryFolder(), { ...study, ...further }));
  const entries = plan.runs.map(({ cell, seed, key, id }, index): LedgerEntry => {
    const lastTick = index === 3 ? null : seed + Number(cell.labels['ticks']);
    const isLost = index === 7;
    return {
      ...key,
      id,
      verdict: isLost ? 'lost' : 'pass',
      trace: isLost ? null : 'a'.repeat(64),
      traceWithoutHeader: isLost ? null : `${index}`.padStart(64, '0'),
      events: 5,
      virtualUs: 1_500_000,
      wallSeconds: index * 1.7,
      attempts: 1,
      findings: isLost ? [{ class: 'crash', property: '', message: 'its process was ended by SIGKILL' }] : [],
      shape: isLost ? 'lost its process was ended by SIGKILL' : null,
      faultHits: {},
      sometimes: {},
      unexercised: [],
      faultKinds: {},
      intent: {},
      measures: isLost ? {} : { 'last-tick': lastTick, 'count(of=tick)': 2 / 3, passed: 1 },
    };
  });
  return summarize(plan, entries);
}

const request = async () => ({ summary: await summary(), command: 'npx orrery study study.yaml' });

describe('the files of a study', () => {
  it('show published figures beside its own, with the remarks', async () => {
    const figures = [{ cell: { ticks: 1, tone: 'low' }, value: 3.5 }];
    const published = { source: 'A paper.', of: 'last-tick', figures, remarks: ['Ours ticks <less>.'] };
    const results = { summary: await summary({ published, charts: [] }), command: '' };
    const page = (await galleryFiles(results, results.summary)).get('index.md');
    expect(page).toMatch(/^\| low · 1 \| 3\.500 \| 3 ± 2\.484 \| -0\.500 \|\n\nOurs ticks \\<less\\>\.$/mu);
    expect((await studyFiles(results)).get('study.html')).toContain('>Ours ticks &lt;less');
  });

  it('show ratios to the first published figure, if differences mean nothing', async () => {
    const figures = [1, 2].map((ticks) => ({ cell: { ticks, tone: 'low' }, value: 100 * ticks ** 2 }));
    const published = { source: 'A paper.', of: 'last-tick', figures, relative: true };
    const results = { summary: await summary({ published, charts: [], about: '<b>A</b> [link](x)' }), command: '' };
    const page = (await galleryFiles(results, results.summary)).get('index.md');
    expect(page).toContain('| this study | published / first row | this study / first row |');
    expect(page).toContain('| low · 1 | 100 | 3 ± 2.484 | 1 | 1 |');
    expect(page).toContain('| low · 2 | 400 | 4.500 ± 6.353 (1 never) | 4 | 1.500 |');
    expect(page).toContain(String.raw`\<b\>A\</b\> \[link\](x)`);
  });

  it('are a table with a row for each cell and measure, and one for each run', async () => {
    const files = await studyFiles(await request());
    expect([...files.keys()].sort()).toEqual([
      'charts/1-last-tick.svg',
      'charts/2-counted.svg',
      'charts/3-counted.svg',
      'charts/4-last-tick.svg',
      'runs.csv',
      'study.html',
      'study.resolved.yaml',
      'table.csv',
      'table.md',
      'table.tex',
    ]);
    const table = files.get('table.csv')!.split('\r\n');
    expect(table).toHaveLength(1 + 4 * 3 + 1);
    expect(table.slice(0, 4)).toEqual([
      'tone,ticks,measure,unit,n,mean,low,high,min,max,missing,failed',
      'low,1,last-tick,ticks,3,3,0.515662,5.48434,2,4,0,0',
      'low,1,counted,times,3,0.666667,0.666667,0.666667,0.666667,0.666667,0,0',
      'low,1,passed,share of runs,3,1,0.438494,1,1,1,0,0',
    ]);
    expect(table[4]).toBe('low,2,last-tick,ticks,2,4.5,-1.853,10.853,4,5,1,0');
    expect(table[7]).toBe('high,1,last-tick,ticks,2,3,-9.706,15.706,2,4,0,1');
    const runs = files.get('runs.csv')!.split('\r\n');
    expect(runs[0]).toBe('tone,ticks,seed,verdict,trace,virtualSeconds,last-tick,counted,passed');
    expect(runs[1]).toBe(`low,1,1,pass,${'a'.repeat(64)},1.5,2,0.666667,1`);
    expect(runs[8]).toBe('high,1,2,lost,,1.5,,,');
  });

  it('show no mean of the runs that are left where some never came to a figure, and say how many did not', async () => {
    const summed = await summary();
    const charts = await studyCharts(summed, summed.plan.charts);
    const [lines, bars, , heat] = charts;
    expect(lines!.tables['table']!.rows.map((row) => row.slice(2, -1))).toEqual([
      ['low', 1, 3, 0.515662, 5.48434, 3, 'high: 1 of 3 failed', 'left'],
      ['low', 2, null, null, null, 2, 'low: 1 of 3 never', 'right'],
      ['high', 1, null, null, null, 2, null, 'left'],
      ['high', 2, 4, 1.51566, 6.48434, 3, null, 'right'],
    ]);
    expect(lines!.tables['table']!.rows.slice(0, 2).map((row) => row.at(-1))).toEqual([0, 1]);
    expect(bars!.tables['table']!.rows.flatMap((row) => row.at(-3) ?? [])).toEqual(['high: 1 of 3 failed']);
    expect(heat!.tables['table']!.rows.map((row) => row.at(-1))).toEqual(['3', '1 of 3\nnever', '1 of 3\nfailed', '4']);
    const files = await studyFiles(await request());
    expect(files.get('charts/1-last-tick.svg')).toContain('low: 1 of 3 never');
    expect(files.get('study.html')).toContain(
      'Where runs failed or never reached the figure, their count is shown instead',
    );
  });

  it('are the same bytes for the same study, whatever time its runs took', async () => {
    const first = await studyFiles(await request());
    const other = await request();
    const slower = {
      ...other.summary,
      entries: other.summary.entries.map((entry) => ({ ...entry, wallSeconds: 99, attempts: 4 })),
    };
    const second = await studyFiles({ ...other, summary: slower });
    for (const [name, content] of first) {
      // The folder of a test has a name of its own, and the scenario lies in it.
      const withoutFolder = (text: string) => text.replaceAll(/\/[^\s"'<]*orrery-test-\w+/gu, '');
      expect(withoutFolder(second.get(name)!), name).toBe(withoutFolder(content));
    }
  });

  it('let nothing of a study become markup, and tell what failed', async () => {
    const html = (await studyFiles(await request())).get('study.html')!;
    expect(html).not.toContain('<tones>');
    expect(html).not.toContain('<of voice>');
    expect(html).toContain('tone | &lt;of voice>');
    expect(html).toContain('tone=high ticks=1 seed=2: lost: its process was ended by SIGKILL');
  });

  it('are Markdown with both themes in a gallery, and the numbers of the small grid', async () => {
    const given = await request();
    const files = await galleryFiles(given, given.summary);
    expect([...files.keys()].filter((name) => name.endsWith('.svg'))).toHaveLength(8);
    expect(files.get('small.csv')).toBe(files.get('table.csv'));
    const page = files.get('index.md')!;
    expect(page).toContain(String.raw`| tone \| \<of voice\> | ticks: 1 | ticks: 2 |`);
    expect(page).toContain(String.raw`| high | 3 ± 12.71 (1 failed) | 4 ± 2.484 |`);
    expect(page).toContain('srcset="1-last-tick.dark.svg"><img alt="Ticks &amp; &lt;tones>" src="1-last-tick.svg">');
  });

  it('leave to table.csv the measures that no chart of a gallery shows, and still define the contrasts', async () => {
    const contrasts = [{ as: 'gain', of: 'last-tick', baseline: { tone: 'low' } }];
    const results = { summary: await summary({ charts: study.charts.slice(0, 1), contrasts }), command: '' };
    const files = await galleryFiles(results, results.summary);
    const page = files.get('index.md')!;
    expect(page).toContain('## last-tick (ticks)');
    expect(page).not.toContain('## counted');
    expect(page).toContain('also has the figures of counted (times), gain (ticks).');
    expect(page).toContain('gain is last-tick, less its value at tone=low.');
    expect(files.get('table.csv')).toContain(',counted,');
  });

  it('are a line for each cell on a terminal', async () => {
    expect(cellLines(await summary()).slice(0, 3)).toEqual([
      'tone=low ticks=1: last-tick 3 ± 2.484 ticks · counted 0.667 ± 0 times · passed 1 (0.438–1)',
      'tone=low ticks=2: last-tick 4.500 ± 6.353 ticks (1 never) · counted 0.667 ± 0 times · passed 1 (0.438–1)',
      'tone=high ticks=1: last-tick 3 ± 12.71 ticks (1 failed) · counted 0.667 ± 0 times (1 failed) · passed 1 (0.342–1) (1 failed)',
    ]);
  });
});

it('figures are written as people read them', () => {
  const figures = [null, 0, 12_345, 1_234.5, 123.456, 12.345, 0.12345, -0.5].map(figureText);
  expect(figures).toEqual(['–', '0', '12,345', '1,235', '123.5', '12.35', '0.123', '-0.500']);
  expect(estimateText({ mean: 2, low: null, high: null }, { isShare: false })).toBe('2');
});

describe('a folder of results', () => {
  it('is replaced as a whole, and leaves nothing beside it', () => {
    const parent = temporaryFolder();
    const folder = join(parent, 'deep', 'study');
    writeFolder(
      folder,
      new Map([
        ['table.csv', 'measure,unit,n,mean'],
        ['charts/1-x.svg', ''],
      ]),
    );
    writeFolder(`${folder}/`, new Map([['table.csv', 'c']]));
    expect(readdirSync(folder)).toEqual(['table.csv']);
    expect(readFileSync(join(folder, 'table.csv'), 'utf8')).toBe('c');
    expect(readdirSync(join(parent, 'deep'))).toEqual(['study']);
  });

  it('is not written over what is no study', () => {
    const folder = join(temporaryFolder(), 'mine');
    mkdirSync(folder);
    writeFileSync(join(folder, 'letters.txt'), 'dear');
    const write = (path: string) => () => writeFolder(path, new Map([['table.csv', 'a']]));
    expect(write(folder)).toThrow(/holds letters\.txt, which is no part of a study; it stays as it is$/u);
    expect(readdirSync(folder)).toEqual(['letters.txt']);
    expect(write(join(folder, 'letters.txt'))).toThrow(FolderRefused);
  });
});
