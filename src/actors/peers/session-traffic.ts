/** Messages in sessions: sending on demand, receiving within the rate, keep-alive and deadlines. */
import type { Message } from '../../kernel/contract.ts';
import type { PeerName } from '../../protocols/peers/sessions/contacts.ts';
import { closeCodes, type SessionClosed } from '../../protocols/peers/sessions/messages.ts';
import { takeToken } from '../../protocols/peers/sessions/rules.ts';
import { contactNamed } from './session-contacts.ts';
import { blameAddress, punish } from './session-guard.ts';
import { dial } from './session-handshake.ts';
import { abort, accepted, deferred, end, flush, isDialling, sendIn, sendPaced } from './session-life.ts';
import type { Session, SessionStep } from './session-state.ts';

export function connect(step: SessionStep, peer: PeerName): void {
  if (step.current(peer) !== undefined || (step.outbox(peer)?.retryAt ?? null) !== null) return;
  if (isDialling(step, peer)) step.setOutbox(peer, {});
  else dial(step, peer);
}

export function sendOrQueue(step: SessionStep, peer: PeerName, message: Message): void {
  const session = step.current(peer);
  const waiting = step.outbox(peer)?.messages ?? [];
  if (session !== undefined && waiting.length === 0 && sendPaced(step, session, message)) return;
  if (waiting.length >= (step.limits?.queue ?? Infinity)) return step.reject('queueFull', { peer });
  step.setOutbox(peer, { messages: [...waiting, message] });
  connect(step, peer);
}

/** Notes a sign of life and takes a token. Undefined if the message is refused. */
export function heardIn(step: SessionStep, link: string, id: string): Session | undefined {
  const { limits, now } = step;
  const session = step.session(link, id);
  if (session === undefined) return void step.reject('unknownSession', { link });
  if (limits === null) return session;
  const inFullAt = takeToken(session.inFullAt, now, limits.messageRate);
  if (inFullAt === undefined) return void step.reject('messageRate', { link });
  const dueAt = session.stage === 'open' || session.stage === 'waiting' ? now + limits.pingAfter : session.dueAt;
  if (dueAt < session.dueAt) step.wakeAt(dueAt);
  return step.replace(session, { ...session, inFullAt, dueAt, pinged: false });
}

const awaitsAdmission = ({ side, stage }: Session): boolean =>
  side === 'initiator' && (stage === 'confirming' || stage === 'waiting');

/** The sealed messages of the sessions protocol. */
export const controlHandlers: Readonly<Record<string, (step: SessionStep, session: Session, message: never) => void>> =
  {
    SessionAccepted: (step, session) => (awaitsAdmission(session) ? accepted(step, session) : step.reject('outOfTurn')),
    SessionDeferred: (step, session) => (awaitsAdmission(session) ? deferred(step, session) : step.reject('outOfTurn')),
    SessionPing(step, session, { number }: { readonly number: number }) {
      if (number > 0 && session.peer !== '') {
        step.observe('probe-received', { peer: session.peer, session: session.id, number });
      }
      if (session.stage !== 'closing') sendIn(step, session, { kind: 'SessionPong', number });
    },
    SessionPong(step, { peer }, { number }: { readonly number: number }) {
      if (number > 0 && peer !== '') step.observe('probe-answered', { peer, number });
    },
    SessionClosed(step, session, { code, reason }: SessionClosed) {
      if (awaitsAdmission(session)) step.reject('refusedByPeer', { link: session.link, reason });
      // Only an orderly close waits for the echo.
      abort(step, session.stage === 'open' ? session : { ...session, stage: 'closing' }, code, reason);
    },
  };

/** Counts an offence of a peer. In `compatible` sessions anyone can replay a peer's messages, so they bring no ban. */
export function blame(step: SessionStep, peer: PeerName, reason: string): void {
  step.reject(reason, { peer });
  const key = contactNamed(step, peer)?.key;
  if (key === undefined || step.profile.encryption.handshake !== 'hardened' || !punish(step, 'key', key, reason)) {
    return;
  }
  for (const session of step.context.sessions) {
    if (session.peer === peer) abort(step, session, closeCodes.protocol, 'keyBanned');
  }
}

export function linkLost(step: SessionStep, link: string, reason: string): void {
  for (const session of step.context.sessions) if (session.link === link) end(step, session, reason);
}

function expire(step: SessionStep, session: Session): void {
  const { stage, link } = session;
  if ((stage === 'open' || stage === 'waiting') && !session.pinged) {
    step.replace(session, { ...session, pinged: true, dueAt: step.deadline('timeout') });
    return sendIn(step, session, { kind: 'SessionPing', number: 0 });
  }
  const reason = stage === 'handshake' || stage === 'confirming' ? 'handshakeTimeout' : 'silent';
  step.reject(reason, { link });
  if (stage === 'handshake' && session.side === 'responder') blameAddress(step, link, reason);
  abort(step, session, closeCodes.timeout, reason);
}

/** Does what is due, and arms the timer for the rest. */
export function wakeSessions(step: SessionStep): void {
  const { context, now } = step;
  const later = [
    ...context.sessions.map(({ dueAt }) => dueAt),
    ...context.outboxes.map(({ retryAt }) => retryAt ?? 0),
  ].filter((at) => at > now);
  if (later.length > 0) step.wakeAt(Math.min(...later));
  for (const { link, id, dueAt } of context.sessions) if (dueAt <= now) expire(step, step.session(link, id)!);
  for (const { peer, retryAt } of context.outboxes) {
    if (retryAt !== null && retryAt <= now) dial(step, peer);
    flush(step, peer);
  }
}

/** Pings the next contact. */
export function probe(step: SessionStep): void {
  const { contacts, guests, probes, options } = step.profile;
  const targets = contacts.filter(({ name }) => !guests.includes(name));
  step.set({ probes: probes + 1 });
  step.wakeAt(step.now + options.probeEvery!, 'probe');
  if (targets.length > 0) {
    sendOrQueue(step, targets[probes % targets.length]!.name, { kind: 'SessionPing', number: probes + 1 });
  }
}
