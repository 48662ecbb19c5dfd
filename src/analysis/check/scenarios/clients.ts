/**
 * The calls of `operate` and `workload` as moves of the checker.
 *
 * Written calls keep their order and their triggers, but not their times. The first idle client of a workload may make
 * any of a few drawn calls at any of its nodes. When no call can begin, a client may stop waiting.
 */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { hashOfValue } from '../../../checker/actors/parts.ts';
import type { CheckedClients, ClientMoves, PlannedCall } from '../../../checker/actors/run-rules.ts';
import type { CheckedNode } from '../../../checker/actors/system.ts';
import { DrawnCalls } from '../../../faults/calls/drawn-calls.ts';
import { Generator, type PlainCall } from '../../../faults/calls/generator.ts';
import {
  calledKind,
  clientOf,
  clientsOf,
  endedKind,
  operationOf,
  operationsOf,
  type CallPlan,
  type Workload,
  type WrittenCall,
} from '../../../faults/calls/plan.ts';
import { admitted, readInput } from '../../../faults/calls/written-values.ts';
import type { Selection } from '../../../faults/faults.ts';
import { isObserver } from '../../../faults/selector-words.ts';
import { isWritten } from '../../../faults/trigger-matches.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { childKey, drawUniform, purposes, seedKey } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { irrelevant, type Observation, type Property } from '../../../kernel/properties.ts';
import type { Registry } from '../../../scenario/registry.ts';

/** `last` and `memory` are those of a generator's turn. */
type ClientState = { readonly made: number; readonly last: ValueMap | null; readonly memory: Value };

type Memory = {
  open: string[];
  /** The ids of the written calls that have begun. */
  begun: string[];
  /** For each line of `operate`, the observations that its trigger has matched. */
  matches: number[];
  /** For each triggered call of the `observer`, the node that made the observation. */
  observers?: Record<string, NodeId>;
  clients: Record<string, ClientState>;
};

type Offer = PlannedCall & { readonly memory: Value };
type Client = ReturnType<typeof clientsOf>[number];

const newClient: ClientState = { made: 0, last: null, memory: {} };
const drawsPerCall = 12;
/** The most inputs of one operation, and the most keys, among which a call chooses. */
export const inputsMax = 2;

const identityOf = ({ node, name, input }: Record<keyof PlainCall, Value>): number => hashOfValue([node, name, input]);

export class ScenarioClients implements CheckedClients {
  readonly memory: Property<Memory>;
  readonly #plan: CallPlan;
  readonly #roles: ReadonlyMap<NodeId, RoleDefinition>;
  readonly #callsMax: number;
  readonly #clients: readonly Client[];
  readonly #generators: readonly (Generator | undefined)[];
  readonly #written: readonly (readonly PlannedCall[])[];
  /** By the call's id and serial number. */
  readonly #drawn = new Map<string, readonly Offer[]>();

