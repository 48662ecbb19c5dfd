/**
 * Runs a guided hunt: one scenario after another, each on all lanes and for an equal share of the time.
 *
 * Finds and corpora are written as they arrive. The finds of earlier searches are run first, so that a hunt is not
 * clean while one of them fails.
 */
import { randomUUID } from 'node:crypto';
import { limits } from '../../../kernel/limits.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { codeId } from '../../../scenario/identity.ts';
import type { RunFigures } from '../../processes/process-messages.ts';
import { superviseWorkers } from '../../processes/supervise.ts';
import type { SearchTally } from '../../search/types.ts';
import { causeOf } from '../../search/whole-runs.ts';
import { HuntControl, type HuntSettings } from '../conduct.ts';
import type { Planned } from '../plan.ts';
import type { FromLane, LaneFind, LaneNews, LaneOrder, ToLane } from './lane-messages.ts';
import { laneProcessOptions, searchInLane, type Lane, type LaneListener } from './lane.ts';
import { MergedTally } from './merged-tally.ts';
import {
  ownProcessorSeconds,
  searchClass,
  type LostLane,
  type SearchEnd,
  type SearchOutcome,
  type SpentTime,
  type StoredFind,
} from './outcome.ts';
import { SearchFolder, type EarlierFind } from './search-folder.ts';

export interface SearchProgress {
  readonly name: string;
  readonly runs: number;
  readonly situations: number;
  readonly failures: number;
  readonly wallSeconds: number;
  /** Infinity where only runs are limited. */
  readonly secondsLeft: number;
}

/** A search as the lanes of other machines see it. */
export interface SharedSearch extends LaneListener {
  readonly planned: Planned;
  readonly wantsMoreLanes: () => boolean;
  readonly nextOrder: () => LaneOrder;
  /** Stores a find that the hunt which made it never received. */
  readonly adopt: (find: LaneFind) => void;
}

export interface GuidedOptions extends HuntSettings {
  readonly seed: number;
  /** This hunt has every `count`th lane, from `index` on. */
  readonly slice: { readonly index: number; readonly count: number };
  /** Runs of each scenario, over all lanes; Infinity for no limit. */
  readonly runsMax: number;
  readonly folderOf: (name: string) => string;
  /** Adds the lanes of other machines, until the search has no time left. */
  readonly share?: (search: SharedSearch) => Promise<void>;
  readonly onProgress: (progress: SearchProgress) => void;
  readonly tell: (sentence: string) => void;
  readonly warn: (sentence: string) => void;
}

/** A scenario or corpus that cannot be searched. The message is for the user. */
export class GuidedHuntRefused extends Error {
  override readonly name = 'GuidedHuntRefused';
}

/** Gives one outcome for each scenario. Throws `GuidedHuntRefused` and `FolderRefused`. */
export async function searchScenarios(scenarios: readonly Planned[], options: GuidedOptions): Promise<SearchOutcome[]> {
  const control = new HuntControl(options);
  const spent = (): SpentTime => ({
    wallSeconds: control.wallSeconds,
    processorSeconds: searches.reduce((sum, search) => sum + search.processorSeconds, ownProcessorSeconds()),
  });
  const searches = scenarios.map((planned) => new ScenarioSearch(planned, options, control, spent));
  const outcomes: SearchOutcome[] = [];
  for (const [index, search] of searches.entries()) {
    if (searchClass(outcomes) === 'found') control.noteFailure();
    if (control.stop === 'first') search.stop('first');
    else await search.run(control.timeMsLeft / (searches.length - index));
    outcomes.push(search.outcome());
  }
  return outcomes;
}

