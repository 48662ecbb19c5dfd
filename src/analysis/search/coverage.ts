/**
 * Measures the coverage of a run. It turns each step into *situations*: hashes of what happened, which are abstract
 * enough to recur in other runs. families.ts lists their kinds. Nothing here knows any particular protocol.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { summaryIn } from '../../kernel/user-code/program-chart.ts';
import { shapeOfPayload } from '../../kernel/user-code/program-payloads.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { AbstractState, hashOfColumns, NodeDifferences, refresh, rowsMax, type Column } from './abstract-state.ts';
import type { Archive, Situation } from './archive.ts';
import { hashOfEntryChange, orderInEntry } from './differences.ts';
import { families } from './families.ts';
import { absent, hasConflict, isCounter, type Field, type Readings } from './fields.ts';
import { hashOfName, mixHash } from './hashes.ts';
import { hashOfTraits, hazardsOf, type Hazard, type Row } from './hazards.ts';

/** What has been recorded so far about one step of a node. */
export interface WatchedStep {
  readonly node: SimNode;
  readonly event: InputEvent;
  /** The sequence number of the step that sent this step's message. */
  readonly cause: number | null;
  readonly sequence: number;
  /** The distinct hashes of the kinds of the step's messages, observations and other commands. */
  readonly effects: number[];
  /** One hash of the kinds of the step's observations, or 0 if it made none. */
  observed: number;
  /** The hash of the last timer that the step set, or 0 if it set none. */
  timer: number;
  hasSent: boolean;
}

/** What a checkpoint keeps of a `CoverageTracker`. */
export interface SavedCoverage {
  readonly readings: readonly (readonly Readings[])[];
  readonly starts: readonly number[];
  readonly timers: readonly number[];
  readonly history: ObservationHistory;
}

type Meet = (family: number, hash: number, within?: Situation) => Situation;
/** The latest observations and starts, each with the index of its node. */
type ObservationHistory = readonly { readonly node: number; readonly kind: number }[];
/** A node's row in its role, and its index among the nodes of all roles. */
type NodePosition = Row & { readonly index: number };

const historyLength = 4;

/** A hazard that a run has met, and the nodes on which its data depends. */
export interface MetHazard {
  readonly holders: readonly NodeId[];
  readonly hazard: Situation;
  /** The sequence number of the step that first met the hazard. */
  readonly step: number;
}

/** Follows the states of all nodes through a run, and reports the situations of each step to `meet`. */
export class CoverageTracker {
  /** Of the hazards that name the holders of their data, the rarest that the current run has met. */
  rarestHazard: MetHazard | undefined;
  readonly #meet: Meet;
  readonly #archive: Pick<Archive, 'find' | 'isSurelyMet'>;
  readonly #roles: AbstractState[] = [];
  readonly #positions = new Map<NodeId, NodePosition>();
  /** For each node, the number of the step that began its incarnation. */
  #starts: number[] = [];
  /** For each node, the hash of the last timer that it set before the step under way. */
  #timers: number[] = [];
  #history: ObservationHistory = [];
  /** The hashes of the lists of differences that this run has met, so that no list is expanded into pairs twice. */
  readonly #metDifferences = new Set<number>();
  /** A reused buffer for the differences of the latest comparison. */
  readonly #differences = new NodeDifferences();

  /** `conditionOf` gives a code for what the world and its faults do to a node. */
  constructor(
    nodesByRole: ReadonlyMap<string, readonly NodeId[]>,
    conditionOf: (node: NodeId) => number,
    meet: Meet,
    archive: Pick<Archive, 'find' | 'isSurelyMet'>,
  ) {
    this.#meet = meet;
    this.#archive = archive;
    const allNodes = new Set([...nodesByRole.values()].flat());
    for (const [name, ids] of nodesByRole) {
      const role = new AbstractState(name, ids, allNodes, (row) => conditionOf(ids[row]!));
      this.#roles.push(role);
      for (const [row, id] of ids.entries()) this.#positions.set(id, { index: this.#positions.size, role, row });
    }
  }

