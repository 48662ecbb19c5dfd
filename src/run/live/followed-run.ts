/**
 * Follows a live run in progress, as far as its nodes have written their journals.
 *
 * The journals grow concurrently, and are merged in the same way as after the run (merged-journals.ts). An entry is
 * reported at the second poll after it was written: by then all earlier entries of other nodes are in their journals
 * too, unless a node is stalled. Entries that such a node writes late are reported late. So this is only a preview, and
 * no verdict is based on it.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeSpecification } from '../../host/node.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import { JournalTail } from '../../live/node/storage/journal-reader.ts';
import { countLives, journalPath } from '../../live/node/storage/journals.ts';
import type { PlacedEntry } from '../../live/node/storage/merged-journals.ts';
import { castOf } from '../../live/service/network/live-network.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { Counters } from '../../simulator/watching/recorder.ts';
import { nodesFolder } from '../folder/place.ts';
import { JudgedRun } from '../judged-run.ts';
import { RunInMemory } from '../run-in-memory.ts';
import type { StoredScenario } from '../stored-scenario.ts';
import { callEntryOf, callJournalIn } from './call-journal.ts';
import { conductedFile, readConducted } from './conducted-file.ts';
import { castingAgain } from './replay-live.ts';
import { ToldRun } from './told-run.ts';

/** Bytes of the trace that are kept; a longer run is followed up to there. */
const traceBytesMax = 512 * 1_048_576;

/** How long to work before yielding to the event loop, in ms. */
const turnMs = 20;

interface FollowedLife {
  readonly place: (stored: Value) => PlacedEntry;
  readonly journal: JournalTail;
  /** Whether the journal may have unread entries. */
  hasMore: boolean;
  /** The latest moment so far: entries keep their order, also where a step was stamped with an earlier moment. */
  at: Micros;
}

interface Waiting extends PlacedEntry {
  readonly at: Micros;
}

export class FollowedRun {
  readonly cast: ReadonlyMap<NodeId, NodeSpecification>;
  readonly memory: RunInMemory;
  readonly #nodes: string;
  readonly #judged: JudgedRun;
  readonly #told: ToldRun;
  readonly #lives = new Map<NodeId, FollowedLife[]>();
  #waiting: Waiting[] = [];
  #conducted = 0;
  /** The latest timestamp seen by the last poll. */
  #seen: Micros = -1;
  #isFull = false;

  /** Begins to follow a run folder that is being written. Rejects with `FolderRefused`. */
  static async begin(path: string, stored: StoredScenario): Promise<FollowedRun> {
    const casting = await castingAgain({ path }, stored);
    return new FollowedRun(join(path, nodesFolder), stored, castOf(casting), casting.sections);
  }

  private constructor(
    nodes: string,
    { scenario, registry }: StoredScenario,
    cast: FollowedRun['cast'],
    sections: Awaited<ReturnType<typeof castingAgain>>['sections'],
  ) {
    this.#nodes = nodes;
    this.cast = cast;
    this.memory = new RunInMemory(sha256Node, traceBytesMax, () => {
      this.#isFull = true;
    });
    const prepared = { specifications: [...cast.values()], sections, data: {}, pinned: [] };
    this.#judged = new JudgedRun(scenario, registry, prepared, { sha256: sha256Node, recorder: this.memory });
    this.#told = new ToldRun(this.#judged.watcher, cast);
  }

  get now(): Micros {
    return this.#told.now;
  }

  get counters(): Counters {
    return this.#told.counters;
  }

  /** Whether it has become too long to be followed any further. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Properties violated so far. */
  findings(): readonly Finding[] {
    return this.#judged.progress().findings?.() ?? [];
  }

  /** Polls all journals. Returns whether anything new was reported. */
  async look(): Promise<boolean> {
    if (this.#isFull) return false;
    const seenBefore = this.#seen;
    const pause = turns();
    const lives = [this.#callJournal(), ...[...this.cast.keys()].map((node) => this.#livesOf(node))].flat();
    for (const life of lives) life.hasMore = true;
    let toldAny = false;
    // Long journals are read side by side, part by part, so that little of them waits in memory.
    for (let known = Infinity; ;) {
      for (const life of lives) if (life.hasMore && life.at <= known && this.#readOn(life)) await pause();
      known = Math.min(...lives.map(({ hasMore, at }) => (hasMore ? at : Infinity)));
      if (known === Infinity || this.#isFull) break;
      if (await this.#tellUntil(known - 1, pause)) toldAny = true;
    }
    // If nothing new was written, no earlier entry is still to come, so everything can be reported.
    return (await this.#tellUntil(this.#seen > seenBefore ? seenBefore : Infinity, pause)) || toldAny;
  }

  /** The journal of the calls, once the run has begun one. It is followed like an incarnation of no node. */
  #callJournal(): readonly FollowedLife[] {
    const path = callJournalIn(this.#nodes);
    if (!this.#lives.has('') && existsSync(path)) {
      this.#lives.set('', [{ place: callEntryOf, journal: new JournalTail(path), hasMore: true, at: 0 }]);
    }
    return this.#lives.get('') ?? [];
  }

  /** The incarnations of a node, including those started since the last poll. */
  #livesOf(node: NodeId): readonly FollowedLife[] {
    const lives = this.#lives.get(node) ?? [];
    this.#lives.set(node, lives);
    const folder = join(this.#nodes, node);
    const count = countLives(folder);
    while (lives.length < count) {
      const incarnation = lives.length;
      lives.push({
        place: (stored) => ({ node, incarnation, entry: stored as unknown as JournalEntry }),
        journal: new JournalTail(journalPath(folder, incarnation)),
        hasMore: true,
        at: 0,
      });
    }
    return lives;
  }

  /** Reads the next part of a journal. Says whether there was any. */
  #readOn(life: FollowedLife): boolean {
    const { place, journal } = life;
    let read = 0;
    for (; read < entriesPerTurn; read += 1) {
      const entry = journal.next();
      if (entry === undefined) break;
      const placed = place(entry);
      life.at = Math.max(life.at, placed.entry.at);
      this.#waiting.push({ ...placed, at: life.at });
    }
    this.#seen = Math.max(this.#seen, life.at);
    life.hasMore = read === entriesPerTurn;
    return read > 0;
  }

  async #tellUntil(until: Micros, pause: () => Promise<void>): Promise<boolean> {
    const inOrder = this.#waiting.toSorted((a, b) => a.at - b.at);
    const due = inOrder.filter(({ at }) => at <= until);
    this.#waiting = inOrder.slice(due.length);
    const done = readConducted(join(this.#nodes, conductedFile))
      .slice(this.#conducted)
      .filter(({ at }) => at <= until);
    this.#conducted += done.length;
    for (let next = 0; next < due.length && !this.#isFull; next += entriesPerTurn) {
      const part = due.slice(next, next + entriesPerTurn);
      const partEnd = next + entriesPerTurn < due.length ? part.at(-1)!.at : Infinity;
      const events = done.filter(({ at }) => at <= partEnd);
      done.splice(0, events.length);
      this.#told.tell(part, events);
      await pause();
    }
    this.#told.tell([], done);
    return due.length > 0;
  }

  close(): void {
    for (const { journal } of [...this.#lives.values()].flat()) journal.close();
    this.memory.abandon();
  }
}

const entriesPerTurn = 500;

/** Returns a function that yields to the event loop once `turnMs` has passed. */
function turns(): () => Promise<void> {
  let began = performance.now();
  return async () => {
    if (performance.now() - began < turnMs) return;
    await new Promise((done) => setImmediate(done));
    began = performance.now();
  };
}
