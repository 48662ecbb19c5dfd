/**
 * How a check ended, as data: what `--json` prints and check.json holds.
 *
 * Each step of a path is described by the parts of the state that it changed. Nothing here decides anything; verdicts
 * come from checker/model-check.
 */
import { BeyondChecker, refusalBehind } from '../../checker/actors/refused.ts';
import type { PropertyVerdict } from '../../checker/model-check.ts';
import type { Model, ModelPath } from '../../checker/model.ts';
import { changesBetween, describeState, pathText, type Change } from '../../checker/path.ts';
import { hasOpportunities } from '../../checker/walks/opportunities.ts';
import { pathOfTrail, trailOfPath } from '../../checker/walks/trail.ts';
import { listSetFlags } from '../../platform/masking.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { messageOf, type CheckRequest, type DoneCheck } from './conduct.ts';
import type { LoadedModel } from './load-model.ts';

export type CheckClass = 'pass' | 'fail' | 'bounded' | 'crash' | 'interrupted' | 'invalid';

export interface CheckSummary {
  readonly check: CheckClass;
  readonly model: string;
  readonly parameters: LoadedModel['values'];
  readonly assumptions?: readonly string[];
  readonly order: 'bfs' | 'dfs' | 'random' | 'pct';
  /** The seed of deep walks, and how many have begun. */
  readonly seed?: number;
  readonly walks?: number;
  readonly symmetry: boolean;
  readonly reduction: boolean;
  /** Distinct states; null for walks, which remember none. */
  readonly unique: number | null;
  /** States generated, including duplicates. */
  readonly states: number;
  /** The largest number of steps from an initial state. */
  readonly depth: number;
  /** States without a successor. */
  readonly terminal: number;
  /** Pairs of a state and its pending liveness obligations that the cycle search visited. */
  readonly pairs: number;
  /** Bytes of the tables of visited states. */
  readonly tableBytes: number;
  readonly wallSeconds: number;
  readonly properties: readonly PropertySummary[];
  readonly crash: { readonly message: string; readonly path: ToldPath | null } | null;
  /** Why a check is invalid, one sentence each. */
  readonly messages: readonly string[];
  /** Why the check ended as it did, and what to try next. */
  readonly notes?: readonly string[];
}

export interface PropertySummary {
  readonly name: string;
  readonly kind: PropertyVerdict<unknown, unknown>['kind'];
  readonly verdict: PropertyVerdict<unknown, unknown>['verdict'];
  readonly because: string | null;
  /** The path to the violation or witness. */
  readonly path: ToldPath | null;
  readonly circleFrom: number | null;
}

/** A path, formatted for display. */
export interface ToldPath {
  /** `0/3/1` */
  readonly numbers: string;
  readonly first: Readonly<Record<string, string>>;
  readonly steps: readonly { readonly action: string; readonly changes: readonly Change[] }[];
  /** A command that shows it again. */
  readonly replay: string;
}

/** What was checked: the file as the user wrote it, and the `--set` flags. */
export interface CheckedFile {
  readonly file: string;
  readonly sets: readonly string[];
  /** The `--budget` flags of a scenario. */
  readonly budgets?: readonly string[] | undefined;
}

/**
 * The summary of a check that took place. A model that throws while its paths are described, or
 * that gives other results then, has crashed.
 */
export function summarizeCheck(
  loaded: LoadedModel,
  request: CheckRequest,
  done: DoneCheck,
  checkedFile: CheckedFile,
): CheckSummary {
  const counted = countsOf(loaded, request, done);
  try {
    return { ...counted, ...findingsOf(loaded, done, checkedFile) };
  } catch (error) {
    const message = messageOf(done.check.crash?.error ?? error);
    return { ...counted, check: 'crash', properties: [], crash: { message, path: null } };
  }
}

