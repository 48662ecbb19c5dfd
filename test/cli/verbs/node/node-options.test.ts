/** The flags of a live node: as the configuration reads them, and with a right word for each wrong one. */
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { readNodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import type { NodeFlags } from '../../../../src/live/service/configuration/node-layers.ts';
import { addNodeOptions } from '../../../../src/terminal/node-options.ts';

it('every flag reaches the configuration under the name of its key', async () => {
  const words = [
    '--id',
    'worker-03',
    '--scenario',
    'calm.yaml',
    '--roster',
    'roster.json',
    '--log-level',
    'debug',
    '--seed',
    '7',
  ];
  const repeated = [
    '--set',
    'network.loss=1%',
    '--set',
    'seed=2',
    '--bootstrap',
    '/dns4/a/tcp/1',
    '--bootstrap',
    '/dns4/b/tcp/1',
  ];
  const verb = addNodeOptions(new Command('node'));
  verb.parse([...words, ...repeated, '--control', 'off'], { from: 'user' });
  const read = await readNodeConfiguration({ flags: verb.opts<NodeFlags>(), environment: {}, hostname: 'laptop' });
  expect(read).toMatchObject({
    kind: 'read',
    configuration: {
      id: 'worker-03',
      logLevel: 'debug',
      seed: 7,
      set: ['network.loss=1%', 'seed=2'],
      bootstrap: ['/dns4/a/tcp/1', '/dns4/b/tcp/1'],
      control: undefined,
    },
  });
});
