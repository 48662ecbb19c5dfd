/** The contract of `start_server` and `start_client`, on real and on simulated streams. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { simulateProject } from './project-results.ts';
import { RealScripts } from './real-scripts.ts';
import { streamContract } from './stream-contract.ts';

test.for(streamContract)('real streams keep the contract: $name', async ({ name, disturb, seen }, context) => {
  needs(context, 'flwr');
  const scripts = new RealScripts('streams');
  await Promise.all([expect(scripts.run(name)).resolves.toBe(0), disturb?.(scripts)]);
  expect(JSON.parse(readFileSync(join(scripts.folder, 'result.json'), 'utf8'))).toEqual(seen);
});

test.for(streamContract)('simulated streams keep the contract: $name', async ({ name, faults = [], seen }, context) => {
  needs(context, 'flwr');
  const commands = { server: `server.py 127.0.0.1:0 ${name}`, clients: 'client.py 127.0.0.1:0 {index}' };
  const options = { ...commands, clientTime: '1s', clientsMayRaise: true };
  expect(await simulateProject('streams', { nodes: 2, options, faults })).toEqual(seen);
});
