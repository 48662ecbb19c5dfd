import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { counter, counterClient, hastyCounter } from '../../examples/counter/counter.ts';
import { gossiper } from '../../src/actors/gossip/gossiper.ts';
import { drawnFaultKinds, faultsOf } from '../../src/testing/fault-arbitrary.ts';
import { runScenario, scenarioOf } from '../../src/testing/run-scenario.ts';
import { assertScenario, casesOf, scenarioProperty, type ScenarioFailed } from '../../src/testing/scenario-property.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const file = fileURLToPath(new URL('../../examples/counter/counting.yaml', import.meta.url));
/** The same network without the crash that the file has, and with a slow disk. */
const calm = {
  name: 'calm',
  nodes: { counter: 1, 'counter-client': 2 },
  disk: { save: '50ms' },
  expect: [{ sometimes: 'an increment was answered' }],
};
const roles = [hastyCounter, counterClient];

describe('drawn faults', () => {
  it('are such as the scenario understands, of every kind', async () => {
    const loaded = await scenarioOf(file);
    const lists = await fc.sample(faultsOf(loaded, { untilMs: 2_000, countMax: 12 }), { numRuns: 25, seed: 3 });
    for (const faults of lists) {
      const { scenario } = await scenarioOf(file, { faults });
      expect(scenario.faults.slice(1).map(({ id, drawn }) => [id, drawn])).toEqual(faults.map(({ id }) => [id, true]));
    }
    const kinds = new Set(
      lists
        .flat()
        .flatMap((fault) => Object.keys(fault))
        .filter((key) => drawnFaultKinds.includes(key as 'kill')),
    );
    expect([...kinds].sort()).toEqual([...drawnFaultKinds].sort());
  });

  it('name only nodes that the drawn settings leave', async () => {
    const settings = { 'nodes.counter-client': fc.integer({ min: 1, max: 3 }) };
    const cases = await fc.sample(await casesOf({ scenario: file, settings, faults: {} }), { numRuns: 25, seed: 3 });
    for (const drawn of cases) await scenarioOf(file, drawn);
    const fewest = cases.filter(({ set }) => set['nodes.counter-client'] === 1);
    expect(JSON.stringify(fewest)).toContain('counter-client-00');
    expect(JSON.stringify(cases)).toContain('counter-client-02');
  });

  it('strike chosen nodes in chosen ways, within chosen bounds', async () => {
    const loaded = await scenarioOf(file);
    const choice = {
      kinds: ['pause' as const],
      nodes: ['counter-client-01'],
      countMax: 2,
      untilMs: 50,
      lastingMsMax: 9,
    };
    for (const faults of await fc.sample(faultsOf(loaded, choice), { numRuns: 50 })) {
      expect(faults.length).toBeLessThanOrEqual(2);
      for (const fault of faults) {
        expect(fault['pause']).toEqual({ id: 'counter-client-01' });
        expect(fault['at']).toMatch(/^(?:[1-9]|[1-4]\d|50)ms$/u);
        expect(fault['for']).toMatch(/^\dms$/u);
      }
    }
    expect(() => faultsOf(loaded, { kinds: [] })).toThrow(/one kind of fault/u);
  });

  it('leave out what takes two nodes where there is one', async () => {
    const lists = await fc.sample(
      faultsOf(await scenarioOf({ ...calm, name: 'alone', nodes: { counter: 1 } }, { roles: [counter] })),
      { numRuns: 100 },
    );
    expect(lists.flat().some((fault) => 'partition' in fault || 'gate' in fault || 'link' in fault)).toBe(false);
  });
});

