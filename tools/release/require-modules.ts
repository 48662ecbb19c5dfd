/** Writes the modules that `require` loads for the entry points. */
import { writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { entryPoints } from '../../src/scenario/roles/orrery-imports.ts';

/** Writes them into the built package's folder `dist`. */
export function writeRequireModules(dist: string): void {
  for (const module of entryPoints().values()) writeForRequire(dist, module);
  writeFileSync(join(dist, 'one-copy.cjs'), oneCopy);
}

/**
 * In a CommonJS project, tsx translates every ES module that is required. That fails for libp2p, and makes a second
 * copy of Orrery and Effect beside the one that `import()` loads, whose schemas the first cannot read. So under such a
 * loader, the files of both go to Node's own. Node has no documented way to do that; tsx uses these two members too.
 *
 * If the program has already loaded a translated Effect, Orrery must use that one, and is translated as well.
 */
const oneCopy = String.raw`const { _extensions: loaders, _cache: loaded } = module.constructor;
if (loaders?.['.tsx'] !== undefined && process.features.require_module) {
  const { readFileSync } = process.getBuiltinModule('node:fs');
  const isOfEffect = (file) => /[\\/]node_modules[\\/]effect[\\/]dist[\\/](?!cjs[\\/])/.test(file);
  const isTranslated = (file) => loaded[file].exports[Symbol.toStringTag] !== 'Module';
  const isOwn = (file) => file.startsWith(module.path) && !file.includes('node_modules', module.path.length);
  const isShared = (file) => file.endsWith('.js') && (isOfEffect(file) || isOwn(file));
  const translate = loaders['.js'];
  exports.isTooLate = Object.keys(loaded).filter(isOfEffect).some(isTranslated);
  if (!exports.isTooLate) {
    loaders['.js'] = (required, file) =>
      isShared(file) ? required._compile(readFileSync(file, 'utf8'), file, 'module') : translate(required, file);
  }
}
`;

const tooLateWords =
  "orrery/live cannot be loaded after effect in a CommonJS project: begin the program with import 'orrery', " +
  'or run npm pkg set type=module';

function writeForRequire(dist: string, module: string): void {
  const prepare = `require('./${posix.relative(posix.dirname(module), 'one-copy.cjs')}')`;
  const first = module === 'live' ? `if (${prepare}.isTooLate) throw new Error("${tooLateWords}")` : prepare;
  writeFileSync(
    join(dist, `${module}.cjs`),
    `${first};\nmodule.exports = require('./${posix.basename(module)}.js');\n`,
  );
}
