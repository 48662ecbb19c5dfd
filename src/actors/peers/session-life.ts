/** The life of a session once it has keys: admission, opening, sending, closing, and what follows its end. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import { forgetSession } from '../../protocols/peers/handshake/acts.ts';
import { fingerprintOf } from '../../protocols/peers/handshake/identity.ts';
import { addressOf, callerRoute, type Contact, type PeerName } from '../../protocols/peers/sessions/contacts.ts';
import { closeCodes } from '../../protocols/peers/sessions/messages.ts';
import { firstOfLargestGroup, nextTokenAt } from '../../protocols/peers/sessions/rules.ts';
import { continueSearch, endSearch, finishSearch } from './discovery-search.ts';
import {
  contactNamed,
  contactRecord,
  contactWithKey,
  defaultName,
  dropContact,
  isConfigured,
  putContact,
  saveRecord,
} from './session-contacts.ts';
import { blameAddress, isListed, isTrusted, spend, trust } from './session-guard.ts';
import { ownTicket, type Session, type SessionStep } from './session-state.ts';

/** The waits before a failed dial is repeated. */
const retryDelaysUs: readonly number[] = [250_000, 1_000_000];

/** Failures that a quick retry does not mend. */
const lasting: ReadonlySet<string> = new Set([
  'handshakeTimeout',
  'otherVersion',
  'otherHandshake',
  'notAllowed',
  'banned',
  'keyBanned',
  'wrongKey',
  'badKey',
  'reflected',
  'notAuthentic',
  'unknownPeer',
  'noAddress',
  'disconnected',
  'tooManyConnections',
  'needsProxy',
  'proxyTimeout',
  'version',
  'localAddress',
]);

export function sendIn(step: SessionStep, { link, id }: Session, message: Message): void {
  step.send(link, message, id);
}

export const isDialling = (step: SessionStep, peer: PeerName): boolean =>
  step.context.sessions.some((one) => one.peer === peer && one.stage !== 'open' && one.stage !== 'closing');

export const incoming = ({ context }: SessionStep, stage: Session['stage']): Session[] =>
  context.sessions.filter((one) => one.side === 'responder' && one.stage === stage);

const connectionsOf = ({ context }: SessionStep): number =>
  new Set(context.sessions.filter((one) => one.stage === 'open').map((one) => one.peer)).size;

export function observeLoad(step: SessionStep): void {
  if (step.limits === null) return;
  const { connections, handshakes, requests } = step.limits;
  step.observe('peer-load', {
    connections: connectionsOf(step),
    handshakes: incoming(step, 'handshake').length,
    requests: incoming(step, 'waiting').length,
    caps: { connections, handshakes, requests },
  });
}

/** Lets the transport close a link that no session uses. */
export function releaseLink(step: SessionStep, link: string, code: number, reason: string): void {
  if (step.limits === null || step.context.sessions.some((one) => one.link === link)) return;
  step.send(link, { kind: 'LinkClosed', code, reason });
}

/** Repeats a failed dial later, searches for another address, or gives up what waits for it. */
export function dialFailed(step: SessionStep, peer: PeerName, failure: string): void {
  const outbox = step.outbox(peer);
  if (outbox === undefined || isDialling(step, peer)) return;

  const isRepeated = step.limits !== null && !lasting.has(failure) && !outbox.search;
  const delay = isRepeated ? retryDelaysUs[outbox.failures] : undefined;
  if (delay !== undefined) {
    step.setOutbox(peer, { failures: outbox.failures + 1, retryAt: step.now + delay });
    return step.wakeAt(step.now + delay);
  }
  if (continueSearch(step, peer, failure)) return;

  // What happened at an address from a seed says nothing about the contact.
  const reason = outbox.search?.reason === 'noAddress' ? 'notFound' : (outbox.search?.reason ?? failure);
  endSearch(step, peer);
  for (const id of outbox.operations) step.finish(id, { reason });
  if (step.current(peer) !== undefined) {
    step.setOutbox(peer, { operations: [], failures: 0, retryAt: null });
    return flush(step, peer);
  }
  step.setOutbox(peer, null);
  step.notices.push({ type: 'sessionDown', peer, reason });
}

/** Tells the parts that the session in use is gone. */
function lostCurrent(step: SessionStep, peer: PeerName, reason: string): void {
  if (step.current(peer) !== undefined) {
    step.notices.push({ type: 'sessionUp', peer });
    return flush(step, peer);
  }
  if (step.outbox(peer) !== undefined) dialFailed(step, peer, reason);
  step.notices.push({ type: 'sessionDown', peer, reason });
}

