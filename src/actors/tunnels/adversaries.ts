/** Routes that are hostile to the tunnels that they carry. */
import { defineAdversary, type AdversaryDefinition } from '../../authoring/actors/adversaries/define.ts';
import { send } from '../../authoring/actors/define.ts';
import type { Message } from '../../kernel/contract.ts';
import { choose, expand, type Dice } from '../../kernel/draws.ts';
import { ticketBytes } from '../../protocols/tunnels/htx/tickets.ts';

const onRoute = { roles: ['gateway'], tap: 'own', overhears: [], copies: 1, reads: {} } as const;

function noise(dice: Dice, length: number): Uint8Array {
  const draw = expand(dice, 'noise');
  return Uint8Array.from({ length }, (_, index) => Math.floor(draw(index) * 256));
}

const withFlippedBit = (bytes: Uint8Array, at: number): Uint8Array => bytes.with(at, bytes[at]! ^ 1);

const activeProber = defineAdversary<number>({
  ...onRoute,
  name: 'active-prober',
  about:
    'Follows each ticket that it carries with a copy, a copy with other padding, one with a forged proof, and random bytes.',
  start: () => 0,
  speak(probes, command, _, { dice }) {
    if (command.type !== 'send' || command.message.kind !== 'Open') return undefined;
    const ticket = command.message['ticket'] as Uint8Array;
    if (ticket.length <= ticketBytes) return undefined;
    const tickets = [
      ticket,
      withFlippedBit(ticket, ticket.length - 1),
      withFlippedBit(ticket, ticketBytes - 1),
      noise(dice, ticket.length),
    ];
    // The attacker numbers its links down from the largest integer, so that they never collide with the role's links.
    const opens = tickets.map((one, index) => ({
      kind: 'Open',
      link: Number.MAX_SAFE_INTEGER - probes - index,
      ticket: one,
    }));
    const say = [
      command,
      ...opens.map((open) => send(command.to, open)),
      { type: 'act', what: 'probed the server' } as const,
    ];
    return { memory: probes + opens.length, say };
  },
});

const loginPage = new TextEncoder().encode(
  'HTTP/1.1 302 Found\r\nLocation: /login\r\nContent-Type: text/html\r\n\r\n<html><body><h1>Sign in to use this network</h1></body></html>',
);

const captivePortal = defineAdversary<null>({
  ...onRoute,
  name: 'captive-portal',
  about: 'Accepts every link, forwards nothing, and answers all bytes with a login page.',
  start: () => null,
  hear(_, { event }) {
    const { kind, link } = (event['message'] ?? {}) as Partial<Message>;
    if (link === undefined || (kind !== 'Open' && kind !== 'Bytes')) return undefined;
    const answer = kind === 'Open' ? { kind: 'Opened', link } : { kind: 'Bytes', link, chunks: [loginPage] };
    return {
      give: [],
      say: [send(event['from'] as string, answer), { type: 'act', what: 'answered in the place of the server' }],
    };
  },
});

/** Often enough to hit every link, and seldom enough that handshakes end. */
const spoilsEvery = 12;

const frameGarbler = defineAdversary<number>({
  ...onRoute,
  name: 'frame-garbler',
  about: `Spoils every ${spoilsEvery}th message of bytes: it flips a bit, repeats the bytes, or puts random ones in their place.`,
  start: () => 0,
  speak(count, command, _, { dice }) {
    if (command.type !== 'send' || command.message.kind !== 'Bytes') return undefined;
    const [first, ...others] = command.message['chunks'] as readonly Uint8Array[];
    if (first === undefined || (count + 1) % spoilsEvery > 0) return { memory: count + 1, say: [command] };
    const spoilt = [
      [withFlippedBit(first, choose(dice, 'bit', first.length)), ...others],
      [first, first],
      [noise(dice, first.length), ...others],
    ];
    const chunks = spoilt[choose(dice, 'how', spoilt.length)]!;
    return {
      memory: count + 1,
      say: [send(command.to, { ...command.message, chunks }), { type: 'act', what: 'spoilt bytes' }],
    };
  },
});

export const routeAdversaries: readonly AdversaryDefinition[] = [activeProber, captivePortal, frameGarbler];
