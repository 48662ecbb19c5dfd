/**
 * Polls the open run while it is in progress, and reopens it when it ends or is replaced. A view that includes the end
 * of the run follows it; any other view stays.
 */
import { lowerBound, none, placeOf } from '../trace/trace-window.ts';
import type { Explorer, Selected } from './explorer.ts';
import type { RunOnPage } from './run-on-page.ts';

const msBetween = 500;
const msAfterTrouble = 5_000;

/** The pause after an update, as a multiple of the update's duration. */
const restPerWork = 5;
const restMsMax = 10_000;

export async function follow(explorer: Explorer, run: RunOnPage): Promise<void> {
  let said: string | undefined;
  for (let restMs = msBetween; ;) {
    await new Promise((done) => setTimeout(done, restMs));
    if (explorer.run.value !== run) return;
    const beganMs = performance.now();
    const endBefore = explorer.endUs.value;
    const successor = await run.grow().catch((error: unknown) => error as Error);
    if (explorer.run.value !== run) return;
    if (successor instanceof Error) {
      said = explorer.error.value = successor.message;
      restMs = msAfterTrouble;
      continue;
    }
    if (said !== undefined && explorer.error.value === said) explorer.error.value = undefined;
    said = undefined;
    if (successor !== undefined) return reopen(explorer, successor);
    followEnd(explorer, endBefore);
    restMs = Math.min(restMsMax, Math.max(msBetween, (performance.now() - beganMs) * restPerWork));
  }
}

/** Moves a view that included the old end of the run to the new end. */
function followEnd(explorer: Explorer, endBefore: number): void {
  const { from, to } = explorer.view.value;
  const by = explorer.endUs.value - endBefore;
  if (by > 0 && to >= endBefore) explorer.look({ from: from <= 0 ? from : from + by, to: to + by });
}

async function reopen(explorer: Explorer, run: string): Promise<void> {
  const [view, selected, tab] = [explorer.view.value, explorer.selected.value, explorer.tab.value];
  const isWhole = view.from <= 0 && view.to >= explorer.endUs.value;
  await explorer.open({ run, ...(isWhole ? {} : { view }), ...(tab === undefined ? {} : { tab }) }, true);
  const opened = explorer.run.value;
  const event = selected === undefined || opened?.summary.run !== run ? none : sameEvent(selected, opened);
  if (event !== none) explorer.select(opened!, event);
}

/** The current number of an event. Events of a live run are renumbered once all journals are complete. */
function sameEvent({ run: before, event }: Selected, after: RunOnPage): number {
  const { columns } = before.window.value;
  const place = placeOf(columns.event, event);
  if (place === none) return none;
  const [at, node, kind] = [columns.atUs[place]!, columns.node[place]!, before.summary.kinds[columns.kind[place]!]];
  const { columns: now } = after.window.value;
  for (let next = lowerBound(now.atUs, at); next < now.count && now.atUs[next] === at; next += 1) {
    if (now.node[next] === node && after.summary.kinds[now.kind[next]!] === kind) return now.event[next]!;
  }
  return none;
}
