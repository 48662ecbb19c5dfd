/**
 * The context of the role `peer`, and one step of it under way. Tables are lists, because strangers choose some of
 * their keys.
 */
import { isBeforeAlarm, timerId } from '../../authoring/actors/alarms.ts';
import type { IssuedCommand } from '../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { ArmCommand, InputEvent, Message, Stamp } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { BaseStep } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Contact, Encryption, PeerName, Route } from '../../protocols/peers/sessions/contacts.ts';
import type { SessionOptions } from '../../protocols/peers/sessions/options.ts';
import type { Expiring } from '../../protocols/peers/sessions/rules.ts';
import type { Outcome } from './part.ts';

/**
 * - `confirming`: the initiator has keys, and waits to be admitted.
 * - `waiting`: the responder's owner has yet to accept the initiator.
 * - `closing`: this end sends no more, and reads until the other end has closed too.
 */
export type Stage = 'handshake' | 'confirming' | 'waiting' | 'open' | 'closing';

export interface Session {
  readonly link: string;
  readonly id: string;
  readonly side: 'initiator' | 'responder';
  readonly stage: Stage;
  /** Empty at a responder until it admits the peer. */
  readonly peer: PeerName;
  /** The key that was presented. During the handshake, the one that was dialled; empty at a responder. */
  readonly key: string;
  /** Where the initiator may be called back. */
  readonly address: string | null;
  /** At a responder, the proof of an invitation that the initiator has shown. */
  readonly proof?: string;
  /** The id of the session that was in use when this one was dialled. */
  readonly replaces: string | null;
  /** When it times out, or is pinged. */
  readonly dueAt: Micros;
  readonly pinged: boolean;
  /** The token buckets of messages received and sent. */
  readonly inFullAt: Micros;
  readonly outFullAt: Micros;
}

/** What waits for a session with a peer, or for tokens to send in it. */
export interface Outbox {
  readonly peer: PeerName;
  readonly messages: readonly Message[];
  /** The ids of `keyExchange.start` operations. */
  readonly operations: readonly string[];
  readonly failures: number;
  readonly retryAt: Micros | null;
  readonly search?: Search | null;
  /** The proof of an invitation that the dials show. */
  readonly proof?: string;
}

/** A search for a contact at the seeds (discovery-search.ts). */
export interface Search {
  /** Why the contact's own address has failed. */
  readonly reason: string;
  /** When it stops waiting for answers. */
  readonly until: Micros;
  readonly found: readonly { readonly seed: string; readonly route: Route }[];
  /** How many of the found routes have been dialled. */
  readonly dialled: number;
}

/** What a seed knows of a peer. */
export interface KeptAddress {
  readonly key: string;
  readonly address: string;
  /** The network or node from which the proof came. */
  readonly origin: string;
  readonly provedAt: Micros;
}

export type TableName = 'addressRate' | 'identityRate' | 'offenceRate' | 'bans' | 'greetings' | 'trusted';

/** What an operation does once its record is on the disk. */
export type Change =
  | { readonly type: 'dial' | 'accept' | 'remove'; readonly contact: Contact; readonly proof?: string }
  | { readonly type: 'encrypt'; readonly encryption: Encryption };

/** The part of the state that few steps change. It is kept apart so that all other steps copy little. */
export interface Profile {
  readonly self: NodeId;
  readonly incarnation: number;
  readonly options: SessionOptions;
  /** The peers of a scenario; none if the node has a key of its own. */
  readonly known: readonly NodeId[];
  /** Empty until the identity is loaded. */
  readonly key: string;
  /** The event `restored`, until then. */
  readonly restored: InputEvent | null;
  readonly encryption: Encryption;
  readonly contacts: readonly Contact[];
  /** The contacts that `strangers: accept` has admitted. They last as long as their sessions. */
  readonly guests: readonly PeerName[];
  readonly tables: Readonly<Record<TableName, Expiring>>;
  readonly refused: Readonly<Record<string, number>>;
  /** Operations that wait for the disk. */
  readonly saving: readonly (Change & { readonly id: string })[];
  readonly dialled: number;
  readonly answered: number;
  readonly probes: number;
  /** At a seed, oldest first. They are never saved. */
  readonly addresses?: readonly KeptAddress[];
}

export interface PeerContext {
  profile: Profile;
  /** Oldest first; a session moves to the end when it opens. */
  sessions: readonly Session[];
  outboxes: readonly Outbox[];
  /** By timer, when it fires. */
  wakes: Readonly<Record<string, Micros | null>>;
  /** The state of each part. */
  parts: readonly unknown[];
  /** How many operations the parts have issued. */
  operations: number;
}

