/**
 * A `RaftStep` collects the next state and the commands while a member handles one input.
 *
 * An input often has several consequences that build on each other (an acknowledged save commits an entry, a vote makes
 * a leader), so each part of the protocol reads the state as the part before left it. A state is never changed in
 * place: `change` puts a new one into the step.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { Merger } from '../../kernel/values/merging.ts';
import type { LogContents } from './contents.ts';
import type { RaftCommand, RaftState } from './member.ts';
import type { RaftMessage } from './messages.ts';

export interface RaftStep<State extends RaftState = RaftState> {
  state: State;
  readonly commands: RaftCommand[];
  /** Whether the election timer restarts after this step. */
  heard: boolean;
  readonly contents: LogContents<State>;
}

const merger = new Merger();

/** Replaces these fields of the member's state. */
export function change<State extends RaftState>(step: RaftStep<State>, fields: Partial<State>): void {
  step.state = merger.merge(step.state, fields);
}

/** Sends a message, unless the member is silent because its disk does not answer (terms.ts). */
export function say(step: RaftStep, to: NodeId, message: RaftMessage): void {
  if (step.state.diskWait?.isOverdue === true) return;
  step.commands.push({ type: 'send', to, message: message as unknown as Message });
}

/** Sends a message to all other members but `except`. */
export function sayToOthers(step: RaftStep, message: RaftMessage, except: NodeId | null = null): void {
  for (const { node } of step.state.followers) if (node !== except) say(step, node, message);
}

/** Issues a save and tracks it as pending; it takes the place of an older one of the same key. */
export function store(step: RaftStep, key: string, value: Value): void {
  const saveSequence = step.state.saveSequence + 1;
  const ticket = String(saveSequence);
  const others = step.state.owedSaves.filter((owed) => owed.key !== key);
  change(step, { saveSequence, owedSaves: [...others, { key, value, ticket, failed: false }] });
  step.commands.push({ type: 'save', key, value, ticket });
}

/** Emits an observation. */
export function note(step: RaftStep, kind: string, data: ValueMap): void {
  step.commands.push({ type: 'record', kind, data });
}

/** Rejects an external input. */
export function refuse(step: RaftStep, reason: string, data: ValueMap): void {
  step.commands.push({ type: 'reject', reason, data });
}
