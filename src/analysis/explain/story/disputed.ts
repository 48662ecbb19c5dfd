/**
 * Finds the *disputed values*, which a failure is about, and recognizes them in states, disks and messages.
 *
 * They are taken from the observations in the finding's facts, or from the calls of a non-linearizable history. A
 * *distinct* value, which is a text or a large number, is recognized anywhere. A small number or the id of a node could
 * mean anything. It therefore counts only under its field name in the observation, and under field names that usually
 * have the same value in the steps before such an observation.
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
  /** The field names under which the value counts; null for any name. */
  readonly names: ReadonlySet<string> | null;
  /**
   * Set if the value has several fields, such as a client and its request. One object must have all of these fields.
   */
  readonly fields?: readonly Leaf[];
  /**
   * How loosely the value is related to the failure. It is lowest if the facts disagree on the value and the failure's
   * message names it.
   */
  readonly remoteness: number;
}

/**
 * The finding, and the recorded steps of the failing run. `watches` are the kinds that the failed property observes.
 */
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
/**
 * If more than this many names agree with a field that never varies, its value is merely common, and the names are
 * ignored.
 */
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

/**
 * Returns a test of whether a finding's text mentions a leaf's value. The first 8 digits of a hexadecimal value
 * suffice.
 */
function mentionedBy({ message, facts, timeline }: Finding): (leaf: Leaf) => boolean {
  const text = [message, ...[...facts, ...(timeline?.calls ?? [])].map(({ words }) => words)].join(' ');
  const tokens = new Set(text.split(/[^\p{L}\w-]+/u));
  return ({ value }) =>
    tokens.has(String(value)) ||
    (typeof value === 'string' &&
      value.length > 2 &&
      text.includes(/^[\da-f]+$/u.test(value) ? value.slice(0, 8) : value));
}

/**
 * If a finding names only one step: the earlier step whose observation has the most values that the finding mentions.
 */
export function counterpartOf({ finding, facts, watches, steps }: Evidence): number[] {
  if (facts.length !== 1 || finding.timeline !== undefined) return [];
  const isNamed = mentionedBy(finding);
  let counterpart: number[] = [];
  let mostMentions: number = 1;
  for (const { sequence, node, observed } of steps.values()) {
    const isBeforeFacts = sequence < facts[0]!;
    if (!isBeforeFacts) continue;
    for (const { kind, fields } of observed) {
      const mentionCount = watches.has(kind) ? leavesOf([fields, node]).filter(isNamed).length : 0;
      if (mentionCount >= mostMentions) [counterpart, mostMentions] = [[sequence], mentionCount];
    }
  }
  return counterpart;
}

/** The disputed values of a finding: tuples of fields first, then single values by their remoteness. */
export function disputedValuesOf(evidence: Evidence): DisputedValue[] {
  const { timeline } = evidence.finding;
  const isNamed = mentionedBy(evidence.finding);
  const sides = sidesOf(evidence, isNamed);
  const candidates = new Map<string, { leaf: Leaf; kind: string; remoteness: number }>();
  const wordsOfSides = (timeline === undefined ? sides : sides.filter(({ kind }) => kind === 'operation')).map(
    ({ fields }) => new Set(leavesOf(fields).map(wordsOf)),
  );
  for (const { kind, fields, node } of sides) {
    for (const leaf of leavesOf(fields)) {
      if (leaf.value === null || leaf.value === '' || leaf.value === node) continue;
      if (kind === endedKind && ['name', 'outcome', 'reason', 'isUnexpected'].includes(leaf.name)) continue;
      const isShared = wordsOfSides.every((side) => side.has(wordsOf(leaf)));
      const remoteness = (isNamed(leaf) ? 0 : 4) + (isShared ? 2 : 0) + (isDistinct(leaf) ? 0 : 1);
      candidates.set(wordsOf(leaf), { leaf, kind, remoteness });
    }
  }
  for (const { leaf, remoteness } of [...findMissingInputs(evidence), ...findQuotedState(evidence)]) {
    if (isDistinct(leaf)) candidates.set(wordsOf(leaf), { leaf, kind: '', remoteness });
  }
  const tuples = new Map<string, DisputedValue>();
  for (const fields of tuplesOf(sides, evidence)) {
    const { name, value } = fields[0]!;
    const words = `(${fields.map((field) => (typeof field.value === 'string' ? field.value : wordsOf(field))).join(' ')})`;
    const remoteness = Math.min(...fields.map((field) => candidates.get(wordsOf(field))?.remoteness ?? Infinity)) - 1;
    tuples.set(words, { value, words, names: new Set([name]), fields, remoteness });
  }
  for (const field of [...tuples.values()].flatMap(({ fields = [] }) => fields)) candidates.delete(wordsOf(field));
  const nearest = [...candidates].sort(([, a], [, b]) => a.remoteness - b.remoteness).slice(0, valuesMax);
  const singles = nearest.map(([words, { leaf, kind, remoteness }]) => {
    const names = isDistinct(leaf) ? null : namesOf(leaf.name, kind, evidence);
    return { value: leaf.value, words, names, remoteness };
  });
  return [
    ...tuples.values(),
    ...singles.filter((single) => singles.find((other) => areAlike(single, other)) === single),
  ];
}

