/**
 * From a failing run to the smallest scenario that still fails in the same way.
 *
 * First the failure is reproduced; its class, its property and its pattern of nodes must stay. Then passes
 * make the scenario smaller until none helps, and every single removal is tried once more, so that "1-minimal" is shown
 * and not assumed. Nothing is read or written here: tell.ts formats the result and the `shrink` command saves it.
 */
import { hasOrdinaryCalls } from '../../faults/calls/plan.ts';
import { isFoundAgain, shapeText, type FailureShape, type RecordedFinding } from '../../judge/failure-shape.ts';
import type { Finding } from '../../judge/verdict.ts';
import { present } from '../../kernel/assert.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd } from '../../run/trial.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { nodesOf } from '../time-travel/branch.ts';
import { keepsNeededCalls, likenessOfCalls, writeOutCalls } from './calls.ts';
import { keepsSoundProbes } from './ending.ts';
import { fewerExpectations, letFaultsMiss } from './expectations.ts';
import { calmed, controls, Fairness, isAmong, type FailingRun } from './fairness.ts';
import { removingPasses, replacingPasses, simplifyingPasses, type Pass } from './passes.ts';
import { renameFaults, sortFaults } from './readable-faults.ts';
import { tryRemovals, type RemovalCounts } from './removals.ts';
import { RunNotes } from './run-notes.ts';
import { beginLater, cutLongEnd, endEarlier, horizonOf } from './shorter-time.ts';
import { Smallest } from './smallest.ts';
import { keyOf, ShrinkingCut, Trials } from './trials.ts';

export interface ShrinkRequest {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  /** Bytes of the data files that the scenario's sections ask for. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Ends shrinking with the best result so far. */
  readonly interrupted: AbortSignal;
  /** Ends shrinking with the best result so far, which is then not known to be 1-minimal. */
  readonly timeOver: AbortSignal;
  readonly onProgress: (progress: ShrinkProgress) => void;
  /**
   * The finding of the stored run; null if no run was stored. It must be reproduced: its class, its property and, if
   * its text is known, its pattern of nodes.
   */
  readonly recorded?: RecordedFinding | null;
}

/** The progress of shrinking. */
export interface ShrinkProgress {
  /** What is being tried, as the end of "looking at". */
  readonly pass: string;
  readonly size: ScenarioSize;
  readonly tries: number;
}

export interface ScenarioSize {
  /** Faults, named frames among them. */
  readonly faults: number;
  readonly nodes: number;
  /** Without final calls and probes. Left out for a scenario that has no others. */
  readonly calls?: number;
}

const carriersOf = ({ carry }: ResolvedScenario): Set<string> => new Set(carry?.map(({ over }) => over));

/** A scenario that fails, made smaller. */
export interface Shrunk {
  readonly kind: 'shrunk';
  readonly scenario: ResolvedScenario;
  readonly shape: FailureShape;
  /** What fails in the run of the smaller scenario. */
  readonly finding: Finding;
  readonly execution: Execution;
  /** The carriers that the failure does not need. */
  readonly droppedCarriers: readonly string[];
  readonly before: ScenarioSize;
  readonly after: ScenarioSize;
  /** Runs made, the first one included. */
  readonly tries: number;
  /** What became of each single removal; null when shrinking was cut short. */
  readonly removals: RemovalCounts | null;
  /** Why it was cut short; null when it was not. */
  readonly cut: ShrinkingCut['why'] | null;
}

export type NotShrunk =
  /** The run passes, and no failure was recorded for it. */
  | { readonly kind: 'passed' }
  /** The recorded failure is not what happens now; `now` says what does, as the end of "now the run". */
  | { readonly kind: 'another'; readonly now: string }
  /** Two runs of the scenario differ: it depends on state that is not recorded. */
  | { readonly kind: 'unsteady' };

/**
 * A run shorter than this is executed twice before it is relied on; the result of a longer one is compared at the end.
 */
const steadySecondsMax = 10;
const longScheduleFaultsMin = 13;

/**
 * Counts a scenario's faults, nodes and calls. The calls that workloads make are known only from the `notes` of a run.
 */
export function sizeOf(scenario: ResolvedScenario, notes?: RunNotes): ScenarioSize {
  const size = { faults: scenario.faults.length, nodes: nodesOf(scenario).length };
  if (!hasOrdinaryCalls(scenario.calls)) return size;
  return { ...size, calls: Math.max(scenario.calls!.written.length, notes?.calls.length ?? 0) };
}

/**
 * Shrinks a scenario. Throws `SectionRefused` if it cannot be run, and `ShrinkingCut` if stopped before the failure is
 * reproduced.
 */
export async function shrinkScenario(request: ShrinkRequest): Promise<Shrunk | NotShrunk> {
  const { recorded = null } = request;
  const trials = new Trials(request);
  const notes = new RunNotes();
  const execution = await trials.execute(request.scenario, notes);
  const { shape, findings } = trialEnd(execution);
  const [finding] = findings;
  if (recorded !== null && (finding === undefined || !isFoundAgain(recorded, finding))) {
    return { kind: 'another', now: finding === undefined ? 'passes' : `ends as ${shapeText(shape!)}` };
  }
  if (shape === null || finding === undefined) return { kind: 'passed' };
  if (execution.wallSeconds < steadySecondsMax) {
    const again = await trials.execute(request.scenario);
    if (again.hashes.trace !== execution.hashes.trace) return { kind: 'unsteady' };
  }
  return new Shrinking(request, trials, { scenario: request.scenario, execution, finding, notes }, shape).run();
}

