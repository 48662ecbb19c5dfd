/**
 * Runs the controls of a failure under an attack on learning, which tell a flawed rule from a hard task.
 *
 * The baseline shows what the training reaches undisturbed. If the run with dead attackers fails too, the loss of their
 * data is enough to explain the failure. If the reference rule fails too, the attack is too strong for more than one rule.
 */
import type { Fault } from '../../faults/faults.ts';
import { measureWords } from '../../judge/measures.ts';
import { RunAborted } from '../../kernel/verdicts/aborts.ts';
import { SectionRefused } from '../../protocols/define.ts';
import { baselineOf } from '../../run/baseline.ts';
import { trialEnd, TrialRunner, type TrialOptions } from '../../run/trial.ts';
import { describeAttack, listLadderAttacks } from '../../scenario/faults/attack-ladder.ts';
import type { ResolvedScenario, Wrap } from '../../scenario/resolved.ts';
import { refusalOfVariants } from '../../scenario/subprocesses/programs.ts';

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

/** A line for each attack of the run, and one for each control. A run without an attack of the ladder has none. */
export async function runAttackControls(run: AttackedRun): Promise<string[]> {
  const attacks = listLadderAttacks(run.scenario, run.registry);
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

function listControls({ scenario, registry }: AttackedRun, attacks: readonly Wrap[]): Control[] {
  // Nodes start one after another, and a kill misses a node that has not started.
  const startedUs = Object.values(scenario.nodes).flat().length * scenario.weather.startStaggerUs + 1;
  const deaths: Fault = {
    id: deathsId,
    trigger: { kind: 'time', atUs: startedUs },
    effect: { kind: 'kill', who: { kind: 'nodes', nodes: attacks.flatMap(({ nodes }) => nodes) } },
    drawn: false,
  };
  const wrap = scenario.wrap.filter((one) => !attacks.includes(one));
  const references = registry.systems.flatMap((system) => system.findReferenceRule?.(scenario.sections) ?? []);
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

    const measure = findMeasure(run);
    const value = execution.outcome.measures[measure];
    const figure = value === undefined ? [] : [`${measure} ${value.toFixed(3)}`];
    // Without attackers, an expectation about them is vacuous.
    const failures = trialEnd(execution).findings.filter((finding) => finding.class !== 'vacuous');
    if (failures.some(({ property }) => property === run.property)) {
      return [...figure, `fails too, so ${conclusion}`].join(', ');
    }
    return [...figure, failures.length === 0 ? 'passes' : `fails in another way (${failures[0]!.class})`].join(', ');
  } catch (error) {
    if (error instanceof SectionRefused || error instanceof RunAborted) return `not run: ${error.message}`;
    throw error;
  }
}

/** The measure whose bound the run has missed, or else the one that says how good its model is. */
function findMeasure({ scenario, property, registry }: AttackedRun): string {
  const bounds = scenario.expect.filter((line) => 'measure' in line);
  const missed = bounds.find((bound) => measureWords(bound.measure, bound) === property);
  return missed?.measure ?? registry.progress?.quality ?? '';
}
