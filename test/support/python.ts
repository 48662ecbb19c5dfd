/** The Python that ORRERY_PYTHON names, or else python3. */
import { spawnSync } from 'node:child_process';
import type { TestContext } from 'vitest';

export const python = process.env['ORRERY_PYTHON'] ?? 'python3';

/** Skips a test if that Python lacks a module. */
export function needs({ skip }: TestContext, name: string): void {
  const { status } = spawnSync(python, ['-c', `import importlib.util as u; exit(u.find_spec("${name}") is None)`]);
  skip(status !== 0, `${python} has no module ${name}; ORRERY_PYTHON names another Python`);
}
