/** Ctrl-C while nodes of one process are still starting: each of them ends, and none lives on without its run. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { engine } from '../../../src/cli/built-in-engine.ts';
import { entriesOf, journaledNodes } from '../../../src/live/node/storage/merged-journals.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { smallLive } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('a run that is interrupted while its nodes start ends them all', async () => {
  const home = temporaryFolder();
  const [scenarioFile, folder] = [join(home, 'small.yaml'), join(home, 'run')];
  writeFileSync(scenarioFile, smallLive);
  const loaded = await loadScenario({ file: scenarioFile, overrides: [], systems: engine.systems, world: 'memory' });
  if (loaded.kind === 'refused') throw new Error('the scenario of a test is refused');
  const { verdict } = await engine.executeScenario(loaded.scenario, loaded.registry, {
    scenarioFile,
    folder,
    files: new Map(),
    signal: AbortSignal.abort(),
    onProgress: () => {},
    twice: false,
    threads: 1,
    replayLine: '',
  });
  expect(verdict.verdict).toBe('interrupted');
  const nodes = join(folder, 'nodes');
  const lastEntries = journaledNodes(nodes).map(
    (node) => [...entriesOf(join(nodes, node), node, 0)].at(-1)?.entry.entry,
  );
  expect(lastEntries).toEqual(['end', 'end', 'end', 'end', 'end']);
});
