/** The files that `fingerprint` and `lint-transport` read. Their first bytes tell their kind; their names do not. */
import { createReadStream } from 'node:fs';
import { addAbortSignal, Readable } from 'node:stream';
import { decodeText } from '../../../../kernel/text/text-encoding.ts';
import { orRefuseAs } from '../../../../platform/system-words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { beginsCapture, peek } from '../../capture/capture-file.ts';
import { Malformed } from '../../capture/cursor.ts';
import { readFlows } from '../../capture/flows.ts';
import type { ClientHello } from '../../capture/hello.ts';
import { bytesOfHex, looseBytesMax, looseHellos } from '../../capture/loose-bytes.ts';
import type { Packet } from '../../capture/packets.ts';

class FileRefused extends CommandRefused {}

/** Reads a file, or standard input for `-`. A file that is missing or of the wrong kind is refused with `advice`. */
export async function withInput<Result>(
  file: string,
  terminal: Terminal,
  advice: string,
  read: (chunks: AsyncIterable<Uint8Array>) => Promise<Result>,
): Promise<Result> {
  const stream = file === '-' ? terminal.input?.() : createReadStream(file);
  if (!(stream instanceof Readable)) throw new CommandRefused('there is no standard input here: name a file');
  try {
    return await read(addAbortSignal(terminal.interrupted, stream));
  } catch (error) {
    if (error instanceof Malformed) throw new CommandRefused(`cannot read ${file}: ${error.message}; ${advice}`);
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return orRefuseAs(FileRefused, 'read', file, () => {
      throw error;
    });
  } finally {
    stream.destroy();
  }
}

/**
 * Hands over each ClientHello of a file, with its packet if the file is a capture, and returns what could not be read.
 */
export function readHellos(
  file: string,
  terminal: Terminal,
  found: (hello: ClientHello, packet?: Packet) => void,
): Promise<readonly string[]> {
  return withInput(file, terminal, 'name a capture, or a whole hello as bytes or hexadecimal text', async (chunks) => {
    const { head, whole } = await peek(chunks);
    if (beginsCapture(head)) {
      return (
        await readFlows(whole, { hello: (_flow, packet, hello) => hello.kind === 'client' && found(hello, packet) })
      ).gaps;
    }
    const parts: Uint8Array[] = [];
    let length = 0;
    for await (const part of whole) {
      parts.push(part);
      length += part.length;
      if (length > looseBytesMax) throw new Malformed('it is neither pcap nor pcapng, and too large for a hello');
    }
    const saved = Buffer.concat(parts);
    const { text } = decodeText(saved);
    // The bytes of a hello have a control character among their first, and hexadecimal text has none.
    const bytes = /^[^]{0,63}[\0-\b]/u.test(text) ? saved : bytesOfHex(text);
    if (bytes.length === 0) throw new Malformed('it is empty');
    for (const hello of looseHellos(bytes)) found(hello);
    return [];
  });
}
