/**
 * Signs and verifies UEPS packets under a key of the session.
 *
 * The file defines *acts*: functions that run inside a node's vault (kernel/vault.ts).
 */
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { InSession } from '../bundles/acts.ts';
import { exportedKey } from '../handshake/acts.ts';
import { packetDefaults, readPacket, writePacket, type Generation, type Packet } from './packet.ts';

export type PacketSource = Pick<Packet, 'intent' | 'payload'> & {
  readonly generation?: Generation;
  readonly threatScore?: number;
  readonly weights?: BlobRef;
};

const keyOf = (vault: ActContext, { session }: InSession): Uint8Array =>
  exportedKey(vault, session.link, session.id, 'ueps');

/** Gives the body of the request `Packet`. */
export const signPacket = defineAct('ueps/sign', (input: InSession & PacketSource, vault) => {
  const { intent, payload, generation = 2, threatScore = 0, weights = null } = input;
  const packet = writePacket(vault.primitives, keyOf(vault, input), generation, {
    ...packetDefaults,
    intent,
    threatScore,
    payload,
  });
  return { kind: 'Packet', packet, weights };
});

export const verifyPacket = defineAct('ueps/verify', (input: InSession & { packet: Uint8Array }, vault): Packet => {
  // The first field is short, so its length begins with 0 exactly if it takes two bytes.
  const packet = readPacket(vault.primitives, keyOf(vault, input), input.packet[1] === 0 ? 2 : 1, input.packet);
  if (typeof packet === 'string') throw new ActRefused(packet);
  return packet;
});
