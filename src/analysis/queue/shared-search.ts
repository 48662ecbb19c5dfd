/**
 * The coordinator of a guided search: it keeps some lanes waiting in a queue, so that any number of workers can join at
 * any time, and passes their news on to the search.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { counted } from '../../kernel/text/plain-words.ts';
import { codeId } from '../../scenario/identity.ts';
import type { LaneNews } from '../hunt/guided/lane-messages.ts';
import type { SharedSearch } from '../hunt/guided/scenario-search.ts';
import { QueueRefused } from './address.ts';
import { workDigest, type Batch, type QueuedWork } from './batch.ts';
import type { QueuedNews } from './lane-news.ts';
import type { QueueLink } from './link.ts';
import { isAway } from './outage.ts';
import { newsRowsMax } from './search-table.ts';
import { planForeignWork, queuedWork, type ServingOptions } from './served-work.ts';

export interface SharingOptions {
  readonly link: QueueLink;
  readonly serving: ServingOptions;
  /** How long a worker may be silent before its lanes go to others; whole seconds. */
  readonly takeOverAfterSeconds: number;
  /** The user's interruption, which also ends the wait for a database that is away. */
  readonly signal: AbortSignal;
  readonly tell: (words: string) => void;
}

/** Lanes that wait for a worker at one time. */
const waitingLanes = 8;
const pollMs = 300;

/** Lanes end this long after the last sign of their coordinator. */
const wantedSeconds = 60;

/** After this long without news, the coordinator says that it is waiting. */
const silenceMs = 20_000;

/** Queries for news in one turn, so that many workers cannot keep the coordinator from its other duties. */
const readsMax = 100;

/**
 * Resolves when the search has no time left and its lanes have reported. Throws what the search or the database throws.
 */
export function shareSearch(search: SharedSearch, options: SharingOptions): Promise<void> {
  return new Sharing(search, options).run();
}

class Sharing {
  /** Begins with the digest of the work, so that a later search finds the news of this one. */
  readonly #id: string;
  readonly #search: SharedSearch;
  readonly #options: SharingOptions;
  readonly #work: QueuedWork;
  /** The ids of the batches that have not ended. */
  #batches: readonly string[] = [];
  #silentUntilMs = performance.now() + silenceMs;

  constructor(search: SharedSearch, options: SharingOptions) {
    this.#search = search;
    this.#options = options;
    this.#work = queuedWork(codeId(), search.planned.scenario, options.serving.folder);
    this.#id = workDigest(this.#work) + randomUUID();
  }

  async run(): Promise<void> {
    const { link, signal } = this.#options;
    try {
      await link.patience.through(() => link.searches.prepare());
      await this.#adoptFinds();
      await this.#offerLanes();
      await this.#endLanes();
      await this.#adoptFinds();
    } catch (error) {
      if (!signal.aborted || !(isAway(error) || signal.reason === error)) throw error;
    } finally {
      // After an outage the rows stay, and expire.
      await link.lanes.withdraw(this.#batches).catch(() => {});
      await link.searches.remove(this.#id).catch(() => {});
    }
  }

  async #offerLanes(): Promise<void> {
    const { link, takeOverAfterSeconds } = this.#options;
    const { lanes, searches, patience } = link;
    while (this.#search.timeMsLeft() > 0) {
      await patience.through(() => searches.want(this.#id, wantedSeconds));
      const { waiting, active } = await this.#countLanes();
      await this.#gather();
      const wantsMore = this.#search.wantsMoreLanes();
      if (!wantsMore && active === 0) return;
      if (wantsMore) {
        const batches = Array.from({ length: waitingLanes - waiting }, () => this.#nextBatch());
        const sent = await patience.through(() => lanes.send(batches, takeOverAfterSeconds));
        this.#batches = [...this.#batches, ...sent];
      } else {
        await patience.through(() => lanes.withdraw(this.#batches));
      }
      this.#tellSilence();
      await sleep(pollMs);
    }
  }

  /** Asks the lanes to end, and waits for their last reports as long as a worker may be silent. */
  async #endLanes(): Promise<void> {
    const { link, takeOverAfterSeconds, tell } = this.#options;
    await link.patience.through(() => link.searches.want(this.#id, 0));
    const untilMs = performance.now() + takeOverAfterSeconds * 1_000;
    for (;;) {
      const { active } = await this.#countLanes();
      await this.#gather();
      if (active === 0) return;
      if (performance.now() >= untilMs) return tell(`${counted(active, 'lane')} of workers sent no last report.`);
      await sleep(pollMs);
    }
  }

  #nextBatch(): Batch {
    const { seed, ...order } = this.#search.nextOrder();
    return { version: 1, work: this.#work, repeats: false, seeds: [seed], guided: { search: this.#id, ...order } };
  }

  /** Counts the lanes that have not ended, and forgets the others. */
  async #countLanes(): Promise<{ readonly waiting: number; readonly active: number }> {
    const { lanes, patience } = this.#options.link;
    const states = await patience.through(() => lanes.states(this.#batches));
    const { waiting = [], active = [] } = Object.groupBy(this.#batches, (id) => states.get(id) ?? 'cancelled');
    this.#batches = [...waiting, ...active];
    return { waiting: waiting.length, active: active.length };
  }

  async #gather(): Promise<void> {
    const { searches, patience } = this.#options.link;
    for (let reads = 0; reads < readsMax; reads += 1) {
      const rows = await patience.through(() => searches.read(this.#id));
      for (const { lane, news } of rows) {
        this.#silentUntilMs = performance.now() + silenceMs;
        await this.#search.hear(lane, await this.#resolved(news));
      }
      await patience.through(() => searches.forget(rows));
      if (rows.length < newsRowsMax) return;
    }
  }

  /**
   * Takes the finds that lanes of the same work have sent to a killed coordinator. The rows stay until they expire,
   * because that coordinator may only be slow.
   */
  async #adoptFinds(): Promise<void> {
    const { searches, patience } = this.#options.link;
    for (const row of await patience.through(() => searches.readFinds(workDigest(this.#work)))) {
      const news = await this.#resolved(row.news);
      if (news.kind === 'report' && news.find !== null) this.#search.adopt(news.find);
    }
  }

  /** Reads the scenario of a find as a worker reads a batch: it may name no code but that of the searched scenario. */
  async #resolved(news: QueuedNews): Promise<LaneNews> {
    if (news.kind !== 'report') return news;
    const { find } = news;
    if (find === null) return { ...news, find };
    const work = { ...this.#work, text: find.text, overrides: [] };
    const planned = await planForeignWork(work, find.seed, this.#options.serving);
    if (typeof planned === 'string') throw new QueueRefused(`a worker sent a find that ${planned}`);
    return { ...news, find: { ...find, scenario: planned.subject.scenario } };
  }

  #tellSilence(): void {
    if (performance.now() < this.#silentUntilMs) return;
    this.#silentUntilMs = Infinity;
    this.#options.tell(`No worker has reported for ${silenceMs / 1_000} s: is there one with this code?`);
  }
}
