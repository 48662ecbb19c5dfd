/** The apps in projects/, each of which writes its outcome to result.json. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export const projectPath = (name: string): string => join(import.meta.dirname, 'projects', name);

interface Simulation {
  readonly nodes: number;
  /** Keys of the section `flower`. */
  readonly options?: object;
  readonly faults?: readonly object[];
}

/** Simulates a project, which must pass, and gives its result. */
export async function simulateProject(name: string, { nodes, options, faults }: Simulation): Promise<unknown> {
  const folder = temporaryFolder();
  cpSync(projectPath(name), join(folder, 'app'), { recursive: true });
  const scenario = { name, nodes: { superlink: 1, supernode: nodes }, flower: { project: 'app', ...options }, faults };
  writeFileSync(join(folder, 'app.yaml'), JSON.stringify(scenario));

  const { exitCode, stderr } = await orreryHere(['run', 'app.yaml', '--no-report', '--out', 'run'], { folder });
  assert.equal(exitCode, 0, stderr);
  return JSON.parse(readFileSync(join(folder, 'run', 'project-output', 'result.json'), 'utf8'));
}
