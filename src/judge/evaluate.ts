/**
 * Folds a run's observations into findings.
 *
 * An observation costs only the properties that watch its kind. Observations of adversaries do not count;
 * those that a world makes of itself (kinds that begin with `world-`) always count. The whole state is a
 * plain value, so that a checkpoint can store it. The evaluation has no effect on the run: its caller decides
 * whether to stop at the first failure.
 */
import { assert, present } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import {
  PropertyFailed,
  checkKind,
  factOf,
  applyProperty,
  type Fact,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../kernel/properties.ts';
import { checkAnswer, UserMistake } from '../kernel/user-code/user-calls.ts';
import { fromPlain, toPlain } from '../kernel/values/rich-values.ts';
import { isWorldKind } from '../kernel/verdicts/world-kinds.ts';
import { runEndedKind } from './measures.ts';
import type { DeclaredFault, PropertyTally, RunEnd, Standing } from './tally.ts';
import { concludedWords, type Finding, type VerdictClass } from './verdict.ts';

/** A property that a scenario states; `breaks` says that this run must violate it. */
export interface Expectation {
  readonly property: Property;
  readonly breaks: boolean;
}

export interface EvaluationOptions {
  /** Properties that hold in every run that has their roles. */
  readonly invariants: readonly Property[];
  /** Properties of this scenario. A property with the name of an invariant replaces that invariant. */
  readonly expectations: readonly Expectation[];
  readonly faults: readonly DeclaredFault[];
  /** Whether calls are drawn, so that an inconclusive history makes the run vacuous. */
  readonly hasWorkload?: boolean;
  /** The file of each property where it is known, for messages about errors in it. */
  readonly files?: ReadonlyMap<string, string>;
  /** Describes what a property threw, with its place in the code. */
  readonly thrownWords?: (thrown: unknown) => string;
}

/** What was found in a run, with the counts that verdict.json shows. */
export interface EvaluationSummary {
  readonly findings: readonly Finding[];
  /** How often each `sometimes` held. */
  readonly sometimes: Readonly<Record<string, number>>;
  /** How often each declared fault hit. */
  readonly faultHits: Readonly<Record<string, number>>;
  /** Invariants whose antecedent never fired: reported, but no failure of the scenario. */
  readonly unexercised: readonly string[];
}

/** Whether a run has put one expectation to the test. */
export interface Judgement {
  /** `always`, `sometimes`, `eventually`, `atEnd`, `breaks`, or `call` for the `expect` of a call. */
  readonly kind: string;
  readonly name: string;
  /** False for an invariant that the scenario does not state. */
  readonly isRequired: boolean;
  /** For a `sometimes`: whether it held. */
  readonly isJudged: boolean;
  /** Why it was not judged; empty if it was, or gave no reason. */
  readonly because: string;
  /** Of an `always` in a complete run in which a fault hit: whether it applied after the first one. */
  readonly isJudgedAfterFault?: boolean;
  /** Of an `eventually` on a measure that met its bound, and misses it at the end: the final value, in words. */
  readonly lapse?: string;
}

type SlotState = {
  state: Value;
  applied: number;
  held: number;
  expired: boolean;
  finding: Finding | null;
  standing: Standing | null;
};

/** One property of the run, with what it has seen so far. `PropertyTally` of tally.ts explains the fields. */
interface Slot extends SlotState {
  readonly property: Property;
  readonly stated: boolean;
  readonly breaks: boolean;
}

/** Judges one run: it gives each observation to the properties that watch its kind, and collects their findings. */
export class Evaluation {
  readonly #slots: readonly Slot[];
  readonly #watchers = new Map<string, Slot[]>();
  readonly #faults: readonly DeclaredFault[];
  readonly #faultHits = new Map<string, number>();
  readonly #files: ReadonlyMap<string, string>;
  readonly #thrownWords: (thrown: unknown) => string;
  readonly #hasWorkload: boolean;

  constructor(options: EvaluationOptions) {
    const { invariants, expectations, faults, files = new Map(), thrownWords = String } = options;
    this.#hasWorkload = options.hasWorkload === true;
    this.#files = files;
    this.#thrownWords = thrownWords;
    const stated = new Set(expectations.map(({ property }) => property.name));
    this.#slots = [
      ...invariants
        .filter(({ name }) => !stated.has(name))
        .map((property) => this.#newSlot(property, { stated: false, breaks: false })),
      ...expectations.map(({ property, breaks }) => this.#newSlot(property, { stated: true, breaks })),
    ];
    const names = new Set(this.#slots.map(({ property }) => property.name));
    assert(names.size === this.#slots.length, 'two expectations of one run have the same name');
    for (const slot of this.#slots) {
      for (const kind of new Set(slot.property.watches)) {
        const watchers = this.#watchers.get(kind);
        if (watchers === undefined) this.#watchers.set(kind, [slot]);
        else watchers.push(slot);
      }
    }
    this.#faults = faults;
    for (const { id } of faults) this.#faultHits.set(id, 0);
  }

  /** Whether any property reads a kind; a world can skip observations that no property reads. */
  watches(kind: string): boolean {
    return kind === 'world-fault-hit' || this.#watchers.has(kind);
  }

  /** Takes the next observation of the run. */
  observe(observation: Observation): void {
    const { kind } = observation;
    const isBelieved = observation.honest || isWorldKind(kind);
    if (kind === 'world-fault-hit') {
      const fault = String(observation.data['fault']);
      this.#faultHits.set(fault, (this.#faultHits.get(fault) ?? 0) + 1);
    }
    const watchers = this.#watchers.get(kind);
    if (watchers === undefined) return;
    for (const slot of watchers) {
      if (isBelieved || slot.property.hearsAdversaries === true) this.#fold(slot, observation);
    }
  }

  #fold(slot: Slot, observation: Observation): void {
    const { property } = slot;
    if (property.kind === 'eventually' && (slot.held > 0 || slot.expired)) return; // The property is already decided.
    if (slot.finding?.class === 'crash') return;
    let outcome: PropertyOutcome;
    try {
      outcome = applyProperty(property, slot.state, observation);
    } catch (error) {
      slot.finding = this.#mistakeIn(property, observation, error);
      return;
    }
    if (!outcome.applies) {
      const { because, isInconclusive = false } = outcome;
      if ((property.kind !== 'always' && !isInconclusive) || because === undefined) return;
      slot.standing = { because, facts: [], isInconclusive };
      // An inconclusive answer makes a run with drawn calls vacuous. A run with only written calls passes with a remark
      // instead, so the answer counts as held. `applied` stays as it is, so a hunt does not count the run as judged.
      if (isInconclusive && property.kind === 'always' && !this.#hasWorkload) slot.held += 1;
      return;
    }
    slot.applied += 1;
    if (outcome.holds) {
      if (outcome.excused !== undefined) slot.standing = { because: outcome.excused, facts: [], isExcuse: true };
      slot.held += 1;
      return;
    }
    if (property.kind !== 'always' && outcome.expired !== true) {
      if (outcome.because !== undefined) slot.standing = { because: outcome.because, facts: outcome.facts ?? [] };
      return;
    }
    if (property.kind !== 'always') slot.expired = true;
    slot.finding ??= findingOf(property, observation, outcome); // The first violation explains the later ones.
  }

  #newSlot(property: Property, { stated, breaks }: Pick<Slot, 'stated' | 'breaks'>): Slot {
    const slot = {
      property,
      stated,
      breaks,
      state: null,
      applied: 0,
      held: 0,
      expired: false,
      finding: null,
      standing: null,
    };
    try {
      checkKind(property.name, property.kind);
      return { ...slot, state: checkAnswer('its `start`', property.start()) };
    } catch (error) {
      const cause =
        error instanceof UserMistake
          ? new PropertyFailed(error.message)
          : new PropertyFailed('its `start` threw', { cause: error });
      return { ...slot, finding: this.#mistakeIn(property, { at: 0, node: '', sequence: 0 }, cause) };
    }
  }

  #mistakeIn(
    { name }: Property,
    { at, node, sequence }: Pick<Observation, 'at' | 'node' | 'sequence'>,
    error: unknown,
  ): Finding {
    if (!(error instanceof PropertyFailed)) throw error;
    const file = this.#files.get(name);
    const { cause } = error;
    const thrown =
      cause === undefined ? '' : `: ${cause instanceof UserMistake ? cause.message : this.#thrownWords(cause)}`;
    const place = file === undefined ? '' : `${file}: `;
    const message = `${place}the expectation "${name}" is wrong: ${error.message}${thrown}`;
    return { class: 'crash', property: name, at, node, event: sequence, message, facts: [] };
  }

  /** Findings of properties that are already violated while the run goes on. */
  broken(): Finding[] {
    return this.#slots.flatMap(({ finding, breaks }) =>
      finding === null || (breaks && finding.class === 'fail') ? [] : [finding],
    );
  }

  /** How many observations each property has judged. */
  timesApplied(): Map<string, number> {
    return new Map(this.#slots.map(({ property, applied }) => [property.name, applied]));
  }

  /** The names of the `eventually` properties that have yet to hold. */
  listPending(): string[] {
    return this.#slots
      .filter(
        ({ property, breaks, held, expired }) => property.kind === 'eventually' && !breaks && held === 0 && !expired,
      )
      .map(({ property }) => property.name);
  }

  /** What properties that hold had to let pass. */
  listExcused(): string[] {
    return this.#slots.flatMap(({ standing }) => (standing?.isExcuse ? [standing.because] : []));
  }

  /** Whether each property was judged, once the run has ended. Only a complete run can miss something. */
  listJudgements(isComplete: boolean): Judgement[] {
    return this.#slots.map(({ property: { kind, name }, stated, breaks, applied, held, finding, standing }) => {
      const isDecided = finding !== null || (kind === 'always' ? applied : held) > 0;
      const couldMiss = kind === 'eventually' ? standing?.isInconclusive !== true : breaks;
      const isJudged = isDecided || (isComplete && couldMiss);
      const because = isJudged || kind === 'sometimes' ? '' : (standing?.because ?? '');
      return { kind: breaks ? 'breaks' : kind, name, isRequired: stated, isJudged, because };
    });
  }

  /** Ends the run and returns its findings; the caller merges them with findings from other sources. */
  finish(end: RunEnd): EvaluationSummary {
    const { sequence, at } = end;
    const finished = end.because === concludedWords && (end.stopped === undefined || end.isStopRequested === true);
    const data = { complete: end.complete, finished, unfinished: end.unfinished ?? [] };
    this.observe({ sequence, at, node: '', role: '', honest: true, kind: runEndedKind, data });
    return {
      findings: findingsAtEnd(this.#slots, this.#faults, this.#faultHits, end),
      sometimes: Object.fromEntries(
        this.#slots
          .filter(({ property }) => property.kind === 'sometimes')
          .map(({ property, held }) => [property.name, held]),
      ),
      faultHits: Object.fromEntries(this.#faultHits),
      unexercised: this.#slots
        .filter(({ stated, applied }) => !stated && applied === 0)
        .map(({ property }) => property.name),
    };
  }

  /** The whole state as a value that shares no memory with the running evaluation. */
  save(): Value {
    const properties = this.#slots.map(({ property: { name }, state, applied, held, expired, finding, standing }) => ({
      name,
      state: toPlain(state),
      applied,
      held,
      expired,
      finding,
      standing,
    }));
    const faultHits = [...this.#faultHits];
    return structuredClone({ faultHits, properties }) as unknown as Value;
  }

  /** Continues where `save` was called, with the same properties. */
  load(saved: Value): void {
    const { faultHits, properties } = structuredClone(saved) as unknown as {
      faultHits: readonly (readonly [string, number])[];
      properties: readonly (SlotState & { name: string })[];
    };
    assert(
      properties.length === this.#slots.length,
      'a checkpoint continues only with the properties it was taken with',
    );
    this.#faultHits.clear();
    for (const [fault, hits] of faultHits) this.#faultHits.set(fault, hits);
    for (let index = 0; index < this.#slots.length; index += 1) {
      const slot = present(this.#slots[index], 'a property of the checkpoint');
      const { name, ...state } = properties[index]!;
      assert(name === slot.property.name, `the checkpoint has "${name}" where this run has "${slot.property.name}"`);
      Object.assign(slot, state, { state: fromPlain(state.state) });
    }
  }
}

function findingOf(property: Property, observation: Observation, outcome: PropertyOutcome): Finding {
  const { at, node, sequence } = outcome.failedAt ?? observation;
  const { timeline, signature } = outcome;
  const verdict = outcome.isUndecided === true ? 'bounded' : (outcome.verdict ?? 'fail');
  const facts = outcome.facts ?? [wordlessFact(observation, node)];
  const message = outcome.because ?? `the expectation "${property.name}" does not hold`;
  return {
    class: verdict,
    property: property.name,
    at,
    node,
    event: sequence,
    message,
    facts,
    ...(signature !== undefined && { signature }),
    ...(timeline && { timeline }),
  };
}

/** A property that named no facts is reported with the observation that it refused. */
function wordlessFact(observation: Observation, node: NodeId): Fact {
  return factOf(observation, `${node === '' ? 'the world' : node} said ${observation.kind}`);
}

// Decides each property and fault at the end of a run:
//
// - A violated `always` is `fail`, whenever it happened.
// - An `eventually` whose bound passed with the wrong value is `fail`; one that was still undecided when the
//   run ended is `stalled`, because the run stopped making progress towards it.
// - A `sometimes` that never held, a stated `always` whose antecedent never fired, and a written fault
//   that hit nothing are `vacuous`: the run passed without exercising what it was written to test. Where
//   faults were drawn at random, no single run has to show every `sometimes`: a hunt judges them over all its
//   runs.
// - `expect: breaks X` turns a violation of X into a pass and its absence into `fail`.
// - A property whose own code failed is `crash`, and one that is undecided is `bounded`, also under `expect: breaks`.
//
// Findings about missing observations name the reason why the nodes stopped early. An interrupted run gets no such
// findings.

/** All findings of a run, in the order of its properties and then of its faults. */
export function findingsAtEnd(
  tallies: readonly PropertyTally[],
  faults: readonly DeclaredFault[],
  faultHits: ReadonlyMap<string, number>,
  end: RunEnd,
): Finding[] {
  const findings: Finding[] = [];
  for (const tally of tallies) {
    if (tally.finding?.class === 'crash' || tally.finding?.class === 'bounded') {
      findings.push(tally.finding);
      continue;
    }
    if (tally.property.kind === 'sometimes' && !tally.breaks && faults.some(({ drawn }) => drawn)) continue;
    const found = tally.breaks ? breakFinding(tally, end) : tallyFinding(tally, end);
    if (found !== undefined) findings.push(found);
  }
  if (!end.complete) return findings;
  for (const { id, drawn } of faults) {
    if (drawn || (faultHits.get(id) ?? 0) > 0) continue;
    findings.push(absence('vacuous', `fault ${id} hits something`, `the fault "${id}" hit nothing`, end));
  }
  return findings;
}

function tallyFinding(tally: PropertyTally, end: RunEnd): Finding | undefined {
  if (tally.finding !== null) return tally.finding;
  if (!end.complete || tally.held > 0) return undefined;
  const { name, kind } = tally.property;
  if (kind === 'eventually' && tally.standing?.isInconclusive !== true) return stalledFinding(tally, end);
  if (kind === 'sometimes') return absence('vacuous', name, 'this never happened', end);
  // An invariant applies to every run, so one that was never exercised in this run is reported without a
  // finding.
  if (!tally.stated && tally.standing?.isInconclusive !== true) return undefined;
  return absence('vacuous', name, tally.standing?.because ?? 'no observation ever exercised this expectation', end);
}

function stalledFinding({ property, standing }: PropertyTally, end: RunEnd): Finding {
  const message = `still not true when the run ended because ${end.because}`;
  if (standing === null) return absence('stalled', property.name, message, end);
  return absence('stalled', property.name, `${message}: ${standing.because}`, end, standing.facts);
}

/** A property is broken when it is violated (`always`) or was never fulfilled (the other kinds). */
function breakFinding(tally: PropertyTally, end: RunEnd): Finding | undefined {
  if (tally.property.kind === 'eventually' && tally.standing?.isInconclusive === true) return tallyFinding(tally, end);
  const broken = tally.finding !== null || (tally.property.kind !== 'always' && tally.held === 0);
  if (broken || !end.complete) return undefined;
  const because = tally.applied === 0 ? 'its antecedent never fired' : `it held ${tally.held} times`;
  return absence('fail', tally.property.name, `this run had to break it, and did not: ${because}`, end);
}

/** Adds the reason for an early stop to a finding about a missing observation, unless it has it already. */
function absence(
  verdict: VerdictClass,
  property: string,
  message: string,
  end: RunEnd,
  facts: readonly Fact[] = [],
): Finding {
  const { stopped } = end;
  const finding = { class: verdict, property, at: end.at, node: '', event: end.sequence, message, facts };
  if (stopped === undefined || message.includes(stopped.words)) return finding;
  return { ...finding, message: `${message}: ${stopped.words}`, facts: [...facts, stopped] };
}
