/** Adds to the finds of a hunt under attacks on learning what their control runs show. */
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { shownFailuresMax } from '../../../report/hunt/digest-text.ts';
import type { DigestFailure, ScenarioDigest } from '../../../report/hunt/digest.ts';
import { countLadderSeeds, listLadderAttacks } from '../../../scenario/faults/attack-ladder.ts';
import type { HuntReport, HuntSession } from '../../hunt-session.ts';

type FailedRun = HuntReport['failedRuns'][number][number];

/** The controls of one find get the time of this many runs. */
const runsPerFind = 4;

/** The digests with controls for the first failures of each scenario that has attacks on learning. */
export async function addAttackControls(
  digests: readonly ScenarioDigest[],
  failedRuns: HuntReport['failedRuns'],
  session: HuntSession,
): Promise<ScenarioDigest[]> {
  const completed = [...digests];
  for (const [index, digest] of digests.entries()) {
    const { scenario, registry, root } = session.planned[index]!.subject;
    const isAttacked = countLadderSeeds(root, registry) > 0 || listLadderAttacks(scenario, registry).length > 0;
    if (isAttacked) completed[index] = await addControls(digest, failedRuns[index]!, session);
  }
  return completed;
}

/** `failedRuns` has one run for each failure of the digest. */
async function addControls(
  digest: ScenarioDigest,
  failedRuns: readonly FailedRun[],
  session: HuntSession,
): Promise<ScenarioDigest> {
  const failures = [...digest.failures];
  for (const [place, run] of failedRuns.slice(0, shownFailuresMax).entries()) {
    const failure = failures[place]!;
    // A crash may be a step that never ends, which nothing could stop in this process.
    if (session.settings.signal.aborted || !['fail', 'stalled'].includes(failure.verdict)) continue;
    failures[place] = { ...failure, controls: await runControls(failure, run, session) };
  }
  return { ...digest, failures };
}

async function runControls({ property }: DigestFailure, run: FailedRun, session: HuntSession): Promise<string[]> {
  // Most hunts run no scenario in this process, and so do not load these modules.
  const { runAttackControls } = await import('../../../analysis/explain/attack-controls.ts');
  const { findSubject } = await import('../../../analysis/explain/subject.ts');
  const { startBackends } = await import('../../../compute/backends.ts');
  const { installNodeTripwires } = await import('../../../platform/tripwires.ts');
  const { hidingUserLogs } = await import('../../../platform/user-logs.ts');

  const { dataFolder, timeMsMax, signal: interrupted } = session.settings;
  const signal = AbortSignal.any([interrupted, AbortSignal.timeout(Math.ceil(runsPerFind * timeMsMax))]);
  try {
    const found = await findSubject({
      ...run,
      systems: session.systems,
      dataFolder,
      opening: { isHunt: true, signal },
    });
    if (found.kind !== 'found') return [];
    installNodeTripwires();
    await startBackends();
    return await hidingUserLogs(() => runAttackControls({ ...found.subject, property, signal }));
  } catch (error) {
    // Trouble in a control must not replace the result of the hunt.
    return [`the controls could not be run: ${error instanceof Error ? error.message : String(error)}`];
  } finally {
    await stopIdlePrograms();
  }
}
