/** Scenarios by name and by default, and the summary at the end of a run. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { verdictStyle, writeStyled } from '../../src/cli/styled-lines.ts';
import { shippedFolder } from '../../src/scenario/data/data-folders.ts';
import { findScenarios } from '../../src/scenario/find-scenarios.ts';
import { scenarioFile } from '../../src/terminal/scenario-names.ts';
import type { Terminal } from '../../src/terminal/terminal.ts';
import { writeCountingRole } from '../end-to-end/scenario-files.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const named = (name: string): string => `name: ${name}\nabout: About ${name}.\nnodes: { worker: 1 }\n`;

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

test('scenarios are found, also broken ones, and other YAML files are not', async () => {
  const folder = folderWith({
    'a.yml': named('one'),
    'scenarios/b.yaml': 'name: [',
    'compose.yaml': 'services: {}',
    'kind.yaml': 'nodes: [a]',
    'scenarios/study.yaml': 'axes: {}',
    'node_modules/c.yaml': named('c'),
    'out/scenario.resolved.yaml': named('d'),
  });
  expect(await findScenarios(folder)).toEqual([
    { file: 'a.yml', name: 'one', about: 'About one.', problem: null },
    { file: 'scenarios/b.yaml', name: 'b', about: '', problem: expect.stringContaining('b.yaml:1') as unknown },
  ]);
});

test('neither the name or depth of a subfolder of `scenarios`, nor a copy of a resolved scenario, hides scenarios', async () => {
  const files = [
    'scenario.resolved.yaml',
    'scenarios/a/b/c/d/deep.yaml',
    'scenarios/scenario.resolved.yaml',
    'scenarios/tests/a.yaml',
  ];
  const hidden = ['tests/b.yaml', 'scenarios/out/scenario.resolved.yaml', 'scenarios/out/verdict.json'];
  const folder = folderWith(Object.fromEntries([...files, ...hidden].map((file) => [file, named('one')])));
  expect((await findScenarios(folder)).map(({ file }) => file)).toEqual(files);
});

test('a name means a scenario of the folder before a shipped one, and is never guessed', async () => {
  const folder = folderWith({ 'mine.yaml': named('calm'), 'a.yaml': named('twin'), 'b.yaml': named('twin') });
  const { stdout } = await orreryHere(['list', 'calm', '--json'], { folder });
  expect(JSON.parse(stdout)).toMatchObject({
    scenarios: [
      { file: 'mine.yaml', shipped: false },
      { name: 'calm', shipped: true },
    ],
  });
  expect([await scenarioFile('calm'), await scenarioFile('mine')]).toEqual(['mine.yaml', 'mine.yaml']);
  expect(await scenarioFile('kill-five-workers')).toBe(join(shippedFolder, 'kill-five-workers.yaml'));
  await expect(scenarioFile('twin')).rejects.toThrow('a.yaml, b.yaml');
  await expect(scenarioFile('chrun')).rejects.toThrow('did you mean "churn"?');
});

test('a scenario among the tests is not listed, and is found by the name of its file if no other has that', async () => {
  const folder = folderWith({
    'test/a/planted.yaml': named('a'),
    'tests/b.yml': named('b'),
    'test/calm.yaml': named('c'),
  });
  expect((await orreryHere(['list', '--json'], { folder })).stdout).not.toContain('planted.yaml');
  expect([await scenarioFile('planted'), await scenarioFile('b')]).toEqual(['test/a/planted.yaml', 'tests/b.yml']);
  expect(await scenarioFile('calm')).toBe(join(shippedFolder, 'calm.yaml'));
});

test.each(['run', 'hunt'])(
  '%s without an argument lists several scenarios, and says when there is none',
  async (verb) => {
    const several = await orreryHere([verb], { folder: folderWith({ 'a.yaml': named('a'), 'b.yaml': named('b') }) });
    expect(several).toMatchObject({ exitCode: 2, stdout: expect.stringMatching(/^\w+=invalid .*\n$/u) as unknown });
    expect(several.stderr).toContain(`About b.\nChoose one: npx orrery ${verb} NAME`);
    expect((await orreryHere([verb], { folder: folderWith({}) })).stderr).toContain('this folder has no scenario');
  },
);

test.each([
  ['1', '5', 0, 'PASS  counting, seed 1\nexpected:\n  ✓ sometimes: something was said\nhappened:'],
  ['1', '0', 23, '  - sometimes: something was said (not exercised in this run)'],
  ['null.x', '5', 21, '  ? sometimes: something was said (the run ended early)'],
])('the only scenario is run and summarized: %s, %s times', async (number, enough, exitCode, summary) => {
  const folder = folderWith({ 'scenarios/found/old.yaml': named('old'), 'cut.shrunk.unfinished.yaml': named('cut') });
  writeCountingRole(folder, number, '', enough);
  const ended = await orreryHere(['run', '--no-report'], { folder });
  expect(ended).toMatchObject({ exitCode, stdout: expect.stringMatching(/^verdict=.*\n$/u) as unknown });
  expect(ended.stderr).toContain(summary);
  expect(ended.stderr).not.toMatch(/Report:|agreed/u);
});

test.each([
  [true, '\u001B[31mFAIL'],
  [false, 'plain FAIL'],
])('a terminal with colours: %s', (hasColours, expected) => {
  let text = '';
  const screen = { hasColours, write: (part: string) => void (text += part) };
  const terminal = { screen, words: (line: string) => void (text += `plain ${line}`) } as unknown as Terminal;
  writeStyled(terminal, [{ text: 'FAIL', style: verdictStyle('fail') }]);
  expect(text).toContain(expected);
});