/** A disputed value that is in no fact's observation, with a remoteness that ranks it among the observed values. */
type Candidate = Pick<DisputedValue, 'remoteness'> & { readonly leaf: Leaf };

/**
 * Finds the latest inputs of answered calls that the last fact's result lacks. A read may be wrong because it omits
 * them.
 */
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

  const readLeaves = [...leavesOf(read['result']), ...(inputs.get(read['call']) ?? [])];
  const readValues = new Set(readLeaves.map(({ value }) => value));
  const missing = [...steps.values()]
    .flatMap(listAnswers)
    .flatMap(({ call }) => inputs.get(call) ?? [])
    .filter((leaf) => isDistinct(leaf) && !readValues.has(leaf.value));

  const isInMessage = mentionedBy({ ...finding, facts: [] });
  const mentioned = missing.filter(isInMessage);
  if (mentioned.length > 0) return mentioned.map((leaf) => ({ leaf, remoteness: 0 }));

  // The message names no missing input. They then rank high only if the result is a list of which it names nothing
  // either.
  const remoteness = Array.isArray(read['result']) && !readLeaves.some(isInMessage) ? 1 : remotenessMax;
  return missing.slice(-missingInputsMax).map((leaf) => ({ leaf, remoteness }));
}

/**
 * The texts in nodes' states that the message of a failed property of states quotes. They rank before all other values.
 */
function findQuotedState({ finding, watches, steps }: Evidence): Candidate[] {
  if (![...watches].some(isStateKind)) return [];

  const quoted = new Set(finding.message.match(/"[^"]+"/gu));
  const leaves = [...steps.values()].flatMap((step) => writtenBy(step).filter(({ value }) => quoted.has(`"${value}"`)));
  return leaves.map((leaf) => ({ leaf, remoteness: -1 }));
}

const areAlike = (first: DisputedValue, other: DisputedValue): boolean =>
  first.value === other.value && (first.names === null || [...first.names].some((name) => other.names?.has(name)));

/**
 * For each side, the largest set of its fields that some node stores together in one object, if none of them is
 * distinct.
 */
function tuplesOf(sides: readonly Said[], { steps }: Evidence): Leaf[][] {
  const written = [...steps.values()].flatMap(({ changes }) => changes.flatMap(({ after }) => leavesOf(after)));
  const holders = new Set(written.map(({ holder }) => holder).filter((holder) => holder !== undefined));
  return sides.slice(-valuesMax).flatMap(({ fields }) => {
    const leaves = leavesOf(fields).filter(({ holder }) => holder !== undefined);
    let largestTuple: Leaf[] = [];
    for (const holder of holders) {
      const common = leaves.filter(({ name }) => Object.hasOwn(holder, name));
      if (common.length > largestTuple.length && common.every(({ name, value }) => holder[name] === value)) {
        largestTuple = common;
      }
    }
    return largestTuple.length > 1 && !largestTuple.some(isDistinct) ? [largestTuple] : [];
  });
}

function isDistinct({ value }: Leaf): boolean {
  return typeof value === 'string' ? parseNodeId(value) === undefined : Math.abs(Number(value)) > smallNumberMax;
}

function wordsOf(leaf: Leaf): string {
  const words = sketchWords(leaf.value, () => true);
  return typeof leaf.value === 'string' && isDistinct(leaf) ? `"${words}"` : `${leaf.name}=${words}`;
}

/**
 * One side of the dispute: an observation or an input. `node` is the observer, whose own id is not a disputed value.
 */
type Side = Said & { readonly node?: NodeId };

/**
 * The observation of each fact, and the input of each call of a non-linearizable history. For a crash, the step's
 * input.
 */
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
      .map((observation) => ({ ...observation, node: step.node }));
  });
  const calls = [...steps.values()].filter(({ input }) => input.kind === 'operation');
  const callInputs = (finding.timeline?.calls ?? []).flatMap(
    ({ node, calledAt }) => calls.find((step) => step.node === node && step.at >= calledAt)?.input ?? [],
  );
  return [...said, ...callInputs];
}

