/**
 * A process's connection to a queue: the database, its tables, and the batches of this process's code.
 *
 * Everything that speaks to the queue goes through one of these, so that an outage is told once and
 * no password is told at all.
 */
import { hostname } from 'node:os';
import { parseQueueAddress, QueueRefused, withoutSecrets } from './address.ts';
import { BatchQueue } from './batch-queue.ts';
import { openDatabase, refusalOf, wordsOf } from './database.ts';
import type { QueueDatabase } from './database.ts';
import { isAway, Patience } from './outage.ts';
import { ResultTable } from './results.ts';
import { prepareTables } from './tables.ts';

export interface LinkOptions {
  /** `postgres://…` or `pglite:FOLDER`. */
  readonly address: string;
  /** Digest of the code of this process. */
  readonly code: string;
  /** How long a server that does not answer is tried at the start. */
  readonly connectMsMax: number;
  /** What is safe during an outage, as a part of a sentence. */
  readonly meanwhile: string;
  readonly signal: AbortSignal;
  readonly tell: (words: string) => void;
}

export class QueueLink {
  readonly queue: BatchQueue;
  readonly results: ResultTable;
  readonly patience: Patience;
  /** The queue as it may be shown. */
  readonly shown: string;
  readonly #database: QueueDatabase;

  private constructor(database: QueueDatabase, queue: BatchQueue, patience: Patience) {
    this.#database = database;
    this.queue = queue;
    this.patience = patience;
    this.results = new ResultTable(database);
    this.shown = database.address.shown;
  }

  /** Connects, and makes what is missing. Throws `QueueRefused`. */
  static async open({ address: text, code, meanwhile, ...options }: LinkOptions): Promise<QueueLink> {
    const address = parseQueueAddress(text);
    const database = await openDatabase(address, options);
    const { signal, tell } = options;
    const inWords = (error: unknown): string => withoutSecrets(wordsOf(error), address);
    const patience = new Patience({ signal, tell, inWords, shown: address.shown, meanwhile });
    const told = new Set<string>();
    // What pg-boss meets in the background during an outage, the work itself meets and tells as well.
    const onError = (error: unknown): void => {
      const words = `The queue at ${address.shown} reported an error: ${inWords(error)}`;
      if (isAway(error) || told.has(words)) return;
      told.add(words);
      tell(words);
    };
    try {
      await prepareTables(database);
      const queue = await BatchQueue.open(database, { code, onError });
      return new QueueLink(database, queue, patience);
    } catch (error) {
      await database.close();
      throw refusalOf(error, address);
    }
  }

  /** An error of the queue as words without secrets; other errors are returned unchanged. */
  refusal(error: unknown): unknown {
    const isOfDatabase = error instanceof QueueRefused || isAway(error) || (error instanceof Error && 'severity' in error);
    return isOfDatabase ? refusalOf(error, this.#database.address) : error;
  }

  async close(): Promise<void> {
    await this.queue.close().catch(() => {});
    await this.#database.close().catch(() => {});
  }
}

/** Names a worker beside its results: the machine and the process, which nothing else is derived from. */
export const workerName = (): string => `${hostname()}:${process.pid}`;
