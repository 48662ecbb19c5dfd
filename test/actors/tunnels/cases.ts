/** What the tests of all systems need to know of the system `tunnels`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

const tunnel = { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 2 };

export const cases: SystemCases = {
  tour: { scenario: 'censor-closes-a-transport' },
  appliedKeys: {
    tunnels: `routes policy policyOf privacyFloor lowBattery profile keyUpdate ticketRate probeEvery
      probeSpareEvery silenceFloor giveUpAfter retryAfter dwell forgetAfter buffer flowsMax sessionsMax owner
      workload battery probeSlowEvery dialNextAfter redundant`,
  },
  storingScenarios: { 'scenarios/battery-runs-out.yaml': [] },
  rolesWithoutStorage: ['gateway', 'tunnel-server'],
  cuts: [
    {
      name: 'tunnels',
      words: {
        nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 2 },
        limits: { virtualTime: '2m' },
        tunnels: { routes: [{ name: 'one' }, { name: 'two' }], workload: { flows: 1, messages: 10, every: '300ms' } },
      },
      goal: { kind: 'tunnel-workload-done', count: 1 },
      midway: { observe: 'tunnel-read' },
      healsAfter: '20s',
      lasting: { 'gateway-00': ['tunnel-client', 'tunnel-server'], 'gateway-01': ['tunnel-client', 'tunnel-server'] },
      healing: { 'tunnel-client-00': ['gateway'], 'tunnel-server-00': ['gateway'] },
    },
  ],
  idleCases: [
    idleCase(
      'tunnels that carry',
      { ...tunnel, bootstrap: 1, aggregator: 1, client: 1, worker: 1 },
      {
        training: { model: 'bowl', rounds: 1 },
        machines: [
          { worker: 0, 'tunnel-client': 0 },
          { bootstrap: 0, aggregator: 0, client: 0, 'tunnel-server': 0 },
        ],
        carry: [{ nodes: 'worker', over: 'tunnels' }],
      },
      { tunnels: { owner: 'operations', workload: { flows: 1 }, flowsMax: 1 } },
    ),
    idleCase(
      'a cost-aware tunnel',
      tunnel,
      { tunnels: { policy: 'cost-aware', battery: { joules: 9 }, workload: { messages: 3 } } },
      {
        tunnels: { privacyFloor: 3, lowBattery: '100%', 'policyOf.tunnel-client-07': 'offline-first' },
      },
    ),
    idleCase(
      'a tunnel with one route',
      { ...tunnel, gateway: 1 },
      { tunnels: { workload: { messages: 3 } } },
      { tunnels: { redundant: true } },
    ),
    idleCase(
      'a tunnel without a battery',
      tunnel,
      { tunnels: { workload: { messages: 3 } } },
      { tunnels: { lowBattery: '100%' } },
    ),
    idleCase(
      'a tunnel with an owner',
      tunnel,
      { tunnels: { owner: 'operations' } },
      { tunnels: { workload: { flows: 1 } } },
    ),
  ],
};
