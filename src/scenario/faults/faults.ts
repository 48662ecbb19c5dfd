/**
 * Resolves the faults that a scenario file lists. Each gets one effect, a trigger, and nodes that exist.
 *
 * A fault that could never act is reported as a problem: for example, a selector that matches nothing, a moment that
 * never comes, or a stream fault where no role uses a stream protocol.
 */
import type { ProtocolDefinition } from '../../authoring/protocols/define.ts';
import { checkSpan } from '../../faults/bounds.ts';
import type { FaultReader } from '../../faults/define.ts';
import { effectOf } from '../../faults/effects.ts';
import type { Fault, FaultEffect, Selection } from '../../faults/faults.ts';
import { isDnsEffect } from '../../faults/kinds/dns.ts';
import { isStop, waitsForWrite } from '../../faults/kinds/kill.ts';
import { lateNodes, mayBeAbsentAt } from '../../faults/members.ts';
import { faultKindOf, faultKinds, isMemberKind, type AnyFaultKind } from '../../faults/registry.ts';
import { isObserver, type SelectorWords } from '../../faults/selector-words.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { KeyPath } from '../problems.ts';
import { reportUnknown, waysOf, type ResolveContext } from '../resolve-context.ts';
import type { DecodedFault } from './fault-words.ts';
import { checkFrameIdentity } from './frame-identity.ts';
import { resolveSelector } from './selectors.ts';
import { resolveTrigger } from './triggers.ts';

/** All faults of a file; ids are unique. */
export function resolveFaults(
  words: readonly DecodedFault[],
  virtualTimeMaxUs: number,
  context: ResolveContext,
): Fault[] {
  if (words.length > limits.faultsMax) {
    context.report(['faults'], `has ${words.length} faults; at most ${limits.faultsMax} are allowed`);
  }
  const seen = new Set<string>();
  const faults: Fault[] = [];
  for (const [index, fault] of words.entries()) {
    const path = ['faults', index];
    if (seen.has(fault.id)) context.report([...path, 'id'], `the id "${fault.id}" is used twice`);
    seen.add(fault.id);
    const resolved = resolveFault(fault, path, virtualTimeMaxUs, context);
    if (resolved !== undefined) faults.push(resolved);
  }
  if (faults.length < words.length) return faults;
  return drawnAmongMembers(faults, (index, drawnLast) =>
    resolveFault(words[index]!, [], virtualTimeMaxUs, { ...context, drawnLast, report: () => {} }),
  );
}

/**
 * Draws the nodes of faults again, so that none is wasted on an absent node: first those of joins, each among the nodes
 * that no other has, then those of leaves, and then the rest.
 */
function drawnAmongMembers(
  faults: Fault[],
  drawAgain: (index: number, drawnLast: ReadonlySet<NodeId>) => Fault | undefined,
): Fault[] {
  const groupOf = ({ effect: { kind } }: Fault): string => (kind !== 'upgrade' && isMemberKind(kind) ? kind : 'other');
  if (faults.every((fault) => groupOf(fault) === 'other')) return faults;
  const drawn = [...faults];
  const changes: Fault[] = [];
  for (const group of ['join', 'leave', 'other']) {
    for (const [index, fault] of faults.entries()) {
      if (groupOf(fault) !== group) continue;
      const drawnLast = group === 'join' ? new Set(lateNodes(changes)) : mayBeAbsentAt(fault, changes);
      drawn[index] = drawAgain(index, drawnLast) ?? fault;
      if (group !== 'other') changes.push(drawn[index]);
    }
  }
  return drawn;
}

function resolveFault(
  words: DecodedFault,
  path: KeyPath,
  virtualTimeMaxUs: number,
  context: ResolveContext,
): Fault | undefined {
  const kind = kindOf(words, path, context);
  if (kind === undefined) return undefined;
  checkCompanions(words, kind, path, context);
  const trigger =
    words.at === undefined
      ? ({ kind: 'time', atUs: 0 } as const)
      : resolveTrigger(words.at, [...path, 'at'], virtualTimeMaxUs, context);
  const hasObserver = trigger.kind === 'record' && kind.fromStart !== true;
  const fields = kind.read(words[kind.name], new Reader(words.id, [...path, kind.name], context, hasObserver));
  const lasting = {
    ...(words.for === undefined ? {} : { forUs: words.for }),
    ...(kind.lasts === 'restart' && typeof words.restart === 'number' ? { restartAfterUs: words.restart } : {}),
    ...(words.inWrite !== undefined && isStop(kind.name) && { inWrite: words.inWrite }),
    ...(words.roster === true && isMemberKind(kind.name) && { changesRoster: true }),
  };
  if (words.at === undefined && kind.fromStart !== true) {
    context.report(path, 'has no "at": expected a moment such as 12s or round 5');
    return undefined;
  }
  const effect = effectOf(kind, fields, lasting);
  if (waitsForWrite(effect)) {
    checkArePrograms(effect.who, [...path, 'inWrite'], "to tear a role's save, use disk.tornWrites", context);
  }
  if (isDnsEffect(effect) && words.drawn !== true) {
    checkArePrograms(effect.who, [...path, 'dns'], 'other roles look up no names', context);
  }
  if (words.drawn !== true) checkCrossesLink(effect, [...path, kind.name], context);
  return { id: words.id, trigger, effect, drawn: words.drawn ?? false };
}

/** Reports a node that is no program, and so makes no file calls or look-ups. */
function checkArePrograms(who: Selection, path: KeyPath, advice: string, context: ResolveContext): void {
  if (isObserver(who)) return; // It is known only in the run, where the fault misses a node that is no program.
  const roles = who.kind === 'nodes' ? who.nodes.map((node) => parseNodeId(node)!.role) : [who.role];
  const other = roles.find((role) => context.vocabulary.roles.get(role)?.isProgram !== true);
  if (other === undefined) return;
  context.report(path, `applies only to programs, and ${other} is none; ${advice}`);
}

