/** Histories of calls, written or drawn, and what a ready checker says of them. */
import { counterChecker } from '../../../src/checker/ready/counter.ts';
import { checkerProperty } from '../../../src/checker/ready/history-property.ts';
import { mapOperations } from '../../../src/checker/ready/mapping.ts';
import { queueChecker } from '../../../src/checker/ready/queue.ts';
import { setSessionChecker, storeSessionChecker } from '../../../src/checker/ready/read-your-writes.ts';
import { ResultReader } from '../../../src/checker/ready/results.ts';
import { setChecker } from '../../../src/checker/ready/set.ts';
import { Evaluation } from '../../../src/judge/evaluate.ts';
import type { Finding } from '../../../src/judge/verdict.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import type { Observation, Property } from '../../../src/kernel/properties.ts';
import { observed } from '../../support/simulations/observations.ts';

export interface TestCall {
  readonly name: string;
  readonly value?: Value;
  readonly result?: Value;
  readonly outcome?: 'answered' | 'declined' | 'unknown';
  readonly reason?: string;
  readonly client?: string;
  readonly node?: string;
}

export type TimedCall = TestCall & { readonly from: number; readonly to: number };

export const settledAt = 1_000_000;

const kinds = {
  set: ['set', 'add remove has', 'read'],
  counter: ['counter', 'add subtract', 'read'],
  queue: ['queue', 'push', 'pop'],
  'acked queue': ['queue', 'push ack', 'pop'],
  'store session': ['store', 'put', 'read delete'],
  'set session': ['set', 'add remove', 'read'],
} as const;

export type Kind = keyof typeof kinds;

export const spell = (name: string, value: string): string => `${name}=${value}`;

function propertyOf(kind: Kind, options: object): Property {
  const [type, withValue, without] = kinds[kind];
  const sign = (names: string, fields: string[]) =>
    names.split(' ').map((name) => [name, { fields, changes: true }] as const);
  const signatures = new Map([...sign(withValue, ['value']), ...sign(without, [])]);
  const mapping = mapOperations({ type, options, signatures, spell });
  const reader = new ResultReader(mapping, spell, false);

  if (kind === 'set') return checkerProperty(kind, setChecker(reader, options), mapping, reader);
  if (type === 'set') return checkerProperty(kind, setSessionChecker(reader, options), mapping, reader);
  if (type === 'counter') return checkerProperty(kind, counterChecker(reader, options), mapping, reader);
  if (type === 'queue') return checkerProperty(kind, queueChecker(reader, options, mapping), mapping, reader);
  return checkerProperty(kind, storeSessionChecker(reader, options), mapping, reader);
}

/** Calls that follow each other, before and after the system has settled. */
export function inTurn(ordinary: readonly TestCall[], final: readonly TestCall[] = []): TimedCall[] {
  const timed = (calls: readonly TestCall[], start: number): TimedCall[] =>
    calls.map((call, index) => ({ ...call, from: start + 2 * index + 1, to: start + 2 * index + 2 }));
  return [...timed(ordinary, 0), ...timed(final, settledAt)];
}

function observationsOf(calls: readonly TimedCall[]): Observation[] {
  const ofCalls = calls.flatMap(({ from, to, name, value = null, client = 'c1', node = 'n-00', ...end }, index) => [
    observed(from, node, 'world-operation-called', { call: `${index}`, client, name, input: { value } }),
    observed(to, node, 'world-operation-ended', { call: `${index}`, name, outcome: 'answered', ...end }),
  ]);
  const phases = [observed(settledAt, '', 'world-settled'), observed(2 * settledAt, '', 'world-verified')];
  return [...ofCalls, ...phases].sort((a, b) => a.sequence - b.sequence);
}

/** The first finding. The state goes through a checkpoint after `restoredAfter` steps. */
export function findFirst(
  kind: Kind,
  calls: readonly TimedCall[],
  options: object = {},
  restoredAfter = 3,
  hasWorkload = false,
): Finding | undefined {
  const expectations = [{ property: propertyOf(kind, options), breaks: false }];
  const evaluation = new Evaluation({ invariants: [], faults: [], expectations, hasWorkload });
  for (const [index, observation] of observationsOf(calls).entries()) {
    if (index === restoredAfter) evaluation.load(evaluation.save());
    evaluation.observe(observation);
  }

  return evaluation.finish({ sequence: 0, at: 0, complete: true, because: '' }).findings[0];
}

/** `pass`, or the class and message of the first finding. */
export function judge(...words: Parameters<typeof findFirst>): string {
  const finding = findFirst(...words);
  return finding === undefined ? 'pass' : `${finding.class}: ${finding.message}`;
}
