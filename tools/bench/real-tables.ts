/**
 * Trains on the tables that real-tables.py has written, each with the draft of `orrery data show --sites`, and prints
 * how far each model falls below scikit-learn on the pooled rows.
 *
 *     node tools/bench/real-tables.ts FOLDER [TABLE…] [--way training] [--model mlp] [--set KEY=JSON]
 *     node tools/bench/real-tables.ts FOLDER TABLE --leak
 *
 * With `--leak`, it deals small shares of a table of classes, and prints what a curious aggregator finds out.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { TrainingResult } from '../../src/protocols/learning/result/training-result.ts';
import { trainingWays } from '../../src/protocols/learning/training/site-options.ts';
import { runScenario } from '../../src/testing/run-scenario.ts';

interface Table {
  readonly name: string;
  readonly folder: string;
  readonly task: 'binary' | 'classes' | 'numbers';
  readonly label: string;
  readonly siteCount: number;
  readonly scores: { readonly linear: number; readonly mlp: number };
}

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    way: { type: 'string', multiple: true, default: ['training'] },
    model: { type: 'string', multiple: true, default: ['softmax', 'mlp'] },
    set: { type: 'string', multiple: true, default: [] },
    leak: { type: 'boolean', default: false },
  },
});
const [root = '.', ...names] = positionals;

const servers: Readonly<Record<string, object>> = {
  training: { bootstrap: 1, aggregator: 1, client: 1 },
  asynchronous: { 'parameter-server': 1 },
};

function readTable(name: string): Table {
  const folder = resolve(root, name);
  return { name, folder, ...JSON.parse(readFileSync(join(folder, 'reference.json'), 'utf8')) };
}

/** The section that `orrery data show --sites` drafts. It is kept in the table's folder for later calls. */
function readDraft({ folder, task, label }: Table): object {
  const file = join(folder, 'draft.json');
  if (!existsSync(file)) {
    const predict = task === 'numbers' ? 'numbers' : 'classes';
    const words = ['data', 'show', join(folder, 'sites'), '--label', label, '--predict', predict, '--sites', '--json'];
    const orrery = join(import.meta.dirname, '../../bin/orrery.mjs');
    writeFileSync(file, execFileSync(process.execPath, [orrery, ...words], { stdio: 'pipe' }));
  }
  return JSON.parse(readFileSync(file, 'utf8')).training;
}

function printRow(cells: readonly (string | number)[]): void {
  process.stdout.write(`${cells.join('\t')}\n`);
}

async function printGap(table: Table, way: string, model: string): Promise<void> {
  const { role } = trainingWays.find(({ key }) => key === way)!;
  const scenario = {
    name: table.name,
    nodes: { ...servers[way], [role]: table.siteCount },
    [way]: { ...readDraft(table), model, figures: 'all' },
    expect: [{ eventually: 'every site has the model' }],
  };
  const set = Object.fromEntries(flags.set.map((word) => word.split('=')).map(([key, to]) => [key, JSON.parse(to!)]));

  const before = process.cpuUsage();
  const { execution, observations } = await runScenario(scenario, {
    folder: table.folder,
    set,
    records: ['model-received'],
  });
  const { user, system } = process.cpuUsage(before);

  const { evaluation, warnings = [] } = (execution.outcome.result?.document ?? {}) as Partial<TrainingResult>;
  const score = table.task === 'binary' ? evaluation?.metrics?.['auc'] : evaluation?.accuracy;
  const gap = table.scores[model === 'mlp' ? 'mlp' : 'linear'] - Number(score);
  const seconds = [user + system, Number(observations.at(-1)?.at)].map((micros) => (micros / 1e6).toFixed(1));
  const loss = Number(evaluation?.loss).toFixed(3);
  const isWarned = warnings.some((warning) => /drift|converged|overfits/u.test(warning));
  printRow([table.name, way, model, gap.toFixed(3), loss, ...seconds, isWarned ? 'warned' : '']);
}

/** None has a weight decay, which would hide rows from this attack although an aggregator can subtract it. */
const steps = { localEpochs: 1, localStepsMin: 30, rounds: 40, rateSchedule: 'cosine', gradientNormMax: 3 };
const oneGradient = { localEpochs: 1, batch: 65_536, momentum: 0, rounds: 100 };
const leakingTrainings = {
  defaults: {},
  'many steps with SCAFFOLD': { ...steps, strategy: { name: 'scaffold', repair: 1 } },
  'many steps without SCAFFOLD': steps,
  'one gradient': { ...oneGradient, strategy: 'fedadam', serverRate: 0.15, serverRateSchedule: 'cosine' },
};

/** Writes the first rows of the sites' files of one name as one table. */
function poolRows({ folder }: Table, file: string, rowsMax: number): string {
  const sites = join(folder, 'sites');
  const tables = readdirSync(sites).map((site) =>
    readFileSync(join(sites, site, file), 'utf8')
      .trim()
      .split('\n'),
  );
  const rows = tables.flatMap((lines) => lines.slice(1)).slice(0, rowsMax);
  writeFileSync(join(folder, `pooled-${file}`), [tables[0]![0], ...rows].join('\n'));
  return `pooled-${file}`;
}

async function printLeak(table: Table, model: string, rowsEach: number): Promise<void> {
  const workers = 8;
  const dataset = `csv:${poolRows(table, 'train.csv', workers * rowsEach)}`;
  const data = { dataset, testData: poolRows(table, 'test.csv', Infinity), label: table.label };
  for (const [title, training] of Object.entries(leakingTrainings)) {
    const scenario = {
      name: table.name,
      nodes: { ...servers['training'], worker: workers },
      training: { ...data, model, ...training },
      wrap: { aggregator: { count: 1, as: 'curious' } },
      expect: [{ eventually: 'client-finished' }],
    };
    const { observations } = await runScenario(scenario, { folder: table.folder, records: ['leakage-measured'] });
    const figures = ['recovered', 'auc'].map((name) => Number(observations[0]!.data[name]).toFixed(3));
    printRow([table.name, model, rowsEach, title, ...figures]);
  }
}

async function printLeaks(tables: readonly Table[]): Promise<void> {
  printRow(['table', 'model', 'rows a worker', 'training', 'recovered', 'AUC of membership']);
  for (const table of tables) {
    for (const model of flags.model) await printLeak(table, model, 32);
  }
}

async function printGaps(tables: readonly Table[]): Promise<void> {
  printRow(['table', 'way', 'model', 'gap', 'loss', 'processor seconds', 'virtual seconds', 'warning']);
  for (const table of tables) {
    for (const way of flags.way) {
      for (const model of flags.model) await printGap(table, way, model);
    }
  }
}

await (flags.leak ? printLeaks : printGaps)((names.length > 0 ? names : readdirSync(root)).map(readTable));
