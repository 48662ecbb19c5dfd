/** Models of 11 and 110 million weights beside Flower's simulation. The trainer costs little, so the frameworks show. */
import { cpSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryPlace } from '../../src/platform/guard.ts';
import type { Figure } from './figure.ts';
import { comparedFigures, hasPackages, measureBoth, python, type Pair } from './flower.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const name = 'large-models';
const workers = bySize(4, 2);
const rounds = bySize(3, 2);
/** The two sides round differently. */
const scoreTolerance = 1e-6;

interface Job {
  readonly millions: number;
  /** Whether the trainer moves every weight, or none. */
  readonly changes: boolean;
}

const smallJob: Job = { millions: 1, changes: true };
const jobs: readonly Job[] = [
  { millions: 11, changes: false },
  { millions: 11, changes: true },
  { millions: 110, changes: true },
];

function writeJob(folder: string, job: Job): void {
  cpSync(join(import.meta.dirname, 'flower'), folder, { recursive: true });
  writeFileSync(join(folder, 'job.json'), JSON.stringify({ ...job, workers, rounds }));
  const rows = Array.from({ length: 100 }, (_, row) => `${row},${row % 2}`);
  writeFileSync(join(folder, 'rows.csv'), ['x,label', ...rows].join('\n'));
  const trainer = `"${python}" large_model.py`;
  const scenario = {
    name,
    nodes: { bootstrap: 1, aggregator: 1, worker: workers, client: 1 },
    training: { trainer, dataset: 'csv:rows.csv', rounds, quorum: '100%', roundTimeout: '1h' },
    network: { profile: 'lan' },
    expect: [{ eventually: 'training finished' }],
  };
  writeFileSync(join(folder, 'job.yaml'), JSON.stringify(scenario));
}

function measureJob(job: Job): { readonly pair: Pair; readonly diskBytes: number } {
  const place = temporaryPlace('large');
  try {
    writeJob(place.path, job);
    const pair = measureBoth(place.path, 'large_federation');
    const entries = readdirSync(join(place.path, 'runs', name), { recursive: true, withFileTypes: true });
    const sizes = entries.filter((one) => one.isFile()).map((one) => statSync(join(one.parentPath, one.name)).size);
    return { pair, diskBytes: sizes.reduce((sum, size) => sum + size, 0) };
  } finally {
    place.remove();
  }
}

export function largeModelFigures(repeat: number): readonly Figure[] {
  if (!hasPackages(name, ['flwr', 'ray'])) return [];
  if (!isTiny) measureJob(smallJob); // Fills the caches of compiled code on both sides.
  return bySize(jobs, [smallJob]).flatMap((job) => {
    const title = `${job.millions} million weights, ${job.changes ? 'all' : 'none'} changed`;
    const runs = Array.from({ length: repeat }, () => measureJob(job));
    const spread = spreadOf(runs.map(({ diskBytes }) => diskBytes / 1e6));
    const pairs = runs.map(({ pair }) => pair);
    return [
      ...comparedFigures(title, pairs, scoreTolerance),
      { name: title, what: 'run folder', unit: 'MB', digits: 0, spread },
    ];
  });
}
