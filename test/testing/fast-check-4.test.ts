/** `orrery/testing` with the oldest fast-check that its peer range allows. All other tests have version 5. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

const sourceOf = (path: string): string => new URL(`../../src/${path}`, import.meta.url).href;

/** It is written as for version 4, and prints a line for each helper's result. */
const program = `
  process.getBuiltinModule('module').registerHooks({
    resolve(name, context, next) {
      if (!/^fast-check(?:\\/|$)/.test(name)) return next(name, context);
      return next(name.replace('fast-check', 'fast-check-4.10.2'), { ...context, parentURL: '${import.meta.url}' });
    },
  });
  const fc = await import('fast-check');
  const { protocol, role } = await import('${sourceOf('index.ts')}');
  const { actorHarness, assertScenario, modelTest } = await import('${sourceOf('testing/testing.ts')}');

  const clerk = role('clerk', {
    protocol: protocol('books', { messages: {}, observations: { closed: {} } }),
    start: (node) => node.observe('closed', {}),
  });
  const scenario = { name: 'books', nodes: { clerk: 1 }, expect: [{ sometimes: 'closed' }] };
  const check = (require, parameters) =>
    assertScenario({ scenario, roles: [clerk], shrinkMsMax: 0, require }, parameters).then(
      () => console.log('passed'),
      (error) => console.log(error.message.split('\\n')[0]),
    );
  function testModel(agree) {
    const steps = [fc.constant({ words: 'look', take() {} })];
    try {
      modelTest({ model: () => ({}), actor: () => actorHarness(clerk), steps, agree });
      console.log('agreed');
    } catch (error) {
      console.log(error.message.split('\\n')[0]);
    }
  }

  console.log(fc.__version);
  fc.configureGlobal({ seed: 1, numRuns: 2 });
  await check(() => true, {});
  await check(() => false, {});
  await check(() => new Promise(() => {}), { timeout: 1 });
  await check(() => true, { interruptAfterTimeLimit: 0 });
  await check(() => true, { skipAllAfterTimeLimit: 0 });
  testModel(() => true);
  testModel(() => false);`;

test('the helpers pass, fail and keep their time limits with fast-check 4.10.2', async () => {
  const preloads = process.execArgv.filter((flag) => flag.startsWith('--import='));
  const words = [...preloads, '--input-type=module', '-e', program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, words, { cwd: temporaryFolder() });

  expect(stdout.trim().split('\n')).toEqual([
    '4.10.2',
    'passed',
    expect.stringContaining('`require` returned false'),
    expect.stringContaining('exceeded limit of 1 milliseconds'),
    expect.stringContaining('`interruptAfterTimeLimit` ended the test after 0 of 2 runs'),
    expect.stringContaining('`maxSkipsPerRun` ended the test after 0 of 2 runs'),
    'agreed',
    expect.stringMatching(/disagree.*`agree` returned false/u),
  ]);
  expect(stderr).not.toContain('ignores');
});
