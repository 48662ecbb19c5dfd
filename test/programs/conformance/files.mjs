// node:fs in its three forms, with its errors.
import fs from 'node:fs';
import fsp from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import { inspect, promisify } from 'node:util';

const home = process.cwd();
const print = (...values) => {
  const words = values.map((one) => (typeof one === 'string' ? one : inspect(one, { breakLength: Infinity })));
  console.log(words.join(' ').replaceAll(home, '~'));
};
async function show(title, work) {
  try {
    print(title, await work());
  } catch (error) {
    print(title, 'fails', error instanceof Error, error.name, error.message, { ...error });
  }
}
fs.mkdirSync('work');
process.chdir('work');
process.umask(0o022);
print(process.cwd(), process.umask(0o027), process.umask(0o022));
await show('chdir', () => process.chdir('missing'));

const forms = {
  sync: (name, ...given) => fs[`${name}Sync`](...given),
  callback: (name, ...given) => promisify(fs[name])(...given),
  promise: (name, ...given) => fsp[name](...given),
};
const facts = (stats) => [stats.mode.toString(8), stats.nlink, stats.isDirectory() || stats.size];
const entries = (list) => list.map((one) => `${one.parentPath} ${one.name} ${one.isDirectory()}`).sort();
const steps = [
  ['writeFile', ['a', 'héllo']],
  ['appendFile', ['a', Buffer.from('\nworld')]],
  ['readFile', ['a']],
  ['readFile', ['a', 'utf8']],
  ['writeFile', ['a', 'x', { flag: 'wx' }]],
  ['writeFile', ['big', Buffer.alloc(700_000, 'abc')]],
  ['readFile', ['big'], (bytes) => [bytes instanceof Buffer, bytes.length, bytes.toString('latin1', 699_990)]],
  ['writeFile', ['flushed', 'x', { flush: true, mode: 0o600 }]],
  ['stat', ['flushed'], facts],
  ['stat', ['a', { bigint: true }], facts],
  ['readFile', ['missing']],
  ['readFile', ['missing', 'utf8']],
  ['readFile', ['a/b', 'utf8']],
  ['readFile', ['.', 'utf8'], String],
  ['writeFile', ['.', 'x']],
  ['writeFile', ['x'.repeat(256), '']],
  ['mkdir', ['d/e/f']],
  ['mkdir', ['d/e/f', { recursive: true }]],
  ['mkdir', ['d/e/f', { recursive: true }]],
  ['mkdir', ['a', { recursive: true }]],
  ['mkdir', ['a/b/c', { recursive: true }]],
  ['rename', ['big', 'd/e/big']],
  ['rename', ['big', 'd']],
  ['rename', ['a', 'd']],
  ['rename', ['d', 'd/e/g']],
  ['symlink', ['../a', 'd/link']],
  ['symlink', ['loop', 'loop']],
  ['stat', ['loop']],
  ['readlink', ['d/link']],
  ['readlink', ['a']],
  ['realpath', ['d/e/../link']],
  ['lstat', ['d/link'], facts],
  ['link', ['a', 'hard']],
  ['link', ['a', 'hard']],
  ['chmod', ['hard', 0o640]],
  ['chmod', ['missing', 0o640]],
  ['truncate', ['hard', 3]],
  ['stat', ['a'], facts],
  ['utimes', ['a', 1_000.5, new Date(2_000_250)]],
  ['utimes', ['missing', 1, 1]],
  ['stat', ['a'], ({ atimeMs, mtime }) => [atimeMs, mtime, mtime instanceof Date]],
  ['access', ['a', fs.constants.W_OK]],
  ['access', ['a', fs.constants.X_OK]],
  ['access', ['a', 99]],
  ['copyFile', ['a', 'copy']],
  ['copyFile', ['a', 'copy', fs.constants.COPYFILE_EXCL]],
  ['copyFile', ['a', 'copy', 'x']],
  ['stat', ['copy'], facts],
  ['readdir', ['.']],
  ['readdir', ['d', 'buffer']],
  ['readdir', ['a']],
  ['readdir', ['d', { recursive: true }], (names) => names.sort()],
  ['readdir', ['d', { recursive: true, withFileTypes: true }], entries],
  ['opendir', ['d', { recursive: true }], async (folder) => entries(await Array.fromAsync(folder))],
  ['opendir', ['missing']],
  ['cp', ['d', 'deep/twin', { recursive: true }]],
  ['cp', ['d', 'other']],
  ['cp', ['d', 'd/e/inner', { recursive: true }]],
  ['cp', ['d', 'a', { recursive: true }]],
  ['cp', ['a', 'd']],
  ['cp', ['a', 'a']],
  ['cp', ['missing', 'b']],
  ['cp', ['flushed', 'copy']],
  ['readFile', ['copy', 'utf8']],
  ['readlink', ['deep/twin/link']],
  ['readdir', ['deep', { recursive: true }], (names) => names.sort()],
  ['mkdtemp', ['t-'], (path) => /^t-\w{6}$/u.test(path)],
  ['mkdtemp', ['missing/t-'], String],
  ['rmdir', ['d']],
  ['unlink', ['d']],
  ['rm', ['d']],
  ['rm', ['d', { recursive: true }]],
  ['rm', ['d']],
  ['rm', ['d', { force: true }]],
  ['statfs', ['.'], ({ bavail }) => bavail > 0],
];
for (const [form, call] of Object.entries(forms)) {
  fs.mkdirSync(form);
  process.chdir(form);
  for (const [name, given, shown = (result) => result] of steps) {
    const hideDrawn = (error) => {
      if (name === 'mkdtemp') throw new Error(error.code);
      throw error;
    };
    await show(`${form} ${name} ${given[0]}`, () => (async () => call(name, ...given))().then(shown, hideDrawn));
  }
  process.chdir('..');
}

