/**
 * A process of a live run that hosts one node or several: the module that the run forks.
 *
 * It ends when its run is gone for any reason, so that no node is ever left behind.
 */
import { ownThreadRunners } from '../../compute/own-thread.ts';
import { ProgramRunner } from '../../compute/program-runner.ts';
import { cachedRunners, computeThreads } from '../../compute/task-runners.ts';
import { present } from '../../kernel/assert.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { findAbort } from '../../kernel/verdicts/aborts.ts';
import { readNetwork } from '../../live/service/network/network-file.ts';
import { spareMemory } from '../../live/service/start/spare-memory.ts';
import { installNodeTripwires } from '../../platform/tripwires.ts';
import { logToParent } from '../../platform/user-logs.ts';
import { ownRolesOf } from '../../scenario/roles/role-files.ts';
import { programOfNodes } from '../../scenario/subprocesses/programs.ts';
import { systemsOnDemand as systems } from '../../scenario/systems-on-demand.ts';
import { LocalLauncher } from './local-launcher.ts';
import type { FromNodeProcess, ToNodeProcess } from './process-messages.ts';
import { isJudged, VitalsWatcher } from './vitals.ts';

let launcher: LocalLauncher | undefined;
let measure: ((collects: boolean) => void) | undefined;
const secrets = new Map<NodeId, Uint8Array>();

function say(message: FromNodeProcess): void {
  process.send?.(message);
}

async function host({ networkFile, folder, pack, isSoaked }: Extract<ToNodeProcess, { kind: 'host' }>): Promise<void> {
  installNodeTripwires();
  logToParent('node');
  const { network, scenarioFile } = await readNetwork(networkFile, systems);
  spareMemory();
  const program = new ProgramRunner(programOfNodes(network.scenario, network.registry, scenarioFile));
  const pool = computeThreads(
    1,
    ownRolesOf(network.scenario, scenarioFile),
    pack === 1,
    Object.keys(network.scenario.nodes),
  );
  // Several nodes must not wait for one that trains.
  const runnerFor = pack === 1 ? ownThreadRunners(pool) : cachedRunners(pool);
  const watcher = isSoaked ? new VitalsWatcher(network.now) : undefined;
  measure =
    watcher &&
    ((collects) => {
      say({ kind: 'measured', heardAt: network.now(), vitals: watcher.sample(collects) });
      launcher?.expectGarbage(); // At a slow pace, the blobs that wait for their collection would look like a leak.
    });
  launcher = new LocalLauncher({
    network,
    folder,
    secrets,
    ...(watcher === undefined ? {} : { journaling: { watcher, isJournaled: isJudged } }),
    runnerFor: program.beside(runnerFor),
    closed: () => program.close(),
    hear: (node, report) => {
      // A soak shows no observations, and reads them from the journals.
      if (!isSoaked || report.kind !== 'observed' || report.awaits !== null) say({ kind: 'report', node, report });
    },
  });
  say({ kind: 'ready' });
}

async function carryOut(
  message: Exclude<ToNodeProcess, { kind: 'host' | 'leave' | 'order' | 'measure' }>,
): Promise<void> {
  const here = present(launcher, 'the network');
  const { node } = message;
  if (message.kind === 'kill') return here.kill(node);
  if (message.kind === 'stop') return here.stop(node);
  secrets.set(node, message.secret);
  return here.start(node, message.standing);
}

process.on('message', (message: ToNodeProcess) => {
  if (message.kind === 'host') void host(message);
  else if (message.kind === 'order') launcher?.order(message.node, message.order);
  else if (message.kind === 'measure') measure?.(message.collects);
  else if (message.kind === 'leave') void (launcher?.close() ?? Promise.resolve()).then(() => process.exit(0));
  else {
    const { node } = message;
    carryOut(message).then(
      () => say({ kind: 'done', node, words: '' }),
      (error: unknown) => {
        const words = error instanceof Error ? error.message : String(error);
        say({ kind: 'done', node, words, abort: findAbort(error) });
      },
    );
  }
});
process.on('disconnect', () => process.exit(0));
// The run alone decides when its nodes end: a terminal's Ctrl-C and its closing reach every process of its group, and
// so does the SIGTERM of `timeout` and of supervisors.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
