/**
 * Decides which connection gets the backend, and what becomes of those that wait for it.
 *
 * A *batch* is what a client sends before it waits for replies. The *holder* is the session whose transaction is open.
 */
import { limitedKind } from '../../kernel/program-lines.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Machine } from '../machine/machine.ts';
import type { KeepAlive } from '../machine/outage.ts';
import type { Client } from './client.ts';
import type { Database } from './database.ts';
import type { LockWait } from './functions.ts';
import { readErrorField, readTexts, reply, typeOf } from './wire.ts';

/** A transaction that has been idle for this time lets reads pass. Starting a second backend is too costly for less. */
const readsPassAfterUs = 250_000;
/** A wait of this time may cause a failure that real PostgreSQL would not have, even if no transaction is idle. */
const harmfulWaitUs = 1_000_000;
/** Three times `wal_writer_delay`: the most that `synchronous_commit = off` may lose. */
const lazyCommitUs = 600_000;
/** Linux's default, and what a holder gets while others wait, so that one that has lost power is soon dropped. */
const usualKeepAlive: KeepAlive = { idleUs: 7_200_000_000, intervalUs: 75_000_000, probes: 9 };
const urgentKeepAlive: KeepAlive = { idleUs: 250_000, intervalUs: 250_000, probes: 2 };

/** What the scheduler knows of a client. */
interface Turn {
  /** Since when its next batch waits for the backend. */
  queuedUs?: Micros;
  /** Whether that batch has been offered to a second backend. */
  wasOffered?: boolean;
  /** Set while that batch waits for an advisory lock. */
  lock?: LockWait & { readonly sinceUs: Micros };
  /** Set while `pg_sleep` delays the replies to that batch. */
  sleep?: { readonly untilUs: Micros; readonly replies: readonly Buffer[] };
}

/** Serves the clients of one start of the database. */
export class Scheduler {
  readonly #machine: Machine;
  readonly #database: Database;
  /** The client that was served last comes last. */
  readonly #turns = new Map<Client, Turn>();
  /** The client whose batch is running. */
  running: Client | undefined;
  /** When the latest batch ended. */
  #idleSinceUs: Micros = 0;
  /** When the commits of `synchronous_commit = off` have to be saved. */
  #checkpointUs: Micros = Infinity;
  /** The earliest time for which something waits. */
  #dueUs: Micros = Infinity;
  #isWaitReported = false;

  constructor(machine: Machine, database: Database) {
    this.#machine = machine;
    this.#database = database;
  }

