/**
 * Fragments, with BitChat's payload: id 8 | index 2 | total 2 | type of the whole 1 | data.
 *
 * They cross one link. The next phone puts the packet together and verifies it before it passes it on, so a forged
 * fragment spoils only what its own sender sends.
 */
import { sha256Pure } from '../../crypto/digest.ts';
import { concatBytes, toHex } from '../../kernel/encoding/bytes.ts';
import type { Micros } from '../../kernel/time.ts';
import { bounds, frameBytesMax } from './bounds.ts';
import { encodePacket, packetOf, packetTypes, readNumber, writeNumber, type Packet } from './packet.ts';

const headBytes = 13;
const dataBytes = 469;
const fragmentsMax = 40;
const assemblyUs = 30_000_000;

/** A packet as the frames that carry it. Sealed packets are padded, to hide the length of their text. */
export function framesOf(packet: Packet): Uint8Array[] {
  const bytes = encodePacket(
    packet,
    packet.type === packetTypes.direct || packet.type === packetTypes.envelope ? 'padded' : 'bare',
  );
  if (bytes.length <= frameBytesMax) return [bytes];
  const total = Math.ceil(bytes.length / dataBytes);
  const head = new Uint8Array(headBytes);
  head.set(sha256Pure(bytes).subarray(0, 8));
  writeNumber(head, 10, 2, total)[12] = packet.type;
  return Array.from({ length: total }, (_, index) => {
    const payload = concatBytes(
      writeNumber(head, 8, 2, index),
      bytes.subarray(index * dataBytes, (index + 1) * dataBytes),
    );
    return encodePacket(packetOf(packetTypes.fragment, packet.sender, packet.timestampMs, payload));
  });
}

export type Assembly = {
  readonly id: string;
  readonly begunAt: Micros;
  readonly parts: readonly (Uint8Array | null)[];
};

export interface Assembled {
  readonly assemblies: readonly Assembly[];
  readonly whole?: Uint8Array;
  readonly refusal?: 'badFragment' | 'tooManyAssemblies';
}

/** Adds a fragment to the assemblies of one link. Past their limit the oldest is given up. */
export function assemble(before: readonly Assembly[], payload: Uint8Array, now: Micros): Assembled {
  const id = toHex(payload.subarray(0, 8));
  const index = readNumber(payload, 8, 2);
  const total = readNumber(payload, 10, 2);
  if (payload.length <= headBytes || index >= total || total > fragmentsMax) {
    return { assemblies: before, refusal: 'badFragment' };
  }
  const living = before.filter(({ begunAt }) => now - begunAt < assemblyUs);
  const begun = living.find((one) => one.id === id) ?? {
    id,
    begunAt: now,
    parts: Array.from({ length: total }, () => null),
  };
  if (begun.parts.length !== total) return { assemblies: before, refusal: 'badFragment' };
  const others = living.filter((one) => one !== begun);
  const parts = begun.parts.with(index, payload.subarray(headBytes));
  if (parts.every((part) => part !== null)) return { assemblies: others, whole: concatBytes(...parts) };
  const assemblies = [...others, { ...begun, parts }];
  return assemblies.length > bounds.assemblies
    ? { assemblies: assemblies.slice(1), refusal: 'tooManyAssemblies' }
    : { assemblies };
}
