/**
 * The abstract state of a role: a table with a row for each node, and a *column* for each relation among them.
 *
 * A column says who is ahead in a counter, whose list has diverged, or who has less than before. It leaves out the
 * values themselves, so term 7 against 6 is the same as 2 against 1. Coverage of abstract states guides better than
 * coverage of schedules: E. B. Gulcan et al., "Model-Guided Fuzzing of Distributed Systems", arXiv 2410.02307.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Situation } from './archive.ts';
import { hashOfName, mix } from './choices.ts';
import { Echoes } from './echoes.ts';
import { absent, agreed, conflict, Fields, fieldsMax, type Field, type Reading, type Readings } from './fields.ts';
import { Marks } from './marks.ts';

export interface Column {
  readonly hash: number;
  readonly codeOf: (row: number) => number;
  /** The hashed code of each row. */
  readonly codes: number[];
  /** The situation of each row's code, once it has been looked up. */
  readonly facts: (Situation | undefined)[];
}

/** Further nodes of a role are not compared. */
export const rowsMax = 7;
const columnsMax = 96;
const contrastsMax = 16;
/** Two counts are taken to have one unit if one has risen to the other so often, and in half of its rises. */
const meetingsMin = 12;
/** A count that rises this many times as often as it falls is not meant to fall. */
const risesPerFall = 6;

/** The first differences between two nodes. */
export class Contrasts {
  /** The hash of each difference, and that of the same difference with the nodes swapped. */
  readonly forth = new Int32Array(contrastsMax);
  readonly back = new Int32Array(contrastsMax);
  count = 0;

  add(hash: number, ofA: number, ofB: number): void {
    if (this.count === contrastsMax) return;
    this.forth[this.count] = mix(mix(hash, ofA), ofB);
    this.back[this.count] = mix(mix(hash, ofB), ofA);
    this.count += 1;
  }
}

const usuallyRises = ({ rises, falls, isOfNodes }: Field): boolean => !isOfNodes && (falls + 2) * risesPerFall < rises;

/** Whether a fall of this field means that a node has lost something. */
export const isMeantToRise = (field: Field): boolean => !field.isOfItem && usuallyRises(field);

export class AbstractState {
  /** The node of each row. */
  readonly ids: readonly NodeId[];
  readonly fields: Fields;
  readonly echoes: Echoes;
  readonly marks = new Marks();
  readonly columns: Column[] = [];
  /** Of every node of the role, also beyond `rowsMax`. */
  readings: Readings[];
  /** What the world knows of each node, such as that it is down. */
  readonly conditions: Column;
  /** The rows that are compared. */
  readonly rows: readonly number[];
  readonly #names: readonly number[];
  readonly #columnsOf: Column[][] = [];
  readonly #meetings = new Uint32Array(fieldsMax * fieldsMax);
  /** Pairs of fields that have one unit. */
  readonly #covers: { readonly count: Field; readonly covering: Field }[] = [];
  readonly #compared = new Set<number>();

  constructor(role: string, ids: readonly NodeId[], all: ReadonlySet<NodeId>, conditionOf: (row: number) => number) {
    this.ids = ids;
    this.fields = new Fields(role, all);
    this.echoes = new Echoes(this.fields);
    this.readings = ids.map(() => []);
    this.#names = ids.slice(0, rowsMax).map((id) => hashOfName(id));
    this.rows = [...this.#names.keys()];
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
      if (field.depth > 0) this.#addColumn(field.hash, [field], (row) => this.#standing(field, row));
    }
    return this.#columnsOf[field.index]!;
  }

  at({ index }: Field, row: number): Reading {
    return this.readings[row]![index] ?? absent;
  }

  /** The hash of a node's words, such as `leader`. */
  phaseOf(row: number): number {
    let hash = 0;
    for (const field of this.fields.all) {
      if (!field.isPhase) continue;
      const { sort, number } = this.at(field, row);
      if (sort === 'word') hash = mix(hash, number);
    }
    return hash;
  }

  settledOf(list: Field, row: number): number {
    return this.marks.settledOf(list, this.readings[row]!);
  }

  /** The lists among some fields, and those in which one of them is a mark. */
  listsAround(fields: readonly Field[]): Field[] {
    const lists = fields.filter((field) => field.isList && isMeantToRise(field));
    for (const { count, list } of this.marks.all) if (fields.includes(count) && !lists.includes(list)) lists.push(list);
    return lists;
  }

  /** Which of two nodes has the higher counts in the last item of a list. */
  orderOfEnds({ parts }: Field, rowA: number, rowB: number): number {
    let hash = 0;
    for (const part of parts) {
      if (usuallyRises(part)) hash = mix(hash, Math.sign(this.at(part, rowA).number - this.at(part, rowB).number));
    }
    return hash;
  }

