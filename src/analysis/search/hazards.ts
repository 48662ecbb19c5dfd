/**
 * Detects *hazards*: steps after which one or two more faults could damage replicated data. For example, a node loses
 * part of its log, sends before it has saved, acts on an outdated message, or commits what other nodes lack.
 *
 * Correct protocols have hazards too, so a hazard is only a good place to branch from. The hashes of hazards are
 * coarse, so that there are few of them and each gets many runs.
 */
import { isRecord } from '../../kernel/values/rich-values.ts';
import { isMonotonic, type AbstractState } from './abstract-state.ts';
import type { WatchedStep } from './coverage.ts';
import { areAlike, fallenEntry, hashOfEntryChange, holds, isTied, shapesIn } from './differences.ts';
import { absent, commonLengthOf, hasConflict, isCounter, type Field, type Reading, type Readings } from './fields.ts';
import { hashOfName, mixHash } from './hashes.ts';

/** A node, as a row of its role. */
export type Row = { readonly role: AbstractState; readonly row: number };

/** What a step has done to a node. */
export interface Change extends Row {
  readonly step: WatchedStep;
  readonly before: Readings;
  /** The fields that the step has changed. */
  readonly fields: readonly Field[];
  /** Whether `before` was read in an earlier incarnation of the node. */
  readonly isRestart: boolean;
  /** The sender of the step's message, if the step handled a message. */
  readonly sender: Row | undefined;
}

type Trait = number | boolean;

/** A hazard that a step has caused. Its kind and traits make up its situation. */
export interface Hazard {
  /**
   * The functions below explain each kind. `diverged` only leads to a hazard: two lists differ in items that are not
   * committed. The names are hashed into stored corpora, so they must not change.
   */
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
  /** The values that distinguish this hazard from other hazards of its kind. */
  readonly traits: readonly Trait[];
  /** Further values that distinguish the variants of this hazard. */
  readonly details?: readonly Trait[];
  /** The rows of the nodes that still hold the endangered data. */
  readonly holders?: readonly number[];
}

/** Folds the traits of a hazard into the hash `first`. */
export const hashOfTraits = (first: number, traits: readonly Trait[] = []): number =>
  traits.reduce<number>((hash, trait) => mixHash(hash, Number(trait)), first);

/** Lists the hazards that one step has caused. */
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

/**
 * Whether a counter behaves like a term or a ballot: hardly anything but a restart lowers it, and it is no commit
 * index.
 */
const isEpoch = (role: AbstractState, field: Field): boolean =>
  field.falls * risesPerFallOfEpoch <= field.rises &&
  isMonotonic(field) &&
  !field.isList &&
  !role.commitIndexes.has(field);

/** The rows that have the first `length` items of a list, or whose counter is at least `length`. */
const holdersOf = (role: AbstractState, field: Field, reading: Reading, length: number): number[] =>
  role.rows.filter((row) => commonLengthOf(reading, role.at(field, row)) >= length);

/** `loss` and `restart`: a counter, list or table that usually grows has shrunk. */
function addLosses(change: Change, hazards: Hazard[]): void {
  const losses: Loss[] = [];
  for (const field of change.fields) {
    const loss = isMonotonic(field) ? lossOf(change, field) : undefined;
    if (loss !== undefined) losses.push(loss);
  }
  if (losses.length === 0) return;
  const details = losses.map(({ field }) => field.hash);
  // Most data that a restart loses were never saved or promised, so all such losses count as one hazard.
  if (change.isRestart) hazards.push({ kind: 'restart', traits: [], details });
  for (const { field, holders, isCommitted, entryChange } of losses) {
    if (change.isRestart && !isCommitted) continue;
    hazards.push({
      kind: 'loss',
      traits: [field.hash, change.isRestart, isCommitted, entryChange, holders.length],
      details,
      holders,
    });
  }
}

