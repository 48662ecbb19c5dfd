/** The contract of `start_server` and `start_client`, on real and on simulated streams. */
import { afterAll, expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { simulateProject } from './project-results.ts';
import { stopRealFlower } from './real-flower.ts';
import { RealScripts } from './real-scripts.ts';
import { streamContract } from './stream-contract.ts';

afterAll(stopRealFlower);

test.for(streamContract)('real streams keep the contract: $name', async ({ name, disturb, seen }, context) => {
  needs(context, 'flwr');
  const scripts = new RealScripts('streams');
  await Promise.all([expect(scripts.run(name)).resolves.toBe(0), disturb?.(scripts)]);
  expect(scripts.readResult()).toEqual({ [name]: seen });
});

test('simulated streams keep the contract', async (context) => {
  needs(context, 'flwr');
  const cases = streamContract.map(({ name }) => name);
  const commands = { server: `server.py 127.0.0.1:0 ${cases.join(' ')}`, clients: 'client.py 127.0.0.1:0 {index}' };
  const options = { ...commands, clientTime: '1s', clientsMayRaise: true };
  const simulation = { nodes: 2 * cases.length, options, faults: streamContract.flatMap(({ faults = [] }) => faults) };
  const expected = Object.fromEntries(streamContract.map(({ name, seen }) => [name, seen]));
  expect(await simulateProject('streams', simulation)).toEqual(expected);
});
