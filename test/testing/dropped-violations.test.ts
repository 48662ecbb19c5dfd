/** A violation that is made outside of a property, where nothing would judge it, is no pass. */
import * as fc from 'fast-check';
import { always, protocol, role, Schema, violated } from 'orrery';
import { startNode } from 'orrery/live';
import { actorHarness, assertScenario, modelTest, runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { checkedModel } from '../../src/checker/checked-model.ts';
import { forgetStrayViolation, type PropertyOutcome } from '../../src/kernel/properties.ts';
import { capturePrinted } from '../support/printed.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

type Check = () => boolean;

const clerkWith = (check?: Check) =>
  role('clerk', {
    protocol: protocol('books', { messages: {}, observations: { closed: {} } }),
    start: (node) => node.after('1ms', 'close'),
    timers: {
      close(node) {
        check?.();
        node.observe('closed', {});
      },
    },
  });
const scenario = { name: 'books', nodes: { clerk: 1 }, expect: [{ sometimes: 'closed' }] };

async function runRole(clerk: ReturnType<typeof clerkWith>): Promise<void> {
  const { findings } = await runScenario(scenario, { roles: [clerk] });
  if (findings.length > 0) throw new Error(findings[0]!.message);
}

const testModel = (take: Check, agree: Check): void =>
  modelTest(
    { model: () => ({}), actor: () => actorHarness(clerkWith()), steps: [fc.constant({ words: 'look', take })], agree },
    { numRuns: 10, seed: 1 },
  );

const sites: Readonly<Record<string, (check: Check) => unknown>> = {
  'a handler': (check) => runRole(clerkWith(check)),
  'a handler in a harness': (check) => actorHarness(clerkWith(check)).pass(5),
  'an agreement': (holds) => runRole({ ...clerkWith(), agreements: [{ name: 'solvent', holds }] }),
  '`take`': (check) => testModel(check, () => true),
  '`agree`': (check) => testModel(() => true, check),
  '`require`': (check) =>
    assertScenario(
      { scenario, roles: [clerkWith()], require: () => void check(), keepIn: temporaryFolder(), shrinkMsMax: 0 },
      { numRuns: 1 },
    ),
  '`holds` of a model': (holds) =>
    checkedModel<number, string>({
      name: 'books',
      about: '',
      init: () => [0],
      actions: () => [],
      next: () => null,
      actionText: String,
      properties: [{ name: 'solvent', kind: 'always', holds }],
    }).properties[0]!.holds(0),
};

test.for(Object.entries(sites))('a violation in %s is reported', async ([, runWith]) => {
  const runBalances = async (...balances: number[]): Promise<unknown> =>
    runWith(() => balances.every((balance) => balance >= 0 || violated(`a balance is ${balance}`)));
  await expect(runBalances(3, -5)).rejects.toThrow(/called violated\(.*a balance is -5/u);

  violated('a constant of some module, for its properties to return');
  await runBalances(3, 5);
});

test.for(Object.entries(sites))(
  'a violation that %s makes in advance, and does not need, is none',
  async ([, runWith]) => {
    capturePrinted();
    const ensure = (isRight: boolean, otherwise: object): unknown => isRight || otherwise;
    const run = async (): Promise<unknown> => runWith(() => ensure(true, violated('overdrawn')) === true);
    await expect(run()).resolves.not.toBe(false);
  },
);

test('a deployed node only warns, and goes on', async () => {
  const printed = capturePrinted();
  const teller = role('teller', {
    protocol: protocol('telling', { messages: {} }),
    operations: { ask: { input: {}, result: Schema.Boolean } },
    serve: { ask: (_, node) => node.answer(node.call, violated('overdrawn').applies) },
  });
  const node = await startNode(teller, { id: 'teller-00', folder: temporaryFolder() });
  try {
    expect([await node.call('ask', {}), await node.call('ask', {})]).toEqual([true, true]);
  } finally {
    await node.stop();
  }
  expect(printed().trim().split('\n')).toEqual([expect.stringContaining('a step called violated(…)')]);
});

test('a constant violation gets a warning only where a handler could drop it', () => {
  const printed = capturePrinted();
  const balances = [3, -5];
  forgetStrayViolation();
  always('has no constant', { on: { closed: () => balances.every((balance) => balance >= 0) } });
  const negative = violated('a balance is negative');
  always('returns it', { on: { closed: () => Math.min(...balances) >= 0 || negative } });
  always('drops it', { on: { closed: () => balances.every((balance) => balance >= 0 || negative) } });
  forgetStrayViolation();
  expect(printed().trim().split('\n')).toEqual([expect.stringMatching(/a balance is negative.*"drops it"/u)]);
});

type Claim = (a: boolean, b: boolean) => boolean | PropertyOutcome;

const ensure = (isRight: boolean, otherwise: PropertyOutcome): true | PropertyOutcome => isRight || otherwise;
const both: Claim = (a, b) => (a || violated('a is false')) && (b || violated('b is false'));

/** Each function is itself a handler, so that Orrery's own code calls it. */
const claimsOf = (a: boolean, b: boolean): Record<string, () => boolean | PropertyOutcome> => ({
  '&&': () => (a || violated('a is false')) && (b || violated('b is false')),
  '&& in a block': () => {
    const answer = (a || violated('a is false')) && (b || violated('b is false'));
    return answer;
  },
  'two variables': () => {
    const first = a || violated('a is false');
    const second = b || violated('b is false');
    return first && second;
  },
  'a condition': () => (a || violated('a is false') ? b : false),
  'a helper': () => both(a, b),
  'a helper whose result is compared': () => both(a, b) === true,
});

async function verdictsOf(handler: () => boolean | PropertyOutcome): Promise<string[]> {
  const properties = [
    always('is sound', { on: { closed: handler } }),
    always('is sound', { roles: { clerk: clerkWith() }, states: handler }),
  ];
  const verdicts = [];
  for (const property of properties) {
    const clerk = { ...clerkWith(), invariants: [property] };
    verdicts.push((await runScenario(scenario, { roles: [clerk] })).verdict);
  }
  return verdicts;
}

test.for(Object.keys(claimsOf(true, true)))('a violation that a handler loses in %s is no pass', async (name) => {
  expect(await verdictsOf(claimsOf(false, true)[name]!)).toEqual(['crash', 'crash']);
  expect(await verdictsOf(claimsOf(true, true)[name]!)).toEqual(['pass', 'pass']);
});

test('a violation that a handler makes in advance counts only if it is returned', async () => {
  capturePrinted();
  expect(await verdictsOf(() => ensure(true, violated('late')))).toEqual(['pass', 'pass']);
  expect(await verdictsOf(() => ensure(false, violated('late')))).toEqual(['fail', 'fail']);
});

test('one that && could lose is a crash', async () => {
  const [a, b] = [true, true];
  const losing = [
    () => ensure(a, violated('a is false')) && ensure(b, violated('b is false')),
    () => {
      const late = violated('late');
      return (a || late) && (b || late);
    },
    () => {
      const first = ensure(a, violated('a is false'));
      return first && b;
    },
  ];
  for (const handler of losing) {
    expect(await verdictsOf(handler)).toEqual(['crash', 'crash']);
  }
});
