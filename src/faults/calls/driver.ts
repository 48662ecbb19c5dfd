/**
 * Makes the calls of a scenario, in any world: waits for their moments, hands them to nodes, and observes their ends.
 *
 * A call of a workload and the same call written out are scheduled under the same names, so they give the same run.
 */
import type { HostedOperation } from '../../authoring/actors/role-definition.ts';
import type { CallerReport } from '../../authoring/protocols/http-callers.ts';
import { shownInput, type OperationOutcome } from '../../host/operations.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';
import { isObserver } from '../selector-words.ts';
import { TriggerMatches, type MatchCounts } from '../trigger-matches.ts';
import type { CallOptions, CallWorld } from './call-world.ts';
import { Callers, type SavedCallers } from './callers.ts';
import { Clients, type SavedClients } from './clients.ts';
import { Ending, endingMoment, type SavedEnding } from './ending.ts';
import { isAsExpected } from './expected-ends.ts';
import {
  attemptId,
  calledKind,
  callerOf,
  callOfAttempt,
  clientOf,
  endedKind,
  isFinalCall,
  lineOf,
  operationOf,
  retriedKind,
  type NextCall,
  type WrittenCall,
} from './plan.ts';
import { Retries, type AttemptEnd, type RetriedCall } from './retries.ts';
import { admitted, readInput } from './written-values.ts';

export type { CallOptions, CallWorld };

type OpenCall = { readonly node: NodeId; readonly name: string };

export type SavedCalls = {
  readonly open: readonly (readonly [string, OpenCall])[];
  readonly waiting: readonly string[];
  readonly seeking?: readonly (readonly [string, Micros])[];
  readonly observers?: readonly (readonly [string, NodeId])[];
  readonly retried?: readonly RetriedCall[];
  readonly matches: MatchCounts;
  readonly scheduled: number;
  readonly lastEndAt: Micros;
  readonly clients: SavedClients;
  readonly callers?: SavedCallers;
  readonly ending?: SavedEnding;
};

const beginPrefix = 'call ';
const timeoutPrefix = 'timeout ';

/** How often a written call looks for a node with its label or state. */
const seekEveryUs = 10_000;

/** Each line of a long script waits for the call before it, so triggers are found by that call too. */
const awaitedName = (kind: string, call: Value | undefined): string =>
  typeof call === 'string' ? `${kind} ${call}` : kind;

export class CallDriver {
  /** The kinds of observations that `recorded` needs. */
  readonly awaitedKinds: readonly string[];
  readonly #world: CallWorld;
  readonly #written: ReadonlyMap<string, WrittenCall>;
  readonly #awaited: ReadonlyMap<string, readonly WrittenCall[]>;
  readonly #callers: Callers;
  readonly #clients: Clients;
  readonly #ending: Ending | undefined;
  readonly #retries: Retries;
  /** By the id of the attempt. */
  readonly #open = new Map<string, OpenCall>();
  readonly #openCounts = new Map<NodeId, number>();
  /** Written calls whose observation has yet to come. */
  #waiting: Set<string>;
  /** Written calls whose selector has matched no node yet, with the time at which each gives up. */
  #seeking = new Map<string, Micros>();
  /** For each triggered call of the `observer`, the node that made the observation. */
  #observers = new Map<string, NodeId>();
  #matches = new TriggerMatches();
  #scheduled = 0;
  #lastEndAt: Micros = 0;

