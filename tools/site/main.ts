/**
 * `npm run site`: builds the manual in the current folder as a static site with search. The libraries for this have
 * their own lock file, and are installed here, so that neither users nor `npm ci` get them.
 */

import { parseArgs } from 'node:util';
import { shellWord } from '../../src/platform/user-shell.ts';
import { installPackagesOf } from '../../test/support/programs/published-packages.ts';
import { readContents, type Contents } from './contents.ts';
import { writeSite, type SiteFiles } from './output.ts';

interface Generator {
  generateSite(contents: Contents): Promise<SiteFiles>;
}

async function buildSite(root: string, out: string): Promise<void> {
  const contents = readContents(root);
  installPackagesOf(import.meta.dirname);
  // The generator is plain JavaScript, because the type check runs without its libraries.
  const generator = (await import(new URL('generate.mjs', import.meta.url).href)) as Generator;
  writeSite(out, await generator.generateSite(contents));
  console.log(`Wrote ${contents.pages.size} pages to ${out}.`);
  console.log(`To view them, run: npx vite preview --outDir ${shellWord(out)}`);
}

try {
  const { values } = parseArgs({ options: { out: { type: 'string', default: 'site' } } });
  await buildSite(process.cwd(), values.out);
} catch (error) {
  console.error(`The site was not built. ${(error as Error).message}`);
  process.exitCode = 1;
}
