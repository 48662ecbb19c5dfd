/** One end of an HTX connection, without I/O: plain immutable state, and a function that advances it by one input. */
import { noBytes } from '../../../crypto/noise-cipher.ts';
import { isFinished, split, type Handshake, type KeyPair } from '../../../crypto/noise.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import type { Micros } from '../../../kernel/time.ts';
import { append, emptyQueue, peek, skip, type ByteQueue } from './byte-queue.ts';
import { beginHandshake, nextMessageBytes, readHandshake, writeHandshake, type Limits } from './handshake.ts';
import { firstKeys } from './key-schedule.ts';
import {
  advanceOpen,
  closedBy,
  type ConnectionEvent,
  type ConnectionInput,
  type OpenConnection,
  type Refusal,
} from './open-connection.ts';
import { settingsOf, Violation, type HtxSettings, type ProfileName } from './profiles.ts';
import { receiverOf, senderOf } from './sealing.ts';
import { noStreams } from './streams.ts';

type Handshaking = {
  readonly phase: 'handshake';
  readonly profile: ProfileName;
  readonly settings: HtxSettings;
  readonly handshake: Handshake;
  readonly allowed: readonly Uint8Array[] | null;
  readonly unread: ByteQueue;
};

export type Connection = Handshaking | OpenConnection;

export interface Surroundings {
  readonly primitives: Primitives;
  readonly random: (bytes: number) => Uint8Array;
  /** The time on a monotonic clock. */
  readonly nowUs: Micros;
}

/** Only the latest state may be advanced: an earlier one would repeat nonces. */
export interface HtxStep {
  /** Null once it is closed. */
  readonly connection: Connection | null;
  /** For the pipe. */
  readonly bytes: Uint8Array;
  readonly events: readonly ConnectionEvent[];
  /** Why the input was not taken. */
  readonly refusal: Refusal | null;
}

export interface End {
  readonly profile: ProfileName;
  readonly own: KeyPair;
  readonly settings?: Partial<HtxSettings> | undefined;
}

function begin(primitives: Primitives, { profile, own, settings }: End, peerKey?: Uint8Array): Handshaking {
  const handshake = beginHandshake(primitives, profile, own, peerKey);
  return {
    phase: 'handshake',
    profile,
    settings: settingsOf(profile, settings),
    handshake,
    allowed: null,
    unread: emptyQueue,
  };
}

const waiting = (connection: Connection, bytes = noBytes): HtxStep => ({
  connection,
  bytes,
  events: [],
  refusal: null,
});

/** A failed handshake sends nothing, so a probe learns nothing. */
function orClosed(work: () => HtxStep): HtxStep {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { connection: null, bytes: noBytes, events: [closedBy(error.reason)], refusal: null };
  }
}

export function dialConnection({ primitives, random }: Surroundings, end: End, serverKey: Uint8Array): HtxStep {
  const connection = begin(primitives, end, serverKey);
  return orClosed(() => {
    const { state, bytes } = writeHandshake(primitives, connection.handshake, connection.settings, random);
    return waiting({ ...connection, handshake: state }, bytes);
  });
}

/** `allowed` lists the static keys of the clients that may connect; null admits all. */
export const acceptConnection = (
  { primitives }: Surroundings,
  end: End,
  allowed: readonly Uint8Array[] | null,
): HtxStep => waiting({ ...begin(primitives, end), allowed });

function establishConnection(
  { primitives, nowUs }: Surroundings,
  { profile, settings, handshake }: Handshaking,
  peer: Limits,
): OpenConnection {
  const { client, server } = firstKeys(primitives, profile, split(primitives, handshake).exporter);
  const isClient = handshake.initiator;
  return {
    phase: 'open',
    profile,
    settings,
    peer,
    isClient,
    transcript: handshake.h,
    unread: emptyQueue,
    streams: noStreams(isClient, peer),
    sender: senderOf(isClient ? client : server, nowUs),
    receiver: receiverOf(isClient ? server : client, nowUs),
  };
}

function shakeHands(surroundings: Surroundings, connection: Handshaking, bytes: Uint8Array): HtxStep {
  const { primitives, random } = surroundings;
  const unread = append(connection.unread, bytes);
  const length = nextMessageBytes(connection.handshake);
  if (unread.length < length) return waiting({ ...connection, unread });
  const { state, limits } = readHandshake(primitives, connection.handshake, peek(unread, length));
  const answer = isFinished(state)
    ? { state, bytes: noBytes }
    : writeHandshake(primitives, state, connection.settings, random);
  const next = { ...connection, handshake: answer.state, unread: emptyQueue };
  const rest = peek(skip(unread, length), unread.length);
  if (limits === null) {
    // The client cannot have written the third message before it has read the second.
    if (rest.length > 0) throw new Violation('handshakeFailed');
    return waiting(next, answer.bytes);
  }
  const peerKey = answer.state.rs!;
  const isAllowed = connection.allowed?.some((key) => equalBytes(key, peerKey)) ?? true;
  const open = establishConnection(surroundings, next, limits);
  if (!isAllowed) return advanceOpen(surroundings, open, { type: 'close', reason: 'unknownPeer' });
  return advanceOpen(surroundings, open, { type: 'receive', bytes: rest }, [answer.bytes], [{ type: 'open', peerKey }]);
}

/**
 * Nothing that the peer sends makes it throw. The connection keeps the arrays that it is given, so they must not
 * change.
 */
export function advanceConnection(surroundings: Surroundings, connection: Connection, input: ConnectionInput): HtxStep {
  if (connection.phase === 'open') return advanceOpen(surroundings, connection, input);
  if (input.type === 'receive') return orClosed(() => shakeHands(surroundings, connection, input.bytes));
  if (input.type === 'close') {
    return { connection: null, bytes: noBytes, events: [closedBy(input.reason)], refusal: null };
  }
  return { ...waiting(connection), refusal: 'notOpen' };
}
