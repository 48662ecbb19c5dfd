/** Finds out whose rows a file contains, by searching its bytes. */
import { readFileSync } from 'node:fs';
import { systems } from '../../../src/actors/systems.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { decodeDataset, featuresPerSample } from '../../../src/ml/data/dataset.ts';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import { gunzipData } from '../../../src/platform/gunzip.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { prepareSections } from '../../../src/scenario/prepare.ts';
import type { Project } from '../../deploy/project.ts';
import { tableRows } from './project.ts';

/** By owner, the bytes of each row. The owners are the learners, `test`, and `text` for the lines of the table. */
export type Rows = Record<string, Buffer[]>;

/** The rows of the project's scenario, as the simulator deals them. */
export async function dealRows(project: Project): Promise<Rows> {
  const { scenario, registry, place } = await loadScenario({
    file: project.path('small.yaml'),
    overrides: [],
    systems,
  });
  const { files } = await readDataFiles(scenario, registry, place, undefined);
  const store = new BlobStore(sha256Node);
  const { training } = prepareSections(scenario, registry, { files, gunzip: gunzipData }, store);

  function listRows(ref): Buffer[] {
    const data = decodeDataset(store.get(ref), 'rows');
    const width = featuresPerSample(data);
    return Array.from(data.labels, (_, row) =>
      Buffer.from(bytesOfFloats(data.values.slice(row * width, (row + 1) * width))),
    );
  }
  const ofLearners = Object.entries(training.ofNodes).map(([node, { share }]) => [
    node,
    [share.train, share.heldOut].flatMap(listRows),
  ]);
  const text = tableRows.map((row) => Buffer.from(row.split(',')[0]));
  return { ...Object.fromEntries(ofLearners), test: listRows(training.test), text };
}

/** The owners of which these files contain any row. */
export function findOwners(rows: Rows, paths: readonly string[]): string[] {
  const contents = paths.map((path) => readFileSync(path));
  const isThere = (row: Buffer): boolean => contents.some((content) => content.includes(row));
  return Object.keys(rows).filter((owner) => rows[owner].some(isThere));
}
