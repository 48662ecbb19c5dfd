/** A guided hunt goes on from the finds and corpora that Orrery 0.5.0 stored, with or without the scenario's mark. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { SearchFolder } from '../../../../src/analysis/hunt/guided/search-folder.ts';
import { makeValuesKeys } from '../../../../src/analysis/hunt/guided/values-keys.ts';
import { planScenario } from '../../../../src/analysis/hunt/plan.ts';
import { writeFlowerProject } from '../../../support/learning/flower-project.ts';
import { needs } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** The key that Orrery 0.5.0 gave this scenario with the line `edition: 7`. */
const storedKey = '0cd5dac4';
const textWith = (line: string): string => `name: few
${line}
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
training: { model: bowl, dimensions: 4, rounds: 2, selection: { workers: 2 } }
chaos: { until: 3s, atOnce: { worker: 1 } }
expect: [{ eventually: training finished }]
`;
const corpusOf = (name: string): string => JSON.stringify({ corpus: name });

/** Opens a folder with one stored corpus and one stored find. */
async function openStored(line: string): Promise<SearchFolder> {
  const folder = temporaryFolder();
  for (const name of ['corpus', 'found']) mkdirSync(join(folder, name));
  writeFileSync(join(folder, `corpus/${storedKey}-seed-1-lane-0.json`), corpusOf('stored'));
  const origin = `# Found by a guided hunt of few with seed 1 (key ${storedKey}-12345678).\n`;
  writeFileSync(join(folder, 'found/lost-1.yaml'), origin);

  const request = { overrides: [], seeds: [1], systems, dataFolder: undefined };
  const planned = await planScenario(join(folder, 'few.yaml'), request, textWith(line));
  assert(planned.kind === 'planned');
  return new SearchFolder(folder, planned, 1);
}

test.each(['edition: 7', ''])('the scenario with the line %j has its stored corpus and finds', async (line) => {
  const folder = await openStored(line);
  expect(folder.earlierFinds()).toMatchObject([{ isCurrent: true }]);
  expect(folder.readCorpora(folder.lanesWithCorpus())).toEqual([corpusOf('stored')]);

  folder.writeCorpus(0, corpusOf('new'));
  expect(folder.readCorpora(folder.lanesWithCorpus())).toEqual([corpusOf('new')]);
});

test('a scenario with other values has neither', async () => {
  const folder = await openStored('network: { loss: 1% }');
  expect([folder.earlierFinds()[0]!.isCurrent, folder.lanesWithCorpus()]).toEqual([false, []]);
});

test('a Flower project has the key that releases 0.2.0 to 0.5.0 gave it', async (context) => {
  needs(context, 'flwr');
  const folder = writeFlowerProject(temporaryFolder());
  const request = { overrides: [], seeds: [1], systems, dataFolder: undefined, runSeconds: 120 };
  const planned = await planScenario(join(folder, 'pyproject.toml'), request);
  assert(planned.kind === 'planned');
  expect(makeValuesKeys(planned, folder).accepted).toContain('b15110c4');
});
