/**
 * Interns the states of the properties of protocols/learning/round-commit as numbers. A *memory* is the state of all
 * those properties after one path.
 *
 * Properties are evaluated at every observation, as in a run. Their memory is part of the model's state, so a violation
 * that depends on much earlier events is found too. The exploration of a path ends at its first violation.
 */
import { encode, type Value, type ValueMap } from '../../../../kernel/codec.ts';
import { toHex } from '../../../../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { roundCommitProtocol } from '../../../../protocols/learning/round-commit/protocol.ts';
import { Numbering, PairTable } from './numbering.ts';
import type { Reaction } from './seat.ts';

const promises = roundCommitProtocol.invariants;

/** Whether a property is only about elections; each member that it observes is in the observed term. */
const electionKinds: ReadonlySet<string> = new Set(['vote-granted', 'leader-elected', 'member-returned']);
const isOfElections = promises.map(({ watches }) => watches.every((kind) => electionKinds.has(kind)));

/** What each property remembers, and which property does not hold, if any. */
export type Memory = {
  readonly remembered: readonly Value[];
  readonly broken: { readonly promise: string; readonly because: string } | null;
};

type Recorded = { readonly place: number; readonly facts: Reaction['recorded'] };

export class Memories {
  readonly #members: readonly NodeId[];
  readonly #memories = new Numbering<Memory>();
  readonly #recorded = new Numbering<Recorded>();
  readonly #observed = new PairTable();
  readonly #recent = new PairTable();

  constructor(members: readonly NodeId[]) {
    this.#members = members;
  }

  memory(number: number): Memory {
    return this.#memories.value(number);
  }

  numberMemory(memory: Memory): number {
    return this.#memories.number(keyOfMemory(memory), () => memory);
  }

  /** The number of what the member at `place` recorded in one step; −1 for nothing. */
  numberRecorded(place: number, facts: Reaction['recorded']): number {
    if (facts.length === 0) return -1;
    return this.#recorded.number(toHex(encode([place, facts])), () => ({ place, facts }));
  }

  /** What is remembered of what was observed before the first state. */
  after(history: readonly Observation[]): number {
    const nothing: Memory = { remembered: promises.map((promise) => promise.start()), broken: null };
    return this.numberMemory(history.reduce(judgeObservation, nothing));
  }

  /** Whether recording this (−1 for nothing) leaves all that is remembered as it is. */
  knows(memory: number, recorded: number): boolean {
    return recorded < 0 || this.observed(memory, recorded) === memory;
  }

  /**
   * The memory without elections before `term`, which make no difference once every member is in that term for good.
   */
  electionsSince(memory: number, term: number): number {
    return this.#recent.get(memory, term, () => {
      const { remembered, broken } = this.memory(memory);
      const recent = remembered.map((one, index) => (isOfElections[index] ? sinceTerm(one, term) : one));
      return this.numberMemory({ remembered: recent, broken });
    });
  }

  /** What is remembered after something more was recorded. */
  observed(memory: number, recorded: number): number {
    return this.#observed.get(memory, recorded, () => {
      const { place, facts } = this.#recorded.value(recorded);
      const node = this.#members[place]!;
      const role = parseNodeId(node)?.role ?? '';
      const observations = facts.map(({ kind, data }) => ({
        sequence: 0,
        at: 0,
        node,
        role,
        honest: true,
        kind,
        data,
      }));
      return this.numberMemory(observations.reduce(judgeObservation, this.memory(memory)));
    });
  }
}

/** What a property remembers of terms from `term` on; it keeps them by name (invariants.ts). */
function sinceTerm(value: Value, term: number): Value {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) return value;
  const isEarlier = (name: string): boolean => name.startsWith('term ') && Number(name.slice('term '.length)) < term;
  const kept = Object.entries(value as ValueMap).filter(([name]) => !isEarlier(name));
  return Object.fromEntries(kept.map(([name, one]) => [name, sinceTerm(one, term)]));
}

/** Equal for memories from which the same follows. */
export function keyOfMemory({ remembered, broken }: Memory): string {
  return toHex(encode([withoutWords(remembered), broken?.promise ?? null]));
}

/** The memory after one more observation. */
function judgeObservation(memory: Memory, observation: Observation): Memory {
  if (memory.broken !== null) return memory;
  // A property changes what it remembers in place.
  const remembered = structuredClone(memory.remembered) as Value[];
  for (const [index, promise] of promises.entries()) {
    if (!promise.watches.includes(observation.kind)) continue;
    const { applies, holds, because } = promise.observe(remembered[index]!, observation);
    if (applies && !holds) {
      return { remembered, broken: { promise: promise.name, because: because ?? 'it does not hold' } };
    }
  }
  return { remembered, broken: null };
}

/** What a property remembers but for who said it first and in which words, on which nothing depends. */
function withoutWords(value: Value): Value {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(withoutWords);
  const kept = Object.entries(value as { [key: string]: Value }).filter(
    ([name]) => name !== 'words' && name !== 'node',
  );
  return Object.fromEntries(kept.map(([name, one]) => [name, withoutWords(one)]));
}
