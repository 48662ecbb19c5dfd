/**
 * Simulates the people who chat in a scenario. They use chat through its operations: from time to time each one reads,
 * and then writes one message in each chat.
 */
import type { StartInput } from '../../kernel/contract.ts';
import { uniform } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { compose } from '../../protocols/peers/chat/acts.ts';
import type { ChatOptions } from '../../protocols/peers/chat/options.ts';
import type { ChatView } from './chat-operations.ts';
import type { ChatNode, Workload } from './chat-state.ts';
import type { Outcome } from './part.ts';

/** The record that keeps a founder from starting again after a restart. */
const finishedKey = 'finished';

export function workloadOf({ self, config }: StartInput, { groups, members }: ChatOptions): Workload | null {
  if (groups === 0) return null;
  const peers = (config['known'] as { peer?: readonly NodeId[] } | undefined)?.peer ?? [];
  const own = peers.indexOf(self);
  const founds = Array.from({ length: groups }, (_, group) => Math.floor((group * peers.length) / groups)).includes(
    own,
  );
  return { guests: founds ? [...peers, ...peers].slice(own + 1, own + members) : [], due: null };
}

function change(node: ChatNode, changes: Partial<Workload>): void {
  node.state = { ...node.state, workload: { ...node.state.workload!, ...changes } };
}

export function planTurn(node: ChatNode): void {
  if (node.state.workload?.due !== null) return;
  const due = node.now + Math.ceil(node.state.options.every * (0.5 + uniform(node.dice, 'chat turn')));
  change(node, { due });
  node.wakeAt(due);
}

export function startWorkload(
  node: ChatNode,
  records: Readonly<Record<string, unknown>>,
  damaged: readonly string[],
): void {
  node.observe('chat-started', { vaultLost: damaged.includes('$vault') });
  if (records[finishedKey] === true) change(node, { guests: [] });
  planTurn(node);
}

export function wakeWorkload(node: ChatNode): void {
  const due = node.state.workload?.due ?? null;
  if (due === null) return;
  if (due > node.now) return node.wakeAt(due);
  change(node, { due: null });
  node.operate('chat.receive', {}, 'read');
}

export function onOutcome(node: ChatNode, ticket: string, outcome: Outcome): void {
  if (ticket !== 'read' || 'reason' in outcome) return planTurn(node);
  const { chats, messages } = outcome.result as { chats: readonly ChatView[]; messages: readonly never[] };
  const { options, workload } = node.state;
  if (messages.length > 0) planTurn(node);
  const peers = workload!.guests;
  if (peers.length > 0 && !chats.some(({ founded }) => founded)) node.operate('chat.start', { peers }, 'start');
  for (const { chat, state, founded, sent, unsent, members } of chats) {
    if (state === 'closed') continue;
    const isAllRead = members.every(
      (member) => member.received >= options.messages || !['invited', 'joined'].includes(member.state),
    );
    if (sent < options.messages) {
      node.vault(['compose', chat], compose.call({ chat }));
    } else if (options.close && founded && unsent === 0 && isAllRead) {
      change(node, { guests: [] });
      node.save(finishedKey, true);
      node.operate('chat.close', { chat }, 'close');
    }
  }
}
