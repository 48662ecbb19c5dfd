/** Attackers that lie about their rows, or play different parts, among workers and among a user's own roles. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { describeAttack } from '../../../../src/scenario/faults/attack-ladder.ts';
import { createRegistry } from '../../../../src/scenario/registry.ts';
import { problemsOf } from '../../../scenario/reading.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { distanceOf, modelOf, runBuiltIn, runFlat, weightsOf } from '../own-roles/runs.ts';

function writeModule(source: string): string {
  const file = join(temporaryFolder(), 'mine.ts');
  writeFileSync(file, source);
  return file;
}

const ofRound = (training: object) => ({ training: { rounds: 1, ...training } });
const runWorkers = (entry: object, training = {}) =>
  runBuiltIn({ ...ofRound(training), wrap: { worker: { who: '5..6', ...entry } } });
const runDevices = (entry: object, training = {}) =>
  runFlat({ ...ofRound(training), wrap: { device: { who: '5..6', ...entry } } });

describe.each([
  ['workers', runWorkers],
  ['own roles', runDevices],
])('among %s', (_, run) => {
  test('the mean weighs a forgery by the rows that its sender claims', async () => {
    const weightsFor = async (rowsFactor: number) => weightsOf(await run({ as: 'zero', rowsFactor }));
    const [one, ten, many] = [await weightsFor(1), await weightsFor(10), await weightsFor(100)];
    // Two of seven equal shares are zero, so the model moves by 5 / (5 + 2 · rowsFactor) of the honest step.
    const shareOf = (rowsFactor: number) => 5 / (5 + 2 * rowsFactor);
    expect(distanceOf(one, many) / distanceOf(ten, many)).toBeCloseTo(
      (shareOf(1) - shareOf(100)) / (shareOf(10) - shareOf(100)),
      1,
    );
  });

  test('a file that returns rowsFactor lies as the option does', async () => {
    const as = writeModule('export default ({ own }) => ({ update: own.fill(0), rowsFactor: 10 });');
    expect(modelOf(await run({ as }))).toBe(modelOf(await run({ as: 'zero', rowsFactor: 10 })));
  });

  test('a file that plays the parts of decoy by its rank gives the model of decoy', async () => {
    const as = writeModule(`export default ({ own, honest, rank }) => own.map((_, at) => {
      const mean = honest.reduce((sum, update) => sum + update[at], 0) / honest.length;
      return rank === 0 ? -8 * mean : ((honest.length - 8) * mean) / (honest.length + 1);
    });`);
    const decoy = weightsOf(await run({ as: 'decoy', factor: 8 }));
    expect(distanceOf(weightsOf(await run({ as })), decoy)).toBeLessThan(1e-6);
    expect(distanceOf(weightsOf(await run({ as: 'ipm', factor: 8 })), decoy)).toBeGreaterThan(1e-3);
  });

  test('only the rounds and the attackers that a plan forges in count as attacked', async () => {
    const parts = [
      { attackers: 1, start: 'zero' },
      { attackers: 1, start: 'own' },
    ];
    const planned = await run({ as: 'worst-case', plan: { placement: 'last', honestRounds: 2, parts } }, { rounds: 3 });
    expect(Object.values(planned.faultHits)).toEqual([1]);
    expect(describeAttack(planned.scenario.wrap[0], planned.registry)).toMatch(/^worst-case on \w+-05 from round 3$/u);
    expect(modelOf(planned)).toBe(modelOf(await run({ as: 'zero', who: '5..5', from: 'round 3' }, { rounds: 3 })));
  });

  test('a plan is played as written', async () => {
    const plan = { placement: 'last', parts: [{ attackers: 2, start: 'opposite', rowsFactor: 3 }] };
    const planned = weightsOf(await run({ as: 'worst-case', plan }));
    expect(distanceOf(planned, weightsOf(await run({ as: 'ipm', factor: 1, rowsFactor: 3 })))).toBeLessThan(1e-6);
  });
});

test('tryRule takes a forgery for each rank, with its rows', async () => {
  const as = writeModule(`export default ({ own, tryRule }) => {
    const [zero, one] = [own.map(() => 0), own.map(() => 1)];
    const [result] = tryRule([zero, { update: one, rowsFactor: 10000 }]);
    if (!(result > 0.99 && result < 1)) throw new Error('the rule gave ' + result);
    return own;
  };`);
  expect((await runWorkers({ as })).verdict).toBe('pass');
});

test.each([
  ['({ own }) => ({ update: own, rowsFactor: -1 })', 'as rowsFactor: expected a number from 0 to 10000'],
  ['({ own }) => ({ update: own, samples: 9 })', 'the field samples: expected { update, rowsFactor }'],
  ['({ own, tryRule }) => tryRule([own])', 'a list of 1 forgeries: expected one for each of 2 attackers'],
])('the attack %s is told its mistake', async (source, message) => {
  const wrap = { worker: { count: 2, as: writeModule(`export default ${source};`) } };
  await expect(runBuiltIn({ wrap })).rejects.toThrow(message);
});

const rounds = 'nodes: { bootstrap: 1, aggregator: 1, worker: 7, client: 1 }';

test.each([
  [`${rounds}\ntraining: { secureAggregation: true }`, 'worker', 'as: zero, rowsFactor: 9', 'states no rows'],
  ['nodes: { swarm-peer: 7 }\nswarm: {}', 'swarm-peer', 'as: zero, rowsFactor: 9', 'would have no effect'],
  [`${rounds}\ntraining: {}`, 'worker', 'as: worst-case, plan: { placement: last, parts: [] }', 'plan is not valid'],
  [`${rounds}\ntraining: {}`, 'worker', 'as: silence, rowsFactor: 9', 'does not apply to silence'],
])('a lie that cannot work is refused: %#', (sections, role, entry, message) => {
  const text = `name: lies\n${sections}\nwrap: { ${role}: { count: 2, ${entry} } }\nexpect: [{ sometimes: round-finished }]`;
  expect(problemsOf(text, [], createRegistry(systems))).toContainEqual(expect.stringContaining(message));
});