  /** How a node's field compares with the same field of the others, and with its own past. */
  #standing(field: Field, row: number): number {
    const own = this.at(field, row);
    if (own.sort === 'word') return own.number;
    let code = own.sort === 'name' ? 1 : 2;
    for (let other = 0; other < this.#names.length; other += 1) {
      const theirs = this.at(field, other);
      if (theirs.sort !== own.sort) continue;
      if (own.sort === 'name' ? theirs.number === own.number : theirs.number > own.number) code += 0x10;
      if (conflict(own, theirs)) code += 0x100;
    }
    if (own.sort === 'name') return code + (own.number === this.#names[row] ? 4 : 0);
    return code + (isMeantToRise(field) && own.number < own.highest ? 4 : 0);
  }

  /** How far a node's count, such as a commit index, is covered by another field of all nodes, such as their logs. */
  #cover(count: Field, covering: Field, row: number): number {
    const needed = this.at(count, row).number;
    const own = this.at(covering, row);
    let code = Math.sign(own.number - needed);
    for (let other = 0; other < this.#names.length; other += 1) {
      const theirs = this.at(covering, other);
      if (theirs.number < needed) code += 0x10;
      if (agreed(own, theirs) < Math.min(needed, own.number, theirs.number)) code += 0x100;
    }
    return code;
  }

  /** Fills `contrasts` with how two nodes differ in their phases, and in the counts that usually rise. */
  findContrasts(rowA: number, rowB: number, contrasts: Contrasts): void {
    contrasts.count = 0;
    for (const { count, covering } of this.#covers) {
      const a = this.at(covering, rowA);
      if (a.content === undefined) continue;
      const b = this.at(covering, rowB);
      const shared = agreed(a, b);
      // The other node has all that this one counts, or too little, or something else.
      const ofA = shared >= this.at(count, rowA).number ? 0 : 1 + Number(shared < b.number);
      const ofB = shared >= this.at(count, rowB).number ? 0 : 1 + Number(shared < a.number);
      if (ofA + ofB > 0) contrasts.add(count.hash ^ covering.hash, ofA, ofB);
    }

    for (const field of this.fields.all) {
      if (!field.isPhase && !usuallyRises(field)) continue;
      const a = this.at(field, rowA);
      const b = this.at(field, rowB);
      if (a.sort !== b.sort) continue;
      if (a.sort === 'word' && field.isPhase) contrasts.add(field.hash, a.number, b.number);
      if (a.sort !== 'count' || !usuallyRises(field)) continue;
      contrasts.add(field.hash, a.number > b.number ? 1 : 0, b.number > a.number ? 1 : 0);
      if (Array.isArray(a.content) && conflict(a, b)) contrasts.add(field.hash, 2, 2);
      const lostA = a.number < a.highest ? 1 : 0;
      const lostB = b.number < b.highest ? 1 : 0;
      if (!field.isOfItem && lostA + lostB > 0) contrasts.add(~field.hash, lostA, lostB);
    }
  }

  /** Learns from a changed count whether it usually rises, and to which other counts. */
  learn(field: Field, row: number, before: Reading): void {
    const { sort, number } = this.at(field, row);
    if (sort !== 'count' || number === before.number) return;
    if (number < before.number) return void (field.falls += 1);
    field.rises += 1;
    this.marks.learn(field, this.fields.all, this.readings[row]!);
    if (number < 2 || this.columns.length >= columnsMax || field.falls * risesPerFall > field.rises) return;
    for (const other of this.fields.all) {
      if (other === field || this.at(other, row).number !== number) continue;
      const meetings = (this.#meetings[field.index * fieldsMax + other.index]! += 1);
      if (meetings < meetingsMin || 2 * meetings < field.rises) continue;
      const pair = Math.min(field.index, other.index) * fieldsMax + Math.max(field.index, other.index);
      if (this.#compared.has(pair)) continue;
      this.#compared.add(pair);
      const [count, covering] = this.at(field, row).content === undefined ? [field, other] : [other, field];
      this.#covers.push({ count, covering });
      this.#addColumn(mix(count.hash, covering.hash), [count, covering], (one) => this.#cover(count, covering, one));
    }
  }
}

/** Computes a column again, and returns whether it has changed. */
export function refresh({ hash, codes, facts, codeOf }: Column): boolean {
  let hasChanged = false;
  for (let row = 0; row < codes.length; row += 1) {
    const code = mix(hash, codeOf(row));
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
    hash = (hash + mix(sum, 0)) | 0;
  }
  return hash;
}
