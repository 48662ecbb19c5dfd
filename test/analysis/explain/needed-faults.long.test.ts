/** `why` on the witnesses of published bugs, against `orrery run` with each fault taken out of the file. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { engine } from '../../../src/cli/built-in-engine.ts';
import { orrery } from '../../cli/console.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { asked } from './asked.ts';

const witnesses = globSync('test/canaries/published/{paxos,raft,vr}/*.witness.yaml', { cwd: repositoryRoot }).sort();

test.each(witnesses)('%s: every fault without which it passes is named and told', async (file) => {
  const { needs, text } = await asked(file);
  const path = join(repositoryRoot, file);
  const faults: { id: string }[] = parse(readFileSync(path, 'utf8')).faults;
  for (const [place, { id }] of faults.entries()) {
    const others = `faults=${JSON.stringify(faults.toSpliced(place, 1))}`;
    const out = join(temporaryFolder(), 'run');
    const { results } = await orrery(['run', path, '--set', others, '--out', out, '--no-report', '--quiet'], engine);
    const passes = /verdict=(?:pass|vacuous)/u.test(results.join());
    expect(needs.faults[place]!.without === 'passes', id).toBe(passes);
    expect(!passes || text.includes(`fault ${id}:`), id).toBe(true);
  }
  expect(text).toMatch(/the story follows.*(?:CREATES|STORES)/su);
  expect(text.split('\n').length).toBeLessThanOrEqual(100);
});

test('a long run names its faults although they precede the steps that are followed', async () => {
  const { text, followedFrom } = await asked('test/analysis/explain/story/copies.yaml', ['copies.beatEvery=400us']);
  expect(followedFrom).toBeGreaterThan(1_000_000);
  expect(text).toMatch(/unheard, death.*the story from 1\.\d+ s on.*lost Copy word=red.*CREATES "blue"/su);
});
