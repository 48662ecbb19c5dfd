/** Guards of a chart as functions of a step's progress; what they refer to is looked up once. */
import type { AnyStateMachine } from 'xstate';
import type { GuardMarks } from '../../authoring/actors/chart/watched.ts';
import { checkAnswer } from '../../kernel/user-code/user-calls.ts';
import { snapshotOf, type ActionArguments, type StepProgress } from './progress.ts';
import { NotCompiled } from './reference.ts';

/** Most guards are plain conditions, which the stepper calls itself; `composed` stands for any other. */
export interface CompiledGuard {
  readonly condition: ((given: ActionArguments, parameters: undefined) => unknown) | undefined;
  readonly composed: ((progress: StepProgress) => unknown) | undefined;
  /** Where the answers of the condition are marked, if its role is watched. */
  readonly marks: GuardMarks | undefined;
}

type GuardArguments = { readonly context: unknown; readonly event: unknown };
/** A condition, or a guard made of guards (and, or, not, stateIn), which asks for the snapshot. */
type ResolvedGuard = ((given: GuardArguments, parameters?: unknown) => unknown) & {
  readonly check?: (snapshot: unknown, given: GuardArguments, self: unknown) => unknown;
  readonly marks?: GuardMarks;
};
type NamedGuard = { readonly type: string; readonly params?: unknown };

/** The guard of a transition: a function, a name, or a name with parameters. */
export function compileGuard(guard: unknown, machine: AnyStateMachine): CompiledGuard {
  if (typeof guard === 'function') return compileFunctionGuard(guard as ResolvedGuard, undefined);
  const { type, params } = typeof guard === 'string' ? ({ type: guard } as NamedGuard) : (guard as NamedGuard);
  const resolved = (machine.implementations.guards as Readonly<Record<string, unknown>>)[type];
  if (resolved === undefined) throw new NotCompiled(`its guard "${type}" is not implemented`);
  // A name may stand for another name, which then has parameters of its own.
  return typeof resolved === 'function'
    ? compileFunctionGuard(resolved as ResolvedGuard, params)
    : compileGuard(resolved, machine);
}

function compileFunctionGuard(guard: ResolvedGuard, parameters: unknown): CompiledGuard {
  const { check, marks } = guard;
  if (check !== undefined) return composedOf((progress) => check(snapshotOf(progress), progress.given, guard));
  if (parameters === undefined) return { condition: marks?.condition ?? guard, composed: undefined, marks };
  return composedOf(({ given }) =>
    guard(given, typeof parameters === 'function' ? (parameters as ResolvedGuard)(given) : parameters),
  );
}

const composedOf = (composed: CompiledGuard['composed']): CompiledGuard => ({
  condition: undefined,
  composed,
  marks: undefined,
});

export const noGuard: CompiledGuard = composedOf(undefined);

export function evaluateGuard({ condition, composed, marks }: CompiledGuard, progress: StepProgress): boolean {
  if (condition === undefined) return composed === undefined || Boolean(checkAnswer('a guard', composed(progress)));
  const given = condition(progress.given, undefined);
  const answer = given !== false && (given === true || Boolean(checkAnswer('a guard', given)));
  if (marks !== undefined) marks.answers[marks.index]! |= answer ? 1 : 2;
  return answer;
}
