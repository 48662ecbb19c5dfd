import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

const file = fileURLToPath(new URL('../../actors/mixnet/busy.yaml', import.meta.url));

async function load(...overrides: string[]) {
  const loaded = await loadScenario({ file, overrides, systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return { warnings: loaded.notes };
}

it('a mix that must renew its keys, and 200 idle clients under the defaults, get no warning', async () => {
  expect((await load()).warnings).toEqual([]);
  expect((await load('mixnet={}', 'nodes={ mix-directory: 1, mix: 3, mix-client: 200 }')).warnings).toEqual([]);
});

it.each([
  [['mixnet.tagsMax=40'], 'raise tagsMax to 136', ['mixnet.tagsMax=136']],
  [['nodes.mix-client=12', 'nodes.mix=3'], 'a mix gets about 62 packets a second', ['nodes.mix=20']],
  [['mixnet.tagsMax=120000', 'mixnet.delay=1m'], 'up to 1,053 of them waiting', ['mixnet.queueMax=1053']],
  [['network.bandwidth=100 kbit/s'], 'gives a simulated node 0.10 Mbit/s', ['network.bandwidth=1 Mbit/s']],
  [
    ['mix-client.messages=500'],
    'a client accept 160 messages in an epoch, but each gets about 500',
    ['mixnet.epoch=2m'],
  ],
  [['mixnet.sendEvery=off', 'mix-client={ messages: 150, writeEvery: 20ms }'], 'half full', ['mixnet.tagsMax=9000']],
])('%j is named before the run: %s', async (set, words, remedy) => {
  expect((await load(...set)).warnings).toEqual([expect.stringContaining(words)]);
  expect((await load(...set, ...remedy)).warnings).toEqual([]);
});