  /**
   * Records the situations of a finished step, and returns the step's hash. A replayed step only updates the readings.
   */
  recordStep(step: WatchedStep, isReplayed: boolean): number {
    const position = this.#positions.get(step.node.id)!;
    const hash = this.#meetSituations(step, position, isReplayed);
    if (step.timer !== 0) this.#timers[position.index] = step.timer;
    return hash;
  }

  #meetSituations(step: WatchedStep, position: NodePosition, isReplayed: boolean): number {
    const { role, row } = position;
    const before = role.readings[row]!;
    const changed: Field[] = [];
    const isStart = step.event.type === 'start';
    if (isStart) this.#starts[position.index] = step.sequence;
    // A starting node has not yet read its disk, so its empty state would look like a loss.
    else if (step.node.up) role.readings[row] = role.fields.read(stateOf(step.node), before, changed);
    const hasHistoryChanged = this.#addToHistory(position, isStart ? 1 : step.observed);
    if (isReplayed) return 0;
    const after = role.readings[row]!;
    const type = hashOfName(step.event.type);
    const input = this.#hashOfInput(step, position, before);
    let hash = input;
    for (const effect of step.effects) hash = (hash + effect) | 0;
    for (const field of changed) {
      const change = changeOf(field, before, after);
      hash = (hash + change) | 0;
      this.#meet(families.fact, mixHash(type, change));
    }
    if (step.observed !== 0) this.#meet(families.fact, mixHash(input, step.observed));
    this.#meetUnlessMet(families.step, hash);
    if (hasHistoryChanged) this.#meet(families.history, hashOfHistory(this.#history));
    if (row >= rowsMax || (changed.length === 0 && !isStart)) return hash;
    const isRestart = step.event.type === 'restored';
    // A restart says nothing about how a field usually changes.
    if (!isRestart) {
      for (const field of changed) role.learn(field, row, before[field.index] ?? absent);
    }
    this.#compare(position, changed, hash);
    const sender = this.#positions.get(String(step.event['from']));
    for (const hazard of hazardsOf({ role, row, step, before, fields: changed, isRestart, sender })) {
      this.#meetHazard(hazard, step, position);
    }
    return hash;
  }

  /**
   * Records a situation, unless this run has surely met it. Facts are always recorded, because each rare fact extends
   * the run.
   */
  #meetUnlessMet(family: number, hash: number): void {
    if (!this.#archive.isSurelyMet(family, hash)) this.#meet(family, hash);
  }

  /**
   * Records a hazard at three levels of detail: the hazard, its variant, and that variant in the role's abstract state.
   */
  #meetHazard(
    { kind, traits, details, holders = [] }: Hazard,
    { event, observed, sequence }: WatchedStep,
    position: NodePosition,
  ): void {
    const hash = hashOfTraits(hashOfName(kind) + position.role.conditions.hash, traits);
    if (kind === 'diverged') return void this.#meet(families.fact, hash);
    const hazard = this.#meet(families.hazard, hash);
    const setting = mixHash(hashOfName(event.type) + observed, this.#hashOfPhases(position));
    const variant = this.#meet(families.followUp, mixHash(hashOfTraits(hash, details), setting), hazard);
    this.#meet(families.followUp, mixHash(variant.key, hashOfColumns(position.role.columns)), variant);
    if (holders.length === 0 || hazard.runs > (this.rarestHazard?.hazard.runs ?? Infinity)) return;
    const step = hazard === this.rarestHazard?.hazard ? this.rarestHazard.step : sequence;
    this.rarestHazard = { hazard, holders: holders.map((row) => position.role.ids[row]!), step };
  }

  /**
   * Hashes what a node and its peers are doing. The latest timer distinguishes a leader from a follower if no field
   * does.
   */
  #hashOfPhases({ role, row, index }: NodePosition): number {
    let hash = 0;
    for (const other of role.rows) {
      const timer = this.#timers[index - row + other]!;
      hash += mixHash(mixHash(role.phaseOf(other), timer), Number(other === row));
    }
    return hash | 0;
  }

  /** The number of the step that began a node's incarnation. */
  startOf(node: NodeId): number {
    return this.#starts[this.#positions.get(node)!.index]!;
  }

  /** Adds an observation or a start to the history, and returns whether the history has changed. */
  #addToHistory({ index: node }: NodePosition, kind: number): boolean {
    if (kind === 0 || this.#history.some((entry) => entry.kind === kind && entry.node === node)) return false;
    this.#history = [...this.#history.slice(1 - historyLength), { node, kind }];
    return true;
  }

  /**
   * Hashes the kind of an input, how its counters compare with the node's own, and whether it was sent before a
   * restart.
   */
  #hashOfInput(step: WatchedStep, { role, index }: NodePosition, before: Readings): number {
    const { event, cause } = step;
    const { type, message, from, name } = event;
    let hash = mixHash(role.conditions.hash, hashOfName(type === 'operation' ? String(name) : type));
    if (!isRecord(message) || cause === null) return hash;
    const sender = this.#positions.get(String(from));
    hash = mixHash(
      hash,
      Number(cause < this.#starts[index]!) + 2 * Number(cause < this.#starts[sender?.index ?? index]!),
    );
    // The numbers in a program's network segment are ports and offsets, so comparing them with its state means nothing.
    if (step.node.hosted.role.isProgram === true) return mixHash(hash, hashOfName(shapeOfPayload(message)));
    for (const key in message) {
      const value = message[key];
      if (isCounter(value)) sender?.role.messageFields.learn(key, value, sender.role.readings[sender.row]!);
      const field = isCounter(value) ? role.messageFields.fieldOf(key) : undefined;
      if (value === true) hash += hashOfName(key);
      else if (field !== undefined) {
        hash += mixHash(field.hash, Math.sign(Number(value) - (before[field.index] ?? absent).number));
      }
    }
    return hash | 0;
  }

  /** Compares a node that has changed with the other nodes of its role. */
  #compare({ role, row }: NodePosition, fields: readonly Field[], step: number): void {
    const changed: Column[] = refresh(role.conditions) ? [role.conditions] : [];
    for (const field of fields) {
      for (const column of role.columnsOf(field)) if (refresh(column)) changed.push(column);
      if (role.at(field, row).content instanceof Map) this.#meetEntryChanges(role, row, field, step);
    }
    if (changed.length === 0) return;

    for (const column of changed) {
      const { codes, facts } = column;
      for (let at = 0; at < codes.length; at += 1) {
        facts[at] = at > 0 && codes[at] === codes[at - 1] ? facts[at - 1] : this.#meet(families.fact, codes[at]!);
      }
      this.#meetUnlessMet(families.column, hashOfColumns([column]));
    }
    for (const other of role.rows) if (other !== row) this.#meetDifferences(role, row, other);
    const rarest = this.#rarestFact(role);
    if (rarest !== undefined) this.#meet(families.followUp, mixHash(rarest.key, step), rarest);
  }

  /** Records the ways in which a node's table differs from the tables of its peers. */
  #meetEntryChanges(role: AbstractState, row: number, field: Field, step: number): void {
    let sum = step;
    for (const other of role.rows) {
      if (other === row) continue;
      const entryChange = mixHash(field.hash, hashOfEntryChange(role.at(field, row), role.at(field, other)));
      this.#meet(families.fact, entryChange);
      sum = (sum + entryChange) | 0;
    }
    this.#meetUnlessMet(families.difference, sum);
  }

  /** Records each pair of differences between two nodes, such as a later term together with a shorter log. */
  #meetDifferences(role: AbstractState, row: number, other: number): void {
    role.findDifferences(row, other, this.#differences);
    const { hashes, swappedHashes, count } = this.#differences;
    let listHash = 0;
    for (let index = 0; index < count; index += 1) listHash = mixHash(listHash, hashes[index]!);
    if (this.#metDifferences.has(listHash >> 1)) return;
    this.#metDifferences.add(listHash >> 1);

    for (let a = 1; a < count; a += 1) {
      for (let b = 0; b < a; b += 1) {
        this.#meetUnlessMet(
          families.difference,
          (mixHash((hashes[a]! + hashes[b]!) | 0, 0) + mixHash((swappedHashes[a]! + swappedHashes[b]!) | 0, 0)) | 0,
        );
      }
    }
  }

  #rarestFact({ columns }: AbstractState): Situation | undefined {
    let rarest: Situation | undefined;
    for (const { codes, facts } of columns) {
      for (let row = 0; row < facts.length; row += 1) {
        let fact = facts[row];
        if (fact === undefined || fact.isEvicted) fact = facts[row] = this.#archive.find(families.fact, codes[row]!);
        if (fact !== undefined && (rarest === undefined || fact.runs < rarest.runs)) rarest = fact;
      }
    }
    return rarest;
  }

  save(): SavedCoverage {
    return {
      readings: this.#roles.map(({ readings }) => [...readings]),
      starts: [...this.#starts],
      timers: [...this.#timers],
      history: this.#history,
    };
  }

  /** Restores a checkpoint, or resets the tracker to the start of a run. */
  load(saved: SavedCoverage | undefined): void {
    this.#starts = saved === undefined ? Array.from(this.#positions, () => 0) : [...saved.starts];
    this.#timers = saved === undefined ? Array.from(this.#positions, () => 0) : [...saved.timers];
    this.rarestHazard = undefined;
    this.#metDifferences.clear();
    this.#history = saved?.history ?? [];
    for (const [index, role] of this.#roles.entries()) {
      role.readings = role.readings.map((_, row) => saved?.readings[index]![row] ?? []);
      for (const column of role.columns) refresh(column);
    }
  }
}

const programStates = new WeakMap<ValueMap, ValueMap>();

/**
 * A program's state is hidden, so each kind of its observations serves as a field, as does each shape of a logged line.
 */
function stateOfProgram(summary: ValueMap): ValueMap {
  const { observed, pendingSyncs = 0, openHandles = 0 } = summary;
  const state = programStates.get(summary) ?? {
    isSyncing: pendingSyncs !== 0,
    isRunning: openHandles !== 0,
    ...(observed as ValueMap),
  };
  programStates.set(summary, state);
  return state;
}

/** The `state` of a handler role, or the context and the active states of a chart. */
function stateOf({ hosted }: SimNode): Value {
  const context: Value = hosted.context ?? hosted.charts[0]?.context;
  if (!isRecord(context)) return null;
  const summary = summaryIn(context);
  if (summary !== undefined) return stateOfProgram(summary);
  if ('periods' in context && 'saving' in context) return context['state']!;
  return { ...context, $states: hosted.charts[0]!.value };
}

/** Hashes how a field has changed: whether it rose, fell or was overwritten, or which value an enum took. */
function changeOf({ index, hash }: Field, earlier: Readings, later: Readings): number {
  const before = earlier[index] ?? absent;
  const after = later[index]!;
  if (after.kind === 'id') return hash;
  if (after.kind === 'enum') return mixHash(hash, after.number);
  return mixHash(
    hash + orderInEntry(before, after),
    Math.sign(after.number - before.number) + (hasConflict(before, after) ? 8 + hashOfEntryChange(before, after) : 4),
  );
}

function hashOfHistory(history: ObservationHistory): number {
  return history.reduce(
    (hash, { node, kind }) => mixHash(hash, kind + history.findIndex((entry) => entry.node === node)),
    0,
  );
}