/** The names under which a field of a kind of observation, or of input, travels and is stored. */
function namesOf(field: string, kind: string, { steps, log }: Evidence): Set<string> {
  const saidBy = (step: FullStep): Said[] => [step.input, ...step.observed].filter((said) => said.kind === kind);
  const samples = [...steps.values()].filter((step) => saidBy(step).length > 0).slice(-samplesMax);
  const isField = ({ name }: Leaf): boolean => name === field;
  const observed = samples.flatMap(saidBy).flatMap(({ fields }) => leavesOf(fields).filter(isField));
  const isConstant = observed.every(({ value }) => value === observed[0]!.value);
  const tallies = new Map<string, { seen: number; agreed: number }>();
  for (const sample of samples) {
    const sampleLeaves = saidBy(sample).flatMap(({ fields }) => leavesOf(fields));
    const values = new Set(sampleLeaves.filter(isField).map(({ value }) => value));
    const step = log.step(sample.sequence);
    const causes = step === undefined || kind === sample.input.kind ? [] : [...directCauses(log, step, causesMax)];
    const nearbyLeaves = [sample, ...causes.flatMap(({ sequence }) => steps.get(sequence) ?? [])].flatMap(
      (nearbyStep) =>
        isConstant && kind !== 'operation' ? writtenBeside(nearbyStep, field) : leavesOfStep(nearbyStep),
    );
    for (const [name, leaves] of Map.groupBy(nearbyLeaves, (leaf) => leaf.name)) {
      // Another field of the same observation is another quantity.
      if (sampleLeaves.some((leaf) => leaf.name === name)) continue;
      const { seen, agreed } = tallies.get(name) ?? { seen: 0, agreed: 0 };
      tallies.set(name, { seen: seen + 1, agreed: agreed + Number(leaves.some(({ value }) => values.has(value))) });
    }
  }
  const agreeingNames = [...tallies].filter(
    ([, { seen, agreed }]) => agreed >= agreeingShareMin * seen && 3 * seen >= samples.length,
  );
  if (isConstant && agreeingNames.length > constantNamesMax) return new Set([field]);
  return new Set([field, ...agreeingNames.map(([name]) => name)]);
}

const leavesOfAll = (said: readonly Said[]): Leaf[] => said.flatMap(({ fields }) => leavesOf(fields));

const writtenBy = ({ changes, saves }: FullStep): Leaf[] =>
  [...changes, ...saves].flatMap((change) => leavesOfChange(change, 'after'));

const leavesOfStep = (step: FullStep): Leaf[] => [...writtenBy(step), ...leavesOfAll([step.input, ...step.sent])];

/**
 * The values that a step wrote, but only if it also sends or observes `field`. A constant field agrees with many values
 * by chance.
 */
function writtenBeside(step: FullStep, field: string): Leaf[] {
  return leavesOfAll([...step.sent, ...step.observed]).some(({ name }) => name === field) ? writtenBy(step) : [];
}
