/**
 * The scenarios of own roles in examples/learning, as they ship and with changes. The algorithms that ship as strategies
 * are written as roles too, in as-roles, where they test own jobs, predictors and laws.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parse } from 'yaml';
import { temporaryFolder, temporaryFolderOfFile } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const shipped = join(repositoryRoot, 'examples/learning');

function gatherExamples(copy: string): string {
  cpSync(shipped, copy, { recursive: true });
  cpSync(join(import.meta.dirname, 'as-roles'), copy, { recursive: true });
  mkdirSync(join(copy, 'node_modules'));
  symlinkSync(repositoryRoot, join(copy, 'node_modules/orrery'), 'junction');
  symlinkSync(join(repositoryRoot, 'node_modules/@tensorflow'), join(copy, 'node_modules/@tensorflow'), 'junction');
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }');
  return copy;
}

export const makeExamplesFolder = (): string => gatherExamples(temporaryFolderOfFile());
export const names = ['hierarchical', 'd-psgd', 'push-sum', 'ifca', 'ditto'];

export function readScenario(name: string) {
  const paths = [join(import.meta.dirname, 'as-roles'), shipped].map((folder) => join(folder, `${name}.yaml`));
  return parse(readFileSync(paths.find(existsSync), 'utf8'));
}

/** The scenario without its faults and liars. */
export function readQuietScenario(name: string) {
  const { chaos: _chaos, wrap: _wrap, ...scenario } = readScenario(name);
  return scenario;
}

/** The scenario on the table of IFCA, which trains much faster than the digits. It has no bound on its model. */
export function shrinkData(scenario) {
  const training = { ...scenario.training, dataset: 'csv:two-clusters.csv', label: 'label' };
  return { ...scenario, training, expect: scenario.expect.filter((expectation) => !('atEnd' in expectation)) };
}

/** Copies the examples, replaces a text in one of them, and returns the folder of the copy. */
export function copyWithChange(name: string, before: string, after: string): string {
  const copy = gatherExamples(temporaryFolder());
  const source = readFileSync(join(copy, `${name}.ts`), 'utf8');
  expect(source).toContain(before);
  writeFileSync(join(copy, `${name}.ts`), source.replace(before, after));
  return copy;
}
