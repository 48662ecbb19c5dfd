/** `--resume` with a scenario that no checkpoint continues. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { engine } from '../../../../src/cli/built-in-engine.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery } from '../../console.ts';

async function refusalOf(nodes: object, ...flags: string[]): Promise<string> {
  const folder = temporaryFolder();
  const file = join(folder, 'ways.yaml');
  writeFileSync(join(folder, 'model.safetensors'), '');
  writeFileSync(file, JSON.stringify({ name: 'ways', nodes, expect: [{ sometimes: 'round-evaluated' }] }));
  const { exitCode, words } = await orrery(
    ['run', file, '--resume', folder, '--out', join(folder, 'out'), ...flags],
    engine,
  );
  expect(exitCode).toBe(2);
  expect(words.join('\n')).not.toContain('earlier-run');
  return words.join('\n');
}

it.each([
  ['swarm', { 'swarm-peer': 3 }],
  ['asynchronous', { 'parameter-server': 1, 'async-worker': 3 }],
  ['gossip-averaging', { 'gossip-learner': 3 }],
])('says how %s starts from an earlier model', async (key, nodes) => {
  expect(await refusalOf(nodes)).toMatch(
    new RegExp(`--resume cannot continue ways.*"start: model.safetensors" under ${key}`, 'u'),
  );
});

it('names the mistakes of the scenario first', async () => {
  expect(await refusalOf({ 'swarm-peer': 3 }, '--set', 'swarm.ronds=1')).toContain('unknown key "ronds"');
});