interface Loss {
  readonly field: Field;
  readonly holders: readonly number[];
  /** Whether some node has counted a lost item as committed. */
  readonly isCommitted: boolean;
  readonly entryChange: number;
}

function lossOf({ role, row, before: readings }: Change, field: Field): Loss | undefined {
  const before = readings[field.index] ?? absent;
  const after = role.at(field, row);
  if (before.kind !== 'counter' || after.kind !== 'counter') return undefined;
  const fallen = fallenEntry(before, after);
  if (fallen !== undefined) {
    const holders = role.rows.filter((other) => holds(role.at(field, other), fallen));
    return { field, holders, isCommitted: false, entryChange: hashOfEntryChange(before, after) };
  }
  const keptLength = commonLengthOf(before, after);
  if (keptLength >= before.number) return undefined;
  const committedAt = (other: number): number =>
    other === row
      ? Math.min(role.commitIndexes.committedOf(field, readings), before.number)
      : Math.min(role.committedOf(field, other), commonLengthOf(before, role.at(field, other)));
  const committed = Math.max(...role.rows.map(committedAt));
  const isCommitted = committed > keptLength && !areAlike(before, after, keptLength, committed);
  return {
    field,
    holders: holdersOf(role, field, before, isCommitted ? committed : keptLength + 1),
    isCommitted,
    entryChange: 0,
  };
}

/** `setback`: a node acts in an earlier epoch than it once had. */
function addSetbacks({ role, row }: Change, hazards: Hazard[]): void {
  for (const field of role.fields.all) {
    const ownReading = role.at(field, row);
    if (ownReading.kind !== 'counter' || !isBehind(ownReading) || !isEpoch(role, field)) continue;
    const phase = role.phaseOf(row);
    const equallyBehind = role.rows.filter((other) => isBehind(role.at(field, other)) && role.phaseOf(other) === phase);
    hazards.push({ kind: 'setback', traits: [field.hash, equallyBehind.length] });
  }
}

/** `unsaved`: a step has begun a save, and has sent a message without waiting for the save. */
function addUnsaved({ role, row, fields, step }: Change, hazards: Hazard[]): void {
  const details = fields.filter(isMonotonic).flatMap((field) => {
    const ownReading = role.at(field, row);
    return [field.hash, holdersOf(role, field, ownReading, ownReading.number).length];
  });
  hazards.push({ kind: 'unsaved', traits: [hashOfName(step.event.type)], details });
}

/**
 * `stale` and `disowned`: a message from the wrong epoch. It is `stale` if it had an effect although its epoch is below
 * the receiver's. It is `disowned` if its sender has since fallen back to an earlier epoch.
 */
function addOutdated(change: Change, hazards: Hazard[]): void {
  const { role, sender, before } = change;
  const { type, message } = change.step.event;
  if (sender === undefined || !isRecord(message)) return;
  for (const key in message) {
    const sentValue = message[key];
    if (!isCounter(sentValue)) continue;
    const ownField = role.messageFields.fieldOf(key);
    const senderField = sender.role === role ? ownField : sender.role.messageFields.fieldOf(key);
    const ownReading = (ownField && before[ownField.index]) ?? absent;
    if (
      ownField !== undefined &&
      ownReading.kind === 'counter' &&
      sentValue < ownReading.number &&
      isNotable(change) &&
      isEpoch(role, ownField)
    ) {
      hazards.push({ kind: 'stale', traits: [ownField.hash, hashOfName(type)] });
    }
    if (senderField === undefined) continue;
    const { number, highest } = sender.role.at(senderField, sender.row);
    if (number < sentValue && sentValue <= highest && isEpoch(sender.role, senderField)) {
      hazards.push({
        kind: 'disowned',
        traits: [senderField.hash, sender.role.phaseOf(sender.row), isBehind(ownReading)],
      });
    }
  }
}

