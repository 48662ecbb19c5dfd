import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import { distance, onTable, Rounds } from './rounds.ts';

const python = process.env['ORRERY_PYTHON'] ?? 'python3';
const hasPyTorch = spawnSync(python, ['-c', 'import importlib.util as u; assert u.find_spec("torch")']).status === 0;

/** The words of a scenario, and the same in PyTorch's. */
const cases: readonly (readonly [object, object])[] = [
  [{ strategy: { name: 'fedprox', mu: 0.5 } }, { mu: 0.5 }],
  [{ strategy: 'fedavgm' }, { server: ['SGD', { lr: 1, momentum: 0.9 }] }],
  [{ strategy: 'fedadagrad' }, { server: ['Adagrad', { lr: 0.03, eps: 0.001 }] }],
  [{ strategy: { name: 'fedadam', beta1: 0 } }, { server: ['RMSprop', { lr: 0.01, alpha: 0.99, eps: 0.001 }] }],
  [{ strategy: 'scaffold' }, { scaffold: true }],
  [
    { serverRateSchedule: { name: 'cosine', to: 0.1 } },
    { scheduler: ['CosineAnnealingLR', { T_max: 5, eta_min: 0.1 }] },
  ],
  [
    { serverRateSchedule: { name: 'step', factor: 0.5, every: 2 } },
    { scheduler: ['StepLR', { step_size: 2, gamma: 0.5 }] },
  ],
  [{ momentum: 0.9, weightDecay: 0.1 }, { client: ['SGD', { lr: 0.1, momentum: 0.9, weight_decay: 0.1 }] }],
  [{ optimizer: 'adam', rate: 0.01, weightDecay: 0.1 }, { client: ['Adam', { lr: 0.01, weight_decay: 0.1 }] }],
];

test.skipIf(!hasPyTorch)(
  'five rounds of changing workers with unequal shards end as in PyTorch (needs PyTorch)',
  () => {
    const rounds = [[0, 1, 2, 3], [0, 2], [1, 2, 3], [3], [0, 1]];
    const start = new Rounds(onTable);
    const shards = start.shards
      .map((shard) => decodeDataset(start.store.get(shard!), 'shard'))
      .map((shard) => ({ labels: [...shard.labels], values: 'values' in shard ? [...shard.values] : [] }));
    const input = JSON.stringify({
      rounds,
      shards,
      steps: 3,
      weights: start.read(),
      cases: cases.map(([, theirs]) => theirs),
    });
    const program = fileURLToPath(new URL('federation-in-pytorch.py', import.meta.url));
    const expected = JSON.parse(execFileSync(python, [program], { input, encoding: 'utf8' })) as number[][];
    for (const [place, [words]] of cases.entries()) {
      const ours = new Rounds({ ...onTable, momentum: 0, localEpochs: 3, rounds: 5, ...words }).play(
        5,
        (round) => rounds[round - 1]!,
      );
      expect(distance(ours.read(), expected[place]!), JSON.stringify(words)).toBeLessThan(1e-5);
    }
  },
);
