/**
 * Turns the steps of a run into *situations*: hashes of what happened, abstract enough to recur. It knows no protocol.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { summaryIn } from '../../kernel/user-code/program-chart.ts';
import { shapeOfPayload } from '../../kernel/user-code/program-payloads.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { AbstractState, Contrasts, hashOfColumns, refresh, rowsMax, type Column } from './abstract-state.ts';
import type { Archive, Situation } from './archive.ts';
import { hashOfName, mix } from './choices.ts';
import { orderInEntry, rewriteOf } from './differences.ts';
import { families } from './families.ts';
import { absent, conflict, isCount, type Field, type Readings } from './fields.ts';
import { hashOfTraits, hazardsOf, type Hazard, type Row } from './hazards.ts';

/** One step of a node, as far as it has got. */
export interface WatchedStep {
  readonly node: SimNode;
  readonly event: InputEvent;
  /** The number of the step that sent its message. */
  readonly cause: number | null;
  readonly sequence: number;
  /** The hashes of the kinds of its messages, observations and other commands, each once. */
  readonly effects: number[];
  /** One hash of the kinds of its observations, or 0. */
  observed: number;
  /** The hash of the last timer that it set, or 0. */
  timer: number;
  hasSent: boolean;
}

/** What a checkpoint keeps of `Situations`. */
export interface SavedSituations {
  readonly readings: readonly (readonly Readings[])[];
  readonly starts: readonly number[];
  readonly timers: readonly number[];
  readonly story: Story;
}

type Meet = (family: number, hash: number, within?: Situation) => Situation;
/** The latest observations and starts, each with the index of its node. */
type Story = readonly { readonly node: number; readonly kind: number }[];
/** A node's row in its role, and its index among the nodes of all roles. */
type Seat = Row & { readonly index: number };

const storyLength = 4;

/** A hazard that a run has met, and the nodes on which its data depends. */
export interface Exposure {
  readonly keepers: readonly NodeId[];
  readonly hazard: Situation;
  /** The number of the step that met it first. */
  readonly step: number;
}

export class Situations {
  /** The rarest hazard with keepers that the run under way has met. */
  exposure: Exposure | undefined;
  readonly #meet: Meet;
  readonly #archive: Pick<Archive, 'find' | 'isSurelyMet'>;
  readonly #roles: AbstractState[] = [];
  readonly #seats = new Map<NodeId, Seat>();
  /** For each node, the number of the step that began its incarnation. */
  #starts: number[] = [];
  /** For each node, the hash of the last timer that it set before the step under way. */
  #timers: number[] = [];
  #story: Story = [];
  /** The lists of contrasts that this run has met. */
  readonly #metContrasts = new Set<number>();
  /** Those of the latest comparison. */
  readonly #contrasts = new Contrasts();

  /** `conditionOf` gives a code for what the world and its faults do to a node. */
  constructor(
    nodesByRole: ReadonlyMap<string, readonly NodeId[]>,
    conditionOf: (node: NodeId) => number,
    meet: Meet,
    archive: Pick<Archive, 'find' | 'isSurelyMet'>,
  ) {
    this.#meet = meet;
    this.#archive = archive;
    const all = new Set([...nodesByRole.values()].flat());
    for (const [name, ids] of nodesByRole) {
      const role = new AbstractState(name, ids, all, (row) => conditionOf(ids[row]!));
      this.#roles.push(role);
      for (const [row, id] of ids.entries()) this.#seats.set(id, { index: this.#seats.size, role, row });
    }
  }

  /** Takes a finished step, and returns its hash. A step that is only repeated meets no situations. */
  follow(step: WatchedStep, isRepeated: boolean): number {
    const seat = this.#seats.get(step.node.id)!;
    const hash = this.#follow(step, seat, isRepeated);
    if (step.timer !== 0) this.#timers[seat.index] = step.timer;
    return hash;
  }

