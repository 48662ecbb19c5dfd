/**
 * Follows what a transaction does, to decide whether it can be *parked*: rolled back unnoticed, so that others may use
 * the backend, and begun again later.
 *
 * Under READ COMMITTED each statement has its own snapshot. So until its first write, a transaction consists only of
 * its time, settings, savepoints and locks. No query is ever repeated.
 */
import type { Micros } from '../../kernel/time.ts';
import type { Backend } from './backend.ts';
import { waitForSessions, type Attempt } from './functions.ts';
import type { Internals, TableLock } from './internals.ts';
import type { Session } from './session.ts';
import { quoteText, splitStatements } from './sql.ts';
import type { Transaction } from './transaction.ts';

/** Statements that are repeated after parking. sql.ts says why patterns for SQL lack the flag `u`. */
const setupPattern =
  /^(?:begin|start|savepoint|release|rollback\b[^]*\bto|reset|set(?!\s+(?:\w+\s+)?(?:seed|snapshot)\b))\b/i;
/** Statements that leave nothing in a transaction, except by the statements inside them. */
const neutralPattern =
  /^(?:show|explain|do|call|prepare|execute|deallocate|fetch|move|close|commit|end|rollback|abort)\b/i;
const customSettingPattern = /^(?:re)?set\s+(?:(?:session|local)\s+)?([\w"]+\.[\w".]+)/i;
/** The weakest mode that conflicts with ACCESS SHARE, ROW SHARE and ROW EXCLUSIVE. */
const conflictingModes: Readonly<Record<number, number>> = { 1: 8, 2: 7, 3: 5 };
const events = { commit: 0, abort: 2, beforeCommit: 5, savepointReleased: 1, savepointAborted: 2 };
const oids = { setConfig: 2078, setting: 2077, settingIfAny: 3294, notify: 3036 };
/** `nextval`, `currval`, two forms of `setval`, and `lastval`. */
const sequenceOids = [1574, 1575, 1576, 1765, 2559];
const readCommittedLevel = 1;
const setupStatementsMax = 1_000;

/** Gives the attempt whose messages the backend is running. Orrery's own queries have none. */
type Current = () => Attempt | undefined;

/** Notes an effect that a rollback would lose. */
function pin(attempt: Attempt): void {
  attempt.session.transaction.isPinned = true;
  attempt.needsMainBackend = true;
}

function addSetup({ transaction }: Session, sql: string): void {
  if (transaction.setup.length >= setupStatementsMax) transaction.isPinned = true;
  else transaction.setup = [...transaction.setup, sql];
}

/** Parked transactions have lost their locks on tables, so a statement such as TRUNCATE is made to wait for them. */
function waitForParkedReaders(backend: Backend, sessions: ReadonlySet<Session>, attempt: Attempt, text: string): void {
  const conflicts = ({ oid, mode }: TableLock): boolean =>
    backend.internals.call('CheckRelationOidLockedByMe', oid, conflictingModes[mode] ?? 8, 1) !== 0;
  const others = [...sessions].filter((other) => other !== attempt.session);
  const locks = new Set(others.flatMap(({ transaction }) => transaction.tables.filter(conflicts)));
  const isBlocker = ({ transaction }: Session): boolean => transaction.tables.some((lock) => locks.has(lock));
  if (locks.size > 0 && /\bnowait\s*$/i.test(text)) {
    backend.internals.raise('55P03', 'could not obtain lock on relation');
  }
  waitForSessions(backend, attempt, () => others.filter(isBlocker));
}

function watchStatements(backend: Backend, sessions: ReadonlySet<Session>, current: Current): void {
  const { internals } = backend;
  internals.wrapUtilities((sql, isNested, run) => {
    const attempt = current();
    if (attempt === undefined) return run();
    const { session } = attempt;
    const text = splitStatements(sql)[0]?.text ?? '';
    // A transaction that notifies cannot be prepared.
    if (attempt.isRehearsal && /^(?:notify|listen|unlisten)\b/i.test(text)) return;
    const isSetup = !isNested && setupPattern.test(text);
    const hasEffect = !isSetup && !neutralPattern.test(text);
    if (hasEffect) pin(attempt);
    run();

    const name = customSettingPattern.exec(text)?.[1];
    if (name !== undefined) session.customNames.add(name.replaceAll('"', '').toLowerCase());
    if (isNested) attempt.nestedStatements.add(text);
    if (isSetup) addSetup(session, text);
    session.transaction.noteListening(text, internals.level);
    if (hasEffect) waitForParkedReaders(backend, sessions, attempt, text);
  });

  internals.watchPlans((locks) => {
    const transaction = current()?.session.transaction;
    if (transaction === undefined) return;
    transaction.hasRead = true;
    for (const { oid, mode } of locks) {
      if (transaction.tables.some((held) => held.oid === oid && held.mode >= mode)) continue;
      transaction.tables = [...transaction.tables, { oid, mode, level: internals.level }];
    }
  });
}

