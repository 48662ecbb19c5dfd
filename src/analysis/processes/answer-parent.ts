/**
 * The child's side of a worker process: it answers each message of its parent, until the parent disconnects.
 *
 * A terminal sends SIGINT and SIGHUP to the whole process group, and `timeout` does the same with SIGTERM. This process
 * ignores them: the parent decides how to react, and would count a worker that exits by itself as a lost run.
 */
import { findAbort } from '../../kernel/verdicts/aborts.ts';
import { maskText, startMasking } from '../../platform/masking.ts';
import { joinSharedAnswers } from '../../platform/subprocesses/shared-answers.ts';
import { installNodeTripwires } from '../../platform/tripwires.ts';
import { logToParent } from '../../platform/user-logs.ts';
import type { AbortedAnswer } from './worker-process.ts';

/** Prepares this process for users' code. `answer` gives undefined for a message that needs none. */
export function answerParent<Question>(answer: (message: Question) => Promise<object | undefined>): void {
  installNodeTripwires();
  logToParent('pool');
  startMasking();

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  process.on('disconnect', () => process.exit(0));
  process.once('message', joinSharedAnswers);
  process.on('message', (message: Question) => void answer(message).catch(answerAborted).then(reply).catch(exitWith));
}

function answerAborted(error: unknown): AbortedAnswer {
  const abort = findAbort(error);
  if (abort === undefined) throw error;
  return { abort: { ...abort, message: maskText(abort.message) } };
}

function reply(message: object | undefined): void {
  if (message !== undefined) process.send!(message);
}

/** A bug, or a machine that cannot train: the message reaches the parent through standard error. */
function exitWith(error: unknown): void {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  process.stderr.write(`${text}\n`, () => process.exit(1));
}
