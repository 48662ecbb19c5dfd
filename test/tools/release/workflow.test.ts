/**
 * The job that releases a tag: its rights, and its checks of the tag and the SBOM. test/install/release.long.test.ts
 * runs it.
 */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { writeFiles } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { imageStep, Runner, signingSteps, steps, workflowText } from './workflow.ts';

const hasActionlint = spawnSync('actionlint', ['-version']).error === undefined;

test.skipIf(!hasActionlint)('actionlint accepts the workflows (needs actionlint)', () => {
  const files = ['all-tests', 'ci', 'release'].map((name) => `.github/workflows/${name}.yml`);
  expect(spawnSync('actionlint', files, { cwd: repositoryRoot, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '',
  });
});

test("the job may only read, has no secret, and uses GitHub's own actions by their major versions", () => {
  const { permissions, env, jobs } = parse(workflowText('release'));
  expect([permissions, jobs.release.permissions]).toEqual([{ contents: 'read' }, undefined]);
  expect(JSON.stringify([env, jobs.release])).not.toMatch(/secrets|"environment"/u);
  const all = [...steps, ...signingSteps];
  for (const uses of all.flatMap((step) => step.uses ?? [])) expect(uses).toMatch(/^actions\/[a-z-]+@v\d+$/u);
  expect(workflowText('ci')).toContain(steps[0]!.uses);
  // An expression is pasted into the script, where the name of a tag could be a command.
  expect(all.filter(({ run }) => run?.includes('${{'))).toEqual([]);
});

test('the job that signs installs no package of npm, and only its last step has secrets', () => {
  const { steps: _, ...settings } = parse(workflowText('release')).jobs['sign-image'];
  expect(JSON.stringify([settings, signingSteps.slice(0, -1)])).not.toContain('secrets');
  expect(settings).not.toHaveProperty('permissions');
  expect(signingSteps.filter(({ run }) => /\b(?:npm|npx|buildah|docker)\b/u.test(run ?? ''))).toEqual([]);
  const download = signingSteps.find(({ uses }) => uses?.includes('download-artifact'))!;
  expect(download.with).toEqual({ name: steps.at(-1)!.with!['name'], path: '${{ runner.temp }}/image' });
  expect(imageStep.run).toContain(steps.at(-1)!.with!['path']);
});

test.each([
  ['v1.2.3', 0],
  ['1.2.3', 0],
  ['v1.2.4', 1],
  ['v1.2.3-rc1', 1],
])('the tag %s of version 1.2.3 gives the exit code %i', (tag, status) => {
  const folder = temporaryFolder();
  writeFiles(folder, { 'package.json': '{ "version": "1.2.3" }' });
  const runner = new Runner(folder, tag);
  const ended = runner.run(steps.find(({ name }) => name === 'Compare the tag with the version')!.run!);
  expect([ended.status, ended.stderr.includes('tag this commit as v1.2.3')]).toEqual([status, status !== 0]);
  expect(runner.variables).toEqual(status === 0 ? { RELEASE: 'releases/orrery-1.2.3' } : {});
});

test('every difference between the SBOM and an installation is named', () => {
  const hashes = [{ alg: 'SHA-512', content: '00' }];
  const components = ['same', 'changed'].map((name) => ({ group: '@a', name, version: '1.0.0', hashes }));
  const sbom = JSON.stringify({ metadata: { component: { name: 'orrery', version: '1.0.0' } }, components });
  const packages = {
    'node_modules/orrery': { version: '2.0.0' },
    'node_modules/@a/same': { version: '1.0.0', integrity: 'sha512-AA==' },
    'node_modules/@a/changed': { version: '1.0.0', integrity: 'sha512-AQ==' },
    'node_modules/@a/same/node_modules/unlisted': { version: '3.0.0' },
  };
  const folder = temporaryFolder();
  writeFiles(folder, {
    'sbom.cdx.json': sbom,
    'node_modules/orrery/dist/sbom.cdx.json': '{}',
    'node_modules/.package-lock.json': JSON.stringify({ packages }),
  });
  const options = { cwd: repositoryRoot, encoding: 'utf8' } as const;
  const { status, stderr } = spawnSync(process.execPath, ['tools/release/check-sbom.ts', folder], options);
  expect(status).toBe(20);
  expect(stderr.trim().split('\n')).toEqual([
    'The package holds another SBOM.',
    'The SBOM describes orrery@1.0.0, but orrery@2.0.0 is installed.',
    'The SBOM has another hash of @a/changed@1.0.0.',
    'The SBOM lacks unlisted@3.0.0, which is installed.',
  ]);
});
