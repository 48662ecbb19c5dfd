/**
 * The shell steps of the job that releases a tag, in a clone of the current commit, and then the publisher's part.
 * image.long.test.ts has the steps for the image.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { hasSshKeygen, makeSshKey } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { imageStep, Runner, steps } from './workflow.ts';

test.skipIf(!hasSshKeygen)(
  'the job leaves a release that verifies once it is signed (needs ssh-keygen)',
  { timeout: 1_800_000 },
  () => {
    const workspace = temporaryFolder();
    execFileSync('git', ['clone', '--quiet', repositoryRoot, workspace]);
    const { version } = JSON.parse(readFileSync(join(workspace, 'package.json'), 'utf8'));
    const runner = new Runner(workspace, `v${version}`);
    let printed = '';
    for (const script of steps.filter((step) => step !== imageStep).flatMap(({ run }) => run ?? [])) {
      const { status, stdout, stderr } = runner.run(script);
      expect(status, `${script}\n${stdout}\n${stderr}`).toBe(0);
      printed += stdout;
    }
    expect(printed.match(/^(?:verify|sbom)=\w+/gmu)).toEqual(['verify=intact', 'verify=intact', 'sbom=matches']);
    const release = join(workspace, runner.variables['RELEASE']!);
    const uploaded = ['manifest.json', `orrery-${version}.tgz`, 'package-lock.json', 'package.json', 'sbom.cdx.json'];
    expect(readdirSync(release).sort()).toEqual(uploaded);

    const secret = join(temporaryFolder(), 'publisher');
    const verify = `node bin/orrery.mjs verify "$RELEASE" --key ${makeSshKey(secret)}`;
    const page = readFileSync(join(repositoryRoot, 'docs/project/releases.md'), 'utf8');
    const sign = /^ssh-keygen -Y sign .*$/mu.exec(page)![0].replace('~/.ssh/orrery-release', secret);
    expect(runner.run(sign.replace('orrery-VERSION', '"$RELEASE"')).status).toBe(0);
    expect(runner.run(verify).stdout).toContain('verify=intact');
    appendFileSync(join(release, 'sbom.cdx.json'), '\n');
    expect(runner.run(verify)).toMatchObject({ status: 20, stdout: expect.stringContaining('sbom.cdx.json') });
  },
);
