/**
 * A validator that sends bad input of every kind. Peers mute it for a wrong signature, so it forges only some of its
 * messages.
 */
import { defineAdversary, ownPrefix } from '../../../authoring/actors/adversaries/define.ts';
import { vault } from '../../../authoring/actors/define.ts';
import type { Message } from '../../../kernel/contract.ts';
import { choose } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { forge, forgeries } from './forgeries.ts';
import { ofValidators, post } from './lying.ts';

/** One in so many messages of a kind is forged. Answers to requests are rare, and always are. */
const oneIn: Readonly<Record<string, number>> = { VoteCast: 12, Certified: 24, BlockProposed: 2, ChainStatus: 2 };

export const forger = defineAdversary<{ readonly self: NodeId }>({
  ...ofValidators,
  name: 'forger',
  about:
    'Sends wrong signatures, invalid blocks, false certificates, heights, snapshots, heads and proofs, and floods of requests.',
  copies: 1,
  reads: {},
  acts: [forge],
  start: ({ self }) => ({ self }),
  notice: post,
  // A peer that believes a false height asks for blocks that do not exist. The copy gives old ones or a snapshot to
  // spoil.
  hear(_, { copy, event }, { dice }) {
    if (event.type !== 'HistoryWanted') return undefined;
    const message = event['message'] as Message;
    const height = [message['height']!, 0, null][choose(dice, 'history', 3)] ?? null;
    return { give: [{ copy, event: { ...event, message: { ...message, height } } }] };
  },
  speak({ self }, command, _, { dice }) {
    if (command.type !== 'send') return undefined;
    const { to, message } = command;
    const names = Object.keys(forgeries[message.kind as keyof typeof forgeries] ?? {});
    if (names.length === 0) return undefined;
    const forgery = names[choose(dice, `${message.kind} to ${to}`, names.length * (oneIn[message.kind] ?? 1))];
    if (forgery === undefined) return undefined;
    return { say: [vault(`${ownPrefix}${message.kind} with ${forgery}`, forge.call({ self, to, message, forgery }))] };
  },
});
