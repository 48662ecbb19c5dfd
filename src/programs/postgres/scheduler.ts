/**
 * Decides which connection gets the backend, and what becomes of those that wait for it.
 *
 * A *batch* is what a client sends before it waits for replies. The *holder* is the session whose transaction is open
 * in the backend. Other open transactions are *parked* (parking.ts).
 */
import type { Micros } from '../../kernel/time.ts';
import { blockedKind, limitedKind } from '../../kernel/user-code/program-lines.ts';
import type { Machine } from '../machine/machine.ts';
import type { KeepAlive } from '../machine/outage.ts';
import type { Client } from './client.ts';
import type { Database } from './database.ts';
import type { LockWait } from './functions.ts';
import { readIdleTimeoutUs } from './parking.ts';
import { listStatements, type Outcome } from './runner.ts';
import { readErrorField, readTexts, reply, typeOf } from './wire.ts';

/** A transaction that has been idle for this time lets reads pass. Starting a second backend is too costly for less. */
const readsPassAfterUs = 250_000;
/** A wait of this time may cause a failure that real PostgreSQL would not have, even if no transaction is idle. */
const harmfulWaitUs = 1_000_000;
/** Three times `wal_writer_delay`: the most that `synchronous_commit = off` may lose. */
const lazyCommitUs = 600_000;
const shownSqlLengthMax = 80;
/** Linux's default, and what a holder gets while others wait, so that one that has lost power is soon dropped. */
const usualKeepAlive: KeepAlive = { idleUs: 7_200_000_000, intervalUs: 75_000_000, probes: 9 };
const urgentKeepAlive: KeepAlive = { idleUs: 250_000, intervalUs: 250_000, probes: 2 };

/** What the scheduler knows of a client. */
interface Turn {
  /** Since when its next batch waits for the backend. */
  queuedUs?: Micros;
  /** Since when it was queued before it waited for a row. It keeps that place. */
  readonly placeUs?: Micros;
  /** Whether it has to let a transaction with an advisory lock go first. */
  readonly isDeferred?: boolean;
  /** Whether that batch has been offered to a second backend. */
  wasOffered?: boolean;
  /** Set while that batch waits for a lock, as it would in real PostgreSQL. */
  lock?: LockWait & { readonly sinceUs: Micros };
  /** Set while `pg_sleep` delays the replies to that batch. */
  sleep?: { readonly untilUs: Micros; readonly replies: readonly Buffer[] };
}

/** Makes sure that a client whose transaction holds others up is dropped soon, should it be unreachable. */
function shortenKeepAlive({ connection }: Client): void {
  if (connection.keepAlive !== urgentKeepAlive) connection.setKeepAlive(urgentKeepAlive);
}

function describeWait(waiter: Client, holder: Client): string {
  const [who, whom] = [waiter, holder].map(({ connection }) => connection.route.peer);
  return (
    `a query of ${who} waited for an open transaction of ${whom}, which real PostgreSQL does only for the same rows: ` +
    "send a transaction's writes on its own connection, and end it before waiting for anything else"
  );
}

