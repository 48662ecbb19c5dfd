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
  type PropertyOutcome,
  type Property,
} from '../../src/kernel/properties.ts';
import { labelUserLogs } from '../../src/platform/user-logs.ts';
import { capturePrinted } from '../support/printed.ts';

// As in a run, this lets the judge read the source of a property.
labelUserLogs();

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
      expect(finding!.message).toContain(`./worker.ts: the expectation "all is well" is wrong: ${message}`);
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
const ensure = (isRight: boolean, otherwise: PropertyOutcome): PropertyOutcome => (isRight ? satisfied : otherwise);
const overdrawn = (balance: number): PropertyOutcome => violated(`a balance is ${balance}`);
const ensureCovered = (balance: number): PropertyOutcome => ensure(balance >= 0, overdrawn(balance));

it.each<[string, (balances: number[]) => PropertyOutcome]>([
  ['every', (balances) => ({ applies: true, holds: balances.every(check) })],
  ['every after map', (balances) => (balances.map(check).every(Boolean) ? satisfied : unmet)],
  ['every after `ensure`', (balances) => (balances.map(ensureCovered).every(Boolean) ? satisfied : unmet)],
  ['every inside `ensure`', (balances) => ensure(balances.every(check), violated('one is negative'))],
  [
    'a forgotten return',
    ([, balance]) => {
      if (balance! < 0) overdrawn(balance!);
      return satisfied;
    },
  ],
  [
    'forEach',
    (balances) => {
      balances.forEach((one) => {
        if (one >= 0) return true;
        return overdrawn(one);
      });
      return satisfied;
    },
  ],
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

it.each<[string, (balance: number) => PropertyOutcome]>([
  ['an argument', (balance) => ensure(balance >= 0, violated(`a balance (it's ${balance}) is negative`))],
  [
    'an argument beside every',
    (balance) =>
      ensure(
        [balance].every((one) => one >= 0), // It stands on its own line.
        violated('negative'),
      ),
  ],
  ['the result of a helper', ensureCovered],
  [
    'a variable',
    (balance) => {
      const failure: PropertyOutcome = violated('negative');
      return balance < 0 ? failure : satisfied;
    },
  ],
  [
    'a field',
    (balance) =>
      [{ isRight: balance >= 0, failure: violated('negative') }].find(({ isRight }) => !isRight)?.failure ?? satisfied,
  ],
  ['an element', (balance) => [1, balance].map(ensureCovered).find((one) => one !== satisfied) ?? satisfied],
  [
    'an element that forEach keeps',
    (balance) => {
      const all: PropertyOutcome[] = [];
      [balance].forEach((one) => all.push(ensureCovered(one)));
      return all[0]!;
    },
  ],
  [
    'a result that every compares',
    (balance) => ([balance].every((one) => ensure(one >= 0, violated('negative')) === satisfied) ? satisfied : unmet),
  ],
  ['a result that is compared', (balance) => (check(-balance) === true ? unmet : satisfied)],
])('a violation that is made in advance, as %s, counts only if it is returned', (name, observe) => {
  const [printed, { every }] = [capturePrinted(), Array.prototype];
  expect(findingsOf({ name, observe: () => observe(5) })).toEqual([]);
  expect(printed()).toContain(`warning: the expectation "${name}" calls violated(…) without returning it`);
  expect(findingsOf({ name, observe: () => observe(-5) })).toMatchObject([{ class: 'fail' }]);
  expect(Array.prototype.every).toBe(every);
});

it.each(['every', 'forEach'] as const)('a violation that is made in advance does not pass inside %s', (method) => {
  const observe = (): PropertyOutcome => ([3, -5][method](ensureCovered) === false ? unmet : satisfied);
  expect(findingsOf({ observe })).toMatchObject([{ class: 'crash' }]);
});

it('a violation that is made in advance does not pass before &&', () => {
  expect(findingsOf({ observe: () => ensure(false, violated('lost')) && satisfied })).toMatchObject([
    { class: 'crash' },
  ]);
});
