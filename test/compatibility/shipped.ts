/** The lists that are read from the files of a checkout, without running its code. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lists } from './promises.ts';

const namedByUsers = [
  'examples/*.ts',
  'examples/**/*.{yaml,asm}',
  'models/*.yaml',
  'scenarios/trainers/*.py',
  'schemas/*.json',
  'sims/common/*.yaml',
  'soaks/*.yaml',
];

export function shipped(checkout: string): Lists {
  const pinFiles = globSync('{scenarios,test/compatibility/earlier-scenarios}/pinned-traces.txt', { cwd: checkout });
  const pins = pinFiles.toSorted().flatMap((file) => readFileSync(join(checkout, file), 'utf8').split('\n'));
  // Users name a template by `init --template`, so that its place in the package is no promise.
  const templates = globSync('{assets/,}templates/*/template.json', { cwd: checkout }).map((path) =>
    path.replace('assets/', ''),
  );
  return {
    'further files that ship': [...globSync(namedByUsers, { cwd: checkout }), ...templates].toSorted(),
    'pinned traces': pins.filter((line) => line !== '' && !line.startsWith('#')),
  };
}
