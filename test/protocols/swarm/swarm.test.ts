import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { evaluateQuadratic, firstPosition, quadraticGradient } from '../../../src/ml/models/quadratic.ts';
import { swarmRun } from '../../support/learning/swarm-runs.ts';

const small = 'test/protocols/swarm/small.yaml';
const peerOf = (index: number): string => `swarm-peer-0${index}`;

async function passing(faults: string, ...overrides: readonly string[]) {
  const run = await swarmRun(small, 1, [`faults=[${faults}]`, ...overrides]);
  expect(run.verdict.findings).toEqual([]);
  expect(run.verdict.verdict).toBe('pass');
  return run;
}

const nodesOf = (seen: readonly Observation[]): string[] => [...new Set(seen.map(({ node }) => node))].sort();
const lastMembers = (joined: readonly Observation[]): unknown => joined.at(-1)!.data['members'];

/** AdamW as plain arithmetic, with a state that lasts. */
function adamW(rate: number, decay: number): (weights: number[], gradient: readonly number[]) => number[] {
  const [means, squares] = [new Float64Array(16), new Float64Array(16)];
  let steps = 0;
  return (weights, gradient) => {
    steps += 1;
    return weights.map((weight, at) => {
      means[at] = 0.9 * means[at]! + 0.1 * gradient[at]!;
      squares[at] = 0.999 * squares[at]! + 0.001 * gradient[at]! ** 2;
      return (
        weight * (1 - rate * decay) -
        (rate * means[at]) / (1 - 0.9 ** steps) / (Math.sqrt(squares[at] / (1 - 0.999 ** steps)) + 1e-8)
      );
    });
  };
}

function gradientOf(peer: number, weights: readonly number[]): number[] {
  const gradient = new Float32Array(16);
  quadraticGradient(
    Float32Array.from(weights),
    { seed: 1, worker: peerOf(peer), epochs: 1, rate: 0, momentum: 0 },
    gradient,
  );
  return [...gradient];
}

const gradientsOf = (weights: readonly number[]): number[][] => [0, 1, 2, 3].map((peer) => gradientOf(peer, weights));

const meanOf = (vectors: readonly number[][]): number[] =>
  vectors[0]!.map((_, at) => vectors.reduce((sum, vector) => sum + vector[at]!, 0) / vectors.length);

describe('a swarm without faults', () => {
  it.each(['butterfly', 'ring'])('follows a plain DiLoCo, over a %s', async (topology) => {
    const inner = [0, 1, 2, 3].map(() => adamW(0.02, 0.1));
    let [weights, velocity] = [[...firstPosition(16, 1)], Array.from({ length: 16 }, () => 0)];
    for (let round = 0; round < 3; round += 1) {
      const start = weights;
      const outer = meanOf(
        inner.map((move, peer) => {
          let own = start;
          for (let step = 0; step < 4; step += 1) own = move(own, gradientOf(peer, own));
          return start.map((weight, at) => weight - own[at]!);
        }),
      );
      velocity = velocity.map((earlier, at) => 0.9 * earlier + outer[at]!);
      weights = velocity.map((now, at) => start[at]! - 0.7 * (outer[at]! + 0.9 * now));
    }
    const { measures } = await passing('', 'swarm.rounds=3', 'swarm.weightDecay=0.1', `swarm.topology=${topology}`);
    expect(measures['loss']).toBeCloseTo(evaluateQuadratic(Float32Array.from(weights), 1).loss, 6);
  });

  it('follows one AdamW on the mean gradient, with synchronous steps', async () => {
    const move = adamW(0.02, 0.1);
    let weights = [...firstPosition(16, 1)];
    for (let round = 0; round < 8; round += 1) weights = move(weights, meanOf(gradientsOf(weights)));
    const { measures, of } = await passing('', 'swarm.method=synchronous', 'swarm.weightDecay=0.1');
    expect(measures['loss']).toBeCloseTo(evaluateQuadratic(Float32Array.from(weights), 1).loss, 6);
    // No round waits for a timer.
    expect(of('swarm-finished').at(-1)!.at).toBeLessThan(5_000_000);
  });

  it('learns with compression, and keeps one state', async () => {
    const { measures, of } = await passing(
      '',
      'swarm.localSteps=10',
      'swarm.outerMomentum=0',
      'swarm.compression={ name: top-k, keep: 25% }',
    );
    expect(measures['accuracy']).toBeGreaterThan(0.8);
    expect(new Set(of('swarm-stepped').map(({ data }) => data['digest'])).size).toBe(8);
  });

  it('has shorter rounds for the same samples if unequal devices divide the steps by speed', async () => {
    const lastRound = async (divides: boolean) => {
      const { of } = await passing(
        '{ id: slow, at: 0s, slow: { nodes: { swarm-peer: 0..1 }, factor: 2.5 } }',
        'device={ speed: 0.2 MFLOP/s, spread: 0 }',
        'swarm.rounds=3',
        'swarm.localSteps=100',
        `swarm.divideBySpeed=${divides}`,
      );
      const [second, third] = of('swarm-stepped')
        .filter(({ node }) => node === peerOf(0))
        .slice(1);
      return { us: third!.at - second!.at, samples: Number(third!.data['samples']) - Number(second!.data['samples']) };
    };
    const [even, divided] = [await lastRound(false), await lastRound(true)];
    expect([even.samples, divided.samples]).toEqual([400 * 32, 400 * 32]);
    expect(divided.us / even.us).toBeLessThan(0.65);
  });
});

