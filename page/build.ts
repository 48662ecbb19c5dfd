/**
 * Builds the explorer's page: everything that a browser needs, in memory.
 *
 * It takes half a second, so a checkout builds the page again whenever `orrery ui` starts, and no old one is ever
 * served (src/explorer/page-files.ts). A package brings the page built (tools/release/finish-build.ts), because vite is
 * not installed with Orrery.
 */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin, type Rolldown } from 'vite';

/**
 * The files of the page by their paths, such as `index.html` and `assets/page.js`. `page` is the subfolder of another
 * page.
 */
export async function buildPage(page = '', plugins: Plugin[] = []): Promise<Map<string, Uint8Array>> {
  const built = (await build({
    // No file in or above the checkout may change the page.
    configFile: false,
    envDir: false,
    css: { postcss: {} },
    root: join(dirname(fileURLToPath(import.meta.url)), page),
    base: './',
    logLevel: 'warn',
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    plugins,
    worker: { format: 'es', plugins: () => plugins },
    build: {
      write: false,
      target: 'es2023',
      modulePreload: { polyfill: false },
      rolldownOptions: { checks: { pluginTimings: false } },
      assetsInlineLimit: 0, // The page's policy lets it fetch no data URL.
    },
  })) as Rolldown.RolldownOutput;
  const text = new TextEncoder();
  return new Map(
    built.output.map((file) => {
      const source = file.type === 'chunk' ? file.code : file.source;
      return [file.fileName, typeof source === 'string' ? text.encode(source) : source];
    }),
  );
}
