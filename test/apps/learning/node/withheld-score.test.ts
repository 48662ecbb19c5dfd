/** A training whose held-out score a run withholds is neither deployed nor submitted, and no node starts it. */
import { existsSync } from 'node:fs';
import { assert, expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { makeSummary } from '../../../../src/apps/learning/trainings/submission.ts';
import { readNodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { loadNode } from '../../../live/service/start/loading.ts';
import { makeTable, ResumedProject } from '../../../support/learning/resumed-project.ts';
import { writeLiveNetwork } from '../../../support/live/live-network-folder.ts';

const refusal = /training\.start: deployed nodes would state.*testData.*heldOutIsNew/su;
const data = { dataset: 'csv:table.csv', label: 'label', model: 'softmax', rounds: 1 };
const continued = { ...data, start: 'first/model.safetensors' };
const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };

function writeNext(project: ResumedProject, keys: object): void {
  project.write('next.yaml', JSON.stringify({ name: 'next', nodes, ...keys }));
}

/** A project whose table has lost a row since its first training. */
async function trainAndEdit(): Promise<ResumedProject> {
  const project = new ResumedProject(data);
  await project.run('first', {});
  project.write('table.csv', makeTable(99, 1));
  project.write('other.csv', makeTable(100, 500));
  return project;
}

test('deploy and submit refuse it, and say what to do', async () => {
  const project = await trainAndEdit();
  project.write('package.json', '{}');
  const deploy = 'deploy next.yaml --target systemd --out net';
  for (const keys of [{ nodes: { 'swarm-peer': 3 }, swarm: continued }, { training: continued }]) {
    writeNext(project, keys);
    expect(await project.refusal(deploy)).toMatch(/\.start:\s+deployed\s+nodes.*testData.*heldOutIsNew/su);
  }
  expect(existsSync(project.path('net'))).toBe(false);

  const loaded = await loadScenario({ file: project.path('next.yaml'), overrides: [], systems, isUnjudged: true });
  assert(loaded.kind === 'loaded');
  await expect(makeSummary(loaded, undefined, new AbortController().signal)).rejects.toThrow(refusal);

  await project.output(`${deploy} --set training.testData=other.csv`);
});

test('a node refuses it, also with the mark of 0.5.0, unless the rows are new', async () => {
  const project = await trainAndEdit();
  await writeLiveNetwork(project.folder, { workers: 2 });
  const load = async (keys: object) => {
    writeNext(project, keys);
    const [file, flags] = [project.path('aggregator-00.yaml'), { scenario: project.path('next.yaml') }];
    const read = await readNodeConfiguration({ file, flags, environment: {}, hostname: '' });
    assert(read.kind !== 'refused');
    return loadNode(read.configuration, { systems, dataFolders: undefined });
  };

  for (const mark of [{}, { edition: 1 }, { edition: 7 }]) {
    expect(await load({ ...mark, training: continued })).toMatchObject({
      problems: [
        {
          path: 'training.start',
          message: expect.stringMatching(/testData.*heldOutIsNew.*does not help if Orrery 0\.5\.0/u),
        },
      ],
    });
    expect(await load({ ...mark, training: { ...continued, heldOutIsNew: true } })).toMatchObject({ kind: 'loaded' });
  }
});
