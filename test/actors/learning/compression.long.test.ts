/** Compressed rounds under chaos, on slow uplinks, with other parts of a training, and through the command line. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { passed } from '../../run/resumed-runs.ts';
import { wrapped } from '../../support/actors/wrapped-nodes.ts';
import { chaosRounds, runChaos, shortcomingsOf } from '../../support/committee/chaos-run.ts';
import { TrainerProject } from '../../support/learning/trainer-project.ts';
import { atMs, attendances, expectPassing, fault, inRound, nodes } from '../../support/learning/training-stories.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';
import { simulate } from '../../support/simulations/simulate.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const counts = { bootstrap: 1, aggregator: 3, worker: 5, client: 1 };
const anyMethod = fc.constantFrom('top-k', 'qsgd', 'sign', 'int8', 'ternary');
const anySeed = fc.integer({ min: 1, max: 1_000_000 });
const uplinks = (workers: number, bandwidthBitsPerSecond: number) =>
  ({
    kind: 'link',
    from: nodes('worker', workers),
    to: nodes('aggregator', 3),
    link: { bandwidthBitsPerSecond },
  }) as const;

it('chaos of any seed violates nothing, and every round closes', async () => {
  const [rules, strategies] = [fc.constantFrom('mean', 'centered-clipping'), fc.constantFrom('fedavg', 'scaffold')];
  await fc.assert(
    fc.property(anySeed, anyMethod, rules, strategies, (seed, compression, aggregate, strategy) => {
      const training = { rounds: chaosRounds, quorum: '50%', compression, aggregate, strategy };
      expect(shortcomingsOf(runChaos(seed, { sections: { training } }))).toEqual([]);
    }),
    { numRuns: 6 },
  );
});

it('on uplinks of 16 to 256 kbit/s each update travels once, and no worker is suspected or left out', async () => {
  await fc.assert(
    fc.property(anySeed, fc.integer({ min: 16_000, max: 256_000 }), (seed, bandwidth) => {
      const training = { compression: 'int8', dimensions: 30_000, rounds: 3, quorum: '100%' };
      const run = expectPassing({
        seed,
        counts,
        sections: { training },
        faults: [fault(atMs(0), uplinks(5, bandwidth))],
      });
      expect(attendances(run)).toEqual([5, 5, 5]);
      expect(run.of('worker-suspected')).toEqual([]);
      expect(run.bytesByKind['UpdateSubmitted']! / (15 * 30_120)).toBeLessThan(1.1);
    }),
    { numRuns: 2 },
  );
});

it('a worker whose update misses a round restores its residual, and takes part again', () => {
  const training = { compression: 'sign', dimensions: 8_000, rounds: 12, roundTimeout: '1s' };
  const run = expectPassing({
    counts,
    sections: { training },
    faults: [fault(inRound(2), { ...uplinks(1, 5_000), forUs: 1_000_000 })],
    phrases: ['training finished', 'an update with error feedback missed its round'],
  });
  const missed = attendances(run).flatMap((attendance, index) => (attendance < 5 ? [['worker-00', index + 1]] : []));
  expect(run.of('residual-restored').map(({ node, data }) => [node, data['round']])).toEqual(missed);
  expect(attendances(run).at(-1)).toBe(5);
});

it('tiny-uplinks reaches its accuracy too late without compression', async () => {
  const set = ['training.compression=off', 'training.rounds=4'];
  const { findings, accuracy } = await verdictOf('scenarios/tiny-uplinks.yaml', 1, 'trained', { set });
  expect(accuracy).toBeGreaterThan(0.9);
  expect(findings).toMatchObject([{ property: expect.stringContaining('accuracy >= 0.9 within') }]);
});

const attacked = (as: string, ...set: readonly string[]) =>
  verdictOf('scenarios/byzantine-gradients.yaml', 1, 'surrogate', {
    set: [
      'nodes.worker=9',
      'nodes.aggregator=1',
      'training.byzantine=2',
      'training.dimensions=16',
      'training.compression=ternary',
      `wrap.worker={ count: 2, as: ${as} }`,
      ...set,
    ],
  });

it.each([['ipm'], ['sign-flip'], ['stale-replay'], ['alie', 'training.strategy=scaffold'], ['optimal-ipm']])(
  'multi-krum withstands %s among compressed updates',
  async (as, ...set) => {
    const { findings, faultHits } = await attacked(as, ...set);
    expect(findings).toEqual([]);
    expect(Object.values(faultHits)[0]).toBeGreaterThanOrEqual(2 * 19);
  },
);

it('refuses the attack that no method can encode', async () => {
  await expect(attacked('non-finite')).rejects.toThrow('no method of compression encodes NaN or infinity');
});

it('a curious aggregator finds the rows of workers in their int8 updates', () => {
  const many = { ...counts, aggregator: 1, worker: 250 };
  const training = {
    model: 'softmax',
    rounds: 1,
    localEpochs: 1,
    momentum: 0,
    selection: { workers: 2 },
    compression: 'int8',
  };
  const run = simulate({ counts: many, wrap: wrapped('curious', ['aggregator-00'], many), sections: { training } });
  expect(run.of('leakage-measured')[0]!.data['auc']).toBeGreaterThan(0.9);
});

it('batch normalisation and a personal layer learn under sign', () => {
  const model = { layers: ['dense 16', 'batchnorm', 'relu', 'dense 10'] };
  const training = { model, personal: ['3'], averagePersonal: true, rounds: 4, localEpochs: 1, compression: 'sign' };
  const run = expectPassing({ counts, sections: { training } });
  expect(run.of('round-evaluated').at(-1)!.data['accuracy']).toBeGreaterThan(0.8);
});

it('under DP-SGD every update is charged for before it is compressed', () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 2 };
  const run = expectPassing({ counts, sections: { training: { rounds: 2, compression: 'top-k', privacy } } });
  const kinds = ['budget-charged', 'update-compressed', 'update-sent'];
  expect(
    run.observations.filter(({ node, kind }) => node === 'worker-00' && kinds.includes(kind)).map(({ kind }) => kind),
  ).toEqual([...kinds, ...kinds]);
});

it('compresses what a trainer process learned', async () => {
  const project = new TrainerProject({ compression: 'ternary' });
  const compressed = await project.run();
  const plain = await project.run('--set', 'training.compression=off');
  expect([compressed.verdict, plain.verdict]).toEqual(['pass', 'pass']);
  expect(compressed.modelHash).not.toBe(plain.modelHash);
});

it('runs the same twice, and continues over TCP and back to the model of an uninterrupted run', async () => {
  const place = temporaryFolder();
  const words =
    'model: bowl, dimensions: 64, strategy: scaffold, quorum: 100%, joinTimeout: off, ' +
    'compression: { name: qsgd, errorFeedback: true }';
  const small = ['--set', 'nodes.aggregator=1', '--set', 'nodes.worker=2'];
  const run = (out: string, more: string, ...flags: readonly string[]) =>
    passed(place, out, `${words}, ${more}`, ...small, ...flags);
  const { modelHash } = await run('whole', 'rounds: 6', '--twice');
  await run('first', 'rounds: 2');
  await run('live', 'rounds: 4, resume: first', '--world', 'tcp', '--pack', '3');
  expect(await run('last', 'rounds: 6, resume: live')).toMatchObject({ modelHash });
  expect(readFileSync(join(place, 'last', 'checkpoint'))).toEqual(readFileSync(join(place, 'whole', 'checkpoint')));
});