function describeBlock({ session, batches, connection }: Client): string {
  const sql = listStatements(session, batches[0] ?? []).at(-1) ?? '';
  // A literal may be a secret.
  const start = sql
    .slice(0, shownSqlLengthMax)
    .split(/'|\$\D/u)[0]!
    .toWellFormed();
  return (
    `\`${start.replaceAll(/\s+/gu, ' ')}${start === sql ? '' : '…'}\` of ${connection.route.peer} waits for a lock of ` +
    "the program's own idle transaction, as it would in real PostgreSQL. If that transaction awaits the query, send " +
    'both on one connection'
  );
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
  /** The client whose idle transaction has been reported to block its own program. */
  #reportedBlocker: Client | undefined;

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
    const isQueued = ({ queuedUs, isDeferred }: Turn): boolean => isDeferred ?? (!isFree && queuedUs !== undefined);
    if (![...this.#turns.values()].some(isQueued)) this.#endWait();
    this.#reportBlock();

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
    const placeOf = ({ placeUs, queuedUs }: Turn): number => placeUs ?? queuedUs ?? Number.MAX_SAFE_INTEGER;
    const turns = [...this.#turns].sort(([, a], [, b]) => placeOf(a) - placeOf(b));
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
      return client.hasEnded ? this.#close(client) : this.#endIfIdle(client);
    }

    const blockers = this.#listBlockers(turn);
    if (lock !== undefined && blockers.length > 0 && !this.#isDueElseWake(lock.sinceUs + lock.timeoutUs)) {
      for (const blocker of blockers) if (blocker.session.transaction.isOpen) shortenKeepAlive(blocker);
      return false;
    }

    const owner = this.#findPrecedingOwner(client);
    if (turn.isDeferred === true && owner !== undefined) {
      const isHarmful = this.#isDueElseWake(turn.queuedUs! + harmfulWaitUs);
      if (isHarmful && !this.#isWaitReported) this.#reportWait(describeWait(client, owner));
      return false;
    }
    if (holder !== undefined && holder !== client.session && !this.#database.park()) {
      return this.#waitForHolder(client, turn);
    }
    this.#serve(client, turn, owner === undefined);
    return true;
  }

  #listBlockers({ lock }: Turn): Client[] {
    const sessions = lock?.listBlockers();
    return sessions === undefined ? [] : this.clients.filter(({ session }) => sessions.includes(session));
  }

  /**
   * The client with an advisory lock whose transaction must end before `client` writes, since a transaction that has
   * written cannot wait for a lock. An idle or long transaction has no such priority: it may be waiting for `client`.
   */
  #findPrecedingOwner(client: Client): Client | undefined {
    const owners = this.clients.filter(({ session }) => session.transaction.locks.length > 0);
    if (owners.includes(client)) return undefined;
    for (const owner of owners) shortenKeepAlive(owner);
    return owners.find(({ batches, idleSinceUs, lockedSinceUs }) => {
      const idleUs = batches.length > 0 ? Infinity : idleSinceUs + readsPassAfterUs;
      return !this.#isDueElseWake(Math.min(idleUs, lockedSinceUs + harmfulWaitUs));
    });
  }

  #serve(client: Client, turn: Turn, mayKeepBackend: boolean): void {
    const { clock } = this.#machine;
    const sinceUs = turn.lock?.sinceUs ?? clock.monoUs;
    this.running = client;
    const outcome = this.#database.run(client.session, client.batches[0]!, clock.monoUs - sinceUs, mayKeepBackend);
    this.running = undefined;

    this.#idleSinceUs = clock.monoUs + outcome.sleepUs;
    client.connection.setKeepAlive(usualKeepAlive);
    if (this.#database.mayCommitLazily) this.#checkpointUs = Math.min(this.#checkpointUs, clock.monoUs + lazyCommitUs);
    for (const other of this.#turns.values()) other.wasOffered = false;

    if (outcome.isDeferred === true) {
      this.#turns.set(client, { queuedUs: turn.queuedUs ?? clock.monoUs, isDeferred: true });
    } else this.#settle(client, outcome, sinceUs);
  }

  /** Answers a batch, or lets it wait. `sinceUs` is when it first asked for a lock. */
  #settle(client: Client, { replies, sleepUs, wait, refusal, limit }: Outcome, sinceUs: Micros, kept: Turn = {}): void {
    client.idleSinceUs = this.#machine.clock.monoUs + sleepUs;
    const hasLock = client.session.transaction.locks.length > 0;
    client.lockedSinceUs = hasLock ? Math.min(client.lockedSinceUs, client.idleSinceUs) : Infinity;
    if (limit !== undefined) {
      this.#machine.note(limit);
      this.#reportWait(limit);
    }
    if (refusal !== undefined) client.terminate(readErrorField(refusal, 'C'), readErrorField(refusal, 'M'));
    else if (wait !== undefined) this.#turns.set(client, { ...kept, lock: { ...wait, sinceUs } });
    else if (sleepUs > 0) this.#turns.set(client, { sleep: { untilUs: client.idleSinceUs, replies } });
    else this.#answer(client, replies);
  }

  /** Ends the oldest batch of a client. Notifications go to those that listen. */
  #answer(client: Client, replies: readonly Buffer[]): void {
    if (client.notifications.length > 0 && !client.session.transaction.isOpen) {
      client.send(client.notifications.splice(0));
    }
    for (const notification of replies.filter((one) => typeOf(one) === reply.notification)) {
      const [channel] = readTexts(notification, 4);
      notification.writeInt32BE(client.session.processId, 5);
      for (const other of this.clients.filter(({ session }) => session.channels.has(channel!))) {
        if (other.session.transaction.isOpen) other.notifications.push(notification);
        else other.send([notification]);
      }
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

  #endIfIdle(client: Client): boolean {
    const { holder, backend } = this.#database;
    const timeoutUs = holder === client.session ? readIdleTimeoutUs(backend) : client.session.transaction.idleTimeoutUs;
    if (!this.#isDueElseWake(client.idleSinceUs + timeoutUs)) return false;
    client.terminate('25P03', 'terminating connection due to idle-in-transaction timeout');
    return true;
  }

  /** Returns whether a copy could answer the client, or has found the lock for which it waits. */
  #waitForHolder(client: Client, turn: Turn): boolean {
    const holder = this.clients.find(({ session }) => session === this.#database.holder)!;
    turn.queuedUs ??= this.#machine.clock.monoUs;
    shortenKeepAlive(holder);

    if (turn.wasOffered !== true && this.#isDueElseWake(this.#idleSinceUs + readsPassAfterUs)) {
      turn.wasOffered = true;
      const sinceUs = turn.lock?.sinceUs ?? turn.queuedUs;
      const outcome = this.#database.runOnCopy(
        client.session,
        client.batches[0]!,
        this.#machine.clock.monoUs - sinceUs,
      );
      if (outcome !== undefined) {
        this.#settle(client, outcome, sinceUs, { placeUs: turn.placeUs ?? turn.queuedUs });
        return true;
      }
    }
    const isHarmful = turn.wasOffered === true || this.#isDueElseWake(turn.queuedUs + harmfulWaitUs);
    if (isHarmful && !this.#isWaitReported) this.#reportWait(describeWait(client, holder));
    return false;
  }

  #reportWait(reason: string): void {
    this.#isWaitReported = true;
    this.#machine.issue({ type: 'record', kind: limitedKind, data: { isWaiting: true, reason } });
  }

  /** Reports a query that waits for a lock of an idle transaction of its own program, until that transaction goes on. */
  #reportBlock(): void {
    const isStuck = ({ session, batches, idleSinceUs }: Client): boolean =>
      session.transaction.isOpen && batches.length === 0 && this.#isDueElseWake(idleSinceUs + harmfulWaitUs);
    if (this.#reportedBlocker !== undefined && isStuck(this.#reportedBlocker)) return;
    this.#endBlock();

    // Other requests queue up in transactions of their own, so a query outside of one is the likelier cause.
    const turns = [...this.#turns].sort(
      ([a], [b]) => Number(a.session.transaction.isOpen) - Number(b.session.transaction.isOpen),
    );
    for (const [waiter, turn] of turns) {
      const { peer } = waiter.connection.route;
      this.#reportedBlocker = this.#listBlockers(turn).find(
        (one) => one.connection.route.peer === peer && isStuck(one),
      );
      if (this.#reportedBlocker === undefined) continue;
      const reason = describeBlock(waiter);
      this.#machine.note(reason);
      return this.#machine.issue({ type: 'record', kind: blockedKind, data: { isWaiting: true, reason } });
    }
  }

  #endBlock(): void {
    if (this.#reportedBlocker !== undefined) {
      this.#machine.issue({ type: 'record', kind: blockedKind, data: { isWaiting: false } });
    }
    this.#reportedBlocker = undefined;
  }

  /** Reports that no client waits for anything any more. */
  endReports(): void {
    this.#endWait();
    this.#endBlock();
  }

  #endWait(): void {
    if (this.#isWaitReported) this.#machine.issue({ type: 'record', kind: limitedKind, data: { isWaiting: false } });
    this.#isWaitReported = false;
  }
}
