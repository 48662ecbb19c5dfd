/** The clients of workloads. Each pauses, makes one call and waits for its end. A call's draws are keyed by its id. */
import { assert } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { childKey, drawUniform, purposes } from '../../kernel/draws.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { CallOptions, CallWorld } from './call-world.ts';
import type { Callers } from './callers.ts';
import { DrawnCalls } from './drawn-calls.ts';
import { pickOf } from './drawn-values.ts';
import { Generator, type PlainCall } from './generator.ts';
import { clientOf, clientsOf, idDepthMax, type CallEnd, type NextCall, type Workload } from './plan.ts';

type ClientState = {
  /** The number of its call that is open or scheduled, from 1. */
  readonly number: number;
  readonly last: (PlainCall & Partial<CallEnd>) | null;
  readonly memory: Value;
  readonly isDone?: true;
};

interface Source {
  readonly workload: Workload;
  /** The nodes that the workload may call at some time. */
  readonly nodes: readonly NodeId[];
  readonly maker: DrawnCalls | Generator;
}

interface Client extends Source {
  readonly name: string;
  readonly index: number;
  readonly workloadIndex: number;
  readonly callsMax: number;
  state: ClientState;
}

export type SavedClients = {
  readonly states: readonly ClientState[];
  readonly latest: readonly (readonly [string, Value])[];
};

export class Clients {
  readonly #world: CallWorld;
  readonly #callers: Callers;
  readonly #schedule: (at: Micros, call: string) => void;
  readonly #sources: readonly Source[];
  readonly #clients = new Map<string, Client>();
  /** By key, the value that was written last, which a drawn compare-and-set mostly expects. */
  readonly #latest = new Map<string, Value>();
  /** The highest number among the calls of clients that are written out, as in a re-created run. */
  readonly #lastWrittenNumber: number;

