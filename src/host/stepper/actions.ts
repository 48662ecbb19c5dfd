/**
 * Compiles the actions of a chart into functions that change a `StepProgress`.
 *
 * Most charts use only `act`, which is called directly. xstate's own actions are resolved by xstate's code, with the
 * arguments that its interpreter would give them. A chart with any other action is left to the reference stepper, which
 * reports the action when the chart reaches it.
 */
import type { AnyStateMachine } from 'xstate';
import { actType, checkEffects, type ActFunction } from '../../authoring/actors/define.ts';
import { intern } from '../../kernel/collections/name-table.ts';
import { fromMs } from '../../kernel/time.ts';
import { checkAnswer, describeValue, warnOnce } from '../../kernel/user-code/user-calls.ts';
import { Merger } from '../../kernel/values/merging.ts';
import type { RaisedEvent } from './microstep-recorder.ts';
import type { ResolvedAction, StepOutput } from './output.ts';
import { changeContext, raisedIn, snapshotOf, type StepProgress } from './progress.ts';
import { NotCompiled, type ActorScope } from './reference.ts';
import type { ChartSnapshot } from './stepper.ts';

export type CompiledAction = (progress: StepProgress) => void;

/** An action of xstate's own, in the form that 5.33.3 gives them. */
interface BuiltInAction {
  readonly type: string;
  readonly execute?: unknown;
  readonly resolve: (
    scope: ActorScope,
    snapshot: ChartSnapshot,
    given: object,
    parameters: undefined,
    self: BuiltInAction,
    extra: { readonly internalQueue: RaisedEvent[] },
  ) => readonly [ChartSnapshot, ResolvedAction['params'], undefined];
}

/** Actions that do not change the snapshot do not need a current one. */
const snapshotFreeActions = new Set(['xstate.emit', 'xstate.raise', 'xstate.cancel']);

export interface StepperDependencies {
  readonly machine: AnyStateMachine;
  readonly output: StepOutput;
  readonly scope: ActorScope;
}

/**
 * Compiles one action of a state chart into a function. Throws `NotCompiled` for an action that it does not support.
 */
export function compileAction(action: unknown, { machine, output, scope }: StepperDependencies): CompiledAction {
  const resolved = resolveAction(action, machine);
  const { type } = resolved;
  if (type === actType) return compileAct(resolved as unknown as ActFunction, output);
  const timing = compileTimerAction(resolved as unknown as TimerAction, machine, output);
  if (timing !== undefined) return timing;
  if (type !== 'xstate.assign' && !snapshotFreeActions.has(type)) throw new NotCompiled(`it uses the action "${type}"`);
  const { self, system } = scope;
  return (progress) => {
    const { context, event } = progress.given;
    const before = snapshotFreeActions.has(type) ? progress.configuration.states : snapshotOf(progress);
    const given = { context, event, self, system };
    const [after, params] = resolved.resolve(scope, before, given, undefined, resolved, {
      internalQueue: raisedIn(progress),
    });
    if (after !== before) changeContext(progress, (after as { context: object }).context);
    if (resolved.execute !== undefined) output.carry(params === undefined ? { type } : { type, params });
  };
}

function resolveAction(action: unknown, machine: AnyStateMachine): BuiltInAction {
  if (typeof action === 'object' && 'params' in action!) throw new NotCompiled('it gives parameters to an action');
  const name = typeof action === 'string' ? action : (action as { readonly type?: string }).type;
  const resolved =
    typeof action === 'function' ? action : (machine.implementations.actions as Record<string, unknown>)[name!];
  if (typeof resolved !== 'function' || !('resolve' in resolved)) {
    throw new NotCompiled(`it uses the action "${name ?? 'a function'}", which was not made by act()`);
  }
  return resolved as unknown as BuiltInAction;
}

/** xstate's own actions that arm and cancel the timer of an `after`, as 5.33.3 makes them. */
interface TimerAction {
  readonly type: string;
  readonly sendId?: unknown;
  readonly id?: unknown;
  readonly event?: unknown;
  readonly delay?: unknown;
}

type Delay = number | ((given: { context: object; event: object }, parameters: undefined) => unknown);

/** Compiles an action that arms or cancels the timer of an `after`; undefined for any other action. */
function compileTimerAction(
  { type, sendId, id, event, delay }: TimerAction,
  machine: AnyStateMachine,
  output: StepOutput,
): CompiledAction | undefined {
  if (type === 'xstate.cancel' && typeof sendId === 'string') {
    const command = { type: 'cancel', id: intern(sendId) } as const;
    return () => output.give(command);
  }
  if (type !== 'xstate.raise' || typeof id !== 'string' || typeof event !== 'object' || delay === undefined) {
    return undefined;
  }
  const named =
    typeof delay === 'string'
      ? (machine.implementations.delays as Readonly<Record<string, Delay>>)[delay]
      : (delay as Delay);
  if (typeof named !== 'number' && typeof named !== 'function') return undefined;
  const timer = intern(id);
  const eventType = intern((event as RaisedEvent).type);
  return (progress) => {
    const delayMs = typeof named === 'number' ? named : named(progress.given, undefined);
    // A non-numeric delay means no delay: the event is raised at once, as in xstate.
    if (typeof delayMs !== 'number') {
      const what = `the delay "${String(delay)}"`;
      warnOnce(
        `${what} returned ${describeValue(checkAnswer(what, delayMs))}, so it fires at once: return milliseconds`,
      );
      raisedIn(progress).push(event as RaisedEvent);
      return;
    }
    output.give({ type: 'arm', id: timer, delayUs: fromMs(delayMs), event: eventType });
  };
}

function compileAct({ decide }: ActFunction, output: StepOutput): CompiledAction {
  const merger = new Merger();
  return (progress) => {
    const { given } = progress;
    const effects = decide(given);
    if (effects === undefined || effects === null) checkEffects(effects);
    const { wholeContext, commands } = effects;
    const changes = wholeContext === undefined ? effects.context : undefined;
    if (changes !== undefined) changeContext(progress, merger.merge(given.context, changes));
    else if (wholeContext !== undefined) changeContext(progress, wholeContext);
    else if (commands === undefined) checkEffects(effects);
    if (commands !== undefined) output.issue(commands);
  };
}
