/** States of live nodes, from journals whose order and times the test decides. */
import { always, protocol, role } from 'orrery';
import { expect, test } from 'vitest';
import { Evaluation } from '../../../src/judge/evaluate.ts';
import { TraceWriter } from '../../../src/judge/trace.ts';
import type { InputEvent } from '../../../src/kernel/contract.ts';
import type { StepName } from '../../../src/live/node/host/journal-entry.ts';
import type { PlacedEntry } from '../../../src/live/node/storage/merged-journals.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import type { InjectorEvent } from '../../../src/run/live/fault-injection/fault-injector.ts';
import { ToldRun } from '../../../src/run/live/told-run.ts';

const holder = role('holder', {
  protocol: protocol('token', { messages: { Take: {}, Drop: {} } }),
  state: { holds: false },
  on: { Take: (_, node) => node.set({ holds: true }), Drop: (_, node) => node.set({ holds: false }) },
});
const single = always('one token', {
  roles: { holders: holder },
  states: ({ holders }) => holders.filter(({ state }) => state.holds).length <= 1,
});
const [first, second] = ['holder-00', 'holder-01'];

function input(
  node: string,
  at: number,
  number: number,
  event: InputEvent,
  cause: StepName | null = null,
): PlacedEntry {
  return {
    node,
    incarnation: 0,
    entry: { at, entry: 'input', number, input: { at, mono: at, dice: 0, event }, cause },
  };
}

const message = (kind: string): InputEvent => ({ type: kind, from: first, message: { kind } });

/** Counts the violations after the first node has taken the token. */
function countViolations(
  later: readonly PlacedEntry[],
  events: readonly InjectorEvent[] = [],
  overAt = Infinity,
): number {
  const nodes = [first, second];
  const starts = nodes.flatMap((node): PlacedEntry[] => [
    {
      node,
      incarnation: 0,
      entry: { at: 0, entry: 'life', node, role: 'holder', incarnation: 0, configuration: '', code: '' },
    },
    input(node, 0, 0, { type: 'start', incarnation: 0 }),
    input(node, 0, 1, { type: 'restored', records: {}, damaged: [] }),
  ]);
  const invariants = [single.overStates!.among(nodes.map((id) => ({ id, role: 'holder' })))];
  const evaluation = new Evaluation({ invariants, expectations: [], faults: [] });
  const trace = new TraceWriter({ header: { scenario: '', seed: 1, nodes, data: {} }, sha256: sha256Node });

  new ToldRun(
    { trace, observe: (one) => evaluation.observe(one), watches: (kind) => evaluation.watches(kind) },
    new Map(nodes.map((id) => [id, { id, role: holder, config: {} }])),
  ).tellWhole([...starts, input(first, 10, 2, message('Take')), ...later], events, overAt);
  return evaluation.broken().length;
}

const taken = input(second, 20, 2, message('Take'));

test('an effect that a clock puts before its cause is no violation', () => {
  const dropped = input(first, 21, 3, message('Drop'));
  const handed = input(second, 20, 2, message('Take'), { node: first, incarnation: 0, number: 3 });
  expect(countViolations([taken, dropped])).toBe(1);
  expect(countViolations([handed, dropped])).toBe(0);
});

test('a node is down from the order that stops it', () => {
  const killed = { kind: 'killed', node: first, incarnation: 0, how: 'kill', at: 30 } as const;
  expect(countViolations([taken], [{ ...killed, sentAt: 25 }])).toBe(1);
  expect(countViolations([taken], [{ ...killed, sentAt: 15 }])).toBe(0);
  expect(countViolations([taken], [{ kind: 'hit', node: first, fault: 'goes', what: 'leave', at: 15 }])).toBe(0);
});

test('what nodes do while the run stops them is not judged', () => {
  expect(countViolations([taken], [], 15)).toBe(0);
});
