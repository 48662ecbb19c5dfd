/** What is written in AssemblyScript, compiled from its source: what `npm run assembly` writes, and a test compares. */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { main } from 'assemblyscript/asc';

const root = new URL('../../../', import.meta.url);
const pathOf = (name: string): string => fileURLToPath(new URL(name, root));

export interface AssemblyModule {
  /** In the folder assembly. */
  readonly source: string;
  /** Where its code is kept, as the text of this constant. */
  readonly file: string;
  readonly constant: string;
}

export const assemblyModules: readonly AssemblyModule[] = [
  { source: 'dense-network.ts', file: pathOf('src/ml/training/dense-kernels.ts'), constant: 'denseKernels' },
  { source: 'convolution.ts', file: pathOf('src/ml/training/convolution-kernels.ts'), constant: 'convolutionKernels' },
  { source: 'optimizers.ts', file: pathOf('src/ml/training/optimizer-kernels.ts'), constant: 'optimizerKernels' },
  { source: 'clipping.ts', file: pathOf('src/ml/training/clipping-kernels.ts'), constant: 'clippingKernels' },
  { source: 'layers.ts', file: pathOf('src/ml/training/layer-kernels.ts'), constant: 'layerKernels' },
  { source: 'philox.ts', file: pathOf('src/kernel/numbers/philox-code.ts'), constant: 'philoxCode' },
  { source: 'murmur.ts', file: pathOf('src/kernel/hashing/murmur-code.ts'), constant: 'murmurCode' },
  { source: 'sha256.ts', file: pathOf('src/crypto/sha256-code.ts'), constant: 'sha256Code' },
  { source: 'words.ts', file: pathOf('src/protocols/learning/secure-sum/word-kernels.ts'), constant: 'wordKernels' },
  {
    source: 'residues.ts',
    file: pathOf('src/protocols/market/work-proof/residue-kernels.ts'),
    constant: 'residueKernels',
  },
  { source: 'integers.ts', file: pathOf('src/ml/integer/integer-kernels.ts'), constant: 'integerKernels' },
  {
    source: 'compression.ts',
    file: pathOf('src/ml/compression/compression-kernels.ts'),
    constant: 'compressionKernels',
  },
  { source: 'merging.ts', file: pathOf('src/ml/merging/merging-kernels.ts'), constant: 'mergingKernels' },
  { source: 'packing.ts', file: pathOf('src/ml/merging/packing-kernels.ts'), constant: 'packingKernels' },
  {
    source: 'transformer.ts',
    file: pathOf('src/ml/transformer/transformer-kernels.ts'),
    constant: 'transformerKernels',
  },
];

const flags = ['--optimizeLevel', '3', '--noAssert', '--runtime', 'stub', '--enable', 'simd', '--importMemory'];
const lineLength = 112;

/** A decorator on a function is not TypeScript, which the linter reads, so the sources have a comment in its place. */
const sourceOf = (name: string): string =>
  readFileSync(pathOf(`tools/assembly/${name}`), 'utf8').replaceAll('/* inline */', '@inline');

/** The text of a compiled file. Throws what the compiler says when the source is wrong. */
export async function compiledText({ source, constant }: AssemblyModule): Promise<string> {
  let bytes: Uint8Array | undefined;
  const { error, stderr } = await main([source, '--outFile', 'kernels.wasm', ...flags], {
    readFile: (name) => (existsSync(pathOf(`tools/assembly/${name}`)) ? sourceOf(name) : null),
    writeFile: (_name, contents) => void (bytes = contents as Uint8Array),
  });
  if (error !== null || bytes === undefined) {
    throw new Error(`tools/assembly/${source} does not compile: ${stderr.toString()}`);
  }
  const lines = Buffer.from(bytes)
    .toString('base64')
    .match(new RegExp(`.{1,${lineLength}}`, 'gu'))!;
  return [
    `/** WebAssembly of tools/assembly/${source} in base64, written by \`npm run assembly\`. */`,
    `export const ${constant} = [`,
    ...lines.map((line) => `  '${line}',`),
    "].join('');",
    '',
  ].join('\n');
}
