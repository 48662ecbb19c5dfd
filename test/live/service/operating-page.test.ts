/**
 * The exit codes in docs/operate/live.md are the real ones, and the dashboard asks for metrics that there are.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { trainingWork } from '../../../src/actors/learning/training-work.ts';
import { systems } from '../../../src/actors/systems.ts';
import { metricTable, type MetricName, type MetricRow } from '../../../src/live/node/telemetry/metric-table.ts';
import { Metrics } from '../../../src/live/node/telemetry/metrics.ts';
import { SystemGauges } from '../../../src/live/node/telemetry/system-gauges.ts';
import { exitCodes } from '../../../src/terminal/exit-codes.ts';

const textOf = (name: string): string => readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8');

const page = textOf('operate/live.md');

/** The rows of the table whose first column has a name. */
function tableOf(column: string): string[] {
  const lines = page.slice(page.indexOf(`\n| ${column} |`) + 1).split('\n');
  return lines.slice(
    2,
    lines.findIndex((line) => !line.startsWith('|')),
  );
}

const gauges = [
  ...Object.entries(trainingWork.gauges).map(([name, { about }]) => ({ name, about })),
  ...new Set(systems.flatMap((system) => system.gauges ?? [])),
];
const metrics = Object.entries(metricTable) as [MetricName, MetricRow][];

it('every metric has a name as Prometheus wants it', () => {
  for (const [name, { type }] of metrics) expect(name.endsWith('_total'), name).toBe(type === 'counter');
});

it('the height of a chain is that of its newest final block', () => {
  const followed = new SystemGauges(
    systems.flatMap((system) => system.gauges ?? []),
    { role: 'validator', config: {}, vault: () => [] },
  );
  for (const [kind, height] of [
    ['chain-restored', 3],
    ['block-finalized', 4],
    ['block-proposed', 5],
  ] as const) {
    followed.wrote({ at: 0, entry: 'observed', kind, data: { height } });
  }
  const shown = new Metrics();
  followed.showIn(shown);
  expect(shown.text().match(/^orrery_.*/gmu)).toEqual(['orrery_chain_height 4']);
});

it('the exit codes are those of the program', () => {
  const { pass, invalid, crash, stalled, aborted, broken } = exitCodes;
  expect(tableOf('exit code').map((row) => Number(row.split('|')[1]))).toEqual([
    pass,
    invalid,
    crash,
    stalled,
    aborted,
    broken,
  ]);
});

it('every query of the dashboard names a metric that is exported', () => {
  const all = new Metrics();
  for (const [name, { type, label }] of metrics) {
    if (type === 'counter') all.count(name, label);
    else all.note(name, 1, label);
  }
  for (const { name, about } of gauges) all.show(name, about, 1);
  const exported = new Set(Array.from(all.text().matchAll(/^([a-z_]+)/gmu), ([name]) => name));
  const { panels } = JSON.parse(textOf('grafana-live-nodes.json')) as {
    panels: { title: string; targets: { expr: string }[] }[];
  };
  const queries = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
  expect(queries.length).toBeGreaterThan(panels.length - 1);
  for (const { name } of gauges) expect(queries.join()).toContain(name);
  for (const query of queries) {
    const names = query.match(/\b(?:orrery|process|nodejs)_[a-z_]+/gu) ?? [];
    expect(names.length, query).toBeGreaterThan(0);
    expect(
      names.filter((name) => !exported.has(name)),
      query,
    ).toEqual([]);
  }
});
