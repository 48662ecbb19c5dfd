/** The keys of what verbs print with `--json`, and of verdict.json, read off real answers about the stored project. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { keysOfValue } from './keys.ts';

export interface Printed {
  readonly stdout: string;
  readonly stderr: string;
}

/** Verbs that answer by `--json`, as a user asks them. */
const commands: readonly (readonly string[])[] = [
  ['run', 'counting.yaml', '--no-report'],
  ['run', 'two-phase-commit.ts'],
  ['replay', 'runs/forgetting/1'],
  ['why', 'runs/forgetting/1'],
  ['shrink', 'runs/forgetting/1', '--out', 'smaller.yaml'],
  ['check', 'two-phase-commit.ts'],
  ['hunt', 'hunted.yaml', '--seeds', '1..2', '--jobs', '1'],
];

/**
 * By the verb that was asked: the keys of its last line. Names of faults and phrases are among them, those of the
 * stored project.
 */
export async function jsonAnswers(
  folder: string,
  orrery: (words: readonly string[]) => Promise<Printed>,
): Promise<Record<string, string[]>> {
  // Only the version that made a run can repeat it, which `replay` and `why` do.
  await orrery(['run', 'forgetting.yaml', '--no-report', '--quiet']);

  const answers: Record<string, string[]> = {};
  for (const command of commands) {
    const { stdout, stderr } = await orrery([...command, '--json', '--quiet']);
    const line = stdout.trimEnd().split('\n').at(-1)!;
    if (!line.startsWith('{')) throw new Error(`orrery ${command.join(' ')} printed no JSON: ${stdout}${stderr}`);
    answers[`orrery ${command.slice(0, 2).join(' ')} --json`] = keysOfValue(JSON.parse(line));
  }
  answers['verdict.json'] = keysOfValue(
    JSON.parse(readFileSync(join(folder, 'runs', 'counting', '1', 'verdict.json'), 'utf8')),
  );
  return answers;
}
