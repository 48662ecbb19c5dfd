/**
 * `node test/compatibility/record.ts CHECKOUT lists|files`: records a release by running the code of its checkout.
 *
 * `lists` writes what the release offers into promised.json. `files` runs the project stored/COMMIT, and packs what the
 * release wrote into an archive there. A Flower project needs `flwr` in the Python that ORRERY_PYTHON names,
 * and a trainer needs its packages in the `python` on the PATH.
 */
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import type * as Cli from '../../src/cli/main.ts';
import { freeRange } from '../support/ports.ts';
import { python } from '../support/python.ts';
import type * as Answers from './answers.ts';
import { portCount, projectMark } from './deployments.ts';
import { jsonAnswers, type Printed } from './json-answers.ts';
import { archiveName, copyProject, storedFolder } from './projects.ts';
import { writePromises } from './promises.ts';
import type * as Surface from './public-surface.ts';
import { recordings } from './recordings.ts';
import { Release } from './release.ts';
import { shipped } from './shipped.ts';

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
    environment: { PATH: process.env['PATH'], ORRERY_PYTHON: python },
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

/** The files of deployments that name the project's folder, the checkout or Node by an absolute path. */
const filesWithPaths = [
  '*/*/*/node.yaml',
  '{.,nets}/*/README.txt',
  'nets/**/node.yaml',
  '{swarm,south,nets}/**/last-{policy,site}.json',
];

async function recordFiles(folder: string): Promise<void> {
  const recording = recordings[commit];
  if (recording === undefined) throw new Error(`recordings.ts has no entry for ${commit}`);
  const { commands, deployments = {}, archived } = recording;
  const project = join(storedFolder, commit);
  copyProject(project, folder, checkout);
  for (const [words, result] of commands) {
    const { stdout, stderr } = await orrery([...words.split(' '), '--quiet']);
    if (!stdout.includes(result)) throw new Error(`orrery ${words} did not end with ${result}: ${stdout}${stderr}`);
  }

  const release = new Release(checkout);
  for (const [name, record] of Object.entries(deployments)) {
    const firstPort = await freeRange(portCount);
    const answers = await record(release, firstPort).finally(() => release.stop());
    writeFileSync(`${name}.json`, JSON.stringify({ firstPort, ...answers }));
  }
  for (const file of globSync(filesWithPaths)) {
    const text = readFileSync(file, 'utf8').replaceAll(process.execPath, 'node');
    writeFileSync(file, text.replaceAll(checkout, 'node_modules/orrery').replaceAll(folder, projectMark));
  }
  writeFileSync(join(project, archiveName), pack(globSync([...archived]).toSorted(), folder));
}

/**
 * Makes an archive that says nothing of this machine. It leaves out the units of systemd and the shares of nodes, which
 * name this machine's paths. stored/2926bbf9/shares has the shares without those paths.
 */
function pack(paths: readonly string[], folder: string): Buffer {
  const exclusions = ['--exclude=*.service', '--exclude=*.share'];
  const flags = ['--owner=0', '--group=0', '--numeric-owner', ...exclusions];
  const archive = execFileSync('tar', ['-c', ...flags, ...paths], { maxBuffer: Infinity });
  const leaked = [folder, checkout, process.execPath, `"${hostname()}`].find((text) => archive.includes(text));
  if (leaked !== undefined) {
    const files = execFileSync('grep', ['-rlF', ...exclusions, leaked, ...paths], { encoding: 'utf8' });
    throw new Error(`these files of the archive contain ${leaked}:\n${files}`);
  }
  return gzipSync(archive, { level: 9 });
}

const scratch = mkdtempSync(join(tmpdir(), 'orrery-record-'));
process.chdir(scratch);
try {
  await { lists: recordLists, files: recordFiles }[part](scratch);
} finally {
  process.chdir(checkout);
  rmSync(scratch, { recursive: true, force: true });
}
