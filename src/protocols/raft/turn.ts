/**
 * A turn accumulates the state and commands that result from one input.
 *
 * An input often has several consequences that build on each other (an acknowledged save commits an entry, a vote makes
 * a leader), so each part of the protocol takes the turn as the one before left it. States themselves are never
 * changed; the turn holds the newest.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { Merger } from '../../kernel/values/merging.ts';
import type { LogContents } from './contents.ts';
import type { RaftCommand, RaftState } from './member.ts';
import type { RaftMessage } from './messages.ts';

export interface Turn<State extends RaftState = RaftState> {
  state: State;
  readonly commands: RaftCommand[];
  /** See Outcome. */
  heard: boolean;
  readonly contents: LogContents<State>;
}

const merger = new Merger();

export function change<State extends RaftState>(turn: Turn<State>, fields: Partial<State>): void {
  turn.state = merger.merge(turn.state, fields);
}

/** Sends a message, unless the member is silent because its disk does not answer (terms.ts). */
export function say(turn: Turn, to: NodeId, message: RaftMessage): void {
  if (turn.state.diskWait?.isOverdue === true) return;
  turn.commands.push({ type: 'send', to, message: message as unknown as Message });
}

/** Sends a message to all other members but `except`. */
export function sayToOthers(turn: Turn, message: RaftMessage, except: NodeId | null = null): void {
  for (const { node } of turn.state.followers) if (node !== except) say(turn, node, message);
}

/** Issues a save and tracks it as pending; it takes the place of an older one of the same key. */
export function store(turn: Turn, key: string, value: Value): void {
  const saveSequence = turn.state.saveSequence + 1;
  const ticket = String(saveSequence);
  const others = turn.state.owedSaves.filter((owed) => owed.key !== key);
  change(turn, { saveSequence, owedSaves: [...others, { key, value, ticket, failed: false }] });
  turn.commands.push({ type: 'save', key, value, ticket });
}

/** Emits an observation. */
export function note(turn: Turn, kind: string, data: ValueMap): void {
  turn.commands.push({ type: 'record', kind, data });
}

/** Rejects an external input. */
export function refuse(turn: Turn, reason: string, data: ValueMap): void {
  turn.commands.push({ type: 'reject', reason, data });
}
