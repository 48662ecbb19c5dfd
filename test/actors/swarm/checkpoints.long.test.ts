/** Shared checkpoints in a swarm that trains. */
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { thirdOf } from '../../../src/protocols/swarm/shared-checkpoints/rules.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';

const rounds = 8;
const idsOf = (peers: number): string[] => Array.from({ length: peers }, (_, index) => makeNodeId('swarm-peer', index));
const afterStep = (step: number) => ({ observe: 'checkpoint-complete', where: { step } });
const wiping = (ids: readonly string[]) => ({ id: 'lost-disks', at: '0s', disk: { nodes: { ids }, bitRot: '100%' } });
const powerCut = { id: 'power-cut', at: afterStep(4), powerOff: 'all', restart: '5s' };
/** Otherwise adversaries may end the training alone, while the others wait for a withheld share. */
const outnumbering = (adversaries: number) => ({ model: 'bowl', rounds, minGroup: adversaries + 1 });
const seen = (run: ScenarioRun, kind: string) => run.observations.filter((one) => one.kind === kind && one.honest);

async function train(
  peers: number,
  seed: number,
  more: Readonly<Record<string, unknown>>,
  verdict = 'pass',
): Promise<ScenarioRun> {
  const run = await runScenario(
    {
      name: 'shares',
      nodes: { 'swarm-peer': peers },
      swarm: { model: 'bowl', rounds },
      expect: [{ sometimes: 'checkpoint-complete' }],
      limits: { virtualTime: '10m' },
      ...more,
    },
    { seed },
  );
  expect(run.verdict, run.findings[0]?.message).toBe(verdict);
  return run;
}

const thirds = fc.integer({ min: 3, max: 9 }).chain((peers) =>
  fc.record({
    peers: fc.constant(peers),
    seed: fc.nat(),
    third: fc.shuffledSubarray(idsOf(peers), { minLength: thirdOf(peers), maxLength: thirdOf(peers) }),
  }),
);

/** Each honest peer took a state from round 4 on, no round up to 4 was trained again, and the training ended. */
function expectGoingOn(run: ScenarioRun, honest: number): void {
  const taken = seen(run, 'checkpoint-taken');
  expect(new Set(taken.filter(({ data }) => Number(data['step']) >= 4).map(({ node }) => node)).size).toBe(honest);
  const later = seen(run, 'swarm-stepped')
    .filter(({ at }) => at > taken[0]!.at)
    .map(({ data }) => Number(data['round']));
  expect([Math.min(...later) > 4, Math.max(...later)]).toEqual([true, rounds]);
}

describe('a swarm', () => {
  it('goes on after a power cut in which any third lose their disks', async () => {
    await fc.assert(
      fc.property(thirds, async ({ peers, seed, third }) => {
        expectGoingOn(await train(peers, seed, { faults: [wiping(third), powerCut] }), peers);
      }),
      { numRuns: 6 },
    );
  });

  it('goes on after a power cut although any third give false shares', async () => {
    await fc.assert(
      fc.property(thirds, async ({ peers, seed, third }) => {
        const swarm = outnumbering(third.length);
        const run = await train(peers, seed, {
          swarm,
          faults: [powerCut],
          wrap: { 'swarm-peer': { as: 'false-shares', ids: third } },
        });
        expectGoingOn(run, peers - third.length);
      }),
      { numRuns: 4 },
    );
  });

  it('refuses the false shares of a third', async () => {
    const wrap = { 'swarm-peer': { as: 'false-shares', count: 3 } };
    const expected = [{ sometimes: 'a false share was refused' }];
    expectGoingOn(await train(9, 1, { swarm: outnumbering(3), faults: [powerCut], wrap, expect: expected }), 6);
  });

  it('says that its checkpoint is lost, and does not start again, if two thirds find their disks damaged', async () => {
    const run = await train(6, 1, { faults: [wiping(idsOf(4)), powerCut], limits: { virtualTime: '90s' } }, 'stalled');
    const lost = seen(run, 'checkpoint-lost');
    expect(new Set(lost.map(({ node }) => node)).size).toBe(6);
    expect(lost[0]!.data['words']).toContain('more than a third are lost or away');
    expect(seen(run, 'swarm-stepped').filter(({ at }) => at > 5e6)).toEqual([]);
  });

  it('of two goes on after a power cut in which one loses its disk', async () => {
    const run = await train(2, 1, { faults: [wiping(idsOf(1)), powerCut] });
    const later = seen(run, 'swarm-stepped')
      .filter(({ at }) => at > 5e6)
      .map(({ data }) => Number(data['round']));
    expect([Math.min(...later) > 4, Math.max(...later)]).toEqual([true, rounds]);
  });

  it('says that it starts from the first weights if all disks are damaged', async () => {
    const run = await train(3, 1, { faults: [wiping(idsOf(3)), powerCut] });
    expect(
      seen(run, 'checkpoint-given-up')
        .map(({ node }) => node)
        .sort(),
    ).toEqual(idsOf(3));
  });

  it('gives a newcomer the state while it trains, and then a share to hold', async () => {
    await fc.assert(
      fc.property(fc.nat(), async (seed) => {
        const newcomer = 'swarm-peer-05';
        const faults = [{ id: 'late', at: '6ms', powerOff: { ids: [newcomer] }, restart: '10s' }];
        const run = await train(6, seed, { faults, swarm: { model: 'bowl', rounds: 60 } });
        const first = (kind: string) => seen(run, kind).find(({ node }) => node === newcomer)!;
        expect(first('checkpoint-taken').data['step']).toBeGreaterThan(0);
        expect(first('checkpoint-share-saved').data['holders']).toBe(6);
      }),
      { numRuns: 2 },
    );
  });

  it('goes on from the disks of live nodes over TCP', async () => {
    const file = fileURLToPath(new URL('checkpoints-live.yaml', import.meta.url));
    expect(endOf(await runInWorld(file, { world: 'tcp', pack: 4 }))).toBe('pass');
  });
});
