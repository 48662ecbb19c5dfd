/**
 * Chooses the probes of `recovers`: a call of each operation that the scenario uses, at each living node that it calls,
 * and for each key that a workload draws. A final read that a node has declined, but answered earlier, is probed too.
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
import { classifyDecline, isAsExpected, withErrorAsDecline } from './expected-ends.ts';
import {
  expectsAnswer,
  isFinalCall,
  operationOf,
  operationsOf,
  probeId,
  type CallEnd,
  type CallPlan,
  type FinalCall,
  type NextCall,
} from './plan.ts';
import { readInput } from './written-values.ts';

/** A drawn input may be declined by chance, so a probe has many tries. Few of them may wait for a time-out. */
const triesMax = 20;
const timeoutsMax = 3;
/** The most keys of one operation that are probed. */
const keysMax = 32;
/** The most distinct reads whose answers are remembered. */
const answeredReadsMax = 10_000;
/** The `keyIndex` of a probe that repeats a declined final read. */
const repeatedRead = -1;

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

const identityOf = ({ name, input }: Pick<NextCall, 'name' | 'input'>): string =>
  JSON.stringify([
    name,
    ...Object.keys(input)
      .sort()
      .map((field) => [field, input[field]]),
  ]);

/** What a checkpoint keeps of `Probes`. */
export type SavedProbes = {
  readonly generated: readonly (readonly [string, ValueMap])[];
  readonly openReads: readonly NextCall[];
  readonly answeredReads: readonly (readonly [string, readonly NodeId[]])[];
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
  /** By id, the ordinary and final reads that have not ended. */
  #openReads = new Map<string, NextCall>();
  /** By the identity of a read, the nodes that have answered it. */
  #answeredReads = new Map<string, readonly NodeId[]>();
  /** The probes that have yet to succeed. The first is the current one. */
  #queue: Probe[] = [];
  /**
   * What probes have shown to work: `NODE OPERATION`, `NODE #KEY` for a key that was changed, and
   * `OPERATION @KEY` once a node has dealt with it and not redirected it. Final reads add `NODE final OPERATION`.
   */
  #served = new Set<string>();
  #made = 0;
  #result: ProbeResult = { answered: [] };

  constructor(plan: CallPlan, world: CallWorld, clients: Clients) {
    this.#plan = plan;
    this.#world = world;
    this.#clients = clients;
  }

  /** Keeps the input of a read or of a generator's call, for a probe to repeat. */
  noteCall(call: NextCall): void {
    if (this.#plan.ending?.probes === undefined) return;
    const { id, node, name, input } = call;
    if (operationOf(this.#world.roleOf(node), name)?.changes === false) this.#openReads.set(id, call);

    const workload = this.#clients.workloadOf(id);
    if (workload === undefined || this.#plan.workloads[workload]!.generator === undefined) return;
    this.#generated.set(`${workload} ${name}`, input);
  }

  /** Takes the end of a call that is no probe. */
  noteOtherEnd(end: CallEnd): void {
    const read = this.#openReads.get(end.call);
    if (read === undefined) return;
    this.#openReads.delete(end.call);

    const { id, node, name, input, timeoutUs } = read;
    const { outcome, reason = '' } = withErrorAsDecline(end);
    const identity = identityOf(read);
    const nodes = this.#answeredReads.get(identity) ?? [];
    if (outcome === 'answered' && !nodes.includes(node) && this.#answeredReads.size < answeredReadsMax) {
      this.#answeredReads.set(identity, [...nodes, node]);
    }

    if (isFinalCall(id) && outcome === 'answered') this.#served.add(`${node} final ${name}`);
    if (isFinalCall(id) && outcome === 'declined' && nodes.includes(node) && this.#isFailure(name, reason)) {
      this.#queue.push({ node, name, input, timeoutUs, workload: null, keyIndex: repeatedRead, tries: 0, timeouts: 0 });
    }
  }

  /** Whether neither the reason of a decline nor the scenario explains it. */
  #isFailure(name: string, reason: string): boolean {
    if (classifyDecline(reason) !== 'failure' || this.#isAllowed(reason)) return false;
    const lines: readonly FinalCall[] = [...this.#plan.written, ...(this.#plan.ending?.verify ?? [])];
    const end: CallEnd = { call: '', name, outcome: 'declined', reason };
    return !lines.some(
      ({ name: called, until = 'answered', expect = until }) => called === name && isAsExpected(end, expect, undefined),
    );
  }

  #isAllowed(reason: string): boolean {
    const { declines } = present(this.#plan.ending?.probes, 'the plan of the probes');
    return declines.some((part) => reason.includes(part));
  }

  /** Queues one probe for each node and operation. A workload's input replaces that of a written call. */
  begin(living: readonly NodeId[]): void {
    const { ignore } = present(this.#plan.ending?.probes, 'the plan of the probes');
    const targets = [...this.#writtenTargets(living), ...this.#workloadTargets(living)];
    const lastOfEach = new Map(targets.map((target) => [`${target.node} ${target.name}`, target]));
    this.#queue = [...lastOfEach.values()]
      .flatMap((target): Probe[] => {
        const { workload, node, name } = target;
        const length = workload === null ? 1 : Math.min(keysMax, this.#clients.countKeys(workload, node, name));
        return Array.from({ length }, (_, keyIndex) => ({ ...target, keyIndex, tries: 0, timeouts: 0 }));
      })
      .concat(this.#queue.slice(0, keysMax))
      .filter(({ name }) => !ignore.includes(name))
      .sort((a, b) => a.keyIndex - b.keyIndex);
  }

  *#writtenTargets(living: readonly NodeId[]): Generator<Target> {
    for (const { id, who, name, input, timeoutUs } of this.#plan.written.filter(expectsAnswer)) {
      if (this.#clients.workloadOf(id) !== undefined) continue;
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
    if (outcome === 'answered') {
      for (const proof of this.#listProofs(probe)) this.#served.add(proof);
      if (workload !== null) this.#clients.noteProbe(workload, node, { ...end, input });
      if (!answered.includes(name)) this.#result = { answered: [...answered, name] };
    }
    if (outcome === 'answered' || (outcome === 'declined' && this.#isExcused(probe, reason))) {
      this.#served.add(`${name} @${probe.keyIndex}`);
      return;
    }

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

  /** The entries of `#served` which show that a probe's node works. */
  #listProofs({ node, name, keyIndex }: Probe): string[] {
    const changes = operationOf(this.#world.roleOf(node), name)?.changes === true;
    return [`${node} ${name}`, ...(changes ? [`${node} #${keyIndex}`] : [])];
  }

  /** Whether a sound node may decline a probe for this reason. */
  #isExcused(probe: Probe, reason: string): boolean {
    const { node, name, keyIndex } = probe;
    const meaning = classifyDecline(reason);
    const wasAnswered = this.#answeredReads.has(identityOf(probe));
    if (wasAnswered && this.#isFailure(name, reason)) return false;
    if (keyIndex === repeatedRead) return true;
    if (meaning === 'absence' && this.#served.has(`${node} final ${name}`)) return true;

    // A node may refer its clients elsewhere, but only if some node deals with that key.
    if (meaning === 'redirect' && !this.#served.has(`${name} @${keyIndex}`)) return false;
    if (this.#isAllowed(reason) && this.#result.answered.includes(name)) return true;

    // A key may rightly refuse one operation, as a free lock refuses its release, but not every change.
    return this.#listProofs(probe).every((proof) => this.#served.has(proof));
  }

  result(): ProbeResult {
    return this.#result;
  }

  save(): SavedProbes {
    return {
      generated: [...this.#generated],
      openReads: [...this.#openReads.values()],
      answeredReads: [...this.#answeredReads],
      queue: [...this.#queue],
      served: [...this.#served],
      made: this.#made,
      result: this.#result,
    };
  }

  load({ generated, openReads, answeredReads, queue, served, made, result }: SavedProbes): void {
    this.#generated = new Map(generated);
    this.#openReads = new Map(openReads.map((read) => [read.id, read]));
    this.#answeredReads = new Map(answeredReads);
    this.#queue = [...queue];
    this.#served = new Set(served);
    this.#made = made;
    this.#result = result;
  }
}
