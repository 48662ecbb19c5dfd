/**
 * The queue of batches in pg-boss: sending, taking, keeping alive, finishing and giving back.
 *
 * Each version of the code has its own queue, so that a worker never gets work that it would run with different code.
 * pg-boss delivers at least once: a batch whose worker goes silent is handed out again. This file does not interpret a
 * batch, or check whether its results exist.
 */
import { PgBoss } from 'pg-boss';
import { batchId, decodeBatch, workDigest, type Batch } from './batch.ts';
import type { QueueDatabase } from './database.ts';
import { batchesSchema } from './tables.ts';

/** A batch that this process holds: `attempt` distinguishes it from other deliveries of the same batch. */
export interface TakenBatch {
  readonly id: string;
  readonly attempt: number;
  readonly batch: Batch;
}

/** A job whose data are not a valid batch. */
export interface SpoiltBatch {
  readonly id: string;
  readonly attempt: number;
  readonly wrong: string;
}

export type BatchState = 'waiting' | 'active' | 'completed' | 'failed' | 'cancelled';

export interface BatchQueueOptions {
  /** Digest of the code of this process. */
  readonly code: string;
  /** Called with background errors of pg-boss. */
  readonly onError: (error: unknown) => void;
}

/**
 * How often a batch is handed out before it is given up. An attempt ends when its worker goes silent or gives the batch
 * back.
 */
export const attemptsMax = 10;

/** Interval between a worker's heartbeats: short enough for the minimum takeover time. */
export const heartbeatMs = 2_500;

/** How often silent workers are looked for. */
const superviseSeconds = 3;

/**
 * Longest time from taking a batch to its end: 24 h, the maximum that pg-boss allows. Silent workers are found far
 * earlier.
 */
const batchSecondsMax = 24 * 3600;

/** How long a batch is remembered once it is done, and how long it may wait for a worker. */
const rememberedSeconds = 24 * 3600;
const waitingSecondsMax = 30 * 24 * 3600;

/** Maximum jobs per INSERT. */
const sentAtOnceMax = 50;

/** Characters of the code's digest in the name of its queue. */
const codeLetters = 16;

/**
 * The prefix of a queue's name: `code-` for seeds, and `lanes-` for lanes. A worker that does not support lanes never
 * reads that queue.
 */
type QueuePrefix = 'code-' | 'lanes-';

function bossOf(database: QueueDatabase, options: BatchQueueOptions): PgBoss {
  const boss = new PgBoss({
    db: { executeSql: async (text, values) => ({ rows: [...(await database.run(text, values)).rows] }) },
    backend: database.address.kind,
    schema: batchesSchema,
    schedule: false,
    // Supervising finds silent workers; every process does it, so that it depends on no particular process.
    superviseIntervalSeconds: superviseSeconds,
    monitorIntervalSeconds: superviseSeconds,
    reindex: false,
    monitorVacuum: false,
  });
  boss.on('error', options.onError);
  return boss;
}

export class BatchQueue {
  readonly #database: QueueDatabase;
  readonly #options: BatchQueueOptions;
  readonly #boss: PgBoss;
  readonly #prefix: QueuePrefix;
  readonly #name: string;

  private constructor(database: QueueDatabase, options: BatchQueueOptions, boss: PgBoss, prefix: QueuePrefix) {
    this.#database = database;
    this.#options = options;
    this.#prefix = prefix;
    this.#name = prefix + options.code.slice(0, codeLetters);
    this.#boss = boss;
  }

  /** Opens the queue of this code, and creates it if necessary. Throws what the database throws. */
  static async open(database: QueueDatabase, options: BatchQueueOptions): Promise<BatchQueue> {
    const queue = new BatchQueue(database, options, bossOf(database, options), 'code-');
    try {
      await queue.#boss.start();
      await queue.#create();
      return queue;
    } catch (error) {
      await queue.close();
      throw error;
    }
  }

