/** Serves the calls of a scenario by requests to a program. */
import type { ValueMap } from '../../kernel/codec.ts';
import { operationIn, type HttpOperation, type HttpWords } from '../../protocols/http-calls.ts';
import { programLimits } from '../limits.ts';
import type { Machine } from '../machine/machine.ts';
import { HttpClient } from './client.ts';
import { inDoubt, outcomeOf, redirected, requestOf, type Outcome, type Request } from './operations.ts';

interface Call {
  readonly id: string;
  readonly operation: HttpOperation;
  readonly redirects: number;
}

const portsNamedMax = 3;
const redirectStatuses = new Set([301, 302, 303, 307, 308]);

export class Calls {
  readonly #http: HttpWords;
  readonly #machine: Machine;
  readonly #client: HttpClient;

  constructor(http: HttpWords, machine: Machine) {
    this.#http = http;
    this.#machine = machine;
    this.#client = new HttpClient(machine);
  }

  begin(id: string, name: string, input: ValueMap): void {
    const operation = operationIn(this.#http, name);
    const request = requestOf(operation, this.#http.port, input);
    if (request === undefined) this.#end(id, { reason: 'badInput: a header cannot hold it' });
    else this.#send({ id, operation, redirects: 0 }, request);
  }

  #send({ id, operation, redirects }: Call, request: Request): void {
    // After "303 See Other" the call has taken effect, even if its result cannot be fetched.
    const hasEffect = request.method !== operation.method;
    this.#client.send(request, (ending) => {
      if ('failure' in ending) {
        const reason = `${ending.failure} at ${request.host}:${request.port}${this.#otherPortWords(request)}`;
        return this.#end(id, ending.wasSent || hasEffect ? inDoubt(reason) : { reason });
      }
      const { status, headers } = ending;
      const isStated = Object.hasOwn(operation.results ?? {}, status) || operation.declined?.includes(status) === true;
      const location = redirectStatuses.has(status) && !isStated ? headers.get('location') : undefined;
      const next = location === undefined ? undefined : redirected(request, status, location);
      if (next !== undefined && redirects < programLimits.redirectsMax) {
        return this.#send({ id, operation, redirects: redirects + 1 }, next);
      }
      const outcome = outcomeOf(operation, ending, (text) => this.#machine.note(text));
      this.#end(id, 'reason' in outcome && hasEffect ? inDoubt(`status ${status}`) : outcome);
    });
  }

  /** A program that listens only elsewhere has usually not been told its port. */
  #otherPortWords({ host, port }: Request): string {
    const { taken } = this.#machine.tcp.ports;
    if (host !== 'localhost' || taken.length === 0 || taken.includes(port)) return '';
    return `, while the program listens on port ${taken.slice(0, portsNamedMax).join(', ')}`;
  }

  #end(id: string, outcome: Outcome): void {
    this.#machine.issue('reason' in outcome ? { type: 'decline', id, ...outcome } : { type: 'answer', id, ...outcome });
  }
}
