/** `from` under `wrap`: attackers are honest before that round, in the built-in roles and in a user's own. */
import { expect, test } from 'vitest';
import { runBuiltIn, runFlat } from '../own-roles/runs.ts';

const ways = [
  { role: 'worker', run: runBuiltIn },
  { role: 'device', run: runFlat },
];

test.each(ways.flatMap((way) => ['ipm', 'label-flip'].map((as) => ({ ...way, as }))))(
  '$as on a $role acts in each round from its first one on',
  async ({ role, run, as }) => {
    const attackFrom = (round: number) => run({ wrap: { [role]: { who: '0..1', as, from: `round ${round}` } } });
    const honest = await run();
    const fromThird = await attackFrom(3);
    expect(fromThird.faultHits).toEqual({ [`wrap.${role}`]: 2 });
    expect(fromThird.execution.evidence.weakened).toBeUndefined();
    expect(fromThird.measures.loss).toBeGreaterThan(honest.measures.loss);
    await expect(attackFrom(4)).rejects.toThrow('the training ends after round 3');
  },
);

test("the seed chooses the attack on a user's own roles", async () => {
  const wrap = { device: { count: 2, as: 'any' } };
  const { scenario, faultHits } = await runFlat({ wrap, training: { aggregate: 'median', byzantine: 2 } }, { seed: 3 });
  expect(scenario.wrap).toMatchObject([{ as: 'optimal-ipm', nodes: ['device-05', 'device-06'] }]);
  expect(faultHits).toEqual({ 'wrap.device': 6 });
});
