/**
 * Runs one hunt at a time for the page, and lists the earlier hunts of the folder.
 *
 * A hunt uses worker processes and the ledger of `orrery hunt`. It is not queued with the jobs, so that a failure can
 * be opened while the hunt continues.
 */
import { availableParallelism } from 'node:os';
import { join, relative, resolve, sep } from 'node:path';
import { memoryOfOneJob } from '../analysis/hunt/job-memory.ts';
import { planHunt } from '../analysis/hunt/plan.ts';
import { runSeeds, stampPlan } from '../analysis/hunt/seed-runs.ts';
import { huntSeeds } from '../analysis/hunt/seeds.ts';
import { HuntTallier } from '../analysis/hunt/tally.ts';
import type { HuntPlan } from '../analysis/hunt/work.ts';
import { Ledger } from '../analysis/results/ledger.ts';
import { FolderRefused } from '../platform/refused.ts';
import { storeHuntFailure } from '../report/hunt/latest-failure.ts';
import {
  defaultLedger,
  huntIdOf,
  huntSummaryOf,
  maskSummary,
  readHunt,
  readHunts,
  storeRecentHunt,
} from '../report/hunt/recent.ts';
import type { HuntSummary } from '../report/hunt/summary.ts';
import type { WorstCases } from '../report/hunt/worst-case.ts';
import type { Hunt, HuntRequest } from './api.ts';
import type { RunDependencies } from './opened-run.ts';
import { RequestRefused } from './request-refused.ts';
import { storedResultsIn } from './stored-results.ts';
import { findOverride } from './typed-overrides.ts';

/** Seeds that the ledger already has are read without yielding, which blocks the server. */
const seedsMax = 100_000;

/** Wall time after which a run counts as hung; the default of `orrery hunt`. */
const runMsMax = 120_000;

interface StartedHunt {
  readonly plan: HuntPlan;
  readonly worstCases: WorstCases;
  readonly cancellation: AbortController;
  tallier: HuntTallier;
  state: Hunt['state'];
  message: string;
}

export class Hunts {
  readonly #root: string;
  readonly #dependencies: RunDependencies;
  /** The hunt that is running or has broken down. A hunt that has ended is read from its file. */
  #current: StartedHunt | undefined;
  /** The hunt.json of a hunt that the user named, which may lie outside the working folder. */
  readonly #namedFiles: string[] = [];
  readonly #closing = new AbortController();

  constructor(root: string, dependencies: RunDependencies) {
    this.#root = root;
    this.#dependencies = dependencies;
  }

