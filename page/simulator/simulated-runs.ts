/**
 * Makes branches in the page: simulates the original, then the changed scenario. The original provides the message
 * identities that edits refer to, and the trace to compare with.
 */
import type { SimulationEnd } from '../../src/browser/messages.ts';
import { Simulation } from '../../src/browser/simulation.ts';
import { sha256Pure } from '../../src/crypto/digest.ts';
import type { BranchRequest } from '../../src/explorer/api.ts';
import { changedText } from '../../src/explorer/changed-text.ts';
import { answerAboutRuns, type NamedRuns } from '../../src/explorer/named-runs.ts';
import { Query } from '../../src/explorer/query.ts';
import { RequestRefused } from '../../src/explorer/request-refused.ts';
import { extendBranch, type BranchDescription } from '../../src/explorer/run-summary.ts';
import type { ShownRun } from '../../src/explorer/shown-run.ts';
import { RunInMemory } from '../../src/run/run-in-memory.ts';
import type { KnownRun, SimulationProgress } from './messages.ts';
import { simulatedRun } from './simulated-run.ts';

/** Limits on the runs in memory and on the trace size of each; the oldest run is evicted first. */
const runsMax = 4;
const traceBytesMax = 256 * 1_048_576;

interface Kept {
  readonly run: ShownRun;
  readonly branch: BranchDescription;
}

export type Tell = (progress: SimulationProgress) => void;

const tooLong =
  'The run has a longer trace than this page can hold. Tick "Keep it as a run folder" to run it on the server.';

const noBranch: BranchDescription = { of: null, edits: [] };

export class SimulatedRuns implements NamedRuns {
  readonly #simulation = new Simulation();
  readonly #kept = new Map<string, Kept>();
  #branches = 0;

  /** Returns the reason why the scenario cannot be run here, or null. */
  async prepare(text: string): Promise<string | null> {
    const opened = this.#simulation.open(text);
    if (opened.kind === 'refused') return opened.messages.join('; ');
    await this.#simulation.warmUp();
    await this.#simulation.suppliesOf(opened.scenario);
    return null;
  }

  /** Whether `repeat` would accept the scenario. */
  async canRepeat(text: string, accelerator?: 'webgpu'): Promise<boolean> {
    if (this.#simulation.open(text).kind === 'refused') return false;
    if (accelerator === undefined) return true;
    if (!('gpu' in navigator) || (await navigator.gpu.requestAdapter()) === null) return false;
    // A run checks its accelerator before it notices that it was cancelled.
    return (await this.repeat(text, AbortSignal.abort(), () => {}, accelerator)).kind !== 'refused';
  }

  /** Runs a scenario and keeps only its result. */
  repeat(text: string, signal: AbortSignal, tell: Tell, accelerator?: 'webgpu'): Promise<SimulationEnd> {
    return this.#simulation.run({ ...this.#request(text), accelerator }, signal, (message) => {
      if (message.kind === 'progress') tell({ ...message.progress, isOriginal: true });
    });
  }

  #request(scenario: string) {
    return { kind: 'run', scenario, replayLine: 'npx orrery run branch.yaml' } as const;
  }

  /** Makes a branch and returns its name. Throws `RequestRefused`. */
  async branch(of: KnownRun, request: BranchRequest, signal: AbortSignal, tell: Tell): Promise<string> {
    const original = await this.#original(of, signal, tell);
    const { text, edits } = changedText(original, await original.scenario(), request);
    const run = await this.#simulate(text, signal, (progress) => tell({ ...progress, isOriginal: false }));
    const name = `${of.run.replace(/, branch \d+ of this page$/u, '')}, branch ${(this.#branches += 1)} of this page`;
    this.#keep(name, { run, branch: extendBranch({ ...of, name: of.run, trace: original.standing.trace }, edits) });
    return name;
  }

  /** The run to branch from, cached or newly simulated. */
  async #original({ run: name, text, trace }: KnownRun, signal: AbortSignal, tell: Tell): Promise<ShownRun> {
    const kept = this.#kept.get(name);
    if (kept !== undefined && (trace === null || kept.run.standing.trace === trace)) {
      this.#keep(name, kept);
      return kept.run;
    }
    const run = await this.#simulate(text, signal, (progress) => tell({ ...progress, isOriginal: true }));
    if (signal.aborted) throw new RequestRefused(409, 'The branch was cancelled before it began.');
    if (trace !== null && run.standing.trace !== trace) {
      throw new RequestRefused(
        409,
        `${name} was made by other code: this page gets a different trace from its scenario`,
      );
    }
    this.#keep(name, { run, branch: noBranch });
    return run;
  }

  async #simulate(
    text: string,
    cancelled: AbortSignal,
    tell: (progress: Omit<SimulationProgress, 'isOriginal'>) => void,
  ) {
    const opened = this.#simulation.open(text);
    if (opened.kind === 'refused') throw new RequestRefused(422, opened.messages.join('; '));
    const full = new AbortController();
    const recorder = new RunInMemory(sha256Pure, traceBytesMax, () => full.abort());
    const signal = AbortSignal.any([cancelled, full.signal]);
    const end = await this.#simulation.run(
      this.#request(text),
      signal,
      (message) => {
        if (message.kind === 'progress') tell(message.progress);
      },
      recorder,
    );
    if (end.kind === 'refused') throw new RequestRefused(422, end.messages.join('; '));
    if (full.signal.aborted) throw new RequestRefused(413, tooLong);
    const { scenario } = opened;
    return simulatedRun(
      recorder,
      text,
      { scenario, registry: this.#simulation.registry },
      await this.#simulation.suppliesOf(scenario),
    );
  }

  #keep(name: string, kept: Kept): void {
    this.#kept.delete(name);
    this.#kept.set(name, kept);
    if (this.#kept.size > runsMax) this.#kept.delete(this.#kept.keys().next().value!);
  }

  #named(name: string): Kept {
    const kept = this.#kept.get(name);
    if (kept === undefined) {
      throw new RequestRefused(404, `this page does not keep ${name} any more; make the branch again`);
    }
    return kept;
  }

  open(name: string): ShownRun {
    return this.#named(name).run;
  }

  branchOf(name: string): BranchDescription {
    return this.#named(name).branch;
  }

  /** Answers a request about runs that were simulated here. */
  answer(path: string): Promise<unknown> {
    const { pathname, searchParams } = new URL(path, 'http://page/');
    const [, name = '', ...rest] = pathname
      .split('/')
      .filter((word) => word !== '')
      .map(decodeURIComponent);
    return answerAboutRuns(this, name, rest, new Query(searchParams));
  }
}
