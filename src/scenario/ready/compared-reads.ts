/**
 * Collects the final reads that `converges` compares, and the evidence that the data which they read have ever changed.
 */
import { classifyDecline, withErrorAsDecline } from '../../faults/calls/expected-ends.ts';
import { isFinalCall } from '../../faults/calls/plan.ts';
import { valueText } from '../../judge/first-difference.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { isList } from '../../kernel/collections/sparse-tree.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { factOf, type Fact, type Observation } from '../../kernel/properties.ts';
import { abridged, printable } from '../../kernel/text/plain-words.ts';
import { readBigIntDigits, isRecord } from '../../kernel/values/rich-values.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import { identityOf, normalize, type Tolerance } from './value-difference.ts';

/** What one node returned for a read, or has in a field. `value` is present only for an answer. */
export type NodeValue = {
  readonly outcome: WorldData['world-operation-ended']['outcome'];
  readonly value?: Value;
  /** Whether a decline says that there is nothing to read. */
  readonly isAbsent?: boolean;
  readonly fact: Readonly<Fact>;
};

/** One read with one input. */
type Read = {
  readonly name: string;
  readonly input: ValueMap;
  /** The identity of the first result, and how many writes had been answered by then. */
  first?: { readonly identity: string; readonly writes: number };
  /** Whether two results of the read ever differed. */
  hasVaried: boolean;
  /** The end of the last final call at each node. */
  readonly finals: Record<NodeId, NodeValue>;
};

/** What `converges` remembers of the calls of a run. */
export type ReadLog = {
  /** The inputs of the open calls. */
  readonly inputs: Record<string, ValueMap>;
  readonly reads: Record<string, Read>;
  /** The words and numbers in the inputs of the writes that were not declined. */
  readonly written: string[];
  answeredWrites: number;
  /**
   * Whether a final call may have written. Later reads are then not compared, because the nodes have had no time to
   * agree.
   */
  isDisturbed: boolean;
  hasFinalCalls: boolean;
};

/** How `converges` treats the operations. It ignores an operation that is in neither set. */
export interface ReadRules extends Tolerance {
  readonly compared: ReadonlySet<string>;
  readonly writes: ReadonlySet<string>;
  /** The roles whose living nodes must all be compared, besides the roles of the nodes that were read. */
  readonly roles: readonly string[];
}

/** The most written words and numbers that are kept as evidence. */
const writtenMax = 100_000;

/** The log of a run that has made no call. */
export const emptyReadLog = (): ReadLog => ({
  inputs: {},
  reads: {},
  written: [],
  answeredWrites: 0,
  isDisturbed: false,
  hasFinalCalls: false,
});

/** A read as a call in code: `list()`, or `get({"key":"a"})`. */
export const readText = ({ name, input }: Pick<Read, 'name' | 'input'>): string =>
  `${name}(${Object.keys(input).length === 0 ? '' : valueText(input)})`;

/** Records the end of a call whose input is in the log. */
export function noteCallEnd(
  log: ReadLog,
  rules: ReadRules,
  observation: Observation,
  end: WorldData['world-operation-ended'],
): void {
  const { call, name, outcome, result = null, reason = '' } = withErrorAsDecline(end);
  const input = log.inputs[call] ?? {};
  delete log.inputs[call];
  log.hasFinalCalls ||= isFinalCall(call);
  if (rules.writes.has(name) && outcome !== 'declined') {
    log.isDisturbed ||= log.hasFinalCalls;
    if (outcome === 'answered') log.answeredWrites += 1;
    for (const word of wordsIn(input).slice(0, writtenMax - log.written.length)) log.written.push(word);
  }
  if (!rules.compared.has(name) || log.isDisturbed) return;

  const read = (log.reads[identityOf([name, input])] ??= { name, input, hasVaried: false, finals: {} });
  if (read.hasVaried && !isFinalCall(call)) return;
  const value = outcome === 'answered' ? normalize(result, rules) : undefined;
  if (value !== undefined) {
    const identity = identityOf(value);
    read.first ??= { identity, writes: log.answeredWrites };
    read.hasVaried ||= read.first.identity !== identity;
  }
  if (!isFinalCall(call)) return;

  const failure = `was ${outcome === 'declined' ? 'declined' : 'left open'} (${printable(abridged(reason, 200))})`;
  const fact = factOf(observation, `${readText(read)} ${value === undefined ? failure : `gave ${valueText(result)}`}`);
  const isAbsent = classifyDecline(reason) === 'absence';
  read.finals[observation.node] = { outcome, fact, isAbsent, ...(value !== undefined && { value }) };
}

/**
 * Whether one of these reads proves that something changed: it gave another result before, or its final result contains
 * a part of a write. A count or `true` proves it too, unless the read gave the same result before the last write.
 */
export function showsChange(log: ReadLog, reads: readonly Read[]): boolean {
  const written = new Set(log.written);
  return reads.some(({ input, first, hasVaried, finals }) => {
    const value = Object.values(finals)[0]?.value;
    const inputWords = new Set(wordsIn(input));
    const words = wordsIn(value).filter((word) => !inputWords.has(word));
    if (hasVaried || words.some((word) => written.has(word))) return true;

    const isCount = value === true || words.some((word) => /^\d+$/u.test(word));
    return isCount && log.answeredWrites > 0 && first?.writes === log.answeredWrites;
  });
}

/** The words and numbers in a value, other than 0 and the names of its fields. */
function wordsIn(value: Value | undefined): string[] {
  if (isList(value)) return value.flatMap(wordsIn);
  if (value instanceof Uint8Array) return value.length === 0 ? [] : [`#${identityOf(value)}`];
  if (isRecord(value) && readBigIntDigits(value) === undefined) {
    return Object.entries(value).flatMap(([field, part]) => (field === '$rich' ? [] : wordsIn(part)));
  }
  const text = typeof value === 'string' || typeof value === 'number' ? String(value) : (readBigIntDigits(value) ?? '');
  return text.split(/[\s\p{P}]+/u).filter((word) => word !== '' && word !== '0');
}
