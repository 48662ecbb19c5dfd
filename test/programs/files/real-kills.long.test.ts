/** Whatever a real SIGKILL leaves of a program's files, some simulated kill leaves too. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { watch } from 'node:fs';
import { createInterface } from 'node:readline';
import { expect, test } from 'vitest';
import { skipWithout } from '../../support/platform.ts';
import { folderWith, logOf } from '../../support/programs/programs.ts';
import { imports, run } from './run.ts';

/** Prints what an earlier process has left. Then each round overwrites `a`, copies it to `b`, and replaces `c`. */
const programOf = (write: string, copy: string, pause: string): string => `
  import { pipeline } from 'node:stream/promises';
  const sizeBytes = 200_000;
  function describe(name) {
    if (!fs.existsSync(name)) return 'missing';
    const bytes = fs.readFileSync(name);
    if (bytes.length === 0) return 'empty';
    if (bytes.length < sizeBytes) return bytes.length % 4096 === 0 ? 'pages' : 'torn';
    return bytes[0] === fs.readFileSync('c')[0] ? 'old' : 'new';
  }
  console.log(['a', 'b', 'next', 'c'].map(describe).join(' '));
  for (let round = 0; ; round += 1) {
    const bytes = Buffer.alloc(sizeBytes, round);
    const write = (name) => ${write};
    await write('a');
    await ${copy}('a', 'b');
    await write('next');
    fs.renameSync('next', 'c');
    ${pause};
  }`;

const [killsCount, pointsCount] = [15, 19];

/** Each process prints what the one before has left, and is killed a few changes after its first round. */
async function killForReal(program: string): Promise<string[]> {
  const cwd = folderWith({ 'app.mjs': imports + program });
  const states: string[] = [];
  for (let kill = 0; kill <= killsCount; kill += 1) {
    const child = spawn(process.execPath, ['app.mjs'], { cwd, stdio: ['ignore', 'pipe', 'inherit'] });
    const closed = once(child, 'close');
    const lines: string[] = [];
    createInterface(child.stdout).on('line', (line) => lines.push(line));
    let changes = 0;
    const watcher = watch(cwd, () => {
      if (lines.length > 1 && (changes += 1) > kill) child.kill('SIGKILL');
    });

    expect(await closed.finally(() => watcher.close())).toEqual([null, 'SIGKILL']);
    states.push(lines[0]!);
  }
  return states.slice(1);
}

test.each([
  ['fs.writeFileSync(name, bytes)', 'fs.copyFileSync'],
  ['fsp.writeFile(name, bytes)', 'fsp.copyFile'],
  ['pipeline([bytes], fs.createWriteStream(name))', 'fsp.copyFile'],
])('%s', async (write, copy) => {
  skipWithout('linux');
  const ids = Array.from({ length: pointsCount }, (_, index) => `app-${String(index).padStart(2, '0')}`);
  const faults = ids.map((id, index) => ({ at: '4s', for: '4s', kill: { id }, inWrite: index + 1, restart: '1s' }));

  const result = await run(programOf(write, copy, 'await sleep(6000)'), faults, { nodes: { app: pointsCount } });
  const simulated = new Set(ids.map((id) => logOf(result, id)[1]));

  expect(result.verdict).toBe('pass');
  expect([...simulated]).toEqual([
    'old old missing old',
    ...['empty', 'pages', 'new'].map((state) => `${state} old missing old`),
    ...['empty', 'pages', 'new'].map((state) => `new ${state} missing old`),
    ...['empty', 'pages', 'new'].map((state) => `new new ${state} old`),
  ]);
  const real = await killForReal(programOf(write, copy, "if (round === 0) console.log('ready')"));
  expect(real.filter((state) => !simulated.has(state))).toEqual([]);
});
