/**
 * The handshake of the go-p2p network: the initiator sends its key and a challenge; the responder answers with its key
 * and the challenge's HMAC under SHA-256(X25519) of both keys. It keeps the weaknesses that are deployed:
 *
 * - The initiator checks the response against the key that comes with it, not against the key that it dialled.
 * - The responder asks for no proof.
 * - Two peers use one key in all their sessions, so there is no forward secrecy, and a message can be replayed in a
 *   later session.
 *
 * The message types of go-p2p:
 * - `ping`, `pong`, `disconnect`: keep-alive and orderly close.
 * - `get_stats`, `stats`, `get_logs`, `logs`, `error`: requests for statistics and logs, and their replies.
 * - `start_miner`, `stop_miner`, `miner_ack`: start and stop of a peer's work: one miner with the name and type
 *   `training`, which `stats` lists unless it is stopped. Other names fail; a configuration or profile is ignored.
 * - `deploy`, `deploy_ack`: not supported; dropped and counted.
 * - `orrery`: any other message of Orrery, such as chat.
 *
 * Payloads have a few additional fields, and all timestamps are zero. A message whose id is among the last 256 of its
 * session is dropped. Messages with blobs, and further handshakes on an open connection, use Orrery's own packets,
 * which go-p2p cannot read.
 */
import { ActRefused, type ActContext, type SessionCipher } from '../../../crypto/acts.ts';
import { noBytes } from '../../../crypto/noise-cipher.ts';
import type { PayloadSecurity } from '../../../crypto/noise-patterns.ts';
import { nonceBytes } from '../../../crypto/primitives.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { identityOf } from './identity.ts';
import type { Handshaker, HandshakeStep, Progress } from './steps.ts';

const challengeBytes = 32;
export const rememberedNoncesMax = 1_024;

/** What users of the network rely on, and so what the properties hold it to. It does not keep this promise. */
const assumed: PayloadSecurity = { source: 2, destination: 5 };

type Pair = { readonly shared: Uint8Array; readonly ownKey: Uint8Array; readonly peerKey: Uint8Array };

export type CompatibleSession = Pair & {
  readonly exporter: Uint8Array;
  /** The latest nonces of both directions, which reveal replayed and reflected messages. */
  readonly nonces: readonly Uint8Array[];
};

function remember(state: CompatibleSession, nonce: Uint8Array): CompatibleSession {
  return { ...state, nonces: [...state.nonces.slice(1 - rememberedNoncesMax), nonce] };
}

/** A sealed message is a random nonce and the ciphertext: the payload of an SMSG container. */
export const compatibleCipher: SessionCipher<CompatibleSession> = {
  name: 'compatible',
  seal(state, plaintext, vault) {
    const nonce = vault.random(nonceBytes.SMSG);
    const sealed = concatBytes(nonce, vault.primitives.seal('SMSG', state.shared, nonce, noBytes, plaintext));
    return { state: remember(state, nonce), sealed };
  },
  open(state, sealed, { primitives }) {
    const nonce = new Uint8Array(sealed.subarray(0, nonceBytes.SMSG));
    if (state.nonces.some((known) => equalBytes(known, nonce))) throw new ActRefused('replayed');
    const plaintext = primitives.open('SMSG', state.shared, nonce, noBytes, sealed.subarray(nonceBytes.SMSG));
    if (plaintext === undefined) throw new ActRefused('notAuthentic');
    return { state: remember(state, nonce), plaintext };
  },
};

function pairWith(vault: ActContext, peerKey: Uint8Array): Pair {
  const { secret, publicKey } = identityOf(vault);
  if (equalBytes(peerKey, publicKey)) throw new ActRefused('reflected');
  const point = vault.primitives.agree(secret, peerKey);
  if (point === undefined) throw new ActRefused('badKey');
  return { shared: vault.primitives.hash('SHA256', point), ownKey: publicKey, peerKey };
}

const bindingOf = (vault: ActContext, ...said: Uint8Array[]): Uint8Array =>
  vault.primitives.hash('SHA256', concatBytes(...said));

function finish(
  vault: ActContext,
  pair: Pair,
  binding: Uint8Array,
  messages: Pick<HandshakeStep, 'read' | 'written'>,
): Progress {
  // Not a MAC under the shared secret: a responder gives those to anyone who sends a challenge.
  const [exporter] = vault.primitives.deriveKeys('SHA256', binding, pair.shared, noBytes, 1) as [Uint8Array];
  return {
    step: { ...messages, peerKey: pair.peerKey, finished: { ...assumed, binding } },
    session: { cipher: compatibleCipher.name, state: { ...pair, exporter, nonces: [] } },
    keys: [pair.shared],
  };
}

export const compatibleHandshaker: Handshaker = {
  initiate(vault) {
    const key = identityOf(vault).publicKey;
    const challenge = vault.random(challengeBytes);
    const written = { ...assumed, binding: bindingOf(vault, challenge, key), fields: { key, challenge } };
    return { step: { read: null, written, peerKey: null, finished: null }, pending: challenge };
  },
  respond(vault, _settings, { key, challenge }) {
    if (key === undefined || challenge?.length !== challengeBytes) throw new ActRefused('malformed');
    const pair = pairWith(vault, key);
    const binding = bindingOf(vault, challenge, key, pair.ownKey);
    return finish(vault, pair, binding, {
      read: { ...assumed, binding: bindingOf(vault, challenge, key), payload: noBytes },
      written: {
        ...assumed,
        binding,
        fields: { key: pair.ownKey, response: vault.primitives.mac('SHA256', pair.shared, challenge) },
      },
    });
  },
  proceed(vault, pending, { key, response }) {
    if (key === undefined || response === undefined) throw new ActRefused('malformed');
    const challenge = pending as Uint8Array;
    const pair = pairWith(vault, key);
    if (!vault.primitives.verifyMac('SHA256', pair.shared, challenge, response)) throw new ActRefused('notAuthentic');
    const binding = bindingOf(vault, challenge, pair.ownKey, key);
    return finish(vault, pair, binding, { read: { ...assumed, binding, payload: noBytes }, written: null });
  },
};