describe('a peer', () => {
  it('that comes late takes the state from the shares, and joins synchronous steps that are under way', async () => {
    const { of } = await passing(
      '{ id: late, at: 5ms, kill: { swarm-peer: 0..0 }, restart: 9s }',
      'swarm.method=synchronous',
      'swarm.rounds=30',
    );
    expect(of('swarm-state-taken')[0]).toMatchObject({ node: peerOf(0), data: { from: 'shares' } });
    expect(lastMembers(of('group-joined'))).toHaveLength(4);
  });

  it('joins although a state takes longer to arrive than the group waits', async () => {
    const { of } = await passing(
      `{ id: away, at: round 2, pause: { swarm-peer: 3..3 }, for: 3s },
       { id: slow, at: 0s, link: { from: all, to: all, messages: [SwarmState], delay: 2500ms } }`,
      'swarm.method=synchronous',
      'swarm.rounds=25',
      'swarm.groupWait=1s',
    );
    expect(of('swarm-state-taken').length).toBeGreaterThan(1);
    expect(lastMembers(of('group-joined'))).toHaveLength(4);
  });

  it('that restarts after the others have left finishes from its disk', async () => {
    const { of } = await passing(
      '{ id: end, at: { observe: swarm-stepped, where: { round: 8 }, after: 500ms }, kill: { swarm-peer: 1..1 }, restart: 1m }',
    );
    expect(of('swarm-state-taken')).toMatchObject([{ node: peerOf(1), data: { from: 'disk', round: 8 } }]);
  });

  it('that cannot save the last state keeps the others from leaving, and takes it from them after a crash', async () => {
    const { of } = await passing(
      '{ id: full, at: round 8, disk: { nodes: { swarm-peer: 1..1 }, full: true }, for: 3s }, ' +
        '{ id: end, at: { observe: swarm-stepped, where: { round: 8 }, after: 500ms }, kill: { swarm-peer: 1..1 }, restart: 3s }',
      'swarm.linger=20s',
    );
    const finished = of('swarm-finished');
    expect([nodesOf(finished).length, new Set(finished.map(({ data }) => data['digest'])).size]).toEqual([4, 1]);
  });

  it.each([
    [1, '1..1'],
    [4, '0..3'],
  ])('finishes although the disks of %i stay full', async (_, indices) => {
    const { of } = await passing(`{ id: full, at: round 8, disk: { nodes: { swarm-peer: ${indices} }, full: true } }`);
    expect(nodesOf(of('swarm-finished'))).toHaveLength(4);
  });

  it('whose device fails for a while says so, is not waited for, and returns', async () => {
    const { of } = await passing(
      '{ id: gpu, at: round 3, compute: { nodes: { swarm-peer: 0..0 }, fail: 100% }, for: 2s }',
      'swarm.rounds=20',
    );
    expect(of('task-failed')[0]).toMatchObject({ node: peerOf(0), data: { reason: 'deviceFailed' } });
    const smaller = of('group-joined').find(({ data }) => (data['members'] as string[]).length === 3)!;
    expect(smaller.at - of('swarm-peer-rested')[0]!.at).toBeLessThan(1_000_000);
    expect(lastMembers(of('group-joined'))).toHaveLength(4);
  });

  it('whose device is gone leaves, and the others finish', async () => {
    const { of } = await passing(
      '{ id: gpu, at: round 3, compute: { nodes: { swarm-peer: 1..1 }, fail: 100% } }',
      'swarm.heartbeatEvery=10s',
    );
    expect(of('swarm-peer-left')[0]!.data['words']).toContain('swarm-peer-01 leaves the swarm: 12 of its tasks failed');
    expect(nodesOf(of('swarm-finished'))).toEqual([0, 2, 3].map(peerOf));
  });
});

