import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { entryPoints } from '../../src/scenario/roles/orrery-imports.ts';
import { exportsOf } from './module-exports.ts';

/** A program that throws unless each value of each entry point, imported or required, is that of its module in `dist`. */
export function publicValuesProgram(dist: string): string {
  const values = [...entryPoints()].flatMap(([path, module]) => {
    const url = pathToFileURL(join(dist, `${module}.js`)).href;
    return [...exportsOf(module)].filter(([, kind]) => kind === 'value').map(([name]) => [path, name, url]);
  });
  return `
    import { ok } from 'node:assert';
    import { createRequire } from 'node:module';
    for (const load of [createRequire(import.meta.url), (path) => import(path)]) {
      for (const [path, name, url] of ${JSON.stringify(values)}) {
        const [loaded, built] = [await load(path), await import(url)];
        ok(name in loaded && loaded[name] === built[name], path + ' lacks ' + name);
      }
    }`;
}
