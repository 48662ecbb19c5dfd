/** The commands that users wait for, each measured from the start of a fresh process in an empty folder. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import Papa from 'papaparse';
import { inTemporaryFolder, setIfTiny, systemPath, tinyTraining } from './commands.ts';
import { measureTree, type TreeUsage } from './process-tree.ts';
import { bySize, isTiny } from './size.ts';

export interface ColdCommand {
  readonly name: string;
  /** Whether `root` is the installed package and not the checkout. */
  readonly isInstalled?: boolean;
  /** Whether every run begins with empty caches. Such a command is compared by wall time. */
  readonly isFirstStart?: boolean;
  /** The command must take `--out`. */
  readonly words: (root: string) => readonly string[];
}

export interface ColdRun extends TreeUsage {
  readonly wallSeconds: number;
  /** Verdicts and traces, as a text that is equal for equal results. */
  readonly result: string;
}

/** A path below the root of a version, or the name of a shipped scenario. */
const located = (root: string, scenario: string): string => (scenario.includes('/') ? join(root, scenario) : scenario);

const orrery =
  (verb: string, scenario: string, ...flags: readonly string[]): ColdCommand['words'] =>
  (root) => [process.execPath, join(root, 'bin', 'orrery.mjs'), verb, located(root, scenario), ...flags];

const firstBlocks = ['limits.virtualTime=1s', 'faults=[]', 'expect=[{ sometimes: block-finalized }]'];

/** The number of workers is fixed, because each pays for its own start. */
function hunt(scenario: string, seeds: number, tiny = firstBlocks): ColdCommand {
  const flags = ['--seeds', `1..${bySize(seeds, 1)}`, '--jobs', bySize('2', '1'), ...setIfTiny(tiny)];
  return { name: `hunt-${scenario}`, words: orrery('hunt', `scenarios/${scenario}.yaml`, ...flags) };
}

const npmStart: ColdCommand['words'] = (root) => [
  'npm',
  '--prefix',
  root,
  '--no-update-notifier',
  'start',
  '--',
  ...setIfTiny(tinyTraining),
];

const ring = 'examples/ring/lossy-ring.yaml';

export const coldCommands: readonly ColdCommand[] = [
  { name: 'npm-start', words: npmStart },
  { name: 'first-npm-start', isFirstStart: true, words: npmStart },
  { name: 'lossy-ring', words: orrery('run', ring, '--no-report') },
  { name: 'lossy-ring-installed', isInstalled: true, words: orrery('run', `dist/${ring}`, '--no-report') },
  { name: 'lossy-ring-report', words: orrery('run', ring) },
  {
    name: 'rumours-1000',
    words: orrery('run', 'rumours', '--set', `nodes.gossiper=${bySize(1_000, 100)}`, '--no-report'),
  },
  // A run fails if it ends before any work on an ordered job, so the tiny run orders none.
  hunt('lazy-workers', 10, [...firstBlocks, 'market.jobs=0']),
  hunt('training-on-chain', 10),
];

/** What a run or a hunt has found, without wall times and ids of code; undefined if it wrote no result. */
export function resultIn(folder: string): string | undefined {
  const keys = ['seed', 'verdict', 'trace', 'events', 'modelHash'];
  const [verdictFile, runsFile] = [join(folder, 'verdict.json'), join(folder, 'runs.csv')];
  if (existsSync(verdictFile)) return JSON.stringify(JSON.parse(readFileSync(verdictFile, 'utf8')), keys);
  if (!existsSync(runsFile)) return undefined;
  const { data } = Papa.parse(readFileSync(runsFile, 'utf8'), { header: true, skipEmptyLines: true });
  return data
    .map((run) => JSON.stringify(run, keys))
    .sort()
    .join('\n');
}

/** The words before a command that give it the machine's own Node, and caches in an empty folder. */
function asFirstStart(folder: string): string[] {
  const caches = ['TMPDIR', 'XDG_CACHE_HOME', 'NODE_COMPILE_CACHE'].map((name) => `${name}=${folder}`);
  return ['env', `PATH=${systemPath().join(delimiter)}`, ...caches];
}

/** Throws when the command fails, since its time means nothing then. */
export function runCold({ words, isFirstStart }: ColdCommand, root: string): Promise<ColdRun> {
  return inTemporaryFolder(async (folder) => {
    const out = join(folder, 'out');
    const command = [...(isFirstStart ? asFirstStart(folder) : []), ...words(root), '--out', out];
    const startMs = performance.now();
    const { exitCode, stdout, stderr, ...usage } = await measureTree(command, folder);
    const wallSeconds = (performance.now() - startMs) / 1_000;
    if (exitCode !== 0) throw new Error(`${command.join(' ')} ended with code ${exitCode}:\n${stdout}${stderr}`);
    const result = resultIn(out);
    if (result === undefined) throw new Error(`${command.join(' ')} wrote no result`);
    return { ...usage, wallSeconds, result };
  });
}

/** Gives the path of a checkout's tarball. A tiny run takes the one that the tests have built, if there is one. */
function pack(checkout: string, folder: string): string {
  const built = process.env['ORRERY_TEST_TARBALL'];
  if (isTiny && built !== undefined) return built;

  const packing = ['pack', '--silent', '--no-update-notifier', '--pack-destination', folder];
  execFileSync('npm', packing, { cwd: checkout, stdio: 'pipe' });
  const tarball = readdirSync(folder).find((name) => name.endsWith('.tgz'))!;
  return join(folder, tarball);
}

/** Packs a checkout and unpacks it in a project, beside links to its dependencies. Gives the package's folder. */
export function installPackage(checkout: string, project: string): string {
  const installed = join(project, 'node_modules', 'orrery');
  mkdirSync(installed, { recursive: true });
  execFileSync('tar', ['-xzf', pack(checkout, project), '--strip-components=1', '-C', installed]);
  for (const name of readdirSync(join(checkout, 'node_modules'))) {
    if (name === 'orrery' || name.startsWith('.')) continue;
    symlinkSync(join(checkout, 'node_modules', name), join(project, 'node_modules', name));
  }
  return installed;
}
