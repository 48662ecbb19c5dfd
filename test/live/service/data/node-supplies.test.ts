/** What a deployed node reads before it prepares its sections. */
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { readSupplies } from '../../../../src/live/service/data/node-supplies.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { prepareSections } from '../../../../src/scenario/prepare.ts';
import { systemsOnDemand } from '../../../../src/scenario/systems-on-demand.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';

test("a bootstrap node needs no data, although the committee's time-outs follow from the size of the model", async () => {
  const nodes = { bootstrap: 1, aggregator: 3, worker: 2, client: 1 };
  const file = join(new TrainerProject({ trainer: undefined }, { nodes }).folder, 'small.yaml');
  const loaded = await loadScenario({ file, overrides: [], systems: systemsOnDemand });
  assert(loaded.kind === 'loaded');

  const supplies = await readSupplies(loaded, 'bootstrap-00', { file, dataFolders: undefined });
  assert(supplies.kind === 'read');
  const { registry, files } = supplies;
  const sections = prepareSections(loaded.scenario, registry, { files, gunzip: gunzipData }, new BlobStore(sha256Node));

  expect(files.size).toBe(0);
  expect(sections['committee']).toMatchObject({ quorum: 2 });
});
