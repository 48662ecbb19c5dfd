/**
 * *Hazards*: steps after which replicated data may be a fault or two away from damage. A node loses what usually grows,
 * speaks before it has saved, acts on an outdated message, or counts as settled what others lack or dispute.
 *
 * Sound protocols have hazards too. Their hashes are coarse, so that each of the few gets many runs.
 */
import { isRecord } from '../../kernel/values/rich-values.ts';
import { isMeantToRise, type AbstractState } from './abstract-state.ts';
import { hashOfName, mix } from './choices.ts';
import { areAlike, fallenEntry, holds, isTied, rewriteOf, shapesIn } from './differences.ts';
import { absent, agreed, conflict, isCount, type Field, type Reading, type Readings } from './fields.ts';
import type { WatchedStep } from './situations.ts';

/** A node, as a row of its role. */
export type Row = { readonly role: AbstractState; readonly row: number };

/** What a step has done to a node. */
export interface Change extends Row {
  readonly step: WatchedStep;
  readonly before: Readings;
  /** Those that it has changed. */
  readonly fields: readonly Field[];
  /** Whether `before` is of an earlier incarnation. */
  readonly isRestart: boolean;
  /** Of its message. */
  readonly sender: Row | undefined;
}

type Trait = number | boolean;

export interface Hazard {
  /** `diverged` only leads to a hazard: lists differ in items that no node counts as settled. */
  readonly kind:
    | 'loss'
    | 'restart'
    | 'setback'
    | 'unsaved'
    | 'stale'
    | 'disowned'
    | 'tie'
    | 'split'
    | 'lead'
    | 'minority'
    | 'dispute'
    | 'diverged';
  /** What tells it from others of its kind. */
  readonly traits: readonly Trait[];
  /** What tells its variants apart. */
  readonly details?: readonly Trait[];
  /** The rows of the nodes on which the data now depends. */
  readonly keepers?: readonly number[];
}

export const hashOfTraits = (first: number, traits: readonly Trait[] = []): number =>
  traits.reduce<number>((hash, trait) => mix(hash, Number(trait)), first);

export function hazardsOf(change: Change): Hazard[] {
  const hazards: Hazard[] = [];
  addLosses(change, hazards);
  if (isNotable(change) && !change.isRestart) addSetbacks(change, hazards);
  if (change.step.hasSent && change.step.effects.includes(hashOfName('save'))) addUnsaved(change, hazards);
  addOutdated(change, hazards);
  addTies(change, hazards);
  addSplits(change, hazards);
  if (change.sender === undefined && !change.isRestart) addLeads(change, hazards);
  for (const list of change.role.listsAround(change.fields)) addDisputes(change, list, hazards);
  return hazards;
}

const risesPerFallOfEpoch = 50;

const isBehind = ({ number, highest }: Reading): boolean => number < highest;

/** Whether the step observed something, or changed a phase. */
const isNotable = ({ step, fields }: Change): boolean => step.observed !== 0 || fields.some(({ isPhase }) => isPhase);

/** Whether a count is like a term or a ballot: hardly anything but a restart lowers it, and it follows no list. */
const isEpoch = (role: AbstractState, field: Field): boolean =>
  field.falls * risesPerFallOfEpoch <= field.rises && isMeantToRise(field) && !field.isList && !role.marks.has(field);

/** The rows that have all of a reading's first `length` items, or a count that high. */
const keepersOf = (role: AbstractState, field: Field, reading: Reading, length: number): number[] =>
  role.rows.filter((row) => agreed(reading, role.at(field, row)) >= length);

/** A node has less of a count, list or table that usually grows. */
function addLosses(change: Change, hazards: Hazard[]): void {
  const losses: Loss[] = [];
  for (const field of change.fields) {
    const loss = isMeantToRise(field) ? lossOf(change, field) : undefined;
    if (loss !== undefined) losses.push(loss);
  }
  if (losses.length === 0) return;
  const details = losses.map(({ field }) => field.hash);
  // Most of what a restart takes was never saved or promised, so all of that is one hazard.
  if (change.isRestart) hazards.push({ kind: 'restart', traits: [], details });
  for (const { field, keepers, isSettled, rewrite } of losses) {
    if (change.isRestart && !isSettled) continue;
    hazards.push({
      kind: 'loss',
      traits: [field.hash, change.isRestart, isSettled, rewrite, keepers.length],
      details,
      keepers,
    });
  }
}

interface Loss {
  readonly field: Field;
  readonly keepers: readonly number[];
  /** Whether some node has counted a lost item as settled. */
  readonly isSettled: boolean;
  readonly rewrite: number;
}

function lossOf({ role, row, before: readings }: Change, field: Field): Loss | undefined {
  const before = readings[field.index] ?? absent;
  const after = role.at(field, row);
  if (before.sort !== 'count' || after.sort !== 'count') return undefined;
  const fallen = fallenEntry(before, after);
  if (fallen !== undefined) {
    const keepers = role.rows.filter((other) => holds(role.at(field, other), fallen));
    return { field, keepers, isSettled: false, rewrite: rewriteOf(before, after) };
  }
  const kept = agreed(before, after);
  if (kept >= before.number) return undefined;
  const settledAt = (other: number): number =>
    other === row
      ? Math.min(role.marks.settledOf(field, readings), before.number)
      : Math.min(role.settledOf(field, other), agreed(before, role.at(field, other)));
  const settled = Math.max(...role.rows.map(settledAt));
  const isSettled = settled > kept && !areAlike(before, after, kept, settled);
  return { field, keepers: keepersOf(role, field, before, isSettled ? settled : kept + 1), isSettled, rewrite: 0 };
}

