/** Phones that attack the mesh. Each also runs an honest phone. */
import { defineAdversary, ownPrefix, type AdversaryCommand } from '../../authoring/actors/adversaries/define.ts';
import { send } from '../../authoring/actors/define.ts';
import { choose, expand, type Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { decodePacket, encodePacket, packetOf, packetTypes, ttlMax } from '../../protocols/mesh/packet.ts';

const phoneAdversaryFields = { roles: ['phone'], tap: 'own', overhears: [], copies: 1, reads: {} } as const;
const frameTo = (to: NodeId, bytes: Uint8Array): AdversaryCommand => send(to, { kind: 'MeshFrame', bytes });

function junk(dice: Dice, purpose: string, length: number): Uint8Array {
  const word = expand(dice, purpose);
  return Uint8Array.from({ length }, (_, index) => word(index));
}

const burst = `${ownPrefix}burst`;
const nextBurst: AdversaryCommand = { type: 'arm', id: burst, event: burst, delayUs: 1_000_000 };

/** The sender id of the spam that real networks have seen. */
const spammer = 'deadbeefdeadbeef';

const flooder = defineAdversary<readonly NodeId[]>({
  ...phoneAdversaryFields,
  name: 'mesh-flooder',
  about:
    'Sends each neighbour 200 packets a second: floods to no one, first fragments that never end, and requests to sync.',
  start: () => [],
  hear(neighbours, { event }) {
    if (event.type === 'restored') return { say: [nextBurst] };
    if (event.type !== 'linkUp' && event.type !== 'linkDown') return undefined;
    const others = neighbours.filter((node) => node !== event['peer']);
    return { memory: event.type === 'linkUp' ? [...others, event['peer'] as NodeId] : others };
  },
  notice(neighbours, _event, { at, dice }) {
    const frames = Array.from({ length: 200 }, (_, index) => {
      const [type, payload] = (
        [
          [packetTypes.direct, junk(dice, `flood ${index}`, 16)],
          [packetTypes.fragment, Uint8Array.of(...junk(dice, `fragment ${index}`, 8), 0, 0, 0, 2, packetTypes.post, 0)],
          [packetTypes.sync, new Uint8Array(3)],
        ] as const
      )[index % 3]!;
      return encodePacket(
        packetOf(type, spammer, Math.max(0, Math.floor(at / 1_000)), payload, { ttl: ttlMax, recipient: spammer }),
      );
    });
    const sends = neighbours.flatMap((to) => frames.map((bytes) => frameTo(to, bytes)));
    return { say: sends.length === 0 ? [nextBurst] : [nextBurst, ...sends, { type: 'act', what: 'flooded' }] };
  },
});

const forger = defineAdversary<null>({
  ...phoneAdversaryFields,
  name: 'mesh-forger',
  about: 'Sends no frame as it should be, but with a flipped bit, cut short, and with the TTL 1 and 255.',
  start: () => null,
  speak(_memory, command, _copy, { dice }) {
    if (command.type !== 'send') return undefined;
    const bytes = command.message['bytes'] as Uint8Array;
    const at = choose(dice, 'forged byte', bytes.length);
    const forgeries = [bytes.with(at, bytes[at]! ^ 1), bytes.slice(0, at), bytes.with(2, 1), bytes.with(2, 255)];
    return { say: [...forgeries.map((forged) => frameTo(command.to, forged)), { type: 'act', what: 'forged' }] };
  },
});

const droppingCourier = defineAdversary<null>({
  ...phoneAdversaryFields,
  name: 'dropping-courier',
  about: 'Accepts envelopes and their copies, and hands none over.',
  start: () => null,
  speak(_memory, command) {
    const packet = command.type === 'send' ? decodePacket(command.message['bytes'] as Uint8Array) : 'no frame';
    if (typeof packet === 'string') return undefined;
    const type = packet.type === packetTypes.fragment ? packet.payload[12] : packet.type;
    return type === packetTypes.envelope ? { say: [{ type: 'act', what: 'dropped an envelope' }] } : undefined;
  },
});

export const meshAdversaries = [flooder, forger, droppingCourier];
