/**
 * A shortest counterexample as a scenario: the simulator takes the same steps and judges the same
 * promise broken. What it could not repeat is refused in words.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { registerClient } from '../../../examples/register-client.ts';
import singleCopyRegister from '../../../examples/single-copy-register.ts';
import { systems } from '../../../src/actors/systems.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { ActorSystem } from '../../../src/checker/actors/actor-model.ts';
import { faultsOfCrashes, type PathStep } from '../../../src/checker/actors/scenario.ts';
import { nodesOf, type Budgets, type CheckedSystem } from '../../../src/checker/actors/system.ts';
import type { ScenarioText } from '../../../src/checker/model.ts';
import { choose } from '../../../src/kernel/draws.ts';
import { TrialRunner, trialEnd } from '../../../src/run/trial.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { drawnExpiryServer, expiringServer, forgetfulServer, hastyServer } from './expiring-server.ts';
import { exploreModel, exploreSystem, type Explored } from './explored.ts';
import { drawer } from './small-roles.ts';

const promise = 'the register is linearizable';
const here = fileURLToPath(new URL('.', import.meta.url));
let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'orrery-checked-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const scenarioOf = ({ model, found }: Explored, property: string, modelImport = './model.ts'): ScenarioText =>
  model.scenarioOf!(found.get(property)!, property, modelImport);

/** Runs the scenario of a counterexample in the folder of these tests. */
async function runOf(text: ScenarioText) {
  if ('refused' in text) throw new Error(text.refused);
  const file = join(folder, 'scenario.yaml');
  await writeFile(file, text.files.get('scenario.yaml')!);
  const loaded = await loadScenario({ file, overrides: [], systems });
  if (loaded.kind === 'refused') {
    throw new Error(loaded.problems.map(({ path, message }) => `${path}: ${message}`).join('\n'));
  }
  const execution = await new TrialRunner().execute(loaded.scenario, { registry: loaded.registry, files: new Map() });
  return trialEnd(execution);
}

/** One client of one of the servers of expiring-server.ts. */
function forgetting(server: RoleDefinition, budgets: Budgets): CheckedSystem {
  const client = registerClient(server.name);
  return {
    nodes: nodesOf([
      { role: server, count: 1 },
      { role: client, count: 1 },
    ]),
    network: 'unordered',
    budgets,
    crashing: [`${server.name}-00`],
    scenario: { name: server.name, sometimes: 'somebody got what somebody put' },
  };
}

/** The path of a file from the folder of the scenarios. */
const seenFromFolder = (file: string): string => relative(folder, join(here, file));

/** A model's file: it exports the roles of its nodes. Which server a client asks is part of its role. */
async function writeModelFile(server: string): Promise<string> {
  const name = `./${server}.ts`;
  await writeFile(
    join(folder, name),
    `export * from '${seenFromFolder('expiring-server.ts')}';
import { registerClient } from '${seenFromFolder('../../../examples/register-client.ts')}';
export const client = registerClient('${server}');
`,
  );
  return name;
}

describe('a counterexample as a scenario', () => {
  it('breaks the same promise in a run: two servers with a copy each', async () => {
    const explored = exploreModel(singleCopyRegister.build({ servers: 2, clients: 2 }));
    const end = await runOf(scenarioOf(explored, promise, seenFromFolder('../../../examples/single-copy-register.ts')));
    expect(end.verdict).toBe('fail');
    expect(end.findings[0]!.property).toBe(promise);
    // Every fault hit, or the run would say besides that it was vacuous.
    expect(
      end.findings.filter((finding) => finding.class === 'vacuous' && !finding.message.includes('somebody got')),
    ).toEqual([]);
  });

  it('has crashes and restarts at their times', async () => {
    const explored = exploreSystem(forgetting(forgetfulServer, { crashes: 1 }));
    const text = scenarioOf(explored, promise, await writeModelFile(forgetfulServer.name));
    expect('files' in text && text.files.get('scenario.yaml')).toContain('powerOff');
    const end = await runOf(text);
    expect([end.verdict, end.findings[0]!.property]).toEqual(['fail', promise]);
  });

  it('restarts each node at its own step, in every order of five crashes and restarts of three nodes', () => {
    const system = new ActorSystem({ nodes: nodesOf([{ role: forgetfulServer, count: 3 }]), network: 'unordered' });
    const times = [1_000, 2_000, 3_000, 4_000, 5_000];
    for (let order = 0; order < 3 ** times.length; order += 1) {
      const expected: object[] = [];
      const down = new Map<number, { index: number; fault: object }>();
      // Each digit names the node of a step. That node crashes if it is up, and restarts if it is down.
      const steps = Array.from(order.toString(3).padStart(times.length, '0'), Number).map((node, index) => {
        const crash = down.get(node);
        if (crash === undefined) {
          const powerOff = { id: `${forgetfulServer.name}-0${node}` };
          const fault = { id: `crash-${expected.length + 1}`, at: `${index + 1}ms`, powerOff };
          expected.push(fault);
          down.set(node, { index, fault });
        } else {
          Object.assign(crash.fault, { restart: `${index - crash.index}ms` });
          down.delete(node);
        }
        return { index, node, move: { kind: crash === undefined ? 'crash' : 'restart' } } as PathStep;
      });
      expect(faultsOfCrashes(system, steps, times)).toEqual(expected);
    }
  });

  it('gives timers the time that they need', async () => {
    const explored = exploreSystem(forgetting(expiringServer, {}));
    const end = await runOf(scenarioOf(explored, promise, await writeModelFile(expiringServer.name)));
    expect([end.verdict, end.findings[0]!.property]).toEqual(['fail', promise]);
  });

  it('has a seed with which a crash loses the same saves', async () => {
    const explored = exploreSystem(forgetting(hastyServer, { crashes: 1 }));
    const end = await runOf(scenarioOf(explored, promise, await writeModelFile(hastyServer.name)));
    expect([end.verdict, end.findings[0]!.property]).toEqual(['fail', promise]);
  });

  it('is refused where the path hangs on dice', () => {
    const explored = exploreSystem({
      nodes: nodesOf([{ role: drawer((dice) => choose(dice, 'coin', 2)), count: 1 }]),
      network: 'unordered',
      scenario: { name: 'dice', sometimes: 'nothing' },
    });
    const path = { first: explored.model.init()[1]!, firstIndex: 1, steps: [] };
    expect(explored.model.scenarioOf!(path, 'no step ends in an error', './model.ts')).toEqual({
      refused: 'the path depends on the random draw for "coin", and a run draws its own value',
    });
  });

  it('is refused where the delay of a timer that has to fire is drawn', () => {
    const system = forgetting(drawnExpiryServer, {});
    const explored = exploreSystem({ ...system, uniforms: { expiry: [0] } });
    expect(scenarioOf(explored, promise)).toHaveProperty(
      'refused',
      expect.stringContaining('a delay that a run draws for itself'),
    );
  });

  it('is refused for a promise about single states', () => {
    const predicates: CheckedSystem['predicates'] = [{ name: 'nobody is there', kind: 'always', holds: () => false }];
    const explored = exploreSystem({ ...forgetting(forgetfulServer, {}), predicates });
    expect(scenarioOf(explored, 'nobody is there')).toHaveProperty(
      'refused',
      expect.stringContaining('looks at whole states'),
    );
  });
});