/** Forgets a session and its keys, without a word to the other end. */
export function end(step: SessionStep, { link, id }: Session, reason: string): void {
  const session = step.session(link, id);
  if (session === undefined) return;
  const { peer, side, stage } = session;
  const wasCurrent = step.current(peer) === session;
  step.context.sessions = step.context.sessions.filter((one) => one !== session);
  step.vault(ownTicket(null), forgetSession.call({ link, session: id }));
  step.observe('session-ended', { peer, link, session: id, stage, reason });
  if (wasCurrent) lostCurrent(step, peer, reason);
  else if (side === 'initiator' && stage !== 'open' && stage !== 'closing') dialFailed(step, peer, reason);
  if (step.profile.guests.includes(peer) && !step.context.sessions.some((one) => one.peer === peer)) {
    dropContact(step, peer);
  }
}

/** Ends a session at once, and tells the other end why. */
export function abort(step: SessionStep, session: Session, code: number, reason: string): void {
  const { link, id, stage } = session;
  if (stage === 'handshake') step.send(link, { kind: 'HandshakeRefused', session: id, reason });
  else if (stage !== 'closing') sendIn(step, session, { kind: 'SessionClosed', code, reason });
  end(step, session, reason);
  releaseLink(step, link, code, reason);
}

/** Closes in order: what the other end has sent until it learns of this is still delivered. */
export function close(step: SessionStep, { link, id }: Session, code: number, reason: string): void {
  const session = step.session(link, id);
  if (session === undefined || session.stage === 'closing') return;
  if (session.stage !== 'open') return abort(step, session, code, reason);
  const wasCurrent = step.current(session.peer) === session;
  sendIn(step, session, { kind: 'SessionClosed', code, reason });
  step.replace(session, { ...session, stage: 'closing', dueAt: step.deadline('timeout') });
  if (wasCurrent) lostCurrent(step, session.peer, reason);
}

/** Ends the oldest candidate of the address that has most, sparing the addresses of contacts if it can. */
export function evictOne(step: SessionStep, candidates: readonly Session[]): void {
  const unknown = candidates.filter(({ link }) => !isTrusted(step, addressOf(link)));
  const victim = firstOfLargestGroup(unknown.length > 0 ? unknown : candidates, ({ link }) => addressOf(link))!;
  step.reject('evicted', { link: victim.link });
  const doomed = victim.peer === '' ? [victim] : step.context.sessions.filter(({ peer }) => peer === victim.peer);
  for (const session of doomed) abort(step, session, closeCodes.goingAway, 'evicted');
}

/**
 * Whether a session fits under the cap. A contact takes the place of a guest, and the owner's that of an introduced
 * one.
 */
function makeRoom(step: SessionStep, peer: PeerName | undefined): boolean {
  if (step.limits === null || connectionsOf(step) < step.limits.connections) return true;
  if (peer === undefined) return false;
  if (step.current(peer) !== undefined) return true;
  const isIntroduced = (name: PeerName): boolean => contactNamed(step, name)?.introduced === true;
  const yields = (name: PeerName): boolean =>
    step.profile.guests.includes(name) || (isIntroduced(name) && !isIntroduced(peer));
  const guests = step.context.sessions.filter((one) => one.stage === 'open' && yields(one.peer));
  if (guests.length > 0) evictOne(step, guests);
  return guests.length > 0;
}

/** Sends if the session has a token. The sender uses half of the burst, because the network may bunch its messages. */
export function sendPaced(step: SessionStep, session: Session, message: Message): boolean {
  const { limits, now } = step;
  if (limits !== null) {
    const { burst, every } = limits.messageRate;
    const allowedAt = nextTokenAt(session.outFullAt, { burst: Math.ceil(burst / 2), every });
    if (allowedAt > now) {
      step.wakeAt(allowedAt);
      return false;
    }
    step.replace(session, { ...session, outFullAt: Math.max(session.outFullAt, now) + every });
  }
  sendIn(step, session, message);
  return true;
}

export function flush(step: SessionStep, peer: PeerName): void {
  const outbox = step.outbox(peer);
  if (outbox === undefined || step.current(peer) === undefined) return;
  let sent = 0;
  while (sent < outbox.messages.length && sendPaced(step, step.current(peer)!, outbox.messages[sent]!)) sent += 1;
  const messages = outbox.messages.slice(sent);
  step.setOutbox(peer, messages.length + outbox.operations.length === 0 ? null : { messages });
}

export const identityResult = (peer: PeerName, key: string): ValueMap => ({
  peer,
  key,
  fingerprint: fingerprintOf(fromHex(key)),
});

function answerDials(step: SessionStep, session: Session, status: string): void {
  const { peer, key } = session;
  const outbox = step.outbox(peer);
  if (outbox === undefined) return;

  finishSearch(step, session);
  for (const id of outbox.operations) step.finish(id, { result: { ...identityResult(peer, key), status } });
  step.setOutbox(peer, status === 'connected' ? { operations: [], failures: 0, retryAt: null } : { operations: [] });
}

/**
 * Leaves one session with a peer. After simultaneous dials the end with the greater key closes its own, so both keep
 * the same.
 */
