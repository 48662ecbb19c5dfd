/**
 * Connects a command to its queue: finds the address in the flag or the environment, opens the connection,
 * and describes errors.
 *
 * An address may contain a password. Other users of the machine can see a command line, and every child
 * process inherits the environment, so both are cleared as soon as they are read.
 */
import { QueueRefused } from '../analysis/queue/address.ts';
import { QueueLink } from '../analysis/queue/link.ts';
import { codeId } from '../scenario/identity.ts';
import { CommandRefused } from '../terminal/command-refused.ts';
import type { QueueFlags } from '../terminal/surroundings.ts';
import type { Terminal } from '../terminal/terminal.ts';

const variable = 'ORRERY_QUEUE';

/** The address of the queue; undefined where there is none. `title` becomes the title of the process. */
export function queueAddressOf(
  { queue }: Pick<QueueFlags, 'queue'>,
  terminal: Terminal,
  title: string,
): string | undefined {
  const address = queue ?? terminal.environment[variable];
  delete process.env[variable];
  // On Linux and macOS the title replaces the arguments that other users see.
  if (queue !== undefined) process.title = title;
  if (queue === '') throw new CommandRefused('--queue names no address: expected postgres://… or pglite:FOLDER');
  return address === '' ? undefined : address;
}

/** Runs a task with an open queue, and closes the queue. Errors of the queue become those of the command. */
export async function withQueue<T>(
  {
    address,
    connectWithin,
    meanwhile,
  }: { readonly address: string; readonly connectWithin: number; readonly meanwhile: string },
  terminal: Terminal,
  use: (link: QueueLink) => Promise<T>,
): Promise<T> {
  let link: QueueLink | undefined;
  try {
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
