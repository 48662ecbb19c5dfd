/**
 * The acts that step any handshake. Each reads the peer's message, if there is one, and writes the next. The last one
 * installs the session and erases the ephemeral keys. A refusal changes nothing, so a forged message does not end a
 * handshake.
 *
 * An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import {
  ActRefused,
  defineAct,
  type ActContext,
  type AnyAct,
  type SessionCipher,
  type SessionEntry,
} from '../../../crypto/acts.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { sessionHandle, type Handle } from '../../../kernel/vault.ts';
import { compatibleCipher, compatibleHandshaker } from './compatible.ts';
import { noiseCipher, noiseHandshaker } from './hardened.ts';
import { loadIdentity, scenarioKeys } from './identity.ts';
import type { HandshakeFields, HandshakeName, Handshaker, HandshakeStep, Progress, Settings } from './steps.ts';

/** `link` is the `to` and `from` of the session's frames. */
type Place = { readonly link: NodeId; readonly session: string };
type Opening = Place & Settings & { readonly handshake: HandshakeName };
type Received = { readonly fields: HandshakeFields };

const pendingHandle = ({ link, session }: Place): Handle => `handshake/${link}/${session}`;

const handshakerOf = (name: HandshakeName): Handshaker =>
  name === 'compatible' ? compatibleHandshaker : noiseHandshaker(name);

function store(vault: ActContext, place: Place, handshake: HandshakeName, progress: Progress): HandshakeStep {
  if ('pending' in progress) {
    vault.put(pendingHandle(place), { handshake, state: progress.pending }, 'memory');
    return progress.step;
  }
  const handle = sessionHandle(place.link, place.session);
  vault.forget(pendingHandle(place));
  vault.put(handle, progress.session, 'memory');
  for (const key of progress.keys) vault.markSecret(handle, key);
  return progress.step;
}

function refuseIfTaken(vault: ActContext, place: Place): void {
  const entry = vault.get(pendingHandle(place)) ?? vault.get(sessionHandle(place.link, place.session));
  if (entry !== undefined) throw new ActRefused('replayed');
}

/** Writes the first message. */
export const initiate = defineAct('handshake/initiate', (input: Opening, vault) => {
  refuseIfTaken(vault, input);
  return store(vault, input, input.handshake, handshakerOf(input.handshake).initiate(vault, input));
});

/** Reads the first message. */
export const respond = defineAct('handshake/respond', (input: Opening & Received, vault) => {
  refuseIfTaken(vault, input);
  return store(vault, input, input.handshake, handshakerOf(input.handshake).respond(vault, input, input.fields));
});

/** Reads any later message. */
export const proceed = defineAct('handshake/proceed', (input: Place & Received & Pick<Settings, 'payload'>, vault) => {
  const pending = vault.get(pendingHandle(input)) as
    | { readonly handshake: HandshakeName; readonly state: Value }
    | undefined;
  if (pending === undefined) throw new ActRefused('noHandshake');
  const { handshake, state } = pending;
  return store(vault, input, handshake, handshakerOf(handshake).proceed(vault, state, input.fields, input.payload));
});

/** Erases a handshake or its session. */
export const forgetSession = defineAct('handshake/forget', (place: Place, vault) => {
  vault.forget(pendingHandle(place));
  vault.forget(sessionHandle(place.link, place.session));
  return null;
});

/** For other acts: 32 secret bytes that both ends of a session share, independent for each label. */
export function exportedKey(vault: ActContext, link: NodeId, session: string, label: string): Uint8Array {
  const entry = vault.get(sessionHandle(link, session)) as SessionEntry | undefined;
  if (entry === undefined) throw new ActRefused('noSession');
  return vault.primitives.mac(
    'SHA256',
    (entry.state as { readonly exporter: Uint8Array }).exporter,
    new TextEncoder().encode(label),
  );
}

/** For the `acts` and `ciphers` of a role. */
export const handshakeActs: readonly AnyAct[] = [loadIdentity, scenarioKeys, initiate, respond, proceed, forgetSession];
export const sessionCiphers: readonly SessionCipher[] = [noiseCipher, compatibleCipher];
