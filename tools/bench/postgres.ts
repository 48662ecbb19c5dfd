/** What a run with a PostgreSQL node costs: two servers on `pg` take 100 calls, under faults of the usual kinds. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { installPackages, packagesFolder } from '../../test/support/programs/published-packages.ts';
import { inTemporaryFolder, launcher } from './commands.ts';
import type { Figure } from './figure.ts';
import { measureTree, type MeasuredCommand } from './process-tree.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const [fewSeeds, manySeeds] = [bySize(10, 1), 40];
const scenario = join(packagesFolder, 'postgres', 'shop.yaml');

type Sample = readonly [what: string, unit: string, value: number];

function countBytes(folder: string): number {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}

async function takeSamples(folder: string): Promise<Sample[]> {
  const orrery = async (verb: string, ...flags: string[]): Promise<MeasuredCommand> => {
    const command = ['env', `NODE_COMPILE_CACHE=${folder}`, process.execPath, launcher, verb, scenario, ...flags];
    const result = await measureTree(command, folder);
    if (result.exitCode !== 0) throw new Error(`${verb} has failed: ${result.stdout}${result.stderr}`);
    return result;
  };
  const hunt = (seeds: number): Promise<MeasuredCommand> =>
    orrery('hunt', '--seeds', `1..${seeds}`, '--jobs', '1', '--again');

  const cold = await orrery('run');
  const folderBytes = countBytes(join(folder, 'runs'));
  const few = await hunt(fewSeeds);
  const many = isTiny ? few : await hunt(manySeeds);
  return [
    ['the first run, with empty caches', 's', cold.processorSeconds],
    ['its run folder', 'MB', folderBytes / 1e6],
    [`a run in a hunt of ${manySeeds} seeds`, 's', many.processorSeconds / manySeeds],
    [`peak memory of ${fewSeeds} seeds`, 'MB', few.peakBytes / 1e6],
    [`peak memory of ${manySeeds} seeds`, 'MB', many.peakBytes / 1e6],
  ];
}

export async function postgresFigures(repeat: number): Promise<readonly Figure[]> {
  installPackages();
  const rounds: Sample[][] = [];
  while (rounds.length < repeat) rounds.push(await inTemporaryFolder(takeSamples));
  return rounds[0]!.map(([what, unit], index) => {
    return { name: 'postgres', what, unit, digits: 1, spread: spreadOf(rounds.map((samples) => samples[index]![2])) };
  });
}
