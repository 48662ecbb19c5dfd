import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { launchAt } from '../../src/platform/subprocesses/site-command.ts';
import { skipWithout } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The output of a command whose project and site have files of the same names. */
function outputOf(command: string): string {
  skipWithout('shell');
  const folders = { project: temporaryFolder(), site: temporaryFolder() };
  for (const [place, folder] of Object.entries(folders)) {
    const script = `#!/bin/sh\necho ${place} code, $(cat "$1") data`;
    for (const name of ['train.sh', 'train']) writeFileSync(join(folder, name), script, { mode: 0o755 });
    writeFileSync(join(folder, 'train.py'), `print("${place} code")`);
    writeFileSync(join(folder, 'rows.csv'), place);
  }
  writeFileSync(join(folders.site, 'stray.sh'), 'echo stray');
  const launch = launchAt(folders.site, command, folders.project);
  const env = { ...process.env, ...launch.variables, PYTHONPATH: folders.project };
  const { stdout, stderr } = spawnSync(launch.command, { shell: true, cwd: launch.folder, env, encoding: 'utf8' });
  return (stdout + stderr).replace(folders.project, 'PROJECT').trim();
}

test.each(['sh train.sh', 'A=1 exec "/bin/sh" -e "train.sh"', 'env sh train.sh', './train'])(
  "the project's code reads the site's data: %s",
  (command) => expect(outputOf(`${command} rows.csv`)).toBe('project code, site data'),
);

test.each(['missing.sh', 'stray.sh'])('a script that the project lacks is missed there: %s', (name) => {
  expect(outputOf(`sh ${name}`)).toContain(`PROJECT/${name}`);
});

test.each(['docker run image python a.py', 'python ~/a.py', 'python "$HOME/a.py"', 'a.sh', 'python -m tools.sh'])(
  'code that lies elsewhere is left alone: %s',
  (command) => expect(launchAt(temporaryFolder(), command, temporaryFolder()).command).toBe(command),
);

const hasSafePath = spawnSync('python3', ['-P', '-c', '']).status === 0;

test.skipIf(!hasSafePath)("the project's module comes first (needs Python)", () => {
  expect(outputOf('python3 -m train')).toBe('project code');
});
