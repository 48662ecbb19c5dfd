/** From the packed package: a hunt finds the commit that a service on SQLite loses, and is clean after the fix. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { linkPackage } from '../../end-to-end/deployed/packed-package.ts';
import { orrery } from '../../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('WAL with synchronous = NORMAL loses an acknowledged write, and with FULL it does not', async () => {
  const folder = temporaryFolder();
  const release = linkPackage(folder);
  const type = async (command: string): Promise<string> => {
    const { stdout, stderr } = await orrery(command.split(' '), { folder, release });
    return stdout + stderr;
  };
  cpSync(join(import.meta.dirname, 'store.mjs'), join(folder, 'store.mjs'));
  const scenario = readFileSync(join(import.meta.dirname, 'store.yaml'), 'utf8');
  for (const level of ['normal', 'full']) {
    writeFileSync(join(folder, `${level}.yaml`), scenario.replace('extra', `${level}; pragma journal_mode = wal`));
  }

  const found = await type('hunt normal.yaml --seeds 1..40 --first --jobs 1');
  expect(found).toContain('fail: linearizable');
  const flags = /orrery run normal\.yaml (.*)/u.exec(found)![1]!.replaceAll("'", '');
  expect(await type(`run full.yaml ${flags} --twice`)).toContain('verdict=pass');
  expect(await type('hunt full.yaml --search guided --runs 20 --jobs 2')).toContain('hunt=clean');

  expect(await type(`run normal.yaml ${flags} --out lost`)).toContain('verdict=fail');
  rmSync(join(folder, 'store.mjs'));
  const story = (await type('why lost')).replaceAll(/\s+/gu, ' ');
  expect(story).toMatch(/lost: .*writes? to \/app\/store\.db-wal/u);
  expect(story).toMatch(/runs `insert into writes [^`]*` at store\.mjs:23/u);
});