  #follow(step: WatchedStep, seat: Seat, isRepeated: boolean): number {
    const { role, row } = seat;
    const before = role.readings[row]!;
    const changed: Field[] = [];
    const isStart = step.event.type === 'start';
    if (isStart) this.#starts[seat.index] = step.sequence;
    // A node that starts has yet to read its disk.
    else if (step.node.up) role.readings[row] = role.fields.read(stateOf(step.node), before, changed);
    const isTold = this.#tell(seat, isStart ? 1 : step.observed);
    if (isRepeated) return 0;
    const after = role.readings[row]!;
    const type = hashOfName(step.event.type);
    const input = this.#hashOfInput(step, seat, before);
    let hash = input;
    for (const effect of step.effects) hash = (hash + effect) | 0;
    for (const field of changed) {
      const change = changeOf(field, before, after);
      hash = (hash + change) | 0;
      this.#meet(families.fact, mix(type, change));
    }
    if (step.observed !== 0) this.#meet(families.fact, mix(input, step.observed));
    this.#meetUnlessMet(families.step, hash);
    if (isTold) this.#meet(families.story, hashOfStory(this.#story));
    if (row >= rowsMax || (changed.length === 0 && !isStart)) return hash;
    const isRestart = step.event.type === 'restored';
    // A restart says nothing about how a field usually changes.
    for (const field of isRestart ? [] : changed) {
      role.learn(field, row, before[field.index] ?? absent);
    }
    this.#compare(seat, changed, hash);
    const sender = this.#seats.get(String(step.event['from']));
    for (const hazard of hazardsOf({ role, row, step, before, fields: changed, isRestart, sender })) {
      this.#meetHazard(hazard, step, seat);
    }
    return hash;
  }

  /** Skips a situation that this run has surely met. Facts are never skipped: each rare one extends the run. */
  #meetUnlessMet(family: number, hash: number): void {
    if (!this.#archive.isSurelyMet(family, hash)) this.#meet(family, hash);
  }

  /** A hazard has variants, and each of those has one for every abstract state. */
  #meetHazard(
    { kind, traits, details, keepers = [] }: Hazard,
    { event, observed, sequence }: WatchedStep,
    seat: Seat,
  ): void {
    const hash = hashOfTraits(hashOfName(kind) + seat.role.conditions.hash, traits);
    if (kind === 'diverged') return void this.#meet(families.fact, hash);
    const hazard = this.#meet(families.hazard, hash);
    const setting = mix(hashOfName(event.type) + observed, this.#hashOfPhases(seat));
    const variant = this.#meet(families.sequel, mix(hashOfTraits(hash, details), setting), hazard);
    this.#meet(families.sequel, mix(variant.key, hashOfColumns(seat.role.columns)), variant);
    if (keepers.length === 0 || hazard.runs > (this.exposure?.hazard.runs ?? Infinity)) return;
    const step = hazard === this.exposure?.hazard ? this.exposure.step : sequence;
    this.exposure = { hazard, keepers: keepers.map((row) => seat.role.ids[row]!), step };
  }

  /** What a node and its peers are doing. The latest timer tells a leader from a follower where no field does. */
  #hashOfPhases({ role, row, index }: Seat): number {
    let hash = 0;
    for (const other of role.rows) {
      const timer = this.#timers[index - row + other]!;
      hash += mix(mix(role.phaseOf(other), timer), Number(other === row));
    }
    return hash | 0;
  }

  /** The number of the step that began a node's incarnation. */
  startOf(node: NodeId): number {
    return this.#starts[this.#seats.get(node)!.index]!;
  }

  /** Adds to the story, and returns whether that has changed it. */
  #tell({ index: node }: Seat, kind: number): boolean {
    if (kind === 0 || this.#story.some((one) => one.kind === kind && one.node === node)) return false;
    this.#story = [...this.#story.slice(1 - storyLength), { node, kind }];
    return true;
  }

  /** The kind of an input, how its counts compare with the node's own, and whether it comes from before a restart. */
  #hashOfInput(step: WatchedStep, { role, index }: Seat, before: Readings): number {
    const { event, cause } = step;
    const { type, message, from, name } = event;
    let hash = mix(role.conditions.hash, hashOfName(type === 'operation' ? String(name) : type));
    if (!isRecord(message) || cause === null) return hash;
    const sender = this.#seats.get(String(from));
    hash = mix(hash, Number(cause < this.#starts[index]!) + 2 * Number(cause < this.#starts[sender?.index ?? index]!));
    // The numbers of a program's segment are ports and offsets.
    if (step.node.hosted.role.isProgram === true) return mix(hash, hashOfName(shapeOfPayload(message)));
    for (const key in message) {
      const value = message[key];
      if (isCount(value)) sender?.role.echoes.learn(key, value, sender.role.readings[sender.row]!);
      const field = isCount(value) ? role.echoes.fieldOf(key) : undefined;
      if (value === true) hash += hashOfName(key);
      else if (field !== undefined) {
        hash += mix(field.hash, Math.sign(Number(value) - (before[field.index] ?? absent).number));
      }
    }
    return hash | 0;
  }

  /** Compares a node that has changed with the others of its role. */
  #compare({ role, row }: Seat, fields: readonly Field[], step: number): void {
    const changed: Column[] = refresh(role.conditions) ? [role.conditions] : [];
    for (const field of fields) {
      for (const column of role.columnsOf(field)) if (refresh(column)) changed.push(column);
      if (role.at(field, row).content instanceof Map) this.#meetRewrites(role, row, field, step);
    }
    if (changed.length === 0) return;

    for (const column of changed) {
      const { codes, facts } = column;
      for (let at = 0; at < codes.length; at += 1) {
        facts[at] = at > 0 && codes[at] === codes[at - 1] ? facts[at - 1] : this.#meet(families.fact, codes[at]!);
      }
      this.#meetUnlessMet(families.column, hashOfColumns([column]));
    }
    for (const other of role.rows) if (other !== row) this.#meetContrasts(role, row, other);
    const rarest = this.#rarestFact(role);
    if (rarest !== undefined) this.#meet(families.sequel, mix(rarest.key, step), rarest);
  }

  /** Meets the ways in which a node's table differs from those of the others. */
  #meetRewrites(role: AbstractState, row: number, field: Field, step: number): void {
    let sum = step;
    for (const other of role.rows) {
      if (other === row) continue;
      const rewrite = mix(field.hash, rewriteOf(role.at(field, row), role.at(field, other)));
      this.#meet(families.fact, rewrite);
      sum = (sum + rewrite) | 0;
    }
    this.#meetUnlessMet(families.contrast, sum);
  }

  /** Meets each pair of differences between two nodes. */
  #meetContrasts(role: AbstractState, row: number, other: number): void {
    role.findContrasts(row, other, this.#contrasts);
    const { forth, back, count } = this.#contrasts;
    let whole = 0;
    for (let index = 0; index < count; index += 1) whole = mix(whole, forth[index]!);
    if (this.#metContrasts.has(whole >> 1)) return;
    this.#metContrasts.add(whole >> 1);

    for (let a = 1; a < count; a += 1) {
      for (let b = 0; b < a; b += 1) {
        this.#meetUnlessMet(
          families.contrast,
          (mix((forth[a]! + forth[b]!) | 0, 0) + mix((back[a]! + back[b]!) | 0, 0)) | 0,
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

  save(): SavedSituations {
    return {
      readings: this.#roles.map(({ readings }) => [...readings]),
      starts: [...this.#starts],
      timers: [...this.#timers],
      story: this.#story,
    };
  }

  /** Goes on from a checkpoint, or from the start. */
  load(saved: SavedSituations | undefined): void {
    this.#starts = saved === undefined ? Array.from(this.#seats, () => 0) : [...saved.starts];
    this.#timers = saved === undefined ? Array.from(this.#seats, () => 0) : [...saved.timers];
    this.exposure = undefined;
    this.#metContrasts.clear();
    this.#story = saved?.story ?? [];
    for (const [index, role] of this.#roles.entries()) {
      role.readings = role.readings.map((_, row) => saved?.readings[index]![row] ?? []);
      for (const column of role.columns) refresh(column);
    }
  }
}

const programStates = new WeakMap<ValueMap, ValueMap>();

/** Each kind of observation is a field. The shapes of logged lines count as observations of their own. */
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

/** Whether a field rose, fell, was overwritten, or which word it became. */
function changeOf({ index, hash }: Field, earlier: Readings, later: Readings): number {
  const before = earlier[index] ?? absent;
  const after = later[index]!;
  if (after.sort === 'name') return hash;
  if (after.sort === 'word') return mix(hash, after.number);
  return mix(
    hash + orderInEntry(before, after),
    Math.sign(after.number - before.number) + (conflict(before, after) ? 8 + rewriteOf(before, after) : 4),
  );
}

function hashOfStory(story: Story): number {
  return story.reduce((hash, { node, kind }) => mix(hash, kind + story.findIndex((one) => one.node === node)), 0);
}
