/**
 * The abstract state of a role: a table with a row for each node, and a column for each relation among the nodes.
 *
 * A column says which node is ahead in a counter, whose list has diverged, or which node has less than before. It
 * leaves out the values themselves, so term 7 against 6 is the same as 2 against 1. Coverage of abstract states guides
 * better than coverage of schedules: E. B. Gulcan et al., "Model-Guided Fuzzing of Distributed Systems", arXiv
 * 2410.02307.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Situation } from './archive.ts';
import { CommitIndexes } from './commit-indexes.ts';
import {
  absent,
  commonLengthOf,
  Fields,
  fieldsMax,
  hasConflict,
  type Field,
  type Reading,
  type Readings,
} from './fields.ts';
import { hashOfName, mixHash } from './hashes.ts';
import { MessageFields } from './message-fields.ts';

/** One relation among the nodes, such as the order of their terms. `codeOf` encodes a node's place in it. */
export interface Column {
  readonly hash: number;
  readonly codeOf: (row: number) => number;
  /** The hashed code of each row. */
  readonly codes: number[];
  /** The situation of each row's code, once it has been looked up. */
  readonly facts: (Situation | undefined)[];
}

/** Only the first seven nodes of a role are compared. */
export const rowsMax = 7;
const columnsMax = 96;
const differencesMax = 16;
/**
 * Two counters are assumed to count the same thing once the first has risen to the second's value this often, and in at
 * least half of its rises.
 */
const matchesMin = 12;
/** A counter that rises this many times as often as it falls is taken to be monotonic. */
const risesPerFall = 6;

/** The first `differencesMax` differences between two nodes. */
export class NodeDifferences {
  /** The hash of each difference, and the hash of the same difference with the nodes swapped. */
  readonly hashes = new Int32Array(differencesMax);
  readonly swappedHashes = new Int32Array(differencesMax);
  count = 0;

  add(hash: number, codeA: number, codeB: number): void {
    if (this.count === differencesMax) return;
    this.hashes[this.count] = mixHash(mixHash(hash, codeA), codeB);
    this.swappedHashes[this.count] = mixHash(mixHash(hash, codeB), codeA);
    this.count += 1;
  }
}

const usuallyRises = ({ rises, falls, isOfNodes }: Field): boolean => !isOfNodes && (falls + 2) * risesPerFall < rises;

/** Whether a field normally only grows, so that a fall means that its node has lost something. */
export const isMonotonic = (field: Field): boolean => !field.isOfItem && usuallyRises(field);

/** The table of one role. It gains columns as the search learns which fields the role's state has. */
export class AbstractState {
  /** The node of each row. */
  readonly ids: readonly NodeId[];
  readonly fields: Fields;
  readonly messageFields: MessageFields;
  readonly commitIndexes = new CommitIndexes();
  readonly columns: Column[] = [];
  /** The latest state of every node of the role, including the nodes beyond `rowsMax`. */
  readings: Readings[];
  /** The column that says what faults have done to each node, such as that it is down. */
  readonly conditions: Column;
  /** The rows that are compared. */
  readonly rows: readonly number[];
  readonly #idHashes: readonly number[];
  readonly #columnsOf: Column[][] = [];
  readonly #matches = new Uint32Array(fieldsMax * fieldsMax);
  /** Pairs of fields that count the same thing, such as a commit index (`count`) and a log (`covering`). */
  readonly #relatedFields: { readonly count: Field; readonly covering: Field }[] = [];
  readonly #relatedPairs = new Set<number>();

  constructor(
    role: string,
    ids: readonly NodeId[],
    allNodes: ReadonlySet<NodeId>,
    conditionOf: (row: number) => number,
  ) {
    this.ids = ids;
    this.fields = new Fields(role, allNodes);
    this.messageFields = new MessageFields(this.fields);
    this.readings = ids.map(() => []);
    this.#idHashes = ids.slice(0, rowsMax).map((id) => hashOfName(id));
    this.rows = [...this.#idHashes.keys()];
    this.conditions = this.#addColumn(hashOfName(role), [], conditionOf);
  }

  #addColumn(hash: number, fields: readonly Field[], codeOf: Column['codeOf']): Column {
    const column = { hash, codeOf, codes: this.rows.map(() => 0), facts: this.rows.map(() => undefined) };
    this.columns.push(column);
    for (const field of fields) this.columnsOf(field).push(column);
    refresh(column);
    return column;
  }

  /** The columns that depend on a field. */
  columnsOf(field: Field): Column[] {
    if (this.#columnsOf[field.index] === undefined) {
      this.#columnsOf[field.index] = [];
      if (field.depth > 0) this.#addColumn(field.hash, [field], (row) => this.#encodeRank(field, row));
    }
    return this.#columnsOf[field.index]!;
  }

  at({ index }: Field, row: number): Reading {
    return this.readings[row]![index] ?? absent;
  }

  /** The hash of the values of a node's enums, such as `leader`. */
  phaseOf(row: number): number {
    let hash = 0;
    for (const field of this.fields.all) {
      if (!field.isPhase) continue;
      const { kind, number } = this.at(field, row);
      if (kind === 'enum') hash = mixHash(hash, number);
    }
    return hash;
  }

  committedOf(list: Field, row: number): number {
    return this.commitIndexes.committedOf(list, this.readings[row]!);
  }

  /** The growing lists among `fields`, and the lists whose commit index is among `fields`. */
  listsAround(fields: readonly Field[]): Field[] {
    const lists = fields.filter((field) => field.isList && isMonotonic(field));
    for (const { count, list } of this.commitIndexes.all) {
      if (fields.includes(count) && !lists.includes(list)) lists.push(list);
    }
    return lists;
  }

