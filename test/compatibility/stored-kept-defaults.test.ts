/** A deployed scenario with the key `resolved`, and a node's defaults.json, still give the values that they hold. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readUnderWay } from '../../src/live/service/start/last-defaults.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { systemsOnDemand as systems } from '../../src/scenario/systems-on-demand.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { storedFolder } from './projects.ts';

test.each(['scenario.yaml', 'defaults.json'])('%s', async (holder) => {
  const data = temporaryFolder();
  cpSync(join(storedFolder, 'kept-defaults'), data, { recursive: true });
  // No default is 0.77, so this rate can only come from the stored file.
  const edited = readFileSync(join(data, holder), 'utf8').replace(/(rate"?: ?)1\.2/u, '$10.77');
  writeFileSync(join(data, holder), edited);
  if (holder === 'defaults.json') writeFileSync(join(data, 'records.sqlite'), '');

  const file = join(data, 'scenario.yaml');
  const underWay = readUnderWay({ id: 'aggregator-00', data });
  const loaded = await loadScenario({ file, overrides: [], systems, isDeployed: true, underWay });
  const { resolved, defaults = resolved } = parse(edited);
  expect(defaults.values.training.rate).toBe(0.77);
  expect(loaded.recordDefaults()).toMatchObject(defaults);
});