  /** Opens the queue for the lanes of guided searches. It is closed together with this queue. */
  async openLanes(): Promise<BatchQueue> {
    const lanes = new BatchQueue(this.#database, this.#options, this.#boss, 'lanes-');
    await lanes.#create();
    return lanes;
  }

  async #create(): Promise<void> {
    await this.#boss.createQueue(this.#name, {
      retryLimit: attemptsMax - 1,
      retryDelay: 0,
      retentionSeconds: waitingSecondsMax,
    });
  }

  /** Sends batches and returns their ids. A batch that is already in the queue is left unchanged. */
  async send(batches: readonly Batch[], takeOverAfterSeconds: number): Promise<readonly string[]> {
    const jobs = batches.map((batch) => ({
      id: batchId(batch),
      data: batch,
      group: { id: workDigest(batch.work) },
      heartbeatSeconds: takeOverAfterSeconds,
      expireInSeconds: batchSecondsMax,
      deleteAfterSeconds: rememberedSeconds,
    }));
    for (let from = 0; from < jobs.length; from += sentAtOnceMax) {
      await this.#boss.insert(this.#name, jobs.slice(from, from + sentAtOnceMax));
    }
    return jobs.map(({ id }) => id);
  }

  /** Takes the oldest waiting batch. It skips the batches whose work, by digest, this process has refused. */
  async take(refusedWorks: readonly string[]): Promise<TakenBatch | SpoiltBatch | undefined> {
    const [job] = await this.#boss.fetch<unknown>(this.#name, {
      ignoreGroups: [...refusedWorks],
      includeMetadata: true,
    });
    if (job === undefined) return undefined;
    const { id, retryCount: attempt } = job;
    const batch = decodeBatch(job.data);
    if (typeof batch === 'string') return { id, attempt, wrong: batch };
    if (batch.work.code !== this.#options.code) return { id, attempt, wrong: 'is for other code than its queue' };
    return { id, attempt, batch };
  }

  /** Sends a heartbeat for these batches, and returns the ids of the batches that this process no longer holds. */
  async keepAlive(taken: readonly Pick<TakenBatch, 'id' | 'attempt'>[]): Promise<readonly string[]> {
    const lost: string[] = [];
    for (const batch of taken) {
      const answer = await this.#boss.touch(this.#name, attemptOf(batch));
      if (affectedBy(answer) === 0) lost.push(batch.id);
    }
    return lost;
  }

  /** Completes a batch whose results are all stored. Has no effect if the batch has since gone to another worker. */
  async finish(taken: Pick<TakenBatch, 'id' | 'attempt'>): Promise<void> {
    await this.#boss.complete(this.#name, attemptOf(taken));
  }

  /** Gives a batch back, so that another worker can take it at once. */
  async giveBack(taken: Pick<TakenBatch, 'id' | 'attempt'>, why: string): Promise<void> {
    await this.#boss.fail(this.#name, attemptOf(taken), { message: why });
  }

  /** Ends a job that no worker can serve. */
  async discard(spoilt: SpoiltBatch): Promise<void> {
    await this.#boss.cancel(this.#name, attemptOf(spoilt));
  }

  /** Withdraws batches that no worker has taken yet. */
  async withdraw(ids: readonly string[]): Promise<void> {
    const states = await this.states(ids);
    const waiting = ids.filter((id) => states.get(id) === 'waiting');
    if (waiting.length > 0) await this.#boss.deleteJob(this.#name, waiting);
  }

  /** Deletes batches in any state, so that they can be sent again. */
  async forget(ids: readonly string[]): Promise<void> {
    if (ids.length > 0) await this.#boss.deleteJob(this.#name, [...ids]);
  }

  /** The state of each batch. Batches that the queue does not know are left out. */
  async states(ids: readonly string[]): Promise<ReadonlyMap<string, BatchState>> {
    const text = `SELECT id::text AS id, state::text AS state FROM ${batchesSchema}.job WHERE name = $1 AND id = ANY($2::uuid[])`;
    const { rows } = await this.#database.run(text, [this.#name, ids]);
    return new Map(rows.map((row) => [String(row['id']), stateOf(String(row['state']))]));
  }

  /** Batches that wait for workers with other code: how many, and the first digits of each code. */
  async foreign(): Promise<readonly { readonly code: string; readonly batches: number }[]> {
    const text = `
      SELECT name, count(*)::int AS batches FROM ${batchesSchema}.job
      WHERE name LIKE $2 AND name <> $1 AND state IN ('created', 'retry') GROUP BY name ORDER BY name LIMIT 10`;
    const { rows } = await this.#database.run(text, [this.#name, `${this.#prefix}%`]);
    return rows.map((row) => ({
      code: String(row['name']).slice(this.#prefix.length),
      batches: Number(row['batches']),
    }));
  }

  /** Stops what runs in the background; the database stays open. */
  async close(): Promise<void> {
    await this.#boss.stop({ graceful: false, close: false });
  }
}

/** Names one attempt to pg-boss, which then leaves later attempts of the same job alone. */
const attemptOf = ({ id, attempt }: Pick<TakenBatch, 'id' | 'attempt'>) => ({ id, retryCount: attempt });

/** The number of jobs that a command affected. pg-boss returns it, although its declared response type is empty. */
function affectedBy(answer: object): unknown {
  return 'affected' in answer ? answer.affected : undefined;
}

function stateOf(state: string): BatchState {
  if (state === 'created' || state === 'retry') return 'waiting';
  return state as Exclude<BatchState, 'waiting'>;
}