  /** `callsMax` bounds the calls of all workloads together. Throws `SectionRefused`. */
  constructor(plan: CallPlan, nodes: readonly CheckedNode[], { modules }: Registry, callsMax: number) {
    this.#plan = plan;
    this.#roles = new Map(nodes.map(({ id, role }) => [id, role]));
    this.#callsMax = callsMax;
    this.#clients = clientsOf(plan.workloads);
    const options = { plan, modules, nodes: [...this.#roles.keys()] };
    this.#generators = plan.workloads.map(({ generator }) =>
      generator === undefined ? undefined : new Generator(generator, ['workload'], options),
    );
    this.#written = plan.written.map((line) => this.#callsOfLine(line));
    const awaited = plan.written.flatMap(({ trigger }) => (trigger.kind === 'record' ? [trigger.record] : []));
    this.memory = {
      name: 'open calls',
      kind: 'always',
      watches: [calledKind, endedKind, ...awaited],
      start: () => ({ open: [], begun: [], matches: plan.written.map(() => 0), clients: {} }),
      observe: (memory, observation) => {
        this.#observe(memory, observation);
        return irrelevant;
      },
      stateText: ({ open }) => open.join(', '),
    };
  }

  #nodesOf(who: Selection): readonly NodeId[] {
    return who.kind === 'nodes'
      ? who.nodes
      : [...this.#roles].filter(([, { name }]) => isObserver(who) || name === who.role).map(([id]) => id);
  }

  /** No call for an input that is declined before the role sees it. */
  #admitted(call: string, { node, name, input: given }: PlainCall): PlannedCall[] {
    const operation = operationOf(this.#roles.get(node)!, name);
    const input = operation && admitted(operation, given);
    return typeof input === 'object' ? [{ call, client: clientOf(call), node, name, input }] : [];
  }

  /** A line that selects by a label makes one call, at any node of the role. */
  #callsOfLine({ id, who, name, input }: WrittenCall): PlannedCall[] {
    return this.#nodesOf(who).flatMap((node, index) => {
      const call = index === 0 || who.kind === 'state' ? id : `${id}.${node}`;
      return this.#admitted(call, { node, name, input: readInput(input, operationOf(this.#roles.get(node)!, name)) });
    });
  }

  #observe(memory: Memory, { kind, data, node }: Observation): void {
    for (const [index, { id, trigger, who }] of this.#plan.written.entries()) {
      if (trigger.kind !== 'record' || trigger.record !== kind) continue;
      const matches = Object.entries(trigger.where).every(([field, value]) => isWritten(data[field], value));
      const fires = matches && memory.matches[index]! + 1 === (trigger.occurrence ?? 1);
      if (fires && isObserver(who)) memory.observers = { ...memory.observers, [id]: node };
      if (matches) memory.matches[index] = Math.min(memory.matches[index]! + 1, trigger.occurrence ?? 1);
    }
    if (kind !== calledKind && kind !== endedKind) return;
    const call = String(data['call']);
    const client = this.#clients.find(({ name }) => name !== call && name === clientOf(call));
    memory.open = kind === calledKind ? [...memory.open, call].sort() : memory.open.filter((other) => other !== call);
    if (client === undefined) {
      if (kind === calledKind) memory.begun = [...memory.begun, call].sort();
      return;
    }
    const state = memory.clients[client.name] ?? newClient;
    const made = state.made + Number(kind === calledKind);
    if (this.#generators[client.workload] === undefined) {
      memory.clients[client.name] = { ...state, made };
    } else if (kind === endedKind) {
      memory.clients[client.name] = { ...state, last: { ...state.last, ...data } };
    } else {
      const last = { node, name: data['name']!, input: data['input']! };
      const taken = this.#offersOf(client, memory).find((offer) => identityOf(offer) === identityOf(last))!;
      memory.clients[client.name] = { made, last, memory: taken.memory };
    }
  }

  movesOf(memory: Memory): ClientMoves {
    const waiting = this.#written.map((calls) =>
      calls.filter(({ call, node }) => !memory.begun.includes(call) && (memory.observers?.[call] ?? node) === node),
    );
    const mayDraw = callsMadeIn(memory) < this.#callsMax;
    const calls = [
      ...waiting.filter((ofLine, line) => ofLine.length > 0 && this.#isDue(line, memory, waiting)).flat(),
      ...(mayDraw ? this.#workloadCalls(memory) : []),
    ];
    const isBlocked = calls.length === 0 && (mayDraw || waiting.flat().length > 0);
    return { calls, timeouts: isBlocked ? memory.open : [] };
  }

  #isDue(line: number, memory: Memory, waiting: readonly (readonly PlannedCall[])[]): boolean {
    const { written } = this.#plan;
    const { trigger } = written[line]!;
    if (trigger.kind === 'time') {
      return written.every(
        ({ trigger: other }, index) =>
          other.kind !== 'time' || other.atUs >= trigger.atUs || waiting[index]!.length === 0,
      );
    }
    // A malformed call is left out, so the one that waits for it takes its turn.
    const awaited = written.slice(0, line).findIndex(({ id }) => id === trigger.where['call']);
    if (this.#written[awaited]?.length === 0) return this.#isDue(awaited, memory, waiting);
    return memory.matches[line] === (trigger.occurrence ?? 1);
  }

  /** Clients that draw their calls are alike, so one stands for all. A generator may tell them apart. */
  #workloadCalls(memory: Memory): Offer[] {
    const busy = new Set(memory.open.map(clientOf));
    return this.#plan.workloads.flatMap(({ calls = Infinity, clients, generator }, index) => {
      const hasCallsLeft = ({ name, place }: Client): boolean =>
        (memory.clients[name]?.made ?? 0) < (calls - place) / clients;
      const idle = this.#clients.filter(
        (client) => client.workload === index && !busy.has(client.name) && hasCallsLeft(client),
      );
      return (generator === undefined ? idle.slice(0, 1) : idle).flatMap((client) => this.#offersOf(client, memory));
    });
  }

  #offersOf(client: Client, memory: Memory): readonly Offer[] {
    const { made, ...state } = memory.clients[client.name] ?? newClient;
    const call = `${client.name}-${made + 1}`;
    const workload = this.#plan.workloads[client.workload]!;
    const generator = this.#generators[client.workload];
    if (generator === undefined) {
      const serial = callsMadeIn(memory) + 1;
      const key = `${call} ${serial}`;
      if (!this.#drawn.has(key)) this.#drawn.set(key, this.#draw(workload, call, serial));
      return this.#drawn.get(key)!;
    }
    const turn = { ...state, client: client.name, call, number: made + 1, now: 0, nodes: this.#nodesOf(workload.who) };
    const world = { roleOf: (node: NodeId) => this.#roles.get(node)! };
    return distinctOffers((attempt) => {
      const generated = generator.next(turn, () => randomOf(`${call} ${attempt}`), world);
      const calls = generated.call === null ? [] : this.#admitted(call, generated.call);
      return calls.map((planned) => ({ ...planned, memory: generated.memory }));
    });
  }

  /** Each call writes a value of its own. Calls meet at one key unless the workload asks for more. */
  #draw(workload: Workload, call: string, serial: number): Offer[] {
    const { who, mix, keys = 1 } = workload;
    const nodes = this.#nodesOf(who);
    return nodes.flatMap((node) => {
      const role = this.#roles.get(node)!;
      const among = { path: ['workload'], roles: new Set([role]), nodes, latest: new Map() };
      const names = Object.keys(operationsOf(role)).filter((name) => mix === undefined || (mix[name] ?? 0) > 0);
      return names.flatMap((name) => {
        const maker = new DrawnCalls({ ...workload, keys: Math.min(keys, inputsMax), mix: { [name]: 1 } }, among);
        const random = randomOf(`${serial} ${name}`);
        const draw = (): Offer[] => [
          { call, client: clientOf(call), node, ...maker.next(role, serial, random), memory: null },
        ];
        return distinctOffers(draw).slice(0, inputsMax);
      });
    });
  }
}

const callsMadeIn = ({ clients }: Memory): number => Object.values(clients).reduce((sum, { made }) => sum + made, 0);

function distinctOffers(draw: (attempt: number) => Offer[]): Offer[] {
  const offers = Array.from({ length: drawsPerCall }, (_, attempt) => draw(attempt)).flat();
  return [...new Map(offers.map((offer) => [identityOf(offer), offer])).values()];
}

function randomOf(name: string): () => number {
  const key = childKey(seedKey(1, 0), name);
  let draws = 0;
  return () => drawUniform(key, purposes.selection, (draws += 1));
}