  /** Throws `SectionRefused` for a workload that cannot make calls. */
  constructor(world: CallWorld, options: CallOptions) {
    const { written, ending } = options.plan;
    this.#world = world;
    this.#written = new Map([...written, ...(ending?.verify ?? [])].map((call) => [call.id, call]));
    this.#awaited = Map.groupBy(written, ({ trigger }) =>
      trigger.kind === 'record' ? awaitedName(trigger.record, trigger.where['call']) : '',
    );
    this.#waiting = new Set(written.filter(({ trigger }) => trigger.kind === 'record').map(({ id }) => id));
    this.awaitedKinds = [
      ...new Set(written.flatMap(({ trigger }) => (trigger.kind === 'record' ? trigger.record : []))),
    ];
    this.#callers = new Callers(world);
    this.#clients = new Clients(world, options, this.#callers, (at, call) => this.#schedule(at, call));
    this.#retries = new Retries(options.nodes);
    this.#ending =
      ending &&
      new Ending(ending, world, options, {
        clients: this.#clients,
        callers: this.#callers,
        idleSince: () => (this.#hasPendingCalls ? undefined : this.#lastEndAt),
        call: (call) => this.#call(call),
      });
  }

  /** Whether a call is open or has a time, or the phases of `finally` are not over. */
  get isBusy(): boolean {
    return this.#hasPendingCalls || this.#ending?.isOver === false;
  }

