/** Serves the calls of a scenario by requests to a program. */
import { sessionField, type CallerReport, type CallerSession } from '../../authoring/protocols/http-callers.ts';
import { operationIn, type HttpOperation, type HttpOptions } from '../../authoring/protocols/http-calls.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { programLimits } from '../limits.ts';
import type { Machine } from '../machine/machine.ts';
import type { Program } from '../program.ts';
import type { Answer } from './answer-reader.ts';
import { HttpClient } from './client.ts';
import {
  inDoubt,
  isStated,
  jsonIn,
  outcomeOf,
  redirected,
  requestOf,
  type Outcome,
  type Request,
} from './operations.ts';
import { findUsualFailure } from './reported-failures.ts';
import { UserCall, type Exchange, type Reply } from './user-call.ts';

interface Call {
  readonly user: UserCall | undefined;
  readonly done: (reply: Reply) => void;
  readonly operation: HttpOperation;
  readonly redirects: number;
}

const portsNamedMax = 3;
/** A longer body is taken for data, so that it need not be parsed twice. */
const failureBytesMax = 16_384;
const redirectStatuses = new Set([301, 302, 303, 307, 308]);

export class Calls {
  readonly #http: HttpOptions;
  readonly #machine: Machine;
  readonly #client: HttpClient;
  readonly #warn: Program['warn'];

  constructor(http: HttpOptions, machine: Machine, warn?: Program['warn']) {
    this.#warn = warn;
    this.#http = http;
    this.#machine = machine;
    this.#client = new HttpClient(machine);
  }

  begin(id: string, name: string, input: ValueMap): void {
    const operation = operationIn(this.#http, name);
    const session = input[sessionField] as CallerSession | undefined;
    // The model checker keeps no sessions.
    if (session === undefined) {
      return this.#exchange({ operation, input }, undefined, ({ outcome }) => this.#end(id, outcome));
    }

    const user = new UserCall(this.#http, id, session);
    const exchanges = user.run(operation, input);
    const resume = (next: ReturnType<typeof exchanges.next>): void => {
      if (next.done === true) this.#end(id, next.value);
      else this.#exchange(next.value, user, (reply) => resume(exchanges.next(reply)));
    };
    resume(exchanges.next());
  }

  #exchange({ operation, input }: Exchange, user: Call['user'], done: Call['done']): void {
    const request = requestOf(operation, this.#http.port, input);
    if (request === undefined) done({ outcome: { reason: 'badInput: a header cannot hold it' } });
    else this.#send({ operation, user, done, redirects: 0 }, request);
  }

  #send(call: Call, request: Request): void {
    const { operation, user, done, redirects } = call;
    // After "303 See Other" the call has taken effect, even if its result cannot be fetched.
    const hasEffect = request.method !== operation.method;
    this.#client.send(user?.addCookies(request) ?? request, (answer) => {
      if ('failure' in answer) {
        const reason = `${answer.failure} at ${request.host}:${request.port}${this.#otherPortWords(request)}`;
        return done({ outcome: answer.wasSent || hasEffect ? inDoubt(reason) : { reason } });
      }
      user?.keepCookies(request, answer);

      const { status, headers } = answer;
      const location =
        redirectStatuses.has(status) && !isStated(operation, status) ? headers.get('location') : undefined;
      if (location !== undefined && !hasEffect && user?.isSentToLogin(request, location) === true) {
        return done({ outcome: { reason: 'status 401' }, answer });
      }
      const next = location === undefined ? undefined : redirected(request, status, location);
      if (next !== undefined && redirects < programLimits.redirectsMax) {
        return this.#send({ ...call, redirects: redirects + 1 }, next);
      }
      this.#warnOfUnstatedFailure(operation, answer);
      const outcome = outcomeOf(operation, answer, (text) => this.#machine.note(text));
      done({ outcome: 'reason' in outcome && hasEffect ? inDoubt(`status ${status}`) : outcome, answer });
    });
  }

  /** Only the user knows whether `success: false` is a failure, or a result such as that of a lost race. */
  #warnOfUnstatedFailure({ request, failure }: HttpOperation, { status, body }: Answer): void {
    if (failure !== undefined || status >= 300 || body.length > failureBytesMax) return;
    const form = findUsualFailure(jsonIn(body.toString()));
    if (form === undefined) return;
    const remedy = `If that is a failure, write \`failure: ${form}\` under \`http\`, and otherwise \`failure: false\``;
    this.#warn?.(`answers ${request} with status ${status} and ${form}. ${remedy}`);
  }

  /** A program that listens only elsewhere has usually not been told its port. */
  #otherPortWords({ host, port }: Request): string {
    const { taken } = this.#machine.tcp.ports;
    if (host !== 'localhost' || taken.length === 0 || taken.includes(port)) return '';
    return `, while the program listens on port ${taken.slice(0, portsNamedMax).join(', ')}`;
  }

  #end(id: string, outcome: Outcome & { readonly report?: CallerReport }): void {
    this.#machine.issue('reason' in outcome ? { type: 'decline', id, ...outcome } : { type: 'answer', id, ...outcome });
  }
}
