/** The result of each line under `expect` and of each `always` of programs, for the summary at the end of a run. */
import { evaluationOptions, programInvariantsOf } from '../scenario/properties/evaluation-options.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import type { FinishedRun } from './judged-run.ts';
import type { ExpectationResult } from './result.ts';

export function expectationResults(
  scenario: ResolvedScenario,
  registry: Registry,
  run: FinishedRun,
): ExpectationResult[] {
  const stated = statedResults(scenario, registry, run);
  const programInvariants = programInvariantsOf(scenario, registry);
  const unstated = programInvariants.filter((name) => stated.every((line) => line.name !== name));
  return [...stated, ...unstated.map((name) => invariantResult(name, run))].map((line) => {
    const isCounted = line.kind === 'always' && line.status === 'met' && programInvariants.includes(line.name);
    const judgement = run.evidence.expectations.find(({ name }) => name === line.name);
    const isOnlyBeforeFaults =
      line.status === 'met' && judgement?.isJudged === true && judgement.isJudgedAfterFault === false;
    return {
      ...line,
      ...(isCounted && { checks: run.timesApplied?.get(line.name) ?? 0 }),
      ...(isOnlyBeforeFaults && { isOnlyBeforeFaults }),
    };
  });
}

function invariantResult(name: string, { summary, complete }: FinishedRun): ExpectationResult {
  const line = { kind: 'always', name };
  if (summary.findings.some(({ property }) => property === name)) return { ...line, status: 'failed' };
  if (!complete) return { ...line, status: 'undecided' };
  return { ...line, status: summary.unexercised.includes(name) ? 'unexercised' : 'met' };
}

function statedResults(scenario: ResolvedScenario, registry: Registry, run: FinishedRun): ExpectationResult[] {
  const { findings, sometimes } = run.summary;
  return evaluationOptions(scenario, registry).expectations.map(({ property: { kind, name }, breaks }, index) => {
    const written = scenario.expect[index]!;
    const { isAtEnd = false, baseline } = 'measure' in written ? written : {};
    const line = {
      kind: breaks ? 'breaks' : kind,
      name,
      ...(isAtEnd && { kind: 'atEnd' }),
      ...(baseline?.value !== undefined && { baseline: baseline.value }),
    };
    const finding = findings.find(({ property }) => property === name);
    if (finding !== undefined) return { ...line, status: finding.class === 'vacuous' ? 'unexercised' : 'failed' };
    if (line.kind === 'sometimes' && (sometimes[name] ?? 0) > 0) return { ...line, status: 'met' };
    if (!run.complete) return { ...line, status: 'undecided' };
    // With drawn faults, a `sometimes` that never held has no finding.
    return { ...line, status: line.kind === 'sometimes' ? 'unexercised' : 'met' };
  });
}
