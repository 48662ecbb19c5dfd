/**
 * Runs the controls of an attack on learning, which tell a flawed rule from a hard task.
 *
 * The baseline shows what the training reaches undisturbed. If the run with dead attackers fails too, the loss of their
 * data is enough to explain the failure. If the reference rule fails too, the attack is too strong for more than one rule.
 */
import type { ReferenceRule } from '../../authoring/actors/system.ts';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import type { Fault } from '../../faults/faults.ts';
import { measureWords } from '../../judge/measures.ts';
import { RunAborted } from '../../kernel/verdicts/aborts.ts';
import { baselineOf, needsBaseline } from '../../run/baseline.ts';
import { trialEnd, TrialRunner, type TrialOptions } from '../../run/trial.ts';
import { describeAttack, listAttacksOnLearning } from '../../scenario/faults/attack-ladder.ts';
import type { Registry } from '../../scenario/registry.ts';
import { withoutAttackers, type ResolvedScenario, type Wrap } from '../../scenario/resolved.ts';
import { refusalOfVariants } from '../../scenario/subprocesses/programs.ts';
import { baselineGapMax, findLowestQuality, type Evidence } from '../results/evidence.ts';

/** A run that has failed. `property` is empty if its failure concerns none, as that of a stall does. */
export interface AttackedRun extends Pick<TrialOptions, 'registry' | 'files' | 'signal'> {
  readonly scenario: ResolvedScenario;
  readonly property: string;
}

interface Control {
  readonly title: string;
  readonly scenario: ResolvedScenario;
  /** What follows if this run has the failure too. */
  readonly conclusion: string;
}

const deathsId = 'attackers-are-dead';

/** A line for each attack of the run, and one for each control. A run without an attack on learning has none. */
export async function runAttackControls(run: AttackedRun): Promise<string[]> {
  const attacks = listAttacksOnLearning(run.scenario, run.registry);
  const lines = attacks.map((attack) => `the attack: ${describeAttack(attack, run.registry)}`);
  if (attacks.length === 0 || refusalOfVariants(run.files) !== undefined) return lines;

  const trials = new TrialRunner();
  const { registry, files, signal } = run;
  const options = { registry, files, quick: true, ...(signal && { signal }) };
  // All controls are held to the bound of the failing run, and not to a baseline under their own rule.
  const scenario = await trials.learnBaseline(run.scenario, options);
  for (const control of listControls({ ...run, scenario }, attacks)) {
    lines.push(`${control.title}: ${await judgeControl(control, run, trials, options)}`);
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
    const ofMean = await measureBaseline(mean.sections);
    if (ofMean - findLowestQuality(evidence) <= baselineGapMax) return undefined;
    const own = await measureBaseline(scenario.sections);
    const figures = `${measure} ${own.toFixed(3)} without attackers, and ${mean.name} ${ofMean.toFixed(3)}`;
    return ofMean - own > baselineGapMax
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
  const wrap = withoutAttackers(scenario.wrap, (one) => attacks.includes(one) && one.holdsData !== false);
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
    })),
  ];
}

async function judgeControl(
  { scenario, conclusion }: Control,
  run: AttackedRun,
  trials: TrialRunner,
  options: TrialOptions,
): Promise<string> {
  try {
    const execution = await trials.execute(scenario, options);
    if (options.signal?.aborted === true) return 'not finished in time';
    if (execution.summary.faultHits[deathsId] === 0) return 'not shown, because no attacker was up to be killed';

    const measure = findMissedBound(run) ?? run.registry.progress?.quality ?? '';
    const value = execution.outcome.measures[measure];
    const figure = value === undefined ? [] : [`${measure} ${value.toFixed(3)}`];
    // Without attackers, an expectation about them is vacuous.
    const failures = trialEnd(execution).findings.filter((finding) => finding.class !== 'vacuous');
    const hasSameFailure = failures.some(({ property }) => property === run.property);
    if (hasSameFailure && findMissedBound(run) !== undefined && value === undefined) {
      return `not shown, because the run ended without ${measure}, as it does if too few nodes are left for a quorum`;
    }
    if (hasSameFailure) {
      return [...figure, `fails too, so ${conclusion}`].join(', ');
    }
    return [...figure, failures.length === 0 ? 'passes' : `fails in another way (${failures[0]!.class})`].join(', ');
  } catch (error) {
    if (error instanceof SectionRefused || error instanceof RunAborted) return `not run: ${error.message}`;
    throw error;
  }
}

/** The measure whose bound the run has missed; undefined if its failure is of another kind. */
function findMissedBound({ scenario, property }: AttackedRun): string | undefined {
  const bounds = scenario.expect.filter((line) => 'measure' in line);
  return bounds.find((bound) => measureWords(bound.measure, bound) === property)?.measure;
}
