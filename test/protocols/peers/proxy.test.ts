/** The simulated proxy, and the property that nothing goes around it. */
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { liveRefusals } from '../../../src/scenario/live-refusals.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { Proxying } from '../../../src/simulator/network/proxying.ts';

const file = fileURLToPath(new URL('../../../scenarios/proxy-dies.yaml', import.meta.url));
const small = ['nodes.peer=3', 'proxy.clients=[peer-00]', 'limits.virtualTime=48s', 'network.latency=10ms'];
const kill = 'kill: { proxy: 1 }, restart: 20s';
const partition = (a: string, b: string): string => `partition: [{ ${a} }, { ${b} }], for: 20s`;

async function load(...overrides: string[]) {
  const loaded = await loadScenario({ file, overrides: [...small, ...overrides], systems, seed: 1 });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return loaded;
}

/** The fault lasts from 5 s to 25 s. */
async function run(fault: string, ...overrides: string[]) {
  const { scenario, registry } = await load(`faults=[{ id: outage, at: 5s, ${fault} }]`, ...overrides);
  const seen: Observation[] = [];
  const { verdict } = await simulateScenario(scenario, registry, {
    scenarioFile: file,
    files: new Map(),
    signal: new AbortController().signal,
    onProgress: () => {},
    twice: false,
    replayLine: '-',
    onObservation: (observation) => void seen.push(observation),
  });
  const of = (kind: string): Observation[] => seen.filter((one) => one.kind === kind);
  return { of, broken: verdict.findings.map(({ property }) => property) };
}

it.each([
  [kill, 'proxyUnreachable'],
  ['powerOff: { proxy: 1 }, restart: 20s', 'proxyTimeout'],
  ['pause: { proxy: 1 }, for: 20s', 'proxyTimeout'],
  [partition('peer: 0..0', 'proxy: all'), 'proxyTimeout'],
])('%s takes only the client offline, and a fallback is found', async (fault, reason) => {
  const { of, broken } = await run(fault);
  expect(broken).toEqual([]);
  const meanwhile = of('probe-received').filter(({ at }) => at > 5_001_000 && at < 25_000_000);
  expect(new Set(meanwhile.flatMap(({ node, data }) => [node, data['peer']]))).toEqual(new Set(['peer-01', 'peer-02']));
  expect(of('session-ended').map(({ data }) => data['reason'])).toContain(reason);
  expect((await run(fault, 'proxy.fallback=direct')).broken).toContain('nothing goes around the proxy');
});

it('finds a planted fallback that claims to use the proxy', async () => {
  const planted = vi.spyOn(Proxying.prototype, 'route').mockReturnValue('');
  onTestFinished(() => planted.mockRestore());
  expect((await run(kill)).broken).toContain('nothing goes around the proxy');
});

it('leads around a blocked direct route, at the latency of two legs', async () => {
  const { of } = await run(partition('peer: 0..0', 'peer: 1..1'));
  const routed = of('world-frame-routed').filter(({ node, data }) => node === 'peer-01' && data['from'] === 'peer-00');
  expect(routed.filter(({ at }) => at > 6_000_000 && at < 24_000_000).length).toBeGreaterThan(10);
  expect(Math.min(...routed.map(({ at, data }) => at - (data['sentAt'] as number)))).toBe(20_000);
});

it('refuses unknown clients, a second proxy, and live worlds', async () => {
  await expect(run(kill, 'proxy.clients=[peer-03]')).rejects.toThrow('peer-03 cannot use the proxy');
  await expect(run(kill, 'nodes.proxy=2')).rejects.toThrow('only one proxy');
  const { scenario, registry } = await load('faults=[]');
  expect(liveRefusals({ ...scenario, world: 'tcp' }, registry.adversaries, registry.roles).join()).toContain(
    'use a real proxy',
  );
});
