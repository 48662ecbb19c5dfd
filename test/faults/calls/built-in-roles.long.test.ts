/** The built-in roles under a scenario's calls. */
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { Simulation } from '../../../src/browser/simulation.ts';

const secret = [{ $repeat: { $bytes: '07' }, size: 32 }];

test.each([
  { nodes: { validator: 4 } },
  { nodes: { peer: 3 }, workload: { fields: { peer: ['peer-00', 'peer-01'] } } },
  {
    nodes: { 'layer-server': 2, 'inference-client': 1 },
    inference: { model: 'tiny', weightsOn: [0, 1], cacheTokens: 128 },
  },
  {
    nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 1 },
    tunnels: { owner: 'operations' },
    workload: { fields: { secret, ticketSecret: secret } },
  },
])('$nodes pass under a drawn workload, which ends the run', async (words) => {
  const { findings } = await runScenario({ name: 'drawn', workload: { calls: 100 }, ...words });
  expect(findings).toEqual([]);
});

test.each([{ pause: { id: 'peer-01' }, for: '10m' }, { kill: { id: 'peer-01' } }])(
  'a peer declines a stranger, whose request is left open after %j',
  async (fault) => {
    const ping = { name: 'peers.ping', input: { peer: 'peer-01' }, timeout: '5m' };
    const { calls } = await runScenario({
      name: 'doubt',
      nodes: { peer: 2 },
      operate: [
        { ...ping, at: '3s' },
        { ...ping, at: '5s' },
      ],
      faults: [{ id: 'cut', at: '5001ms', ...fault }],
    });
    expect(calls).toMatchObject([
      { outcome: 'declined', reason: expect.stringContaining('authori') },
      { outcome: 'unknown', reason: expect.stringContaining('peer-01') },
    ]);
  },
);

test.each([
  ['', 'done'],
  ['workload: { generator: ./calls.ts }', 'refused'],
  ['linearizable: ./model.ts', 'refused'],
  ['linearizable: key-value', 'refused'],
])('in a browser, calls with "%s" are %s', async (line, kind) => {
  const scenario = `name: a\nnodes: { peer: 2 }\noperate: [{ name: peers.list }]\n${line}`;
  const end = await new Simulation().run(
    { kind: 'run', scenario, replayLine: '' },
    new AbortController().signal,
    () => {},
  );
  expect(end.kind).toBe(kind);
});
