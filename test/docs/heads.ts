/**
 * How the first commands of each guide are tested. A guide is named by its path below docs, without the ending.
 * `PATH#HEADING` names a section that begins with an example of its own.
 */

/** What a guide assumes of its reader's folder, beside its own files. */
export interface Preparation {
  /** The page whose files the reader has saved. */
  readonly filesOf?: string;
  /** A command of the shell. `$CHECKOUT` is the repository. */
  readonly setUp?: string;
  /** Text after each command, which ends a server. */
  readonly suffix?: string;
  readonly pythonModule?: string;
  /** A page in further-cases/ whose files and commands run those examples of the guide that lack a command. */
  readonly furtherCases?: string;
  /** Whether the page shows a table that the writer of the run's report prints. */
  readonly needsReport?: boolean;
}

const writePlants = `node -p "require('$CHECKOUT/test/support/networks/bundles.ts').plantsTable" > plants.csv`;
const packTrainer = 'cp "$CHECKOUT"/test/end-to-end/journeys/bundle-trainer.py train.py && tar -cf code.tar train.py';

/** The guides that heads.long.test.ts and heads-of-others.long.test.ts follow with the packed package. */
export const followedGuides: Readonly<Record<string, Preparation>> = {
  'start/first-role': {},
  'guides/checking': { filesOf: 'guides/roles' },
  'guides/kv-store': {},
  'guides/machines': {},
  'guides/membership': {},
  'guides/operations': {},
  'guides/programs': {},
  'guides/roles': {},
  'guides/studies': { setUp: 'cp node_modules/orrery/dist/examples/kv-store/* .' },
  'guides/vault': {},
  'learning/algorithms': { furtherCases: 'algorithms' },
  'learning/algorithms#What the laws find': { filesOf: 'start/write-learning-actors' },
  'learning/consent': {},
  'learning/data#Models': {},
  'learning/privacy': {},
  'learning/robust-learning': {},
  'learning/secure-aggregation': {},
  'learning/sites': { setUp: 'cp -r node_modules/orrery/scenarios/data/hospitals .', needsReport: true },
  'learning/sites#Your own roles at sites': {},
  'learning/trainers': { pythonModule: 'numpy' },
  'learning/ways-of-training': { needsReport: true },
  'learning/ways-of-training#Checkpoints': {},
  'learning/ways-of-training#Compression': {},
  'learning/ways-of-training#Large trainings': { filesOf: 'operate/live' },
  'learning/ways-of-training#Selecting workers and stopping early': {},
  'learning/ways-of-training#Strategies for non-IID data': {},
  'learning/ways-of-training#Tuning without a network': {},
  'operate/live': {},
  'operate/live#Abuse controls': {},
  'operate/outside-software': {},
};

/** Guides that repeat or use the run of one of `followedGuides`, in whose test the same reader follows them. */
export const continuingGuides: Readonly<Record<string, string>> = {
  'guides/runs': 'start/first-role',
  'learning/privacy#Artifacts': 'learning/privacy',
  'operate/live#Journals': 'operate/live',
};

/** The guides in docs/systems that heads-of-systems.long.test.ts follows. Most others there need a live network. */
export const followedSystemGuides: Readonly<Record<string, Preparation>> = {
  'systems/market/data-leases': {},
  'systems/swarm/gossip-averaging': {},
};

/** Commands after the head of a system's guide that the same test follows, each named by a part of its line. */
export const laterSystemCommands: readonly (readonly [guide: string, part: string, Preparation])[] = [
  ['systems/inference/README', 'run paid-inference', { needsReport: true }],
  ['systems/inference/serving-models', 'infer tiny', {}],
  ['systems/market/README', 'run first-market.yaml', { needsReport: true }],
  ['systems/peers/README', 'run three-friends.yaml', {}],
  ['systems/peers/work', 'run plants.yaml', { setUp: `${writePlants} && ${packTrainer}`, pythonModule: 'numpy' }],
  ['systems/tunnels/README', 'run two-routes.yaml', {}],
];

/** Guides that make or continue a project, or share the runs of another test, with the file below test that runs them. */
export const otherGuides: Readonly<Record<string, string>> = {
  'start/break-a-training': 'docs/path.long.test.ts',
  'start/write-learning-actors': 'docs/path.long.test.ts',
  'start/attack-and-test': 'docs/path.long.test.ts',
  'start/deploy-your-actors': 'docs/path.long.test.ts',
  'start/from-flower': 'end-to-end/journeys/flower.long.test.ts',
  'learning/text': 'end-to-end/journeys/text.long.test.ts',
  'learning/trainers#Your own PyTorch `Dataset`': 'ml/data/trainer-dataset/guide.long.test.ts',
  'start/getting-started': 'install/getting-started.long.test.ts',
  'guides/hunting': 'examples/kv-store.long.test.ts',
  'guides/failures': 'examples/kv-store.long.test.ts',
  'learning/privacy#What updates leak': 'gallery.long.test.ts',
};
