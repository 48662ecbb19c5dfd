/**
 * Chooses the probes of `recovers`: a call of each operation that the scenario uses, at each living node that it calls,
 * and for each key that a workload draws.
 *
 * A probe that fails goes to the end of the queue, because it may need another one first, as a withdrawal needs a
 * deposit.
 */
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/world-kinds.ts';
import type { Selection } from '../faults.ts';
import { isObserver } from '../selector-words.ts';
import type { CallWorld } from './call-world.ts';
import type { Clients } from './clients.ts';
import { withErrorAsDecline } from './expected-ends.ts';
import {
  expectsAnswer,
  operationOf,
  operationsOf,
  probeId,
  type CallEnd,
  type CallPlan,
  type NextCall,
} from './plan.ts';
import { readInput } from './written-values.ts';

/** A drawn input may be declined by chance, so a probe has many tries. Few of them may wait for a time-out. */
const triesMax = 20;
const timeoutsMax = 3;
/** The most keys of one operation that are probed. */
const keysMax = 32;

type Target = {
  readonly node: NodeId;
  readonly name: string;
  readonly timeoutUs: Micros;
  /** The index of the workload that draws a new input for each try; null if `input` is repeated. */
  readonly workload: number | null;
  readonly input: ValueMap;
};

type Probe = Target & { readonly keyIndex: number; readonly tries: number; readonly timeouts: number };

type ProbeResult = WorldData['world-probed'];

/** What a checkpoint keeps of `Probes`. */
export type SavedProbes = {
  readonly generated: readonly (readonly [string, ValueMap])[];
  readonly queue: readonly Probe[];
  readonly served: readonly string[];
  readonly made: number;
  readonly result: ProbeResult;
};

/** The queue of probes: each `next` is followed by one `noteEnd`. */
export class Probes {
  readonly #plan: CallPlan;
  readonly #world: CallWorld;
  readonly #clients: Clients;
  /** By `WORKLOAD OPERATION`, the last input that a generator made. */
  #generated = new Map<string, ValueMap>();
  /** The probes that have yet to succeed. The first is the current one. */
  #queue: Probe[] = [];
  /** What probes have shown to work: `NODE OPERATION`, and `NODE #KEY` for a key that was changed. */
  #served = new Set<string>();
  #made = 0;
  #result: ProbeResult = { answered: [] };

  constructor(plan: CallPlan, world: CallWorld, clients: Clients) {
    this.#plan = plan;
    this.#world = world;
    this.#clients = clients;
  }