class ScenarioSearch implements SharedSearch {
  readonly planned: Planned;
  readonly #options: GuidedOptions;
  readonly #control: HuntControl;
  readonly #spent: () => SpentTime;
  readonly #folder: SearchFolder;
  readonly #merged = new MergedTally();
  /** By cause. */
  readonly #finds = new Map<string, StoredFind>();
  /** The cause of each shape that a lane has reported. */
  readonly #causes = new Map<string, string>();
  readonly #lost: LostLane[] = [];
  readonly #stop = new AbortController();
  /** Aborts when the search is stopped or interrupted, or one of its lanes throws. */
  #signal: AbortSignal;
  readonly #localLanes: number;
  /** The lanes that were given a corpus and have not reported yet. */
  readonly #resuming = new Set<number>();
  #aborted: string | undefined;
  #orderedLanes = 0;
  #fromMs = 0;
  #untilMs = Infinity;
  #untilFirstFailure: SpentTime | null = null;
  #stoppedBy: SearchEnd | undefined;

  constructor(planned: Planned, options: GuidedOptions, control: HuntControl, spent: () => SpentTime) {
    this.planned = planned;
    this.#options = options;
    this.#control = control;
    this.#spent = spent;
    this.#folder = new SearchFolder(options.folderOf(planned.scenario.name), planned, options.seed);
    this.#localLanes = Math.min(options.jobs, options.runsMax);
    this.#signal = AbortSignal.any([options.signal, this.#stop.signal]);
  }

  get processorSeconds(): number {
    return this.#merged.processorSeconds;
  }

