/** The lists that are read from the files of a checkout, without running its code. */
import { globSync } from 'node:fs';
import type { Lists } from './promises.ts';

const namedByUsers = [
  'examples/*.ts',
  'examples/**/*.{yaml,asm}',
  'scenarios/{models,soaks}/*.yaml',
  'scenarios/trainers/*.py',
  'schemas/*.json',
  'sims/common/*.yaml',
];

export function shipped(checkout: string): Lists {
  // Users name a template by `init --template`, so that its place in the package is no promise.
  const templates = globSync('assets/templates/*/template.json', { cwd: checkout }).map((path) =>
    path.replace('assets/', ''),
  );
  return {
    'further files that ship': [...globSync(namedByUsers, { cwd: checkout }), ...templates].toSorted(),
  };
}
