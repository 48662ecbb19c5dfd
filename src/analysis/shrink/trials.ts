/**
 * Tests whether a changed scenario still fails in the same way.
 *
 * Each trial is a run in this process; answers are cached by the scenario's canonical bytes, so a pass may ask again at
 * no cost. A change that no scenario file can express (a fault without nodes, no `sometimes` left) gives no answer and
 * counts as refused. What to change is decided elsewhere.
 */
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { failsTheSameWay, type FailureShape } from '../../judge/failure-shape.ts';
import type { Finding } from '../../judge/verdict.ts';
import { present } from '../../kernel/assert.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import { consentDateFileName } from '../../kernel/consent-date.ts';
import { equalBytes, toHex } from '../../kernel/encoding/bytes.ts';
import type { Micros } from '../../kernel/time.ts';
import { furtherProgramFile, programFileName } from '../../kernel/user-code/programs.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd, TrialRunner } from '../../run/trial.ts';
import { dataFileNames } from '../../scenario/data/data-files.ts';
import type { Registry } from '../../scenario/registry.ts';
import { openScenario, resolveScenario } from '../../scenario/resolve.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { listFurtherPrograms, namedProgram } from '../../scenario/subprocesses/programs.ts';
import { toYaml } from '../../scenario/write.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import { calmed, isAmong, type Control, type Fairness } from './fairness.ts';
import { RunNotes } from './run-notes.ts';

/**
 * `refused`: it cannot be run or written as a file, or lacks what correct code needs. `other`: it fails differently.
 */
export type Answer = 'same' | 'other' | 'pass' | 'refused';

/** The time for shrinking is over, or the user interrupted it. It ends every pass at once. */
export class ShrinkingCut extends Error {
  static override readonly name = 'ShrinkingCut';
  override readonly name = 'ShrinkingCut';
  readonly why: 'time' | 'interrupted';

  constructor(why: 'time' | 'interrupted') {
    super(why === 'time' ? 'shrinking reached its time limit' : 'shrinking was interrupted');
    this.why = why;
  }
}

export interface TrialsOptions {
  readonly registry: Registry;
  /** Bytes of the data files that the first scenario asks for. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Ends shrinking as interrupted. */
  readonly interrupted: AbortSignal;
  /** Ends shrinking because its time is over. */
  readonly timeOver: AbortSignal;
}

/** Canonical bytes of a scenario: equal bytes are equal runs. */
function scenarioBytes(scenario: ResolvedScenario): Uint8Array {
  return encode(scenario as unknown as Value);
}

/** Whether a scenario file can express exactly this scenario. */
export function canBeSaid(scenario: ResolvedScenario, registry: Registry): boolean {
  const opened = openScenario(toYaml(scenario, registry), 'shrunk.yaml');
  if (opened.kind === 'refused') return false;
  const resolution = resolveScenario(opened.root, registry);
  return resolution.kind === 'resolved' && equalBytes(scenarioBytes(resolution.scenario), scenarioBytes(scenario));
}

/** Whether two failures differ at most in the last events that led to them, which timing decides. */
function isSameFailure(shape: FailureShape, wanted: FailureShape): boolean {
  const { roles } = shape.class === 'stalled' ? shape : wanted;
  return failsTheSameWay({ ...shape, roles, kinds: wanted.kinds }, wanted);
}

export const keyOf = (scenario: ResolvedScenario): string => toHex(sha256Node(scenarioBytes(scenario)));

export interface NotedRun {
  readonly execution: Execution;
  readonly notes: RunNotes;
}

/** Yields to the event loop for timers and signals, which a short run never does by itself. */
const turn = (): Promise<void> => new Promise((done) => setImmediate(done));

export class Trials {
  /** A scenario for which this is false is refused without a run. */
  isMeaningful: (scenario: ResolvedScenario) => boolean = () => true;
  /** A run for which this is false fails for another reason, even if its failure has the same shape. */
  hasLikeCalls: ((notes: RunNotes) => boolean) | undefined;
  fairness: Fairness | undefined;
  /** The control runs in which the failing scenario does not fail. A smaller one must not fail in them either. */
  controls: readonly Control[] = [];
  /** While this is set, answers are provisional: runs end at this time, and only their failure is examined. */
  horizonUs: Micros | undefined;
  readonly #options: TrialsOptions;
  readonly #runner = new TrialRunner();
  readonly #answers = new Map<string, Answer>();
  readonly #findings = new Map<string, readonly Finding[]>();
  #signal: AbortSignal;
  #runs = 0;
  #events = 0;
  #latest: { readonly scenario: ResolvedScenario; readonly run: NotedRun } | undefined;

  constructor(options: TrialsOptions) {
    this.#options = options;
    this.#signal = AbortSignal.any([options.interrupted, options.timeOver]);
  }

  /** Runs made so far. */
  get runs(): number {
    return this.#runs;
  }

  /** Events of all runs so far: a measure of their cost that is the same on every machine. */
  get events(): number {
    return this.#events;
  }

  /** Allows the last runs, which verify a result, after shrinking was cut short. */
  ignoreCut(): void {
    this.#signal = new AbortController().signal;
  }

