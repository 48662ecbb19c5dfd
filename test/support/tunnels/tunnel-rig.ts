/**
 * Clients and a server of tunnels in harnesses, driven by operations as live ends are. Routes deliver at once, unless
 * silenced.
 */
import { tunnelClient } from '../../../src/actors/tunnels/client.ts';
import { tunnelServer } from '../../../src/actors/tunnels/server.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { AnyAct } from '../../../src/crypto/acts.ts';
import type { OperationOutcome } from '../../../src/host/operations.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Message } from '../../../src/kernel/contract.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { actorHarness, type ActorHarness, type HarnessOptions } from '../../../src/testing/actor-harness.ts';

export const secretOf = (number: number): Uint8Array => new Uint8Array(32).fill(number);
export const keyOf = (number: number): string => toHex(primitivesNode.publicKey(secretOf(number)));
const [serverKey, ticketKey, clients] = [keyOf(100), keyOf(101), [keyOf(1), keyOf(2)]];

/** The role, with these acts in the place of those of the same names. */
export const withActs = (role: RoleDefinition, ...acts: readonly AnyAct[]): RoleDefinition => ({
  ...role,
  acts: role.acts!.map((act) => acts.find(({ name }) => name === act.name) ?? act),
});

/** Gives how an operation has ended so far. */
export type Pending = () => OperationOutcome | undefined;

export function resultOf<Result>(pending: Pending): Result {
  const outcome = pending();
  if (outcome === undefined || !('result' in outcome)) {
    throw new Error(`the operation has no result: ${JSON.stringify(outcome)}`);
  }
  return outcome.result as Result;
}

export class TunnelRig {
  readonly server: ActorHarness;
  readonly clients: ActorHarness[] = [];
  /** Directions in which messages vanish, as `ROUTE up` and `ROUTE down`. */
  readonly silenced = new Set<string>();
  /** Directions in which messages wait. */
  readonly held = new Set<string>();
  /** Clients that get no message, and whose timers stand still. */
  readonly frozen = new Set<ActorHarness>();
  readonly observed: { readonly kind: string; readonly data: ValueMap }[] = [];
  readonly rejected: string[] = [];
  readonly #surroundings: HarnessOptions;
  #queue: { readonly way: string; readonly to: ActorHarness; readonly from: string; readonly message: Message }[] = [];
  #seed = 1;

  constructor(options: ValueMap = {}, { isCarrying = false, ofServer = {} } = {}) {
    const routes = ['a', 'b', 'c'].map((name, costPerMb) => ({ name, address: name, costPerMb }));
    const sections = { tunnels: { owner: 'operations', policy: 'cost-aware', routes, ...options } };
    this.#surroundings = { sections, isCarrying, ...(isCarrying && { nodes: { 'tunnel-server': 1 } }) };
    const tunnels = { ...sections.tunnels, ...ofServer };
    this.server = actorHarness(tunnelServer, { ...this.#surroundings, sections: { tunnels } });
    if (!isCarrying) this.serve();
  }

  /** A client of a carrier, which needs no keys. */
  join(role: RoleDefinition = tunnelClient): ActorHarness {
    const self = makeNodeId('tunnel-client', this.clients.length);
    const client = actorHarness(role, { ...this.#surroundings, self, seed: (this.#seed += 1) });
    this.clients.push(client);
    this.#deliver(client);
    return client;
  }

  serve(): void {
    this.ask(this.server, 'tunnel-serve', { secret: secretOf(100), ticketSecret: secretOf(101), clients });
  }

  /** The server knows the secrets 1 and 2. */
  connect(secret = 1, role: RoleDefinition = tunnelClient): ActorHarness {
    const client = actorHarness(role, { ...this.#surroundings, seed: (this.#seed += 1) });
    this.clients.push(client);
    this.dial(client, secret);
    return client;
  }

  dial(client: ActorHarness, secret: number): void {
    this.ask(client, 'tunnel-dial', { secret: secretOf(secret), serverKey, ticketKey });
  }

  ask(end: ActorHarness, name: string, input: ValueMap = {}): Pending {
    const index = end.operate(name, input, ['secret', 'ticketSecret', 'content']).outcomes.length - 1;
    this.#deliver(end);
    return () => end.outcomes[index];
  }

  /** A new flow, by its names at the client and at the server. */
  flow(client: ActorHarness): [string, string] {
    const opened = this.ask(client, 'tunnel-open');
    return [
      resultOf<{ flow: string }>(opened).flow,
      resultOf<{ flow: string }>(this.ask(this.server, 'tunnel-accept')).flow,
    ];
  }

  write(end: ActorHarness, flow: string, content: Uint8Array): Pending {
    return this.ask(end, 'tunnel-write', { flow, content, bytes: content.length });
  }

  pass(ms: number, stepMs = 50): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      for (const end of [this.server, ...this.clients]) if (!this.frozen.has(end)) this.#deliver(end.pass(stepMs));
    }
  }

  dataOf(kind: string): ValueMap[] {
    return this.observed.filter((one) => one.kind === kind).map(({ data }) => data);
  }

  /** The server knows a caller as `ROUTE#CLIENT`. */
  #collect(end: ActorHarness): void {
    this.observed.push(...end.observed);
    this.rejected.push(...end.rejected);
    for (const { to, message } of end.sent) {
      const [route, index] = to.split('#') as [string, string?];
      if (end === this.server) {
        this.#queue.push({ way: `${route} down`, to: this.clients[Number(index)]!, from: route, message });
      } else {
        this.#queue.push({
          way: `${route} up`,
          to: this.server,
          from: `${route}#${this.clients.indexOf(end)}`,
          message,
        });
      }
    }
    this.#queue = this.#queue.filter(({ way }) => !this.silenced.has(way));
  }

  #deliver(end: ActorHarness): void {
    for (this.#collect(end); ;) {
      const index = this.#queue.findIndex(({ way, to }) => !this.held.has(way) && !this.frozen.has(to));
      if (index < 0) return;
      const { to, from, message } = this.#queue.splice(index, 1)[0]!;
      this.#collect(to.hear(from, message));
    }
  }
}
