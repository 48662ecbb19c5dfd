/**
 * Noise XK over a byte pipe. Its three messages have fixed lengths, so they need no framing. The second and the third
 * carry the limits of their sender, for which no profile has a frame.
 */
import { ActRefused } from '../../../crypto/acts.ts';
import { noBytes } from '../../../crypto/noise-cipher.ts';
import { readMessage, startHandshake, writeMessage, type Handshake, type KeyPair } from '../../../crypto/noise.ts';
import { keyBytes, tagBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { unsigned, unsignedAt } from './fields.ts';
import { profiles, settingsMax, Violation, type HtxSettings, type ProfileName } from './profiles.ts';

const announced = ['connectionWindowBytes', 'streamWindowBytes', 'streamsMax', 'frameDataBytesMax'] as const;
export type Limits = Pick<HtxSettings, (typeof announced)[number]>;

const limitsBytes = 4 * announced.length;
/** For each message of the handshake: the size of the key with which it begins, and the size of its payload. */
const parts = [
  [keyBytes, 0],
  [keyBytes, limitsBytes],
  [keyBytes + tagBytes, limitsBytes],
] as const;

export const nextMessageBytes = ({ step }: Handshake): number => parts[step]![0] + parts[step]![1] + tagBytes;

/** With `peerKey`, of the client. */
export function beginHandshake(
  primitives: Primitives,
  profile: ProfileName,
  own: KeyPair,
  peerKey: Uint8Array | undefined,
): Handshake {
  const party = {
    initiator: peerKey !== undefined,
    prologue: new TextEncoder().encode(profiles[profile].id),
    own,
    peerKey,
  };
  return startHandshake(primitives, { pattern: 'XK', cipher: 'ChaChaPoly', hash: 'SHA256' }, party);
}

function orViolation<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw error instanceof ActRefused ? new Violation('handshakeFailed') : error;
  }
}

export function writeHandshake(
  primitives: Primitives,
  before: Handshake,
  limits: Limits,
  random: (bytes: number) => Uint8Array,
): { readonly state: Handshake; readonly bytes: Uint8Array } {
  const payload = before.step === 0 ? noBytes : new Uint8Array(announced.flatMap((name) => unsigned(limits[name], 4)));
  const { state, message } = orViolation(() => writeMessage(primitives, before, payload, random));
  return {
    state,
    bytes: concatBytes(message.ephemeral ?? noBytes, message.sealedKey ?? noBytes, message.payload ?? noBytes),
  };
}

export function readHandshake(
  primitives: Primitives,
  before: Handshake,
  bytes: Uint8Array,
): { readonly state: Handshake; readonly limits: Limits | null } {
  const key = bytes.slice(0, parts[before.step]![0]);
  const sealed = bytes.slice(parts[before.step]![0]);
  const message = before.step < 2 ? { ephemeral: key, payload: sealed } : { sealedKey: key, payload: sealed };
  const { state, payload } = orViolation(() => readMessage(primitives, before, message));
  if (before.step === 0) return { state, limits: null };
  const entries = announced.map((name, index) => [name, unsignedAt(payload, 4 * index, 4)] as const);
  if (entries.some(([name, value]) => value < 1 || value > settingsMax[name])) throw new Violation('handshakeFailed');
  return { state, limits: Object.fromEntries(entries) as Limits };
}
