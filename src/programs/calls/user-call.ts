/**
 * One call of a caller with a session. It signs up and logs in first where that is needed, as an app's client does.
 * Since that is part of the call, any calls can be written out, reordered or removed, and the rest stay logged in.
 */
import {
  describeLoginFailure,
  lackingWords,
  readStatus,
  type CallerReport,
  type Ids,
  type CallerSession,
} from '../../authoring/protocols/http-callers.ts';
import {
  listPlaceholders,
  keptBy,
  listLoginSteps,
  listTokens,
  type HttpOperation,
  type HttpOptions,
  type LoginPart,
} from '../../authoring/protocols/http-calls.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import { Masker } from '../wire/masker.ts';
import type { Answer } from './answer-reader.ts';
import { setCookie, writeCookies } from './cookies.ts';
import { findValues } from './kept-values.ts';
import { isStated, type Outcome, type Request } from './operations.ts';

/** A request to make, with its redirects. */
export type Exchange = { readonly operation: HttpOperation; readonly input: ValueMap };
/** How an exchange has ended, with its last answer if there was one. */
export type Reply = { readonly outcome: Outcome; readonly answer?: Answer };
/** Yields exchanges, and is resumed with their replies. */
export type Exchanges<Result> = Generator<Exchange, Result, Reply>;

const detailLengthMax = 160;
const maskedBytesMax = 4_096;
const loginPagePattern = /\/(?:log|sign)[-_]?in\/?(?:\?|$)/iu;

const reasonOf = ({ outcome }: Reply): string | undefined => ('reason' in outcome ? outcome.reason : undefined);

/** The requests of one call, and what they do to its session. */
export class UserCall {
  readonly #http: HttpOptions;
  readonly #id: string;
  readonly #tokenNames: readonly string[];
  readonly #firstSession: CallerSession;
  #session: CallerSession;

  constructor(http: HttpOptions, id: string, session: CallerSession) {
    this.#http = http;
    this.#id = id;
    this.#tokenNames = listTokens(http);
    this.#firstSession = session;
    this.#session = session;
  }

