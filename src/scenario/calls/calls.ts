/** `operate` and `workload`, resolved: nodes that have the operations, and inputs that their schemas accept. */
import * as Schema from 'effect/Schema';
import type { OperationDefinition, OperationDefinitions } from '../../authoring/actors/define.ts';
import { formatMisfits, fromJsonForm, jsonFormRemedy } from '../../authoring/protocols/schemas/json-form.ts';
import { checkSpan } from '../../faults/bounds.ts';
import {
  clientOf,
  endedKind,
  endsAfterDefaultUs,
  finalCallId,
  operationsOf,
  writtenTimeoutDefaultUs,
  type CallPlan,
  type ExpectedEnd,
  type FieldChoice,
  type FinalCall,
  type RetryPolicy,
  type Workload,
  type WrittenCall,
} from '../../faults/calls/plan.ts';
import { expanded, ValueRefused } from '../../faults/calls/written-values.ts';
import type { Fault, Selection, Trigger } from '../../faults/faults.ts';
import { isObserver } from '../../faults/selector-words.ts';
import { judgeInput } from '../../host/operation-input.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../../kernel/time.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { midCallId } from '../chaos/mid-call.ts';
import { resolveSelector } from '../faults/selectors.ts';
import { resolveTrigger } from '../faults/triggers.ts';
import { nearestWord } from '../nearest-word.ts';
import type { KeyPath } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolveContext } from '../resolve-context.ts';
import { versionsOf } from '../roles/role-versions.ts';
import { youngerKey, type YoungerKey } from '../top-level-keys.ts';
import type { DecodedScenario } from '../words.ts';
import type { DecodedCall, DecodedEnding, DecodedWorkload } from './call-words.ts';
import { needsEnding, resolveEnding, spanOf, type BeforeEnding } from './ending.ts';

const firstCallUs = microsPerSecond;
/** An owner repeats the call of a steward for this long. */
const stewardTimeoutDefaultUs = 300_000_000;
const workloadDefaults = {
  clients: 4,
  everyUs: 50_000,
  timeoutUs: 2_000_000,
  spanUs: 10_000_000,
  afterFaultsUs: 2_000_000,
  callsPerClientMax: 200,
};

type Words = DecodedScenario & Readonly<Record<string, unknown>>;

function callWordsIn(
  words: Words,
  registry: Registry,
): { lines: readonly DecodedCall[]; loads: readonly DecodedWorkload[]; ending: DecodedEnding | undefined } {
  const listAt = (name: YoungerKey): unknown[] => [words[youngerKey(name, registry)] ?? []].flat();
  const [ending] = listAt('finally') as DecodedEnding[];
  return { lines: listAt('operate') as DecodedCall[], loads: listAt('workload') as DecodedWorkload[], ending };
}

export function hasCalls(words: Words, registry: Registry): boolean {
  const { lines, loads, ending } = callWordsIn(words, registry);
  return lines.length + loads.length + (ending?.verify?.length ?? 0) > 0;
}

/** What `invite` says, left out if it names no role. */
export function resolveInvite(words: Words, registry: Registry): { readonly invite?: readonly string[] } {
  const invite = [...new Set([words[youngerKey('invite', registry)] ?? []].flat() as string[])];
  return invite.length === 0 ? {} : { invite };
}

