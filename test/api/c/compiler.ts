/** Compiles programs with the client of sdk/c: with warnings as errors, and with sanitizers where they work. */
import { spawnSync } from 'node:child_process';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { outputOf } from '../../support/outside-programs.ts';

export const hasCompilers = ['cc', 'c++'].every((program) => spawnSync(program, ['--version']).status === 0);

export const warnings = ['-Wall', '-Wextra', '-Wpedantic', '-Wconversion', '-Wshadow', '-Wcast-qual', '-Werror'];

export const sourcesIn = (orrery: string): string[] => globSync(join(orrery, 'sdk', 'c', 'orrery_*.c'));

/** The flags of a strict build. A sanitizer needs its library, and a kernel on which it starts. */
export function strictFlags(folder: string): string[] {
  const sanitizers = ['-fsanitize=address,undefined', '-fno-sanitize-recover=all'];
  const probe = join(folder, 'probe');
  writeFileSync(`${probe}.c`, 'int main(void) { return 0; }\n');
  const works =
    spawnSync('cc', [...sanitizers, `${probe}.c`, '-o', probe]).status === 0 && spawnSync(probe).status === 0;
  return ['-std=c23', ...warnings, ...(works ? sanitizers : [])];
}

/** Gives the path of the program. */
export function compile(orrery: string, source: string, folder: string, ...flags: string[]): string {
  const program = join(folder, 'program');
  const library = ['-I', join(orrery, 'sdk', 'c'), ...sourcesIn(orrery)];
  outputOf('cc', [...strictFlags(folder), ...flags, source, ...library, '-o', program]);
  return program;
}
