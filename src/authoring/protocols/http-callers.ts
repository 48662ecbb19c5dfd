/**
 * What each simulated caller of an HTTP service remembers between calls: its login, tokens and cookies.
 *
 * The driver of calls holds this session (faults/calls/callers.ts), since the session must outlive a node. The session
 * reaches the node's HTTP client (programs/calls) with each call, and returns with the outcome.
 */

/** A value that was taken from an answer. */
export type KeptValue = string | number;

/** Ids that belong together, such as the id of a comment and the id of its article. */
export type Ids = Readonly<Record<string, KeptValue>>;

/** A cookie, with the path below which it is sent. */
export type Cookie = { readonly name: string; readonly value: string; readonly path: string };

/** The state of one caller's session with one service. */
export type CallerSession = {
  /** The value of `{caller}`. */
  readonly caller: string;
  readonly stage: 'new' | 'signedUp' | 'loggedIn';
  readonly tokens: Readonly<Record<string, KeptValue>>;
  readonly cookies: readonly Cookie[];
};

/** The field of an input under which a node gets the session. No `{FIELD}` can have this name. */
export const sessionField = '$session';

/** What the client tells the driver besides an outcome. */
export type CallerReport = {
  /** Present if the call has changed the session. */
  readonly session?: CallerSession;
  readonly ids?: readonly Ids[];
  /** Present if the result is null because the status was 404. */
  readonly isAbsent?: true;
  /** The beginning of the body of an error. */
  readonly detail?: string;
};

/** What the driver of calls knows of an operation of a service. */
export interface HttpTraits {
  readonly method: string;
  readonly hasSignUp: boolean;
  readonly hasLogIn: boolean;
  /** The inputs that come from earlier answers. */
  readonly needs: readonly string[];
  /** The ids that the operation's answers provide. */
  readonly gives: readonly string[];
  /** Whether all callers get those ids. */
  readonly isShared: boolean;
  /** The id of the object that the operation deletes. */
  readonly deletes: string | undefined;
}

/** The most ids of one kind that a caller remembers; the oldest are dropped first. */
export const keptIdsMax = 16;

/** The status in the reason of a call to a program; 0 if there was no response. */
export const readStatus = (reason = ''): number => Number(/(?:^|: )status (\d{3})\b/u.exec(reason)?.[1] ?? 0);

/** The reason of a call whose caller failed at one part of its login. */
export const describeLoginFailure = (part: 'signUp' | 'logIn', reason: string): string => `${part} failed: ${reason}`;

/** Whether a call was not made because its caller could not sign up or log in. */
export const isLoginFailure = (reason = ''): boolean =>
  (['signUp', 'logIn'] as const).some((part) => reason.startsWith(describeLoginFailure(part, '')));

/** Begins the reason of a call that lacks an id or a token. */
export const lackingWords = 'no earlier answer gave ';

/** Whether a call was refused because of its input or the state of the data, which a correct service may do. */
export function isClientError(reason = ''): boolean {
  const status = readStatus(reason);
  return !isLoginFailure(reason) && ((status >= 400 && status < 500) || reason.startsWith(lackingWords));
}

/** Whether a call has met a rate limit. */
export const isRateLimited = (reason = ''): boolean => /(?:^|: )status 429\b/u.test(reason);
