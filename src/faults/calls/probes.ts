/**
 * Chooses the probes of `recovers`: a call of each operation that the scenario uses, at each living node that it calls,
 * and for each key that a workload draws. A final read that a node has declined, but answered earlier, is probed too.
 *
 * A probe that fails goes to the end of the queue, because it may need another one first, as a withdrawal needs a
 * deposit. A service is probed by each of its users, and by one who has yet to sign up.
 */
import { isClientError, isLoginFailure, readStatus } from '../../authoring/protocols/http-callers.ts';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { omitKeys } from '../../kernel/collections/maps.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import type { Selection } from '../faults.ts';
import { isObserver } from '../selector-words.ts';
import type { CallWorld } from './call-world.ts';
import type { Callers } from './callers.ts';
import type { Clients } from './clients.ts';
import { classifyDecline, isAsExpected, withErrorAsDecline } from './expected-ends.ts';
import { FreshInputs, isConflict, type SavedFreshInputs } from './fresh-inputs.ts';
import { IssuedValues, type SavedIssuedValues } from './issued-values.ts';
import {
  callerOf,
  clientsOf,
  expectsAnswer,
  idDepthMax,
  isFinalCall,
  limitedTriesMax,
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
/** A login draws nothing, and hashing its password is costly. */
const loginTriesMax = 5;
/** After this many tries, the other probes have had their chance to free a value that is taken. */
const unchangedTriesMax = 4;
/** The most keys of one operation that are probed. */
const keysMax = 32;
/** The most distinct reads whose answers are remembered. */
const answeredReadsMax = 10_000;
/** The `keyIndex` of a probe that repeats a declined final read. */
const repeatedRead = -1;

const usedUpPattern = /already|used|spent|redeemed|invalid|stale/iu;

type Target = {
  readonly node: NodeId;
  readonly name: string;
  readonly timeoutUs: Micros;
  /** The index of the workload that draws a new input for each try; null if `input` is repeated. */
  readonly workload: number | null;
  readonly input: ValueMap;
  readonly caller?: string;
};

type Probe = Target & {
  readonly keyIndex: number;
  readonly tries: number;
  readonly timeouts: number;
  /** Why its last try has failed. */
  readonly reason?: string;
  /** How many of its tries have met a rate limit, which do not count as `tries`. */
  readonly limited?: number;
  /** A `preparation` is made once, for the sake of the next probe. Of a `newcomer`, only the login must succeed. */
  readonly purpose?: 'preparation' | 'newcomer';
  /** The values that its last try had in place of those of `input`. */
  readonly renewed?: ValueMap;
  /**
   * A probe is `repeating` while it sends accepted new values again. If they are accepted again, it is `insisting` on
   * the old ones.
   */
  readonly stage?: 'repeating' | 'insisting';
};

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
  readonly generatedBy?: readonly (readonly [string, string])[];
  readonly fresh?: SavedFreshInputs;
  readonly issued?: SavedIssuedValues;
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
  readonly #callers: Callers;
  readonly #fresh = new FreshInputs();
  /**
   * These values are collected only if a workload has a generator, since nothing else takes its inputs from answers.
   */
  readonly #issued = new IssuedValues();
  /** By `WORKLOAD OPERATION`, the last input that a generator made. */
  #generated = new Map<string, ValueMap>();
  /** By the same key, the caller of that input. */
  #generatedBy = new Map<string, string>();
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

  constructor(plan: CallPlan, world: CallWorld, clients: Clients, callers: Callers) {
    this.#callers = callers;
    this.#plan = plan;
    this.#world = world;
    this.#clients = clients;
  }

  get #hasGenerator(): boolean {
    return this.#plan.workloads.some(({ generator }) => generator !== undefined);
  }

  /** Keeps the input of a read or of a generator's call, for a probe to repeat. */
  noteCall(call: NextCall): void {
    if (this.#plan.ending?.probes === undefined) return;
    const { id, node, name, input } = call;
    if (operationOf(this.#world.roleOf(node), name)?.changes === false) this.#openReads.set(id, call);
    else this.#fresh.noteChange(call);
    if (this.#hasGenerator) this.#issued.noteInput(input);

    const workload = this.#clients.workloadOf(id);
    if (workload === undefined || this.#plan.workloads[workload]!.generator === undefined) return;
    this.#generated.set(`${workload} ${name}`, input);
    this.#generatedBy.set(`${workload} ${name}`, callerOf(call));
  }

  /** Takes the end of a call that is no probe. */
  noteOtherEnd(end: CallEnd): void {
    this.#fresh.noteEnd(withErrorAsDecline(end));
    if (this.#hasGenerator) this.#issued.noteResult(end.result);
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
    if (!isFinalCall(id) || outcome !== 'declined' || !this.#isFailure(name, reason)) return;
    // What an id names may have been deleted, or belong to another user by now.
    if (this.#callers.traitsOf(read)?.needs.length && isClientError(reason)) return;
    const isKnownToWork =
      Object.keys(input).length === 0 && this.#plan.ending?.baseline?.works?.includes(name) === true;
    if (!nodes.includes(node) && !isKnownToWork) return;

    this.#answeredReads.set(identity, nodes);
    const target = { node, name, input, timeoutUs, workload: null, caller: callerOf(read) };
    this.#queue.push({ ...target, keyIndex: repeatedRead, tries: 0, timeouts: 0 });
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
    const targets = this.#listTargets(living);
    const signingUp = new Map(
      targets.filter((one) => this.#callers.traitsOf(one)?.hasSignUp).map((one) => [one.node, one]),
    );
    const newcomers = [...signingUp.values()].map((target, index): Probe => ({
      ...target,
      purpose: 'newcomer',
      caller: `new${index + 1}`,
      keyIndex: keysMax,
      tries: 0,
      timeouts: 0,
    }));
    const repeated = this.#queue.slice(0, keysMax).filter(({ name }) => !this.#isIgnored(name));
    const probes = targets.flatMap((target) => this.#listProbes(target));
    this.#queue = [...probes, ...repeated, ...newcomers].sort((a, b) => a.keyIndex - b.keyIndex);
  }

  #isIgnored(name: string): boolean {
    const { probes, baseline } = present(this.#plan.ending, 'the plan of the probes');
    return probes?.ignore.includes(name) === true || baseline?.fails?.includes(name) === true;
  }

  #listTargets(nodes: readonly NodeId[]): Target[] {
    const targets = [...this.#writtenTargets(nodes), ...this.#workloadTargets(nodes)];
    const lastOfEach = new Map(targets.map((target) => [`${target.node} ${target.name}`, target]));
    return [...lastOfEach.values()].filter(({ name }) => !this.#isIgnored(name));
  }

  /** As many probes as cover each key and each user of a workload. */
  #listProbes(target: Target): Probe[] {
    const { workload, node, name } = target;
    const first = { ...target, keyIndex: 0, tries: 0, timeouts: 0 };
    if (workload === null) return [first];

    const clients = clientsOf(this.#plan.workloads)
      .filter((one) => one.workload === workload)
      .map((one) => one.name);
    const hasUsers =
      this.#callers.traitsOf(target)?.hasSignUp || clients.some((one) => this.#callers.isKnownAt(node, one));
    const wanted = Math.max(hasUsers ? clients.length : 1, this.#clients.countKeys(workload, node, name));
    const length = Math.min(keysMax, wanted);
    return Array.from({ length }, (_, keyIndex) => ({
      ...first,
      keyIndex,
      caller: clients[keyIndex % clients.length]!,
    }));
  }

  *#writtenTargets(living: readonly NodeId[]): Generator<Target> {
    for (const { id, who, name, input, timeoutUs } of this.#plan.written.filter(expectsAnswer)) {
      if (this.#clients.workloadOf(id) !== undefined) continue;
      for (const node of this.#select(who, living)) {
        const operation = operationOf(this.#world.roleOf(node), name);
        if (operation !== undefined) {
          yield { node, name, timeoutUs, workload: null, input: readInput(input, operation), caller: callerOf({ id }) };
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
          if (input === undefined) continue;
          const caller = this.#generatedBy.get(`${workload} ${name}`);
          yield { node, name, timeoutUs, workload: isDrawn ? workload : null, input, ...(caller && { caller }) };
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

    const { node, name, timeoutUs, workload, caller } = probe;
    const id = probeId(this.#made);
    this.#made += 1;
    const input =
      workload === null
        ? probe.input
        : this.#clients.drawProbe(workload, { id, node, name }, this.#made, probe.keyIndex);
    const renewed = this.#renew(probe, input);
    this.#queue[0] = { ...probe, input, renewed };
    const sent = this.#withNewestIds(probe, { ...input, ...renewed });
    const call = { id, node, name, input: sent, timeoutUs, ...(caller && { caller }) };
    this.#fresh.noteChange(call);
    return call;
  }

  #withoutIds(probe: Probe, input: ValueMap): ValueMap {
    const { needs = [] } = this.#callers.traitsOf(probe) ?? {};
    return omitKeys(input, needs);
  }

  #withNewestIds(probe: Probe, input: ValueMap): ValueMap {
    const { node, name, caller = '', tries, keyIndex } = probe;
    if (tries === 0 || keyIndex === repeatedRead) return input;
    return { ...input, ...this.#callers.fillIds({ node, name, caller }, this.#withoutIds(probe, input)) };
  }

  /** New values for the fields of `given` that may be taken. */
  #renew(probe: Probe, given: ValueMap): ValueMap {
    const { node, name, tries, reason = '', purpose, stage, renewed = {} } = probe;
    if (stage === 'repeating') {
      // What a workload draws again must differ here too: a key may rightly take only one value.
      return Object.fromEntries(Object.entries(renewed).filter(([field]) => given[field] === probe.input[field]));
    }
    if (tries < unchangedTriesMax || !this.#changes(node, name)) return {};
    if (stage === 'insisting' && purpose !== 'preparation') return {};
    const { method } = this.#callers.traitsOf(probe) ?? {};
    // A workload draws new values for all but its keys, and a key that is stuck must stay a find.
    if (method === undefined && probe.workload !== null && this.#fresh.hasReusableField(name, given)) return {};

    // Many services answer 500 when a unique index refuses a row.
    const mayBeTaken =
      isConflict(reason) || (method === 'POST' && (readStatus(reason) === 500 || purpose === 'preparation'));
    if (!mayBeTaken) return {};
    return this.#fresh.renew(name, this.#withoutIds(probe, given), tries - unchangedTriesMax, this.#made);
  }

  #changes(node: NodeId, name: string): boolean {
    return operationOf(this.#world.roleOf(node), name)?.changes === true;
  }

  /**
   * The calls that may let a service's probe succeed: those that give it new ids, and then, on every other try, another
   * change, as an order is paid before it is shipped.
   */
  #listPreparations(probe: Probe, reason: string): Probe[] {
    const { node, name, tries, workload } = probe;
    if (this.#callers.traitsOf(probe) === undefined || isLoginFailure(reason)) return [];
    const needsOf = (other: string): readonly string[] => this.#callers.traitsOf({ node, name: other })?.needs ?? [];
    const listSources = (needing: string, depth: number): string[] =>
      (depth === idDepthMax ? [] : needsOf(needing)).flatMap((field) => {
        const sources = this.#callers.listSources(node, field);
        const source = sources.find((one) => this.#changes(node, one) && !this.#isIgnored(one)) ?? sources[0];
        return source === undefined ? [] : [...listSources(source, depth + 1), source];
      });

    const targets = this.#listTargets([node]);
    const others = targets
      .filter(
        (other) => other.name !== name && this.#changes(node, other.name) && !this.#callers.traitsOf(other)?.deletes,
      )
      .map((other) => other.name)
      .filter((other) => needsOf(name).length === 0 || needsOf(other).some((field) => needsOf(name).includes(field)));
    const change = isClientError(reason) && tries % 2 === 0 ? others[(tries / 2 - 1) % others.length] : undefined;
    return [...new Set(listSources(name, 0)), ...(change === undefined ? [] : [change])].flatMap((other): Probe[] => {
      const target = workload === null ? targets.find((one) => one.name === other) : probe;
      if (target === undefined) return [];
      const keyIndex = Math.max(0, probe.keyIndex);
      return [
        { ...probe, name: other, input: target.input, workload: target.workload, keyIndex, purpose: 'preparation' },
      ];
    });
  }

  /** `isLimited` says that a rate limit has refused the probe. It is then repeated at once, and at last left out. */
  noteEnd(end: CallEnd, isLimited = false): void {
    const probe = present(this.#queue.shift(), 'the probe that has ended');
    this.#fresh.noteEnd(withErrorAsDecline(end));
    const limited = (probe.limited ?? 0) + 1;
    if (isLimited && limited < limitedTriesMax) this.#queue.unshift({ ...probe, limited });
    if (isLimited || probe.purpose === 'preparation') return;
    if (probe.purpose === 'newcomer' && !isLoginFailure(end.reason) && end.reason !== 'timedOut') return;
    this.#judge(probe, end);
  }

  #judge(probe: Probe, end: CallEnd): void {
    const { node, name, workload, input } = probe;
    const { outcome, reason = '' } = withErrorAsDecline(end);
    const { answered } = this.#result;
    if (outcome === 'answered') {
      if (workload !== null) this.#clients.noteProbe(workload, node, { ...end, input });
      if (!answered.includes(name)) this.#result = { answered: [...answered, name] };
    }
    if (outcome === 'answered' && !end.isAbsent && Object.keys(probe.renewed ?? {}).length > 0) {
      const stage = probe.stage === undefined ? 'repeating' : 'insisting';
      this.#queue.unshift({ ...probe, stage });
      return;
    }

    // An operation that refuses a repeat was right to refuse the old values.
    const isServed = outcome === 'answered' || probe.stage === 'repeating';
    if (isServed) for (const proof of this.#listProofs(probe)) this.#served.add(proof);
    if (isServed || (outcome === 'declined' && this.#isExcused(probe, reason))) {
      this.#served.add(`${name} @${probe.keyIndex}`);
      return;
    }

    const tries = probe.tries + 1;
    const timeouts = probe.timeouts + (reason === 'timedOut' ? 1 : 0);
    if (tries < (isLoginFailure(reason) ? loginTriesMax : triesMax) && timeouts < timeoutsMax) {
      // A time-out is tried again before the next key, so that a silent node does not cost one for every key.
      const place = reason === 'timedOut' ? this.#queue.findIndex(({ keyIndex }) => keyIndex !== probe.keyIndex) : -1;
      const again = { ...probe, tries, timeouts, reason };
      this.#queue.splice(place < 0 ? this.#queue.length : place, 0, ...this.#listPreparations(again, reason), again);
      return;
    }
    if (outcome === 'declined' && this.#isUsedUp(probe, reason)) return;

    // The remaining probes are dropped, so those that have used half of their tries are named too.
    const failing = [
      probe,
      ...this.#queue.filter((other) => other.tries >= triesMax / 2 && other.purpose === undefined),
    ];
    const unserved = [...new Set(failing.filter((one) => this.#callers.traitsOf(one)).map((one) => one.name))];
    this.#result = { answered, failed: { call: end.call, tries }, ...(unserved.length > 0 && { unserved }) };
    this.#queue = [];
  }

  /**
   * Whether a probe repeats a change whose input came from an answer and works only once, as a ticket does. No probe
   * can make up another such input, so its refusal is no failure.
   */
  #isUsedUp({ node, name, input, workload }: Probe, reason: string): boolean {
    const isRefusal = isClientError(reason) || classifyDecline(reason) === 'absence' || usedUpPattern.test(reason);
    if (workload !== null || !this.#changes(node, name) || !isRefusal) return false;
    return this.#issued.listIssuedFields(input).some((field) => !this.#fresh.hasReusableField(name, { [field]: null }));
  }

  /** The entries of `#served` which show that a probe's node works. */
  #listProofs({ node, name, keyIndex }: Probe): string[] {
    return [`${node} ${name}`, ...(this.#changes(node, name) ? [`${node} #${keyIndex}`] : [])];
  }

  /** Whether a sound node may decline a probe for this reason. */
  #isExcused(probe: Probe, reason: string): boolean {
    const { node, name, keyIndex } = probe;
    if (isLoginFailure(reason)) return false;
    const isUsual = isClientError(reason) && this.#plan.ending?.baseline?.declines?.includes(name) === true;
    if (isUsual && probe.tries >= unchangedTriesMax) return true;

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
      generatedBy: [...this.#generatedBy],
      fresh: this.#fresh.save(),
      ...(this.#hasGenerator && { issued: this.#issued.save() }),
      openReads: [...this.#openReads.values()],
      answeredReads: [...this.#answeredReads],
      queue: [...this.#queue],
      served: [...this.#served],
      made: this.#made,
      result: this.#result,
    };
  }

  load(saved: SavedProbes): void {
    const { generated, generatedBy, fresh, issued, openReads, answeredReads, queue, served, made, result } = saved;
    this.#issued.load(issued);
    this.#generated = new Map(generated);
    this.#generatedBy = new Map(generatedBy);
    this.#fresh.load(fresh);
    this.#openReads = new Map(openReads.map((read) => [read.id, read]));
    this.#answeredReads = new Map(answeredReads);
    this.#queue = [...queue];
    this.#served = new Set(served);
    this.#made = made;
    this.#result = result;
  }
}
