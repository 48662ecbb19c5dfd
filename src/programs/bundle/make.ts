/** Makes one script of a program and its packages. */
import { builtinModules } from 'node:module';
import { basename, dirname } from 'node:path';
import { build, type BuildFailure, type Plugin } from 'esbuild';
import { programFolder, type Bundle } from '../program.ts';

const builtInPattern = new RegExp(`^(?:node:.*|${builtinModules.join('|')})$`);

/** A script cannot import, so Node's modules come from the `require` that its process passes in. */
const builtIns: Plugin = {
  name: 'built-in modules',
  setup(bundler) {
    bundler.onResolve({ filter: builtInPattern }, ({ path, namespace }) =>
      namespace === 'builtin' ? { path, external: true } : { path, namespace: 'builtin' },
    );
    bundler.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = require(${JSON.stringify(path)});`,
    }));
  },
};

/** A build that fails has no list of its inputs, and `--watch` needs one then too. */
const notingInputs = (inputs: Set<string>): Plugin => ({
  name: 'inputs',
  setup: (bundler) => bundler.onLoad({ filter: /./, namespace: 'file' }, ({ path }) => void inputs.add(path)),
});

/** The bundle of the program in `file`, or what is wrong with it, as the end of a sentence. It fills `inputs`. */
export async function makeBundle(file: string, inputs: Set<string>): Promise<Bundle | string> {
  const main = `${programFolder}/${basename(file)}`;
  try {
    const { outputFiles } = await build({
      // The exports of the first file have no place in a script.
      stdin: { contents: `import ${JSON.stringify(`./${basename(file)}`)};`, resolveDir: dirname(file) },
      absWorkingDir: dirname(file),
      outfile: 'bundle.js',
      bundle: true,
      write: false,
      platform: 'node',
      format: 'esm',
      target: 'node24',
      keepNames: true,
      ignoreAnnotations: true,
      sourcemap: 'external',
      sourcesContent: false,
      banner: { js: "(async function (require) { 'use strict';" },
      footer: { js: '})' },
      define: { 'import.meta.url': JSON.stringify(`file://${main}`) },
      plugins: [builtIns, notingInputs(inputs)],
      logLevel: 'silent',
    });
    const textOf = (name: string): string => outputFiles.find(({ path }) => path.endsWith(name))!.text;
    return { main, code: textOf('bundle.js'), map: textOf('bundle.js.map') };
  } catch (error) {
    const [first] = (error as Partial<BuildFailure>).errors ?? [];
    if (first === undefined) throw error;
    const place = first.location === null ? '' : ` (${first.location.file}:${first.location.line})`;
    return `cannot be bundled: ${first.text}${place}`;
  }
}
