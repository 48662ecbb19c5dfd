import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { exportOfOrrery } from '../../src/scenario/roles/orrery-imports.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const source = (path: string): string => JSON.stringify(join(repositoryRoot, 'src', path));

// The hook needs a process of its own, because the tests resolve the entry points by themselves.
test('in a checkout, `require` and `import` get the source of an entry point', () => {
  const file = join(temporaryFolder(), 'role.cjs');
  writeFileSync(
    file,
    `
    require(${source('scenario/roles/orrery-imports.ts')}).resolveOrreryImports();
    const { geometryOf } = require(${source('protocols/mixnet/sphinx/geometry.ts')});
    const path = 'orrery/protocols/sphinx/geometry';
    import(path).then((imported) => console.log([imported, require(path)].every((one) => one.geometryOf === geometryOf)));
  `,
  );
  expect(execFileSync(process.execPath, [file], { encoding: 'utf8' })).toBe('true\n');
});

test.each([
  ["'orrery/actors/define'", 'which is not a public module; import its names from one of orrery, orrery/testing,'],
  [source('actors/define.ts'), `which does not exist; Orrery's files are private, so import from "orrery" instead`],
])('a role file that imports %s is refused with the line and what to do', async (path, advice) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'ticker.ts'), `// A role.\nimport { defineRole } from ${path};\n`);
  writeFileSync(join(folder, 'ticking.yaml'), 'name: ticking\nroles: { ticker: ./ticker.ts }\nnodes: { ticker: 1 }\n');
  const { stderr, exitCode } = await orreryHere(['run', 'ticking.yaml'], { folder });
  expect(stderr).toContain('ticker.ts:2 imports ');
  expect(stderr).toContain(advice);
  expect(stderr).not.toMatch(/:\d+\)$/mu);
  expect(exitCode).toBe(2);
});

test.each(['orrery/package.json', 'orrery/schemas/node-api.v1.json', 'orrery-plugin'])('%s is left to Node', (path) => {
  expect(exportOfOrrery(path)).toBeUndefined();
});

test('every entry point that Node loads has a module for `require`, or tsx would load a second copy', () => {
  const { exports } = JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8'));
  const without = Object.keys(exports).filter((path) => exports[path].require === undefined);
  expect(without).toEqual(['./browser/worker', './schemas/*', './package.json']);
});
