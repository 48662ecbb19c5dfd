/** Controls and limits of assets/operator/threats.yaml that no other test shows. */
import { globSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readJournal } from '../../../src/live/node/storage/journal-reader.ts';
import { beginJournal, journalPath } from '../../../src/live/node/storage/journals.ts';
import { readVaultFile, writeVaultFile } from '../../../src/live/node/storage/vault-file.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { budgetOf } from '../../../src/protocols/personal-data/budget.ts';
import { installedIn, readLock } from '../../../tools/release/lock.ts';
import { PrivateProject } from '../../support/learning/private-project.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const manifest = JSON.parse(read('package.json')) as { files: string[]; allowScripts: Record<string, boolean> };
type Locked = { link?: boolean; integrity?: string; hasInstallScript?: boolean };
const locked = Object.entries(
  (JSON.parse(read('package-lock.json')) as { packages: Record<string, Locked> }).packages,
).filter(([path, { link }]) => path.includes('node_modules/') && link !== true);

test('the lock has a SHA-512 for every package of a registry', () => {
  expect(locked.length).toBeGreaterThan(100);
  expect(locked.filter(([, { integrity }]) => integrity?.startsWith('sha512-') !== true).map(([path]) => path)).toEqual(
    [],
  );
});

test('users get no dependency with an install script, and a checkout allows none', () => {
  const scripted = locked
    .filter(([, { hasInstallScript }]) => hasInstallScript)
    .map(([path]) => path.split('node_modules/').at(-1)!);
  expect(scripted.filter((name) => manifest.allowScripts[name] !== false)).toEqual([]);
  const installed = installedIn(readLock(repositoryRoot));
  expect(locked.filter(([path, { hasInstallScript }]) => hasInstallScript && installed.has(path))).toEqual([]);
});

test('no file that ships is a secret', () => {
  const patterns = [...manifest.files.filter((path) => path !== 'dist'), 'src'].flatMap((path) => [path, `${path}/**`]);
  const files = globSync(patterns, { cwd: repositoryRoot }).filter((file) =>
    statSync(join(repositoryRoot, file)).isFile(),
  );
  expect(files).toContain('assets/operator/threats.yaml');
  const hasKey = (file: string): boolean =>
    /PRIVATE KEY-----\s+[A-Za-z\d+/]{40}/u.test(readFileSync(join(repositoryRoot, file), 'latin1'));
  expect(files.filter((file) => /(?:\.pem|\.token|\.wallet|\.env|\/vault)$/u.test(file) || hasKey(file))).toEqual([]);
});

test('continuous integration reads no credential, and publishes nothing', () => {
  const script = (read('.ci/run') + read('.ci/install')).replaceAll(/^\s*#.*$/gmu, '');
  expect(script).toContain('npm ci');
  expect(script.match(/\$\{?\w*(?:TOKEN|SECRET|PASSWORD|KEY)\w*|npm (?:publish|login)|git push/gu)).toBeNull();
  expect(read('.npmrc')).not.toMatch(/auth|password/iu);
});

test('the owner of a folder can rewrite a journal and a budget unnoticed', async () => {
  const project = new PrivateProject();
  await project.consent('ada 007');
  await project.output('privacy enrol clinic.yaml nodes/worker-00 --consent consents.jsonl --rows rows.csv');
  const folder = project.path('nodes/worker-00');
  const value = budgetOf(primitivesNode, {
    owner: 'worker-00/training-data/ada',
    limit: { epsilon: 99, delta: 1e-5 },
    charges: [],
  });
  writeVaultFile(
    folder,
    readVaultFile(folder).map((entry) =>
      entry.handle.startsWith('personal/budget/ada') ? { ...entry, value } : entry,
    ),
  );
  expect((await project.accounts())['ada']).toMatchObject({ budget: 'intact', limit: { epsilon: 99 } });
  for (const story of ['what happened', 'another story']) {
    rmSync(journalPath(folder, 0), { force: true });
    const journal = beginJournal(folder, 0, { fsync: false });
    journal.append(story);
    journal.close();
    expect([...readJournal(journalPath(folder, 0))]).toEqual([story]);
  }
});
