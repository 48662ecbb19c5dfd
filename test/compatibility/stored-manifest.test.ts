/** A manifest names packed weights by digest, so it also pins how they are packed. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { openModel } from '../../src/apps/inference/language-models/open-model.ts';
import { decode } from '../../src/kernel/codec.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { readManifestFile } from '../../src/ml/transformer/manifest-file.ts';
import { spanWeights } from '../../src/ml/transformer/manifest.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { modelFolder } from '../apps/inference/language-models/model-folders.ts';
import { smallShape } from '../support/inference/layer-steps.ts';
import { randomLayer } from '../support/inference/random-transformer.ts';

it('a stored manifest names the blobs that its model is packed into', () => {
  const blobs = new BlobStore(sha256Node);
  const { manifest } = readManifestFile(readFileSync(new URL('stored/small.manifest', import.meta.url)), (bytes) =>
    blobs.put(bytes),
  );
  const layers = [0, 1, 2, 3, 4].map((layer) =>
    randomLayer(smallShape, 'int8', layer, layer).map((piece) => blobs.put(piece)),
  );
  expect(spanWeights(manifest, 0, 5)).toEqual({ shape: smallShape, precision: 'int8', from: 0, layers });
  expect(manifest).toMatchObject({
    digest: '954e2bcea009f2362f7517b989fbddfcb46a532d52190dc1e73f2ae7b8016e1c',
    endTokens: [2],
  });
});

it('a manifest of version 2 keeps the norms of heads and the blocks without rotation', () => {
  const blobs = new BlobStore(sha256Node);
  const file = readFileSync(new URL('stored/small-2.manifest', import.meta.url));
  const { manifest } = readManifestFile(file, (bytes) => blobs.put(bytes));
  const shape = { ...smallShape, normalisesHeads: true, unrotatedLayers: [2] };
  const layers = [0, 1, 2, 3, 4].map((layer) =>
    randomLayer(shape, 'int8', layer, layer).map((piece) => blobs.put(piece)),
  );
  expect(spanWeights(manifest, 0, 5)).toEqual({ shape, precision: 'int8', from: 0, layers });
});

it('a manifest of version 3 names the blobs that its BitNet checkpoint is packed into', async () => {
  const file = readFileSync(new URL('stored/bitnet-3.manifest', import.meta.url));
  const blobs = new BlobStore(sha256Node);
  const { manifest } = readManifestFile(file, (bytes) => blobs.put(bytes));
  const { shape, weights } = await openModel(modelFolder('bitnet/master'), { environment: {} });
  const piecesOf = await weights('int8');
  const layers = [0, 1, 2, 3].map((layer) => piecesOf(layer).map((piece) => blobs.put(piece)));
  expect(decode(file)).toMatchObject({ version: 3 });
  expect(manifest.shape).toMatchObject({ hasSubNorms: true, hasSquaredRelu: true, hasTernaryBlocks: true });
  expect(spanWeights(manifest, 0, 4)).toEqual({ shape, precision: 'int8', from: 0, layers });
});
