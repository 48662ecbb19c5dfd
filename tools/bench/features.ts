/**
 * Everyday work on large tables, beside what a user would write with pandas, scikit-learn, NumPy or PyTorch.
 *
 * Each side runs as a whole command, as in flower.ts. `ORRERY_PYTHON` names a Python that has those packages.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inEmptyFolder } from './both-worlds.ts';
import { drawRows, siteFiles, siteSettings, writeTable, writeVisits } from './features/tables.ts';
import type { Figure } from './figure.ts';
import {
  comparedFigures,
  hasPackages,
  measureCommand,
  measureUsage,
  orrery,
  python,
  type Pair,
  type Usage,
} from './flower.ts';
import { bySize, isTiny } from './size.ts';

/** The sides test on other rows. A tiny run has few of them, so it allows more. */
const accuracyTolerance = bySize(0.02, 0.1);
const fewRows = { table: 2_000, sites: 2_000, mlp: 2_000 };
const manyRows = { table: 1_000_000, sites: 240_000, mlp: 200_000 };

const table = { dataset: 'csv:table.csv' };
const softmax = { model: 'softmax', rounds: 5 };
const mlp = { dataset: 'csv:mlp.csv', rounds: 5, batch: 64, localEpochs: 1, rate: 0.05, momentum: 0.9 };
const newton = { strategy: 'trainer', rounds: 12, quorum: '100%', secureAggregation: {} };

/** Trains with a report, as `orrery run` does by default, into the folder `run`. */
function train(folder: string, workers: number, training: object): Usage {
  const scenario = {
    name: 'features',
    nodes: { worker: workers },
    training: { label: 'outcome', ...training },
    expect: [{ eventually: 'training finished' }],
  };
  writeFileSync(join(folder, 'job.yaml'), JSON.stringify(scenario));
  rmSync(join(folder, 'run'), { recursive: true, force: true });
  const flags = ['--out', 'run', '--json', '--quiet', ...bySize([], ['--no-report'])];
  return measureUsage(folder, [process.execPath, orrery, 'run', 'job.yaml', ...flags]);
}

/** Runs a command that prints a prediction for each row of table.csv, and compares those with the rows' labels. */
function predict(folder: string, command: readonly string[]): Usage {
  const { seconds, bytes } = measureCommand(folder, ['sh', '-c', '"$@" table.csv > predicted.csv', 'sh', ...command]);
  const listClasses = (file: string): string[] =>
    readFileSync(join(folder, file), 'utf8')
      .trimEnd()
      .split('\n')
      .slice(1)
      .map((line) => (/\bill\b/u.test(line) ? 'ill' : 'well'));
  const [labels, predictions] = [listClasses('table.csv'), listClasses('predicted.csv')];
  const hits = labels.filter((label, row) => label === predictions[row]).length;
  return { seconds, bytes, accuracy: hits / labels.length };
}

/** Gives each job's name and pair. A tiny run ends after two jobs, because each side takes seconds to start. */
function* measureJobs(folder: string): Generator<readonly [string, Pair]> {
  const script = (...words: readonly string[]): Usage => measureUsage(folder, [python, ...words]);
  yield ['a table', [train(folder, 10, { ...table, ...softmax }), script('fit.py', 'table.csv')]];

  // Each side predicts with the model that it has just trained.
  const ownPrediction = predict(folder, [process.execPath, orrery, 'data', 'predict', 'run/model.safetensors']);
  yield ['data predict', [ownPrediction, predict(folder, [python, 'predict.py'])]];
  if (isTiny) return;

  const visits = { dataset: 'csv:visits.csv', ...softmax };
  yield ['visits', [train(folder, 10, visits), script('fit.py', 'visits.csv')]];

  const sites = { dataset: 'sites', sites: siteSettings, model: 'softmax', rounds: 40, secureAggregation: {} };
  yield ['three masked sites', [train(folder, 3, sites), script('fit.py', ...siteFiles)]];

  const strategy = { ...table, ...newton, trainer: `"${python}" newton.py` };
  yield ['newton.py', [train(folder, 5, strategy), script('newton_loop.py', 'table.csv')]];

  const loop = script('mlp_loop.py', 'mlp.csv');
  yield ['an MLP in a Python trainer', [train(folder, 10, { ...mlp, trainer: `"${python}" mlp_trainer.py` }), loop]];
  yield ['that MLP, built in', [train(folder, 10, { ...mlp, model: 'mlp', hidden: 32 }), loop]];
}

/** Draws the tables once, and measures all jobs `repeat` times. */
function measureOnTables(counts: typeof manyRows, repeat: number): (readonly [string, Pair])[] {
  return inEmptyFolder((folder) => {
    cpSync(join(import.meta.dirname, 'features'), folder, { recursive: true });
    cpSync(join(import.meta.dirname, '../../examples/learning/newton.py'), join(folder, 'newton.py'));
    const rows = drawRows(counts.table);
    writeTable(join(folder, 'table.csv'), rows);
    writeTable(join(folder, 'mlp.csv'), rows.slice(0, counts.mlp));
    writeVisits(folder, ['visits.csv'], rows);
    writeVisits(folder, siteFiles, rows.slice(0, counts.sites));
    return Array.from({ length: repeat }, () => [...measureJobs(folder)]).flat();
  });
}

/** Processor time, memory and accuracy of each job. Throws if the accuracies of a job's sides differ. */
export function measureFeatures(repeat: number): readonly Figure[] {
  if (!hasPackages('features', ['pandas', 'scikit-learn', ...bySize(['torch'], [])])) return [];
  if (!isTiny) measureOnTables(fewRows, 1); // Fills the caches of compiled code on both sides.
  const byJob = Map.groupBy(measureOnTables(bySize(manyRows, fewRows), repeat), ([job]) => job);
  return [...byJob].flatMap(([job, measured]) => {
    const pairs = measured.map(([, pair]) => pair);
    return comparedFigures(`features, ${job}:`, pairs, accuracyTolerance, ['Orrery', 'the baseline']);
  });
}
