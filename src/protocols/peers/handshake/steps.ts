/** What all handshakes have in common: the fields of their messages, and what a step tells the actor. */
import type { ActContext, SessionEntry } from '../../../crypto/acts.ts';
import type { NoiseCipher } from '../../../crypto/noise-cipher.ts';
import type { PatternName, PayloadSecurity } from '../../../crypto/noise-patterns.ts';
import type { NoiseMessage } from '../../../crypto/noise.ts';
import type { HashName } from '../../../crypto/primitives.ts';
import type { Value } from '../../../kernel/codec.ts';

export type HandshakeName = 'compatible' | PatternName;

/**
 * | handshake  | first                         | second                        | third              |
 * |------------|-------------------------------|-------------------------------|--------------------|
 * | compatible | key, challenge                | key, response                 |                    |
 * | XX         | ephemeral                     | ephemeral, sealedKey, payload | sealedKey, payload |
 * | XK         | ephemeral, payload            | ephemeral, payload            | sealedKey, payload |
 * | IK         | ephemeral, sealedKey, payload | ephemeral, payload            |                    |
 * | X          | ephemeral, sealedKey, payload |                               |                    |
 */
export type HandshakeFields = NoiseMessage & {
  readonly key?: Uint8Array;
  readonly challenge?: Uint8Array;
  readonly response?: Uint8Array;
};

/** The settings of a Noise handshake. The handshake `compatible` ignores them. */
export type Settings = {
  /** By default ChaChaPoly and SHA256. */
  readonly cipher?: NoiseCipher;
  readonly hash?: HashName;
  /** Must be equal at both ends. */
  readonly prologue?: Uint8Array;
  /**
   * The pinned key of the peer. Any other key is refused before an answer is written. The initiator of XK, IK and X
   * needs it.
   */
  readonly peerKey?: Uint8Array;
  /** The payload of the message that this step writes. It passes through the actors, so it must not be private. */
  readonly payload?: Uint8Array;
};

/** `binding` identifies the conversation up to and including a message, and is equal at both ends. */
type Graded = PayloadSecurity & { readonly binding: Uint8Array };

export type HandshakeStep = {
  readonly read: (Graded & { readonly payload: Uint8Array }) | null;
  /** The message to send. */
  readonly written: (Graded & { readonly fields: HandshakeFields }) | null;
  /** The pinned or presented key. */
  readonly peerKey: Uint8Array | null;
  /** Once the session is installed: the channel binding, and the grades of what this side sends. */
  readonly finished: Graded | null;
};

/** A step with its secrets: the state for the next step, or the session and its keys. */
export type Progress = { readonly step: HandshakeStep } & (
  | { readonly pending: Value }
  | { readonly session: SessionEntry; readonly keys: readonly Uint8Array[] }
);

export interface Handshaker {
  initiate(vault: ActContext, settings: Settings): Progress;
  respond(vault: ActContext, settings: Settings, fields: HandshakeFields): Progress;
  proceed(vault: ActContext, pending: Value, fields: HandshakeFields, payload: Uint8Array | undefined): Progress;
}
