/** Runs deep walks until one fails or a limit is reached, and sums them up as a check. Walks never give `pass`. */
import { judgePath } from '../../checker/path-verdicts.ts';
import { DeepWalks, type WalkOptions } from '../../checker/walks/deep-walks.ts';
import { pathOfTrail, type Trail } from '../../checker/walks/trail.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import {
  emptyCheck,
  refusalOfScenario,
  tellPath,
  type CheckedFile,
  type CheckSummary,
  type PropertySummary,
} from './check-summary.ts';
import { messageOf, workMs, type CheckPorts } from './conduct.ts';
import type { LoadedModel } from './load-model.ts';

export type WalksRequest = WalkOptions;

export async function conductWalks(
  loaded: Required<LoadedModel>,
  request: WalksRequest,
  { signal, nowMs, onProgress, limitReached }: CheckPorts,
  checkedFile: CheckedFile,
): Promise<CheckSummary> {
  const { model, values, rebuild } = loaded;
  const walks = new DeepWalks(rebuild, request);
  const fromMs = nowMs();
  const wallSeconds = (): number => (nowMs() - fromMs) / 1_000;
  let restedMs = fromMs;
  let limit: string | undefined;
  while (limit === undefined && !signal.aborted && !walks.advance()) {
    if (nowMs() - restedMs < workMs) continue;
    await new Promise((done) => setImmediate(done));
    restedMs = nowMs();
    const isShortening = walks.failedAfter !== null;
    onProgress({
      unique: 0,
      pairs: 0,
      generated: walks.steps,
      depth: walks.depth,
      walks: walks.walks,
      isShortening,
      wallSeconds: wallSeconds(),
    });
    // Shortening has a limit in steps, so that a seed always gives the same counterexample.
    if (!isShortening) limit = limitReached?.();
  }
  const refusal = refusalOfScenario(walks.crash?.error, checkedFile);
  if (refusal !== undefined) return { ...emptyCheck(model.name, request.order), messages: [refusal] };
  // A later check knows check.json by its first key, `model`.
  const { check: _, ...empty } = emptyCheck(model.name, request.order);
  const counts = {
    ...empty,
    parameters: values,
    ...(model.assumptions === undefined ? {} : { assumptions: model.assumptions }),
    unique: null,
    seed: request.seed,
    walks: walks.walks,
    states: walks.steps,
    depth: walks.depth,
    terminal: walks.terminal,
    wallSeconds: wallSeconds(),
  };
  try {
    const properties = model.properties.map((_property, index) =>
      summaryOf(loaded, index, walks.found.get(index), checkedFile),
    );
    if (walks.crash !== null) {
      const { error, trail } = walks.crash;
      const fresh = rebuild();
      const path = trail && tellPath(fresh, pathOfTrail(fresh, trail), checkedFile);
      return { ...counts, check: 'crash', properties, crash: { message: messageOf(error), path } };
    }
    if (walks.failedAfter === null) {
      const notes = [
        ...(limit === undefined ? [] : [limit]),
        'No walk failed. Walks prove nothing: another --seed takes other ones.',
      ];
      return { ...counts, check: signal.aborted ? 'interrupted' : 'bounded', properties, notes };
    }
    const note = `Walk ${walks.walks} of seed ${request.seed} failed after ${counted(walks.failedAfter, 'step')}. There may be a shorter path than the one above.`;
    return { ...counts, check: 'fail', properties, notes: [note] };
  } catch (error) {
    return { ...counts, check: 'crash', crash: { message: messageOf(walks.crash?.error ?? error), path: null } };
  }
}

function summaryOf(
  loaded: Required<LoadedModel>,
  index: number,
  trail: Trail | undefined,
  checkedFile: CheckedFile,
): PropertySummary {
  const { name, kind } = loaded.model.properties[index]!;
  if (trail === undefined) return { name, kind, verdict: 'open', because: null, path: null, circleFrom: null };
  const model = loaded.rebuild();
  const path = pathOfTrail(model, trail);
  const { because } = judgePath(model, path)[index]!;
  return {
    name,
    kind,
    verdict: kind === 'sometimes' ? 'holds' : 'fails',
    because,
    path: tellPath(model, path, checkedFile),
    circleFrom: null,
  };
}
