/**
 * The values that a failure is about, and how to recognize them in states, disks and messages.
 *
 * They are taken from the observations that the property saw in its facts, or from the calls of a wrong history. A text
 * is recognized anywhere. A small number or the id of a node could be anything, so it counts only under the name that
 * the observation gives it, and under names that usually have the same value on the way to such an observation.
 */
import { endedKind } from '../../../faults/calls/plan.ts';
import type { Finding } from '../../../judge/verdict.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';
import { isStateKind } from '../../../kernel/verdicts/node-states.ts';
import { directCauses } from '../causal-past.ts';
import type { StepLog } from '../step-log.ts';
import type { Change } from './changes.ts';
import { isFieldName, leafOfKey, leavesOf, sketchWords, type Leaf } from './sketches.ts';
import type { FullStep, Said } from './step-watch.ts';

export interface DisputedValue {
  readonly value: Leaf['value'];
  readonly words: string;
  /** The names under which it counts; null for any. */
  readonly names: ReadonlySet<string> | null;
  /**
   * Set if the value has several fields, such as a client and its request. One object must have all of these fields.
   */
  readonly fields?: readonly Leaf[];
  /** Least for the values on which the facts disagree and that the failure's message names. */
  readonly remoteness: number;
}

export interface Evidence {
  readonly finding: Finding;
  readonly facts: readonly number[];
  readonly watches: ReadonlySet<string>;
  readonly log: StepLog;
  /** By sequence number, in order. */
  readonly steps: ReadonlyMap<number, FullStep>;
}

const valuesMax = 12;
const missingInputsMax = 3;
const remotenessMax = 8;
/** Names are learnt from at most `samplesMax` observations, and from `causesMax` direct causes of each. */
const samplesMax = 24;
const causesMax = 3;
const agreeingShareMin = 0.7;
/** If more names agree with a field that never varies, its value is just a common one. */
const constantNamesMax = 2;
const smallNumberMax = 999;

export class Disputed {
  readonly values: readonly DisputedValue[];
  readonly #byValue: ReadonlyMap<Leaf['value'], DisputedValue[]>;

  constructor(values: readonly DisputedValue[]) {
    this.values = values;
    this.#byValue = Map.groupBy(values, ({ value }) => value);
  }

