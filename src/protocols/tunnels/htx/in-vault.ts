/**
 * Connections that lie in a node's vault under a handle, for use inside acts. They are not acts themselves: they take
 * and give plaintext, and journals hold the inputs and results of acts. Connections are kept in memory only, so no
 * restart repeats a nonce.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import { noBytes } from '../../../crypto/noise-cipher.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Handle } from '../../../kernel/vault.ts';
import {
  acceptConnection,
  advanceConnection,
  dialConnection,
  type Connection,
  type End,
  type HtxStep,
  type Surroundings,
} from './connection.ts';
import type { ConnectionInput } from './open-connection.ts';

export type Outcome = Omit<HtxStep, 'connection'>;

const surroundingsOf = ({ primitives, random }: ActContext, nowUs: Micros): Surroundings => ({
  primitives,
  random,
  nowUs,
});

function kept(vault: ActContext, handle: Handle, { connection, bytes, events, refusal }: HtxStep): Outcome {
  if (connection === null) vault.forget(handle);
  else vault.put(handle, connection, 'memory');
  return { bytes, events, refusal };
}

export const dialHtx = (vault: ActContext, handle: Handle, end: End, serverKey: Uint8Array): Outcome =>
  kept(vault, handle, dialConnection(surroundingsOf(vault, 0), end, serverKey));

/** `allowed` lists the static keys of the clients that may connect; null admits all. */
export const acceptHtx = (
  vault: ActContext,
  handle: Handle,
  end: End,
  allowed: readonly Uint8Array[] | null,
): Outcome => kept(vault, handle, acceptConnection(surroundingsOf(vault, 0), end, allowed));

/** After the event `closed` the entry is gone, and every input is refused as `notOpen`. */
export function driveHtx(vault: ActContext, handle: Handle, nowUs: Micros, input: ConnectionInput): Outcome {
  const connection = vault.get(handle) as Connection | undefined;
  if (connection === undefined) return { bytes: noBytes, events: [], refusal: 'notOpen' };
  return kept(vault, handle, advanceConnection(surroundingsOf(vault, nowUs), connection, input));
}

/** The window that the peer of an open connection has announced, if it is narrower than this end's. */
export function narrowerWindowOf(vault: ActContext, handle: Handle): number | undefined {
  const connection = vault.get(handle) as Connection | undefined;
  if (connection?.phase !== 'open') return undefined;
  const { peer, settings } = connection;
  return peer.streamWindowBytes < settings.streamWindowBytes ? peer.streamWindowBytes : undefined;
}