  /**
   * Hashes which of two nodes has the higher counters in the last item of a list, such as the term of its last entry.
   */
  orderOfEnds({ parts }: Field, rowA: number, rowB: number): number {
    let hash = 0;
    for (const part of parts) {
      if (usuallyRises(part)) hash = mixHash(hash, Math.sign(this.at(part, rowA).number - this.at(part, rowB).number));
    }
    return hash;
  }

  /** Encodes how a node's field compares with the same field of the other nodes, and with its own past. */
  #encodeRank(field: Field, row: number): number {
    const ownReading = this.at(field, row);
    if (ownReading.kind === 'enum') return ownReading.number;
    let code = ownReading.kind === 'id' ? 1 : 2;
    for (let other = 0; other < this.#idHashes.length; other += 1) {
      const otherReading = this.at(field, other);
      if (otherReading.kind !== ownReading.kind) continue;
      const isSameIdOrAhead =
        ownReading.kind === 'id' ? otherReading.number === ownReading.number : otherReading.number > ownReading.number;
      if (isSameIdOrAhead) code += 0x10;
      if (hasConflict(ownReading, otherReading)) code += 0x100;
    }
    if (ownReading.kind === 'id') return code + (ownReading.number === this.#idHashes[row] ? 4 : 0);
    return code + (isMonotonic(field) && ownReading.number < ownReading.highest ? 4 : 0);
  }

  /** Encodes how many nodes lack what a node's counter refers to, such as the log entries up to its commit index. */
  #encodeReplication(count: Field, covering: Field, row: number): number {
    const needed = this.at(count, row).number;
    const ownReading = this.at(covering, row);
    let code = Math.sign(ownReading.number - needed);
    for (let other = 0; other < this.#idHashes.length; other += 1) {
      const otherReading = this.at(covering, other);
      if (otherReading.number < needed) code += 0x10;
      if (commonLengthOf(ownReading, otherReading) < Math.min(needed, ownReading.number, otherReading.number)) {
        code += 0x100;
      }
    }
    return code;
  }

  /** Fills `differences` with how two nodes differ in their phases, and in the counters that usually rise. */
  findDifferences(rowA: number, rowB: number, differences: NodeDifferences): void {
    differences.count = 0;
    for (const { count, covering } of this.#relatedFields) {
      const a = this.at(covering, rowA);
      if (a.content === undefined) continue;
      const b = this.at(covering, rowB);
      const shared = commonLengthOf(a, b);
      // 0: the other node has all the items that this node counts. 1: it has too few items. 2: it has different items.
      const codeA = shared >= this.at(count, rowA).number ? 0 : 1 + Number(shared < b.number);
      const codeB = shared >= this.at(count, rowB).number ? 0 : 1 + Number(shared < a.number);
      if (codeA + codeB > 0) differences.add(count.hash ^ covering.hash, codeA, codeB);
    }

    for (const field of this.fields.all) {
      if (!field.isPhase && !usuallyRises(field)) continue;
      const a = this.at(field, rowA);
      const b = this.at(field, rowB);
      if (a.kind !== b.kind) continue;
      if (a.kind === 'enum' && field.isPhase) differences.add(field.hash, a.number, b.number);
      if (a.kind !== 'counter' || !usuallyRises(field)) continue;
      differences.add(field.hash, a.number > b.number ? 1 : 0, b.number > a.number ? 1 : 0);
      if (Array.isArray(a.content) && hasConflict(a, b)) differences.add(field.hash, 2, 2);
      const lostA = a.number < a.highest ? 1 : 0;
      const lostB = b.number < b.highest ? 1 : 0;
      if (!field.isOfItem && lostA + lostB > 0) differences.add(~field.hash, lostA, lostB);
    }
  }

  /** Learns from a changed counter whether it usually rises, and which other fields count the same thing. */
  learn(field: Field, row: number, before: Reading): void {
    const { kind, number } = this.at(field, row);
    if (kind !== 'counter' || number === before.number) return;
    if (number < before.number) return void (field.falls += 1);
    field.rises += 1;
    this.commitIndexes.learn(field, this.fields.all, this.readings[row]!);
    if (number < 2 || this.columns.length >= columnsMax || field.falls * risesPerFall > field.rises) return;
    for (const other of this.fields.all) {
      if (other === field || this.at(other, row).number !== number) continue;
      const matches = (this.#matches[field.index * fieldsMax + other.index]! += 1);
      if (matches < matchesMin || 2 * matches < field.rises) continue;
      const pair = Math.min(field.index, other.index) * fieldsMax + Math.max(field.index, other.index);
      if (this.#relatedPairs.has(pair)) continue;
      this.#relatedPairs.add(pair);
      const [count, covering] = this.at(field, row).content === undefined ? [field, other] : [other, field];
      this.#relatedFields.push({ count, covering });
      this.#addColumn(mixHash(count.hash, covering.hash), [count, covering], (columnRow) =>
        this.#encodeReplication(count, covering, columnRow),
      );
    }
  }
}

/** Computes a column again, and returns whether it has changed. */
export function refresh({ hash, codes, facts, codeOf }: Column): boolean {
  let hasChanged = false;
  for (let row = 0; row < codes.length; row += 1) {
    const code = mixHash(hash, codeOf(row));
    if (code === codes[row]) continue;
    hasChanged = true;
    facts[row] = undefined;
    codes[row] = code;
  }
  return hasChanged;
}

/** The hash of some columns. It is a sum, so the order of the nodes does not matter. */
export function hashOfColumns(columns: readonly Column[]): number {
  let hash = 0;
  for (let row = 0; row < (columns[0]?.codes.length ?? 0); row += 1) {
    let sum = 0;
    for (const { codes } of columns) sum = (sum + codes[row]!) | 0;
    hash = (hash + mixHash(sum, 0)) | 0;
  }
  return hash;
}
