/**
 * The baseline run: the same scenario and seed, simulated without faults and adversaries.
 *
 * What it shows is written into the scenario, so that a stored run replays and shrinks without another baseline run.
 */
import type { Finding } from '../judge/verdict.ts';
import type { Expectation, MeasureExpectation, ResolvedScenario } from '../scenario/resolved.ts';

/** What is read of a baseline run. */
export interface BaselineRun {
  readonly findings: readonly Pick<Finding, 'property'>[];
  /** The final value of each measure. */
  readonly measures: Readonly<Record<string, number>>;
}

type RelativeBound = MeasureExpectation & Required<Pick<MeasureExpectation, 'baseline'>>;

function lacksBaseline(line: Expectation): line is RelativeBound {
  return 'measure' in line && line.baseline !== undefined && line.baseline.value === undefined;
}

/** Whether a scenario refers to a baseline run that has not been made. */
export const needsBaseline = ({ expect }: ResolvedScenario): boolean => expect.some(lacksBaseline);

/** Makes the baseline run with `simulate` if the scenario needs one, and returns the scenario with its values. */
export async function learnBaseline(
  scenario: ResolvedScenario,
  simulate: (baseline: ResolvedScenario) => Promise<BaselineRun>,
): Promise<ResolvedScenario> {
  if (!needsBaseline(scenario)) return scenario;
  const { findings, measures } = await simulate(baselineOf(scenario));
  // A crash, a stall and an interruption concern no property. Properties may well fail, for lack of the faults.
  if (findings.some(({ property }) => property === '')) return scenario;

  const expect = scenario.expect.map((line) => {
    if (!lacksBaseline(line)) return line;
    const value = measures[line.measure] ?? NaN;
    return Number.isFinite(value) ? { ...line, baseline: { ...line.baseline, value } } : line;
  });
  return { ...scenario, expect };
}

/** The network keeps its latency and loss: they describe the line, and are no faults. */
function baselineOf(written: ResolvedScenario): ResolvedScenario {
  const { buggify: _, recording: __, ...scenario } = written;
  const expect = scenario.expect.filter((line) => !lacksBaseline(line));
  return { ...scenario, world: 'sim', faults: [], reseed: [], wrap: [], expect };
}
