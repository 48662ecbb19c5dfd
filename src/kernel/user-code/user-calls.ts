/**
 * Calls of users' functions. Node checks no types, so such a function may be async, return nothing, throw or change its
 * input. The helpers here turn each of these into a message that names the function and the remedy.
 */
import { InvariantViolation } from '../assert.ts';
import { ConsentDateMissing } from '../consent-date.ts';
import { abridged, printable } from '../text/plain-words.ts';
import type { Micros } from '../time.ts';

/** A mistake in a user's function. Its message is complete, and needs no stack. */
export class UserMistake extends InvariantViolation {
  /** Lets the command line know it without loading this module. */
  readonly isUserMistake = true;
}

/** What a function has to return. */
export interface Expected {
  /** Follows "it must return". */
  readonly words: string;
  readonly accepts: (answer: unknown) => boolean;
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

export const aBoolean: Expected = { words: 'true or false', accepts: (answer) => typeof answer === 'boolean' };
export const aString: Expected = { words: 'a string', accepts: (answer) => typeof answer === 'string' };
export const anArray: Expected = { words: 'an array', accepts: Array.isArray };
export const anObject: Expected = { words: 'an object', accepts: isObject };
export const aValue: Expected = { words: 'a value, or null for none', accepts: (answer) => answer !== undefined };
export const aNumber: Expected = {
  words: 'a number',
  accepts: (answer) => typeof answer === 'number' && !Number.isNaN(answer),
};

/** A value in a few words. */
export function describeValue(value: unknown): string {
  if (typeof value === 'string') return printable(JSON.stringify(abridged(value, 40)));
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'bigint') return 'a BigInt';
  if (!isObject(value)) return String(value);
  const maker = value.constructor?.name ?? 'Object';
  return `${/^[AEIO]/u.test(maker) ? 'an' : 'a'} ${maker}`;
}

/** Whether an answer is a promise. Its rejection is handled, or it would end the process before any message. */
export function isPromise(answer: unknown): boolean {
  if (!isObject(answer) || !('then' in answer) || !('catch' in answer)) return false;
  const onRejection = answer['catch'];
  if (typeof onRejection !== 'function') return false;
  onRejection.call(answer, () => undefined);
  return true;
}

/** The error for a user's function, named by `what`, that has returned a promise. */
export const asyncMistake = (what: string): UserMistake =>
  new UserMistake(`${what} returned a promise: leave out \`async\`, because nothing waits for it`);

/** Returns the answer of the function `what`, unless it is a promise or not as expected. */
export function checkAnswer<Answer>(what: string, answer: Answer, expected?: Expected): Answer {
  if (isPromise(answer)) throw asyncMistake(what);
  if (expected === undefined || expected.accepts(answer)) return answer;
  throw new UserMistake(`${what} returned ${describeValue(answer)}: it must return ${expected.words}`);
}

/** How V8, SpiderMonkey and JavaScriptCore refuse a change of a frozen value. */
const frozenPattern =
  /read.?only|not extensible|delete property|non-configurable|non-writable|only a getter|getter-only/u;

export const isChangeOfFrozen = (error: unknown): error is TypeError =>
  error instanceof TypeError && frozenPattern.test(error.message);

/** Names the function in what it threw. Refusals, such as `TaskRefused`, are answers and stay as they are. */
export function thrownBy(what: string, error: unknown): unknown {
  if (!(error instanceof Error)) return new UserMistake(`${what} threw ${describeValue(error)}`);
  if (error instanceof ConsentDateMissing) return error;
  if (error instanceof UserMistake || /(?:Refused|Unavailable)$/u.test(error.name)) return error;
  const [, file, position] = /^\s+at .*[\\/]([^\\/?#:]+)[^\\/:]*(:\d+:\d+)\)?$/mu.exec(error.stack ?? '') ?? [];
  const place = file === undefined || error instanceof InvariantViolation ? '' : ` at ${file}${position}`;
  const thrown = `threw ${error.name}: ${error.message}${place}`;
  const mistake = isChangeOfFrozen(error) ? `changed its input in place${place}: change a copy` : thrown;
  return new UserMistake(`${what} ${mistake}`, {}, { cause: error });
}

/** Calls the function `what`, and checks its answer. */
export function callUser<Answer>(what: string, call: () => Answer, expected?: Expected): Answer {
  try {
    return checkAnswer(what, call(), expected);
  } catch (error) {
    throw thrownBy(what, error);
  }
}

/**
 * The same object, with `callUser` around each listed function that it has. `argumentOf` may replace the arguments,
 * for example by copies.
 */
export function withCheckedCalls<Owner extends object>(
  title: string,
  owner: Owner,
  answers: { readonly [Name in keyof Owner]?: Expected | undefined },
  argumentOf: (given: unknown, position: number) => unknown = (given) => given,
): Owner {
  const checked: Owner = Object.assign(Object.create(Object.getPrototypeOf(owner)), owner);
  for (const name in answers) {
    const original = owner[name];
    if (typeof original !== 'function') continue;
    const what = `\`${name}\` of ${title}`;
    const call = (...given: unknown[]): unknown =>
      callUser(what, () => original.apply(owner, given.map(argumentOf)), answers[name]);
    Reflect.set(checked, name, call);
  }
  return checked;
}

/** What decides how much real time a call may take: `limits.taskTimeout`, or else the size of its input. */
export interface CallLimit {
  readonly timeoutUs: Micros | undefined;
  readonly inputBytes: number;
}

/** Runs `work`, and throws if it takes longer than a task may. `what` names it in that error. */
export type TimedCall = <Result>(what: string, limit: CallLimit, work: () => Result) => Result;

/** For a user's code that runs before the first step. Only Node can stop such code, so its watchdog replaces `call`. */
export const timed: { call: TimedCall } = { call: (_what, _limit, work) => work() };

const warned = new Set<string>();
const warningsMax = 1_000;
let writeWarning = (line: string): void => console.warn(line);

/** Says where the warnings of this thread go. */
export function writeWarningsTo(write: (line: string) => void): void {
  writeWarning = write;
}

/** Tells the user of a likely mistake in running code, once per thread for each `subject`. */
export function warnOnce(message: string, subject: string = message): void {
  if (warned.has(subject) || warned.size === warningsMax) return;
  warned.add(subject);
  writeWarning(`warning: ${printable(message)}`);
}
