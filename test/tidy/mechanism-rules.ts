/** Rules that keep a mechanism in the one file of `src` that has it. */
import type { Finding } from './finding.ts';
import type { NamedFact, ParsedSource } from './syntax.ts';

interface Mechanism {
  readonly usesIn: (source: ParsedSource) => readonly NamedFact[];
  readonly home: string;
  readonly exceptions: readonly string[];
}

/** Values that a file imports from matching modules. */
function imported({ imports }: ParsedSource, from: RegExp, wanted: RegExp): NamedFact[] {
  return imports
    .filter(({ specifier, isTypeOnly }) => !isTypeOnly && from.test(specifier))
    .flatMap(({ names, line }) => names.filter((name) => wanted.test(name)).map((name) => ({ name, line })));
}

const mechanisms: readonly Mechanism[] = [
  {
    usesIn: ({ members }) =>
      members.filter(({ name }) => /^WebAssembly\.(?:Module|Instance|compile|instantiate)/u.test(name)),
    home: 'src/kernel/compiling/web-assembly.ts',
    exceptions: [
      'src/platform/wide-vectors.ts', // It compiles altered bytes under other flags of V8.
      'src/programs/sqlite/wasm.ts', // A package's binary, which imports functions.
      'src/programs/postgres/emscripten.ts', // So is PGlite's.
    ],
  },
  {
    usesIn: (source) => [
      ...imported(source, /^node:fs\b/u, /^rename(?:Sync)?$/u),
      ...source.members.filter(({ name }) => /\.renameSync$|^fs\.rename$/u.test(name)),
    ],
    home: 'src/platform/whole-file.ts',
    exceptions: [
      'src/platform/download/checked-download.ts', // Processes hand partial downloads to each other.
      'src/run/folder/place.ts', // It claims and moves the folders of runs.
      'src/run/folder/succession.ts', // It renames a folder to remove it.
    ],
  },
  {
    usesIn: (source) => imported(source, /\/live-node\.ts$/u, /^LiveNode$/u),
    home: 'src/live/service/incarnation.ts',
    exceptions: [],
  },
];

export function checkMechanisms(source: ParsedSource): Finding[] {
  const { path: file } = source;
  if (!file.startsWith('src/')) return [];
  return mechanisms
    .filter(({ home, exceptions }) => file !== home && !exceptions.includes(file))
    .flatMap(({ usesIn, home }) =>
      usesIn(source).map(({ name, line }) => ({
        file,
        line,
        what: `a second use of ${name}`,
        instead: `call ${home}`,
      })),
    );
}

/** These name the keys of node.yaml and of stored records, which cannot change. */
const withPromisedNames = new Set([
  'src/live/node/storage/host-records.ts',
  'src/live/service/configuration/node-configuration.ts',
  'src/live/service/configuration/node-keys.ts',
]);

/** `src/live` knows nothing of trainings and their files. The rules of imports keep learning's modules from it. */
export function checkLiveIsGeneral({ path: file, text }: ParsedSource): Finding[] {
  if (!file.startsWith('src/live/') || withPromisedNames.has(file)) return [];
  const instead = 'move this to src/apps/learning, and reach it through LiveServices';
  return text.split('\n').flatMap((content, index) => {
    const [word] = /training|safetensors|best.?model/iu.exec(content) ?? [];
    return word === undefined ? [] : [{ file, line: index + 1, what: `src/live speaks of "${word}"`, instead }];
  });
}