/** `tie`: two nodes hold different values under the same key and counters, such as one slot and one ballot. */
function addTies({ role, row, fields }: Change, hazards: Hazard[]): void {
  for (const field of fields) {
    const ownReading = role.at(field, row);
    if (!(ownReading.content instanceof Map)) continue;
    const rivals = role.rows.filter((other) => other !== row && isTied(ownReading, role.at(field, other)));
    if (rivals.length > 0) hazards.push({ kind: 'tie', traits: [field.hash, rivals.length], holders: [row] });
  }
}

/** The rows that hold another id than this node in a nested field, such as the block of a certificate. */
function rivalsOf({ role, row }: Row, field: Field): number[] {
  const { kind, number, raw } = role.at(field, row);
  if (kind !== 'id' || field.depth < 2 || role.ids.includes(String(raw))) return [];
  return role.rows.filter((other) => role.at(field, other).kind === 'id' && role.at(field, other).number !== number);
}

/** `split`: nodes that are at the same decision hold different values for it. */
function addSplits(change: Change, hazards: Hazard[]): void {
  const { role, row, fields } = change;
  for (const field of fields) {
    const rivals = rivalsOf(change, field);
    if (rivals.length === 0) continue;
    // Nodes whose lists differ in length are at different decisions.
    const lists = role.fields.all.filter((list) => list.isList && isMonotonic(list));
    if (lists.some((list) => role.at(list, row).number !== role.at(list, rivals[0]!).number)) continue;
    const allies = role.rows.filter((other) => role.at(field, other).number === role.at(field, row).number);
    hazards.push({ kind: 'split', traits: [field.hash], details: [allies.length, rivals.length] });
  }
}

/**
 * `lead`: a node moves on without a message, as after a time-out, while exactly one peer is ahead of it in a list of
 * decisions. A list counts as such if it has never lost an item and has no commit index.
 */
function addLeads(change: Change, hazards: Hazard[]): void {
  const { role, row } = change;
  for (const field of role.fields.all) {
    if (!field.isList || field.falls > 0 || !isMonotonic(field) || role.commitIndexes.hasCommitIndex(field)) continue;
    const holders = role.rows.filter((other) => role.at(field, other).number > role.at(field, row).number);
    if (holders.length !== 1) continue;
    const splits = role.fields.all.filter((candidate) =>
      rivalsOf(change, candidate).some((rival) => rival !== holders[0]),
    );
    hazards.push({ kind: 'lead', traits: [field.hash, splits.length], holders });
  }
}

/**
 * `minority`: no majority has the items that a node has committed. `dispute`: another node has different items at those
 * positions. `diverged`: the lists differ only in uncommitted items, or only in a counter of each item.
 */
function addDisputes(change: Change, field: Field, hazards: Hazard[]): void {
  const { role, row } = change;
  const ownReading = role.at(field, row);
  const committed = Math.min(role.committedOf(field, row), ownReading.number);
  const committedHolders = holdersOf(role, field, ownReading, committed);
  if (2 * committedHolders.length <= role.rows.length) {
    hazards.push({ kind: 'minority', traits: [field.hash, committedHolders.length], holders: committedHolders });
  }
  for (const other of role.rows) {
    const otherReading = role.at(field, other);
    if (!hasConflict(ownReading, otherReading)) continue;
    const shared = commonLengthOf(ownReading, otherReading);
    const end = Math.max(committed, shared + 1);
    const isAlike = areAlike(ownReading, otherReading, shared, end);
    const holders = holdersOf(role, field, ownReading, shared + 1);
    const shapes = [shapesIn(ownReading, shared, end), shapesIn(otherReading, shared, Infinity)];
    const traits = [
      field.hash,
      committed > shared,
      isAlike,
      holders.length,
      role.orderOfEnds(field, row, other),
      ...shapes,
    ];
    hazards.push({ kind: committed > shared && !isAlike ? 'dispute' : 'diverged', traits, holders });
  }
}