  get clients(): Client[] {
    return [...this.#turns.keys()];
  }

  add(client: Client): void {
    client.connection.setKeepAlive(usualKeepAlive);
    this.#turns.set(client, {});
  }

  /** Runs all that can run, and says when something else is due. */
  run(): Micros {
    for (const client of this.clients) client.read();
    do this.#dueUs = Infinity;
    while (this.#advanceOne());

    const isFree = this.#database.holder === undefined;
    if (isFree || [...this.#turns.values()].every(({ queuedUs }) => queuedUs === undefined)) this.endWait();

    if (isFree && this.#isDueElseWake(this.#checkpointUs)) {
      this.#checkpointUs = Infinity;
      this.#database.checkpoint();
    }
    return this.#dueUs;
  }

  /** Makes the next run save the commits that have not been saved. */
  hastenCheckpoint(): void {
    if (this.#checkpointUs < Infinity) this.#checkpointUs = 0;
  }

  /** Whether a time has come. If not, the scheduler runs again then. */
  #isDueElseWake(timeUs: Micros): boolean {
    if (timeUs <= this.#machine.clock.monoUs) return true;
    this.#dueUs = Math.min(this.#dueUs, timeUs);
    return false;
  }

  /** Lets the first client that can do so go on, those that have waited longest first. */
  #advanceOne(): boolean {
    const last = Number.MAX_SAFE_INTEGER;
    const turns = [...this.#turns].sort(([, a], [, b]) => (a.queuedUs ?? last) - (b.queuedUs ?? last));
    return turns.some(([client, turn]) => this.#advance(client, turn));
  }

  /** Returns whether anything has changed. */
  #advance(client: Client, turn: Turn): boolean {
    const { holder } = this.#database;
    const { sleep, lock } = turn;
    if (sleep !== undefined) {
      if (!this.#isDueElseWake(sleep.untilUs)) return false;
      this.#answer(client, sleep.replies);
      return true;
    }
    if (client.batches.length === 0) {
      return client.hasEnded ? this.#close(client) : holder === client.session && this.#endIfIdle(client);
    }

    if (lock !== undefined && !lock.isFree() && !this.#isDueElseWake(lock.sinceUs + lock.timeoutUs)) return false;
    if (holder !== undefined && holder !== client.session) return this.#waitForHolder(client, turn);
    this.#serve(client, turn);
    return true;
  }

  #serve(client: Client, { lock }: Turn): void {
    const { clock } = this.#machine;
    const sinceUs = lock?.sinceUs ?? clock.monoUs;
    this.running = client;
    const outcome = this.#database.run(client.session, client.batches[0]!, clock.monoUs - sinceUs);
    this.running = undefined;

    const { replies, sleepUs, wait, refusal } = outcome;
    this.#idleSinceUs = clock.monoUs + sleepUs;
    client.connection.setKeepAlive(usualKeepAlive);
    if (this.#database.mayCommitLazily) this.#checkpointUs = Math.min(this.#checkpointUs, clock.monoUs + lazyCommitUs);

    if (refusal !== undefined) client.terminate(readErrorField(refusal, 'C'), readErrorField(refusal, 'M'));
    else if (wait !== undefined) this.#turns.set(client, { lock: { ...wait, sinceUs } });
    else if (sleepUs > 0) this.#turns.set(client, { sleep: { untilUs: this.#idleSinceUs, replies } });
    else this.#answer(client, replies);
  }

  /** Ends the oldest batch of a client. Notifications go to those that listen. */
  #answer(client: Client, replies: readonly Buffer[]): void {
    for (const notification of replies.filter((one) => typeOf(one) === reply.notification)) {
      const [channel] = readTexts(notification, 4);
      notification.writeInt32BE(client.session.processId, 5);
      for (const other of this.clients) if (other.session.channels.has(channel!)) other.send([notification]);
    }
    client.send(replies.filter((one) => typeOf(one) !== reply.notification && typeOf(one) !== reply.copyIn));

    client.batches.shift();
    this.#turns.delete(client);
    this.#turns.set(client, {});
  }

  #close(client: Client): boolean {
    const { keepAlive, route } = client.connection;
    if (client.hasFailed && keepAlive === urgentKeepAlive) {
      this.#machine.note(`a transaction of ${route.peer} is rolled back; real PostgreSQL may keep its locks for hours`);
    }
    if (!client.connection.isClosed) client.connection.close();
    return this.#database.close(client.session) && this.#turns.delete(client);
  }

  #endIfIdle(holder: Client): boolean {
    const timeoutUs = Number(this.#database.backend.readSetting('idle_in_transaction_session_timeout')) * 1_000;
    if (timeoutUs === 0 || !this.#isDueElseWake(this.#idleSinceUs + timeoutUs)) return false;
    holder.terminate('25P03', 'terminating connection due to idle-in-transaction timeout');
    return true;
  }

  /** Returns whether the client was answered in spite of the open transaction. */
  #waitForHolder(client: Client, turn: Turn): boolean {
    const holder = this.clients.find(({ session }) => session === this.#database.holder)!;
    turn.queuedUs ??= this.#machine.clock.monoUs;
    if (holder.connection.keepAlive !== urgentKeepAlive) holder.connection.setKeepAlive(urgentKeepAlive);

    if (turn.wasOffered !== true && this.#isDueElseWake(this.#idleSinceUs + readsPassAfterUs)) {
      turn.wasOffered = true;
      const replies = this.#database.readCommitted(client.session, client.batches[0]!);
      if (replies !== undefined) {
        this.#answer(client, replies);
        return true;
      }
    }
    const isHarmful = turn.wasOffered === true || this.#isDueElseWake(turn.queuedUs + harmfulWaitUs);
    if (isHarmful && !this.#isWaitReported) this.#reportWait(client, holder);
    return false;
  }

  #reportWait(waiter: Client, holder: Client): void {
    const [who, whom] = [waiter, holder].map(({ connection }) => connection.route.peer);
    const reason =
      `a query of ${who} waited for an open transaction of ${whom}, which real PostgreSQL does only for the same rows: ` +
      "send a transaction's writes on its own connection, and end it before waiting for anything else";
    this.#isWaitReported = true;
    this.#machine.issue({ type: 'record', kind: limitedKind, data: { isWaiting: true, reason } });
  }

  /** Reports that no client waits for the backend any more. */
  endWait(): void {
    if (this.#isWaitReported) this.#machine.issue({ type: 'record', kind: limitedKind, data: { isWaiting: false } });
    this.#isWaitReported = false;
  }
}
