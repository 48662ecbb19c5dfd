/**
 * Hunts the mutants of one role, to see which of them the scenarios and their properties detect.
 *
 * The unmutated role runs first, on all seeds. It must fail none, and its runs show which `sometimes` hold and which
 * kinds of records the role saves. Then each mutant runs seed by seed until its first failure. It skips the runs in
 * which the unmutated role never came to the mutation, because they would be the same again. A mutant that never fails
 * is still killed if a `sometimes` that often holds for the unmutated role never holds for it, since a hunt of it would
 * end as vacuous. The remaining mutants survive; each indicates a gap in the properties. The outcome does not depend on
 * the number of processes, because a mutant has only one run in progress at a time.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { IntentTally, type RoleTally } from '../../host/intent.ts';
import { roleTitleOf } from '../../kernel/user-code/modules.ts';
import { isFailedRun } from '../hunt/tally.ts';
import type { HuntPlan } from '../hunt/work.ts';
import { lostFigures } from '../processes/lost.ts';
import type { RunFigures } from '../processes/process-messages.ts';
import { makeRuns, type LostRun, type MadeRun, type MakingOptions, type OrderedRun } from '../processes/worker-pool.ts';
import { acceptKnownFailures } from '../results/known-failures.ts';
import { mutantsOf, type Mutant } from './mutants.ts';

export interface MutantHuntOptions extends Omit<MakingOptions, 'setup'> {
  readonly role: RoleDefinition;
  /** All roles of the scenarios, by name. */
  readonly roles: ReadonlyMap<string, RoleDefinition>;
  readonly dataFolder: string | undefined;
  /** Selects the mutants to hunt. */
  readonly choose: (mutants: readonly Mutant[]) => readonly Mutant[];
  /** Called after each run. */
  readonly onProgress?: (progress: MutantProgress) => void;
}

export interface MutantProgress {
  readonly runs: number;
  /** 0 while the unmutated role is running. */
  readonly mutants: number;
  readonly killed: number;
  readonly survived: number;
}

/** The first run that distinguished a mutant from the unmutated role, or the `sometimes` that did. */
export interface Killing {
  readonly scenario: string;
  /** Null if only all seeds together distinguished it. */
  readonly seed: number | null;
  readonly verdict: string;
  /** The shape of the failure, or the `sometimes` that never held. */
  readonly by: string;
  /** The property concerned; for a crash, its description. */
  readonly property: string;
}

export interface HuntedMutant {
  readonly mutant: Mutant;
  /** Null for one that survived. */
  readonly killing: Killing | null;
  /**
   * Whether a run of the unmutated role reaches the mutation. If none does, the mutant's runs would be identical and
   * are skipped.
   */
  readonly reached: boolean;
}

export interface MutantResults {
  /** All mutants of the role, hunted or not. */
  readonly all: readonly Mutant[];
  readonly hunted: readonly HuntedMutant[];
  /** Chart coverage of the unmutated role. */
  readonly coverage: readonly RoleTally[];
  readonly runs: number;
  readonly interrupted: boolean;
}

/** The hunt is meaningless, because the unmutated role fails. */
export class RoleFailsAlready extends Error {
  static override readonly name = 'RoleFailsAlready';
  override readonly name = 'RoleFailsAlready';
}

/** The progress of one mutant. */
interface Course {
  readonly mutant: Mutant;
  /** The runs that reach the mutation. */
  readonly steps: readonly Step[];
  next: number;
  underWay: boolean;
  killing: Killing | null;
  readonly held: Set<string>;
}

interface Step {
  readonly scenario: number;
  readonly seed: number;
}

/** What one run of the unmutated role showed. */
interface Original {
  readonly coverage: readonly RoleTally[];
  /** The `sometimes` that held, each as the scenario's index, a space and its name. */
  readonly held: readonly string[];
}

export class MutantHunt {
  readonly #plan: HuntPlan;
  readonly #options: MutantHuntOptions;
  /** All runs of one mutant, the first seed in every scenario before the second. */
  readonly #steps: readonly Step[];
  /** By `scenario sometimes`: the number of runs of the unmutated role in which it held. */
  readonly #held = new Map<string, number>();
  readonly #originals = new Map<Step, Original>();
  #runs = 0;