describe('a swarm that allows for a Byzantine peer', () => {
  const robust = ['swarm.aggregate=trimmed-mean', 'swarm.byzantine=1', 'swarm.rounds=4'];
  const waysBack = (seen: readonly Observation[]): unknown[] => seen.map(({ data }) => data['to']);

  it('takes no state from a leader that stalls its rounds', async () => {
    const { of } = await passing('', ...robust, 'wrap={ swarm-peer: { who: 0..0, as: false-state } }');
    const honest = (kind: string): Observation[] => of(kind).filter(({ node }) => node !== peerOf(0));
    expect(nodesOf(honest('group-not-formed'))).toHaveLength(3);
    expect(honest('swarm-stepped')).toHaveLength(3 * 4);
    expect(honest('swarm-state-taken')).toEqual([]);
  });

  it.each([2, 4])('repeats round %i of 4 if it left each peer with another state', async (round) => {
    const { of } = await passing(
      `{ id: split, at: round ${round}, link: { from: all, to: all, messages: [PartReduced], hold: true }, for: 10s }`,
      ...robust,
      'swarm.crossCheck=false',
    );
    const made = of('swarm-stepped')
      .filter(({ data }) => data['round'] === round)
      .map(({ data }) => data['digest']);
    expect(new Set(made.slice(0, 4)).size).toBe(4);
    expect(waysBack(of('swarm-went-back'))).toEqual(['round', 'round', 'round', 'round']);
    expect(of('swarm-finished')).toHaveLength(4);
  });

  it('goes back to its checkpoint if only one peer has a later state', async () => {
    const { of } = await passing(
      '{ id: two, at: round 4, kill: { swarm-peer: 1..2 }, restart: 1s }',
      ...robust,
      'nodes.swarm-peer=3',
      'shared-checkpoints.every=100',
    );
    expect(waysBack(of('swarm-went-back'))).toEqual(['round', 'checkpoint']);
    expect(of('swarm-finished')).toHaveLength(3);
  });
});

describe('a swarm', () => {
  it('that diverges ends, although each training succeeds', async () => {
    const { of } = await swarmRun(small, 1, [
      'nodes.swarm-peer=2',
      'swarm.method=synchronous',
      'swarm.rate=1000',
      'swarm.weightDecay=1',
      'swarm.rounds=20',
      'swarm.heartbeatEvery=1m',
    ]);
    expect(of('swarm-peer-left')[0]!.data['words']).toContain('expected a finite number');
  });

  it('that was split goes on from the side that learned from more samples', async () => {
    const { of } = await passing(
      '{ id: cut, at: round 3, partition: [{ swarm-peer: 0..1 }, rest], for: 12s }',
      'nodes.swarm-peer=6',
      'swarm.rounds=20',
      'swarm.localSteps=16',
    );
    const makersOf = (digest: unknown): Observation[] =>
      of('swarm-stepped').filter(({ data }) => data['digest'] === digest);
    let makers = makersOf(of('swarm-finished')[0]!.data['digest']);
    while (makers[0]!.data['round'] !== 6) makers = makersOf(makers[0]!.data['before']);
    expect(nodesOf(makers)).toEqual([2, 3, 4, 5].map(peerOf));
    expect(of('swarm-stepped').filter(({ data }) => data['round'] === 6)).toHaveLength(6);
    expect(lastMembers(of('group-joined'))).toHaveLength(6);
  });

  it('goes on from its shares after all peers lost power, and one its disk', async () => {
    const { of } = await passing(`{ id: rot, at: 0s, disk: { nodes: { swarm-peer: 2..2 }, bitRot: 100% } },
      { id: dark, at: round 6, powerOff: all, restart: 2s }`);
    expect(
      nodesOf(of('swarm-state-taken').filter(({ data }) => data['from'] === 'shares' && Number(data['round']) >= 4)),
    ).toHaveLength(4);
    expect(of('swarm-stepped').filter(({ data }) => data['round'] === 1)).toHaveLength(4);
  });

  it('waits in clear words while it is too small for its rule', async () => {
    const { of } = await passing(
      '{ id: two, at: round 3, kill: { swarm-peer: 2..3 }, restart: 12s }',
      'swarm.aggregate=trimmed-mean',
      'swarm.byzantine=1',
    );
    expect(of('group-not-formed')[0]!.data['words']).toMatch(/only 2 peers ready .*it needs 2 · 1 \+ 1 = 3/u);
    expect(of('swarm-finished')).toHaveLength(4);
  });

  it.each([
    [['swarm.aggregate=krum', 'swarm.byzantine=1'], /too small for Krum .* it needs 2 · 1 \+ 3 = 5/u],
    [['swarm.minGroup=5'], /too few peers for a group \(4\): minGroup is 5/u],
    [['nodes.swarm-peer=65'], /has 65 peers, and its one group can have at most 64/u],
    [['swarm.method=synchronous', 'swarm.divideBySpeed=true'], /one step, which cannot be divided/u],
  ])('is refused before the run with %j', async (overrides, words) => {
    const said = await swarmRun(small, 1, overrides).then(({ verdict }) => JSON.stringify(verdict), String);
    expect(said).toMatch(words);
  });
});
