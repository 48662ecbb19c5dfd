import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

const file = fileURLToPath(new URL('../../actors/mixnet/busy.yaml', import.meta.url));

async function load(...overrides: string[]) {
  const loaded = await loadScenario({ file, overrides, systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return { options: loaded.scenario.sections['mixnet'], warnings: loaded.notes };
}

it('edition 5 keeps its keys, and is warned', async () => {
  const { options, warnings } = await load('edition=5');
  expect(options).not.toHaveProperty('renewKeys');
  // Each client sends 4 + 1 packets a second, and the mix of the other layer sends one loop.
  expect(warnings).toEqual([
    expect.stringMatching(/accept 160 packets, .* 16 packets a second, .* set mixnet.renewKeys/u),
  ]);
  expect(await load()).toMatchObject({ options: { renewKeys: true }, warnings: [] });
  expect(await load('edition=5', 'mixnet.renewKeys=true')).toMatchObject({ warnings: [] });
});

it.each([
  [31, 0],
  [34, 1],
  [200, 1],
])('%i idle clients with the defaults of edition 5 get %i warnings, and none in edition 6', async (clients, count) => {
  const idle = ['mixnet={}', `nodes={ mix-directory: 1, mix: 3, mix-client: ${clients} }`];
  expect((await load('edition=5', ...idle)).warnings).toHaveLength(count);
  expect((await load(...idle)).warnings).toEqual([]);
});

it.each([
  [['mixnet.renewKeys=false'], 'A full key refuses every packet', ['mixnet.epoch=7s', 'mixnet.overlap=1s']],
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
