/** How the first commands of each guide are tested. A guide is named by its path below docs, without the ending. */

/** What a guide assumes of its reader's folder, beside its own files. */
export interface Preparation {
  /** The page whose files the reader has saved. */
  readonly filesOf?: string;
  /** A command of the shell. `$CHECKOUT` is the repository. */
  readonly setUp?: string;
  /** Text after each command, which ends a server. */
  readonly suffix?: string;
  readonly pythonModule?: string;
  /** Whether the page shows a table that the writer of the run's report prints. */
  readonly needsReport?: boolean;
}

const untilServing =
  '> ui.log 2>&1 & while kill -0 $! && ! grep -q ^ui= ui.log; do sleep 1; done; kill $!; wait; cat ui.log';

const writePlants = `node -p "require('$CHECKOUT/test/support/networks/bundles.ts').plantsTable" > plants.csv`;
const packTrainer = 'cp "$CHECKOUT"/test/end-to-end/journeys/bundle-trainer.py train.py && tar -cf code.tar train.py';

/** The guides that heads.long.test.ts and heads-of-others.long.test.ts follow with the packed package. */
export const followedGuides: Readonly<Record<string, Preparation>> = {
  'start/first-role': {},
  'guides/charts': { filesOf: 'start/first-role' },
  'guides/checking': { filesOf: 'guides/roles' },
  'guides/coverage': {},
  'guides/devices': {},
  'guides/exploring': { setUp: 'npx orrery run aggregator-replaced --no-report', suffix: ` --port 0 ${untilServing}` },
  'guides/intruder': {},
  'guides/kv-store': {},
  'guides/machines': {},
  'guides/many-machines': { filesOf: 'systems/learning/rounds' },
  'guides/membership': {},
  'guides/operations': {},
  'guides/programs': {},
  'guides/ready-checkers': {},
  'guides/roles': {},
  'guides/searching': { setUp: 'cp "$CHECKOUT"/test/canaries/small/two-phase/* .' },
  'guides/state': {},
  'guides/studies': { setUp: 'cp node_modules/orrery/dist/examples/kv-store/* .' },
  'guides/vault': {},
  'guides/verifying': {},
  'guides/why': {},
  'learning/algorithms': {},
  'learning/checkpoints': {},
  'learning/compression': {},
  'learning/consent': {},
  'learning/evaluation': { setUp: 'cp -r node_modules/orrery/scenarios/data/hospitals .', needsReport: true },
  'learning/large-trainings': { filesOf: 'operate/live' },
  'learning/laws': { filesOf: 'start/write-learning-actors' },
  'learning/models': {},
  'learning/own-jobs': {},
  'learning/own-sites': {},
  'learning/privacy': {},
  'learning/robust-learning': {},
  'learning/secure-aggregation': {},
  'learning/strategies': {},
  'learning/trainers': { pythonModule: 'numpy' },
  'learning/tuning': {},
  'learning/ways-of-training': { needsReport: true },
  'operate/abuse-controls': {},
  'operate/live': {},
  'operate/proxies': {},
};

/** Guides that repeat or use the run of one of `followedGuides`, in whose test the same reader follows them. */
export const continuingGuides: Readonly<Record<string, string>> = {
  'guides/exports': 'start/first-role',
  'guides/runs': 'start/first-role',
  'learning/artifacts': 'learning/privacy',
  'operate/live-journals': 'operate/live',
};

/**
 * The guides in docs/systems that heads-of-systems.long.test.ts and try-it.long.test.ts follow. Most other guides there
 * need a live network or a capture of packets.
 */
export const followedSystemGuides: Readonly<Record<string, Preparation>> = {
  'systems/chain/ledger': {},
  'systems/chain/light-clients': {},
  'systems/chain/pausing': {},
  'systems/inference/language-models': {},
  'systems/inference/placement': {},
  'systems/inference/receipts': {},
  'systems/learning/rounds': {},
  'systems/market/data-products': {},
  'systems/market/economics': {},
  'systems/market/roles': { needsReport: true },
  'systems/market/useful-work': { setUp: 'echo {} > package.json && npx orrery chain init --market' },
  'systems/market/vm': { setUp: 'mkdir examples && cp -r "$CHECKOUT"/examples/contracts examples' },
  'systems/peers/bundles': { setUp: `${writePlants} && ${packTrainer}`, pythonModule: 'numpy' },
  'systems/peers/chat': {},
  'systems/peers/handshakes': {},
  'systems/swarm/all-reduce': {},
  'systems/swarm/distributed-checkpoints': {},
  'systems/swarm/gossip-averaging': {},
  'systems/tunnels/carrying': {},
  'systems/tunnels/redundancy': {},
  'systems/tunnels/transport-manager': {},
};

/** Guides that make or continue a project, or share the runs of another test, with the file below test that runs them. */
export const otherGuides: Readonly<Record<string, string>> = {
  'start/break-a-training': 'docs/path.long.test.ts',
  'start/write-learning-actors': 'docs/path.long.test.ts',
  'start/attack-and-test': 'docs/path.long.test.ts',
  'start/deploy-your-actors': 'docs/path.long.test.ts',
  'start/from-flower': 'end-to-end/journeys/flower.long.test.ts',
  'learning/text': 'end-to-end/journeys/text.long.test.ts',
  'learning/datasets': 'ml/data/trainer-dataset/guide.long.test.ts',
  'start/getting-started': 'install/getting-started.long.test.ts',
  'guides/hunting': 'examples/kv-store.long.test.ts',
  'guides/shrinking': 'examples/kv-store.long.test.ts',
  'learning/leakage': 'gallery.long.test.ts',
  'guides/services': 'support/programs/starters.ts',
};
