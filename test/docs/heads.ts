/** How the first commands of each guide are tested. A guide is named by its path below docs, without the ending. */

/** What a guide assumes of its reader's folder, beside its own files. */
export interface Preparation {
  /** The page whose files the reader has saved. */
  readonly filesOf?: string;
  /** A command of the shell. `$CHECKOUT` is the repository. */
  readonly setUp?: string;
  /** Text after each command, which shortens it or ends a server. */
  readonly suffix?: string;
  readonly pythonModule?: string;
}

const store = { setUp: 'cp node_modules/orrery/dist/examples/kv-store/* .' };
const untilServing =
  '> ui.log 2>&1 & while kill -0 $! && ! grep -q ^ui= ui.log; do sleep 1; done; kill $!; wait; cat ui.log';

/** The guides that heads.long.test.ts follows with the packed package. */
export const followedGuides: Readonly<Record<string, Preparation>> = {
  'start/first-role': {},
  'guides/checking': { filesOf: 'guides/roles' },
  'guides/coverage': {},
  'guides/devices': {},
  'guides/exploring': { setUp: 'npx orrery run kill-five-workers --no-report', suffix: `--port 0 ${untilServing}` },
  'guides/exports': { filesOf: 'start/first-role', setUp: 'npx orrery run ping.yaml --no-report' },
  'guides/hunting': store,
  'guides/intruder': {},
  'guides/machines': {},
  'guides/many-machines': { filesOf: 'systems/learning/rounds' },
  'guides/membership': {},
  'guides/operations': {},
  'guides/programs': {},
  'guides/ready-checkers': {},
  'guides/roles': {},
  'guides/runs': { filesOf: 'start/first-role' },
  'guides/searching': { setUp: 'cp "$CHECKOUT"/canaries/small/two-phase/* .' },
  'guides/shrinking': store,
  'guides/state': {},
  'guides/studies': store,
  'guides/vault': {},
  'guides/verifying': {},
  'guides/why': {},
  'learning/artifacts': { setUp: 'npx orrery run budget-runs-out --no-report' },
  'learning/checkpoints': {},
  'learning/compression': {},
  'learning/evaluation': { setUp: 'cp -r node_modules/orrery/scenarios/data/hospitals .' },
  'learning/large-trainings': { filesOf: 'operate/live' },
  'learning/leakage': { suffix: '--grid small' },
  'learning/models': {},
  'learning/privacy': {},
  'learning/robust-learning': {},
  'learning/secure-aggregation': {},
  'learning/strategies': {},
  'learning/trainers': { pythonModule: 'numpy' },
  'learning/ways-of-training': {},
  'operate/abuse-controls': {},
  'operate/live': {},
  'operate/live-journals': { filesOf: 'operate/live' },
  'operate/proxies': {},
};

/** Guides that need a registry, a checkout, the reader's data or running nodes, with the test of their commands. */
export const otherGuides: Readonly<Record<string, string>> = {
  'start/from-flower': 'end-to-end/journeys/flower.long',
  'start/getting-started': 'install/getting-started.long',
  'guides/known-faults': 'canaries/known-faults',
  'guides/kv-store': 'examples/kv-store.long',
  'guides/package-bugs': 'programs/package-bugs.long',
  'guides/services': 'programs/services/guide.long',
  'learning/accelerators': 'end-to-end/webgpu.long',
  'learning/consent': 'apps/learning/cli/personal-data',
  'learning/data': 'apps/learning/data/own-data.long',
  'learning/federation': 'end-to-end/deployed/federation.long',
  'learning/site-policy': 'end-to-end/journeys/sites.long',
  'learning/statistics': 'end-to-end/journeys/sites.long',
  'operate/joining': 'end-to-end/deployed/federation.long',
  'operate/launch': 'assets/operator/launch.long',
  'operate/node-api': 'api/clients.long',
  'operate/operating': 'assets/operator/launch.long',
  'operate/outside-software': 'analysis/queue/tls-plan.long',
  'operate/recovery': 'end-to-end/recovery.long',
  'operate/runbook': 'assets/operator/launch.long',
  'operate/soak': 'run/soak/run-soak.long',
  'operate/trainings': 'end-to-end/deployed/federation.long',
};
