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

test('a time-out is named, with its case', async () => {
  await expect(check({ require: never }, { seed: 1, numRuns: 2, plugins: [fc.timeout(1)] })).rejects.toThrow(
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

/** Skips every case, as a precondition that never holds does. */
const skipAll = () => ({ decorateRun: () => () => new fc.PreconditionFailure() });
const failSetUp = () => ({
  beforeAll() {
    throw new Error('no database');
  },
});

test.for([
  ['the time limit `interruptAfterTimeLimit` ended the test after 0 of 5 runs', fc.interruptAfterTimeLimit(0)],
  ['the limit on skipped cases `maxSkipsPerRun` ended the test after 0 of 5 runs', skipAll],
] as const)('a test fails if %s', async ([message, plugin]) => {
  const parameters = { numRuns: 5, plugins: [plugin] };
  await expect(check({}, parameters)).rejects.toThrow(`${message}, and no run had failed`);
  expect(() => testModel(parameters)).toThrow(`${message}, and no run had failed`);
});

test('a test fails if a plugin cannot start', async () => {
  await expect(check({}, { plugins: [failSetUp] })).rejects.toThrow('before the first run: Error: no database');
  expect(() => testModel({ plugins: [failSetUp] })).toThrow('a plugin of fast-check is asynchronous or has failed');
});

/** Interrupts a test after two runs, in the way of the plugin `interruptAfterTimeLimit`. */
function interruptThirdRun() {
  let runs = 0;
  const decorateRun = (run: (value: unknown) => unknown) => (value: unknown) =>
    (runs += 1) > 2 ? new fc.PreconditionFailure(true) : run(value);
  return { decorateRun };
}

/** Fails a test after its runs, in the way of the option `failOnInterrupt`. */
const refuseAtEnd = () => ({
  onAllRunsComplete() {
    throw new Error('too few runs');
  },
});

test('a test that passes with fewer runs says so, and fails if a plugin asks for that', async () => {
  const printed = capturePrinted();
  await check({}, { numRuns: 5, plugins: [interruptThirdRun] });
  testModel({ numRuns: 6, plugins: [interruptThirdRun] });
  expect(printed()).toMatch(/ended the test after 2 of 5 runs[^]*ended the test after 2 of 6 runs/u);
  await expect(check({}, { numRuns: 1, plugins: [refuseAtEnd] })).rejects.toThrow('too few runs');
});

test('a time limit that fast-check ignores is named, with the plugin that replaces it', async () => {
  const printed = capturePrinted();
  await check({}, { numRuns: 1, interruptAfterTimeLimit: 1 });
  expect(printed()).toContain('write `plugins: [fc.interruptAfterTimeLimit(milliseconds)]`');
});

test('modelTest says that `timeout` has no effect', () => {
  const printed = capturePrinted();
  testModel({ numRuns: 1, timeout: 1 });
  expect(printed()).toContain('`timeout` has no effect in modelTest');
});
