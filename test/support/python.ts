/** The Python that ORRERY_PYTHON names, or else python3. */
import { spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import type { TestContext } from 'vitest';

export const python = process.env['ORRERY_PYTHON'] ?? 'python3';

/** With this folder in PYTHONPATH, Python imports large libraries sooner. vitest.config.ts sets it for all tests. */
export const pythonStartFolder = join(import.meta.dirname, 'python-start');

/** The value of PYTHONPATH for a script that imports the Python package in this folder. */
export const pythonPathWith = (folder: string): string => [folder, pythonStartFolder].join(delimiter);

/** The environment of a script that imports the Python package of this checkout and a large library. */
export const pythonEnvironment: NodeJS.ProcessEnv = {
  ...process.env,
  OMP_NUM_THREADS: '1',
  PYTHONPATH: pythonPathWith(join(import.meta.dirname, '../../sdk/python')),
};

/**
 * The first statements of a short script that imports PyTorch. Searching its objects for cycles, during the import and
 * at the exit, takes seconds.
 */
export const withoutCollection = 'import atexit, gc; gc.disable(); atexit.register(gc.freeze)';

/** By module, whether that Python has it. */
const isInstalled = new Map<string, boolean>();

/** Skips a test if that Python lacks a module. */
export function needs({ skip }: TestContext, name: string): void {
  const words = ['-c', `import importlib.util as u; exit(u.find_spec("${name}") is None)`];
  if (!isInstalled.has(name)) isInstalled.set(name, spawnSync(python, words).status === 0);
  skip(!isInstalled.get(name), `${python} has no module ${name}; ORRERY_PYTHON names another Python`);
}
