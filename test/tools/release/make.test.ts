/** What `npm run release` refuses before it builds. test/install/release.long.test.ts makes a release. */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkWith } from '../../support/platform.ts';
import { hasSshKeygen, makeSshKey, writeFiles } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

test.skipIf(!hasSshKeygen)(
  'a key in the checkout or open to others, and uncommitted changes are refused (needs ssh-keygen)',
  () => {
    const folder = temporaryFolder();
    const env = { PATH: process.env['PATH'] };
    const options = { cwd: join(folder, 'checkout'), env, encoding: 'utf8' } as const;
    const release = (key: string) =>
      spawnSync(process.execPath, [join(repositoryRoot, 'tools', 'release', 'make.ts'), '--key', key], options);
    const refused = (words: string) => ({ status: 2, stderr: expect.stringContaining(words) });
    writeFiles(options.cwd, { 'edited.ts': '' });
    makeSshKey(join(options.cwd, 'key'));
    makeSshKey(join(folder, 'key'));
    execFileSync('git', ['init', '--quiet'], options);
    execFileSync('git', ['add', 'edited.ts'], options);

    expect(release('key')).toMatchObject(refused('move it out of the checkout'));
    expect(release('../key')).toMatchObject(refused('commit these changes first:\nA  edited.ts'));
    checkWith('fileModes', () => {
      chmodSync(join(folder, 'key'), 0o640);
      expect(release('../key')).toMatchObject(refused('chmod 600'));
    });
  },
);
