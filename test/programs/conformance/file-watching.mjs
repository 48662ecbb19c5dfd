// fs.watch and fs.watchFile.
import { once } from 'node:events';
import fs from 'node:fs';

/** The notices of `work`, up to the first about `last`. */
async function heard(path, options, last, work) {
  const notices = [];
  const watcher = fs.watch(path, options, (type, name) => {
    notices.push(`${type} ${name}`);
    if (notices.at(-1) === last) watcher.close();
  });
  work();
  await once(watcher, 'close');
  return notices;
}

fs.mkdirSync('watched/inner', { recursive: true });
const inFolder = await heard('watched', {}, 'rename end', () => {
  fs.writeFileSync('watched/a', 'one');
  fs.appendFileSync('watched/a', 'two');
  fs.renameSync('watched/a', 'watched/b');
  fs.writeFileSync('watched/inner/unheard', '');
  fs.chmodSync('watched/b', 0o600);
  fs.mkdirSync('watched/end');
});
console.log(inFolder.join());

const ofFile = await heard('watched/b', {}, 'rename b', () => {
  fs.writeFileSync('watched/new', 'three');
  fs.renameSync('watched/new', 'watched/b');
});
console.log(ofFile.join());

const deep = await heard('watched', { recursive: true }, 'rename inner/c', () => fs.mkdirSync('watched/inner/c'));
console.log(deep.at(-1));

try {
  fs.watch('missing');
} catch (error) {
  console.log(error.message);
}

fs.watchFile('polled', { interval: 5 }, (now, before) => {
  console.log(now.size, before.size, now.isFile());
  if (now.isFile()) return fs.unwatchFile('polled');
  fs.writeFileSync('whole', 'four');
  return fs.renameSync('whole', 'polled');
});