function closeSurplus(step: SessionStep, opened: Session): void {
  for (const other of step.context.sessions.filter(
    (one) => one !== opened && one.peer === opened.peer && one.stage === 'open',
  )) {
    if (other.side === opened.side || other.id === opened.replaces) close(step, other, closeCodes.normal, 'replaced');
    else if (step.profile.key > opened.key) {
      close(step, opened.side === 'initiator' ? opened : other, closeCodes.normal, 'duplicate');
    }
  }
}

function openSession(step: SessionStep, before: Session, peer: PeerName): void {
  const session: Session = { ...before, peer, stage: 'open', pinged: false, dueAt: step.deadline('pingAfter') };
  step.context.sessions = [...step.context.sessions.filter((one) => one !== before), session];
  step.observe('session-opened', {
    peer,
    session: session.id,
    side: session.side,
    handshake: step.profile.encryption.handshake,
  });
  observeLoad(step);
  answerDials(step, session, 'connected');
  if (step.limits !== null) closeSurplus(step, session);
  if (step.current(peer) === session) step.notices.push({ type: 'sessionUp', peer });
  flush(step, peer);
}

export function refuse(step: SessionStep, session: Session, reason: string): void {
  step.reject(reason, { link: session.link });
  abort(step, session, closeCodes.protocol, reason);
}

/** The responder has admitted this initiator. */
export function accepted(step: SessionStep, session: Session): void {
  if (makeRoom(step, session.peer)) openSession(step, session, session.peer);
  else refuse(step, session, 'tooManyConnections');
}

/** The responder has asked its owner. */
export function deferred(step: SessionStep, session: Session): void {
  step.replace(session, { ...session, stage: 'waiting', dueAt: step.deadline('pingAfter') });
  answerDials(step, session, 'awaitingAcceptance');
}

/** Decides on the key that a caller has presented: `admit`, `defer`, or the reason to refuse it. */
export function judgeCaller(step: SessionStep, { key, link }: Session): string {
  const {
    options: { strangers },
    encryption,
  } = step.profile;
  if (isListed(step, 'bans', key)) return 'keyBanned';
  // Where a caller's key is unproven or replayable, a forger could empty its bucket.
  const isProven = encryption.handshake === 'hardened' && step.profile.options.pattern !== 'IK';
  if (isProven && !spend(step, 'identityRate', key)) return 'identityRate';
  const contact = contactWithKey(step, key);
  if (contact === undefined && strangers === 'ask') return 'defer';
  if (contact === undefined && (strangers === 'refuse' || contactNamed(step, defaultName(key)) !== undefined)) {
    blameAddress(step, link, 'notAllowed');
    return 'notAllowed';
  }
  if (isProven && contact !== undefined && !contact.introduced && !step.profile.guests.includes(contact.name)) {
    trust(step, link);
  }
  return makeRoom(step, contact?.name) ? 'admit' : 'tooManyConnections';
}

/**
 * Whether a contact takes over a session's route. A contact keeps its first address, but an address that it announced
 * from a public network becomes usable when it calls from a private one.
 */
function takesRoute(contact: Contact, session: Session): boolean {
  if (contact.address === null) return session.address !== null;
  return contact.address === session.address && contact.metIn === 'public' && callerRoute(session).metIn !== 'public';
}

/** Opens the session of a caller. A stranger becomes a guest, which is never dialled. */
export function admit(step: SessionStep, session: Session): void {
  const { key } = session;
  const contact = contactWithKey(step, key);
  const name = contact?.name ?? defaultName(key);
  if (contact === undefined) {
    putContact(step, { name, key, address: null });
    step.set({ guests: [...step.profile.guests, name] });
  } else if (takesRoute(contact, session) && !step.profile.guests.includes(name)) {
    const route = callerRoute(session);
    putContact(step, { ...contact, ...route });
    if (!isConfigured(step, contact) && !contact.introduced) {
      saveRecord(step, contactRecord(key), { name, key, ...route });
    }
  }
  openSession(step, session, name);
}

/** Keeps a stranger's session until the owner decides. */
export function defer(step: SessionStep, session: Session): void {
  if (step.limits !== null) {
    const earlier = incoming(step, 'waiting').find(({ key }) => key === session.key);
    if (earlier !== undefined) abort(step, earlier, closeCodes.normal, 'replaced');
    if (incoming(step, 'waiting').length >= step.limits.requests) evictOne(step, incoming(step, 'waiting'));
  }
  step.replace(session, { ...session, stage: 'waiting', dueAt: step.deadline('pingAfter') });
  observeLoad(step);
}

/** Adds a contact, and opens the session in which it waits. */
export function welcome(step: SessionStep, contact: Contact): void {
  putContact(step, contact);
  for (const session of incoming(step, 'waiting').filter(({ key }) => key === contact.key)) {
    if (makeRoom(step, contact.name)) {
      sendIn(step, session, { kind: 'SessionAccepted' });
      admit(step, session);
    } else {
      refuse(step, session, 'tooManyConnections');
    }
  }
}
