/** Each program of dialects.ts prints the same in every way that Orrery loads it, and under tsx. */
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { skipWithout } from '../../support/platform.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { printedAlone } from '../alone.ts';
import { computedImport, storeBundle } from '../ways.ts';
import { commonFiles, dialects, packageTypes } from './dialects.ts';

const printedBy = async (...path: string[]): Promise<string> => (await printedAlone(join(...path))).join('\n');

describe.each(Object.entries(dialects))('%s', (_, { files, prints, types = packageTypes, tsx = types }) => {
  const main = Object.keys(files).find((name) => name.startsWith('main.'))!;

  function writeProject(type: string | undefined, ending = ''): string {
    const manifest = JSON.stringify({ type, scripts: { start: `tsx ${main}` } });
    return realpathSync(
      folderWith({ ...commonFiles, ...files, 'package.json': manifest, [main]: files[main] + ending }),
    );
  }

  test.each(types)('in a package of the type %s', async (type) => {
    const folder = writeProject(type);
    expect({
      file: await printedBy(folder, main),
      image: await printedBy(writeProject(type, computedImport), main),
      storedProject: await printedBy(await storeBundle(folder)),
    }).toEqual({ file: prints, image: prints, storedProject: prints });
  });

  test.each(tsx)('under tsx, in a package of the type %s', async (type) => {
    skipWithout('linux');
    const cwd = writeProject(type);
    const words = ['--import', import.meta.resolve('tsx'), main];
    const { stdout } = await promisify(execFile)(process.execPath, words, { cwd, env: { TSX_DISABLE_CACHE: '1' } });
    expect(stdout.trim().replaceAll(cwd, '/app')).toBe(prints);
  });
});

test('a project that plain Node starts fails where it fails under Node', async () => {
  const files = { ...commonFiles, 'package.json': '{ "main": "main.mjs" }', 'main.mjs': "import './data.json';" };
  expect(await printedBy(folderWith(files))).toContain('needs an import attribute');
});

test('a name that an ES module lacks is still a crash', async () => {
  const main = "import { two } from './lib'; console.log(two);";
  const files = { ...commonFiles, 'package.json': '{ "type": "module", "main": "main.ts" }', 'main.ts': main };
  expect(await printedBy(folderWith(files))).toContain("does not provide an export named 'two'");
});