  constructor(world: CallWorld, options: CallOptions, callers: Callers, schedule: (at: Micros, call: string) => void) {
    this.#world = world;
    this.#callers = callers;
    this.#schedule = schedule;
    const { workloads, written } = options.plan;
    this.#lastWrittenNumber = written.reduce(
      (last, { id }) => Math.max(last, Number(id.slice(clientOf(id).length + 1))),
      0,
    );
    this.#sources = workloads.map((workload, index) =>
      this.#sourceOf(workload, workloads.length > 1 ? ['workload', String(index)] : ['workload'], options),
    );
    for (const [index, { name, workload, place }] of clientsOf(workloads).entries()) {
      const { calls = Infinity, clients } = workloads[workload]!;
      const callsMax = Math.ceil((calls - place) / clients);
      this.#clients.set(name, {
        ...this.#sources[workload]!,
        name,
        index,
        workloadIndex: workload,
        callsMax,
        state: { number: 0, last: null, memory: {} },
      });
    }
  }

  #sourceOf(workload: Workload, path: readonly string[], options: CallOptions): Source {
    const { who, generator } = workload;
    const nodes = who.kind === 'nodes' ? who.nodes : options.nodes.filter((id) => parseNodeId(id)?.role === who.role);
    if (generator !== undefined) return { workload, nodes, maker: new Generator(generator, path, options) };
    const roles = new Set(nodes.map((node) => this.#world.roleOf(node)));
    return { workload, nodes, maker: new DrawnCalls(workload, { path, roles, nodes, latest: this.#latest }) };
  }

  begin(): void {
    for (const client of this.#clients.values()) this.#pause(client, client.workload.fromUs);
  }

  #pause(client: Client, fromUs: Micros): void {
    const { everyUs, untilUs = Infinity } = client.workload;
    const number = client.state.number + 1;
    const id = `${client.name}-${number}`;
    const at = fromUs + 1 + Math.floor(2 * everyUs * this.#randomOf(`pause ${id}`)());
    client.state = { ...client.state, number };
    if (number <= client.callsMax && at <= untilUs) this.#schedule(at, id);
  }

  #randomOf(name: string): () => number {
    const key = childKey(this.#world.root, `workload ${name}`);
    let draws = 0;
    return () => drawUniform(key, purposes.selection, (draws += 1));
  }

  /** The call of this id; undefined if its client has no more, or no node runs a version that takes it. */
  next(id: string): NextCall | undefined {
    const client = this.#clients.get(clientOf(id))!;
    if (client.state.isDone) return undefined;
    const { who, timeoutUs, retry } = client.workload;
    const inState = who.kind === 'state' ? this.#world.nodesInState(who.role, who.state) : [];
    // While no node is in the state, such as during an election, a client tries any node of the role.
    const wanted = inState.length > 0 ? inState : client.nodes;
    const members = wanted.filter((node) => this.#world.isAbsent?.(node) !== true);
    const nodes = this.#callable(client, members.length > 0 ? members : wanted);
    if (nodes.length === 0) return void this.#pause(client, this.#world.now);
    const { call, memory } = this.#make(client, nodes, id);
    client.state = { ...client.state, last: call, memory };
    return call === null ? undefined : { id, timeoutUs, ...call, ...(retry && { retry }) };
  }

  #callable({ maker }: Client, nodes: readonly NodeId[]): readonly NodeId[] {
    if (maker instanceof Generator) return nodes;
    return nodes.filter((node) => maker.canCall(this.#world.roleOf(node)));
  }

  #make(
    { maker, state, name, index }: Client,
    nodes: readonly NodeId[],
    id: string,
  ): { call: PlainCall | null; memory: Value } {
    const world = this.#world;
    if (maker instanceof Generator) {
      return maker.next({ ...state, client: name, call: id, now: world.now, nodes }, () => this.#randomOf(id), world);
    }
    const random = this.#randomOf(id);
    const node = pickOf(nodes, random);
    const serial = (state.number - 1) * this.#clients.size + index + 1;
    const role = world.roleOf(node);
    let drawn = maker.next(role, serial, random);
    // A caller that lacks an id first calls an operation that gives one.
    for (let depth = 0; ; depth += 1) {
      const use = { node, name: drawn.name, caller: name };
      const input = this.#callers.fillIds(use, drawn.input, random);
      const lacking = this.#callers.traitsOf(use)?.needs.find((field) => !(field in input));
      const sources = lacking === undefined ? [] : this.#callers.listSources(node, lacking);
      if (sources.length === 0 || depth === idDepthMax) {
        return { call: { node, ...drawn, input }, memory: state.memory };
      }

      const source = pickOf(sources, random);
      drawn = { name: source, input: maker.drawInput(role, source, serial, random) };
    }
  }

  ended(end: CallEnd): void {
    const client = this.#clients.get(clientOf(end.call))!;
    // Fields that are added behind a spread give each object a shape of its own.
    const last = Object.assign({}, client.state.last!, end);
    client.state = { ...client.state, last };
    if (client.maker instanceof DrawnCalls) client.maker.ended(this.#world.roleOf(last.node), last);
    this.#pause(client, this.#world.now);
  }

  nodeStopped(node: NodeId): void {
    for (const client of this.#clients.values()) {
      const isDone = client.workload.untilStop === true && client.state.last !== null && client.nodes.includes(node);
      if (isDone) client.state = { ...client.state, isDone };
    }
  }

  /** The index of the workload that made a call; undefined for any other call. */
  workloadOf(call: string): number | undefined {
    return clientOf(call) === call ? undefined : this.#clients.get(clientOf(call))?.workloadIndex;
  }

  /** Draws the input of a probe, with values that no client has used. `number` counts the probes from 1. */
  drawProbe(
    workload: number,
    { id, node, name }: Pick<NextCall, 'id' | 'node' | 'name'>,
    number: number,
    keyIndex: number,
  ): ValueMap {
    const callsPerClient = Math.max(
      this.#lastWrittenNumber + 1,
      ...[...this.#clients.values()].map(({ state }) => state.number),
    );
    const serial = callsPerClient * this.#clients.size + number;
    return this.#drawnCallsOf(workload).drawInput(this.#world.roleOf(node), name, serial, this.#randomOf(id), keyIndex);
  }

  /** How many keys a workload draws for an operation. */
  countKeys(workload: number, node: NodeId, name: string): number {
    return this.#drawnCallsOf(workload).countKeys(this.#world.roleOf(node), name);
  }

  /** Notes what a probe has written, which a later compare-and-set must expect. */
  noteProbe(workload: number, node: NodeId, end: CallEnd & { readonly input: ValueMap }): void {
    this.#drawnCallsOf(workload).ended(this.#world.roleOf(node), end);
  }

  #drawnCallsOf(workload: number): DrawnCalls {
    const maker = this.#sources[workload]?.maker;
    assert(maker instanceof DrawnCalls, 'the calls of a generator are repeated, not drawn');
    return maker;
  }

  save(): SavedClients {
    return { states: [...this.#clients.values()].map(({ state }) => state), latest: [...this.#latest] };
  }

  load({ states, latest }: SavedClients): void {
    for (const client of this.#clients.values()) client.state = states[client.index]!;
    this.#latest.clear();
    for (const [key, value] of latest) this.#latest.set(key, value);
  }
}
