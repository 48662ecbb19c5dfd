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

const learner = 'src/protocols/learning/learner';

/** What takes gradient steps on rows, or sums them. src/ml implements these, and holds no site's rows. */
const trainers = /^(?:train(?:Locally|Privately|ByProcess|ByDpSgd|Network|Loaded)|beginTraining|sumAtSite)$/u;

/** A role orders a training by the name of its task. */
const orderedTrainings = ({ calls, members, text }: ParsedSource): NamedFact[] => [
  ...calls.filter(
    ({ name, args }) => /\bcompute$/u.test(name) && /^train(?:Privately)?Task(?:Name)?\b/u.test(args[0] ?? ''),
  ),
  ...members.filter(({ name }) => /^train(?:Privately)?Task\.run$/u.test(name)),
  ...text.split('\n').flatMap((content, index) => {
    const [name] = /(?<=task: '|compute\(')learning\/train/u.exec(content) ?? [];
    return name === undefined ? [] : [{ name, line: index + 1 }];
  }),
];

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
    usesIn: (source) => imported(source, /\/plain-words\.ts$/u, /^posixShellWord$/u),
    home: 'src/platform/user-shell.ts',
    exceptions: [
      'src/deploy/image.ts', // A Dockerfile's commands run on Linux.
      'src/deploy/systemd-target.ts', // So do those for systemd.
    ],
  },
  {
    usesIn: (source) => imported(source, /^node:/u, /^(?:flushCompileCache|registerHooks|globSync|matchesGlob)$/u),
    home: 'src/platform/newer-node.ts',
    exceptions: [],
  },
  {
    usesIn: (source) => imported(source, /\/live-node\.ts$/u, /^LiveNode$/u),
    home: 'src/live/service/incarnation.ts',
    exceptions: [],
  },
  {
    usesIn: (source) => imported(source, /\/ml\/|\/learner\/training\.ts$/u, trainers),
    home: `${learner}/training.ts`,
    exceptions: ['src/apps/learning/webgpu/train-task.ts'], // It runs the learner's task on another device.
  },
  {
    usesIn: orderedTrainings,
    home: `${learner}/row-access.ts`,
    exceptions: [
      `${learner}/training.ts`,
      'src/actors/learning/worker/plain-round.ts', // Only on a share of a public data set.
      'src/actors/chain/contributor.ts', // Likewise.
      'src/actors/learning/own-roles/job-kinds.ts', // Its section refuses sites, consents and privacy.
    ],
  },
  {
    usesIn: (source) => imported(source, /\/personal-data\/store\.ts$/u, /^(?:openRows|chargedBudget)$/u),
    home: `${learner}/persons.ts`,
    exceptions: ['src/apps/learning/cli/privacy/enrol.ts'], // It checks the layout of earlier rows.
  },
  {
    usesIn: (source) => imported(source, /\/suspicion\.ts$/u, /^(?:isSuspect|phiOf)$/u),
    home: `${learner}/silence.ts`,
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