  /** Keeps the input of a generator's call, for a probe to repeat. */
  noteCall({ id, name, input }: NextCall): void {
    const workload = this.#clients.workloadOf(id);
    if (workload === undefined || this.#plan.workloads[workload]!.generator === undefined) return;
    this.#generated.set(`${workload} ${name}`, input);
  }

  /** Queues one probe for each node and operation. A workload's input replaces that of a written call. */
  begin(living: readonly NodeId[]): void {
    const { ignore } = present(this.#plan.ending?.probes, 'the plan of the probes');
    const targets = [...this.#writtenTargets(living), ...this.#workloadTargets(living)];
    const lastOfEach = new Map(targets.map((target) => [`${target.node} ${target.name}`, target]));
    this.#queue = [...lastOfEach.values()]
      .filter(({ name }) => !ignore.includes(name))
      .flatMap((target) => {
        const { workload, node, name } = target;
        const length = workload === null ? 1 : Math.min(keysMax, this.#clients.countKeys(workload, node, name));
        return Array.from({ length }, (_, keyIndex) => ({ ...target, keyIndex, tries: 0, timeouts: 0 }));
      })
      .sort((a, b) => a.keyIndex - b.keyIndex);
  }

  *#writtenTargets(living: readonly NodeId[]): Generator<Target> {
    for (const { who, name, input, timeoutUs } of this.#plan.written.filter(expectsAnswer)) {
      for (const node of this.#select(who, living)) {
        const operation = operationOf(this.#world.roleOf(node), name);
        if (operation !== undefined) {
          yield { node, name, timeoutUs, workload: null, input: readInput(input, operation) };
        }
      }
    }
  }

  *#workloadTargets(living: readonly NodeId[]): Generator<Target> {
    for (const [workload, { who, mix, generator, timeoutUs }] of this.#plan.workloads.entries()) {
      for (const node of this.#select(who, living)) {
        for (const name of Object.keys(operationsOf(this.#world.roleOf(node)))) {
          const isDrawn = generator === undefined && (mix === undefined || (mix[name] ?? 0) > 0);
          const input = isDrawn ? {} : this.#generated.get(`${workload} ${name}`);
          if (input !== undefined) yield { node, name, timeoutUs, workload: isDrawn ? workload : null, input };
        }
      }
    }
  }

  /** If no node is in a selected state, such as `leader`, all nodes of the role are probed. */
  #select(who: Selection, living: readonly NodeId[]): NodeId[] {
    if (isObserver(who)) return [...living];
    const selected = new Set(who.kind === 'nodes' ? who.nodes : this.#world.nodesInState(who.role, who.state));
    if (who.kind === 'state' && selected.size === 0) return living.filter((id) => parseNodeId(id)?.role === who.role);
    return living.filter((node) => selected.has(node));
  }

  /** The next call; undefined once all probes have succeeded, or one has used up its tries. */
  next(): NextCall | undefined {
    const [probe] = this.#queue;
    if (probe === undefined) return undefined;

    const { node, name, timeoutUs, workload } = probe;
    const id = probeId(this.#made);
    this.#made += 1;
    const input =
      workload === null
        ? probe.input
        : this.#clients.drawProbe(workload, { id, node, name }, this.#made, probe.keyIndex);
    this.#queue[0] = { ...probe, input };
    return { id, node, name, input, timeoutUs };
  }

  noteEnd(end: CallEnd): void {
    const probe = present(this.#queue.shift(), 'the probe that has ended');
    const { node, name, workload, input } = probe;
    const { outcome, reason = '' } = withErrorAsDecline(end);
    const { answered } = this.#result;
    const changes = operationOf(this.#world.roleOf(node), name)?.changes === true;
    const proofs = [`${node} ${name}`, ...(changes ? [`${node} #${probe.keyIndex}`] : [])];
    if (outcome === 'answered') {
      for (const proof of proofs) this.#served.add(proof);
      if (workload !== null) this.#clients.noteProbe(workload, node, { ...end, input });
      if (!answered.includes(name)) this.#result = { answered: [...answered, name] };
      return;
    }

    // A key may rightly refuse one operation, as a free lock refuses its release, but not every change.
    if (outcome === 'declined' && proofs.every((proof) => this.#served.has(proof))) return;

    // A node may refer its clients elsewhere, but only if some node does answer.
    const { declines } = present(this.#plan.ending?.probes, 'the plan of the probes');
    if (outcome === 'declined' && declines.some((part) => reason.includes(part)) && answered.includes(name)) return;

    const tries = probe.tries + 1;
    const timeouts = probe.timeouts + (reason === 'timedOut' ? 1 : 0);
    if (tries < triesMax && timeouts < timeoutsMax) {
      // A time-out is tried again before the next key, so that a silent node does not cost one for every key.
      const place = reason === 'timedOut' ? this.#queue.findIndex(({ keyIndex }) => keyIndex !== probe.keyIndex) : -1;
      this.#queue.splice(place < 0 ? this.#queue.length : place, 0, { ...probe, tries, timeouts });
      return;
    }
    this.#result = { answered, failed: { call: end.call, tries } };
    this.#queue = [];
  }

  result(): ProbeResult {
    return this.#result;
  }

  save(): SavedProbes {
    return {
      generated: [...this.#generated],
      queue: [...this.#queue],
      served: [...this.#served],
      made: this.#made,
      result: this.#result,
    };
  }

  load({ generated, queue, served, made, result }: SavedProbes): void {
    this.#generated = new Map(generated);
    this.#queue = [...queue];
    this.#served = new Set(served);
    this.#made = made;
    this.#result = result;
  }
}
