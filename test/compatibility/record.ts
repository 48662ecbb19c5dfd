/**
 * `node test/compatibility/record.ts CHECKOUT lists|files`: records a release by running the code of its checkout.
 *
 * `lists` writes what the release offers into promised.json. `files` runs the project stored/COMMIT, and packs what the
 * release wrote into an archive there.
 */
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Cli from '../../src/cli/main.ts';
import type * as Answers from './answers.ts';
import { jsonAnswers, type Printed } from './json-answers.ts';
import { archiveName, copyProject, storedFolder } from './projects.ts';
import { writePromises } from './promises.ts';
import type * as Surface from './public-surface.ts';
import { shipped } from './shipped.ts';

/** Each command, with the beginning of its result. */
const commands: readonly (readonly [words: string, result: string])[] = [
  ['run scenarios/market.yaml --world memory --no-report --out market', 'verdict=pass'],
  ['run scenarios/sponsored.yaml --world memory --no-report --out sponsored', 'verdict=pass'],
  ['run scenarios/live.yaml --world memory --no-report --out runs/live', 'verdict=pass'],
  ['run scenarios/hasty.yaml --seed 3 --no-report --out runs/hasty', 'verdict=fail'],
  ['run scenarios/sites.yaml --no-report --out runs/sites', 'verdict=pass'],
  [
    'run scenarios/sites.yaml --no-report --resume runs/sites --set training.rounds=5 --out runs/resumed',
    'verdict=pass',
  ],
  ['run scenarios/trainer.yaml --no-report --out runs/trainer', 'verdict=pass'],
  ['hunt scenarios/hasty.yaml --seeds 1..6 --jobs 1 --out hunts/found', 'hunt=found'],
  ['study saves.yaml --jobs 1', 'study=saves'],
];

const archived = [
  'runs/{live,hasty,sites,resumed,trainer}',
  'hunts',
  'studies/**/*.{sqlite,csv,yaml}',
  '{market,sponsored}/nodes/{requester,sponsor,light-client}-00/records.sqlite',
];

const [given, part] = process.argv.slice(2);
if (given === undefined || (part !== 'lists' && part !== 'files')) {
  process.stderr.write('Expected: node test/compatibility/record.ts CHECKOUT lists|files\n');
  process.exit(2);
}
const checkout = resolve(given);
const commit = execFileSync('git', ['-C', checkout, 'rev-parse', 'HEAD'], { encoding: 'utf8' }).slice(0, 8);

const load = <Module>(path: string): Promise<Module> => import(pathToFileURL(join(checkout, path)).href);

/** The command line of the checkout, in the working folder. */
async function orrery(words: readonly string[]): Promise<Printed> {
  const { main } = await load<typeof Cli>('src/cli/main.ts');
  const printed = { stdout: '', stderr: '' };
  await main(words, {
    result: (line) => void (printed.stdout += `${line}\n`),
    bytes: () => Promise.reject(new Error('a recorded command must print text')),
    words: (line) => void (printed.stderr += `${line}\n`),
    nowMs: () => performance.now(),
    environment: { PATH: process.env['PATH'] },
    interrupted: new AbortController().signal,
  });
  return printed;
}

async function recordLists(folder: string): Promise<void> {
  const surface = await load<typeof Surface>('test/compatibility/public-surface.ts');
  const { explorerAnswers } = await load<typeof Answers>('test/compatibility/answers.ts');
  const { importPaths, fileWords, vocabulary, commandLine, nodeRequests } = surface;
  copyProject(storedFolder, folder, checkout);
  writePromises(commit, {
    imports: importPaths(),
    names: { ...fileWords(), ...vocabulary(), ...commandLine(), ...nodeRequests(), ...shipped(checkout) },
    answers: { ...(await explorerAnswers(folder)), ...(await jsonAnswers(folder, orrery)) },
  });
}

async function recordFiles(folder: string): Promise<void> {
  const project = join(storedFolder, commit);
  copyProject(project, folder, checkout);
  for (const [words, result] of commands) {
    const { stdout, stderr } = await orrery([...words.split(' '), '--quiet']);
    if (!stdout.includes(result)) throw new Error(`orrery ${words} did not end with ${result}: ${stdout}${stderr}`);
  }
  execFileSync('tar', ['-czf', join(project, archiveName), ...globSync(archived).toSorted()]);
}

const scratch = mkdtempSync(join(tmpdir(), 'orrery-record-'));
process.chdir(scratch);
try {
  await (part === 'lists' ? recordLists : recordFiles)(scratch);
} finally {
  process.chdir(checkout);
  rmSync(scratch, { recursive: true, force: true });
}
