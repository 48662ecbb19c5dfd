/**
 * The steps of release.yml that build and sign the image, against a registry on loopback, and then the manual's commands
 * that verify it. The base image is a stand-in (support/containers/image-store.ts).
 */
import { hash } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { baseImage } from '../../../src/deploy/image.ts';
import { pinnedProject, readLock } from '../../../tools/release/lock.ts';
import { signRelease, writeJson } from '../../../tools/release/sign.ts';
import { packedTarball } from '../../end-to-end/deployed/packed-package.ts';
import { execute, ImageStore, needsContainers } from '../../support/containers/image-store.ts';
import { account, startRegistry } from '../../support/containers/registry.ts';
import { makeSshKey } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { copySigner, imageStep, Runner, signingSteps } from './workflow.ts';

const lock = readLock(repositoryRoot);
const { version } = lock['']!;
const page = readFileSync(join(repositoryRoot, 'docs/project/releases.md'), 'utf8');

/** Makes a release folder of the packed package, as make.ts does after its build. */
function makeRelease(commit: string): string {
  const folder = temporaryFolder();
  const [release, tarball] = [join(folder, 'release'), `orrery-${version}.tgz`];
  cpSync(packedTarball(), join(release, tarball));
  execute(['tar', '-xzf', packedTarball(), 'package/dist/sbom.cdx.json'], { cwd: folder });
  cpSync(join(folder, 'package/dist/sbom.cdx.json'), join(release, 'sbom.cdx.json'));
  const integrity = `sha512-${hash('sha512', readFileSync(packedTarball()), 'base64')}`;
  for (const [name, value] of Object.entries(pinnedProject(lock, tarball, integrity))) {
    writeJson(join(release, name), value);
  }
  makeSshKey(join(folder, 'key'));
  const facts = { version, commit, tar: { sha256: '0'.repeat(64) }, dependencies: [] };
  signRelease(release, join(folder, 'package'), facts, join(folder, 'key'));
  return release;
}

/** A checkout without node_modules, and its commit. */
function makeCheckout(): { folder: string; commit: string } {
  const folder = temporaryFolder();
  copySigner(folder);
  const git = (...words: string[]): string =>
    execute(['git', '-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words], { cwd: folder });
  git('init');
  git('commit', '--allow-empty', '--message=Release');
  return { folder, commit: git('rev-parse', 'HEAD') };
}

test(
  'the image of a release is signed and runs, and a changed image fails to verify',
  { timeout: 1_800_000 },
  async (context) => {
    needsContainers(context, ['runc', 'ssh-keygen']);
    const registry = await startRegistry(context);
    const store = new ImageStore(context);
    const { folder, commit } = makeCheckout();
    const release = makeRelease(commit);
    const runner = new Runner(folder, `v${version}`);
    const built = new Runner(repositoryRoot, `v${version}`).run(
      imageStep.run!.replace('releases/image', join(runner.temporary, 'image')),
      { ...store.variables, RELEASE: release },
    );
    expect(built.status, built.stderr).toBe(0);
    const digest = /digest=(\S+)/u.exec(built.stdout)![1]!;

    const repository = `${registry.host}/team/orrery`;
    const run = (script: string, more = {}) =>
      runner.run(script, { ...registry.variables, IMAGE: `${repository}:${version}`, ...more });
    expect(run(/^cosign generate-key-pair.*/mu.exec(page)![0]).status).toBe(0);
    const secrets = {
      IMAGE_REPOSITORY: repository,
      REGISTRY_USER: account.user,
      REGISTRY_PASSWORD: account.password,
      COSIGN_PRIVATE_KEY: readFileSync(join(folder, 'cosign.key'), 'utf8'),
    };
    const signingStep = signingSteps.at(-1)!;
    expect(Object.keys(signingStep.env!)).toEqual([...Object.keys(secrets), 'COSIGN_PASSWORD']);
    expect(run(signingStep.run!, { ...secrets, COSIGN_PASSWORD: 'mistyped' }).status).toBe(2);
    expect(await registry.statusOf(`team/orrery/manifests/${version}`)).toBe(404);
    const signed = run(signingStep.run!, secrets);
    expect(signed, signed.stderr).toMatchObject({
      status: 0,
      stdout: expect.stringContaining(`signed=${repository}@${digest}`),
    });

    const checks = page.match(/^cosign verify.*/gmu)!;
    const [signature, sbom, provenance] = checks.map((command) => {
      const { status, stdout, stderr } = run(command);
      expect(status, stderr).toBe(0);
      return JSON.parse(stdout);
    });
    expect(signature[0].critical.image['docker-manifest-digest']).toBe(digest);
    const predicateOf = ({ payload }: { payload: string }) =>
      JSON.parse(Buffer.from(payload, 'base64').toString()).predicate;
    const listed = predicateOf(sbom).components.map(({ purl }: { purl: string }) => purl.split('@')[0]);
    expect(listed).toEqual(
      expect.arrayContaining(['pkg:npm/orrery', 'pkg:npm/xstate', 'pkg:deb/debian/libc6', 'pkg:generic/node']),
    );
    expect(predicateOf(provenance).buildDefinition.resolvedDependencies).toEqual(
      expect.arrayContaining([
        { name: 'source', digest: { gitCommit: commit } },
        {
          name: baseImage,
          digest: { sha256: store.buildah(['images', '--format={{.Digest}}', baseImage]).replace('sha256:', '') },
        },
        { name: `orrery-${version}.tgz`, digest: { sha256: hash('sha256', readFileSync(packedTarball())) } },
      ]),
    );
    mkdirSync(join(folder, 'other'));
    run('cd other && cosign generate-key-pair');
    expect(checks.map((command) => run(`cd other && ${command}`).status === 0)).toEqual([false, false, false]);

    const access = ['--tls-verify=false', `--creds=${account.user}:${account.password}`];
    const container = store.buildah(['from', ...access, `${repository}@${digest}`]);
    const simulate = ['node', 'node_modules/orrery/bin/orrery.mjs', 'run', 'calm', '--out', '/data/run', '--no-report'];
    expect(store.buildah(['run', '--network=none', container, '--', ...simulate])).toContain('verdict=pass');
    await registry.changeImage(`team/orrery/manifests/${version}`);
    for (const command of checks) {
      const { status, stderr } = run(command);
      expect([status === 0, stderr]).toEqual([
        false,
        expect.stringMatching(/no (?:signatures found|matching attestations)/u),
      ]);
    }
    expect(run(checks[0]!, { IMAGE: `${repository}@${digest}` }).status).toBe(0);
  },
);
