/**
 * `orrery node`: runs one node of a live network in this process, or all nodes of its machine.
 *
 * The exit code is 0 when its actor has finished or it was told to leave, 21 when the actor crashed, 22 when a task did
 * not end, 26 when the machine lacked disk or memory, and 2 for other errors that the user can fix. All output goes to standard error.
 */
import { findAbort, isOfSlowWork, RunAborted } from '../../../kernel/verdicts/aborts.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { prepareNode } from '../../../live/service/run-node.ts';
import { spareMemory } from '../../../live/service/start/spare-memory.ts';
import { superviseMachine, type MachineOptions } from '../../../live/service/supervisor/machine.ts';
import { problemText } from '../../../scenario/problems.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { NodeVerbFlags, Surroundings } from '../../../terminal/surroundings.ts';

/** Runs the node, and returns the exit code. */
export async function node({ config, ...flags }: NodeVerbFlags, { terminal }: Surroundings): Promise<number> {
  const { environment, words: write, interrupted: signal } = terminal;
  const prepared = await prepareNode({ config, flags, environment, write }).catch((error: unknown) => {
    throw error instanceof NodeRefused ? new CommandRefused(error.message, { cause: error }) : error;
  });
  if (prepared.kind === 'refused') {
    for (const problem of prepared.problems) write(problemText(problem));
    return exitCodes.invalid;
  }
  spareMemory();
  return serve(prepared.node, signal);
}

async function serve(options: MachineOptions, signal: AbortSignal): Promise<number> {
  const { log } = options;
  // A supervisor may send a signal both to the launcher and to this process, which then gets it twice; the
  // second one must not end it at once.
  const ignoreSignal = (): void => {};
  process.on('SIGTERM', ignoreSignal);
  try {
    const { how, words, abort } = await superviseMachine(options, signal);
    if (how !== 'crashed') {
      log.say('info', how === 'finished' ? 'has finished' : 'has left');
      return exitCodes.pass;
    }
    if (abort !== undefined) throw new RunAborted(abort);
    log.say('error', `crashed, which is a bug in its role or in Orrery: ${words}`);
    return exitCodes.crash;
  } catch (error) {
    const abort = findAbort(error);
    if (abort !== undefined) {
      log.say('error', abort.message);
      return isOfSlowWork(abort) ? exitCodes.stalled : exitCodes.aborted;
    }
    if (!(error instanceof NodeRefused)) throw error;
    log.say('error', error.message);
    return exitCodes.invalid;
  } finally {
    process.off('SIGTERM', ignoreSignal);
  }
}
