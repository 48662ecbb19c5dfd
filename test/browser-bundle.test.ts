/**
 * All that decides a run, from kernel to run/execute, can be bundled for a browser: no import of a
 * Node module is left, neither ours nor a library's.
 */
import { build, type BuildFailure, type BuildOptions } from 'esbuild';
import { describe, expect, test } from 'vitest';
import { browserEntries, pageBuilder, threadsFile, withoutNode } from './tidy/folders.ts';
import { isUnder } from './tidy/import-rules.ts';
import { readSources, repositoryRoot } from './tidy/sources.ts';

/** Bundles in memory; answers with esbuild's complaints, an unknown Node module among them. */
async function bundleErrors(input: Pick<BuildOptions, 'stdin'>): Promise<string[]> {
  try {
    await build({
      ...input,
      absWorkingDir: repositoryRoot,
      bundle: true,
      platform: 'browser',
      format: 'esm',
      target: 'es2024',
      outdir: 'never-written',
      write: false,
      logLevel: 'silent',
    });
    return [];
  } catch (error) {
    const { errors } = error as Partial<BuildFailure>;
    if (errors === undefined) throw error;
    return errors.map(({ text, location }) => `${location?.file}:${location?.line}: ${text}`);
  }
}

function browserFiles(): string[] {
  const paths = [...readSources()].map((source) => source.path);
  const inRoom = (path: string) => withoutNode.some((place) => isUnder(path, place));
  return paths.filter((path) => path.endsWith('.ts') && path !== threadsFile && path !== pageBuilder && inRoom(path));
}

describe('a bundle for a browser', () => {
  test('holds everything from kernel to run/execute', async () => {
    const files = browserFiles();
    expect(files).toEqual(expect.arrayContaining([...browserEntries]));
    // One entry for all: an entry for each file would bundle the shared ones a thousand times.
    const contents = files.map((path, index) => `export * as file${index} from './${path}';`).join('\n');
    expect(await bundleErrors({ stdin: { contents, resolveDir: repositoryRoot } })).toEqual([]);
  });

  test('is refused as soon as a Node module gets in', async () => {
    const contents = 'import { readFileSync } from "node:fs"; console.log(readFileSync);';
    const errors = await bundleErrors({ stdin: { contents, resolveDir: repositoryRoot } });
    expect(errors.join('\n')).toContain('Could not resolve "node:fs"');
  });
});
