/**
 * Distinguishes failures of the system under test from stalls and crashes that a limit of the simulated database may
 * have caused, by making a query wait for another connection's transaction.
 */
import type { Finding } from '../judge/verdict.ts';
import type { Observation } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import { blockedKind, limitedKind, noCrashName } from '../kernel/user-code/program-lines.ts';
import type { FinishedRun } from './judged-run.ts';

type Judged = Pick<FinishedRun, 'findings' | 'summary' | 'evidence' | 'complete' | 'virtualUs' | 'activeFaults'>;

const property = 'the run stays within what is simulated';
const blockProperty = 'no request waits for its own transaction';
const unexplored = 'a stall or crash while a query waited for the transaction of another connection';
/** A crash this long after a wait may still be due to it. */
const aftermathUs = 2_000_000;
/** A block that is this old at the end of a run is taken to last. A younger one may be a slow transaction. */
const lastingBlockUs = 10_000_000;

/** Each wait lasts until the next observation of its node: the end of the wait, or the node's stop. */
function listWaits(all: readonly Observation[], kind: string): { start: Observation; endUs: Micros }[] {
  const observations = all.filter((one) => one.kind === kind || one.kind.startsWith('world-'));
  return observations.flatMap((start, index) => {
    if (start.kind !== kind || start.data['isWaiting'] !== true) return [];
    const end = observations.slice(index + 1).find(({ node }) => node === start.node);
    return [{ start, endUs: end?.at ?? Infinity }];
  });
}

/** Adds a query that stayed blocked by its own program to the first finding that it may explain. */
function explainByBlock<Run extends Judged>(run: Run, { at, data }: Observation): Run {
  const first = [...run.findings, ...run.summary.findings].find((finding) => finding.at >= at);
  const explain = (finding: Finding): Finding =>
    finding !== first ? finding : { ...finding, message: `${finding.message}; ${String(data['reason'])}` };
  const summary = { ...run.summary, findings: run.summary.findings.map(explain) };
  return { ...run, findings: run.findings.map(explain), summary };
}

/** Fails a run that has a lasting block and unanswered calls, unless it has failed already or a fault still acts. */
function judgeBlock<Run extends Judged>(run: Run, block: Observation, hasSimulatedWait: boolean): Run {
  const { summary, evidence } = run;
  const { at, node, sequence: event, data } = block;
  const isLasting = run.complete && run.activeFaults.length === 0 && run.virtualUs - at >= lastingBlockUs;
  const hasOpenCalls = Object.values(evidence.operations).some(
    ({ before, during, after }) => before.open + during.open + after.open > 0,
  );
  const hasFailed = [...run.findings, ...summary.findings].some((finding) => finding.class !== 'vacuous');
  if (hasSimulatedWait || hasFailed || !isLasting || !hasOpenCalls) return explainByBlock(run, block);

  const message = String(data['reason']);
  const failure: Finding = { class: 'fail', property: blockProperty, at, node, event, message, facts: [] };
  return { ...run, summary: { ...summary, findings: [failure, ...summary.findings] } };
}

/**
 * Makes a run vacuous if a simulated wait may explain its stall, crash or missed call. Wrong results remain failures,
 * since a real server may be slow too. `observations` are the `waitObservations` of the `JudgedRun`.
 */
export function excuseDelays<Run extends Judged>(judged: Run, observations: readonly Observation[]): Run {
  const block = listWaits(observations, blockedKind).find(({ endUs }) => endUs === Infinity)?.start;
  const waits = listWaits(observations, limitedKind);
  const hasSimulatedWait = waits.some(({ endUs }) => endUs === Infinity);
  const run = block === undefined ? judged : judgeBlock(judged, block, hasSimulatedWait);
  const { summary, evidence } = run;
  const settledUs = observations.find(({ kind }) => kind === 'world-settled')?.at ?? 0;
  const kinds = new Map(evidence.expectations.map(({ name, kind }) => [name, kind]));

  const findExcuse = ({ class: verdict, property: name, at }: Finding): Observation | undefined => {
    const isLate = verdict === 'stalled' || (verdict === 'fail' && (kinds.get(name) ?? 'always') !== 'always');
    const isCrash = verdict === 'crash' || (verdict === 'fail' && name === noCrashName);
    if (!isLate && !isCrash) return undefined;

    // A block that lasts is real, unless its transaction may be in a simulated wait.
    if (block !== undefined && block.at <= at && !isCrash) return waits.find(({ endUs }) => endUs >= at)?.start;

    // A system has to recover from waits that ended before it settled.
    const sinceUs = isCrash ? at - aftermathUs : name.endsWith('recovers') ? settledUs : 0;
    return waits.find(({ start, endUs }) => start.at <= at && endUs >= sinceUs)?.start;
  };
  const excused = [...run.findings, ...summary.findings].filter(findExcuse);
  const [first] = excused;
  if (first === undefined) return run;

  const { at, node, sequence: event, data } = findExcuse(first)!;
  const because = String(data['reason']);
  const message = `${because}. So this is not judged: ${first.message}`;
  const vacuous: Finding = { class: 'vacuous', property, at, node, event, message, facts: [] };
  const remains = (finding: Finding): boolean => !excused.includes(finding);
  const expectations = evidence.expectations.map((one) =>
    excused.some((finding) => finding.property === one.name) ? { ...one, isJudged: false, because } : one,
  );
  return {
    ...run,
    findings: run.findings.filter(remains),
    summary: { ...summary, findings: [vacuous, ...summary.findings.filter(remains)] },
    evidence: {
      ...evidence,
      expectations,
      dueAfterFault: evidence.dueAfterFault && [],
      unexplored: [...(evidence.unexplored ?? []), unexplored],
    },
  };
}
