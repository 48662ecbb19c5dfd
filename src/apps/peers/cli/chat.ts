/**
 * `orrery chat`: connects the terminal to a conversation. It uses the peer that runs in the folder, or runs one itself.
 */
import { createInterface, type Interface } from 'node:readline';
import { Readable, Writable } from 'node:stream';
import type { Screen, Terminal } from '../../../terminal/terminal.ts';
import { clientOf } from '../client.ts';
import { peerFolder } from '../folder.ts';
import { OperationRefused } from '../refused.ts';
import type { Call } from '../routes.ts';
import type { StartFlags } from './commands.ts';
import { Conversation } from './conversation.ts';
import { reporting } from './operate.ts';

export function chat(peers: readonly string[], flags: StartFlags, terminal: Terminal): Promise<number> {
  return reporting(flags, terminal, async () => {
    const folder = peerFolder(flags.data, terminal.environment);
    const running = clientOf(folder);
    if (running !== undefined) {
      if (Object.keys(flags).every((flag) => flag === 'data')) return converse(running.call, peers, terminal);
      const advice = 'leave out all flags but --data to use it, or name another folder with --data';
      throw new OperationRefused('invalid', `a peer is already running in ${folder}: ${advice}`);
    }
    const own = await (await import('./start.ts')).startPeer(flags, terminal);
    return Promise.race([converse(own.call, peers, terminal), own.failure]).finally(own.close);
  });
}

async function converse(call: Call, peers: readonly string[], terminal: Terminal): Promise<void> {
  const input = terminal.input?.() ?? Readable.from([]);
  const screen = 'isTTY' in input && input.isTTY === true ? terminal.screen : undefined;
  const editing = screen && { output: outputOf(screen), terminal: true, prompt: 'you> ' };
  const reader = createInterface({ input, crlfDelay: Infinity, ...editing });
  const left = new AbortController();
  let prompting = screen;
  reader
    .on('SIGINT', () => left.abort())
    .on('line', () => prompting && reader.prompt())
    .on('close', () => {
      prompting?.write('\r\u001B[K');
      prompting = undefined;
    });
  const above =
    (write: (line: string) => void) =>
    (line: string): void =>
      prompting === undefined ? write(line) : abovePrompt(reader, prompting, () => write(line));
  const conversation = new Conversation(call, { message: above(terminal.result), notice: above(terminal.words) });
  try {
    await conversation.run(peers, reader[Symbol.asyncIterator](), AbortSignal.any([terminal.interrupted, left.signal]));
  } finally {
    reader.close();
  }
}

function outputOf({ write, columns }: Screen): Writable {
  const output = new Writable({
    write: (chunk, _, done) => {
      write(String(chunk));
      done();
    },
  });
  return Object.defineProperty(output, 'columns', { get: columns });
}

/** Writes above the line that is being typed, which may span several rows. */
function abovePrompt(reader: Interface, screen: Screen, write: () => void): void {
  const { rows } = reader.getCursorPos();
  screen.write(`${'\u001B[A'.repeat(rows)}\r\u001B[J`);
  write();
  screen.write('\n'.repeat(rows)); // Readline moves up by these rows before it draws.
  reader.prompt(true);
}
