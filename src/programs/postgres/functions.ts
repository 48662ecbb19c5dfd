/** Replacements for the built-in functions that concern other sessions, or that wait. */
import type { Micros } from '../../kernel/time.ts';
import type { Arguments, Backend } from './backend.ts';
import type { Lock, Session } from './session.ts';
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
}

/** The batch runs again when its lock is free, or when it has waited for `timeoutUs`. */
export interface LockWait {
  readonly timeoutUs: Micros;
  isFree(): boolean;
}

/** The OIDs of pg_proc.dat, for: a bigint, a bigint shared, two integers, and two integers shared. */
const lockOids = {
  lock: [2880, 2881, 2886, 2887],
  tryLock: [2882, 2883, 2888, 2889],
  unlock: [2884, 2885, 2890, 2891],
  transactionLock: [3089, 3090, 3093, 3094],
  tryTransactionLock: [3091, 3092, 3095, 3096],
};
const oids = { unlockAll: 2892, backendPid: 2026, sleep: 2626 };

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
  return [...sessions].filter((other) => other !== asker && other.locks.some(conflicts));
}

/** Whether `asker`, by waiting for a lock, would wait for itself. */
function wouldDeadlock(sessions: ReadonlySet<Session>, asker: Session, lock: Lock): boolean {
  const blockers = new Set(listBlockers(sessions, asker, lock));
  for (const blocker of blockers) {
    if (blocker.awaitedLock === undefined) continue;
    for (const next of listBlockers(sessions, blocker, blocker.awaitedLock)) blockers.add(next);
  }
  return blockers.has(asker);
}

/** Replaces the functions of advisory locks, `pg_sleep` and `pg_backend_pid`. `current` gives the running attempt. */
export function replaceFunctions(backend: Backend, sessions: ReadonlySet<Session>, current: () => Attempt): void {
  const timeoutUs = (kind: Timeout): Micros => Number(backend.readSetting(`${kind}_timeout`)) * 1_000 || Infinity;
  const timeOut = (kind: Timeout): never => {
    current().error = encodeError('ERROR', timeoutErrors[kind].code, timeoutErrors[kind].text);
    return backend.cancelStatement();
  };

  const isFree = (lock: Lock, asker = current().session): boolean => listBlockers(sessions, asker, lock).length === 0;
  const waitFor = (lock: Lock): true => {
    if (isFree(lock)) return true;
    const attempt = current();
    const { session } = attempt;

    let kind: Timeout = timeoutUs('lock') < timeoutUs('statement') ? 'lock' : 'statement';
    if (timeoutUs('deadlock') < timeoutUs(kind) && wouldDeadlock(sessions, session, lock)) kind = 'deadlock';
    if (attempt.waitedUs >= timeoutUs(kind)) timeOut(kind);

    session.awaitedLock = lock;
    attempt.wait = { timeoutUs: timeoutUs(kind), isFree: () => isFree(lock, session) };
    return backend.cancelStatement();
  };
  const take = (lock: Lock): boolean => current().session.locks.push(lock) > 0;
  const release = (lock: Lock): boolean => {
    const { locks } = current().session;
    const index = locks.findIndex(({ key, isShared }) => key === lock.key && isShared === lock.isShared);
    if (index >= 0) locks.splice(index, 1);
    return index >= 0;
  };

  const replaceAll = (list: number[], call: (lock: Lock) => boolean): void => {
    for (const [variant, oid] of list.entries()) backend.replaceFunction(oid, (args) => call(readLock(args, variant)));
  };
  replaceAll(lockOids.lock, (lock) => waitFor(lock) && take(lock));
  replaceAll(lockOids.tryLock, (lock) => isFree(lock) && take(lock));
  replaceAll(lockOids.unlock, release);
  // No other session can ask for a lock during a transaction, so that of a transaction need not be kept.
  replaceAll(lockOids.transactionLock, waitFor);
  replaceAll(lockOids.tryTransactionLock, isFree);
  backend.replaceFunction(oids.unlockAll, () => current().session.locks.splice(0).length);

  backend.replaceFunction(oids.backendPid, () => current().session.processId);
  backend.replaceFunction(oids.sleep, ({ float64 }) => {
    const attempt = current();
    const spanUs = Math.max(0, Math.ceil(float64(0) * 1e6) || 0);
    attempt.sleepUs = Math.min(attempt.sleepUs + spanUs, timeoutUs('statement'));
    return attempt.sleepUs === timeoutUs('statement') && timeOut('statement');
  });
}