  get #hasPendingCalls(): boolean {
    return this.#scheduled > 0 || this.#open.size > 0;
  }

  /** Whether a written call waits for an observation. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  get lastEndAt(): Micros {
    return this.#lastEndAt;
  }

  begin(): void {
    for (const { id, trigger } of this.#written.values()) {
      // A call at 0 s comes after the nodes that start then.
      if (trigger.kind === 'time') this.#schedule(Math.max(1, trigger.atUs), id);
    }
    this.#clients.begin();
    this.#ending?.begin();
  }

  #schedule(at: Micros, call: string): void {
    this.#scheduled += 1;
    this.#world.schedule(at, beginPrefix + call);
  }

  /** Matches an honest node's observation against the triggers. The call comes after the step that observed. */
  recorded(kind: string, data: ValueMap, observer: NodeId): void {
    if (!this.isWaiting) return;
    const { now } = this.#world;
    for (const name of new Set([kind, awaitedName(kind, data['call'])])) {
      for (const { id, trigger, who } of this.#awaited.get(name) ?? []) {
        if (trigger.kind !== 'record' || !this.#waiting.has(id)) continue;
        if (!this.#matches.fires(id, trigger, data, now)) continue;
        this.#waiting.delete(id);
        if (isObserver(who)) this.#observers.set(id, observer);
        this.#schedule(now + trigger.offsetUs, id);
      }
    }
  }

  due(moment: string): void {
    if (moment === endingMoment) {
      this.#ending!.advance();
      if (this.#ending!.isOver) this.#lastEndAt = this.#world.now;
      return;
    }
    if (moment.startsWith(timeoutPrefix)) {
      return this.#end(moment.slice(timeoutPrefix.length), { outcome: 'unknown', reason: 'timedOut' });
    }
    const id = moment.slice(beginPrefix.length);
    this.#scheduled -= 1;
    if (callOfAttempt(id) !== id) return this.#call(this.#retries.nextAttempt(callOfAttempt(id)));
    const written = this.#written.get(id);
    if (written !== undefined) return this.#callWritten(written);
    const drawn = this.#clients.next(id);
    if (drawn !== undefined) this.#call(drawn);
  }

  #callWritten({ id, who, name, input, timeoutUs, retry }: WrittenCall): void {
    const nodes = this.#select(who, id);
    if (nodes.length === 0) return this.#seek(id, timeoutUs);
    this.#seeking.delete(id);
    for (const [place, node] of nodes.entries()) {
      const read = readInput(input, this.#definitionOf({ node, name }));
      this.#call({
        id: place === 0 ? id : `${id}.${node}`,
        node,
        name,
        input: read,
        timeoutUs,
        ...(retry && { retry }),
      });
    }
  }

  #select(who: WrittenCall['who'], call: string): readonly NodeId[] {
    if (isObserver(who)) return [this.#observers.get(call) ?? []].flat();
    return who.kind === 'nodes' ? who.nodes : this.#world.nodesInState(who.role, who.state);
  }

  #seek(id: string, timeoutUs: Micros): void {
    const { now } = this.#world;
    const until = this.#seeking.get(id) ?? now + timeoutUs;
    this.#seeking.set(id, until);
    if (now < until) return this.#schedule(Math.min(until, now + seekEveryUs), id);
    this.#seeking.delete(id);
    this.#lastEndAt = now;
    // The run must not wait for the calls that follow this one.
    const dropped = [id];
    for (const call of dropped) {
      const followers = [calledKind, endedKind].flatMap((kind) => this.#awaited.get(awaitedName(kind, call)) ?? []);
      for (const follower of followers) if (this.#waiting.delete(follower.id)) dropped.push(follower.id);
    }
  }

  #definitionOf({ node, name }: OpenCall): HostedOperation | undefined {
    return this.#findOwners(name)?.operations[name] ?? operationOf(this.#world.roleOf(node), name);
  }

  /** Undefined unless a steward has the operation. */
  #findOwners(name: string): CallWorld['owners'] {
    const { owners } = this.#world;
    return owners && Object.hasOwn(owners.operations, name) ? owners : undefined;
  }

  #withIds(call: NextCall): NextCall {
    if (this.#callers.traitsOf(call) === undefined) return call;
    return { ...call, input: this.#callers.fillIds({ ...call, caller: callerOf(call) }, call.input) };
  }

  #call(given: NextCall): void {
    const call = this.#withIds(given);
    const world = this.#world;
    const { id, node, name, timeoutUs } = call;
    const definition = this.#definitionOf(call);
    const judged = definition === undefined ? 'unknownOperation' : admitted(definition, call.input);
    // A refused input is not observed: it may be too large for a trace, or hold a secret under a misspelt name.
    const [input, mistake] = typeof judged === 'string' ? [{}, judged] : [judged, undefined];
    const owners = this.#findOwners(name);
    const refusal = (owners === undefined ? this.#refusalBy(node) : undefined) ?? mistake;
    const operation = { id, name, input, privateFields: definition?.privateFields ?? [] };
    this.#opened(id, { node, name });
    if (callOfAttempt(id) === id) this.#noteFirstAttempt(call, shownInput(operation), mistake === undefined);
    if (refusal !== undefined) return this.#end(id, { outcome: 'declined', reason: refusal });
    // The observation may have triggered a fault that stopped the node.
    if (this.#open.has(id)) (owners ?? world).deliver(node, { ...operation, input: this.#callers.send(call, input) });
    if (this.#open.has(id)) world.schedule(world.now + timeoutUs, timeoutPrefix + id);
  }

  #noteFirstAttempt(call: NextCall, input: ValueMap, isValid: boolean): void {
    const { id, node, name } = call;
    this.#world.noteCall?.({ ...call, atUs: this.#world.now, isValid });
    if (isValid && this.#findOwners(name) === undefined) {
      this.#ending?.noteCall(call);
      this.#retries.begin(call);
    }

    const shown = { call: id, client: clientOf(id), name, input };
    this.#observe(node, calledKind, isValid ? shown : { ...shown, isMalformed: true });
  }

  #refusalBy(node: NodeId): string | undefined {
    if (!this.#world.isUp(node) || this.#world.isAbsent?.(node) === true) return 'nodeDown';
    return (this.#openCounts.get(node) ?? 0) < limits.operationsPerNodeMax ? undefined : 'tooManyOperations';
  }

  #opened(id: string, call: OpenCall): void {
    this.#open.set(id, call);
    this.#openCounts.set(call.node, (this.#openCounts.get(call.node) ?? 0) + 1);
  }

  /** The node that an open call waits for. No other can answer it. */
  nodeOf(call: string): NodeId | undefined {
    return this.#open.get(call)?.node;
  }

  /** Takes what a caller has learned from a program, even if the call has timed out. */
  takeReport(attempt: string, report: CallerReport): void {
    for (const call of this.#callers.receive(attempt, report)) this.#ending?.noteKeys(call);
  }

  /** Ends a call, unless it has ended. `shown` is the result with references in place of private content. */
  answered(call: string, outcome: OperationOutcome, shown?: Value): void {
    const { isAbsent, detail }: CallerReport = outcome.report ?? {};
    if ('result' in outcome) {
      const result = shown ?? outcome.result;
      return this.#end(call, { outcome: 'answered', result, ...(isAbsent && { isAbsent }) }, outcome.result);
    }
    if (outcome.declined === 'outcomeUnknown') return this.#end(call, { outcome: 'unknown', reason: 'abandoned' });
    const open = this.#open.get(call);
    const isInDoubt = open !== undefined && this.#definitionOf(open)?.isInDoubt?.(outcome.declined) === true;
    this.#end(call, {
      outcome: isInDoubt ? 'unknown' : 'declined',
      reason: outcome.declined,
      ...(detail && { detail }),
    });
  }

  nodeStopped(node: NodeId): void {
    this.#clients.nodeStopped(node);
    for (const [id, call] of this.#open) {
      if (call.node === node && this.#findOwners(call.name) === undefined) {
        this.#end(id, { outcome: 'unknown', reason: 'nodeStopped' });
      }
    }
  }

  /** Ends an attempt, and its call unless that is retried. */
  #end(attempt: string, how: AttemptEnd, revealed?: Value): void {
    const open = this.#open.get(attempt);
    if (open === undefined) return;
    const { node, name } = open;
    this.#open.delete(attempt);
    this.#openCounts.set(node, this.#openCounts.get(node)! - 1);
    this.#lastEndAt = this.#world.now;

    const call = callOfAttempt(attempt);
    const next = this.#retries.decide(call, how);
    if (next.kind === 'retry') {
      this.#schedule(this.#world.now + next.waitUs, attemptId(call, next.failedAttempt + 1));
      return this.#observe(node, retriedKind, { call, name, attempt: next.failedAttempt, ...how, to: next.node });
    }

    const shown = { call, name, ...next.end };
    const end = revealed === undefined ? shown : { ...shown, result: revealed };
    const written = this.#written.get(lineOf(call));
    this.#ending?.noteEnd(end);
    if (written === undefined && !isFinalCall(call)) this.#clients.ended(end);
    const isExpected = written?.expect === undefined || isAsExpected(end, written.expect, this.#definitionOf(open));
    this.#observe(node, endedKind, isExpected ? shown : { ...shown, isUnexpected: true });
  }

  #observe(node: NodeId, kind: string, data: ValueMap): void {
    this.recorded(kind, data, node);
    this.#world.observe(node, kind, data);
  }

  save(): SavedCalls {
    const retried = this.#retries.save();
    const callers = this.#callers.save();
    return {
      open: [...this.#open],
      waiting: [...this.#waiting],
      ...(this.#seeking.size > 0 && { seeking: [...this.#seeking] }),
      ...(this.#observers.size > 0 && { observers: [...this.#observers] }),
      ...(retried.length > 0 && { retried }),
      ...(callers && { callers }),
      matches: this.#matches.save(),
      scheduled: this.#scheduled,
      lastEndAt: this.#lastEndAt,
      clients: this.#clients.save(),
      ...(this.#ending && { ending: this.#ending.save() }),
    };
  }

  load(saved: SavedCalls): void {
    this.#open.clear();
    this.#openCounts.clear();
    for (const [id, call] of saved.open) this.#opened(id, call);
    this.#waiting = new Set(saved.waiting);
    this.#seeking = new Map(saved.seeking);
    this.#observers = new Map(saved.observers);
    this.#matches = new TriggerMatches(saved.matches);
    this.#retries.load(saved.retried ?? []);
    this.#scheduled = saved.scheduled;
    this.#lastEndAt = saved.lastEndAt;
    this.#callers.load(saved.callers);
    this.#clients.load(saved.clients);
    if (saved.ending !== undefined) this.#ending?.load(saved.ending);
  }
}
