/** A mistake in a property's code is told with its name and file, and never passes for a promise that held. */
import { expect, it } from 'vitest';
import { Evaluation } from '../../src/judge/evaluate.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  unmet,
  violated,
  type Observation,
  type Outcome,
  type Property,
} from '../../src/kernel/properties.ts';

const observation: Observation = {
  sequence: 7,
  at: 5,
  node: 'worker-00',
  role: 'worker',
  honest: true,
  kind: 'seen',
  data: {},
};

/** Findings of a run in which something was seen twice. */
function findingsOf(property: Partial<Property>, breaks = false) {
  const whole: Property = {
    name: 'all is well',
    kind: 'always',
    watches: ['seen'],
    start: () => null,
    observe: () => satisfied,
    ...property,
  };
  const evaluation = new Evaluation({
    invariants: [],
    expectations: [{ property: whole, breaks }],
    faults: [{ id: 'drawn', drawn: true }],
    files: new Map([['all is well', './worker.ts']]),
  });
  evaluation.observe(observation);
  evaluation.observe({ ...observation, sequence: 8 });
  return evaluation.finish({ sequence: 9, at: 9, complete: true, because: 'it was over' }).findings;
}

const returning = (value: unknown): Partial<Property> => ({ observe: () => value as never });

it.each<[string, Partial<Property>, string]>([
  [
    'null',
    returning(null),
    'its `observe` gave null for an observation "seen", and has to return satisfied, unmet, irrelevant or',
  ],
  ['nothing', returning(undefined), 'its `observe` gave undefined'],
  ['yes or no', returning(false), 'its `observe` gave false'],
  ['a promise', returning(Promise.resolve(satisfied)), 'its `observe` gave a promise'],
  [
    'an error',
    { observe: (_, { data }) => (data['a'] as unknown as { b: never }).b },
    'its `observe` threw at an observation "seen": TypeError: Cannot',
  ],
  [
    'an error at the start',
    {
      start: () => {
        throw new Error('no state');
      },
    },
    'its `start` threw: Error: no state',
  ],
])('%s', (_what, property, message) => {
  for (const kind of ['always', 'sometimes', 'eventually'] as const) {
    for (const breaks of [false, true]) {
      const [finding, ...others] = findingsOf({ ...property, kind }, breaks);
      expect(finding).toMatchObject({ class: 'crash', property: 'all is well' });
      expect(finding!.message).toContain(`./worker.ts: the property "all is well" is wrong: ${message}`);
      expect(others).toEqual([]);
    }
  }
});

it.each([() => {}, undefined, null, 'seen', 7, { words: 'seen' }])(
  'a violation stands although %s is no fact',
  (wrong) => {
    const sound = factOf(observation, 'was seen');
    const [beside] = findingsOf(returning(violated('too often', sound, wrong as never)));
    const [alone] = findingsOf(returning(violated('too often', wrong as never)));
    expect(beside).toMatchObject({ class: 'fail', facts: [sound] });
    expect(beside!.message).toContain('too often (its fact 2 is left out: give what fact() or factOf(…) returns)');
    expect(alone).toMatchObject({ class: 'fail', facts: [{ sequence: 7, at: 5 }] });
  },
);

it('facts need not be a list', () => {
  const sound = factOf(observation, 'was seen');
  expect(findingsOf(returning({ ...satisfied, facts: null }))).toEqual([]);
  expect(findingsOf(returning({ ...violated('no'), facts: sound }))[0]).toMatchObject({
    class: 'fail',
    facts: [sound],
  });
  expect(findingsOf(returning({ ...violated('no'), facts: null }))[0]).toMatchObject({ class: 'fail', facts: [] });
});

const check = (balance: number) => balance >= 0 || violated(`a balance is ${balance}`);

it.each<[string, (balances: number[]) => Outcome]>([
  ['every', (balances) => ({ applies: true, holds: balances.every(check) })],
  ['a condition', (balances) => (check(balances[1]!) ? satisfied : unmet)],
  ['map', (balances) => (balances.map(check).includes(true) ? irrelevant : unmet)],
  ['the field `holds`', (balances) => ({ applies: true, holds: check(balances[1]!) as boolean })],
])('a violation that is lost in %s is a mistake, under every kind of property', (_, observe) => {
  const message = expect.stringMatching(/is wrong: it called violated\(.*a balance is -5.*\) and did not return/u);
  for (const kind of ['always', 'sometimes', 'eventually'] as const) {
    expect(findingsOf({ kind, observe: () => observe([3, -5, 2]) })).toMatchObject([{ class: 'crash', message }]);
    expect(findingsOf({ kind, observe: () => observe([3, 5, 2]) }).map((one) => one.class)).not.toContain('crash');
  }
});

it('a property may excuse a violation that it has looked at, or return one of several', () => {
  expect(findingsOf({ observe: () => (violated('late').holds ? unmet : satisfied) })).toEqual([]);
  const findings = findingsOf({ observe: () => [violated('first'), violated('second')][1]! });
  expect(findings).toMatchObject([{ class: 'fail', message: 'second' }]);
});
