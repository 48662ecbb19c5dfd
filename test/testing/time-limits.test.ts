/** The helpers name a time limit of fast-check, and blame neither the scenario nor the test for it. */
import * as fc from 'fast-check';
import { protocol, role } from 'orrery';
import { actorHarness, assertScenario, modelTest, type ScenarioPropertyOptions } from 'orrery/testing';
import { expect, test } from 'vitest';
import { capturePrinted } from '../support/printed.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const clerk = role('clerk', {
  protocol: protocol('books', { messages: {}, observations: { closed: {} } }),
  start: (node) => node.observe('closed', {}),
});
const scenario = { name: 'books', nodes: { clerk: 1 }, expect: [{ sometimes: 'closed' }] };
const never = (): Promise<void> => new Promise(() => {});

const check = (options: Partial<ScenarioPropertyOptions>, parameters: object): Promise<void> =>
  assertScenario({ scenario, roles: [clerk], keepIn: temporaryFolder(), shrinkMsMax: 0, ...options }, parameters);

/** Gives up a run once `expire` is called, in the way of fast-check's `timeout`, but without a clock. */
function createTimeout() {
  let expired = Promise.withResolvers<{ error: Error }>();
  const plugin = () => ({
    decorateRun: (run: (value: unknown) => unknown) => (value: unknown) => {
      expired = Promise.withResolvers();
      return Promise.race([run(value), expired.promise]);
    },
  });
  return { plugin, expire: () => expired.resolve({ error: new Error('Property timeout') }) };
}

test.for([
  ['a parameter', () => ({ timeout: 1 })],
  ['a plugin', () => ({ plugins: [fc.timeout(1)] })],
] as const)('a time-out by %s is named, with its case', async ([, limit]) => {
  await expect(check({ require: never }, { seed: 1, numRuns: 2, ...limit() })).rejects.toThrow(
    /gave up a run.*timeout: exceeded limit of 1 milliseconds\nthe case: .*seed[^]*again: \{ seed: 1/u,
  );
});

test('a time-out of a smaller case does not hide a failure', async () => {
  const { plugin, expire } = createTimeout();
  let failingSeed: number | undefined;
  const require: ScenarioPropertyOptions['require'] = ({ scenario: { seed } }) => {
    failingSeed ??= seed;
    if (seed === failingSeed) throw new Error('the books are wrong');
    expire();
    return never();
  };
  const seeds = fc.noBias(fc.integer({ min: 1, max: 1_000_000 }));
  await expect(check({ seeds, require }, { seed: 1, plugins: [plugin] })).rejects.toThrow(
    /the books are wrong[^]*again: \{ seed: 1, endOnFailure: true \}/u,
  );
});

const testModel = (parameters: object): void =>
  modelTest(
    { model: () => ({}), actor: () => actorHarness(clerk), steps: [fc.constant({ words: 'look', take: () => {} })] },
    parameters,
  );

test.for(['interruptAfterTimeLimit', 'skipAllAfterTimeLimit'])('%s before the first run is named', async (limit) => {
  const message = `the time limit \`${limit}\` of 0 ms ended the test after 0 of 5 runs, and no run had failed`;
  await expect(check({}, { numRuns: 5, [limit]: 0 })).rejects.toThrow(message);
  expect(() => testModel({ numRuns: 5, [limit]: 0 })).toThrow(message);
});

/** Interrupts a test after two runs, in the way of the plugin `interruptAfterTimeLimit`. */
function interruptThirdRun() {
  let runs = 0;
  const decorateRun = (run: (value: unknown) => unknown) => (value: unknown) =>
    (runs += 1) > 2 ? new fc.PreconditionFailure(true) : run(value);
  return { decorateRun };
}

test('a test that passes with fewer runs says so, and fails if that was asked for', async () => {
  const printed = capturePrinted();
  await check({}, { numRuns: 5, plugins: [interruptThirdRun] });
  testModel({ numRuns: 6, plugins: [interruptThirdRun] });
  expect(printed()).toMatch(/ended the test after 2 of 5 runs[^]*ended the test after 2 of 6 runs/u);
  const strict = { plugins: [interruptThirdRun], markInterruptAsFailure: true };
  await expect(check({}, strict)).rejects.toThrow('after 2 of 100 runs, and no run had failed');
});

test('modelTest says that `timeout` has no effect', () => {
  const printed = capturePrinted();
  testModel({ numRuns: 1, timeout: 1 });
  expect(printed()).toContain('`timeout` has no effect in modelTest');
});