  constructor(plan: HuntPlan, options: MutantHuntOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#steps = plan.seeds.flatMap((seed) => plan.scenarios.map((_, scenario) => ({ scenario, seed })));
  }

  /** Hunts to the end, or until it is interrupted. Throws `RoleFailsAlready`. */
  async hunt(): Promise<MutantResults> {
    const { role, choose, signal } = this.#options;
    const counts = await this.#asItIs();
    const coverage = counts.tallies();
    // With incomplete coverage it is unknown which mutations are reached.
    if (signal.aborted) return { all: [], coverage, runs: this.#runs, interrupted: true, hunted: [] };
    const saves = coverage.find((tally) => tally.role === roleTitleOf(role))?.saves ?? [];
    const all = mutantsOf(role, saves);
    const courses = choose(all).map((mutant) => this.#courseOf(mutant));
    await this.#make(() => this.#nextOf(courses), { watchIntent: false });
    const hunted = signal.aborted ? courses.filter((course) => this.#isOver(course)) : courses;
    return {
      all,
      coverage,
      runs: this.#runs,
      interrupted: signal.aborted,
      hunted: hunted.map((course) => {
        const { mutant, steps, killing } = course;
        const reached = steps.length > 0;
        return { mutant, reached, killing: reached ? (killing ?? this.#lackOf(course)) : null };
      }),
    };
  }

  /** Runs the unmutated role on all seeds. */
  async #asItIs(): Promise<IntentTally> {
    const tally = new IntentTally(this.#options.roles);
    const steps = this.#steps.values();
    await this.#make(
      () => {
        const step = steps.next().value;
        return step === undefined
          ? undefined
          : this.#ordered(step, undefined, (figures) => {
              const { name } = this.#plan.scenarios[step.scenario]!;
              if (isFailedRun(figures)) {
                throw new RoleFailsAlready(`the unmutated role fails ${name} with seed ${step.seed}: ${figures.shape}`);
              }
              tally.add(figures.intent);
              const held = heldIn(figures).map((sometimes) => `${step.scenario} ${sometimes}`);
              for (const place of held) this.#held.set(place, (this.#held.get(place) ?? 0) + 1);
              const own = new IntentTally(this.#options.roles);
              own.add(figures.intent);
              this.#originals.set(step, { coverage: own.tallies({ isWhole: true }), held });
              this.#tell([]);
            });
      },
      { watchIntent: true },
    );
    return tally;
  }

  /** What held in a run that is skipped also holds for the mutant. */
  #courseOf(mutant: Mutant): Course {
    const steps: Step[] = [];
    const held = new Set<string>();
    for (const step of this.#steps) {
      const original = this.#originals.get(step)!;
      if (isReached(mutant, original.coverage)) steps.push(step);
      else for (const place of original.held) held.add(place);
    }
    return { mutant, steps, next: 0, underWay: false, killing: null, held };
  }

  /** The next run of the first mutant that has none under way. */
  #nextOf(courses: readonly Course[]): OrderedRun | undefined {
    const course = courses.find((one) => !one.underWay && !this.#isOver(one));
    if (course === undefined) return undefined;
    const step = course.steps[course.next]!;
    course.next += 1;
    course.underWay = true;
    return this.#ordered(step, course.mutant, (figures) => {
      course.underWay = false;
      if (isFailedRun(figures)) course.killing = this.#killingOf(step, figures);
      for (const held of heldIn(figures)) course.held.add(`${step.scenario} ${held}`);
      this.#tell(courses);
    });
  }

