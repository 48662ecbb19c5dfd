/** Every system runs a small scenario through `orrery run`. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../src/actors/systems.ts';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { systemCases } from '../../support/actors/system-cases.ts';
import { needs } from '../../support/python.ts';
import { lineOf, pinnedLines } from '../../support/simulations/pinned-traces.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { Shell } from './stop.ts';

const stops = systemCases.map(({ system, tour, pythonModule }) => ({ system: system.name, pythonModule, ...tour }));
const pinned = stops.filter((stop) => 'scenario' in stop);
const tiny = stops.filter((stop) => 'text' in stop);

/** Runs a scenario that must pass, and must have nodes of the system. */
async function runSystem(shell: Shell, system: string, parameters: readonly string[]): Promise<VerdictFile> {
  const flags = ['--seed', '1', '--threads', '1', '--no-report', '--out', 'run'];
  const verdict = await shell.json<VerdictFile>(['run', ...parameters, ...flags]);
  const { nodes } = parse(shell.read('run/scenario.resolved.yaml')) as { nodes: object };
  const used = systems.filter(({ roles }) => roles.some(({ name }) => name in nodes));
  expect(used.map(({ name }) => name)).toContain(system);
  return verdict;
}

test.each(pinned)('$system: $scenario gives its pinned trace', async ({ system, scenario, surrogate }) => {
  const file = `scenarios/${scenario}.yaml`;
  const flags = surrogate === undefined ? [] : ['--set', surrogate];
  const verdict = await runSystem(new Shell(), system, [join(repositoryRoot, file), ...flags]);
  expect(lineOf(file, verdict)).toBe(pinnedLines().get(file)!.line);
});

test.for(tiny)('$system: a tiny network meets its expectations', async (stop, context) => {
  const { system, witness, text, pythonModule } = stop;
  if (pythonModule !== undefined) needs(context, pythonModule);
  const shell = new Shell();
  shell.write('tiny.yaml', `name: tiny\n${text.trim()}\n  - sometimes: ${witness}\n`);
  const verdict = await runSystem(shell, system, ['tiny.yaml']);
  expect(verdict).toMatchObject({ verdict: 'pass', findings: [] });
  expect(verdict.sometimes[witness]).toBeGreaterThan(0);
});
