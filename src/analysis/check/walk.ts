/**
 * Describes and judges one path through a model, drawn from a seed or given by its numbers.
 *
 * A walk proves nothing; it serves to explore a model or to replay a counterexample.
 */
import type { ModelPath } from '../../checker/model.ts';
import { judgePath, type PathVerdict } from '../../checker/path-verdicts.ts';
import { followPath, pathNumbers } from '../../checker/path.ts';
import { randomWalk } from '../../checker/random-walk.ts';
import { runLine, tellPath, type CheckedFile, type ToldPath } from './check-summary.ts';
import { messageOf } from './conduct.ts';
import type { LoadedModel } from './load-model.ts';

/** Which path: a random one of at most `stepsMax` steps, or the one with these numbers (`0/3/1`). */
export type WalkRequest =
  | { readonly kind: 'seed'; readonly seed: number; readonly stepsMax: number }
  | { readonly kind: 'path'; readonly seed: number; readonly numbers: string };

export interface WalkSummary {
  readonly verdict: 'pass' | 'fail' | 'crash' | 'invalid';
  readonly model: string;
  readonly parameters: LoadedModel['values'];
  readonly seed: number;
  readonly path: ToldPath | null;
  readonly properties: readonly PathVerdict[];
  /** Why it is invalid or crashed. */
  readonly messages: readonly string[];
  readonly replay: string;
}

/** Walks and judges. What the model throws becomes the verdict `crash`. */
export function walkModel({ model, values }: LoadedModel, request: WalkRequest, checkedFile: CheckedFile): WalkSummary {
  const { seed } = request;
  const flags =
    request.kind === 'path'
      ? ['--path', request.numbers]
      : ['--seed', String(seed), '--steps', String(request.stepsMax)];
  const known = { model: model.name, parameters: values, seed, replay: runLine(checkedFile, flags) };
  const without = (verdict: WalkSummary['verdict'], message: string): WalkSummary => ({
    ...known,
    verdict,
    path: null,
    properties: [],
    messages: [message],
  });
  try {
    const path = pathOf(model, request);
    if (typeof path === 'string') return without('invalid', path);
    const properties = judgePath(model, path);
    const verdict = properties.some((property) => property.verdict === 'fails') ? 'fail' : 'pass';
    return { ...known, verdict, path: tellPath(model, path, checkedFile), properties, messages: [] };
  } catch (error) {
    return without('crash', `The model threw: ${messageOf(error)}`);
  }
}

/** The summary of a walk that could not begin. */
export function invalidWalk(
  model: string,
  seed: number,
  checkedFile: CheckedFile,
  messages: readonly string[],
): WalkSummary {
  const replay = runLine(checkedFile, ['--seed', String(seed)]);
  return { verdict: 'invalid', model, parameters: {}, seed, path: null, properties: [], messages, replay };
}

function pathOf(model: LoadedModel['model'], request: WalkRequest): ModelPath<unknown, unknown> | string {
  if (request.kind === 'seed') return randomWalk(model, request.seed, request.stepsMax);
  const numbers = pathNumbers(request.numbers);
  if (numbers === null) return `--path ${request.numbers}: expected numbers with slashes, such as 0/3/1`;
  const followed = followPath(model, numbers);
  return 'refused' in followed ? `--path ${request.numbers}: ${followed.refused}` : followed;
}