/** The calls and the ending of a file; undefined if it has neither. */
export function resolveCalls(
  words: Words,
  registry: Registry,
  run: Pick<BeforeEnding, 'faults' | 'expect' | 'virtualTimeMaxUs'>,
  context: ResolveContext,
): CallPlan | undefined {
  const { afterCalls, virtualTime } = words.limits ?? {};
  const implied: DecodedEnding | undefined = needsEnding(run.expect, context.vocabulary) ? {} : undefined;
  const { lines, loads, ending = implied } = callWordsIn(words, registry);
  if (!hasCalls(words, registry) && ending === undefined) {
    if (afterCalls !== undefined) context.report(['limits', 'afterCalls'], 'has no effect without operate or workload');
    return undefined;
  }

  const reader = new CallReader(context, run.virtualTimeMaxUs);
  const key = youngerKey('workload', registry);
  const chaosUntilUs = words.chaos?.until;
  const calmFromUs = ending?.heal ?? Math.max(chaosUntilUs ?? 0, ...run.faults.map(endOf));
  const restUs = ending === undefined ? endsAfterDefaultUs : 0;
  const byDefault = virtualTime === undefined ? restUs : null;
  // A re-created run writes out the calls of its workloads, which then only draw probes.
  const isWrittenOut = words.recording !== undefined && loads.every(({ until }) => until === 0);
  const implicit = run.faults.some(({ id, drawn }) => drawn && id === midCallId) ? { untilStop: true } : {};
  const plan = {
    written: reader.lines(lines, youngerKey('operate', registry), loads.length > 0 && !isWrittenOut),
    workloads: loads.map((load, index) =>
      reader.workload(
        { ...implicit, ...load },
        Array.isArray(words[key]) ? [key, index] : [key],
        calmFromUs,
        isWrittenOut,
      ),
    ),
    endsAfterUs: afterCalls === undefined ? byDefault : afterCalls,
  };
  if (ending === undefined) return plan;

  const path = [youngerKey('finally', registry)];
  const phases = resolveEnding(ending, path, { ...run, ...plan, chaosUntilUs }, context);
  const verify = ending.verify && reader.finalLines(ending.verify, [...path, 'verify']);
  return { ...plan, ending: { ...phases, ...(verify && { verify }) } };
}

/** Drawn faults count as 0, so that the workload is the same for every seed. */
const endOf = (fault: Fault): Micros =>
  fault.drawn || fault.trigger.kind !== 'time' ? 0 : fault.trigger.atUs + spanOf(fault);

const rolesIn = (who: Selection): string[] =>
  who.kind === 'state' ? [who.role] : [...new Set(who.nodes.map((node) => parseNodeId(node)!.role))];

const isDecline = (expect: ExpectedEnd | undefined): boolean =>
  typeof expect === 'object' ? 'declined' in expect : expect === 'declined';

class CallReader {
  readonly #context: ResolveContext;
  readonly #report: ResolveContext['report'];
  readonly #endUs: Micros;

  constructor(context: ResolveContext, virtualTimeMaxUs: Micros) {
    this.#context = context;
    this.#report = context.report;
    this.#endUs = virtualTimeMaxUs;
  }

  /** The operations of each version of a role, since an upgrade may change them. */
  #versionsOf(role: string): OperationDefinitions[] {
    return versionsOf(this.#context.vocabulary, role).map(operationsOf);
  }

  #operationsOf(role: string): OperationDefinitions {
    return Object.fromEntries(this.#versionsOf(role).flatMap((operations) => Object.entries(operations)));
  }

