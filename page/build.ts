/**
 * Builds the explorer's page: everything that a browser needs, in memory, or with `node page/build.ts FOLDER [PAGE]` in a folder.
 *
 * It takes half a second, so a checkout builds the page again whenever `orrery ui` starts, and no old one is ever served
 * (src/server/page-files.ts). A package brings the page built, because vite is not installed with Orrery.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import type { Rolldown } from 'vite';

/** The files of the page by their paths, such as `index.html` and `assets/page.js`. `page` is the subfolder of another page. */
export async function buildPage(page = ''): Promise<Map<string, Uint8Array>> {
  const built = (await build({
    configFile: false,
    root: join(dirname(fileURLToPath(import.meta.url)), page),
    base: './',
    logLevel: 'warn',
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    worker: { format: 'es' },
    build: {
      write: false, target: 'es2023', modulePreload: { polyfill: false }, rolldownOptions: { checks: { pluginTimings: false } },
      assetsInlineLimit: 0, // The page's policy lets it fetch no data URL.
    },
  })) as Rolldown.RolldownOutput;
  const text = new TextEncoder();
  return new Map(built.output.map((file) => {
    const source = file.type === 'chunk' ? file.code : file.source;
    return [file.fileName, typeof source === 'string' ? text.encode(source) : source];
  }));
}

if (import.meta.main) {
  const folder = resolve(process.argv[2] ?? 'dist/page');
  for (const [path, bytes] of await buildPage(process.argv[3])) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
}