  async run(timeMs: number): Promise<void> {
    const { share, tell } = this.#options;
    const { failedBaseline } = this.planned.scenario;
    if (failedBaseline !== undefined) return this.#endWithBaseline(failedBaseline);

    const orders = Array.from({ length: this.#localLanes }, () => this.nextOrder());
    // Earlier finds need a process even if all lanes are on other machines.
    const processes = { ...laneProcessOptions(this.#options), signal: this.#signal, jobs: Math.max(1, orders.length) };

    await superviseWorkers<ToLane, FromLane>(processes, async (lanes, signal) => {
      this.#signal = signal;
      await this.#repeatEarlierFinds(lanes[0]!);
      if (signal.aborted) return [];

      if (this.#resuming.size > 0) tell(`Resuming from ${this.#folder.corpusFolder}; --again ignores it.`);
      this.#fromMs = performance.now();
      this.#untilMs = this.#fromMs + timeMs;
      const options = { ...this.#options, signal };
      const local = orders.map((order, index) =>
        searchInLane(lanes[index]!, this.planned.scenario, order, this, options),
      );
      return share === undefined ? local : [...local, share(this)];
    });
  }

  #endWithBaseline({ findings, shape }: RunFigures): void {
    const { baselineFinding: finding, subject } = this.planned;
    if (finding === undefined) return this.#abort(findings[0]!.message);

    const { scenario } = subject;
    const failure = { finding, verdict: finding.class, cause: causeOf(finding), shape: shape ?? '' };
    this.#options.tell('The run without faults has failed, so no other is made.');
    const { sketch } = findings[0]!;
    this.#keep({ ...failure, scenario, text: '', run: 0, seed: scenario.seed, faults: 0, sketch }, 0);
    this.stop('first');
  }

  stop(reason: SearchEnd): void {
    this.#stoppedBy ??= reason;
    this.#stop.abort();
  }

  timeMsLeft(): number {
    if (this.#signal.aborted || this.#merged.runs >= this.#options.runsMax) return 0;
    return this.#untilMs - performance.now();
  }

  /** What has ended one lane would probably end each further one. */
  wantsMoreLanes(): boolean {
    return this.#lost.length === 0;
  }

  hear(lane: number, news: LaneNews): void {
    if (news.kind === 'aborted') return this.#abort(news.message);
    if (news.kind === 'lost') return this.#lose(lane, `the process of lane ${lane} ${news.lost}`);
    const { name, file } = this.planned.scenario;
    const wasResuming = this.#resuming.delete(lane);
    if (news.kind === 'refused') {
      const remedy = wasResuming ? ` (the corpus is in ${this.#folder.corpusFolder}; --again ignores it)` : '';
      throw new GuidedHuntRefused(`${file}: ${news.message}${remedy}`);
    }
    const isLatest = this.#merged.add(lane, news);
    if (news.find !== null) this.#keep(news.find, news.find.run);
    if (news.corpus !== null && isLatest) this.#folder.writeCorpus(lane, news.corpus);
    this.#options.onProgress({
      name,
      runs: this.#merged.runs,
      situations: this.#merged.situations,
      failures: this.#finds.size + this.#lost.length,
      wallSeconds: (performance.now() - this.#fromMs) / 1_000,
      secondsLeft: Math.max(0, this.timeMsLeft()) / 1_000,
    });
  }

  outcome(): SearchOutcome {
    const { name, file, overrides, givenOverrides = overrides, knownFailures } = this.planned.scenario;
    const tally = this.#tally();
    const countedKnown = knownFailures?.map((failure, place) => ({
      ...failure,
      runs: tally.knownFailures?.[place] ?? 0,
    }));
    return {
      name,
      file,
      overrides: givenOverrides,
      subject: this.planned.subject,
      folder: this.#folder.path,
      seed: this.#options.seed,
      lanes: this.#merged.lanes,
      tally,
      ...(countedKnown && { knownFailures: countedKnown }),
      finds: [...this.#finds.values()].sort((a, b) => Number(a.run === null) - Number(b.run === null)),
      lost: this.#lost,
      ...(this.#aborted !== undefined && { aborted: this.#aborted }),
      spent: this.#spent(),
      untilFirstFailure: this.#untilFirstFailure,
      ended: this.#end(),
    };
  }

  /** Lanes meet one cause in different shapes; all count for the shape of its stored find. */
  #tally(): SearchTally {
    const tally = this.#merged.tally();
    const failures = new Map<string, number>();
    for (const [shape, runs] of Object.entries(tally.failures)) {
      const stored = this.#finds.get(this.#causes.get(shape) ?? '')?.shape ?? shape;
      failures.set(stored, (failures.get(stored) ?? 0) + runs);
    }
    return { ...tally, failures: Object.fromEntries(failures) };
  }

  #end(): SearchEnd {
    if (this.#control.stop === 'interrupted') return 'interrupted';
    if (this.#stoppedBy !== undefined) return this.#stoppedBy;
    if (this.#merged.runs >= this.#options.runsMax) return 'runs';
    return this.timeMsLeft() <= 0 ? 'time' : 'lost';
  }

  /** The order of the next lane. The local ones come first, and divide the runs among themselves. */
  nextOrder(): LaneOrder {
    const { seed, slice, runsMax, again } = this.#options;
    const index = this.#orderedLanes;
    this.#orderedLanes += 1;
    const lane = slice.index + index * slice.count;
    const runs = index < this.#localLanes ? Math.ceil((runsMax - index) / this.#localLanes) : runsMax;
    const corpora = again ? [] : this.#folder.readCorpora(this.#lanesResumedBy(lane));
    if (corpora.length > 0) this.#resuming.add(lane);
    const { digest, hasUnknownInputs } = this.planned.scenario;
    // Unknown inputs may have changed, so the runs of a corpus are made again, as they are after a change of a role.
    const version = `${codeId()} ${hasUnknownInputs ? randomUUID() : digest}`;
    const lanes = Math.max(1, this.#localLanes) * slice.count;
    return { seed, lane, lanes, version, runsMax: runs === Infinity ? null : runs, corpora };
  }

  /** After a hunt with more lanes, the corpora of the surplus ones are dealt out. A queue has no surplus lanes. */
  #lanesResumedBy(lane: number): number[] {
    const { share, slice } = this.#options;
    if (share !== undefined) return [lane];
    return this.#folder.lanesWithCorpus().filter((earlier) => earlier % (this.#localLanes * slice.count) === lane);
  }

  adopt(find: LaneFind): void {
    if (!this.#finds.has(find.cause)) this.#keep(find, null);
  }

  #keep(find: LaneFind, run: number | null): void {
    const { verdict, finding, cause, shape, seed, faults, sketch } = find;
    this.#causes.set(shape, cause);
    const known = this.#finds.get(cause);
    if (known === undefined) {
      const path = this.#folder.writeFind(find);
      this.#finds.set(cause, { verdict, finding, shape, seed, faults, sketch, run, path });
      this.#options.tell(`Found a failure: ${path}`);
    } else if (known.run === null) {
      this.#finds.set(cause, { ...known, run });
    }
    // A project that hangs or kills its process would do so in most runs. Other scenarios go on.
    if (verdict === 'crash' && this.planned.scenario.isProject === true) this.stop('first');
    this.#failed();
  }

  #lose(lane: number, message: string): void {
    this.#lost.push({ lane, message });
    this.#options.tell(`A failure without a file: ${message}.`);
    this.#failed();
  }

  #abort(message: string): void {
    this.#aborted ??= message;
    this.stop('aborted');
  }

  #failed(): void {
    this.#untilFirstFailure ??= this.#spent();
    this.#control.noteFailure();
    if (this.#control.stop === 'first') this.stop('first');
    if (this.#finds.size >= limits.searchFindsMax) this.stop('finds');
  }

  async #repeatEarlierFinds(lane: Lane): Promise<void> {
    const { tell, warn } = this.#options;
    const earlier = this.#folder.earlierFinds();
    const others = earlier.filter(({ isCurrent }) => !isCurrent);
    if (others.length > 0) {
      const finds = counted(others.length, 'earlier find');
      warn(`the scenario had other values for ${finds}, which this hunt does not run: see ${others[0]!.path}`);
    }
    let passed = 0;
    for (const find of earlier.filter(({ isCurrent }) => isCurrent)) {
      if (await this.#passesNow(find, lane)) passed += 1;
    }
    if (passed > 0) tell(`${counted(passed, 'earlier find')} no longer ${passed === 1 ? 'fails' : 'fail'}.`);
  }

  async #passesNow({ path, seed, causeKey }: EarlierFind, lane: Lane): Promise<boolean> {
    const { tell, warn, stopsAtFailure, again, slice, timeMsMax } = this.#options;
    const { baseline, knownFailures = [] } = this.planned.scenario;
    const overrides = baseline?.criteria ?? [];
    const answer = await lane.ask({ kind: 'repeat', file: path, causeKey, overrides, knownFailures }, timeMsMax);
    if (answer === 'aborted') return false;
    if ('lost' in answer) {
      const { lost, abort } = answer;
      if (abort === undefined) this.#lose(slice.index, `the process that ran ${path} ${lost}`);
      // The file states its own time limit, which no flag of this hunt can raise.
      else if (abort.code === 'slowApp') warn(`the earlier find ${path} cannot be judged: ${abort.message}`);
      else this.#abort(`in ${path}, ${abort.message}`);
      return false;
    }
    if (answer.kind === 'refused') warn(`the earlier find ${path} cannot be run: ${answer.message}`);
    if (answer.kind !== 'repeated') return false;
    const { failure, isExcused, isKnown } = answer;
    if (isKnown === true) {
      tell(`An earlier find still fails, as a known failure: ${path}`);
      return false;
    }
    if (isExcused) {
      tell(`The failure of ${path} is gone; its run still misses a bound that was not set for its faults.`);
    }
    if (failure === null) return !isExcused;
    tell(`An earlier find still fails: ${path}`);
    if (!this.#finds.has(failure.cause)) this.#finds.set(failure.cause, { ...failure, path, run: null });
    // A search that does not resume that one is independent of it, and goes on to a failure of its own.
    if (stopsAtFailure === true && !again && seed === this.#options.seed) this.stop('first');
    return false;
  }
}