  /** The newest first; of repeated hunts only the latest. */
  list(): Hunt[] {
    const { huntFiles, recentHuntFiles } = storedResultsIn(this.#root);
    const files = [...huntFiles, ...recentHuntFiles, ...this.#namedFiles];
    const stored = readHunts(this.#root, files).map((summary) => this.#describe(summary));
    const hunts = this.#current === undefined ? stored : [this.#progressOf(this.#current), ...stored];
    return [...Map.groupBy(hunts, ({ hunt }) => hunt).values()].map(([latest]) => latest!);
  }

  /** Adds the hunt of a hunt.json to the list. Throws `FolderRefused` if the file cannot be read. */
  open(file: string): Hunt {
    const summary = readHunt(this.#root, file);
    if (summary === undefined) throw new FolderRefused(`${file} is damaged, or of a later Orrery`, file);
    this.#namedFiles.push(file);
    return this.#describe(summary);
  }

  /** Whether a listed hunt has this file as a scenario or a find. */
  hasFile(file: string): boolean {
    const scenarios = this.list().flatMap((hunt) => hunt.scenarios);
    return scenarios.some((one) => one.file === file || one.failures.some(({ path }) => path === file));
  }

  get(id: string): Hunt {
    const current = this.#current === undefined ? undefined : this.#progressOf(this.#current);
    const found = current?.hunt === id ? current : this.list().find(({ hunt }) => hunt === id);
    if (found === undefined) throw new RequestRefused(404, `there is no hunt ${id}`);
    return found;
  }

  /** Throws `RequestRefused` for an invalid hunt, and while another one is running. */
  async start({ file, seeds: range = '1..1000', set = [] }: HuntRequest): Promise<Hunt> {
    const seeds = huntSeeds(range);
    if (typeof seeds === 'string') throw new RequestRefused(422, `seeds ${range}: ${seeds}`);
    if (seeds.length > seedsMax) {
      throw new RequestRefused(422, `the page hunts at most ${seedsMax} seeds; use orrery hunt for more`);
    }
    if (findOverride(set, 'seed') !== undefined) {
      throw new RequestRefused(422, 'a hunt takes its seeds from "seeds to hunt"; remove the override of seed');
    }
    const { systems, dataFolder } = this.#dependencies;
    // As for a single run, overrides that arrive over HTTP may not change the command of a program.
    const planned = await planHunt({
      files: [join(this.#root, file)],
      overrides: set,
      seeds,
      systems,
      dataFolder,
      isForeign: true,
      baseline: { signal: this.#closing.signal, tell: () => {}, onProgress: () => {} },
    });
    if (planned.kind === 'refused') throw new RequestRefused(422, planned.messages.join('\n'));
    if (this.#closing.signal.aborted) throw new RequestRefused(503, 'the server is shutting down');
    if (this.#current !== undefined && this.#current.state !== 'refused') {
      throw new RequestRefused(409, 'a hunt is already running; stop it, or wait until it ends');
    }
    const { plan } = planned;
    const hunt: StartedHunt = {
      plan,
      worstCases: planned.planned.map(({ worstCase }) => worstCase),
      cancellation: new AbortController(),
      tallier: createTallier(plan),
      state: 'running',
      message: '',
    };
    this.#current = hunt;
    this.#run(hunt).catch((error: unknown) => {
      hunt.state = 'refused';
      hunt.message = error instanceof Error ? error.message : String(error);
    });
    return this.#progressOf(hunt);
  }

  /** Interrupts a running hunt, which keeps its results so far. */
  stop(id: string): Hunt {
    if (this.get(id).state === 'running') {
      this.#current!.state = 'stopping';
      this.#current!.cancellation.abort();
    }
    return this.get(id);
  }

  close(): void {
    this.#closing.abort();
    this.#current?.cancellation.abort();
  }

  async #run(hunt: StartedHunt): Promise<void> {
    const ledger = await Ledger.open(join(this.#root, defaultLedger));
    try {
      // One processor is left for the server and the browser.
      const jobs = Math.max(1, availableParallelism() - 1);
      const { eachEntry } = await runSeeds(stampPlan(hunt.plan, ledger, false), {
        ledger,
        jobs,
        dataFolder: this.#dependencies.dataFolder,
        again: false,
        signal: hunt.cancellation.signal,
        memoryMebibytes: memoryOfOneJob(jobs),
        timeMsMax: runMsMax,
        timeMsBudget: Infinity,
        onProgress: () => {},
        onEntry: (entry) => hunt.tallier.add(entry),
      });
      // Count again: the repeats at the end may have found a run to be nondeterministic.
      hunt.tallier = createTallier(hunt.plan);
      eachEntry((_, entry) => hunt.tallier.add(entry));
      storeHuntFailure(this.#root, { plan: hunt.plan, tallies: [hunt.tallier.tally()] });
      storeRecentHunt(this.#root, summaryOf(hunt));
      this.#current = undefined;
    } finally {
      ledger.close();
    }
  }

  #progressOf(hunt: StartedHunt): Hunt {
    const { result: _undecided, ...soFar } = maskSummary(summaryOf(hunt));
    return {
      ...this.#describe(soFar),
      state: hunt.state,
      message: hunt.message,
      planned: hunt.plan.seeds.length,
    };
  }

  #describe(summary: HuntSummary): Hunt {
    const pathFromRoot = (file: string): string => relative(this.#root, resolve(this.#root, file)).split(sep).join('/');
    const scenarios = summary.scenarios.map((scenario) => ({
      ...scenario,
      file: pathFromRoot(scenario.file),
      failures: scenario.failures.map((one) =>
        one.path === undefined ? one : { ...one, path: pathFromRoot(one.path) },
      ),
    }));
    return { ...summary, scenarios, hunt: huntIdOf(this.#root, summary), state: 'ended', message: '', planned: null };
  }
}

function summaryOf({ plan, worstCases, tallier, cancellation }: StartedHunt): HuntSummary {
  return huntSummaryOf({ plan, worstCases, tallies: [tallier.tally()], interrupted: cancellation.signal.aborted });
}

/** A hunt of the explorer has one scenario. */
function createTallier({ scenarios }: HuntPlan): HuntTallier {
  return new HuntTallier([], scenarios[0]!.knownFailures);
}
