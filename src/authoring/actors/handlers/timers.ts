/**
 * The timers of a handler role.
 *
 * The timer `expire/7` has an id of its own and the event of `expire`, so the chart has one transition for all such
 * names. The context holds their periods and all payloads for as long as the timers run.
 */
import { omitKey } from '../../../kernel/collections/maps.ts';
import { limits } from '../../../kernel/limits.ts';
import { dimensions, readQuantity } from '../../../kernel/text/units.ts';
import type { Micros } from '../../../kernel/time.ts';
import { readOnlyFromPlain } from '../../../kernel/values/read-only.ts';
import { toPlain } from '../../../kernel/values/rich-values.ts';
import { memoizeByText } from '../../protocols/remembered.ts';
import { type EventHandler, type HandlerStep, type RoleFacts, type HandlerTimer, type Transition } from './context.ts';
import { listLookupEntries, lookUp, countLookupEntries, withItem } from './lookup.ts';
import { unknownName } from './mistakes.ts';
import type { AnyParts } from './parts.ts';
import { checkerOf, schemaOf } from './shapes.ts';

const idPrefix = 'xstate.after.';

function handlerOf(timer: string): string {
  const slash = typeof timer === 'string' ? timer.indexOf('/') : -1;
  return slash < 0 ? timer : timer.slice(0, slash);
}

function eventOf({ owner, timers }: RoleFacts, handler: string): string {
  const event = timers.get(handler);
  if (event === undefined) throw unknownName(`${owner} has no timer`, handler, [...timers.keys()]);
  return event;
}

/** What follows the name in the id of a timer. */
const idSuffixOf = (event: string): string => event.slice(event.indexOf('.', idPrefix.length));
const idOf = (event: string, timer: string): string => idPrefix + timer + idSuffixOf(event);
/** The id of an adversary's second copy has a further prefix. */
const nameIn = (event: string, id: string): string =>
  id.slice(id.indexOf(idPrefix) + idPrefix.length, -idSuffixOf(event).length);

/** An empty table is left out, so that a context whose timers have ended equals one that never had any. */
function setRunning(step: HandlerStep, timer: string, running: HandlerTimer | undefined): void {
  const timers = withItem(step.state.timers, timer, running);
  if (countLookupEntries(timers) === 0) delete step.state.timers;
  else step.state.timers = timers;
}

/** Gives the id of the timer. */
export function cancelTimer(role: RoleFacts, step: HandlerStep, timer: string): string {
  const handler = handlerOf(timer);
  const event = eventOf(role, handler);
  const id = handler === timer ? event : idOf(event, timer);
  const isListed = lookUp(step.state.timers, timer) !== undefined;
  if (isListed) setRunning(step, timer, undefined);
  if (Object.hasOwn(step.state.periods, timer)) step.set({ periods: omitKey(step.state.periods, timer) });
  if (isListed || handler === timer) step.cancel(id);
  return id;
}

export function cancelAllTimers(role: RoleFacts, step: HandlerStep): void {
  for (const timer of role.timers.keys()) cancelTimer(role, step, timer);
  for (const [timer] of listLookupEntries(step.state.timers)) step.cancel(idOf(eventOf(role, handlerOf(timer)), timer));
  delete step.state.timers;
}

const durationUsOf = memoizeByText(256, (text) => readQuantity(text, dimensions.duration));

/** A delay as microseconds. Throws for a delay that no timer can have. */
export function microsOf(delay: string | number, repeats: boolean): Micros {
  const delayUs = typeof delay === 'number' ? Math.round(delay) : durationUsOf(String(delay));
  if (delayUs !== undefined && delayUs < 0) {
    throw new Error(`a timer cannot wait for "${delay}": the delay is negative; write Math.max(1, delay)`);
  }
  if (delayUs === undefined || !Number.isSafeInteger(delayUs) || delayUs < (repeats ? 1 : 0)) {
    throw new Error(
      `a timer cannot wait for "${delay}": write the duration and then the name, as in after('100ms', 'retry')`,
    );
  }
  return delayUs;
}

export function startTimer(
  role: RoleFacts,
  step: HandlerStep,
  timer: string,
  delay: string | number,
  repeats: boolean,
  payload?: unknown,
): void {
  const delayUs = microsOf(delay, repeats);
  const handler = handlerOf(timer);
  const event = eventOf(role, handler);
  role.payloads?.get(handler)?.(payload);
  const running = payload === undefined ? undefined : { payload: role.keep(toPlain(payload), 'payload') };
  if (handler === timer) {
    cancelTimer(role, step, timer);
    if (repeats) step.set({ periods: { ...step.state.periods, [timer]: delayUs } });
    if (running !== undefined) setRunning(step, timer, running);
    return step.arm(event, delayUs);
  }
  if (timer.length > limits.timerNameLengthMax || !timer.isWellFormed()) {
    throw new Error(
      `the name of a timer "${handler}/…" has to be well-formed text of at most ${limits.timerNameLengthMax} characters: ` +
        'give other data as its payload',
    );
  }
  setRunning(step, timer, repeats ? { ...running, periodUs: delayUs } : (running ?? {}));
  if (countLookupEntries(step.state.timers) > limits.computedTimersPerNodeMax) {
    throw new Error(`more than ${limits.computedTimersPerNodeMax} timers run: cancel those that are no longer needed`);
  }
  step.issue({ type: 'arm', id: idOf(event, timer), delayUs, event });
}

export function payloadChecksOf({ payloads }: AnyParts): RoleFacts['payloads'] {
  if (payloads === undefined) return undefined;
  return new Map(
    Object.entries(payloads).map(([timer, shape]) => {
      const what = `the payload of the timer "${timer}"`;
      return [timer, checkerOf(what, schemaOf(what, shape))];
    }),
  );
}

export function* timerTransitions(parts: AnyParts, { timers, keep }: RoleFacts): Generator<Transition> {
  for (const [handler, event] of timers) {
    const fire: EventHandler = (node, { timer: id }, step) => {
      const timer = typeof id === 'string' ? nameIn(event, id) : handler;
      const { periods } = step.state;
      const running = lookUp(step.state.timers, timer);
      if (Object.hasOwn(periods, timer)) step.arm(event, periods[timer]!);
      else if (running?.periodUs !== undefined) {
        step.issue({ type: 'arm', id: idOf(event, timer), delayUs: running.periodUs, event });
      } else if (running !== undefined) setRunning(step, timer, undefined);
      const payload =
        running?.payload === undefined ? undefined : readOnlyFromPlain(keep(running.payload, 'payload'), 'payload');
      return parts.timers![handler]!(Object.assign(node, { timer }), payload);
    };
    yield [event, handler, fire];
  }
}
