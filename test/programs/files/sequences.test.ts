/** Random sequences of calls give the same results on the simulated file system as on the real one. */
import { execFileSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { folderWith } from '../../support/programs/programs.ts';
import { randomInt } from '../../support/random.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { printedAlone } from '../alone.ts';

const pick = <Item>(...items: Item[]): Item => items[randomInt(items.length)]!;
const name = (): string => pick('a', 'b', 'c');
/** Links only point downwards, so no path leaves the folder of its sequence. */
const plainPath = (): string => pick(name(), name(), name(), `${name()}/${name()}`, `${name()}/${name()}/${name()}`);
const path = (): string => plainPath() + (randomInt(8) === 0 ? pick('/', '/.', '/..', '//a') : '');
const text = (): string => pick('', 'x', 'hello', 'é€', '0123456789');
const flags = (): string => pick('r', 'r+', 'w', 'w+', 'wx', 'a', 'a+', 'ax');
const slot = (): object => ({ slot: randomInt(3) });
const position = (): number | null => pick(null, null, 0, randomInt(20));

const calls: Record<string, () => unknown[]> = {
  writeFile: () => [path(), text(), { flag: pick('w', 'w', flags()) }],
  readFile: () => [path(), 'utf8'],
  mkdir: () => (randomInt(2) === 0 ? [path()] : [plainPath(), { recursive: true }]),
  rmdir: () => [path()],
  unlink: () => [path()],
  rm: () => [plainPath(), { recursive: randomInt(2) === 0 }],
  rename: () => [path(), path()],
  link: () => [path(), path()],
  symlink: () => [plainPath(), path()],
  readlink: () => [path()],
  copyFile: () => [path(), path(), randomInt(2)],
  truncate: () => [path(), randomInt(12)],
  chmod: () => [path(), pick(0o700, 0o755)],
  stat: () => [path()],
  lstat: () => [path()],
  exists: () => [path()],
  readdir: () => [path()],
  open: () => [pick(name(), path()), flags()],
  close: () => [slot()],
  write: () => [slot(), pick('x', 'hello'), position()],
  read: () => [slot(), 1 + randomInt(8), position()],
  ftruncate: () => [slot(), randomInt(12)],
  fstat: () => [slot()],
  fsync: () => [slot()],
};

const player = `
  import fs from 'node:fs';
  process.umask(0o022);
  const open = [];
  function play(name, first, ...rest) {
    const file = typeof first === 'object' ? (open.at(-1 - first.slot) ?? 9999) : first;
    if (name === 'open') return void open.push(fs.openSync(file, ...rest));
    if (name === 'close' && file !== 9999) open.splice(-1 - first.slot, 1);
    if (name !== 'read') return fs[name + 'Sync'](file, ...rest);
    const bytes = Buffer.alloc(rest[0]);
    return bytes.toString('hex', 0, fs.readSync(file, bytes, 0, ...rest));
  }
  const shown = (one) => (one instanceof fs.Stats ? [one.mode, one.isDirectory() || [one.nlink, one.size]] : one);
  for (const [index, sequence] of sequences.entries()) {
    fs.mkdirSync(String(index));
    process.chdir(String(index));
    for (const call of sequence) {
      try {
        console.log(index, JSON.stringify([call, shown(play(...call))]));
      } catch (error) {
        console.log(index, JSON.stringify([call, error.message]));
      }
    }
    for (const file of open.splice(0)) fs.closeSync(file);
    process.chdir('..');
  }`;

/** Whether this kernel is an older one, which blames the final slash when a file is renamed onto a folder above it. */
function blamesSlashFirst(): boolean {
  const folder = folderWith({ file: '' });
  try {
    renameSync(join(folder, 'file'), `${folder}/`);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOTDIR';
  }
  return false;
}

async function expectRealResults(sequences: readonly unknown[][][]): Promise<void> {
  const folder = folderWith({ 'play.mjs': `const sequences = ${JSON.stringify(sequences)};${player}` });
  const file = join(folder, 'play.mjs');
  const real = execFileSync(process.execPath, [file], { cwd: temporaryFolder(), encoding: 'utf8' }).trim().split('\n');
  const simulated = await printedAlone(file);
  const isOlderKernel = blamesSlashFirst();
  const asOnThisKernel = (line = ''): string =>
    isOlderKernel && /\["rename",[^\]]*\/"/u.test(line)
      ? line.replace('ENOTEMPTY: directory not empty', 'ENOTDIR: not a directory')
      : line;
  const first = real.findIndex((line, index) => line !== simulated[index] && line !== asOnThisKernel(simulated[index]));
  expect(simulated[first]).toBe(real[first]);
  expect(simulated).toHaveLength(sequences.flat().length);
}

test.skipIf(process.platform !== 'linux')('4,000 calls have the results of real ones (needs Linux)', async () => {
  const names = [...Object.keys(calls), 'mkdir', 'mkdir', 'writeFile', 'rename', 'open', 'write'];
  const call = (kind: string): unknown[] => [kind, ...calls[kind]!()];
  await expectRealResults(Array.from({ length: 50 }, () => Array.from({ length: 80 }, () => call(pick(...names)))));
});

test.skipIf(process.platform !== 'linux')('renames up and down a tree fail as real ones do (needs Linux)', async () => {
  const tree = [
    ['mkdir', 'a/b', { recursive: true }],
    ['writeFile', 'a/b/file', ''],
    ['symlink', 'b', 'a/link'],
  ];
  const spellings = (...paths: string[]): string[] => paths.flatMap((one) => [one, `${one}/`]);
  const renames = spellings('a/b', 'a/b/file', 'a/link', 'a/link/file', 'a/missing').flatMap((inner) =>
    spellings('a').flatMap((outer) => [
      ['rename', inner, outer],
      ['rename', outer, inner],
    ]),
  );
  await expectRealResults([[...tree, ...renames]]);
});