/** Reports a fault of links whose ends are all on one machine. */
function checkCrossesLink(effect: FaultEffect, path: KeyPath, context: ResolveContext): void {
  const frames = context.machines && faultKindOf(effect).frames?.(effect);
  if (frames?.on !== 'link' || frames.messages !== undefined) return;
  if (frames.from.kind === 'state' || frames.to.kind === 'state') return;
  const ends = [...frames.from.nodes, ...frames.to.nodes];
  const machine = context.machines!.find((nodes) => ends.every((node) => nodes.includes(node)));
  if (machine === undefined || ends.length === 0) return;
  const remedy = 'select another machine at one end, or use a link fault that names messages';
  context.report(path, `does nothing: ${machine.join(', ')} share a machine, and no link is between them; ${remedy}`);
}

/** The one kind of a fault. `restart` beside a kind that stops nodes is its companion, and no kind. */
function kindOf(words: DecodedFault, path: KeyPath, context: ResolveContext): AnyFaultKind | undefined {
  const present = faultKinds().filter(({ name }) => words[name] !== undefined);
  const stops = present.some(({ lasts }) => lasts === 'restart');
  const kinds = present.filter(({ name }) => !(name === 'restart' && stops));
  if (kinds.length === 1) return kinds[0];
  const found = kinds.length === 0 ? 'none' : kinds.map(({ name }) => name).join(' and ');
  context.report(
    path,
    `expected exactly one of ${faultKinds()
      .map(({ name }) => name)
      .join(', ')}; found ${found}`,
  );
  return undefined;
}

/** `for`, `restart`, `inWrite` and `roster` stand only where they mean something. */
function checkCompanions(
  words: DecodedFault,
  { name, lasts }: AnyFaultKind,
  path: KeyPath,
  context: ResolveContext,
): void {
  if (words.inWrite !== undefined && !isStop(name) && (name as string) !== 'inWrite') {
    context.report([...path, 'inWrite'], 'applies only to kill and powerOff');
  }
  if (words.inWrite !== undefined && isStop(name) && words.for === undefined) {
    context.report(path, 'inWrite needs "for", the longest wait for that point, such as for: 3s');
  }
  if (words.for !== undefined && words.inWrite === undefined && (lasts === 'none' || lasts === 'restart')) {
    const instead = lasts === 'restart' ? '; "restart: 2s" says when the nodes come back' : '';
    context.report([...path, 'for'], `does not apply to ${name}${instead}`);
  }
  if (words.for === undefined && lasts === 'for') context.report(path, `a ${name} needs "for", such as for: 3s`);
  checkSpan(words.for, limits.virtualTimeUsMax, [...path, 'for'], context.report);
  if (typeof words.restart === 'number') {
    checkSpan(words.restart, limits.virtualTimeUsMax, [...path, 'restart'], context.report);
  }
  if (lasts === 'restart' && words.restart !== undefined && typeof words.restart !== 'number') {
    context.report([...path, 'restart'], `with ${name}, restart must be a duration such as 2s`);
  }
  const mayChangeRoster = isMemberKind(name) && name !== 'upgrade' && words.restart === undefined;
  // A user's own kind of fault may have the name `roster`.
  if (words.roster === true && !mayChangeRoster && (name as string) !== 'roster') {
    context.report([...path, 'roster'], 'applies only to a join, and to a leave without restart');
  }
}

/** Answers what the words of one fault ask of its scenario. */
class Reader implements FaultReader {
  readonly #id: string;
  readonly #path: KeyPath;
  readonly #context: ResolveContext;
  readonly #hasObserver: boolean;

  constructor(id: string, path: KeyPath, context: ResolveContext, hasObserver: boolean) {
    this.#hasObserver = hasObserver;
    this.#id = id;
    this.#path = path;
    this.#context = context;
  }

  readonly report = (keys: KeyPath, message: string): void => this.#context.report([...this.#path, ...keys], message);

  select(words: SelectorWords, keys: KeyPath = [], name = '', taken: ReadonlySet<NodeId> = new Set()): Selection {
    const drawName = name === '' ? this.#id : `${this.#id} ${name}`;
    const place = { path: [...this.#path, ...keys], drawName, taken, hasObserver: this.#hasObserver };
    return resolveSelector(words, place, this.#context);
  }

  withMates(nodes: readonly NodeId[]): readonly NodeId[] {
    return waysOf(this.#context).withMates(nodes);
  }

  transportsOf(messages: readonly string[] | undefined, keys: KeyPath): Set<Transport> {
    const protocols = [...this.#context.vocabulary.protocols.values()];
    if (messages === undefined) return new Set(protocols.map(({ transport }) => transport));
    const known = protocols.flatMap((protocol) => protocol.messages.map(({ kind }) => kind));
    for (const [index, message] of messages.entries()) {
      if (!known.includes(message)) {
        reportUnknown(this.#context, [...this.#path, ...keys, index], 'message', message, known);
      }
    }
    const carrying = protocols.filter((protocol) => protocol.messages.some(({ kind }) => messages.includes(kind)));
    return new Set((carrying.length === 0 ? protocols : carrying).map(({ transport }) => transport));
  }

  transportOfFrame(identity: string, keys: KeyPath): Transport | undefined {
    return checkFrameIdentity(identity, [...this.#path, ...keys], this.#context);
  }
}

type Transport = ProtocolDefinition['transport'];
