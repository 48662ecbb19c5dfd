/** Noise as a handshake between identities, and as the cipher of their session. */
import type { ActContext, SessionCipher } from '../../../crypto/acts.ts';
import { noBytes } from '../../../crypto/noise-cipher.ts';
import { patterns, type PatternName, type PayloadSecurity } from '../../../crypto/noise-patterns.ts';
import { openInSession, sealInSession, sessionOf, type NoiseSession } from '../../../crypto/noise-session.ts';
import {
  isFinished,
  nextPattern,
  readMessage,
  split,
  startHandshake,
  writeMessage,
  type Handshake,
} from '../../../crypto/noise.ts';
import { identityOf } from './identity.ts';
import type { HandshakeFields, Handshaker, HandshakeStep, Progress, Settings } from './steps.ts';

export const noiseCipher: SessionCipher<NoiseSession> = {
  name: 'noise',
  seal: (state, plaintext, { primitives }) => sealInSession(primitives, state, plaintext),
  open: (state, sealed, { primitives }) => openInSession(primitives, state, sealed),
};

const noPromise: PayloadSecurity = { source: 0, destination: 0 };

function progressOf(
  vault: ActContext,
  state: Handshake,
  read: HandshakeStep['read'],
  written: HandshakeStep['written'],
): Progress {
  const step = { read, written, peerKey: state.rs, finished: null };
  if (!isFinished(state)) return { step, pending: state };
  const keys = split(vault.primitives, state);
  const grades = patterns[state.suite.pattern].transport[state.initiator ? 'initiator' : 'responder'] ?? noPromise;
  return {
    step: { ...step, finished: { ...grades, binding: state.h } },
    session: { cipher: noiseCipher.name, state: sessionOf(keys) },
    keys: [keys.send?.key, keys.receive?.key].filter((key) => key !== undefined),
  };
}

function write(
  vault: ActContext,
  before: Handshake,
  read: HandshakeStep['read'],
  payload: Uint8Array = noBytes,
): Progress {
  const { source, destination } = nextPattern(before, 'write');
  const { state, message } = writeMessage(vault.primitives, before, payload, (bytes) => vault.random(bytes));
  return progressOf(vault, state, read, { source, destination, binding: state.h, fields: message });
}

function answer(
  vault: ActContext,
  before: Handshake,
  fields: HandshakeFields,
  ownPayload: Uint8Array | undefined,
): Progress {
  const { source, destination } = nextPattern(before, 'read');
  const { state, payload } = readMessage(vault.primitives, before, fields);
  const read = { source, destination, binding: state.h, payload };
  return isFinished(state) ? progressOf(vault, state, read, null) : write(vault, state, read, ownPayload);
}

export function noiseHandshaker(pattern: PatternName): Handshaker {
  function start(vault: ActContext, settings: Settings, { initiator }: { readonly initiator: boolean }): Handshake {
    const { cipher = 'ChaChaPoly', hash = 'SHA256', prologue = noBytes, peerKey } = settings;
    return startHandshake(
      vault.primitives,
      { pattern, cipher, hash },
      { initiator, prologue, own: identityOf(vault), peerKey },
    );
  }
  return {
    initiate: (vault, settings) => write(vault, start(vault, settings, { initiator: true }), null, settings.payload),
    respond: (vault, settings, fields) =>
      answer(vault, start(vault, settings, { initiator: false }), fields, settings.payload),
    proceed: (vault, pending, fields, payload) => answer(vault, pending as Handshake, fields, payload),
  };
}
