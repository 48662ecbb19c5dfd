/** The Python that ORRERY_PYTHON names, or else python3. */
import { spawnSync } from 'node:child_process';
import type { TestContext } from 'vitest';

export const python = process.env['ORRERY_PYTHON'] ?? 'python3';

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
