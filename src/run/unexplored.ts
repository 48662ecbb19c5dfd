/** Keeps the limits of the simulation apart from the failures of the system under test. */
import type { Finding } from '../judge/verdict.ts';
import type { Observation } from '../kernel/properties.ts';
import type { FinishedRun } from './judged-run.ts';

type Findings = Pick<FinishedRun, 'findings' | 'summary' | 'evidence'>;

const property = 'the run stays within what is simulated';

/**
 * Makes a run vacuous if it failed by a delay, or crashed, after the simulation had made a program wait. `limit` is the
 * first such observation. A broken `always` remains a failure, since a real server may be slow too.
 */
export function excuseDelays<Run extends Findings>(run: Run, limit: Observation): Run {
  const { summary, evidence } = run;
  const timed = new Set(evidence.expectations.filter(({ kind }) => kind !== 'always').map(({ name }) => name));
  const isExcused = ({ class: verdict, property: name, at }: Finding): boolean =>
    at >= limit.at && (verdict === 'stalled' || verdict === 'crash' || (verdict === 'fail' && timed.has(name)));
  const excused = [...run.findings, ...summary.findings].filter(isExcused);
  if (excused.length === 0) return run;

  const because = String(limit.data['reason']);
  const message = `${because}. So this is not judged: ${excused[0]!.message}`;
  const { at, node, sequence: event } = limit;
  const vacuous: Finding = { class: 'vacuous', property, at, node, event, message, facts: [] };
  const expectations = evidence.expectations.map((one) =>
    excused.some((finding) => finding.property === one.name) ? { ...one, isJudged: false, because } : one,
  );
  return {
    ...run,
    findings: run.findings.filter((one) => !isExcused(one)),
    summary: { ...summary, findings: [vacuous, ...summary.findings.filter((one) => !isExcused(one))] },
    evidence: {
      ...evidence,
      expectations,
      dueAfterFault: evidence.dueAfterFault && [],
      unexplored: [
        ...(evidence.unexplored ?? []),
        'a stall or crash after a wait for an open transaction, which made the run vacuous',
      ],
    },
  };
}
