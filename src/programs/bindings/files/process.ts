/** The methods of `process` that concern files. */
import type Fs from 'node:fs';
import { parseEnv } from 'node:util';
import type { Runtime } from '../../runtime/runtime.ts';
import { callsOf } from './bindings.ts';

interface Validators {
  validateString(value: unknown, name: string): void;
  parseFileMode(value: unknown, name: string): number;
}

export function fileMethods(runtime: Runtime): Record<string, (...given: never[]) => unknown> {
  const { names } = runtime.machine;
  const validators = (): Validators => runtime.library.require<Validators>('internal/validators');
  return {
    cwd: () => names.cwd,
    chdir(dest: string): void {
      validators().validateString(dest, 'directory');
      callsOf(runtime).now({ syscall: 'chdir', path: names.cwd, dest, run: () => names.chdir(dest) });
    },
    umask(mask?: number | string): number {
      const { umask } = names;
      if (mask !== undefined) names.umask = validators().parseFileMode(mask, 'mask') & 0o777;
      return umask;
    },
    loadEnvFile(path = '.env'): void {
      const text = runtime.library.require<typeof Fs>('fs').readFileSync(path, 'utf8');
      for (const [name, value] of Object.entries(parseEnv(text))) runtime.process.env[name] ??= value;
    },
  };
}
