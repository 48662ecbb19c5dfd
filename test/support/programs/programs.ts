/** Scenarios of programs whose files a test writes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runScenario, type RunOptions, type ScenarioRun } from '../../../src/testing/testing.ts';
import { temporaryFolder } from '../temporary-folder.ts';

/** A temporary folder with these texts, by their paths in it. */
export function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

/** Runs one node of each program for ten seconds, unless `words` say otherwise. A program's key is its role. */
export function runPrograms(
  programs: Readonly<Record<string, string>>,
  words: Readonly<Record<string, unknown>> = {},
  options: RunOptions = {},
): Promise<ScenarioRun> {
  const names = Object.keys(programs);
  const folder = folderWith(Object.fromEntries(names.map((name) => [`${name}.ts`, programs[name]!])));
  const scenario = {
    name: 'programs',
    roles: Object.fromEntries(names.map((name) => [name, { program: `./${name}.ts` }])),
    nodes: Object.fromEntries(names.map((name) => [name, 1])),
    expect: [{ sometimes: 'program-log' }],
    limits: { virtualTime: '10s' },
    ...words,
  };
  return runScenario(scenario, { folder, ...options });
}

/** The lines that a node has logged. */
export const logOf = ({ observations }: ScenarioRun, id: string): string[] =>
  observations
    .filter(({ kind, node }) => kind === 'program-log' && node === id)
    .map(({ data }) => String(data['line']));
