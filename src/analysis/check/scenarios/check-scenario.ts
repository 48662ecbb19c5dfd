/**
 * Checks a scenario, by walks or exhaustively.
 *
 * The exhaustive search begins without a clock, and again with one as soon as a role or a property reads it. Unless the
 * user has set the budget of firings, it raises that budget for as long as the searches are small or miss a
 * `sometimes`.
 */
import type { Simplifications } from '../../../checker/actors/run-rules.ts';
import {
  invalidCheck,
  refusalOfScenario,
  summarizeCheck,
  type CheckedFile,
  type CheckSummary,
} from '../check-summary.ts';
import { conductWalks, type WalksRequest } from '../conduct-walks.ts';
import { conductCheck, type CheckPorts, type CheckRequest } from '../conduct.ts';
import { assumptionsOf, gapsOf, jitterWords, spentFiringsLines } from './assumptions.ts';
import { budgetsText, type ScenarioBudgets } from './bounds.ts';
import { budgetsOf, loadedModelOf, modelOfScenario, systemOf, type OpenScenario } from './open-scenario.ts';

/** After a complete search of fewer states than this, one with more firings follows. */
const smallSearchStatesMax = 10_000;
const raisedFiringsMax = 1_000;

const fileOf = ({ request: { file, sets } }: OpenScenario, budgets: ScenarioBudgets): CheckedFile => ({
  file,
  sets,
  budgets: [budgetsText(budgets)],
});

/** Checks a scenario by random walks, and adds the check's assumptions to the summary. */
export async function walkScenario(
  open: OpenScenario,
  request: WalksRequest,
  ports: CheckPorts,
): Promise<CheckSummary> {
  const budgets = budgetsOf(open, 'walk');
  const summary = await conductWalks(loadedModelOf(open, budgets), request, ports, fileOf(open, budgets));
  return summary.check === 'invalid' ? summary : { ...summary, assumptions: assumptionsOf(open, budgets) };
}

/** Checks a scenario exhaustively, within its budgets. */
export async function searchScenario(
  open: OpenScenario,
  request: CheckRequest,
  ports: CheckPorts,
): Promise<CheckSummary> {
  const fromMs = ports.nowMs();
  let budgets = budgetsOf(open, 'search');
  let hasClock = false;
  let exhausted: { readonly firings: number; readonly unique: number } | undefined;
  for (;;) {
    const { summary, isComplete, met } = await search(open, budgets, hasClock, request, ports);
    if (met.hasReadClock && !hasClock) {
      hasClock = true;
      continue;
    }
    const unique = summary.unique ?? 0;
    const isWorthMore = unique < smallSearchStatesMax || summary.check === 'fail';
    const mayRaise = open.given.firings === undefined && budgets.firings < raisedFiringsMax;
    if (isComplete && isWorthMore && mayRaise && unique !== exhausted?.unique) {
      exhausted = { firings: budgets.firings, unique };
      budgets = { ...budgetsOf(open, 'search'), firings: budgets.firings + Math.ceil(budgets.firings / 4) };
      continue;
    }
    if (summary.check === 'invalid') return summary;
    const ended = {
      ...summary,
      assumptions: [...assumptionsOf(open, budgets), ...(met.hasJitter ? [jitterWords] : [])],
      wallSeconds: (ports.nowMs() - fromMs) / 1_000,
    };
    if (isComplete) {
      const judged = withGaps(ended, gapsOf(open, { ...met, hasReadClock: hasClock }));
      if (!met.hasSpentFirings) return judged;
      return { ...judged, notes: [...(judged.notes ?? []), ...spentFiringsLines(budgets)] };
    }
    if (summary.check !== 'bounded') return ended;
    const covered =
      exhausted === undefined ? [] : [`With --budget firings=${exhausted.firings}, no state has a violation.`];
    const advice = 'Smaller budgets or fewer nodes may be exhausted; --order random and --order pct go deeper.';
    return { ...ended, notes: [...(summary.notes ?? []), ...covered, advice] };
  }
}

async function search(
  open: OpenScenario,
  budgets: ScenarioBudgets,
  hasClock: boolean,
  request: CheckRequest,
  ports: CheckPorts,
): Promise<{ summary: CheckSummary; isComplete: boolean; met: Simplifications }> {
  const system = systemOf(open, budgets, hasClock);
  const met = system.rules!.simplifications;
  const model = modelOfScenario(open, system);
  const limitReached = () => (met.hasReadClock && !hasClock ? 'The clock is read.' : ports.limitReached?.());
  const done = await conductCheck(model, request, { ...ports, limitReached });
  if (done.kind === 'refused') {
    return { summary: invalidCheck(model.name, request, done.messages), isComplete: false, met };
  }
  const refusal = refusalOfScenario(done.check.crash?.error, fileOf(open, budgets));
  if (refusal !== undefined) return { summary: invalidCheck(model.name, request, [refusal]), isComplete: false, met };
  const summary = summarizeCheck({ ...loadedModelOf(open, budgets), model }, request, done, fileOf(open, budgets));
  return { summary, isComplete: done.check.isComplete && summary.check !== 'crash', met };
}

/**
 * Adds to the summary of a complete search what that search could not decide. A `sometimes` was written for whole runs,
 * so it stays open and does not fail if it lies beyond the budgets.
 */
function withGaps(summary: CheckSummary, gaps: readonly string[]): CheckSummary {
  const reasons = [...gaps, ...(summary.check === 'fail' ? ['a `sometimes` was not seen: raise the budgets'] : [])];
  if (reasons.length === 0) return summary;
  const properties = summary.properties.map((property) =>
    property.path === null && (gaps.length > 0 || property.verdict === 'fails')
      ? { ...property, verdict: 'open' as const, because: null }
      : property,
  );
  const note = `No state within the bounds has a violation, but ${reasons.join('; ')}.`;
  return { ...summary, check: 'bounded', properties, notes: [note] };
}