  /** Executes a scenario. Throws `SectionRefused` where it cannot be run, and `ShrinkingCut`. */
  async execute(scenario: ResolvedScenario, witness?: Witness): Promise<Execution> {
    const { registry, files } = this.#options;
    await turn();
    this.#refuseCut();
    this.#runs += 1;
    // A smaller scenario may ask for fewer files, and its trace names those that it was given.
    const names = new Set([...dataFileNames(scenario, registry), consentDateFileName]);
    if (namedProgram(scenario, registry) !== undefined) names.add(programFileName);
    for (const name of listFurtherPrograms(scenario, registry).keys()) names.add(furtherProgramFile(name));
    const execution = await this.#runner.execute(scenario, {
      registry,
      files: new Map([...files].filter(([name]) => names.has(name))),
      signal: this.#signal,
      quick: this.horizonUs !== undefined && witness !== undefined,
      ...(witness === undefined ? {} : { witness }),
    });
    await turn();
    this.#refuseCut();
    this.#events += execution.events;
    return execution;
  }

  /** Executes a scenario up to the horizon, and takes notes. */
  async observe(scenario: ResolvedScenario): Promise<NotedRun> {
    const notes = new RunNotes();
    const run = { execution: await this.execute(this.#toHorizon(scenario), notes), notes };
    this.#latest = { scenario, run };
    return run;
  }

  #toHorizon(scenario: ResolvedScenario): ResolvedScenario {
    return { ...scenario, virtualTimeMaxUs: Math.min(scenario.virtualTimeMaxUs, this.horizonUs ?? Infinity) };
  }

  /** The findings of a scenario's whole run. */
  async findingsOf(scenario: ResolvedScenario): Promise<readonly Finding[]> {
    const key = keyOf(scenario);
    const findings = this.#findings.get(key) ?? trialEnd(await this.execute(scenario)).findings;
    this.#findings.set(key, findings);
    return findings;
  }

  /** When a scenario failed whose answer was `same`. */
  async failureTimeOf(scenario: ResolvedScenario): Promise<Micros> {
    return (await this.findingsOf(this.#toHorizon(scenario)))[0]?.at ?? Infinity;
  }

  /** The run of a scenario, if it was the most recent one. */
  latestRunOf(scenario: ResolvedScenario): NotedRun | undefined {
    return this.#latest?.scenario === scenario ? this.#latest.run : undefined;
  }

  #refuseCut(): void {
    if (this.#signal.aborted) throw new ShrinkingCut(this.#options.interrupted.aborted ? 'interrupted' : 'time');
  }

  /**
   * The outcome of a changed scenario. One that no scenario file can express is refused. `isSayable` skips that check,
   * for changes that cannot affect it.
   */
  async ask(scenario: ResolvedScenario, wanted: FailureShape, { isSayable = false } = {}): Promise<Answer> {
    if (!this.isMeaningful(scenario) || this.fairness?.admits(scenario) === false) return 'refused';
    // A passenger without its carrier would fail for that reason.
    if (scenario.carry !== undefined && !canBeSaid(scenario, this.#options.registry)) return 'refused';
    const key = keyOf(this.#toHorizon(scenario));
    const answer = this.#answers.get(key) ?? (await this.#outcome(scenario, wanted, key));
    this.#answers.set(key, answer);
    if (answer !== 'same' || this.horizonUs !== undefined) return answer;
    if (!isSayable && !canBeSaid(scenario, this.#options.registry)) return 'refused';
    const isFair = this.fairness?.losesNothing(
      await this.findingsOf(scenario),
      await this.findingsOf(calmed(scenario)),
    );
    if (isFair === false) return 'refused';
    return (await this.selectPassedControls(scenario, this.controls)).length < this.controls.length
      ? 'refused'
      : 'same';
  }

  /** The controls in whose runs the failure of a scenario does not happen. */
  async selectPassedControls(scenario: ResolvedScenario, controls: readonly Control[]): Promise<Control[]> {
    const finding = present((await this.findingsOf(scenario))[0], 'the finding of a scenario that failed before');

    const passed: Control[] = [];
    for (const control of controls) {
      if (!isAmong(finding, await this.findingsOf(control(scenario)))) passed.push(control);
    }
    return passed;
  }

  async #outcome(scenario: ResolvedScenario, wanted: FailureShape, key: string): Promise<Answer> {
    try {
      const { execution, notes } = await this.observe(scenario);
      const { verdict, shape, findings } = trialEnd(execution);
      if (shape !== null && isSameFailure(shape, wanted)) {
        this.#findings.set(key, findings);
        const isAlike = this.hasLikeCalls?.(notes) !== false && this.fairness?.isNoHarsher(scenario, notes) !== false;
        return isAlike ? 'same' : 'other';
      }
      return verdict === 'pass' || verdict === 'vacuous' ? 'pass' : 'other';
    } catch (error) {
      // A ready property refuses a scenario that lacks the calls or roles that it judges.
      if (error instanceof SectionRefused || error instanceof UserMistake) return 'refused';
      throw error;
    }
  }
}
