/** What the tests of all systems need to know of the system `gossip`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

const chaos = { until: '4s', swarm: '0%', lasting: '100ms..1s' };

export const cases: SystemCases = {
  tour: { scenario: 'rumours' },
  appliedKeys: {
    gossip: 'tellers rumours tellEvery size neighbours fanOut ttl compareEvery',
  },
  storingScenarios: { 'scenarios/rumours.yaml': [] },
  rolesWithoutStorage: ['gossiper'],
  cuts: [
    {
      name: 'gossip',
      words: { nodes: { gossiper: 5 }, gossip: { tellers: 2, rumours: 4 }, limits: { virtualTime: '40s' } },
      goal: { kind: 'rumour-heard', count: 40 },
      midway: { observe: 'rumour-heard' },
      healsAfter: '20s',
      lasting: {},
      healing: { 'gossiper-00': ['gossiper'] },
    },
  ],
  idleCases: [
    idleCase(
      'rumours that are only compared, under pauses',
      { gossiper: 3 },
      {
        gossip: { fanOut: 'off' },
        chaos: { ...chaos, atOnce: { gossiper: 1 }, kinds: ['pause', 'partition'] },
        network: { loss: '20%' },
        warm: { until: '1s', cold: '100%' },
        devices: [{ nodes: 'all', throttle: 90 }],
      },
      {
        gossip: { ttl: 1 },
        chaos: { recovery: '9s' },
        warm: { starts: 2 },
        'chaos.strength': {
          loss: '1%',
          delay: '1s',
          break: '9%',
          slow: 2,
          fail: '1%',
          slowDisk: 2,
          drift: '1ppm',
          jump: '1s',
        },
        network: { retransmit: '1s', stallLimit: '1ms', keepAlive: '1ms', dialTimeout: '1ms' },
        'devices.0': { charge: '0%', charger: 5, allowance: '1 B' },
      },
    ),
    idleCase(
      'gossipers that tell nothing',
      { gossiper: 2 },
      { gossip: { tellEvery: 'off' } },
      {
        gossip: { rumours: 1, size: '9 B' },
      },
    ),
  ],
};
