/** Ordinary programs: what the start of a node costs, and the speed of a hunt of the template `program`. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { loadProgram } from '../../src/programs/load.ts';
import { ProgramNode } from '../../src/programs/program-node.ts';
import { inTemporaryFolder, launcher } from './commands.ts';
import type { Figure } from './figure.ts';
import { collectGarbage } from './heap-bytes.ts';
import { measureTree } from './process-tree.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const nodes = bySize(100, 2);
const seeds = bySize(100, 2);

/** By the module that they serve with. */
const servers = {
  net: `import { createServer } from 'node:net'; createServer((socket) => socket.pipe(socket)).listen(7);`,
  http: `import { createServer } from 'node:http'; createServer((_, response) => response.end()).listen(80);`,
};

async function heldBytes(): Promise<number> {
  // A context stays alive while V8's compiler works on one of its functions.
  collectGarbage();
  await setTimeout(200);
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** Starts nodes of one program, and gives the processor time of all threads and the memory, for each node. */
async function startNodes(file: string): Promise<{ ms: number; megabytes: number }> {
  const loaded = await loadProgram('server', file, {});
  if (typeof loaded === 'string') throw new Error(`${file} ${loaded}`);
  const start = (): ProgramNode => {
    const identity = { self: 'server-00', incarnation: 0, known: { server: ['server-00'] } };
    const node = new ProgramNode(loaded.program, identity, 'wake');
    node.step({ type: 'restored', records: {}, damaged: [], at: 0, mono: 0, dice: 1 });
    return node;
  };
  start().dispose(); // The first one compiles Node's library.
  const bytesBefore = await heldBytes();
  const before = process.cpuUsage();
  const started = Array.from({ length: nodes }, start);
  const { user, system } = process.cpuUsage(before);
  const megabytes = ((await heldBytes()) - bytesBefore) / nodes / 1e6;
  for (const node of started) node.dispose();
  return { ms: (user + system) / nodes / 1_000, megabytes };
}

/** The whole command, on the mended service, so that every run goes to its end. */
async function huntSpeed(folder: string): Promise<number> {
  const words = ['hunt', 'scenarios/store.yaml', '--seeds', `1..${seeds}`, '--jobs', '1', '--again'];
  const { stdout, stderr, processorSeconds } = await measureTree([process.execPath, launcher, ...words], folder);
  const virtual = /^hunt=clean .* virtual=(?<seconds>[\d.]+)/mu.exec(stdout)?.groups?.['seconds'];
  if (virtual === undefined) throw new Error(`the hunt was not clean: ${stdout}${stderr}`);
  return Number(virtual) / processorSeconds;
}

async function repeated<Result>(repeat: number, take: () => Promise<Result>): Promise<Result[]> {
  const results: Result[] = [];
  while (results.length < repeat) results.push(await take());
  return results;
}

export function programFigures(repeat: number): Promise<readonly Figure[]> {
  return inTemporaryFolder(async (folder) => {
    const figures: Figure[] = [];
    const add = (what: string, unit: string, values: readonly number[]): void => {
      figures.push({ name: 'programs', what, unit, digits: 1, spread: spreadOf(values) });
    };
    execFileSync(process.execPath, [launcher, 'init', '--template', 'program', '.'], { cwd: folder, stdio: 'pipe' });
    for (const [name, text] of Object.entries(servers)) {
      const file = join(folder, `${name}.mjs`);
      writeFileSync(file, text);
      const starts = await repeated(repeat, () => startNodes(file));
      add(
        `start of a server of node:${name}`,
        'ms',
        starts.map(({ ms }) => ms),
      );
      add(
        `memory of a server of node:${name}`,
        'MB',
        starts.map(({ megabytes }) => megabytes),
      );
    }
    const store = join(folder, 'src', 'store.ts');
    writeFileSync(store, readFileSync(store, 'utf8').replace('if (flushed < wanted)', 'while (flushed < wanted)'));
    add('hunt: virtual time against processor time', '×', await repeated(repeat, () => huntSpeed(folder)));
    return figures;
  });
}
