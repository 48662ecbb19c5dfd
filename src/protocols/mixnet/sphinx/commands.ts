/** What a header tells one mix, in Katzenpost's encoding: commands of a type byte and a fixed length, then zeros. */
import { ActRefused } from '../../../crypto/acts.ts';
import { assert } from '../../../kernel/assert.ts';
import { commandBytes, idBytes, macBytes, replyIdBytes } from './geometry.ts';

export type Commands = {
  /** How long the mix holds the packet, in a unit that the network chooses. It has 32 bits. */
  readonly delay?: number;
  readonly recipient?: Uint8Array;
  /** Marks the last hop of a reply, and names the keys that open it. */
  readonly replyId?: Uint8Array;
  /** The id of the next mix, and then the MAC of its header. */
  readonly next?: Uint8Array;
};

/** In the order in which they are written. */
const layouts = [
  { name: 'delay', type: 0x80, bytes: 4 },
  { name: 'recipient', type: 0x02, bytes: idBytes },
  { name: 'replyId', type: 0x03, bytes: replyIdBytes },
  { name: 'next', type: 0x01, bytes: idBytes + macBytes },
] as const;

function delayBytes(delay: number): Uint8Array {
  assert(delay === delay >>> 0, 'the delay of a hop is a whole number of 32 bits');
  return Uint8Array.of(delay >>> 24, delay >>> 16, delay >>> 8, delay);
}

export function writeCommands(commands: Commands): Uint8Array {
  const written = new Uint8Array(commandBytes);
  let at = 0;
  for (const { name, type, bytes } of layouts) {
    const given = commands[name];
    if (given === undefined) continue;
    const value = typeof given === 'number' ? delayBytes(given) : given;
    assert(value.length === bytes, `the command ${name} has ${bytes} bytes`);
    written[at] = type;
    written.set(value, at + 1);
    at += 1 + bytes;
  }
  return written;
}

/** A valid MAC shows only that the sender wrote these bytes, and any party can be a sender. */
export function readCommands(written: Uint8Array): Commands {
  const commands: { -readonly [Name in keyof Commands]: Commands[Name] } = {};
  let at = 0;
  while (at < commandBytes && written[at] !== 0) {
    const type = written[at];
    const layout = layouts.find((one) => one.type === type);
    if (layout === undefined || layout.name in commands || at + 1 + layout.bytes > commandBytes) {
      throw new ActRefused('badCommands');
    }
    const value = written.slice(at + 1, (at += 1 + layout.bytes));
    if (layout.name === 'delay') commands.delay = value.reduce((sum, byte) => sum * 256 + byte, 0);
    else commands[layout.name] = value;
  }
  for (; at < commandBytes; at += 1) if (written[at] !== 0) throw new ActRefused('badCommands');
  if (commands.next !== undefined && commands.replyId !== undefined) throw new ActRefused('badCommands');
  return commands;
}