  #isOver({ steps, next, underWay, killing }: Course): boolean {
    return !underWay && (killing !== null || next === steps.length);
  }

  #killingOf({ scenario, seed }: Step, { verdict, shape, findings }: RunFigures): Killing {
    const [first] = findings;
    const property = first === undefined ? verdict : first.property === '' ? (shape ?? first.message) : first.property;
    return { scenario: this.#plan.scenarios[scenario]!.name, seed, verdict, by: shape ?? verdict, property };
  }

  /**
   * A `sometimes` that held for the unmutated role but in no run of the mutant, if that difference is statistically
   * significant.
   */
  #lackOf({ held }: Course): Killing | null {
    const runs = this.#plan.seeds.length;
    const lacked = [...this.#held].find(([name, shown]) => !held.has(name) && chanceOfNone(shown, runs) <= chanceMax);
    if (lacked === undefined) return null;
    const [scenario, ...words] = lacked[0].split(' ');
    const property = words.join(' ');
    return {
      scenario: this.#plan.scenarios[Number(scenario)]!.name,
      seed: null,
      verdict: 'vacuous',
      by: `never "${property}"`,
      property,
    };
  }

  #ordered({ scenario, seed }: Step, mutant: Mutant | undefined, ended: (figures: RunFigures) => void): OrderedRun {
    const change = mutant === undefined ? {} : { mutant: { role: mutant.role, change: mutant.change } };
    return {
      order: { kind: 'seed', source: scenario, seed, ...change },
      ended: (outcome) => {
        this.#runs += 1;
        ended(acceptKnownFailures(figuresOf(outcome), this.#plan.scenarios[scenario]!.knownFailures).run);
      },
    };
  }

  async #make(take: () => OrderedRun | undefined, { watchIntent }: { readonly watchIntent: boolean }): Promise<void> {
    const { dataFolder, jobs, timeMsMax, memoryMebibytes, signal } = this.#options;
    const scenarios = this.#plan.scenarios.map(({ roleFiles, text, file, overrides }) => ({
      roleFiles: roleFiles.map(({ path }) => path),
      text,
      file,
      overrides,
    }));
    const setup = { kind: 'setup', scenarios, dataFolder: dataFolder ?? null, measures: [], watchIntent } as const;
    await makeRuns(take, { jobs, setup, timeMsMax, memoryMebibytes, signal });
  }

  #tell(courses: readonly Course[]): void {
    const over = courses.filter((course) => this.#isOver(course));
    const killed = over.filter(({ killing }) => killing !== null).length;
    this.#options.onProgress?.({ runs: this.#runs, mutants: courses.length, killed, survived: over.length - killed });
  }
}

/**
 * Significance level: a missing `sometimes` kills a mutant if it would be missing by chance with at most this
 * probability.
 */
const chanceMax = 0.01;

/**
 * The probability that an event seen in `shown` of `runs` runs occurs in none of `runs` further runs. Its rate is
 * estimated by Laplace's rule of succession.
 */
function chanceOfNone(shown: number, runs: number): number {
  const rate = (shown + 1) / (runs + 2);
  return Math.pow(1 - rate, runs);
}

const figuresOf = (outcome: MadeRun | LostRun): RunFigures =>
  'lost' in outcome ? lostFigures(outcome) : outcome.figures;

function heldIn({ sometimes }: RunFigures): string[] {
  return Object.entries(sometimes)
    .filter(([, times]) => times > 0)
    .map(([name]) => name);
}

/**
 * Whether the unmutated role was seen to behave differently from the mutant: its guard gave the other answer, or its
 * timer fired.
 */
function isReached({ role, change }: Mutant, coverage: readonly RoleTally[]): boolean {
  const transitions = coverage.find((tally) => tally.role === role)?.transitions ?? [];
  switch (change.kind) {
    case 'guard': {
      const guard = transitions.find(({ name }) => name === change.transition)?.guard;
      return guard !== null && guard !== undefined && (change.answer ? guard.seenFalse : guard.seenTrue) > 0;
    }
    case 'timer':
      return transitions.some(({ timer, runs }) => timer === change.timer && runs > 0);
    case 'save':
      return true;
  }
}

/** The share of hunted mutants that were killed; 1 where there are none. */
export function killShare(hunted: readonly HuntedMutant[]): number {
  return hunted.length === 0 ? 1 : hunted.filter(({ killing }) => killing !== null).length / hunted.length;
}