  /** Undefined unless the scenario has stewards with this operation. */
  #findStewardOperations(name: string): OperationDefinitions[] | undefined {
    const { operations = {} } = this.#context.vocabulary.stewardship ?? {};
    return Object.hasOwn(operations, name) ? [operations] : undefined;
  }

  /** The nodes that have one of these operations or, if there are none, any operation. */
  #nodesWith(names: readonly string[], path: KeyPath): readonly NodeId[] {
    if (names.some((name) => this.#findStewardOperations(name))) return [...this.#context.nodes.values()].flat();
    const having = (isWanted: (name: string, role: string) => boolean): NodeId[] =>
      [...this.#context.nodes].flatMap(([role, nodes]) =>
        Object.keys(this.#operationsOf(role)).some((name) => isWanted(name, role)) ? nodes : [],
      );
    const named = having((name) => names.includes(name));
    // A node whose operations all take secrets is called only on request.
    const isPlain = (name: string, role: string): boolean => !this.#operationsOf(role)[name]!.privateFields?.length;
    const nodes = named.length > 0 ? named : having(isPlain);
    const hasProgram = [...this.#context.vocabulary.roles.values()].some(({ isProgram }) => isProgram);
    const remedy = hasProgram ? ': give a program the key `http`' : '';
    if (nodes.length === 0) {
      this.#report(path, `has nothing to call: no role of this scenario has \`operations\`${remedy}`);
    }
    return nodes;
  }

  #select(words: NonNullable<DecodedCall['node']>, path: KeyPath, drawName: string, hasObserver = false): Selection {
    const place = { path, drawName, taken: new Set<NodeId>(), hasObserver };
    // A role of this name goes first.
    if (words === 'observer' && !this.#context.nodes.has(words)) return resolveSelector(words, place, this.#context);
    if (typeof words !== 'string' || words === 'all') return resolveSelector(words, place, this.#context);
    return resolveSelector(this.#context.nodes.has(words) ? { [words]: 'all' } : { id: words }, place, this.#context);
  }

  #timeout(us: Micros, path: KeyPath): Micros {
    if (us === 0) this.#report([...path, 'timeout'], 'must be longer than 0us');
    checkSpan(us, limits.virtualTimeUsMax, [...path, 'timeout'], this.#report);
    return us;
  }

  #reportUnknown(what: string, name: string, known: readonly string[], path: KeyPath): void {
    const names = [...new Set(known)].join(', ') || 'none';
    this.#report(path, `unknown ${what} "${name}": the called nodes have ${names}`, nearestWord(name, known));
  }

  /** A written value spelled out; undefined, and reported, if a scenario cannot hold it. */
  #expanded(written: Value, path: KeyPath): Value | undefined {
    try {
      // The header of a trace holds the value some levels down.
      encode([[[[[[[written]]]]]]]);
      return expanded(written);
    } catch (error) {
      if (error instanceof ValueRefused) this.#report([...path, ...error.path], error.message);
      else if (error instanceof InvariantViolation) this.#report(path, `cannot be stored: ${error.message}`);
      else throw error;
      return undefined;
    }
  }

  #checkValue(written: Value, schema: { readonly ast: Schema.Top['ast'] }, path: KeyPath, what: string): void {
    const value = this.#expanded(written, path);
    if (value === undefined) return;
    const type = Schema.toType(Schema.make<Schema.Codec<unknown>>(schema.ast));
    const decoded = Schema.decodeUnknownResult(type)(fromJsonForm(schema, value));
    if (decoded._tag === 'Success') return;
    const fitsAsText = typeof value !== 'object' && Schema.is(type)(String(value));
    const [misfit] = formatMisfits(decoded.failure.issue).issues;
    const remedy = fitsAsText ? `: write "${value}" in quotes` : jsonFormRemedy(misfit?.message ?? '');
    this.#report(path, `does not follow the schema of ${what}${remedy}`);
  }

  lines(lines: readonly DecodedCall[], key: string, hasWorkload: boolean): WrittenCall[] {
    const ids = new Set<string>();
    const calls: WrittenCall[] = [];
    for (const [index, words] of lines.entries()) {
      const { id = `call-${index + 1}` } = words;
      if (ids.has(id)) this.#report([key, index, 'id'], `the id "${id}" is used twice`);
      if (hasWorkload && clientOf(id) !== id) {
        this.#report([key, index, 'id'], `ids such as "${id}" belong to the calls of the workload: choose another`);
      }
      ids.add(id);
      calls.push(this.#line(id, words, calls.at(-1), [key, index]));
    }
    return calls;
  }

  finalLines(lines: NonNullable<DecodedEnding['verify']>, path: KeyPath): FinalCall[] {
    const trigger: Trigger = { kind: 'record', record: 'world-settled', where: {}, offsetUs: 0 };
    return lines.map((words, index) => {
      const line = this.#line(finalCallId(index), words, undefined, [...path, index]);
      const isRead = rolesIn(line.who).some((role) => this.#operationsOf(role)[line.name]?.changes === false);
      const who: Selection =
        words.node === undefined && isRead ? { kind: 'nodes', nodes: this.#nodesWith([line.name], path) } : line.who;
      const until = this.#expectation(words.until, [...path, index, 'until']);
      if (typeof until === 'object' && 'result' in until) this.#expanded(until.result, [...path, index, 'until']);
      return {
        ...line,
        who,
        trigger,
        ...(until && { until }),
      };
    });
  }

  #line(id: string, words: DecodedCall, previous: WrittenCall | undefined, path: KeyPath): WrittenCall {
    const { name, node, input = {} } = words;
    const isOfSteward = this.#findStewardOperations(name) !== undefined;
    const { timeout = isOfSteward ? stewardTimeoutDefaultUs : writtenTimeoutDefaultUs } = words;
    if (isOfSteward && node === undefined) this.#report(path, `every node has ${name}: name one under "node"`);
    const trigger = this.#trigger(words, previous, [...path, 'at']);
    const who: Selection =
      node === undefined
        ? { kind: 'nodes', nodes: this.#nodesWith([name], path).slice(0, 1) }
        : this.#select(node, [...path, 'node'], `call ${id}`, trigger.kind === 'record');
    const expect = this.#expectation(words.expect, [...path, 'expect']);
    const retry = this.#retry(words, false, path);
    if (isOfSteward && retry) this.#report([...path, 'retries'], `${name} is repeated until its timeout: remove this`);
    const timeoutUs = this.#timeout(timeout, path);
    const call = { id, trigger, who, name, input, timeoutUs, ...(retry && { retry }), ...(expect && { expect }) };
    const given = this.#expanded(input, [...path, 'input']);
    if (given === undefined || isDecline(expect)) return call;
    const called: Selection = isObserver(who) ? { kind: 'nodes', nodes: this.#nodesWith([name], path) } : who;
    for (const role of rolesIn(called)) this.#checkCall(call, given, role, path);
    return call;
  }

  #retry(words: Partial<RetryPolicy>, callsWholeRoles: boolean, path: KeyPath): RetryPolicy | undefined {
    if (words.retries === undefined && words.failover !== undefined) {
      this.#report([...path, 'failover'], 'has no effect without "retries"');
    }
    const { retries = 0, failover = callsWholeRoles } = words;
    return retries === 0 ? undefined : { retries, failover };
  }

  #selectsWholeRoles(who: Selection): boolean {
    const all = rolesIn(who).flatMap((role) => this.#context.nodes.get(role) ?? []);
    return who.kind === 'nodes' && who.nodes.length === all.length;
  }

  #expectation(words: DecodedCall['expect'], path: KeyPath): ExpectedEnd | undefined {
    if (typeof words !== 'object') return words;
    const { result, declined } = words;
    if (result !== undefined && declined === undefined) return { result };
    if (declined !== undefined && result === undefined) return { declined };
    this.#report(path, 'expected exactly one of result and declined');
    return undefined;
  }

  #trigger({ at }: DecodedCall, previous: WrittenCall | undefined, path: KeyPath): Trigger {
    if (at === undefined) {
      if (previous === undefined) return { kind: 'time', atUs: Math.min(firstCallUs, Math.floor(this.#endUs / 2)) };
      return { kind: 'record', record: endedKind, where: { call: previous.id }, offsetUs: microsPerMs };
    }
    if (typeof at === 'object' && at.atOnce !== undefined) this.#report([...path, 'atOnce'], 'applies only to faults');
    return resolveTrigger(at, path, this.#endUs, this.#context);
  }

  #checkCall({ name, expect }: WrittenCall, given: Value, role: string, path: KeyPath): void {
    const versions =
      this.#findStewardOperations(name) ??
      this.#versionsOf(role).filter((operations) => Object.hasOwn(operations, name));
    if (versions.length === 0) {
      const { stewardship } = this.#context.vocabulary;
      if (stewardship === undefined && /^(?:roster|training)\./u.test(name)) {
        return this.#report([...path, 'name'], `${name} needs a network with invitations: add "invite: ROLE"`);
      }
      const known = Object.keys({ ...this.#operationsOf(role), ...stewardship?.operations });
      return this.#reportUnknown('operation', name, known, [...path, 'name']);
    }
    const judged = versions.map((operations) => judgeInput(operations, name, given));
    if (judged.every((input) => 'declined' in input)) {
      const { field, message } = judged[0]!;
      const steps = field.split(/[.[\]]+/u).filter((step) => step !== '');
      this.#report([...path, 'input', ...steps], `${message} (to send it all the same, add "expect: declined")`);
    }
    if (typeof expect !== 'object' || !('result' in expect)) return;
    const result = Schema.Union(versions.map((operations) => operations[name]!.result ?? Schema.Unknown));
    this.#checkValue(expect.result, result, [...path, 'expect', 'result'], `the result of ${name}`);
  }

  /** `calmFromUs` is when the faults are over, as far as the file says. */
  workload(words: DecodedWorkload, path: KeyPath, calmFromUs: Micros, isWrittenOut: boolean): Workload {
    const defaults = workloadDefaults;
    const { retries: _retries, failover: _failover, ...others } = words;
    const { nodes, clients = defaults.clients, every, from, until, timeout = defaults.timeoutUs, ...rest } = others;
    const mixed = Object.keys(rest.mix ?? {}).filter((name) => rest.mix![name]! > 0);
    const who: Selection =
      nodes === undefined
        ? { kind: 'nodes', nodes: this.#nodesWith(mixed, path) }
        : this.#select(nodes, [...path, 'nodes'], path.join(' '));
    const fromUs = from ?? Math.min(firstCallUs, Math.floor(Math.min(until ?? Infinity, this.#endUs) / 2));
    if (!isWrittenOut && fromUs >= Math.min(until ?? Infinity, this.#endUs)) {
      this.#report([...path, 'from'], 'must be earlier than "until" and limits.virtualTime');
    }
    const isCounted = rest.calls !== undefined;
    const lastUs = Math.min(this.#endUs, Math.max(fromUs + defaults.spanUs, calmFromUs + defaults.afterFaultsUs));
    const untilUs = isCounted ? until : (until ?? lastUs);
    const spreadUs = isCounted ? 0 : Math.floor((untilUs! - fromUs) / defaults.callsPerClientMax);
    const everyUs = every ?? Math.max(defaults.everyUs, spreadUs);
    if (everyUs === 0 && !isCounted) this.#report([...path, 'every'], 'needs "calls" beside it if it is 0');
    const retry = this.#retry(words, this.#selectsWholeRoles(who), path);
    const workload = {
      ...rest,
      ...(retry && { retry }),
      who,
      clients,
      everyUs,
      fromUs,
      ...(untilUs === undefined ? {} : { untilUs }),
      timeoutUs: this.#timeout(timeout, path),
    };
    this.#checkGenerator(workload, path);
    this.#checkMix(workload, mixed, path);
    return workload;
  }

  #checkGenerator(workload: Workload, path: KeyPath): void {
    if (workload.generator === undefined) return;
    if (!isModulePath(workload.generator)) {
      this.#report([...path, 'generator'], 'expected the path of a module, such as ./calls.ts');
    }
    for (const key of ['mix', 'keys', 'fields'] as const) {
      if (workload[key] !== undefined) this.#report([...path, key], 'has no effect beside a generator: remove it');
    }
  }

  #checkMix({ who, mix, fields = {} }: Workload, mixed: readonly string[], path: KeyPath): void {
    const roles = rolesIn(who);
    const all = roles.flatMap((role) => Object.entries(this.#operationsOf(role)));
    const names = all.map(([name]) => name);
    const unknown = Object.keys(mix ?? {}).filter((name) => !names.includes(name));
    for (const name of unknown) this.#reportUnknown('operation', name, names, [...path, 'mix', name]);
    if (unknown.length > 0) return;
    const isCalled = (name: string): boolean => mix === undefined || mixed.includes(name);
    for (const role of roles) {
      if (Object.keys(this.#operationsOf(role)).some(isCalled)) continue;
      this.#report(path, `calls no operation of the role ${role}: change "nodes" or "mix"`);
    }
    const called = all.filter(([name]) => isCalled(name));
    for (const [key, choice] of Object.entries(fields)) {
      this.#checkChoice(key, choice, called, [...path, 'fields', key]);
    }
  }

  #checkChoice(
    key: string,
    choice: FieldChoice,
    called: readonly [string, OperationDefinition][],
    path: KeyPath,
  ): void {
    const fields = called.flatMap(([name, { input }]) =>
      Object.entries(input.fields).map(([field, schema]) => ({ field, whole: `${name}.${field}`, schema })),
    );
    const meant = fields.filter(({ field, whole }) => key === field || key === whole);
    if (meant.length === 0) {
      return this.#reportUnknown(
        'field',
        key,
        fields.map(({ field }) => field),
        path,
      );
    }
    if ('size' in choice) {
      if (choice.size > limits.inputValueBytesMax) {
        this.#report(path, `may have ${writeQuantity(limits.inputValueBytesMax, dimensions.size)} at most`);
      }
      const hasNoSize = meant.some(({ schema }) =>
        ['Number', 'BigInt', 'Boolean', 'Literal'].includes(schema.ast._tag),
      );
      if (hasNoSize) this.#report(path, 'is no text and no bytes: list its values, or write { min: 1, max: 9 }');
      return;
    }
    if ('min' in choice && choice.min > choice.max) this.#report(path, 'has a min above its max');
    for (const { schema, whole } of meant) {
      for (const [place, value] of Object.entries<Value>({ ...choice })) {
        this.#checkValue(value, schema, [...path, place], whole);
      }
    }
  }
}
