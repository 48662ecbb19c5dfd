/**
 * Connects a command to its queue: opens the connection, and describes errors.
 */
import type { HuntScenario } from '../analysis/hunt/work.ts';
import { QueueRefused } from '../analysis/queue/address.ts';
import { QueueLink } from '../analysis/queue/link.ts';
import { refusePrograms } from '../analysis/queue/served-work.ts';
import { codeId } from '../scenario/identity.ts';
import { CommandRefused } from '../terminal/command-refused.ts';
import type { Terminal } from '../terminal/terminal.ts';

interface QueueRequest {
  readonly address: string;
  readonly connectWithin: number;
  readonly meanwhile: string;
  /** The scenarios that the task will send. One with programs is refused first, since creating a database takes seconds. */
  readonly scenarios?: readonly HuntScenario[];
}

/** Runs a task with an open queue, and closes the queue. Errors of the queue become those of the command. */
export async function withQueue<T>(
  { address, connectWithin, meanwhile, scenarios = [] }: QueueRequest,
  terminal: Terminal,
  use: (link: QueueLink) => Promise<T>,
): Promise<T> {
  let link: QueueLink | undefined;
  try {
    for (const scenario of scenarios) refusePrograms(scenario);
    link = await QueueLink.open({
      address,
      meanwhile,
      code: codeId(),
      connectMsMax: connectWithin,
      signal: terminal.interrupted,
      tell: terminal.words,
    });
    return await use(link);
  } catch (error) {
    const cause = link?.refusal(error) ?? error;
    throw cause instanceof QueueRefused ? new CommandRefused(cause.message) : cause;
  } finally {
    await link?.close();
  }
}
