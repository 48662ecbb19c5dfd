/** Finds the file that the name of a module means on the real disk. */
import { createRequire } from 'node:module';
import { dirname, isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { realModule } from '../../runtime/internals.ts';

type Resolver = { defaultResolve(name: string, context: { parentURL: string; conditions: string[] }): { url: string } };

/**
 * The export conditions of a simulated process. Orrery's own process may have others, such as `development` under
 * vitest.
 */
const usualConditions = ['node', 'module-sync', 'node-addons'];

/** Resolves a name by the rules of Node; undefined if they find nothing. */
export function resolveAsNode(importer: string, name: string, use: 'import' | 'require'): string | undefined {
  // The warnings of an outdated package.json are not about Orrery's own process.
  const noDeprecation: unknown = Reflect.get(process, 'noDeprecation');
  Reflect.set(process, 'noDeprecation', true);
  try {
    const conditions = [...usualConditions, use];
    if (use === 'require') return createRequire(importer).resolve(name, { conditions: new Set(conditions) } as object);
    const { defaultResolve } = realModule<Resolver>('internal/modules/esm/resolve');
    return fileURLToPath(defaultResolve(name, { parentURL: pathToFileURL(importer).href, conditions }).url);
  } catch {
    return undefined; // The program is told when it asks.
  } finally {
    Reflect.set(process, 'noDeprecation', noDeprecation);
  }
}

/** Resolves a name as TypeScript does: without an extension, with `.js` for `.ts`, or by `paths` of tsconfig.json. */
export async function resolveAsTypeScript(importer: string, name: string): Promise<string | undefined> {
  const resolveDir = dirname(importer);
  let path = '';
  const asking: Plugin = {
    name: 'resolve',
    setup: (bundler) =>
      bundler.onStart(async () => {
        ({ path } = await bundler.resolve(name, { kind: 'import-statement', importer, resolveDir }));
      }),
  };
  await build({ absWorkingDir: resolveDir, platform: 'node', write: false, logLevel: 'silent', plugins: [asking] });
  return isAbsolute(path) ? path : undefined;
}