  get #hasLogin(): boolean {
    return this.#http.signUp !== undefined || this.#http.logIn !== undefined;
  }

  addCookies(request: Request): Request {
    const cookie = writeCookies(this.#session.cookies, request.path, request.headers['cookie']);
    return cookie === '' ? request : { ...request, headers: { ...request.headers, cookie } };
  }

  keepCookies({ path }: Request, { setCookies = [] }: Answer): void {
    if (this.#http.cookies === false) return;
    const cookies = setCookies.reduce((kept, header) => setCookie(kept, header, path), this.#session.cookies);
    this.#session = { ...this.#session, cookies };
  }

  /** Whether a redirect says that the session is lost. A sign-up or a log-out may rightly lead to the login. */
  isSentToLogin({ path }: Request, location: string): boolean {
    return (
      this.#session.stage === 'loggedIn' && loginPagePattern.test(location) && !/(?:log|sign)[-_]?out/iu.test(path)
    );
  }

  *run(operation: HttpOperation, input: ValueMap): Exchanges<Outcome & { readonly report: CallerReport }> {
    const reply = yield* this.#callLoggedIn(operation, input);
    const { outcome, answer } = reply;
    const isFailed = 'reason' in outcome;
    const ids = isFailed || answer!.status >= 400 ? [] : this.#findIds(operation, answer!);
    const body = isFailed ? (answer?.body.toString('utf8', 0, maskedBytesMax) ?? '') : '';
    const detail = abridged(
      new Masker().maskText(body).replaceAll(/\s+/gu, ' ').trim(),
      detailLengthMax,
    ).toWellFormed();
    const report: CallerReport = {
      ...(JSON.stringify(this.#session) !== JSON.stringify(this.#firstSession) && { session: this.#session }),
      ...(ids.length > 0 && { ids }),
      ...(!isFailed && answer!.status === 404 && !isStated(operation, 404) && { isAbsent: true }),
      ...(detail !== '' && { detail }),
    };
    return { ...outcome, report };
  }

  *#callLoggedIn(operation: HttpOperation, input: ValueMap): Exchanges<Reply> {
    if (!this.#hasLogin) return yield* this.#request(operation, input);
    if (this.#session.stage === 'loggedIn') {
      const reply = yield* this.#request(operation, input);
      const status = readStatus(reasonOf(reply));
      const isUnauthorized = (status === 401 || status === 403) && reasonOf(reply) === `status ${status}`;
      if (!isUnauthorized || (status === 403 && isStated(operation, status))) return reply;
    }
    return (yield* this.#authenticate()) ?? (yield* this.#request(operation, input));
  }

  /** Returns the reply that kept the caller from logging in, if any. */
  *#authenticate(): Exchanges<Reply | undefined> {
    const { signUp, logIn } = this.#http;
    const isKnown = this.#session.stage !== 'new' && logIn !== undefined;
    if (isKnown || signUp === undefined) {
      const failure = yield* this.#logIn();
      const status = readStatus(failure && reasonOf(failure));
      // A service that keeps its users in memory has rightly forgotten this one.
      if (signUp === undefined || status === 0 || status === 429) return failure;
      if (status >= 500 && !this.#canRepeatSignUp()) return yield* this.#signUpAgain(failure!);
    }

    const keepsName = this.#canRepeatSignUp();
    const caller = keepsName ? this.#session.caller : `user${this.#id.toLowerCase().replaceAll(/[^a-z\d]/gu, 'x')}`;
    this.#session = { caller, stage: 'new', tokens: {}, cookies: [] };
    const refusal = yield* this.#takeSteps('signUp');
    if (refusal === undefined) return yield* this.#logIn();
    if (logIn === undefined || refusal.answer === undefined) return refusal;

    // An earlier sign-up may have taken effect although its answer was lost.
    const failure = yield* this.#logIn();
    if (failure === undefined) return undefined;
    this.#session = { ...this.#session, stage: 'new' };
    return { ...refusal, outcome: { reason: `${reasonOf(refusal)}, and ${reasonOf(failure)}` } };
  }

  /** Signs up under the same name after a login's server error, since a new name would hide a broken account. */
  *#signUpAgain(loginFailure: Reply): Exchanges<Reply | undefined> {
    const before = this.#session;
    this.#session = { caller: before.caller, stage: 'new', tokens: {}, cookies: [] };
    const refusal = yield* this.#takeSteps('signUp');
    if (refusal === undefined) return yield* this.#logIn();
    if (refusal.answer !== undefined) this.#session = before;
    return loginFailure;
  }

  /** Whether logging in makes up for the lost answer of a sign-up. Otherwise each sign-up takes a new name. */
  #canRepeatSignUp(): boolean {
    const signUp = listLoginSteps(this.#http, 'signUp');
    const logIn = listLoginSteps(this.#http, 'logIn');
    const regained = new Set(logIn.flatMap((step) => Object.keys(keptBy(step))));
    const isRegained = signUp.every((step) => Object.keys(keptBy(step)).every((name) => regained.has(name)));
    return logIn.length > 0 && isRegained && signUp.slice(0, -1).every(({ method }) => method === 'GET');
  }

  *#logIn(): Exchanges<Reply | undefined> {
    // Some services refuse even a login that brings an expired token.
    const renewed = new Set(listLoginSteps(this.#http, 'logIn').flatMap((step) => Object.keys(keptBy(step))));
    const tokens = Object.entries(this.#session.tokens).filter(([name]) => !renewed.has(name));
    this.#session = { ...this.#session, stage: 'signedUp', tokens: Object.fromEntries(tokens) };
    const failure = yield* this.#takeSteps('logIn');
    if (failure === undefined) this.#session = { ...this.#session, stage: 'loggedIn' };
    return failure;
  }

  *#takeSteps(part: LoginPart): Exchanges<Reply | undefined> {
    for (const step of listLoginSteps(this.#http, part)) {
      const reply = yield* this.#request(step, {});
      const lacking = Object.entries(keptBy(step)).find(([name]) => !Object.hasOwn(this.#session.tokens, name));
      const status = reply.answer?.status;
      const reason =
        reasonOf(reply) !== undefined && status !== undefined
          ? `status ${status}`
          : (reasonOf(reply) ?? (lacking && `its answer has no ${lacking[1]}`));
      if (reason !== undefined) return { ...reply, outcome: { reason: describeLoginFailure(part, reason) } };
    }
    return undefined;
  }

  /** A header whose token is not known yet is left out. */
  *#request(written: HttpOperation, given: ValueMap): Exchanges<Reply> {
    const input = { caller: this.#session.caller, ...this.#session.tokens, ...given };
    const isLacking = (name: string): boolean => !Object.hasOwn(input, name);
    const headers = Object.entries(written.headers ?? {}).filter(
      ([, value]) => !this.#tokenNames.some((name) => isLacking(name) && String(value).includes(`{${name}}`)),
    );
    const operation = { ...written, headers: Object.fromEntries(headers) };
    const lacking = listPlaceholders(operation).find(isLacking);
    if (lacking !== undefined) return { outcome: { reason: `${lackingWords}{${lacking}}` } };

    const reply = yield { operation, input };
    if (reasonOf(reply) !== undefined) return reply;
    for (const [name, source] of Object.entries(keptBy(operation))) {
      const values = this.#tokenNames.includes(name) ? findValues(source, reply.answer!, this.#session.cookies) : [];
      const value = values.find((one) => one !== undefined);
      if (value !== undefined) this.#session = { ...this.#session, tokens: { ...this.#session.tokens, [name]: value } };
    }
    return reply;
  }

  /** One record for each item of a list, or else one for the answer. */
  #findIds(operation: HttpOperation, answer: Answer): Ids[] {
    const columns = Object.entries(keptBy(operation))
      .filter(([name]) => !this.#tokenNames.includes(name))
      .map(([name, source]) => ({ name, values: findValues(source, answer, this.#session.cookies) }));
    const length = Math.max(0, ...columns.map(({ values }) => values.length));
    const rows = Array.from({ length }, (_, row) =>
      columns.flatMap(({ name, values }) => {
        const value = values[values.length === 1 ? 0 : row];
        return value === undefined ? [] : [[name, value] as const];
      }),
    );
    return rows.filter((row) => row.length > 0).map((row) => Object.fromEntries(row));
  }
}
