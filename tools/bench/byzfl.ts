/**
 * A grid of attacks and robust rules beside ByzFL. Both sides have the same shards for their 12 honest clients, and 3
 * attackers without data.
 *
 * Each side runs the whole grid as one command in one process at a time, as in flower.ts. `ORRERY_PYTHON` names a
 * Python that has ByzFL and PyTorch.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compareWorlds, inEmptyFolder, measurePeer, type Usages, type World } from './both-worlds.ts';
import type { Figure } from './figure.ts';
import { hasPackages, measureCommand, orrery, writeSamples, type Usage } from './flower.ts';
import { bySize, isTiny } from './size.ts';

const name = 'byzfl';
const honest = 12;
const attackers = 3;
/** ByzFL keeps the momentum of local steps from round to round, and Orrery does not, so neither side has any. */
const training = {
  localEpochs: 1,
  batch: 32,
  rate: 0.1,
  momentum: 0,
  seed: 1,
  smoothing: 1e-6,
  smoothingIterations: 8,
};
const attacks = { ipm: { factor: 2 }, alie: { deviations: 1 } };
const rules = bySize(['mean', 'median', 'multi-krum', 'geometric-median'], ['multi-krum']);
/** Of the mean over all cells. The two sides draw different batches, and a tiny run ends before they converge. */
const accuracyTolerance = bySize(0.02, 1);

function writeStudy(folder: string, rounds: number): void {
  const scenario = {
    name,
    nodes: { bootstrap: 1, aggregator: 1, worker: honest + attackers, client: 1 },
    training: { dataset: 'digits', partition: 'iid', model: 'softmax', ...training, rounds, byzantine: attackers },
    expect: [{ eventually: 'training finished' }],
  };
  const who = `${honest}..${honest + attackers - 1}`;
  const values = Object.entries(attacks).map(([as, options]) => ({
    label: as,
    set: { 'wrap.worker': { who, as, holdsData: false, ...options } },
  }));
  const axes = { attack: { values }, rule: { path: 'training.aggregate', values: rules } };
  const study = {
    name,
    about: 'Attacks against rules.',
    scenario: './job.yaml',
    axes,
    seeds: 1,
    measures: ['accuracy'],
  };
  writeFileSync(join(folder, 'job.yaml'), JSON.stringify(scenario));
  writeFileSync(join(folder, 'grid.yaml'), JSON.stringify(study));
}

function measureStudy(folder: string, world: World): Usage {
  const command = [process.execPath, orrery, 'study', 'grid.yaml', '--world', world, '--jobs', '1', '--quiet'];
  const { seconds, bytes, output } = measureCommand(folder, command);
  const accuracies = Array.from(output.matchAll(/: accuracy ([\d.]+)/gu), ([, accuracy]) => Number(accuracy));
  if (accuracies.length === 0) throw new Error(`${command.join(' ')} printed no accuracy:\n${output}`);
  return { seconds, bytes, accuracy: accuracies.reduce((sum, one) => sum + one) / accuracies.length };
}

function measureGrid(rounds: number): Usages {
  return inEmptyFolder((folder) => {
    const grid = { attackers, attacks: Object.keys(attacks), rules, ...attacks.ipm, ...attacks.alie };
    writeSamples(folder, { name: 'softmax', inputs: 784, classes: 10 }, honest, { ...training, ...grid, rounds });
    writeStudy(folder, rounds);
    return {
      direct: measureStudy(folder, 'direct'),
      sim: measureStudy(folder, 'sim'),
      peer: measurePeer(folder, 'with_byzfl.py'),
    };
  });
}

/** Processor time, memory and mean accuracy of the whole grid. */
export async function besideByzfl(repeat: number): Promise<readonly Figure[]> {
  if (!hasPackages(name, ['byzfl', 'torch'])) return [];
  if (!isTiny) measureGrid(1); // Fills the caches of compiled code on both sides.
  const measured = Array.from({ length: repeat }, () => measureGrid(bySize(30, 1)));
  return compareWorlds(name, 'ByzFL', measured, accuracyTolerance);
}