  /** The disputed values among some leaves, each as often as it occurs. */
  among(leaves: readonly Leaf[]): DisputedValue[] {
    return leaves.flatMap((leaf) => this.#byValue.get(leaf.value)?.filter((value) => isOccurrence(leaf, value)) ?? []);
  }

  within(sketch: Value, name = ''): DisputedValue[] {
    return this.among(leavesOf(sketch, name));
  }

  readonly areIn = (sketch: Value, name = ''): boolean => this.within(sketch, name).length > 0;
}

const isOccurrence = ({ name, holder }: Leaf, { names, fields = [] }: DisputedValue): boolean =>
  names?.has(name) !== false && fields.every((field) => holder?.[field.name] === field.value);

/** The leaves on one side of a change, with the keys on its path. */
export function leavesOfChange(change: Change, side: 'before' | 'after'): Leaf[] {
  if (change[side] === undefined) return [];
  const leaves: Leaf[] = [];
  let name = '';
  for (const key of change.path.flatMap((part) => (typeof part === 'string' ? part.split('/') : []))) {
    if (isFieldName(key)) name = key;
    else leaves.push(leafOfKey(name, key));
  }
  return leavesOf(change[side], name, leaves);
}

/** Tells whether the words of a finding have a value, or the beginning of a long one. */
function namedBy({ message, facts, timeline }: Finding): (leaf: Leaf) => boolean {
  const text = [message, ...[...facts, ...(timeline?.calls ?? [])].map(({ words }) => words)].join(' ');
  const tokens = new Set(text.split(/[^\p{L}\w-]+/u));
  return ({ value }) =>
    tokens.has(String(value)) ||
    (typeof value === 'string' &&
      value.length > 2 &&
      text.includes(/^[\da-f]+$/u.test(value) ? value.slice(0, 8) : value));
}

/** Where a finding names one step only, the earlier observation that has most of the values in its words. */
export function counterpartOf({ finding, facts, watches, steps }: Evidence): number[] {
  if (facts.length !== 1 || finding.timeline !== undefined) return [];
  const isNamed = namedBy(finding);
  let counterpart: number[] = [];
  let most: number = 1;
  for (const { sequence, node, observed } of steps.values()) {
    const isBeforeFacts = sequence < facts[0]!;
    if (!isBeforeFacts) continue;
    for (const { kind, fields } of observed) {
      const named = watches.has(kind) ? leavesOf([fields, node]).filter(isNamed).length : 0;
      if (named >= most) [counterpart, most] = [[sequence], named];
    }
  }
  return counterpart;
}

export function disputedValuesOf(evidence: Evidence): DisputedValue[] {
  const { timeline } = evidence.finding;
  const isNamed = namedBy(evidence.finding);
  const sides = sidesOf(evidence, isNamed);
  const found = new Map<string, { leaf: Leaf; kind: string; remoteness: number }>();
  const wordsOfSides = (timeline === undefined ? sides : sides.filter(({ kind }) => kind === 'operation')).map(
    ({ fields }) => new Set(leavesOf(fields).map(wordsOf)),
  );
  for (const { kind, fields, node } of sides) {
    for (const leaf of leavesOf(fields)) {
      if (leaf.value === null || leaf.value === '' || leaf.value === node) continue;
      if (kind === endedKind && ['name', 'outcome', 'reason', 'isUnexpected'].includes(leaf.name)) continue;
      const isShared = wordsOfSides.every((side) => side.has(wordsOf(leaf)));
      const remoteness = (isNamed(leaf) ? 0 : 4) + (isShared ? 2 : 0) + (isDistinct(leaf) ? 0 : 1);
      found.set(wordsOf(leaf), { leaf, kind, remoteness });
    }
  }
  for (const { leaf, remoteness } of [...findMissingInputs(evidence), ...findQuotedState(evidence)]) {
    if (isDistinct(leaf)) found.set(wordsOf(leaf), { leaf, kind: '', remoteness });
  }
  const tuples = new Map<string, DisputedValue>();
  for (const fields of tuplesOf(sides, evidence)) {
    const { name, value } = fields[0]!;
    const words = `(${fields.map((field) => (typeof field.value === 'string' ? field.value : wordsOf(field))).join(' ')})`;
    const remoteness = Math.min(...fields.map((field) => found.get(wordsOf(field))?.remoteness ?? Infinity)) - 1;
    tuples.set(words, { value, words, names: new Set([name]), fields, remoteness });
  }
  for (const field of [...tuples.values()].flatMap(({ fields = [] }) => fields)) found.delete(wordsOf(field));
  const nearest = [...found].sort(([, a], [, b]) => a.remoteness - b.remoteness).slice(0, valuesMax);
  const singles = nearest.map(([words, { leaf, kind, remoteness }]) => {
    const names = isDistinct(leaf) ? null : namesOf(leaf.name, kind, evidence);
    return { value: leaf.value, words, names, remoteness };
  });
  return [...tuples.values(), ...singles.filter((one) => singles.find((other) => areAlike(one, other)) === one)];
}

/** A value that no fact's observation holds, with its rank among those that they do hold. */
type Candidate = Pick<DisputedValue, 'remoteness'> & { readonly leaf: Leaf };

/** A read may be wrong for what it lacks. These are the latest inputs of answered calls that the last fact lacks. */
function findMissingInputs({ finding, facts, watches, steps }: Evidence): Candidate[] {
  const listAnswers = ({ observed }: FullStep): ValueMap[] =>
    observed.flatMap(({ kind, fields }) =>
      kind === endedKind && isRecord(fields) && 'result' in fields ? [fields] : [],
    );
  const last = steps.get(facts.at(-1) ?? -1);
  const read = last && listAnswers(last).at(-1);
  if (read === undefined || !watches.has(endedKind) || finding.timeline !== undefined) return [];

  const inputs = new Map<Value | undefined, Leaf[]>();
  for (const { input } of steps.values()) {
    if (input.kind !== 'operation' || !isRecord(input.fields)) continue;
    const { call, ...given } = input.fields;
    inputs.set(call, leavesOf(given));
  }

  const shown = [...leavesOf(read['result']), ...(inputs.get(read['call']) ?? [])];
  const shownValues = new Set(shown.map(({ value }) => value));
  const missing = [...steps.values()]
    .flatMap(listAnswers)
    .flatMap(({ call }) => inputs.get(call) ?? [])
    .filter((leaf) => isDistinct(leaf) && !shownValues.has(leaf.value));

  const isInMessage = namedBy({ ...finding, facts: [] });
  const named = missing.filter(isInMessage);
  if (named.length > 0) return named.map((leaf) => ({ leaf, remoteness: 0 }));

  // Otherwise they come first only for a list of which the message names nothing, and else last.
  const remoteness = Array.isArray(read['result']) && !shown.some(isInMessage) ? 1 : remotenessMax;
  return missing.slice(-missingInputsMax).map((leaf) => ({ leaf, remoteness }));
}

/** The texts in the states of nodes that the message of a property of states quotes. They go before all others. */
function findQuotedState({ finding, watches, steps }: Evidence): Candidate[] {
  if (![...watches].some(isStateKind)) return [];

  const quoted = new Set(finding.message.match(/"[^"]+"/gu));
  const leaves = [...steps.values()].flatMap((step) => writtenBy(step).filter(({ value }) => quoted.has(`"${value}"`)));
  return leaves.map((leaf) => ({ leaf, remoteness: -1 }));
}

const areAlike = (one: DisputedValue, other: DisputedValue): boolean =>
  one.value === other.value && (one.names === null || [...one.names].some((name) => other.names?.has(name)));

/** For each side, the most of its indistinct fields that some node stores together as one object. */
function tuplesOf(sides: readonly Said[], { steps }: Evidence): Leaf[][] {
  const written = [...steps.values()].flatMap(({ changes }) => changes.flatMap(({ after }) => leavesOf(after)));
  const holders = new Set(written.map(({ holder }) => holder).filter((holder) => holder !== undefined));
  return sides.slice(-valuesMax).flatMap(({ fields }) => {
    const leaves = leavesOf(fields).filter(({ holder }) => holder !== undefined);
    let most: Leaf[] = [];
    for (const holder of holders) {
      const common = leaves.filter(({ name }) => Object.hasOwn(holder, name));
      if (common.length > most.length && common.every(({ name, value }) => holder[name] === value)) most = common;
    }
    return most.length > 1 && !most.some(isDistinct) ? [most] : [];
  });
}

function isDistinct({ value }: Leaf): boolean {
  return typeof value === 'string' ? parseNodeId(value) === undefined : Math.abs(Number(value)) > smallNumberMax;
}

function wordsOf(leaf: Leaf): string {
  const words = sketchWords(leaf.value, () => true);
  return typeof leaf.value === 'string' && isDistinct(leaf) ? `"${words}"` : `${leaf.name}=${words}`;
}

/** `node` has observed it. Its own id there tells who speaks, and is not in dispute. */
type Side = Said & { readonly node?: NodeId };

/** What each fact has said, and each call of a wrong history has asked. For a crash, it is the input. */
function sidesOf({ finding, facts, watches, steps }: Evidence, isNamed: (leaf: Leaf) => boolean): Side[] {
  const namedIn = ({ fields }: Said): number => leavesOf(fields).filter(isNamed).length;
  const said = facts.flatMap((fact): Side[] => {
    const step = steps.get(fact);
    if (step === undefined) return [];
    if (watches.size === 0) return [step.input];
    const watched = step.observed.filter(({ kind }) => watches.has(kind));
    // A property of states sees what the step has written.
    if (watched.length === 0 && [...watches].some(isStateKind)) {
      return [
        { kind: 'state', node: step.node, fields: writtenBy(step).map(({ name, value }) => ({ [name]: value })) },
      ];
    }
    return watched
      .toSorted((a, b) => namedIn(a) - namedIn(b))
      .slice(-1)
      .map((one) => ({ ...one, node: step.node }));
  });
  const calls = [...steps.values()].filter(({ input }) => input.kind === 'operation');
  const asked = (finding.timeline?.calls ?? []).flatMap(
    ({ node, calledAt }) => calls.find((step) => step.node === node && step.at >= calledAt)?.input ?? [],
  );
  return [...said, ...asked];
}

/** The names under which a field of a kind of observation, or of input, travels and is stored. */
function namesOf(field: string, kind: string, { steps, log }: Evidence): Set<string> {
  const saidBy = (step: FullStep): Said[] => [step.input, ...step.observed].filter((one) => one.kind === kind);
  const samples = [...steps.values()].filter((step) => saidBy(step).length > 0).slice(-samplesMax);
  const isField = ({ name }: Leaf): boolean => name === field;
  const observed = samples.flatMap(saidBy).flatMap(({ fields }) => leavesOf(fields).filter(isField));
  const isConstant = observed.every(({ value }) => value === observed[0]!.value);
  const tallies = new Map<string, { seen: number; agreed: number }>();
  for (const sample of samples) {
    const own = saidBy(sample).flatMap(({ fields }) => leavesOf(fields));
    const values = new Set(own.filter(isField).map(({ value }) => value));
    const step = log.step(sample.sequence);
    const causes = step === undefined || kind === sample.input.kind ? [] : [...directCauses(log, step, causesMax)];
    const near = [sample, ...causes.flatMap(({ sequence }) => steps.get(sequence) ?? [])].flatMap((one) =>
      isConstant && kind !== 'operation' ? writtenBeside(one, field) : leavesOfStep(one),
    );
    for (const [name, leaves] of Map.groupBy(near, (leaf) => leaf.name)) {
      // Another field of the same observation is another quantity.
      if (own.some((leaf) => leaf.name === name)) continue;
      const { seen, agreed } = tallies.get(name) ?? { seen: 0, agreed: 0 };
      tallies.set(name, { seen: seen + 1, agreed: agreed + Number(leaves.some(({ value }) => values.has(value))) });
    }
  }
  const usual = [...tallies].filter(
    ([, { seen, agreed }]) => agreed >= agreeingShareMin * seen && 3 * seen >= samples.length,
  );
  if (isConstant && usual.length > constantNamesMax) return new Set([field]);
  return new Set([field, ...usual.map(([name]) => name)]);
}

const leavesOfAll = (said: readonly Said[]): Leaf[] => said.flatMap(({ fields }) => leavesOf(fields));

const writtenBy = ({ changes, saves }: FullStep): Leaf[] =>
  [...changes, ...saves].flatMap((change) => leavesOfChange(change, 'after'));

const leavesOfStep = (step: FullStep): Leaf[] => [...writtenBy(step), ...leavesOfAll([step.input, ...step.sent])];

/** A field that never varies agrees with much by chance. Then only a step counts that also sends or observes it. */
function writtenBeside(step: FullStep, field: string): Leaf[] {
  return leavesOfAll([...step.sent, ...step.observed]).some(({ name }) => name === field) ? writtenBy(step) : [];
}
