/** Replacements for the built-in functions that concern other sessions, or that wait. */
import type { Micros } from '../../kernel/time.ts';
import type { Backend } from './backend.ts';
import type { Arguments } from './internals.ts';
import type { Session } from './session.ts';
import type { Lock } from './transaction.ts';
import { Unsupported } from './unsupported.ts';
import { encodeError } from './wire.ts';

/** One attempt to run a batch. The functions note here what the server has to do about it. */
export interface Attempt {
  readonly session: Session;
  /** How long the batch has waited for a lock. */
  readonly waitedUs: Micros;
  /** The time of `pg_sleep`, by which the replies are delayed. */
  sleepUs: Micros;
  /** Set if the statement was cancelled because it has to wait for a lock. */
  wait?: LockWait;
  /** Set if the statement was cancelled to fail with this error. */
  error?: Buffer;
  /** Set if only the simulation has caused that error. It says why. */
  limit?: string;
  /** Whether the batch can be rolled back and run again, so that it can wait. */
  canUndo: boolean;
  /** copy.ts explains these two. */
  readonly isOnCopy: boolean;
  readonly isRehearsal: boolean;
  /** Whether it has written, or used state that a copy lacks. */
  needsMainBackend: boolean;
  /** Whether it calls `set_config` itself, and not only through a function. */
  readonly namesSetConfig: boolean;
  /** What functions have run that may change the session. */
  readonly nestedStatements: Set<string>;
  /** The backend's next transaction id at the time when the attempt or its latest transaction began. */
  nextTransactionId: number;
}

/** The batch runs again when its lock is free, or when it has waited for `timeoutUs`. */
export interface LockWait {
  readonly timeoutUs: Micros;
  listBlockers(): Session[];
}

/** The OIDs of pg_proc.dat, for: a bigint, a bigint shared, two integers, and two integers shared. */
const lockOids = {
  lock: [2880, 2881, 2886, 2887],
  tryLock: [2882, 2883, 2888, 2889],
  unlock: [2884, 2885, 2890, 2891],
  transactionLock: [3089, 3090, 3093, 3094],
  tryTransactionLock: [3091, 3092, 3095, 3096],
};
const oids = { unlockAll: 2892, backendPid: 2026, sleep: 2626, channels: 3035 };
const signalOids = { pg_terminate_backend: 2096, pg_cancel_backend: 2171, pg_blocking_pids: 2561 };

/** The errors of `lock_timeout` and its like. */
const timeoutErrors = {
  lock: { code: '55P03', text: 'canceling statement due to lock timeout' },
  statement: { code: '57014', text: 'canceling statement due to statement timeout' },
  deadlock: { code: '40P01', text: 'deadlock detected' },
};
type Timeout = keyof typeof timeoutErrors;

function readLock({ int32, int64 }: Arguments, variant: number): Lock {
  return { key: variant < 2 ? String(int64(0)) : `${int32(0)} ${int32(1)}`, isShared: variant % 2 === 1 };
}

/** The sessions whose locks keep `asker` from taking one. */
function listBlockers(sessions: ReadonlySet<Session>, asker: Session, lock: Lock): Session[] {
  const conflicts = ({ key, isShared }: Lock): boolean => key === lock.key && !(isShared && lock.isShared);
  const holds = ({ locks, transaction }: Session): boolean =>
    locks.some(conflicts) || transaction.locks.some(conflicts);
  return [...sessions].filter((other) => other.processId !== asker.processId && holds(other));
}

/** Whether `asker`, by waiting for some sessions, would wait for itself. */
function wouldDeadlock(asker: Session, awaited: readonly Session[]): boolean {
  const blockers = new Set(awaited);
  for (const blocker of blockers) for (const next of blocker.listBlockers?.() ?? []) blockers.add(next);
  return blockers.has(asker);
}

const readTimeoutUs = (backend: Backend, kind: Timeout): Micros =>
  Number(backend.readSetting(`${kind}_timeout`)) * 1_000 || Infinity;

function fail(backend: Backend, attempt: Attempt, { code, text }: { code: string; text: string }): never {
  attempt.error = encodeError('ERROR', code, text);
  return backend.cancelStatement();
}

