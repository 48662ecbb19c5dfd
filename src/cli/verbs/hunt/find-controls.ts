/** Adds to the result of a hunt under attacks on learning the worst case of its rule, and what control runs show. */
import type { Planned } from '../../../analysis/hunt/plan.ts';
import { mayLearnBadly, type Evidence } from '../../../analysis/results/evidence.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { shownFailuresMax } from '../../../report/hunt/digest-text.ts';
import type { DigestFailure, ScenarioDigest } from '../../../report/hunt/digest.ts';
import { addWorstCase } from '../../../report/hunt/worst-case.ts';
import { countLadderSeeds, listAttacksOnLearning } from '../../../scenario/faults/attack-ladder.ts';
import type { HuntReport, HuntSession } from '../../hunt-session.ts';

type FailedRun = HuntReport['failedRuns'][number][number];

/** The controls of one find get the time of this many runs. */
const runsPerFind = 4;

/** Whether the runs of a scenario attack its learning, by a written attack or by one that each seed chooses. */
export function isHuntOfAttacks({ scenario, registry, root }: Planned['subject']): boolean {
  return countLadderSeeds(root, registry) > 0 || listAttacksOnLearning(scenario, registry).length > 0;
}

/** The digests with controls for the first failures of each attacked scenario, or for its baseline if it has none. */
export async function addAttackControls(
  digests: readonly ScenarioDigest[],
  failedRuns: HuntReport['failedRuns'],
  evidence: readonly Evidence[],
  session: HuntSession,
): Promise<ScenarioDigest[]> {
  const completed = [...digests];
  for (const [index, given] of digests.entries()) {
    const { scenario, subject, worstCase } = session.planned[index]!;
    const digest = addWorstCase(given, worstCase, scenario);
    if (!isHuntOfAttacks(subject)) continue;
    completed[index] =
      digest.verdict === 'clean'
        ? await addLowBaseline(digest, subject, evidence[index]!, session)
        : await addControls(digest, failedRuns[index]!, session);
  }
  return completed;
}

async function addLowBaseline(
  digest: ScenarioDigest,
  subject: Planned['subject'],
  evidence: Evidence,
  session: HuntSession,
): Promise<ScenarioDigest> {
  if (!mayLearnBadly(evidence)) return digest;
  const warnings = await runHere(session, async (signal) => {
    const { warnOfLowBaseline } = await import('../../../analysis/explain/attack-controls.ts');
    const warning = await warnOfLowBaseline({ ...subject, signal }, evidence);
    return warning === undefined ? [] : [warning];
  });
  return warnings.length === 0
    ? digest
    : { ...digest, facts: [{ label: 'warning', parts: warnings }, ...digest.facts] };
}

/** `failedRuns` has one run for each failure of the digest that a run has shown. */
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
    const controls = [...(failure.controls ?? []), ...(await runControls(failure, run, session))];
    failures[place] = { ...failure, controls };
  }
  return { ...digest, failures };
}

function runControls({ property }: DigestFailure, run: FailedRun, session: HuntSession): Promise<string[]> {
  return runHere(session, async (signal) => {
    const { runAttackControls } = await import('../../../analysis/explain/attack-controls.ts');
    const { findSubject } = await import('../../../analysis/explain/subject.ts');
    const { systems, settings } = session;
    const opening = { isHunt: true, signal };
    const found = await findSubject({ ...run, systems, dataFolder: settings.dataFolder, opening });
    return found.kind === 'found' ? runAttackControls({ ...found.subject, property, signal }) : [];
  });
}

/** Prepares this process to run scenarios, and returns the lines of `control`. */
async function runHere(session: HuntSession, control: (signal: AbortSignal) => Promise<string[]>): Promise<string[]> {
  // Most hunts run no scenario in this process, and so do not load these modules.
  const { startBackends } = await import('../../../compute/backends.ts');
  const { installNodeTripwires } = await import('../../../platform/tripwires.ts');
  const { hidingUserLogs } = await import('../../../platform/user-logs.ts');

  const { timeMsMax, signal: interrupted } = session.settings;
  const signal = AbortSignal.any([interrupted, AbortSignal.timeout(Math.ceil(runsPerFind * timeMsMax))]);
  try {
    installNodeTripwires();
    await startBackends();
    return await hidingUserLogs(() => control(signal));
  } catch (error) {
    // Trouble in a control must not replace the result of the hunt.
    return [`the controls could not be run: ${error instanceof Error ? error.message : String(error)}`];
  } finally {
    await stopIdlePrograms();
  }
}
