/**
 * The saves of a handler role that the disk has yet to answer, as a plain value.
 *
 * A *ticket* names one save. It takes the lowest free number, because a counter would give the model checker infinitely
 * many states. The first tickets are fields of one object. Further ones are in a tree, so that a step copies only a few
 * of them.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { RecordChange } from '../../../kernel/contract.ts';
import type { IssuedCommand } from '../define.ts';

export interface AwaitedSave {
  /** The value, if a single record with a fixed key is saved; null if there are `changes`. */
  readonly value: Value;
  readonly changes?: readonly RecordChange[];
  /** What waits until the save is durable. */
  readonly commands: IssuedCommand[];
}

type Ticket = `save-${number}`;

/** The saves that a node waits for. The object is empty while no save is under way. */
export interface PendingSaves {
  readonly [ticket: Ticket]: AwaitedSave;
  readonly more?: Branch;
  /**
   * A save without changes is a barrier: it waits for all earlier saves. `count` barriers are pending, and the oldest
   * `failed` of them are behind a save that has failed, so their commands will be dropped.
   */
  readonly empty?: { readonly count: number; readonly failed: number };
}

/** `size` counts the saves below it. A branch without any is left out. */
interface Branch {
  readonly size: number;
  readonly [index: number]: Branch | AwaitedSave;
}

const width = 32;
/** The slots below one child of the root, which may have any number of children. */
const rootSpan = width * width;
const noBranch: Branch = { size: 0 };

function childOf(branch: Branch, index: number): Branch {
  const child = branch[index];
  return child !== undefined && 'size' in child ? child : noBranch;
}

function freeSlot(branch: Branch, span: number): number {
  let index = 0;
  if (span === 1) {
    while (index in branch) index += 1;
    return index;
  }
  while (childOf(branch, index).size === span) index += 1;
  return index * span + freeSlot(childOf(branch, index), span / width);
}

function saveAt(branch: Branch, span: number, slot: number): AwaitedSave | undefined {
  const child = branch[Math.floor(slot / span)];
  return child !== undefined && 'size' in child ? saveAt(child, span / width, slot % span) : child;
}

/** Fills a free slot or, without a save, frees a full one. */
function withSlot(branch: Branch, span: number, slot: number, save?: AwaitedSave): Branch | undefined {
  const size = branch.size + (save === undefined ? -1 : 1);
  if (size === 0) return undefined;
  const index = Math.floor(slot / span);
  const child = span === 1 ? save : withSlot(childOf(branch, index), span / width, slot % span, save);
  return withField<Branch, number>({ ...branch, size }, index, child);
}

/** Sets a field of a new object; undefined deletes it. */
function withField<Table, Key extends keyof Table>(copy: Table, key: Key, value: Table[Key] | undefined): Table {
  if (value === undefined) delete copy[key];
  else copy[key] = value;
  return copy;
}

/** The first tickets, by their numbers. The engine finds a field faster by a text that it has seen before. */
const firstTickets = Array.from({ length: 9 }, (_, number): Ticket => `save-${number}`);
const ticketOf = (number: number): Ticket => firstTickets[number] ?? `save-${number}`;

/** Mostly one save at most is under way, which needs no copy of a table. */
const noSaves: PendingSaves = Object.freeze({});
const oneEmpty = Object.freeze({ count: 1, failed: 0 });

function hasOnlyFirst(saves: PendingSaves): boolean {
  for (const field in saves) if (field !== 'save-1' && field !== 'empty') return false;
  return true;
}

const isEmpty = (save: AwaitedSave): boolean => save.changes?.length === 0;

/** Adds a save. `tableSize` is the number of tickets in the table, which is constant for a role. */
export function withSave(
  before: PendingSaves,
  tableSize: number,
  save: AwaitedSave,
): { saving: PendingSaves; ticket: Ticket } {
  if (before === noSaves && tableSize > 0) {
    return { saving: isEmpty(save) ? { empty: oneEmpty, 'save-1': save } : { 'save-1': save }, ticket: 'save-1' };
  }
  const { more = noBranch, empty = { count: 0, failed: 0 } } = before;
  const saving = isEmpty(save) ? { ...before, empty: { ...empty, count: empty.count + 1 } } : { ...before };
  for (let number = 1; number <= tableSize; number += 1) {
    const ticket = ticketOf(number);
    if (!(ticket in before)) return { saving: withField<PendingSaves, Ticket>(saving, ticket, save), ticket };
  }
  const slot = freeSlot(more, rootSpan);
  return {
    saving: withField(saving, 'more', withSlot(more, rootSpan, slot, save)),
    ticket: `save-${tableSize + 1 + slot}`,
  };
}

export interface EndedSave {
  readonly saving: PendingSaves;
  readonly save: AwaitedSave;
  /** False if it has failed, or has no changes and waited for one that has failed. */
  readonly isDurable: boolean;
}

/** Removes the save that the disk has answered; undefined if there is none with the ticket. */
export function withoutSave(
  before: PendingSaves,
  tableSize: number,
  ticket: string,
  isSaved: boolean,
): EndedSave | undefined {
  const { more = noBranch, empty, 'save-1': first } = before;
  if (ticket === 'save-1' && first !== undefined && hasOnlyFirst(before)) {
    return { saving: noSaves, save: first, isDurable: isSaved && (empty === undefined || empty.failed === 0) };
  }
  const number = Number(ticket.slice('save-'.length));
  const slot = number - tableSize - 1;
  const field = ticketOf(number);
  const save = slot < 0 ? before[field] : saveAt(more, rootSpan, slot);
  if (save === undefined) return undefined;
  const saving: PendingSaves =
    slot < 0
      ? withField<PendingSaves, Ticket>({ ...before }, field, undefined)
      : withField({ ...before }, 'more', withSlot(more, rootSpan, slot));
  if (empty === undefined) return { saving, save, isDurable: isSaved };
  // A disk answers in order, so all saves that are left came after this one.
  const ended = Number(isEmpty(save));
  const count = empty.count - ended;
  const failed = isSaved ? Math.max(0, empty.failed - ended) : count;
  const isDurable = isSaved && !(isEmpty(save) && empty.failed > 0);
  return { saving: withField(saving, 'empty', count === 0 ? undefined : { count, failed }), save, isDurable };
}
