/** The Python that ORRERY_PYTHON names, or else python3. */
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { TestContext } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';

export const python = process.env['ORRERY_PYTHON'] ?? 'python3';
export const pythonClient = join(repositoryRoot, 'sdk', 'python', 'client');

export const outputOf = async (program: string, ...words: string[]): Promise<string> =>
  (await promisify(execFile)(program, words)).stdout;

export function needsPython({ skip }: Pick<TestContext, 'skip'>, module = 'json'): void {
  const { status } = spawnSync(python, ['-c', `import importlib.util as u; assert u.find_spec("${module}")`]);
  skip(status !== 0, `${python} is missing or has no module ${module}; ORRERY_PYTHON names another Python`);
}

/** Runs a program that can import the client from `folder` and the standard library, and nothing else. */
export const runPython = (program: string, folder = pythonClient): Promise<string> =>
  outputOf(python, '-I', '-S', '-B', '-c', `import sys; sys.path.insert(0, ${JSON.stringify(folder)})\n${program}`);
