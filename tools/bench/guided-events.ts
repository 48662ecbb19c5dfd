/**
 * Events per processor second of a whole guided hunt of the key-value store, from the start of a fresh process.
 *
 * Both sides hunt the revision's copy of the example. An event is an input of a node, also one that is
 * repeated to reach a checkpoint. Two versions of the search make different runs, so rates are compared and not times.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inTemporaryFolder } from './commands.ts';
import { sidesOf, takeTurns, type Version } from './comparison.ts';
import type { Figure } from './figure.ts';
import { measureTree } from './process-tree.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

/** The benchmark's name after `--only`. */
export const guidedEventsName = 'guided-events';

/** About as many runs as a slow machine makes in the minute that a search takes by default. */
const runs = bySize(500, 2);
/** An uncounted hunt of so many runs fills the caches of compiled code. */
const warmUpRuns = 5;

interface Hunted {
  readonly eventsPerSecond: number;
  readonly peakMebibytes: number;
}

/** Hunts the copy of the example in `project` with the Orrery in `root`. */
function hunt(root: string, project: string, runCount: number): Promise<Hunted> {
  return inTemporaryFolder(async (folder) => {
    const out = join(folder, 'out');
    const flags = ['--search', 'guided', '--jobs', '1', '--runs', String(runCount), '--out', out];
    const command = [process.execPath, join(root, 'bin', 'orrery.mjs'), 'hunt', 'kv.yaml', ...flags];
    const { exitCode, stdout, stderr, processorSeconds, peakBytes } = await measureTree(command, project);
    if (exitCode !== 0) throw new Error(`${command.join(' ')} ended with code ${exitCode}:\n${stdout}${stderr}`);

    const result: { scenarios: [{ events: number }] } = JSON.parse(readFileSync(join(out, 'hunt.json'), 'utf8'));
    return { eventsPerSecond: result.scenarios[0].events / processorSeconds, peakMebibytes: peakBytes / 2 ** 20 };
  });
}

function figuresOf(what: string, hunts: readonly Hunted[]): Figure[] {
  const shared = { name: guidedEventsName, what, digits: 0 };
  return [
    { ...shared, unit: 'events/s', spread: spreadOf(hunts.map((one) => one.eventsPerSecond)) },
    { ...shared, unit: 'MiB', spread: spreadOf(hunts.map((one) => one.peakMebibytes)) },
  ];
}

/** Measures this checkout and a revision in alternating pairs. */
export function measureGuidedEvents(
  root: string,
  repeat: number,
  { revision, root: checkout }: Version,
): Promise<Figure[]> {
  return inTemporaryFolder(async (project) => {
    cpSync(join(checkout, 'examples', 'kv-store'), project, { recursive: true });
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }\n');
    for (const side of bySize([checkout, root], [])) await hunt(side, project, warmUpRuns);

    const pairs = await takeTurns(repeat, ...sidesOf(root, checkout, (side) => () => hunt(side, project, runs)));
    const ratios = pairs.map(([own, other]) => own.eventsPerSecond / other.eventsPerSecond);
    const [ownHunts, otherHunts] = [pairs.map(([own]) => own), pairs.map(([, other]) => other)];
    return [
      ...figuresOf(revision, otherHunts),
      ...figuresOf('this checkout', ownHunts),
      {
        name: guidedEventsName,
        what: `events/s against ${revision}`,
        unit: '×',
        digits: 2,
        spread: spreadOf(ratios),
      },
    ];
  });
}
