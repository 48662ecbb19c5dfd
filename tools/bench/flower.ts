/**
 * What the comparisons with Flower and other Python tools share: the samples, and the measuring of a whole command.
 *
 * Each command runs in a network namespace with loopback only, and flower/measure.py counts all its processes.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { makeNodeId } from '../../src/kernel/ids.ts';
import { normalisedPixels } from '../../src/ml/data/dataset.ts';
import { findDataset } from '../../src/ml/data/datasets.ts';
import { samplesOfShares } from '../../src/ml/data/partitions.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import type { Model } from '../../src/ml/models/models.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

export const python = process.env['ORRERY_PYTHON'] ?? 'python3';
export const orrery = join(import.meta.dirname, '..', '..', 'bin', 'orrery.mjs');
/** The flags of `unshare` for a network namespace. */
export const isolated = process.getuid?.() === 0 ? ['--net'] : ['--net', '--map-root-user'];

/** What a whole command took, and the accuracy that it reached. */
export interface Usage {
  readonly seconds: number;
  readonly bytes: number;
  readonly accuracy: number;
}

type Measured = Omit<Usage, 'accuracy'> & { readonly output: string };

/** Orrery's usage, then that of the other tool. */
export type Pair = readonly [Usage, Usage];

/** Writes the digits, the first weights and the shards of `count` workers for a Python program, with its `settings`. */
export function writeSamples<Settings extends { readonly seed: number }>(
  folder: string,
  model: Model,
  count: number,
  settings: Settings,
): void {
  const { seed } = settings;
  const { train, test } = findDataset('digits')!.load({ files: new Map(), gunzip: gunzipSync, seed });
  for (const [part, data] of Object.entries({ train, test })) {
    if (!('pixels' in data)) throw new Error('the digits are no images');
    const table = normalisedPixels(data);
    writeFileSync(
      join(folder, part),
      new Float32Array(data.pixels).map((pixel) => table[pixel]!),
    );
  }
  writeFileSync(join(folder, 'weights'), firstWeights(model, seed));
  const workers = Array.from({ length: count }, (_, index) => makeNodeId('worker', index));
  const shares = samplesOfShares({ partition: { name: 'iid' }, seed, workers, data: 'flower' }, train);
  const shards = workers.map((worker) => [...shares.get(worker)!]);
  const labels = { train: [...train.labels], test: [...test.labels] };
  writeFileSync(join(folder, 'job.json'), JSON.stringify({ ...settings, shards, labels }));
}

/** Runs a command with loopback only, and gives the usage of all its processes and its standard output. */
export function measureCommand(
  folder: string,
  command: readonly string[],
  exitCodes: readonly number[] = [0],
): Measured {
  // Ray asks the metadata services of clouds where it runs, even without telemetry, unless this file in its home says
  // so.
  writeFileSync(join(folder, 'ray_bootstrap_config.yaml'), 'provider: { type: local }\n');
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    PYTHONPATH: folder,
    ORRERY_PYTHON: python,
    FLOWER_JOB: folder,
    OMP_NUM_THREADS: '1',
    FLWR_TELEMETRY_ENABLED: '0',
    FLWR_DISABLE_UPDATE_CHECK: '1',
    RAY_USAGE_STATS_ENABLED: '0',
    RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER: '0',
  };
  const words = [...isolated, python, join(import.meta.dirname, 'flower', 'measure.py'), ...command];
  const { status, stdout, stderr } = spawnSync('unshare', words, {
    cwd: folder,
    env,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  });
  if (status === null || !exitCodes.includes(status) || stdout === '') {
    throw new Error(`${command.join(' ')} failed:\n${stdout}${stderr}`);
  }
  return JSON.parse(stdout) as Measured;
}

/** Runs a command that prints its accuracy as JSON. */
export function measureUsage(folder: string, command: readonly string[]): Usage {
  const { seconds, bytes, output } = measureCommand(folder, command);
  const accuracy = /"accuracy": ?([\d.]+)/u.exec(output)?.[1];
  if (accuracy === undefined) throw new Error(`${command.join(' ')} printed no accuracy:\n${output}`);
  return { seconds, bytes, accuracy: Number(accuracy) };
}

/** Runs job.yaml of a folder, and then `simulate` of a Python module in it. */
export function measureBoth(folder: string, module: string): Pair {
  return [
    measureUsage(folder, [process.execPath, orrery, 'run', 'job.yaml', '--no-report', '--json', '--quiet']),
    measureUsage(folder, [python, '-c', `import ${module}; ${module}.simulate()`]),
  ];
}

/** Prints the versions of Python's packages, or that a benchmark is skipped without them or network namespaces. */
export function hasPackages(benchmark: string, packages: readonly string[]): boolean {
  const script =
    'import sys; from importlib.metadata import version; print(*(f"{one} {version(one)}" for one in sys.argv[1:]), sep=", ")';
  const { status, stdout } = spawnSync('unshare', [...isolated, python, '-c', script, ...packages], {
    encoding: 'utf8',
  });
  const skipped = `skipped; it needs "unshare --net", and ${packages.join(', ')} in the Python of ORRERY_PYTHON\n`;
  process.stdout.write(`${benchmark}: ${status === 0 ? stdout : skipped}`);
  return status === 0;
}

/** Throws if the accuracies of a pair differ by more than `tolerance`. */
export function comparedFigures(
  title: string,
  pairs: readonly Pair[],
  tolerance: number,
  [own, peer] = ['Orrery', 'Flower'],
): Figure[] {
  for (const [ours, theirs] of pairs) {
    if (Math.abs(ours.accuracy - theirs.accuracy) <= tolerance) continue;
    throw new Error(
      `the accuracy is ${ours.accuracy} here and ${theirs.accuracy} in ${peer}, so the two do not do the same job`,
    );
  }
  const compared = (what: string, unit: string, of: (usage: Usage) => number): Figure[] => [
    { name: title, what: `${what}, ${own}`, unit, digits: 1, spread: spreadOf(pairs.map(([ours]) => of(ours))) },
    { name: title, what: `${what}, ${peer}`, unit, digits: 1, spread: spreadOf(pairs.map(([, theirs]) => of(theirs))) },
    {
      name: title,
      what: `${what}, ${own} / ${peer}`,
      unit: '×',
      digits: 2,
      spread: spreadOf(pairs.map((pair) => of(pair[0]) / of(pair[1]))),
    },
  ];
  return [
    ...compared('processor time', 's', ({ seconds }) => seconds),
    ...compared('peak memory', 'MB', ({ bytes }) => bytes / 1e6),
    ...compared('accuracy', '%', ({ accuracy }) => accuracy * 100),
  ];
}
