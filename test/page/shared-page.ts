/**
 * Lets the tests of this folder share one build of the explorer's page. In a checkout, each `orrery ui` builds the page
 * anew, which costs more than most tests of it. The tiny run of the benchmark `explorer` takes that way.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { ExplorerFolder } from '../support/explorer/served-explorer.ts';
import { makeOnce } from '../tiers/made-once.ts';

const builder = JSON.stringify(new URL('../../page/build.ts', import.meta.url).href);

function buildInto(folder: string): void {
  const script = `
    import { writeFileSync } from 'node:fs';
    import { serialize } from 'node:v8';
    import { buildPage } from ${builder};
    writeFileSync('page', serialize(await buildPage()));`;
  execFileSync(process.execPath, ['--input-type=module', '--eval', script], { cwd: folder, stdio: 'pipe' });
}

/** A module that replaces the builder by one that reads the explorer's page from a file, and builds only other pages. */
function makeReplacer(file: string): string {
  const source = `
    import { readFileSync } from 'node:fs';
    import { deserialize } from 'node:v8';
    export async function buildPage(page) {
      if (page === '') return deserialize(readFileSync(${JSON.stringify(file)}));
      return (await import(${builder} + '?original')).buildPage(page);
    }`;
  return `
    import { registerHooks } from 'node:module';
    const replaced = ${JSON.stringify({ format: 'module', source, shortCircuit: true })};
    registerHooks({ load: (url, context, next) => (url === ${builder} ? replaced : next(url, context)) });`;
}

/** A folder with scenarios, by their names, whose explorer serves the shared page. */
export function makeExplorerFolder(scenarios: Readonly<Record<string, string>>): ExplorerFolder {
  const replacer = makeReplacer(join(makeOnce('page of the explorer', buildInto), 'page'));
  return new ExplorerFolder(scenarios, [`--import=data:text/javascript,${encodeURIComponent(replacer)}`]);
}
