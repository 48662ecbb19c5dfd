/**
 * Runs the controls of an attack on learning, which distinguish a flawed rule from a hard task.
 *
 * The baseline shows what the training reaches undisturbed. If the run with dead attackers fails too, the loss of their
 * data is enough to explain the failure. If the reference rule fails too, the attack is too strong for more than one rule.
 * A control counts only if it fails in the same way (control-ends.ts).
 */
import type { ReferenceRule } from '../../authoring/actors/system.ts';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import type { Fault } from '../../faults/faults.ts';
import { measureWords } from '../../judge/measures.ts';
import { RunAborted } from '../../kernel/verdicts/aborts.ts';
import { startMergeWatch } from '../../run/attack-watch.ts';
import { baselineOf, needsBaseline } from '../../run/baseline.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd, TrialRunner, type TrialOptions } from '../../run/trial.ts';
import { describeAttack, listAttacksOnLearning } from '../../scenario/faults/attack-ladder.ts';
import type { Registry } from '../../scenario/registry.ts';
import {
  withoutAttackers,
  type MeasureExpectation,
  type ResolvedScenario,
  type Wrap,
} from '../../scenario/resolved.ts';
import { refusalOfVariants } from '../../scenario/subprocesses/programs.ts';
import { baselineGapMax, findLowestQuality, findUnusedRule, type Evidence } from '../results/evidence.ts';
import { describeFinding, describeOtherEnd, type WantedFailure } from './control-ends.ts';

/** A run that has failed. `property` is empty if the failure concerns no property, as with a stall. */
export interface AttackedRun extends Pick<TrialOptions, 'registry' | 'files' | 'signal'> {
  readonly scenario: ResolvedScenario;
  readonly property: string;
}

interface Control {
  readonly title: string;
  readonly scenario: ResolvedScenario;
  /** The conclusion if this control has the failure too. */
  readonly conclusion: string;
  readonly isOfOtherRule?: boolean;
}

interface ControlRunner {
  readonly execute: (scenario: ResolvedScenario) => Promise<Execution>;
  /** Runs the failing scenario, once. Only a control that misses the same expectation has to be compared with it. */
  readonly repeatFailure: () => Promise<Execution>;
  /** The measure that is shown if the failure is not a missed bound. */
  readonly quality: string;
  readonly signal: AbortSignal | undefined;
}

const deathsId = 'attackers-are-dead';

/** One line for each attack of the run, and one for each control. There are no lines without an attack on learning. */
export async function runAttackControls(run: AttackedRun): Promise<string[]> {
  const attacks = listAttacksOnLearning(run.scenario, run.registry);
  const lines = attacks.map((attack) => `the attack: ${describeAttack(attack, run.registry)}`);
  if (attacks.length === 0 || refusalOfVariants(run.files) !== undefined) return lines;

  const trials = new TrialRunner();
  const { registry, files, signal } = run;
  const options = { registry, files, quick: true, ...(signal && { signal }) };
  // All controls are held to the bound of the failing run, and not to a baseline under their own rule.
  const scenario = await trials.learnBaseline(run.scenario, options);
  const execute: ControlRunner['execute'] = async (control) =>
    trials.execute(control, { ...options, mergeWatch: await startMergeWatch() });
  let failed: Promise<Execution> | undefined;
  const repeatFailure = (): Promise<Execution> => (failed ??= execute(scenario));
  const runner = { execute, repeatFailure, quality: registry.progress?.quality ?? '', signal };
  const wanted = { property: run.property, bound: findMissedBound(scenario, run.property) };
  for (const control of listControls({ ...run, scenario }, attacks)) {
    lines.push(`${control.title}: ${await judgeControl(control, wanted, runner)}`);
  }
  return lines;
}

/**
 * A warning for a scenario whose runs have all passed, if its rule learns badly even without attackers. A bound relative
 * to the baseline is then easy to meet: a rule that ignores all updates loses nothing to any attack.
 */