function watchEnds(internals: Internals, current: Current): void {
  const onTransactionEvent = (event: number): void => {
    const attempt = current();
    if (attempt === undefined) return;
    attempt.needsMainBackend ||= internals.nextTransactionId !== attempt.nextTransactionId;
    if (event === events.beforeCommit && attempt.isOnCopy && attempt.needsMainBackend) {
      internals.raise('25006', 'a copy must not change');
    }
    if (event !== events.commit && event !== events.abort) return;
    if (event === events.commit && attempt.needsMainBackend) attempt.canUndo = false;
    attempt.nextTransactionId = internals.nextTransactionId;
    attempt.session.endTransaction(event === events.commit);
  };
  internals.watchEnds(onTransactionEvent, (event) => {
    if (event !== events.savepointReleased && event !== events.savepointAborted) return;
    current()?.session.transaction.endSavepoint(internals.level, event === events.savepointReleased);
  });
}

function watchSettings(backend: Backend, current: Current): void {
  const { internals } = backend;
  internals.replaceFunction(oids.setConfig, ({ text, int32, callOriginal }) => {
    const result = callOriginal();
    const attempt = current();
    if (attempt === undefined) return result;
    const name = text(0)!;
    const value = text(1);
    const isLocal = int32(2) !== 0;
    const sql = `select pg_catalog.set_config(${quoteText(name)}, ${value === null ? null : quoteText(value)}, ${isLocal})`;
    if (name.includes('.')) attempt.session.customNames.add(name.toLowerCase());
    if (!isLocal) attempt.nestedStatements.add(sql);
    // The end of a function may take the setting back.
    if (attempt.namesSetConfig) addSetup(attempt.session, sql);
    else pin(attempt);
    return result;
  });

  // A backend never forgets the name of a custom setting, whichever session has used it.
  for (const oid of [oids.setting, oids.settingIfAny]) {
    internals.replaceFunction(oid, ({ text, int32, callOriginal, returnNull }) => {
      const name = text(0)!;
      const isForeign = name.includes('.') && current()?.session.knowsSetting(name.toLowerCase()) === false;
      const isEmpty =
        isForeign && internals.call('GetConfigOption', name, 1, 0) !== 0 && backend.readSetting(name) === '';
      if (!isEmpty) return callOriginal();
      if (oid === oids.settingIfAny && int32(1) !== 0) return returnNull();
      return internals.raise('42704', `unrecognized configuration parameter "${name}"`);
    });
  }
}

/** Keeps `session.transaction` up to date while a backend runs the messages of an attempt. */
export function watchTransactions(backend: Backend, sessions: ReadonlySet<Session>, current: Current): void {
  const { internals } = backend;
  watchStatements(backend, sessions, current);
  watchEnds(internals, current);
  watchSettings(backend, current);
  internals.replaceFunction(oids.notify, ({ callOriginal }) => {
    pin(current()!);
    return current()!.isRehearsal || callOriginal();
  });
  for (const oid of sequenceOids) {
    internals.replaceFunction(oid, ({ callOriginal }) => {
      current()!.needsMainBackend = true;
      return callOriginal();
    });
  }
}

/** The session's `idle_in_transaction_session_timeout`. */
export function readIdleTimeoutUs(backend: Backend): Micros {
  return Number(backend.readSetting('idle_in_transaction_session_timeout')) * 1_000 || Infinity;
}

/** Completes the record of a transaction that an attempt has left open. */
export function inspectTransaction(backend: Backend, attempt: Attempt, isBetweenStatements: boolean): void {
  const { internals } = backend;
  const { transaction } = attempt.session;
  if (internals.nextTransactionId !== attempt.nextTransactionId) pin(attempt);
  transaction.isOpen = true;
  transaction.startUs = internals.transactionStartUs;
  transaction.idleTimeoutUs = readIdleTimeoutUs(backend);
  transaction.hasFailed = internals.call('IsAbortedTransactionBlockState') !== 0;

  const isRolledBack = transaction.hasFailed && internals.level <= 1;
  const hasBegin = transaction.setup.some((sql) => /^(?:begin|start)\b/i.test(sql));
  const hasSnapshot = transaction.hasRead && internals.readGlobal('XactIsoLevel') > readCommittedLevel;
  const isRepeatable = hasBegin && !transaction.isPinned && !hasSnapshot && !internals.hasCursors;
  transaction.canPark = isBetweenStatements && (isRolledBack || isRepeatable);
}

/** Begins a parked transaction again, in an idle backend that its session has entered. */
export function resumeTransaction(backend: Backend, { setup, hasRead, hasFailed, startUs }: Transaction): void {
  const statements = [
    ...(setup.length > 0 ? setup : ['begin']),
    // After a query, the isolation level is fixed.
    hasRead ? 'select' : '',
    // Any error puts the transaction back into its failed state.
    hasFailed ? 'select 1/0' : '',
  ];
  backend.runAt(startUs, statements.join('\n;'));
}
