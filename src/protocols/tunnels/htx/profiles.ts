/**
 * The three dialects of HTX, as data: Betanet 1.1 (§5), the draft of Betanet 1.2 (§8), and AIVillage's, which has eight
 * frame types. Where their texts are silent, Orrery has decided this:
 *
 * - The handshake has messages of 48, 64 and 80 bytes. The last two carry their sender's limits.
 * - Payloads are sealed with ChaCha20-Poly1305. Of the 64 bytes that 1.1 derives in a key update, the first 32 are
 *   the next key.
 * - Credit goes back when half a window is used.
 * - Using a stream also opens the lower ones of that end. A stream frees its place when both ends have ended it.
 * - The first byte of a PING is 1 if the client asks and 2 if the server does. An end echoes every PING but its own.
 * - The id of a ticket key is the first 8 bytes of its SHA-256.
 * - frames.ts defines the remaining payloads.
 */
import { assert } from '../../../kernel/assert.ts';
import { microsPerSecond, type Micros } from '../../../kernel/time.ts';

export const profileNames = ['1.1', '1.2', 'eight-types'] as const;
export type ProfileName = (typeof profileNames)[number];

export type WireType =
  | 'data'
  | 'window'
  | 'ping'
  | 'keyUpdate'
  | 'close'
  | 'priority'
  | 'padding'
  | 'ticket'
  | 'control';

/** What one end chooses. The handshake tells the peer the first four, so the two ends need not agree. */
export type HtxSettings = {
  readonly connectionWindowBytes: number;
  readonly streamWindowBytes: number;
  /** Streams that the peer may have open at one time. */
  readonly streamsMax: number;
  /** Stream data or padding in one frame, in either direction. */
  readonly frameDataBytesMax: number;
  /** Bytes of all streams that wait for credit. */
  readonly sendBufferBytes: number;
  /** The sending key is updated when it reaches any of these. */
  readonly rekeyBytes: number;
  readonly rekeyFrames: number;
  readonly rekeyAfterUs: Micros;
};

export interface Profile {
  /** Goes into the prologue of the handshake. */
  readonly id: string;
  /** In the order of their numbers on the wire. */
  readonly types: readonly WireType[];
  readonly streamIdMax: number;
  /** The windows and the thresholds of key updates are the published ones. */
  readonly defaults: HtxSettings;
  /**
   * After a KEY_UPDATE, the former key is accepted until so many frames have used the new one, or so much time has
   * passed.
   */
  readonly overlap: { readonly frames: number; readonly us: Micros };
  /**
   * A key update is early if it follows the last one by less than both `frames` and `us`. Early ones draw on a token
   * bucket.
   */
  readonly updateLimit: {
    readonly frames: number;
    readonly us: Micros;
    readonly burst: number;
    readonly refillUs: Micros;
  } | null;
}

const defaults: HtxSettings = {
  connectionWindowBytes: 65_535,
  streamWindowBytes: 65_535,
  streamsMax: 16,
  frameDataBytesMax: 16_384,
  sendBufferBytes: 262_144,
  rekeyBytes: 8 * 1024 * 1024 * 1024,
  rekeyFrames: 65_536,
  rekeyAfterUs: 3_600 * microsPerSecond,
};

export const profiles: Readonly<Record<ProfileName, Profile>> = {
  '1.1': {
    id: '/betanet/htx/1.1.0',
    types: ['data', 'ping', 'close', 'keyUpdate', 'window'],
    streamIdMax: 0xffff_ffff,
    defaults,
    overlap: { frames: 0, us: 0 },
    updateLimit: null,
  },
  '1.2': {
    id: 'betanet/htx/1.2.0',
    types: ['data', 'window', 'ping', 'keyUpdate', 'close'],
    streamIdMax: 0xffff_ffff,
    defaults: { ...defaults, streamWindowBytes: 32_768 },
    overlap: { frames: 3, us: Infinity },
    updateLimit: null,
  },
  'eight-types': {
    id: 'htx/eight-types',
    types: ['data', 'window', 'keyUpdate', 'ping', 'priority', 'padding', 'ticket', 'control'],
    streamIdMax: 0x0fff_ffff,
    defaults: { ...defaults, connectionWindowBytes: 65_536, streamWindowBytes: 65_536 },
    overlap: { frames: 1, us: 2 * microsPerSecond },
    updateLimit: { frames: 4_096, us: 30 * microsPerSecond, burst: 10, refillUs: 60 * microsPerSecond },
  },
};

export const windowBytesMax = 0x7fff_ffff;

/** The greatest value of each setting. The least is 1. */
export const settingsMax: HtxSettings = {
  connectionWindowBytes: windowBytesMax,
  streamWindowBytes: windowBytesMax,
  streamsMax: 1_000,
  frameDataBytesMax: 65_000,
  sendBufferBytes: 2 * 1024 * 1024,
  rekeyBytes: Number.MAX_SAFE_INTEGER,
  rekeyFrames: 0xffff_ffff,
  rekeyAfterUs: Number.MAX_SAFE_INTEGER,
};

export function settingsOf(profile: ProfileName, chosen: Partial<HtxSettings> = {}): HtxSettings {
  const settings = { ...profiles[profile].defaults, ...chosen };
  for (const name of Object.keys(settingsMax) as (keyof HtxSettings)[]) {
    const value = settings[name];
    const max = settingsMax[name];
    assert(
      Number.isInteger(value) && value >= 1 && value <= max,
      () => `HTX's ${name} is ${value}: give a whole number from 1 to ${max}`,
    );
  }
  return settings;
}

/** Why an end closes a connection, with the code that its CLOSE carries (1.2 §15). */
export const closeCodes = {
  done: 0,
  handshakeFailed: 2,
  notAuthentic: 2,
  windowOverflow: 5,
  oldKeyFrame: 6,
  malformedFrame: 7,
  frameTooLarge: 7,
  badStream: 7,
  unknownPeer: 9,
  tooManyStreams: 9,
  tooManyKeyUpdates: 9,
  unknownFrameType: 10,
} as const;
export type CloseReason = keyof typeof closeCodes;

/** What the peer sent breaks the protocol. It ends that connection and goes no further. */
export class Violation extends Error {
  static override readonly name = 'Violation';
  override readonly name = 'Violation';
  readonly reason: CloseReason;

  constructor(reason: CloseReason) {
    super(reason);
    this.reason = reason;
  }
}
