/**
 * The final measures of a run. They are read from its observations, because a run in a page's memory has no
 * measures.csv.
 */
import { namedValuesIn } from '../authoring/protocols/named-measures.ts';
import { isMap, numberIn } from '../report/run-tables/reading.ts';
import type { RunMeasures } from './api.ts';
import { RequestRefused } from './request-refused.ts';
import type { ShownRun } from './shown-run.ts';

/** The server answers no other request while it reads them. */
const observationsMax = 1_000_000;

/** Ignores Byzantine nodes. Rejects with `RequestRefused` and `FolderRefused`. */
export async function measuresOf(run: ShownRun): Promise<RunMeasures> {
  const { scenario, registry } = await run.scenario();
  const shown = [...registry.measures.values()].filter(({ kind }) => !run.standing.withheld?.[kind]);
  const byKind = Map.groupBy(shown, ({ kind }) => kind);
  if (byKind.size === 0 || run.observations === null) return { measures: {} };
  const byzantine = new Set<string>(scenario.wrap.flatMap(({ nodes }) => nodes));
  const latest = new Map<string, number | null>();
  let count = 0;
  for (const { node, value } of run.observations.reader.records()) {
    count += 1;
    if (count > observationsMax) {
      throw new RequestRefused(413, `a run has over ${observationsMax} observations; see its measures.csv`);
    }
    const [kind, data] = Array.isArray(value) ? value : [];
    if (typeof kind !== 'string' || !isMap(data) || byzantine.has(node)) continue;
    for (const measure of byKind.get(kind) ?? []) {
      for (const [named, figure] of namedValuesIn(measure, data)) latest.set(named.name, figure);
      const { name, field } = measure;
      const measured = numberIn(data, field);
      if (measured !== undefined) latest.set(name, Number.isFinite(measured) ? measured : null);
    }
  }
  return { measures: Object.fromEntries(latest) };
}