describe('a scenario as a property', () => {
  it('draws seeds, settings and faults, and runs each case', async () => {
    const settings = { 'counter.increments': fc.integer({ min: 1, max: 3 }) };
    const options = { scenario: file, settings, seeds: fc.integer({ min: 1, max: 9 }) };
    const cases = await fc.sample(await casesOf({ ...options, faults: { kinds: ['kill'] } }), { numRuns: 20 });
    expect(cases.every(({ seed, set }) => seed <= 9 && Number(set['counter.increments']) <= 3)).toBe(true);
    const seen: number[] = [];
    await fc.assert(await scenarioProperty({ ...options, require: ({ scenario }) => void seen.push(scenario.seed) }), {
      numRuns: 5,
    });
    expect(seen).toHaveLength(5);
  });

  it('names the settings of the smallest case that fails', async () => {
    const settings = { 'counter.increments': fc.integer({ min: 1, max: 3 }) };
    const require = ({ scenario }) => scenario.sections.counter.increments < 2;
    const failing = assertScenario({ scenario: file, settings, require, keepIn: temporaryFolder() }, { seed: 1 });
    await expect(failing).rejects.toThrow('\nwith the settings: counter.increments=2\n');
  });

  it('ends in the smallest scenario that fails, which fails as it stands', async () => {
    const folder = temporaryFolder();
    const faults = { kinds: ['kill', 'pause', 'slow'] as const, untilMs: 800 };
    const error = await assertScenario({ scenario: calm, roles, faults, keepIn: folder }, { seed: 4 }).catch(
      (thrown: Error) => thrown,
    );
    expect(String(error)).toMatch(/calm ends in fail: "each total is given once": .* were both given \d/u);
    expect(String(error)).toMatch(/made smaller: from .* to 1 and \d, none of which can be removed/u);
    expect(String(error)).toMatch(/again: \{ seed: 4, path: "[\d:]+", endOnFailure: true \}/u);
    // Test runners print errors with all that they list, and their causes.
    expect(inspect(error).length).toBeLessThan(2_500);
    expect(JSON.stringify((error as Error).cause)).toBe('{}');
    expect(((error as Error).cause as ScenarioFailed).run.verdict).toBe('fail');
    const [name] = readdirSync(folder);
    expect(String(error)).toContain(`npx orrery run `);
    expect(name).toMatch(/^calm-shrunk-[0-9a-f]{8}\.yaml$/u);
    const path = join(folder, name!);
    expect(readFileSync(path, 'utf8')).toContain('The test gave the role counter itself');
    const kept = await runScenario(path, { roles });
    expect(kept.verdict).toBe('fail');
    expect(kept.scenario.faults).toHaveLength(1);
    expect((await runScenario(path, { roles: [counter, counterClient] })).verdict).not.toBe('fail');
  });

  it('ends in the run as it was where the test itself required more', async () => {
    const folder = temporaryFolder();
    const require = ({ observations }: { observations: readonly { kind: string }[] }) => {
      if (observations.some(({ kind }) => kind === 'increment-repeated')) {
        throw new Error('a client had to repeat itself');
      }
    };
    const scenario = { ...calm, counter: { repeatAfter: '1s' } };
    const faults = { kinds: ['pause'] as const, nodes: ['counter-00'], untilMs: 200 };
    const options = { scenario, roles: [counter, counterClient], faults };
    const error = await assertScenario({ ...options, require, keepIn: folder }, { seed: 2 }).catch(
      (thrown: Error) => thrown,
    );
    expect(String(error)).toMatch(
      /calm ends in (?:pass|vacuous), and is not as required: a client had to repeat itself/u,
    );
    expect(String(error)).toContain('does not include the assertions');
    const [name] = readdirSync(folder);
    const kept = await runScenario(join(folder, name!), { roles: options.roles });
    expect(kept.observations.some(({ kind }) => kind === 'increment-repeated')).toBe(true);
    expect(kept.scenario.faults).toHaveLength(1);
  });

  it('says in its file that a role of the test stands in the place of a built-in one', async () => {
    const folder = temporaryFolder();
    const require = () => {
      throw new Error('refused');
    };
    const scenario = {
      name: 'rumours',
      nodes: { gossiper: 2 },
      expect: [{ sometimes: 'a rumour was heard from another' }],
    };
    const failed = assertScenario(
      { scenario, roles: [{ ...gossiper }], require, keepIn: folder },
      { seed: 1, numRuns: 1 },
    );
    await expect(failed).rejects.toThrow(/a role gossiper of its own in the place of the built-in one/u);
  });

  it('is vacuous if a fault of the scenario hits in none of its runs', async () => {
    const withKill = (at: unknown) => ({
      ...calm,
      faults: [{ id: 'crash', at, kill: { counter: 'all' }, restart: '10ms' }],
    });
    const check = (at: unknown) =>
      assertScenario({ scenario: withKill(at), roles: [counter, counterClient] }, { seed: 1, numRuns: 2 });
    await check('20ms');
    await expect(check({ observe: 'increment-repeated', where: { request: 0 } })).rejects.toThrow(
      'the fault "crash", which hit nothing',
    );
  });

  it('is refused before anything is drawn where the scenario is wrong', async () => {
    await expect(assertScenario({ scenario: { name: 'x', nodes: {} } })).rejects.toThrow(/has no nodes/u);
  });
});