const fd = fs.openSync('positions', 'w+');
print(fs.writeSync(fd, 'abcdef'), fs.writeSync(fd, '5859', 1, 'hex'), fs.writeSync(fd, Buffer.from('.gh'), 1));
print(fs.writevSync(fd, [Buffer.from('1'), Buffer.from('23')], 10), fs.readFileSync('positions'));
const [first, second] = [Buffer.alloc(2), Buffer.alloc(20)];
print(fs.readvSync(fd, [first, second], 1), first, second, fs.readSync(fd, first, 0, 2, 4n), first);
print(fs.writeSync(fd, Buffer.from('big'), 0, 3, 0n), fs.readFileSync('positions'));
fs.ftruncateSync(fd, 9);
fs.unlinkSync('positions');
print(fs.readFileSync(fd), fs.fstatSync(fd).nlink, fs.existsSync('positions'), fs.fdatasyncSync(fd));
fs.closeSync(fd);
for (const name of ['close', 'fsync', 'fstat', 'ftruncate']) await show(name, () => fs[`${name}Sync`](fd));
await show('write', () => fs.writeSync(fd, 'x'));
await show('no number', () => fs.fsyncSync('3'));
await show('negative', () => fs.closeSync(-1));
print(fs.statSync('missing', { throwIfNoEntry: false }), fs.statSync('sync/a/b', { throwIfNoEntry: false }));

const handle = await fsp.open('handle', 'a+');
print(await handle.write('one\n'), await handle.write('two\n', 0), await handle.sync(), facts(await handle.stat()));
print(await handle.read(Buffer.alloc(3), 0, 3, 4), await Array.fromAsync(handle.readLines({ start: 0 })));
await show('closed', () => handle.stat());

await pipeline(
  Array.from({ length: 3_000 }, (_, index) => `line ${index} ${'.'.repeat(40)}\n`),
  fs.createWriteStream('stream', { flush: true }),
);
const lines = await Array.fromAsync(createInterface({ input: fs.createReadStream('stream') }));
print(lines.length, lines.at(-1), String(await fs.createReadStream('stream', { start: 5, end: 7 }).toArray()));
print(fs.globSync('sync/deep/**/b*'));

fs.writeFileSync('.env', 'GREETING="hello"\n');
process.loadEnvFile();
fs.writeFileSync('/dev/null', 'nothing');
fs.writeSync(1, `${process.env.GREETING} ${fs.readFileSync('/dev/null').length}\n`);
await promisify(fs.write)(1, Buffer.from('the end\n'));
