/**
 * What the default masks cost a round of sites. Each figure is the difference between a long and a short simulated
 * training, divided by the further rounds, so that it leaves out the start and the end. Cryptography is real.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systems } from '../../src/actors/systems.ts';
import { startBackends } from '../../src/compute/backends.ts';
import { addUp } from '../../src/ml/training/held-out-sums.ts';
import { TrialRunner, trialEnd } from '../../src/run/trial.ts';
import { readDataFiles } from '../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { problemText } from '../../src/scenario/problems.ts';
import { inTemporaryFolder } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

interface Case {
  readonly what: string;
  readonly sites: number;
  readonly model: object;
  readonly furtherRounds: number;
}

const smallModel = { model: 'softmax' };
const largeModel = { model: { layers: ['dense 1000', 'relu', 'dense 1000', 'relu', 'dense 2'] } };
const cases: readonly Case[] = [
  { what: '3 sites, 6 weights', sites: 3, model: smallModel, furtherRounds: bySize(40, 1) },
  { what: '10 sites, 6 weights', sites: 10, model: smallModel, furtherRounds: 10 },
  { what: '50 sites, 6 weights', sites: 50, model: smallModel, furtherRounds: 3 },
  { what: '3 sites, 1 million weights', sites: 3, model: largeModel, furtherRounds: 3 },
];
const shortRounds = 2;

const measures = [
  { key: 'messages', unit: 'messages', digits: 0 },
  { key: 'kilobytes', unit: 'kB', digits: 1 },
  { key: 'virtualSeconds', unit: 's of virtual time', digits: 2 },
  { key: 'processorMs', unit: 'ms of processor time', digits: 0 },
] as const;
type Cost = Readonly<Record<(typeof measures)[number]['key'], number>>;

function writeSites(folder: string, count: number): void {
  for (let site = 0; site < count; site += 1) {
    const ages = Array.from({ length: 100 }, (_, row) => 31 + ((row * 7 + site) % 40));
    const rows = ages.map((age, row) => `${age},${60 + (row % 30)},${age > 50 ? 'ill' : 'well'}`);
    const path = join(folder, 'sites', `site-${String(site).padStart(2, '0')}`);
    mkdirSync(path, { recursive: true });
    writeFileSync(join(path, 'rows.csv'), ['age,pulse,outcome', ...rows].join('\n'));
  }
}

async function measureTraining(folder: string, { sites, model }: Case, keys: object): Promise<Cost> {
  const columns = { age: { mean: 50, deviation: 12 }, pulse: { mean: 75, deviation: 9 } };
  const shape = { dataset: 'sites', label: 'outcome', sites: { classes: ['well', 'ill'], columns } };
  const text = JSON.stringify({
    name: 'site-masks',
    nodes: { bootstrap: 1, aggregator: 1, worker: sites, client: 1 },
    training: { ...shape, ...model, localSteps: 30, trainAlone: 'never', ...keys },
    cryptography: 'real',
    expect: [{ eventually: 'training finished' }],
  });
  const loaded = await loadScenario({ file: join(folder, 'site-masks.yaml'), text, overrides: [], systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(problemText).join('\n'));
  const { scenario, registry, place } = loaded;
  const data = await readDataFiles(scenario, registry, place, undefined);
  if (data.kind === 'refused') throw new Error(data.problems.map(problemText).join('\n'));

  const before = process.cpuUsage();
  const execution = await new TrialRunner().execute(scenario, { registry, files: data.files });
  const { user, system } = process.cpuUsage(before);
  if (trialEnd(execution).verdict !== 'pass') throw new Error('the training does not pass, so its cost means nothing');
  return {
    messages: execution.messages,
    kilobytes: addUp(Object.values(execution.bytesByKind)) / 1_000,
    virtualSeconds: execution.virtualUs / 1_000_000,
    processorMs: (user + system) / 1_000,
  };
}

async function measureRound(folder: string, measured: Case, isMasked: boolean, repeat: number): Promise<Figure[]> {
  const { what, furtherRounds } = measured;
  const train = (rounds: number): Promise<Cost> =>
    measureTraining(folder, measured, { rounds, ...(!isMasked && { secureAggregation: 'off' }) });
  // The first training compiles the code.
  await train(shortRounds);
  const pairs: { readonly short: Cost; readonly long: Cost }[] = [];
  while (pairs.length < repeat) {
    pairs.push({ short: await train(shortRounds), long: await train(shortRounds + furtherRounds) });
  }
  return measures.map(({ key, unit, digits }) => ({
    name: 'site-masks',
    what: `${what}, ${isMasked ? 'masks' : 'no masks'}`,
    unit,
    digits,
    spread: spreadOf(pairs.map(({ short, long }) => (long[key] - short[key]) / furtherRounds)),
  }));
}

export function measureSiteMasks(repeat: number): Promise<readonly Figure[]> {
  return inTemporaryFolder(async (folder) => {
    await startBackends();
    writeSites(folder, Math.max(...cases.map(({ sites }) => sites)));
    const figures: Figure[] = [];
    for (const measured of firstIfTiny(cases)) {
      for (const isMasked of [false, true]) figures.push(...(await measureRound(folder, measured, isMasked, repeat)));
    }
    return figures;
  });
}