export async function warnOfLowBaseline(
  { scenario, registry, files, signal }: Omit<AttackedRun, 'property'>,
  evidence: Evidence,
): Promise<string | undefined> {
  if (findUnusedRule(evidence) !== undefined) return undefined;
  const measure = registry.progress?.quality ?? '';
  const [mean] = listReferenceRules(scenario, registry, 0);
  if (mean === undefined || !needsBaseline(scenario) || refusalOfVariants(files) !== undefined) return undefined;

  const trials = new TrialRunner();
  const measureBaseline = async (sections: ResolvedScenario['sections']): Promise<number> => {
    const options = { registry, files, quick: true, ...(signal && { signal }) };
    const { outcome } = await trials.execute(baselineOf({ ...scenario, sections }), options);
    return signal?.aborted === true ? NaN : (outcome.measures[measure] ?? NaN);
  };
  try {
    const baselineWithMean = await measureBaseline(mean.sections);
    if (baselineWithMean - findLowestQuality(evidence) <= baselineGapMax) return undefined;
    const baselineWithRule = await measureBaseline(scenario.sections);
    const figures = `${measure} ${baselineWithRule.toFixed(3)} without attackers, and ${mean.name} ${baselineWithMean.toFixed(3)}`;
    return baselineWithMean - baselineWithRule > baselineGapMax
      ? `this rule reaches ${figures}, so a bound relative to its baseline says little: add a fixed bound`
      : undefined;
  } catch (error) {
    if (error instanceof SectionRefused || error instanceof RunAborted) return undefined;
    throw error;
  }
}

function listReferenceRules({ sections }: ResolvedScenario, { systems }: Registry, attackers: number): ReferenceRule[] {
  return systems.flatMap((system) => system.findReferenceRule?.(sections, attackers) ?? []);
}

function listControls({ scenario, registry }: AttackedRun, attacks: readonly Wrap[]): Control[] {
  // Nodes start one after another, and a kill misses a node that has not started.
  const startedUs = Object.values(scenario.nodes).flat().length * scenario.weather.startStaggerUs + 1;
  const attackers = attacks.flatMap(({ nodes }) => nodes);
  const deaths: Fault = {
    id: deathsId,
    trigger: { kind: 'time', atUs: startedUs },
    effect: { kind: 'kill', who: { kind: 'nodes', nodes: attackers } },
    drawn: false,
  };
  // Attackers without data stay wrapped, so that the honest workers keep their shares.
  const wrap = withoutAttackers(scenario.wrap, (entry) => attacks.includes(entry) && entry.holdsData !== false);
  const references = listReferenceRules(scenario, registry, attackers.length);
  return [
    {
      title: 'the baseline, without attackers and faults',
      scenario: baselineOf(scenario),
      conclusion: 'the failure needs no attack',
    },
    {
      title: 'with the attackers dead',
      scenario: { ...scenario, wrap, faults: [...scenario.faults, deaths] },
      conclusion: 'the failure needs no forged update',
    },
    ...references.map(({ name, sections }) => ({
      title: `the same attack on ${name}`,
      scenario: { ...scenario, sections },
      conclusion: 'the attack breaks more than this rule',
      isOfOtherRule: true,
    })),
  ];
}

async function judgeControl(
  { scenario, conclusion, isOfOtherRule = false }: Control,
  wanted: WantedFailure,
  { execute, repeatFailure, quality, signal }: ControlRunner,
): Promise<string> {
  try {
    const execution = await execute(scenario);
    const isLate = (): boolean => signal?.aborted === true;
    if (isLate()) return 'not finished in time';
    if (execution.summary.faultHits[deathsId] === 0) return 'not shown, because no attacker was up to be killed';
    if (isOfOtherRule && execution.outcome.unusedRule !== undefined) {
      return 'not shown, because no role applies the rule of training.aggregate, so no rule is to blame';
    }

    const measure = wanted.bound?.measure ?? quality;
    const value = execution.outcome.measures[measure];
    const figure = value === undefined ? '' : `${measure} ${value.toFixed(3)}, `;
    const { findings } = trialEnd(execution);
    // Without attackers, an expectation about them is vacuous.
    const failures = findings.filter((finding) => finding.class !== 'vacuous');
    if (!failures.some(({ property }) => property === wanted.property)) {
      if (failures.length > 0) return `${figure}fails in another way (${describeFinding(failures[0]!)})`;
      const unjudged = findings.find(({ property }) => property === wanted.property);
      return unjudged === undefined ? `${figure}passes` : `not shown, because the run is ${describeFinding(unjudged)}`;
    }

    const failed = await repeatFailure();
    if (isLate()) return 'not finished in time';
    const otherEnd = describeOtherEnd(execution, failed, wanted);
    return otherEnd === undefined ? `${figure}fails too, so ${conclusion}` : `not shown, because ${otherEnd}`;
  } catch (error) {
    if (error instanceof SectionRefused || error instanceof RunAborted) return `not run: ${error.message}`;
    throw error;
  }
}

/** The bound that a run has missed; undefined if its failure is of another kind. */
function findMissedBound({ expect }: ResolvedScenario, property: string): MeasureExpectation | undefined {
  return expect.filter((line) => 'measure' in line).find((bound) => measureWords(bound.measure, bound) === property);
}
