/** Makes the files of an empty PostgreSQL: what `initdb` writes, and the extensions that PGlite ships. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { assert } from '../../kernel/assert.ts';
import { instantiatePostgres } from './backend.ts';
import { dataFolder, instantiate, pgliteFolder, type Instance, type Surroundings } from './emscripten.ts';
import { readTree, type Image } from './memory-files.ts';

const flags = ['--encoding=UTF8', '--locale=C.UTF-8', '--auth=trust', '--wal-segsize=1', '--no-sync'];
const smallMemory = ['-c', 'shared_buffers=16MB', '-c', 'timezone=UTC', '-c', 'log_timezone=UTC'];
const inputFile = '/pglite/pgstdin';
const outputFile = '/pglite/pgstdout';
const tarBlockBytes = 512;

/** Lets `initdb` run `postgres` by `system` and `popen`. Two files stand for the pipes, as in PGlite. */
function connectPrograms(initdb: Instance, postgres: Instance): void {
  const freshMemory = postgres.HEAPU8.slice();
  const run = (command: string): number => {
    const words = command.split(/[<>]/u)[0]!.replaceAll('"', '').trim().split(/\s+/u);
    postgres.HEAPU8.fill(0, freshMemory.length).set(freshMemory);
    return postgres.callMain(words.slice(1));
  };

  postgres['_pgl_freopen']!(postgres.stringToNewUTF8(inputFile), postgres.stringToNewUTF8('r'), 0);
  postgres['_pgl_freopen']!(postgres.stringToNewUTF8(outputFile), postgres.stringToNewUTF8('w'), 1);
  const reading = initdb['_fopen']!(initdb.stringToNewUTF8(outputFile), initdb.stringToNewUTF8('r'));
  const writing = initdb['_fopen']!(initdb.stringToNewUTF8(inputFile), initdb.stringToNewUTF8('w'));

  // A command that reads from `initdb` runs when its pipe is closed.
  let command = '';
  let status = 0;
  const system = (text: number): number => run(initdb.UTF8ToString(text));
  const pclose = (pipe: number): number => (pipe === writing ? run(command) : status);
  const popen = (text: number, mode: number): number => {
    command = initdb.UTF8ToString(text);
    if (initdb.UTF8ToString(mode) === 'w') return writing;
    status = run(command);
    return reading;
  };
  initdb['_pgl_set_system_fn']!(initdb.addFunction(system, 'pi'));
  initdb['_pgl_set_popen_fn']!(initdb.addFunction(popen, 'ppi'));
  initdb['_pgl_set_pclose_fn']!(initdb.addFunction(pclose, 'pi'));
}

function* readExtension(archive: string): Generator<[string, Uint8Array]> {
  const tar = gunzipSync(readFileSync(join(pgliteFolder, archive)));
  for (let header = 0; tar[header]! > 0;) {
    const name = tar.toString('utf8', header, tar.indexOf(0, header));
    const size = Number.parseInt(tar.toString('utf8', header + 124, header + 136), 8);
    const start = header + tarBlockBytes;
    if (/\.(?:so|sql|control|rules)$/u.test(name)) yield [`/pglite/${name}`, tar.subarray(start, start + size)];
    header = start + Math.ceil(size / tarBlockBytes) * tarBlockBytes;
  }
}

/** Runs `initdb`, which takes some seconds. */
export function makeEmptyImage(world: Surroundings): Image {
  const printed: string[] = [];
  const quiet = { ...world, print: (line: string) => void printed.push(line) };
  const postgres = instantiatePostgres(quiet);
  const initdb = instantiate('initdb', quiet);
  initdb.FS.mkdirTree('/pglite');
  initdb.FS.mount(initdb.PROXYFS, { root: '/pglite', fs: postgres.FS }, '/pglite');
  connectPrograms(initdb, postgres);

  const status = initdb.callMain([...flags, ...smallMemory]);
  assert(status === 0, `initdb has failed: ${printed.join('\n')}`);

  const archives = readdirSync(pgliteFolder).filter((name) => name.endsWith('.tar.gz'));
  return new Map([...archives.sort().flatMap((name) => [...readExtension(name)]), ...readTree(postgres, dataFolder)]);
}
