/**
 * The short summary of a failed run: what broke, why, the warnings, and one next command. The full summary of
 * run-summary.ts is stored in the run's folder, and `--verbose` prints it.
 */
import { describeFinding, listActiveFaults, wrapped, type FailureReportInput } from '../judge/failure-report.ts';
import type { Finding } from '../judge/verdict.ts';
import { counted } from '../kernel/text/plain-words.ts';
import { describeOperations, findUnanswered } from '../run/call-outcomes.ts';
import type { RunResult } from '../run/result.ts';
import type { RunFlags } from '../terminal/surroundings.ts';
import {
  formatHeading,
  linkToReport,
  listCauses,
  listComparisons,
  listExits,
  listExpectations,
  listExpectationWarnings,
  listFigures,
  underHeading,
  type ExpectationLine,
} from './run-summary.ts';
import { indented, plain, yellow, type StyledLine } from './styled-lines.ts';

/** If more expectations than this have no finding, they are counted in one line. */
const otherExpectationsMax = 3;
/** The number of findings whose messages are shown. */
const explainedFindingsMax = 4;
const modelWarningsMax = 6;

type FailedRun = RunResult & { readonly failure: FailureReportInput };

/** Whether a run has failed. One that was cut short has not, and its user wants to see the results so far. */
export function hasShortSummary(result: RunResult): result is FailedRun {
  return result.failure !== undefined && !['interrupted', 'aborted', 'invalid'].includes(result.verdict.verdict);
}

/** `detailsFile` has the full summary. A replay stores none. */
export function summariseFailure(result: FailedRun, flags: RunFlags, detailsFile: string | undefined): StyledLine[] {
  const { verdict, failure, folder, needLines, notes = [], disclosures = [] } = result;
  const happened = [...listFigures(result, listOperations(verdict)), ...listComparisons(result, flags)];
  return [
    plain(''),
    formatHeading(verdict),
    ...listFindings(failure.findings, listExpectations(result)),
    ...(needLines === undefined ? listActiveFaults(failure.faults).map(plain) : listCauses(result)),
    ...underHeading('happened:', happened.map(indented)),
    ...listExits(verdict),
    ...listExpectationWarnings(verdict),
    ...listModelWarnings(result).map(yellow),
    ...disclosures.map(yellow),
    ...(folder === null ? [] : notes.map(plain)),
    { text: `Next: ${chooseNextCommand(failure)}`, style: 'cyan' },
    plain(`Details: ${detailsFile === undefined ? '' : `${detailsFile}, or `}add --verbose`),
    ...linkToReport(result),
  ];
}

/**
 * The findings, each below the expectation that it breaks. Only the first and most severe one has its facts. A crash or
 * a stall breaks no expectation, and so has a line of its own.
 */
function listFindings(findings: readonly Finding[], expectations: readonly ExpectationLine[]): StyledLine[] {
  // Several nodes may break the same property.
  const distinct = [...Map.groupBy(findings, ({ property, message }) => property || message).values()];
  const explained = distinct.slice(0, explainedFindingsMax).map((group) => withoutRepetition(group[0]!, findings[0]!));
  const explain = (finding: Finding, kind?: string): string[] =>
    // The message of `atEnd` has the final value, which its place and its fact would only repeat.
    finding === explained[0] && (kind !== 'atEnd' || finding.class === 'crash')
      ? describeFinding(finding)
      : wrapped(finding.message.split('\n')[0]!, '  ', 3);

  const rankOf = ({ name }: ExpectationLine): number => findings.findIndex(({ property }) => property === name);
  const broken = expectations.filter((line) => rankOf(line) >= 0).sort((a, b) => rankOf(a) - rankOf(b));
  const others = expectations.filter((line) => rankOf(line) < 0);
  const brokenLines = broken.flatMap((line) => {
    const finding = explained.find(({ property }) => property === line.name);
    const reasons = finding === undefined ? [] : explain(finding, line.kind);
    return [line, ...reasons.map((reason) => plain(`    ${reason}`))];
  });
  const [first, ...later] = explained.map((finding) => (finding.property === '' ? explain(finding) : []));
  // A finding of an expectation has that expectation's line at least.
  const hiddenCount = distinct.slice(explainedFindingsMax).filter(([finding]) => finding!.property === '').length;
  const ending = hiddenCount === 0 ? [] : [`… and ${counted(hiddenCount, 'more finding')}`];
  return [
    ...(first ?? []).map(plain),
    ...underHeading('expected:', [...countIfMany(others), ...brokenLines]),
    ...underHeading('also found:', [...later.flat(), ...ending].map(indented)),
  ];
}

/** A finding without what the lines above it say: the name of its expectation, and the reason of a stall. */
function withoutRepetition(finding: Finding, first: Finding): Finding {
  const message = finding.message.replace(`the expectation "${finding.property}"`, 'it');
  const stallReason = /had not finished when (.*)/u.exec(first.message)?.[1];
  return { ...finding, message: stallReason === undefined ? message : message.replace(` because ${stallReason}`, '') };
}

function countIfMany(others: readonly ExpectationLine[]): readonly StyledLine[] {
  if (others.length <= otherExpectationsMax) return others;
  const byStatus = Map.groupBy(others, ({ status }) => (status === 'unexercised' ? 'not exercised' : status));
  const counts = Array.from(byStatus, ([status, lines]) => `${lines.length} ${status}`);
  return [indented(`${others.length} expectations without a failure: ${counts.join(', ')}`)];
}

/** How the calls of each operation ended, if some operation has stopped working or has never worked. */
function listOperations({ operations = {} }: RunResult['verdict']): string[] {
  const { ever, afterFaults } = findUnanswered(operations);
  return ever.length + afterFaults.length === 0 ? [] : describeOperations(operations);
}

function listModelWarnings({ resultLines = [], artifactLines = [], statisticsLines = [] }: RunResult): string[] {
  const lines = [...resultLines, ...artifactLines, ...statisticsLines].map((line) => line.trim());
  const warnings = [...new Set(lines.filter((line) => line.startsWith('warning: ')))];
  const hidden = warnings.splice(modelWarningsMax).length;
  return hidden === 0 ? warnings : [...warnings, `… and ${counted(hidden, 'more warning')}`];
}

/**
 * `why`, where it can explain the failure. Otherwise the first command of the report, which replays the run, or repeats
 * a direct run in the simulator.
 */
function chooseNextCommand({ commands }: FailureReportInput): string {
  const [, command] = commands.find(([, line]) => line.startsWith('npx orrery why ')) ?? commands[0]!;
  return command;
}
