/**
 * The main job without its faults beside Flower's simulation: the same samples, shards, first weights and optimiser.
 *
 * `ORRERY_PYTHON` names a Python that has `flwr[simulation]` and PyTorch.
 */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compareWorlds, inEmptyFolder, type Usages, type World } from './both-worlds.ts';
import type { Figure } from './figure.ts';
import { hasPackages, measureUsage, orrery, python, writeSamples, type Usage } from './flower.ts';
import { bySize, isTiny } from './size.ts';

const name = 'flower';
const training = { hidden: 100, localEpochs: 2, batch: 32, rate: 0.1, momentum: 0.9, seed: 1 };
/** The two sides draw different batches. A tiny run ends before they converge, so it allows any difference. */
const accuracyTolerance = bySize(0.02, 1);

/** The simulator also has the main job's committee and wide-area network, which the world `direct` lacks. */
function scenarioOf(world: World, workers: number, rounds: number): object {
  const direct = {
    name,
    about: 'Every worker trains in every round.',
    nodes: { bootstrap: 1, aggregator: 1, worker: workers, client: 1 },
    training: { dataset: 'digits', model: 'mlp', ...training, rounds },
    expect: [{ eventually: 'training finished' }],
  };
  if (world === 'direct') return direct;
  return {
    ...direct,
    nodes: { bootstrap: 3, aggregator: 5, worker: workers, client: 2 },
    training: { ...direct.training, quorum: '100%' },
    committee: { checkpointEvery: Math.ceil(rounds / 4) },
    network: { profile: 'wan' },
    expect: [{ sometimes: 'the committee took a checkpoint' }, ...direct.expect],
  };
}

function measureJob(workers: number, rounds: number): Usages {
  return inEmptyFolder((folder) => {
    const model = { name: 'mlp', inputs: 784, hidden: training.hidden, classes: 10 } as const;
    writeSamples(folder, model, workers, { ...training, rounds });
    copyFileSync(join(import.meta.dirname, 'flower', 'federation.py'), join(folder, 'federation.py'));
    const flags = ['--no-report', '--json', '--quiet'];
    const measureWorld = (world: World): Usage => {
      writeFileSync(join(folder, 'job.yaml'), JSON.stringify(scenarioOf(world, workers, rounds)));
      return measureUsage(folder, [process.execPath, orrery, 'run', 'job.yaml', '--world', world, ...flags]);
    };
    return {
      direct: measureWorld('direct'),
      sim: measureWorld('sim'),
      peer: measureUsage(folder, [python, '-c', 'import federation; federation.simulate()']),
    };
  });
}

/** Processor time, memory and accuracy of both worlds and of Flower. */
export async function besideFlower(repeat: number): Promise<readonly Figure[]> {
  if (!hasPackages(name, ['flwr', 'ray', 'torch'])) return [];
  if (!isTiny) measureJob(2, 2); // Fills the caches of compiled code on both sides.
  const measured = Array.from({ length: repeat }, () => measureJob(bySize(40, 2), bySize(20, 2)));
  return compareWorlds(name, 'Flower', measured, accuracyTolerance);
}
