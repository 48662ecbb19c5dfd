/**
 * Adversaries of a mixnet: one that watches all links, mixes that tell it what they know, and nodes that abuse packets.
 */
import {
  defineAdversary,
  type AdversaryCommand,
  type AdversaryDefinition,
} from '../../authoring/actors/adversaries/define.ts';
import { observe, send, type IssuedCommand } from '../../authoring/actors/define.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import { choose, type Dice } from '../../kernel/draws.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { inPieces, type MixPacket, type Pieces } from '../../protocols/mixnet/messages.ts';
import { drawBytes, memberOf } from './member.ts';

const alone = { tap: 'own', overhears: [], copies: 1, reads: {} } as const;
const members = ['mix', 'mix-client'];

type Sent = { readonly to: NodeId; readonly packet: Pieces };

function sendingIn(command: IssuedCommand): Sent | undefined {
  if (command.type !== 'send' || command.message.kind !== 'MixPacket') return undefined;
  return { to: command.to, packet: (command.message as MixPacket).packet };
}

const sending = ({ to, packet }: Sent): IssuedCommand => send(to, { kind: 'MixPacket', packet });
/** A packet besides those of the role. The scorer has to know of every packet on a link. */
const adding = (sent: Sent): IssuedCommand[] => [
  sending(sent),
  observe('mix-packet-sent', { packet: '', to: sent.to, carries: 'abuse', attempt: 1 }),
];
const hit = (what: string): AdversaryCommand => ({ type: 'act', what });
const isTurn = (dice: Dice, oneIn: number): boolean => choose(dice, 'abuse', oneIn) === 0;

/** This adversary only records. The attacks run on its records when the run ends (protocols/mixnet/anonymity). */
const linkObserver = defineAdversary<boolean>({
  name: 'link-observer',
  about: 'Sees the sender, receiver, times and size of each packet of a mixnet, on every link.',
  roles: ['mix-observer'],
  tap: 'traffic',
  overhears: ['MixPacket'],
  copies: 1,
  reads: {},
  isCurious: true,
  start: () => false,
  notice(hasSeen, event) {
    const seen = observe('mix-link-seen', omitKey(event, 'type'));
    return { memory: true, say: hasSeen ? [seen] : [seen, hit('watched the links')] };
  },
});

const curiousMix = defineAdversary<boolean>({
  ...alone,
  name: 'curious-mix',
  about: 'Mixes correctly, and tells the observer which packet left as which.',
  roles: ['mix'],
  isCurious: true,
  start: () => false,
  speak(hasTold, command) {
    if (command.type !== 'record' || command.kind !== 'mix-forwarded') return undefined;
    return {
      memory: true,
      say: [command, observe('mix-disclosed', command.data), ...(hasTold ? [] : [hit('disclosed its packets')])],
    };
  },
});

/** The latest packets, and a sample of all (Vitter's algorithm R). */
type Recorded = { readonly latest: readonly Sent[]; readonly sample: readonly Sent[]; readonly count: number };
const recordedMax = 32;

const replayer = defineAdversary<Recorded>({
  ...alone,
  name: 'packet-replayer',
  about: 'Sends packets of a mixnet again: old ones now and then, and the latest ones to a node whose link comes back.',
  roles: members,
  start: () => ({ latest: [], sample: [], count: 0 }),
  speak({ latest, sample, count }, command, _copy, { dice }) {
    const sent = sendingIn(command);
    if (sent === undefined) return undefined;
    const place = choose(dice, 'keep', count + 1);
    const kept = count < recordedMax ? [...sample, sent] : place < recordedMax ? sample.with(place, sent) : sample;
    const memory = { latest: [...latest.slice(1 - 4 * recordedMax), sent], sample: kept, count: count + 1 };
    if (!isTurn(dice, 4)) return { memory };
    return { memory, say: [command, ...adding(kept[choose(dice, 'replay', kept.length)]!), hit('replayed a packet')] };
  },
  hear: ({ latest }, { event }) =>
    event.type === 'linkUp' ? { say: latest.filter(({ to }) => to === event['peer']).flatMap(adding) } : undefined,
});

const tagger = defineAdversary<number>({
  ...alone,
  name: 'packet-tagger',
  about: 'Flips one bit in every eighth packet of a mixnet that it sends, in the header or in the payload.',
  roles: members,
  start: (input) => memberOf(input).geometry.headerBytes,
  speak(headerBytes, command, _copy, { dice }) {
    const sent = sendingIn(command);
    if (sent === undefined || !isTurn(dice, 8)) return undefined;
    const packet = concatBytes(...sent.packet);
    const [part, start, end] =
      choose(dice, 'part', 2) === 0 ? ['header', 0, headerBytes] : ['payload', headerBytes, packet.length];
    packet[start + choose(dice, 'byte', end - start)]! ^= 1 << choose(dice, 'bit', 8);
    return { say: [sending({ to: sent.to, packet: inPieces(packet) }), hit(`tagged a ${part}`)] };
  },
});

const garbageSender = defineAdversary<null>({
  ...alone,
  name: 'garbage-sender',
  about: "Follows each of its packets of a mixnet with random bytes, of a packet's length or shorter.",
  roles: members,
  start: () => null,
  speak(_memory, command, _copy, { dice }) {
    const sent = sendingIn(command);
    if (sent === undefined) return undefined;
    const { length } = concatBytes(...sent.packet);
    // A right version makes the receiver try its keys.
    const garbage = drawBytes(dice, 'garbage', isTurn(dice, 2) ? length : choose(dice, 'length', length)).fill(0, 0, 2);
    return { say: [command, ...adding({ to: sent.to, packet: inPieces(garbage) }), hit('sent garbage')] };
  },
});

export const mixnetAdversaries: readonly AdversaryDefinition[] = [
  linkObserver,
  curiousMix,
  replayer,
  tagger,
  garbageSender,
];
