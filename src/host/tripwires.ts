/**
 * Tripwires: while a step runs, ambient time, randomness and facts about the machine are forbidden.
 *
 * test/tidy checks Orrery's own sources; a user's role is only seen at run time. So what host/ambient
 * lists is wrapped once per process, and a call during a step throws with the name of the node, its
 * role, the event and the API. Between steps they work normally. Tripwires see calls but not operators:
 * `2 ** 0.5` and `await` pass, which tidy and `--pure` look for.
 */
import { InvariantViolation } from '../kernel/assert.ts';
import { forgetStrayViolation, refuseStrayViolation } from '../kernel/properties.ts';
import { nameEventOfStep } from '../kernel/user-code/running-handler.ts';
import { listAmbientApis, placeAdvice, timeAdvice, type AmbientApi } from './ambient.ts';

/** The node being stepped. */
export interface StepSubject {
  node: string;
  role: string;
  event: string;
}

let subject: StepSubject | undefined;
let tripped: InvariantViolation | undefined;
let installed = false;
/** Functions that already have a tripwire. */
const wrapped = new WeakSet<object>();

function trip(api: string, advice: string): void {
  if (subject === undefined) return;
  const { node, role, event } = subject;
  const use = `${api} was used by ${node} (role ${role}) while it handled ${nameEventOfStep(event)}`;
  tripped ??= new InvariantViolation(`${use}; ${advice}`, { node, role, event, api });
  throw tripped;
}

type AnyFunction = (this: unknown, ...parameters: unknown[]) => unknown;

/** A wrapper that checks the tripwire first; a proxy, so that the function keeps its properties. */
function wrapWithTripwire(original: AnyFunction, { api, advice }: AmbientApi): AnyFunction {
  if (wrapped.has(original)) return original;
  const proxy: AnyFunction = new Proxy(original, {
    apply(target, self, parameters) {
      trip(api, advice);
      return Reflect.apply(target, self, parameters);
    },
    construct(target, parameters, newTarget) {
      trip(`new ${api}`, advice);
      return Reflect.construct(target, parameters, newTarget === proxy ? target : newTarget) as object;
    },
  });
  wrapped.add(proxy);
  return proxy;
}

/** Installs one tripwire; does nothing if the function is missing or cannot be replaced. */
function installTripwire(ambient: AmbientApi): void {
  let owner: object | null = ambient.owner;
  while (owner !== null && !Object.hasOwn(owner, ambient.name)) owner = Reflect.getPrototypeOf(owner);
  if (owner === null) return;
  const descriptor = Reflect.getOwnPropertyDescriptor(owner, ambient.name)!;
  if (descriptor.configurable !== true) return;
  if (descriptor.get !== undefined) {
    Object.defineProperty(owner, ambient.name, {
      ...descriptor,
      get: wrapWithTripwire(descriptor.get as AnyFunction, ambient),
    });
  } else if (typeof descriptor.value === 'function') {
    const original = descriptor.value as AnyFunction & { prototype?: object };
    const replacement = wrapWithTripwire(original, ambient);
    Object.defineProperty(owner, ambient.name, { ...descriptor, value: replacement });
    repointConstructor(original.prototype, original, replacement);
  }
}

/** Points `prototype.constructor` to the wrapper, or an instance would give access to the unguarded constructor. */
function repointConstructor(prototype: object | undefined, original: unknown, replacement: unknown): void {
  if (prototype === undefined || Reflect.get(prototype, 'constructor') !== original) return;
  Object.defineProperty(prototype, 'constructor', { value: replacement, configurable: true, writable: true });
}

/** A text that means one moment everywhere: an ISO date, or date and time with a zone. */
const zonedDate = /^[+-]?\d{4,6}-\d\d-\d\d(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/u;

function tripUnlessZoned(text: unknown, api: string): void {
  if (typeof text === 'string' && !zonedDate.test(text)) trip(api, placeAdvice);
}

/**
 * Guards `Date`. A date of a given moment is a plain value and is allowed; reading the clock or the time zone is not.
 */
function installDateTripwires(): void {
  const RealDate = globalThis.Date;
  const parse = RealDate.parse;
  RealDate.parse = (text) => {
    tripUnlessZoned(text, 'Date.parse');
    return parse(text);
  };
  const wiredDate = new Proxy(RealDate, {
    construct(target, parameters, newTarget) {
      if (parameters.length === 0) trip('new Date()', timeAdvice);
      if (parameters.length > 1) trip('new Date(year, month)', placeAdvice);
      tripUnlessZoned(parameters[0], 'new Date(text)');
      return Reflect.construct(target, parameters, newTarget) as object;
    },
    apply(target, self, parameters) {
      trip('Date()', timeAdvice);
      return Reflect.apply(target, self, parameters) as unknown;
    },
  });
  globalThis.Date = wiredDate;
  repointConstructor(RealDate.prototype, RealDate, wiredDate);
}

/**
 * Installs tripwires on the globals, once per process, and on module functions that the caller passes. Functions that
 * are already wrapped are skipped.
 */
export function installTripwires(further: readonly AmbientApi[] = []): void {
  if (!installed) {
    installed = true;
    for (const ambient of listAmbientApis()) installTripwire(ambient);
    installDateTripwires();
  }
  for (const ambient of further) installTripwire(ambient);
}

/**
 * Returns the node whose step the watchdog terminated, and disarms the tripwires: termination skips `finally` blocks.
 */
export function disarmAfterTermination(): StepSubject | undefined {
  const last = subject === undefined ? undefined : { ...subject };
  subject = undefined;
  return last;
}

/** What a log line says about the run that is advancing. */
export interface RunClock {
  readonly seed?: number;
  readonly nowUs: () => number;
}

let clock: RunClock | undefined;

/** Runs `advance`, during which log lines carry the time of `running`. */
export function withRunClock<T>(running: RunClock, advance: () => T): T {
  clock = running;
  try {
    return advance();
  } finally {
    clock = undefined;
  }
}

/** The node whose step is under way, and the clock of its run. */
export function stepUnderWay(): { readonly node: string | undefined; readonly clock: RunClock | undefined } {
  return { node: subject?.node, clock };
}

/** Runs Orrery's own input or output, which may read clocks, in the middle of a step. */
export function runOutsideStep<Result>(work: () => Result): Result {
  const interrupted = subject;
  subject = undefined;
  try {
    return work();
  } finally {
    subject = interrupted;
  }
}

/** Runs `step` with the tripwires armed for `who`. A trip is thrown even if the actor caught it. */
export function runWithTripwires<T>(who: StepSubject, step: () => T): T {
  armTripwires(who);
  try {
    return step();
  } finally {
    disarmTripwires();
  }
}

/** Names the step that is about to run, and forgets earlier violations. */
export function armTripwires(who: StepSubject): void {
  subject = who;
  tripped = undefined;
  forgetStrayViolation();
}

/** Stops watching when a step has ended, and throws the error of a tripwire that the step set off. */
export function disarmTripwires(): void {
  subject = undefined;
  if (tripped !== undefined) throw tripped;
  refuseStrayViolation('a step', 'throw an error, or make an observation for an expectation to judge');
}