/** Work for the parts, which runs once the current handler has returned. */
export type Notice =
  | { readonly type: 'contactRemoved'; readonly key: string }
  | { readonly type: 'sessionUp'; readonly peer: PeerName }
  | { readonly type: 'sessionDown'; readonly peer: PeerName; readonly reason: string }
  | { readonly type: 'operation'; readonly id: string; readonly name: string; readonly input: ValueMap }
  | { readonly type: 'operated'; readonly id: string; readonly outcome: Outcome };

/** Marks the records, tickets and timer of the sessions, as its name marks those of a part. */
export const ownName = 'sessions';
/** An operation that a part issues has the id `part/NAME/NUMBER/TICKET`. */
export const partOperation = 'part/';

export const timerEvent = (timer: string): string => timerId('peer', timer);

export const ownTicket = (ticket: Value): Value => [ownName, ticket];

export class SessionStep extends BaseStep<PeerContext> {
  declare readonly commands: (IssuedCommand | Omit<ArmCommand, 'generation'>)[];
  declare readonly stamp: Stamp;
  readonly notices: Notice[] = [];
  /** `mono`, or the deadline of the timer that has fired if that is later. */
  now: Micros;

  constructor({ profile, sessions, outboxes, wakes, parts, operations }: PeerContext, stamp: Stamp) {
    super({ profile, sessions, outboxes, wakes, parts, operations }, stamp);
    this.now = stamp.mono;
  }

  /** The state, which began as a copy of the chart's context. */
  get context(): PeerContext {
    return this.state;
  }

  get profile(): Profile {
    return this.context.profile;
  }

  get limits(): SessionOptions['limits'] {
    return this.context.profile.options.limits;
  }

  /** Replaces some fields of the profile. */
  set(changes: Partial<Profile>): void {
    this.context.profile = { ...this.context.profile, ...changes };
  }

  session(link: string, id: string): Session | undefined {
    return this.context.sessions.find((session) => session.link === link && session.id === id);
  }

  /** The session in which messages to a peer are sent: the one that opened last. */
  current(peer: PeerName): Session | undefined {
    const { sessions } = this.context;
    for (let index = sessions.length - 1; index >= 0; index -= 1) {
      if (sessions[index]!.peer === peer && sessions[index]!.stage === 'open') return sessions[index];
    }
    return undefined;
  }

  /** `session` must be the object that the context holds. */
  replace(session: Session, next: Session): Session {
    const sessions = this.context.sessions.slice();
    sessions[sessions.indexOf(session)] = next;
    this.context.sessions = sessions;
    return next;
  }

  outbox(peer: PeerName): Outbox | undefined {
    return this.context.outboxes.find((outbox) => outbox.peer === peer);
  }

  /** Null removes it. */
  setOutbox(peer: PeerName, changes: Partial<Outbox> | null): void {
    const before = this.outbox(peer) ?? { peer, messages: [], operations: [], failures: 0, retryAt: null };
    const others = this.context.outboxes.filter((outbox) => outbox !== before);
    this.context.outboxes = changes === null ? others : [...others, { ...before, ...changes }];
  }

  /** Arms a timer, unless it fires earlier already. */
  wakeAt(at: Micros, timer: string = ownName): void {
    if (!isBeforeAlarm(at, this.context.wakes[timer] ?? null)) return;
    this.context.wakes = { ...this.context.wakes, [timer]: at };
    this.arm(timerEvent(timer), Math.max(0, Math.ceil(at - this.now)));
  }

  /** The end of a span that begins now, at which the sessions are woken; 0 without limits. */
  deadline(span: 'timeout' | 'pingAfter'): Micros {
    if (this.limits === null) return 0;
    this.wakeAt(this.now + this.limits[span]);
    return this.now + this.limits[span];
  }

  override reject(reason: string, about?: NodeId | ValueMap): void {
    super.reject(reason, about);
    this.count(reason);
  }

  /**
   * Counts a refusal for `peers.list`. Without limits a refusal changes nothing, so that the checker's states are
   * finite.
   */
  count(reason: string): void {
    const { refused } = this.profile;
    if (this.limits !== null) this.set({ refused: { ...refused, [reason]: (refused[reason] ?? 0) + 1 } });
  }

  finish(id: string, outcome: Outcome): void {
    if (id.startsWith(partOperation)) this.notices.push({ type: 'operated', id, outcome });
    else if ('result' in outcome) this.answer(id, outcome.result);
    else this.decline(id, outcome.reason);
  }
}