/** Returns if no session is in the way. Otherwise cancels the running statement, so that it waits or fails. */
export function waitForSessions(backend: Backend, attempt: Attempt, list: () => Session[]): true {
  const { session } = attempt;
  if (attempt.isRehearsal || list().length === 0) return true;

  const timeoutUs = (kind: Timeout): Micros => readTimeoutUs(backend, kind);
  let kind: Timeout = timeoutUs('lock') < timeoutUs('statement') ? 'lock' : 'statement';
  if (timeoutUs('deadlock') < timeoutUs(kind) && wouldDeadlock(session, list())) kind = 'deadlock';
  if (attempt.waitedUs >= timeoutUs(kind)) fail(backend, attempt, timeoutErrors[kind]);

  if (!attempt.canUndo) {
    if (kind === 'deadlock') fail(backend, attempt, timeoutErrors.deadlock);
    attempt.limit = 'Orrery does not simulate a wait for an advisory or table lock after a write: take the lock first';
    fail(backend, attempt, { code: timeoutErrors.lock.code, text: attempt.limit });
  }
  session.listBlockers = list;
  attempt.wait = { timeoutUs: timeoutUs(kind), listBlockers: list };
  return backend.cancelStatement();
}

/** Replaces the functions of advisory locks, `pg_sleep` and `pg_backend_pid`. `current` gives the running attempt. */
export function replaceFunctions(backend: Backend, sessions: ReadonlySet<Session>, current: () => Attempt): void {
  const { internals } = backend;
  const isFree = (lock: Lock): boolean => listBlockers(sessions, current().session, lock).length === 0;
  const waitFor = (lock: Lock): true => {
    const { session } = current();
    return waitForSessions(backend, current(), () => listBlockers(sessions, session, lock));
  };
  const takeForTransaction = (lock: Lock): true => {
    const { transaction } = current().session;
    transaction.locks = [...transaction.locks, { ...lock, level: internals.level }];
    return true;
  };
  const take = (lock: Lock): boolean => current().session.locks.push(lock) > 0;
  const release = (lock: Lock): boolean => {
    const { locks } = current().session;
    const index = locks.findIndex(({ key, isShared }) => key === lock.key && isShared === lock.isShared);
    if (index >= 0) locks.splice(index, 1);
    return index >= 0;
  };

  const replaceAll = (list: number[], call: (lock: Lock) => boolean): void => {
    for (const [variant, oid] of list.entries()) {
      internals.replaceFunction(oid, (args) => call(readLock(args, variant)));
    }
  };
  replaceAll(lockOids.lock, (lock) => waitFor(lock) && take(lock));
  replaceAll(lockOids.tryLock, (lock) => isFree(lock) && take(lock));
  replaceAll(lockOids.unlock, release);
  replaceAll(lockOids.transactionLock, (lock) => waitFor(lock) && takeForTransaction(lock));
  replaceAll(lockOids.tryTransactionLock, (lock) => isFree(lock) && takeForTransaction(lock));
  internals.replaceFunction(oids.unlockAll, () => current().session.locks.splice(0).length);

  internals.replaceFunction(oids.backendPid, () => current().session.processId);
  internals.replaceFunction(oids.sleep, ({ float64 }) => {
    const attempt = current();
    const spanUs = Math.max(0, Math.ceil(float64(0) * 1e6) || 0);
    const timeoutUs = readTimeoutUs(backend, 'statement');
    attempt.sleepUs = Math.min(attempt.sleepUs + spanUs, timeoutUs);
    return attempt.sleepUs === timeoutUs && fail(backend, attempt, timeoutErrors.statement);
  });
}

/** Replaces the functions that would show or signal other sessions. */
export function hideOtherSessions(
  { internals }: Backend,
  sessions: ReadonlySet<Session>,
  current: () => Attempt,
): void {
  // The backend listens for all sessions. Each call gives one channel.
  internals.replaceFunction(oids.channels, ({ callOriginal, readResult }) => {
    current().needsMainBackend = true;
    for (;;) {
      const result = callOriginal();
      const channel = readResult(result);
      if (channel === null || current().session.channels.has(channel)) return result;
    }
  });
  for (const [name, oid] of Object.entries(signalOids)) {
    internals.replaceFunction(oid, ({ int32, callOriginal }) => {
      if (![...sessions].some(({ processId }) => processId === int32(0))) return callOriginal();
      throw new Unsupported(name, 'do without it under test; the fault `link.break` ends connections');
    });
  }
}