/** A node goes on in an earlier epoch than it once had. */
function addSetbacks({ role, row }: Change, hazards: Hazard[]): void {
  for (const field of role.fields.all) {
    const own = role.at(field, row);
    if (own.sort !== 'count' || !isBehind(own) || !isEpoch(role, field)) continue;
    const phase = role.phaseOf(row);
    const alike = role.rows.filter((other) => isBehind(role.at(field, other)) && role.phaseOf(other) === phase);
    hazards.push({ kind: 'setback', traits: [field.hash, alike.length] });
  }
}

/** A step has begun a save, and sent a message that did not wait for it. */
function addUnsaved({ role, row, fields, step }: Change, hazards: Hazard[]): void {
  const details = fields.filter(isMeantToRise).flatMap((field) => {
    const own = role.at(field, row);
    return [field.hash, keepersOf(role, field, own, own.number).length];
  });
  hazards.push({ kind: 'unsaved', traits: [hashOfName(step.event.type)], details });
}

/** A message has changed a node, although its epoch is below the node's, or above what its sender has now. */
function addOutdated(change: Change, hazards: Hazard[]): void {
  const { role, sender, before } = change;
  const { type, message } = change.step.event;
  if (sender === undefined || !isRecord(message)) return;
  for (const key in message) {
    const said = message[key];
    if (!isCount(said)) continue;
    const ownField = role.echoes.fieldOf(key);
    const theirField = sender.role === role ? ownField : sender.role.echoes.fieldOf(key);
    const own = (ownField && before[ownField.index]) ?? absent;
    if (
      ownField !== undefined &&
      own.sort === 'count' &&
      said < own.number &&
      isNotable(change) &&
      isEpoch(role, ownField)
    ) {
      hazards.push({ kind: 'stale', traits: [ownField.hash, hashOfName(type)] });
    }
    if (theirField === undefined) continue;
    const { number, highest } = sender.role.at(theirField, sender.row);
    if (number < said && said <= highest && isEpoch(sender.role, theirField)) {
      hazards.push({ kind: 'disowned', traits: [theirField.hash, sender.role.phaseOf(sender.row), isBehind(own)] });
    }
  }
}

/** Two nodes hold different values under one key and equal counts, such as a slot and a ballot. */
function addTies({ role, row, fields }: Change, hazards: Hazard[]): void {
  for (const field of fields) {
    const own = role.at(field, row);
    if (!(own.content instanceof Map)) continue;
    const rivals = role.rows.filter((other) => other !== row && isTied(own, role.at(field, other)));
    if (rivals.length > 0) hazards.push({ kind: 'tie', traits: [field.hash, rivals.length], keepers: [row] });
  }
}

/** The rows that hold another value in a field that names one, such as the block of a certificate. */
function rivalsOf({ role, row }: Row, field: Field): number[] {
  const { sort, number, raw } = role.at(field, row);
  if (sort !== 'name' || field.depth < 2 || role.ids.includes(String(raw))) return [];
  return role.rows.filter((other) => role.at(field, other).sort === 'name' && role.at(field, other).number !== number);
}

/** Nodes that are at the same decision name different values. */
function addSplits(change: Change, hazards: Hazard[]): void {
  const { role, row, fields } = change;
  for (const field of fields) {
    const rivals = rivalsOf(change, field);
    if (rivals.length === 0) continue;
    // Nodes whose lists differ in length are at different decisions.
    const lists = role.fields.all.filter((list) => list.isList && isMeantToRise(list));
    if (lists.some((list) => role.at(list, row).number !== role.at(list, rivals[0]!).number)) continue;
    const allies = role.rows.filter((other) => role.at(field, other).number === role.at(field, row).number);
    hazards.push({ kind: 'split', traits: [field.hash], details: [allies.length, rivals.length] });
  }
}

/** A node moves on unasked, while one peer alone is ahead in a list of decisions: one that never loses an item. */
function addLeads(change: Change, hazards: Hazard[]): void {
  const { role, row } = change;
  for (const field of role.fields.all) {
    if (!field.isList || field.falls > 0 || !isMeantToRise(field) || role.marks.isMarked(field)) continue;
    const keepers = role.rows.filter((other) => role.at(field, other).number > role.at(field, row).number);
    if (keepers.length !== 1) continue;
    const splits = role.fields.all.filter((one) => rivalsOf(change, one).some((rival) => rival !== keepers[0]));
    hazards.push({ kind: 'lead', traits: [field.hash, splits.length], keepers });
  }
}

/** No majority has the items that a node counts as settled, or another node has other items in the same places. */
function addDisputes(change: Change, field: Field, hazards: Hazard[]): void {
  const { role, row } = change;
  const own = role.at(field, row);
  const settled = Math.min(role.settledOf(field, row), own.number);
  const holders = keepersOf(role, field, own, settled);
  if (2 * holders.length <= role.rows.length) {
    hazards.push({ kind: 'minority', traits: [field.hash, holders.length], keepers: holders });
  }
  for (const other of role.rows) {
    const theirs = role.at(field, other);
    if (!conflict(own, theirs)) continue;
    const shared = agreed(own, theirs);
    const end = Math.max(settled, shared + 1);
    const isAlike = areAlike(own, theirs, shared, end);
    const keepers = keepersOf(role, field, own, shared + 1);
    const shapes = [shapesIn(own, shared, end), shapesIn(theirs, shared, Infinity)];
    const traits = [
      field.hash,
      settled > shared,
      isAlike,
      keepers.length,
      role.orderOfEnds(field, row, other),
      ...shapes,
    ];
    hazards.push({ kind: settled > shared && !isAlike ? 'dispute' : 'diverged', traits, keepers });
  }
}
