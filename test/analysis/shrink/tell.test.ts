/** A scenario told as a person would: every scenario that ships, told and read again, is the same one. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { tell } from '../../../src/analysis/shrink/tell.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { problemText } from '../../../src/scenario/problems.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import { openScenario, resolveScenario } from '../../../src/scenario/resolve.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';
import { idleKeysOf } from '../../../src/scenario/warnings.ts';

const registry = createRegistry(systems);
const folder = fileURLToPath(new URL('../../../scenarios/', import.meta.url));
const shipped = readdirSync(folder).filter((name) => name.endsWith('.yaml'));

function scenarioOf(text: string, known = registry): ResolvedScenario {
  const opened = openScenario(text, 'told.yaml');
  const resolution = opened.kind === 'opened' ? resolveScenario(opened.root, known) : opened;
  if (resolution.kind === 'refused') throw new Error(resolution.problems.map(problemText).join('\n'));
  return resolution.scenario;
}

/** A file with `invite` needs the loader, which adds the stewards and reads the scenarios that it submits. */
async function readShipped(name: string) {
  const text = readFileSync(`${folder}${name}`, 'utf8');
  if (!/^invite:/mu.test(text)) return { scenario: scenarioOf(text), registry };

  const loaded = await loadScenario({ file: `${folder}${name}`, overrides: [], systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(problemText).join('\n'));
  return loaded;
}

const base = `name: told
nodes: { bootstrap: 3, aggregator: 5, worker: 10, client: 2 }
expect:
  - sometimes: a round closed without full attendance
`;
const toldOf = (words: string): string => tell(scenarioOf(`${base}${words}`), registry, ['A story.']);

describe('a scenario that is told', () => {
  it.each(shipped)('%s is read again as the same, without a warning', async (name) => {
    const { scenario, registry: known } = await readShipped(name);
    const told = tell(scenario, known, ['Once upon a time.']);
    expect(scenarioOf(told, known)).toEqual(scenario);
    const opened = openScenario(told, 'told.yaml');
    expect(opened.kind === 'opened' && idleKeysOf(scenario, known, opened.root)).toEqual([]);
  });

  it.each([
    ['swarm', 'swarm-peer: 4', 'optimizer: adamw'],
    ['swarm', 'swarm-peer: 4', 'localSteps: 10, outerMomentum: 0.9'],
    ['asynchronous', 'parameter-server: 1, async-worker: 4', 'momentum: 0'],
    ['gossip-averaging', 'gossip-learner: 4', 'topology: ring'],
  ])('keeps what sites would replace in %s (%s): %s', (key, nodes, written) => {
    const section = `${key}: { dataset: sites, sites: { classes: 2, columns: { x: number } }, ${written} }`;
    const scenario = scenarioOf(`name: told\nnodes: { ${nodes} }\n${section}\nexpect: [sometimes: round-opened]`);
    expect(scenarioOf(tell(scenario, registry, ['A story.']))).toEqual(scenario);
  });

  it('lets a time-out grow on slow lines if the scenario does, although it writes that time-out', () => {
    const told = toldOf('training: { roundTimeout: 7s }\nnetwork: { keepTimeouts: [] }\n');
    expect(scenarioOf(told).lines).toEqual({ keepTimeouts: [] });
  });

  it('names a profile, and not its mtu', () => {
    expect(toldOf('network: { profile: bluetooth }\n')).toContain('network: { profile: bluetooth }\n');
  });

  it('says only what differs from the defaults', () => {
    expect(toldOf('')).toBe(
      '# A story.\nname: told\nseed: 1\nnodes: { aggregator: 5, bootstrap: 3, client: 2, worker: 10 }\n' +
        'expect:\n  - sometimes: a round closed without full attendance\n',
    );
    expect(toldOf('network: { profile: lan, loss: 1% }\ntraining: { rounds: 5, model: bowl }\n')).toContain(
      'training: { model: bowl, rounds: 5 }\nnetwork: { profile: lan, loss: 1% }\n',
    );
  });

  it('names nodes as people do', () => {
    const told = toldOf(`faults:
  - { id: a, at: 1s, kill: { ids: [worker-03] } }
  - { id: b, at: 1s, pause: { ids: [worker-02, worker-03, worker-04] }, for: 2s }
  - { id: c, at: 1s, partition: [{ ids: [aggregator-00] }, rest], for: 2s }
  - { id: d, at: { observe: round-proposed, where: { round: 2 }, after: 0us }, restart: { aggregator: leader } }
  - { id: e, frame: { identity: "worker-00#0>aggregator-00 UpdateSubmitted round=3 /0", verdict: drop } }
  - { id: f, at: round 3, slow: { nodes: { worker: all, client: all }, factor: 3 } }
  - { id: g, at: 4s, gate: { from: { ids: [worker-01, worker-05] }, to: all }, for: 1500ms }
`);
    expect(told.split('\n').filter((line) => line.startsWith('  - { id'))).toEqual([
      '  - { id: a, at: 1s, kill: { id: worker-03 } }',
      '  - { id: b, at: 1s, for: 2s, pause: { worker: 2..4 } }',
      '  - { id: c, at: 1s, for: 2s, partition: [ { id: aggregator-00 }, rest ] }',
      '  - { id: d, at: { observe: round-proposed, where: { round: 2 } }, restart: { aggregator: leader } }',
      '  - { id: e, frame: { identity: worker-00#0>aggregator-00 UpdateSubmitted round=3 /0, verdict: drop } }',
      '  - { id: f, at: round 3, slow: { nodes: { client: all, worker: all }, factor: 3 } }',
      '  - { id: g, at: 4s, for: 1500ms, gate: { from: { ids: [ worker-01, worker-05 ] }, to: all } }',
    ]);
  });
});
