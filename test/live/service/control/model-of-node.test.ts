/** What a deployed node reads of a language model, and which weights it starts with. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { packModel } from '../../../../src/apps/inference/language-models/model-data-file.ts';
import { decode, encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import { readNodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import { rosterText } from '../../../../src/live/service/network/roster.ts';
import { preparedFileName } from '../../../../src/live/service/start/load-node.ts';
import { weightBlobs } from '../../../../src/ml/transformer/manifest.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { inferenceOptionsOf } from '../../../../src/protocols/inference/options.ts';
import { alterModel, modelProject } from '../../../support/inference/model-project.ts';
import { secretOf } from '../../../support/live/live-nodes.ts';
import { loadNode } from '../start/loading.ts';

const [fetcher, holder, client] = ['layer-server-00', 'layer-server-01', 'inference-client-00'];
const manifest = await packModel('tiny', 'float32', { environment: {} }, false);

function project(stated?: Uint8Array): string {
  const folder = modelProject();
  const peers = [client, fetcher, holder].map((id) => ({
    id,
    publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
    addresses: [],
  }));
  writeFileSync(join(folder, 'roster.json'), rosterText(peers));
  if (stated !== undefined) {
    const file = join(folder, 'shared.yaml');
    writeFileSync(join(folder, 'own.manifest'), stated);
    writeFileSync(file, readFileSync(file, 'utf8').replace('weightsOn', 'manifest: own.manifest, weightsOn'));
  }
  return folder;
}

/** The digest of the node's model and the number of blobs of weights that it has, or why it does not start. */
async function load(folder: string, id: string): Promise<{ digest: string; blobs: number } | string> {
  const flags = {
    id,
    scenario: join(folder, 'shared.yaml'),
    roster: join(folder, 'roster.json'),
    data: join(folder, id),
  };
  const read = await readNodeConfiguration({ file: undefined, flags, environment: {}, hostname: '' });
  if (read.kind === 'refused') throw new Error(JSON.stringify(read.problems));
  const loaded = await loadNode(read.configuration, { systems, dataFolders: undefined });
  if (loaded.kind === 'refused') return loaded.problems[0]!.message;
  const {
    network: { attached, shared },
    specification,
  } = loaded.node;
  const model = inferenceOptionsOf(specification.config).manifest;
  return {
    digest: model.digest,
    blobs: weightBlobs(model, 0, 8).filter((ref) => attached?.(ref) ?? shared.has(ref)).length,
  };
}

it('only the nodes of weightsOn have weights, and with a manifest the others need no model', async () => {
  const [plain, stated] = [project(), project(manifest)];
  const { digest } = (await load(plain, fetcher)) as { digest: string };
  expect([await load(plain, fetcher), await load(stated, holder)]).toEqual([
    { digest, blobs: 0 },
    { digest, blobs: 8 },
  ]);
  expect(statSync(join(stated, holder, preparedFileName)).size).toBeLessThan(100_000);
  rmSync(join(stated, 'own-model'), { recursive: true });
  expect([await load(stated, fetcher), await load(stated, client)]).toEqual([
    { digest, blobs: 0 },
    { digest, blobs: 0 },
  ]);
  expect(await load(stated, holder)).toContain('the model own-model cannot be used: there is no such folder');
});

it('refuses a model that differs from the manifest', async () => {
  const folder = project(manifest);
  alterModel(folder);
  expect(await load(folder, holder)).toContain(
    'own.manifest: it is not the manifest of own-model in float32; write it again',
  );
});

const changed = (fields: ValueMap): Uint8Array => encode({ ...(decode(manifest) as ValueMap), ...fields });

it.each([
  ['it is damaged', manifest.subarray(0, 999)],
  ['it has format 4, and this version of Orrery reads formats 1 to 3', changed({ version: 4 })],
  ['its weights do not fit its shape', changed({ precision: 'int8' })],
])('refuses a manifest because %s', async (words, file) => {
  expect(await load(project(file), fetcher)).toContain(`own.manifest: ${words}`);
});

it('refuses to start a server that promises more memory than the machine has', async () => {
  const folder = project();
  const [file, placement] = [
    join(folder, 'shared.yaml'),
    `placement: { servers: { ${fetcher}: { memory: 1000000 GiB } } }`,
  ];
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^placement:.*$/mu, placement));
  expect(await load(folder, fetcher)).toMatch(
    /^layer-server-00 promises 1000000 GiB of memory, but its device has .* Lower or remove/u,
  );
  expect(await load(folder, holder)).toMatchObject({ blobs: 8 });
});
