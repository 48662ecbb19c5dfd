/** The attacks of federated rounds on FedBuff, a swarm and gossip. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { forgeryKinds } from '../../../../src/actors/learning/adversaries/forgery-kinds.ts';
import { runAttackControls } from '../../../../src/analysis/explain/attack-controls.ts';
import { fullStrengthName } from '../../../../src/run/attack-strength.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const ways = [
  { section: 'asynchronous', role: 'async-worker', others: { 'parameter-server': 1 }, options: { buffer: 5 } },
  { section: 'swarm', role: 'swarm-peer', others: {}, options: {} },
  { section: 'gossip-averaging', role: 'gossip-learner', others: {}, options: { topology: 'all' } },
];

describe.each(ways)('$section', ({ section, role, others, options }) => {
  const attacked = (entry: object) => ({
    name: 'attacked',
    nodes: { [role]: 5, ...others },
    [section]: { model: 'bowl', dimensions: 4, rounds: 4, ...options },
    wrap: { [role]: { count: 1, ...entry } },
    expect: [{ atEnd: { loss: '<= baseline + 0.05' } }],
  });
  const run = (entry: object, seed = 1) => runScenario(attacked(entry), { seed });

  test('`any` begins with an omniscient attack, and its find has controls', async () => {
    const found = await run({ as: 'any' });
    expect(found.scenario.wrap).toMatchObject([{ as: 'ipm', options: { factor: 100 } }]);
    expect(found.verdict).toBe('fail');
    const controls = await runAttackControls({ ...found, property: found.findings[0].property });
    expect(controls.at(-1)).toMatch(/^the same attack on the rule median: loss [\d.]+, passes$/u);
  });

  test('a run stores the attack that its seed chose, and replays, without the system of federated rounds', async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'attacked.yaml'), JSON.stringify(attacked({ as: 'any' })));
    const first = await orreryHere(['run', 'attacked.yaml', '--out', 'run', '--no-report'], { folder });
    expect(readFileSync(join(folder, 'run', 'scenario.resolved.yaml'), 'utf8')).toContain('as: ipm');
    const again = await orreryHere(['replay', 'run'], { folder });
    expect(again.stdout).toContain(/trace=\w+/u.exec(first.stdout)[0]);
  });

  test('an attack that changes nothing passes, and a late one acts less often', async () => {
    const early = await run({ as: 'scaling', factor: 1 });
    const late = await run({ as: 'scaling', factor: 1, from: 'round 3' });
    expect([early.verdict, late.verdict]).toEqual(['pass', 'pass']);
    expect(late.faultHits[`wrap.${role}`]).toBe(early.faultHits[`wrap.${role}`] - 2);
  });

  const omniscient = forgeryKinds.filter(({ readsHonest }) => readsHonest).map(({ name }) => name);
  test.each(omniscient)('%s has its full strength', async (as) => {
    const { findings, faultHits } = await run({ as });
    expect(findings.map(({ property }) => property)).not.toContain(fullStrengthName);
    expect(faultHits[`wrap.${role}`]).toBeGreaterThanOrEqual(2);
  });

  test('an attack sees the honest updates', async () => {
    const folder = temporaryFolder();
    const judge = async (expected: number) => {
      const source = `export default ({ own, honest }) => own.map((value) => (honest.length === ${expected} ? value : 50));`;
      writeFileSync(join(folder, `sees-${expected}.mjs`), source);
      return (await runScenario(attacked({ as: `./sees-${expected}.mjs` }), { folder })).verdict;
    };
    expect([await judge(4), await judge(3)]).toEqual(['pass', 'fail']);
  });

  test('attackers that start late still know the first updates of all others', async () => {
    const folder = temporaryFolder();
    const source = 'export default ({ own, honest }) => own.map((value) => (honest.length === 8 ? value : 50));';
    writeFileSync(join(folder, 'sees-all.mjs'), source);
    const scenario = { ...attacked({ as: './sees-all.mjs', count: 2 }), nodes: { [role]: 10, ...others } };
    for (const seed of [1, 2, 3]) expect((await runScenario(scenario, { folder, seed })).findings).toEqual([]);
  });

  test('attacks that cannot work are refused with the reason', async () => {
    await expect(run({ as: 'ipm', rowsFactor: 9 })).rejects.toThrow('rowsFactor would have no effect');
    await expect(run({ as: 'label-flip' })).rejects.toThrow('has no labels to flip');
  });
});
