/** A chart's dataflow comes from the code cache, and draws what vega's own parser gives. */
import { expect, test } from 'vitest';
import { drawCompiled } from '../../src/report/chart.ts';
import { vega } from '../../src/report/vega.ts';

const makeChart = (end) => ({
  width: 200,
  height: 50,
  signals: [{ name: 'end_s', value: end }],
  scales: [{ name: 'x', domain: [0, { signal: 'end_s' }], range: 'width' }],
  axes: [{ orient: 'bottom', scale: 'x' }],
});

test('charts that differ only in the number of a signal are each drawn with their own number', async () => {
  const drawings = [];
  for (const end of [7, 300, 7]) {
    const drawing = await drawCompiled(makeChart(end), {}, 'chart');
    expect(drawing).toBe(await new vega.View(vega.parse(makeChart(end)), { renderer: 'none' }).toSVG());
    drawings.push(drawing);
  }
  expect(new Set(drawings).size).toBe(2);
});
