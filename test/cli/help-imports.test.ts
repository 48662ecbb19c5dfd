import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { expect, it } from 'vitest';

/** Keeps esbuild from following `import(…)`, behind which lies nearly all of the source. */
const staticImportsOnly: Plugin = {
  name: 'static imports only',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^/ }, ({ kind }) => (kind === 'dynamic-import' ? { external: true } : undefined)),
};

/** Packages and built-in modules that a file imports before any verb is asked for. */
async function importedAtStart(file: string): Promise<string[]> {
  const { metafile } = await build({
    entryPoints: [file],
    // The default is the working folder at esbuild's first import, which another test may have removed.
    absWorkingDir: process.cwd(),
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    plugins: [staticImportsOnly],
    write: false,
    metafile: true,
  });
  const imports = Object.values(metafile.outputs).flatMap((output) => output.imports);
  return [...new Set(imports.filter(({ kind }) => kind === 'import-statement').map(({ path }) => path))].sort();
}

it('--help loads the option parser and nothing heavy', async () => {
  const file = fileURLToPath(new URL('../../src/cli/main.ts', import.meta.url));
  expect(await importedAtStart(file)).toEqual(['commander', 'node:fs', 'node:os']);
});
