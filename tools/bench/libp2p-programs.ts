/** Sixteen unmodified peers of js-libp2p as simulated programs, under a partition and crashes. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { installPackages, packagesFolder } from '../../test/support/programs/published-packages.ts';
import type { Figure } from './figure.ts';
import { scenarioRun } from './scenario-runs.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const tinyNetwork = ['nodes.peer=2', 'faults=[]', 'limits.virtualTime=12s', 'expect=[{ sometimes: status }]'];

export async function libp2pProgramFigures(repeat: number): Promise<readonly Figure[]> {
  installPackages();
  const run = await scenarioRun(
    pathToFileURL(join(packagesFolder, 'networks', 'gossipsub.yaml')),
    bySize([], tinyNetwork),
  );
  const speeds: number[] = [];
  while (speeds.length < repeat) {
    const before = process.cpuUsage();
    const { virtualSeconds } = await run();
    const { user, system } = process.cpuUsage(before);
    speeds.push((virtualSeconds * 1_000_000) / (user + system));
  }
  const what = 'virtual time against processor time';
  return [{ name: 'libp2p-programs', what, unit: '×', digits: 1, spread: spreadOf(speeds) }];
}
