/**
 * The tarball needs no install script, is light, and trains on a user's table.
 * getting-started.long.test.ts installs it with npm 10 and 12.
 */
import { expect, test } from 'vitest';
import { version } from '../../src/platform/version.ts';
import { packedTarball } from '../end-to-end/deployed/packed-package.ts';
import { writeFiles } from '../support/releases/signed-release.ts';
import { sampled } from '../support/sampled.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { expectLightInstallation, launcher, managers, nodes, seedTestsOf, shellIn } from './machines.ts';

const machines = [
  { node: nodes.current, manager: managers.npm11 },
  { node: nodes.current, manager: managers.pnpm },
];

/** A pump fails when the sum of heat and load is high. */
const rows = Array.from({ length: 2_000 }, (_, index) => {
  const [heat, load] = [index % 41, index % 53];
  return `${heat},${load},${heat + load > 46 ? 'fails' : 'runs'}`;
});
const files = {
  'package.json': '{}',
  'pumps.csv': ['heat,load,state', ...rows].join('\n'),
};

test.for(sampled(machines, 1))('Node $node with $manager', (machine) => {
  const folder = temporaryFolder();
  writeFiles(folder, files);
  const shell = shellIn(folder, machine);
  const isNpm = machine.manager !== managers.pnpm;
  // pnpm runs no script of a dependency by default, and fails if there is one.
  const manager = isNpm ? 'npm --ignore-scripts --engine-strict' : 'pnpm';
  expect(shell('node --version')).toBe(`v${machine.node}\n`);

  expectLightInstallation(folder, machine, `${manager} add "${packedTarball()}"`);
  expect(shell(`${launcher} --version`)).toContain(version());

  // This template needs esbuild's binary.
  shell(`${launcher} init --template program && ${manager} install ${isNpm ? '' : '--no-frozen-lockfile'}`);
  seedTestsOf(folder);
  expect(shell(`${manager} run check && ${manager} test`)).toContain('pass 2');

  const table = '--set training.dataset=csv:pumps.csv --set training.label=state';
  expect(shell(`${launcher} run kill-five-workers ${table}`)).toContain('verdict=pass');
  const verdict = JSON.parse(shell('cat runs/latest/verdict.json'));
  expect(verdict).toMatchObject({ orrery: version(), rounds: 20 });
  expect(verdict.accuracy).toBeGreaterThan(0.9);
});