function countsOf(
  { model, values }: LoadedModel,
  { order, options }: CheckRequest,
  { check, wallSeconds, limit }: DoneCheck,
): Omit<CheckSummary, 'check' | 'properties' | 'crash'> {
  const { visited, generated, depth, terminal } = check.exploration;
  return {
    model: model.name,
    parameters: values,
    ...(model.assumptions === undefined ? {} : { assumptions: model.assumptions }),
    order,
    symmetry: options.symmetry,
    reduction: options.reduction,
    unique: visited.count,
    states: generated,
    depth,
    terminal: terminal.count,
    pairs: check.pairs,
    tableBytes: check.tableBytes,
    wallSeconds,
    messages: [],
    ...(limit !== undefined && { notes: [limit] }),
  };
}

function findingsOf(
  { model, rebuild }: LoadedModel,
  { check, wasInterrupted }: DoneCheck,
  checkedFile: CheckedFile,
): Pick<CheckSummary, 'check' | 'properties' | 'crash'> {
  const outcome = check.outcome();
  const { crash } = check;
  const tell = (path: ModelPath<unknown, unknown> | null): ToldPath | null => {
    if (path === null) return null;
    if (rebuild === undefined || !hasOpportunities(model)) return tellPath(model, path, checkedFile);
    const fresh = rebuild();
    return tellPath(fresh, pathOfTrail(fresh, trailOfPath(model, path)), checkedFile);
  };
  return {
    check: crash !== null ? 'crash' : wasInterrupted && outcome !== 'fail' ? 'interrupted' : outcome,
    properties: check.verdicts().map(({ property, kind, verdict, because, path, circleFrom }) => ({
      name: property,
      kind,
      verdict,
      because,
      path: tell(path),
      circleFrom,
    })),
    crash: crash === null ? null : { message: messageOf(crash.error), path: tell(crash.path) },
  };
}

/**
 * Why a scenario cannot be checked, if an error is a limit of the checker. A model file has no budgets, and crashes.
 */
export function refusalOfScenario(error: unknown, { file, budgets = [] }: CheckedFile): string | undefined {
  const refusal = refusalBehind(error);
  if (budgets.length === 0 || !(refusal instanceof BeyondChecker)) return undefined;
  return `${file} cannot be checked: ${refusal.message}. \`orrery hunt --search guided\` has no such limit`;
}

/** The summary of a check that could not begin. */
export function invalidCheck(
  model: string,
  request: Pick<CheckSummary, 'order'> & Pick<CheckRequest, 'options'>,
  messages: readonly string[],
): CheckSummary {
  const { symmetry, reduction } = request.options;
  return { ...emptyCheck(model, request.order), symmetry, reduction, messages };
}

/** The summary of a check before it has begun. */
export function emptyCheck(model: string, order: CheckSummary['order']): CheckSummary {
  return {
    check: 'invalid',
    model,
    parameters: {},
    order,
    symmetry: false,
    reduction: false,
    unique: 0,
    states: 0,
    depth: 0,
    terminal: 0,
    pairs: 0,
    tableBytes: 0,
    wallSeconds: 0,
    properties: [],
    crash: null,
    messages: [],
  };
}

/** Formats a path for display. */
export function tellPath(
  model: Model<unknown, unknown>,
  path: ModelPath<unknown, unknown>,
  checkedFile: CheckedFile,
): ToldPath {
  const before = [path.first, ...path.steps.map((step) => step.state)];
  return {
    numbers: pathText(path),
    first: describeState(model, path.first),
    steps: path.steps.map(({ action, state }, index) => ({
      action: model.actionText(action),
      changes: changesBetween(model, before[index], state),
    })),
    replay: runLine(checkedFile, ['--path', pathText(path)]),
  };
}

/** `npx orrery run examples/a.ts --set managers=5 --path 0/3/1` */
export function runLine({ file, sets, budgets = [] }: CheckedFile, flags: readonly string[]): string {
  const changes = [...listSetFlags(sets), ...budgets.flatMap((budget) => ['--budget', budget])];
  return ['npx', 'orrery', 'run', file, ...changes, ...flags].map(shellWord).join(' ');
}