class Shrinking {
  readonly #request: ShrinkRequest;
  readonly #trials: Trials;
  readonly #found: FailingRun;
  readonly #smallest: Smallest;
  #pass = '';
  /** How long the failing scenario runs without faults. */
  #calmUs = 0;

  constructor(request: ShrinkRequest, trials: Trials, found: FailingRun, shape: FailureShape) {
    this.#request = request;
    this.#trials = trials;
    this.#found = found;
    const { registry } = request;
    this.#smallest = new Smallest(found.scenario, { trials, shape, registry, onSmaller: () => this.#progress() });
  }

  async run(): Promise<Shrunk> {
    let removals: RemovalCounts | null = null;
    let cut: ShrinkingCut | null = null;
    try {
      removals = await this.#shrink();
    } catch (error) {
      if (!(error instanceof ShrinkingCut)) throw error;
      cut = error;
    }
    return this.#result(removals, cut);
  }

  #progress(): void {
    const { scenario } = this.#smallest;
    const size = sizeOf(scenario, scenario.calls?.workloads.length ? this.#found.notes : undefined);
    this.#request.onProgress({ pass: this.#pass, size, tries: this.#trials.runs });
  }

  readonly #begin = (pass: string): void => {
    this.#pass = pass;
    this.#progress();
  };

  async #shrink(): Promise<RemovalCounts> {
    const removing = removingPasses(this.#found);
    const fairness = await this.#prepare();
    await this.#once(removing);
    // In a long schedule, merging faults removes more of them than a second round of removals does.
    if (this.#smallest.scenario.faults.length < longScheduleFaultsMin) await this.#repeat(removing);
    // Correct code may miss a deadline or a bound under other faults.
    if (!fairness.isLack || this.#found.finding.class === 'stalled') await this.#once(replacingPasses);
    for (;;) {
      await this.#repeat([...removing, ...simplifyingPasses(this.#found)]);
      await this.#once([{ words: 'which faults can begin later', run: beginLater }]);
      this.#begin('expectations, names and the end of the run');
      await this.#finish();
      this.#begin('every single removal');
      const counts = await tryRemovals(this.#smallest);
      if (counts.same === 0) return counts;
    }
  }

  /** Sets the rules for smaller scenarios, and writes out the calls. */
  async #prepare(): Promise<Fairness> {
    const smallest = this.#smallest;
    const trials = this.#trials;
    const { scenario, finding, notes } = this.#found;
    this.#begin('the run without faults');
    await cutLongEnd(smallest, this.#found);
    await letFaultsMiss(smallest);
    await fewerExpectations(smallest);

    const calm = await trials.observe(calmed(smallest.scenario));
    const calmFindings = trialEnd(calm.execution).findings;
    this.#calmUs = calm.execution.virtualUs;
    trials.fairness = new Fairness(await smallest.observed(), calmFindings, smallest.registry);

    const hasNeededCalls = keepsNeededCalls(scenario, finding, notes.calls, !isAmong(finding, calmFindings));
    const hasSoundProbes = keepsSoundProbes(smallest.scenario, calm.notes);
    trials.isMeaningful = (smaller) => hasNeededCalls(smaller) && hasSoundProbes(smaller);
    trials.hasLikeCalls = likenessOfCalls(scenario, finding, notes);

    await writeOutCalls(smallest, finding, notes.calls);
    // Without faults a workload makes other calls. Only the same calls tell whether the failure needs a fault.
    trials.controls = await trials.selectPassedControls(smallest.scenario, controls);
    return trials.fairness;
  }

  async #once(passes: readonly Pass[]): Promise<void> {
    const smallest = this.#smallest;
    for (const { words, run } of passes) {
      this.#begin(words);
      await smallest.provisionally(horizonOf(await smallest.observed(), this.#calmUs), () => run(smallest));
    }
  }

  /** Repeats passes until they lead to no new scenario. */
  async #repeat(passes: readonly Pass[]): Promise<void> {
    const seen = new Set<string>();
    for (let key = keyOf(this.#smallest.scenario); !seen.has(key); key = keyOf(this.#smallest.scenario)) {
      seen.add(key);
      await this.#once(passes);
    }
  }

  async #finish(): Promise<void> {
    const smallest = this.#smallest;
    await fewerExpectations(smallest);
    await endEarlier(smallest);
    const drawn = new Set(this.#found.scenario.faults.filter((fault) => fault.drawn).map(({ id }) => id));
    if (drawn.size > 0) await sortFaults(smallest);
    await renameFaults(smallest, drawn);
  }

  /** The result with its execution, for which the scenario is run once more, even if time is up. */
  async #result(removals: RemovalCounts | null, cut: ShrinkingCut | null): Promise<Shrunk> {
    const { scenario } = this.#smallest;
    this.#trials.ignoreCut();
    const notes = new RunNotes();
    const execution = await this.#trials.execute(scenario, notes);
    const { shape, findings } = trialEnd(execution);
    return {
      kind: 'shrunk',
      scenario,
      shape: present(shape ?? undefined, 'the shape of a scenario that failed before'),
      finding: present(findings[0], 'the finding of a scenario that failed before'),
      execution,
      droppedCarriers: [...carriersOf(this.#found.scenario)].filter((over) => !carriersOf(scenario).has(over)),
      before: sizeOf(this.#found.scenario, this.#found.notes),
      after: sizeOf(scenario, notes),
      tries: this.#trials.runs,
      removals,
      cut: cut?.why ?? null,
    };
  }
}
