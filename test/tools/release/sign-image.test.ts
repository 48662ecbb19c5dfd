/** What the signer of an image refuses, and what it may import. image.long.test.ts signs a real image. */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { appendFileSync, chmodSync, existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { describeBuild } from '../../../tools/release/image-statements.ts';
import { skipWithout } from '../../support/platform.ts';
import { writeFiles } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { copySigner } from './workflow.ts';

const commit = 'c'.repeat(40);
const sha256 = (text: string): string => hash('sha256', text);
const descriptorOf = (text: string) => ({ mediaType: 'any', digest: `sha256:${sha256(text)}`, size: text.length });
const manifest = JSON.stringify({ config: descriptorOf('config'), layers: [descriptorOf('layer')] });

const provenanceOf = (imageDigest: string, environment = {}): object =>
  describeBuild({
    release: { subject: [], predicate: { commit } } as never,
    imageDigest,
    sbomDigest: sha256('{}'),
    base: { name: 'base', digest: sha256('base') },
    dockerfile: '',
    buildahVersion: '1',
    environment,
  });

/** Runs the signer without node_modules, on a small image. In place of cosign, a script notes its calls. */
function sign(change: (folder: string) => void, flags: Record<string, string> = {}) {
  skipWithout('shell');
  const folder = temporaryFolder();
  copySigner(folder);
  writeFiles(folder, {
    ...Object.fromEntries(
      [manifest, 'config', 'layer'].map((text) => [`image/oci/blobs/sha256/${sha256(text)}`, text]),
    ),
    'image/oci/index.json': JSON.stringify({ manifests: [descriptorOf(manifest)] }),
    'image/sbom.cdx.json': '{}',
    'image/provenance.json': JSON.stringify(provenanceOf(sha256(manifest))),
    cosign: '#!/bin/sh\nfor last; do :; done\necho "$1 $last" >>calls\ntest ! -e "fails-$1"\n',
  });
  chmodSync(join(folder, 'cosign'), 0o755);
  change(folder);
  const words = Object.entries({ to: 'localhost/orrery:1', key: 'key', commit, ...flags }).map(
    ([flag, value]) => `--${flag}=${value}`,
  );
  const env = { PATH: `${folder}${delimiter}${process.env['PATH']}` };
  const { status, stderr } = spawnSync(process.execPath, ['tools/release/sign-image.ts', 'image', ...words], {
    cwd: folder,
    env,
    encoding: 'utf8',
  });
  const calls = existsSync(join(folder, 'calls')) ? readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n') : [];
  return { status, stderr, calls };
}

const replace = (path: string, content: unknown) => (folder: string) =>
  writeFiles(folder, { [path]: JSON.stringify(content) });

test('the tag is pushed last, and not at all if signing fails', () => {
  const signing = ['load', 'attest', 'attest', 'sign'].map(
    (verb) => `${verb} localhost/orrery@sha256:${sha256(manifest)}`,
  );
  expect(sign(() => {})).toEqual({ status: 0, stderr: '', calls: [...signing, 'load localhost/orrery:1'] });
  expect(sign(replace('fails-sign', ''))).toMatchObject({ status: 2, calls: signing });
});

test.each<[string, (folder: string) => void, Record<string, string>?]>([
  ['was changed', (folder) => appendFileSync(join(folder, 'image/oci/blobs/sha256', sha256('layer')), '!')],
  ['exactly one image', replace('image/oci/index.json', { manifests: [manifest, 'layer'].map(descriptorOf) })],
  ['without a SHA-256', replace('image/oci/index.json', { manifests: [{ digest: 'sha256:../../index.json' }] })],
  ['names the image', replace('image/provenance.json', provenanceOf(sha256('another')))],
  ['names the SBOM', replace('image/sbom.cdx.json', { components: [] })],
  ['names the commit', () => {}, { commit: 'd'.repeat(40) }],
  ["must have a registry's host", () => {}, { to: 'team/orrery:1' }],
])('nothing is pushed if the signer says "%s"', (words, change, flags) => {
  expect(sign(change, flags)).toEqual({ status: 2, stderr: expect.stringContaining(words), calls: [] });
});

test('on GitHub, the provenance names the workflow and its run, and no other variable', () => {
  const environment = {
    GITHUB_SERVER_URL: 'https://git.example',
    GITHUB_WORKFLOW_REF: 'a/b/release.yml@refs/tags/v1',
    GITHUB_REPOSITORY: 'a/b',
    GITHUB_RUN_ID: '7',
    GITHUB_RUN_ATTEMPT: '2',
    GITHUB_TOKEN: 'secret',
  };
  const provenance = provenanceOf('', environment);
  expect(provenance).toHaveProperty(
    'predicate.runDetails.builder.id',
    'https://git.example/a/b/release.yml@refs/tags/v1',
  );
  expect(provenance).toHaveProperty(
    'predicate.runDetails.metadata.invocationId',
    'https://git.example/a/b/actions/runs/7/attempts/2',
  );
  expect(JSON.stringify(provenance)).not.toContain('secret');
});
