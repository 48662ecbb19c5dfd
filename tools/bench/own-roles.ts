/** Flat FedAvg in a user's own roles, in turns with the built-in rounds under one aggregator, as whole commands. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inTemporaryFolder, launcher, reporter, runCommand } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const name = 'own-roles';
const roles = fileURLToPath(new URL('../../test/actors/learning/own-roles/flat.ts', import.meta.url));
const learners = bySize(40, 2);
const training = { dataset: 'digits', model: bySize('mlp', 'softmax'), rounds: bySize(20, 1) };

const own = {
  roles: { server: roles, device: roles },
  nodes: { server: 1, device: learners },
  training,
  expect: [{ sometimes: 'round-finished' }],
};

const builtIn = {
  nodes: { bootstrap: 1, aggregator: 1, worker: learners, client: 1 },
  training: { ...training, quorum: '100%' },
  expect: [{ eventually: 'training finished' }],
};

function measureRun(scenario: object): Promise<{ readonly seconds: number; readonly modelHash: string }> {
  return inTemporaryFolder(async (folder) => {
    writeFileSync(join(folder, 'flat.yaml'), JSON.stringify({ name: 'flat', ...scenario }));
    const words = ['--import', reporter, launcher, 'run', 'flat.yaml', '--quiet', '--no-report', '--out', 'out'];
    const { report } = await runCommand(process.execPath, words, folder);
    const { userCPUTime, systemCPUTime } = JSON.parse(report) as NodeJS.ResourceUsage;
    const { modelHash } = JSON.parse(readFileSync(join(folder, 'out', 'verdict.json'), 'utf8')) as {
      modelHash: string;
    };
    return { seconds: (userCPUTime + systemCPUTime) / 1_000_000, modelHash };
  });
}

/** Throws if the two give different models, since their times would then be of different work. */
export async function measureOwnRoles(repeat: number): Promise<readonly Figure[]> {
  const [ofOwn, ofBuiltIn]: [number[], number[]] = [[], []];
  for (let turn = 0; turn < repeat; turn += 1) {
    const [first, second] = [await measureRun(own), await measureRun(builtIn)];
    if (first.modelHash !== second.modelHash) throw new Error('own roles and built-in rounds gave different models');
    ofOwn.push(first.seconds);
    ofBuiltIn.push(second.seconds);
  }
  const ratios = ofOwn.map((seconds, turn) => seconds / ofBuiltIn[turn]!);
  return [
    { name, what: 'own roles, processor time', unit: 's', digits: 2, spread: spreadOf(ofOwn) },
    { name, what: 'built-in rounds, processor time', unit: 's', digits: 2, spread: spreadOf(ofBuiltIn) },
    { name, what: 'own / built-in', unit: '×', digits: 2, spread: spreadOf(ratios) },
  ];
}
