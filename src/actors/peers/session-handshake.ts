/**
 * The actor's side of a handshake; the vault does the cryptography (protocols/peers/handshake). A node speaks only the
 * handshake that it is set to, and nothing is negotiated, so there is nothing to downgrade.
 */
import * as Schema from 'effect/Schema';
import { claimAgreement, claimSecret, offerAgreement } from '../../authoring/protocols/security.ts';
import type { Message } from '../../kernel/contract.ts';
import { fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import { sessionHandle } from '../../kernel/vault.ts';
import { initiate, proceed, respond } from '../../protocols/peers/handshake/acts.ts';
import type { HandshakeStep } from '../../protocols/peers/handshake/steps.ts';
import {
  addressOf,
  AddressSchema,
  isPlainAddress,
  linkTo,
  ProofSchema,
  type PeerName,
} from '../../protocols/peers/sessions/contacts.ts';
import {
  closeCodes,
  fieldsOf,
  handshakeKinds,
  introductionBytesMax,
  prologue,
  protocolVersion,
  type HandshakeMessage,
  type HandshakeRefused,
} from '../../protocols/peers/sessions/messages.ts';
import { findRunningSearch, takeNextRoute } from './discovery-search.ts';
import { contactNamed } from './session-contacts.ts';
import { blameAddress, isListed, isTrusted, refusalOfCaller } from './session-guard.ts';
import {
  abort,
  accepted,
  admit,
  defer,
  deferred,
  dialFailed,
  end,
  evictOne,
  incoming,
  judgeCaller,
  observeLoad,
  refuse,
  releaseLink,
  sendIn,
} from './session-life.ts';
import { ownTicket, type Session, type SessionStep } from './session-state.ts';

/** `read` counts the messages of the handshake up to the one that the vault reads: 0 for a dial. */
export type HandshakeTicket = {
  readonly link: string;
  readonly id: string;
  readonly read: number;
  readonly deferred?: true;
};

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const isAddress = Schema.is(AddressSchema);
const isProof = Schema.is(ProofSchema);

const handshakeOf = ({ profile }: SessionStep): keyof typeof handshakeKinds =>
  profile.encryption.handshake === 'compatible' ? 'compatible' : profile.options.pattern;

/** What a caller says beside its key. If both do not fit, the proof goes without the address. */
function introductionPayload(step: SessionStep, peer: PeerName): { readonly payload?: Uint8Array } {
  const { advertise = '' } = step.profile.options;
  const proof = step.outbox(peer)?.proof;
  const suffix = proof === undefined ? '' : `#${proof}`;
  const text = advertise.length + suffix.length > introductionBytesMax ? suffix : advertise + suffix;
  return text === '' ? {} : { payload: encoder.encode(text) };
}

function begin(
  step: SessionStep,
  link: string,
  id: string,
  side: Session['side'],
  peer: PeerName,
  key: string,
): Session {
  const session: Session = {
    link,
    id,
    side,
    stage: 'handshake',
    peer,
    key,
    address: null,
    replaces: step.limits === null ? null : (step.current(peer)?.id ?? null),
    dueAt: step.deadline('timeout'),
    pinged: false,
    inFullAt: 0,
    outFullAt: 0,
  };
  step.context.sessions = [...step.context.sessions, session];
  return session;
}

/** Begins a handshake, even if the peer has a session. */
export function dial(step: SessionStep, peer: PeerName): void {
  const contact = contactNamed(step, peer);
  step.setOutbox(peer, { retryAt: null });
  if (contact === undefined) return dialFailed(step, peer, 'unknownPeer');

  const search = findRunningSearch(step, peer);
  const { address, metIn } = search === undefined ? contact : takeNextRoute(step, peer, search);
  if (address === null) return dialFailed(step, peer, 'noAddress');

  const { key } = contact;
  const link = linkTo(address, metIn);
  if (isListed(step, 'bans', key)) return dialFailed(step, peer, 'keyBanned');
  const { self, incarnation, options } = step.profile;
  let dialled = step.profile.dialled + 1;
  while (step.session(link, `${self}.${incarnation}.${dialled}`) !== undefined) dialled += 1;
  step.set({ dialled });
  const { id } = begin(step, link, `${self}.${incarnation}.${dialled}`, 'initiator', peer, key);
  const handshake = handshakeOf(step);
  const pin = options.pinned || handshake !== 'XX' ? { peerKey: fromHex(key) } : {};
  const earlyData = handshake === 'IK' ? introductionPayload(step, peer) : {};
  const call = initiate.call({ link, session: id, handshake, prologue, ...pin, ...earlyData });
  step.vault(ownTicket({ link, id, read: 0 }), call);
}

/** Refuses a message that belongs to no handshake of this node. With `id` the caller is told why. */
export function turnAway(step: SessionStep, link: string, reason: string, id?: string): void {
  step.reject(reason, { link });
  if (step.limits === null) return;
  blameAddress(step, link, reason);
  if (id !== undefined) step.send(link, { kind: 'HandshakeRefused', session: id, reason });
  releaseLink(step, link, closeCodes.protocol, reason);
}

function refusalOfHello(step: SessionStep, link: string, message: HandshakeMessage): string | undefined {
  const {
    options: { answers },
    answered,
  } = step.profile;
  if (isListed(step, 'bans', addressOf(link)) && !isTrusted(step, addressOf(link))) return 'banned';
  if (message.version !== protocolVersion) return 'otherVersion';
  if (message.kind !== handshakeKinds[handshakeOf(step)][0]) return 'otherHandshake';
  if (answers !== null && answered >= answers) return 'tooManyHandshakes';
  return step.limits === null
    ? undefined
    : refusalOfCaller(step.limits, step, link, toHex(message.ephemeral ?? message.challenge!));
}

export function takeHello(step: SessionStep, link: string, message: HandshakeMessage): void {
  const { session: id } = message;
  const taken = step.session(link, id);
  if (taken !== undefined) return turnAway(step, link, taken.side === 'initiator' ? 'reflected' : 'replayed');
  const refusal = refusalOfHello(step, link, message);
  if (refusal !== undefined) return turnAway(step, link, refusal, id);
  const call = respond.call({ link, session: id, handshake: handshakeOf(step), prologue, fields: fieldsOf(message) });
  step.vault(ownTicket({ link, id, read: 1 }), call);
}

/** The second or third message. */
export function takeLater(step: SessionStep, link: string, message: HandshakeMessage): void {
  const { session: id } = message;
  const session = step.session(link, id);
  const read = session?.side === 'initiator' ? 2 : 3;
  const isDue = session?.stage === 'handshake' && message.kind === handshakeKinds[handshakeOf(step)][read - 1];
  if (!isDue) return turnAway(step, link, 'noHandshake');
  const call = proceed.call({
    link,
    session: id,
    fields: fieldsOf(message),
    ...(read === 2 ? introductionPayload(step, session.peer) : {}),
  });
  step.vault(ownTicket({ link, id, read, ...(message.deferred === true ? { deferred: true } : {}) }), call);
}

export function takeRefusal(step: SessionStep, link: string, message: HandshakeRefused): void {
  if (step.limits === null) return step.reject('noHandshake', { link });
  const { session: id, reason } = message;
  const session = step.session(link, id);
  if (session?.stage !== 'handshake' && session?.stage !== 'confirming') return step.reject('noHandshake', { link });
  step.reject('refusedByPeer', { link, reason });
  end(step, session, reason);
  releaseLink(step, link, closeCodes.normal, reason);
}

export function handshakeFailed(step: SessionStep, { link, id, read }: HandshakeTicket, reason: string): void {
  if (read === 1) return turnAway(step, link, reason, id);
  step.reject(reason, { link });
  const session = step.session(link, id);
  if (session === undefined) return;
  if (read === 0) return end(step, session, reason);
  // Without limits the handshake stays, which gives the checker's intruder more tries and fewer states.
  if (step.limits === null) return;
  blameAddress(step, link, reason);
  abort(step, session, closeCodes.protocol, reason);
}

function beginAnswer(step: SessionStep, link: string, id: string): Session {
  const pending = incoming(step, 'handshake');
  const session = begin(step, link, id, 'responder', '', '');
  if (step.limits !== null && pending.length >= step.limits.handshakes) evictOne(step, pending);
  if (step.profile.options.answers !== null) step.set({ answered: step.profile.answered + 1 });
  observeLoad(step);
  return session;
}

/**
 * Tells the properties of authoring/protocols/security what this node believes. An initiator believes in the key that it dialled.
 */
function observeBeliefs(
  step: SessionStep,
  { link, id, side, key }: Session,
  presented: string,
  { read, written, finished }: HandshakeStep,
): void {
  const peer = side === 'initiator' ? key : presented;
  if (read !== null && read.source > 0) {
    step.issue(claimAgreement({ side, peer, presented, binding: toHex(read.binding), source: read.source }));
  }
  if (written !== null) step.issue(offerAgreement({ peer, binding: toHex(written.binding) }));
  if (finished !== null) {
    step.issue(claimSecret({ secret: sessionHandle(link, id), peer, destination: finished.destination }));
  }
}

export function handshakeStepped(step: SessionStep, ticket: HandshakeTicket, result: HandshakeStep): void {
  const { link, id, read } = ticket;
  const session = read === 1 ? beginAnswer(step, link, id) : step.session(link, id);
  if (session === undefined) return;
  const presented = result.peerKey === null ? '' : toHex(result.peerKey);
  if (presented === step.profile.key) return refuse(step, session, 'reflected');
  const kind = handshakeKinds[handshakeOf(step)][read]!;
  const next = result.written && {
    kind,
    session: id,
    ...(read === 0 ? { version: protocolVersion } : {}),
    ...result.written.fields,
  };
  if (result.finished !== null && session.side === 'responder') {
    return finishAnswer(step, session, presented, result, next);
  }
  observeBeliefs(step, session, presented, result);
  if (next !== null) step.send(link, next);
  if (result.finished === null) return;
  const keyed = step.replace(session, { ...session, stage: 'confirming', key: presented });
  // The reply of `compatible` is also the responder's decision.
  if (handshakeOf(step) === 'compatible') (ticket.deferred === true ? deferred : accepted)(step, keyed);
}

function finishAnswer(
  step: SessionStep,
  before: Session,
  key: string,
  result: HandshakeStep,
  reply: Message | null,
): void {
  const { link } = before;
  const [statedAddress = '', proof] = decoder.decode(result.read!.payload).split('#');
  const dialable = addressOf(link) === link && isAddress(link) ? link : null;
  // Until the reply is sent the initiator has no keys, so a refusal goes in the clear.
  const stage = reply === null ? 'confirming' : 'handshake';
  const session = step.replace(before, {
    ...before,
    stage,
    key,
    address: isPlainAddress(statedAddress) ? statedAddress : dialable,
    ...(isProof(proof) && { proof }),
  });
  const verdict = judgeCaller(step, session);
  if (verdict !== 'admit' && verdict !== 'defer') return refuse(step, session, verdict);
  observeBeliefs(step, session, key, result);
  const isCompatible = handshakeOf(step) === 'compatible';
  if (reply !== null) step.send(link, isCompatible && verdict === 'defer' ? { ...reply, deferred: true } : reply);
  if (!isCompatible) sendIn(step, session, { kind: verdict === 'admit' ? 'SessionAccepted' : 'SessionDeferred' });
  (verdict === 'admit' ? admit : defer)(step, session);
}
