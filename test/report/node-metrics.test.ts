/** What a report shows of single clients: distributions, the table, and failed tasks. */
import { renderToStaticMarkup } from 'preact-render-to-string';
import { expect, it } from 'vitest';
import { roundReport } from '../../src/actors/learning/round-report.ts';
import { makeNodeId } from '../../src/kernel/ids.ts';
import { nodeMetricsOf } from '../../src/report/node-metrics-words.ts';
import { binsOf, NodeMetrics } from '../../src/report/run-tables/node-metrics.ts';

function metricsOf(
  rows: readonly (readonly [worker: number, round: number, loss: number])[],
  byzantine: readonly string[] = [],
): NodeMetrics {
  const metrics = new NodeMetrics(roundReport.nodeMetrics!, new Set(byzantine));
  for (const [worker, round, loss] of rows) {
    metrics.observation({ at: 0, node: makeNodeId('worker', worker), kind: 'client-trained', data: { round, loss } });
  }
  return metrics;
}

it('counts the later of two records of a round, and keeps Byzantine nodes and NaN out of distributions', () => {
  const metrics = metricsOf(
    [
      [0, 1, 7],
      [0, 1, 0],
      [1, 1, 10],
      [2, 1, 99],
      [3, 1, Number.NaN],
      [0, 2, 4],
      [0, -1, 5],
    ],
    ['worker-02'],
  );
  expect(metrics.spreadTable('loss').rows).toEqual([
    [1, 2, 0, 1, 5, 9, 10],
    [2, 1, 4, 4, 4, 4, 4],
  ]);
  expect(metrics.latestTable().rows.slice(0, 3)).toEqual([
    ['worker-00', false, 2, 2, 4],
    ['worker-01', false, 1, 1, 10],
    ['worker-02', true, 1, 1, 99],
  ]);
  expect(binsOf(Float64Array.of(3, 3))).toEqual([{ from: 3, to: 3, nodes: 2 }]);
});

it('shows both ends of 10,000 clients, and links to all', () => {
  const metrics = metricsOf(Array.from({ length: 10_000 }, (_, worker) => [worker, 1, worker]));
  const page = renderToStaticMarkup(nodeMetricsOf(metrics));
  const shown = page.match(/(?<=<td>)worker-\d+/gu)!;
  expect([shown.length, shown[0], shown.at(-1)]).toEqual([20, 'worker-9999', 'worker-00']);
  expect(page).toContain('9,980 more');
  expect(page.match(/%0Aworker/gu)).toHaveLength(10_000);
  expect(new Set(metrics.histogramTable('loss').rows.map(([, , nodes]) => nodes))).toEqual(new Set([333, 334]));
});

it('groups failed tasks by their reason, up to a limit', () => {
  const reader = roundReport.read();
  for (let index = 0; index < 50; index += 1) {
    const data = { task: 'train', round: 2, reason: index < 7 ? 'it hung' : `code ${index}` };
    reader.observation({ at: 0, node: `w-${index}`, kind: 'task-failed', data });
  }
  const { rows } = reader.tables()['failed-tasks']!;
  expect(rows[0]).toEqual(['train', 'it hung', 'w-0, w-1, w-2, w-3, w-4 and 2 more', '2', 7]);
  expect(rows.slice(30)).toEqual([['', 'other reasons', expect.any(String), '2', 14]]);
});
