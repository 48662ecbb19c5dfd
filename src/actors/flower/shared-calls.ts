/** Keeps the runs of a hunt alike where their differences do not matter, so that they share the calls of their clients. */
import { childKey, seedKey } from '../../kernel/draws.ts';
import type { ToldReply } from '../../protocols/flower/history.ts';
import { ranksReplies } from '../../protocols/flower/options.ts';
import type { Pushed } from '../../protocols/flower/tasks.ts';
import type { LinkStep } from './link-context.ts';

/** Counts a batch, and gives the `turn` of each of its messages; undefined outside a hunt. */
export function nameTurns(step: LinkStep, pushed: readonly Pushed[]): string[] | undefined {
  const { options, round, batches, disk } = step.state;
  if (options.baseline === undefined) return undefined;

  const count = batches?.round === round.number ? batches.count + 1 : 1;
  step.set({ batches: { round: round.number, count } });

  const sent = new Map<number, number>();
  return pushed.map(({ node }) => {
    sent.set(node, (sent.get(node) ?? 0) + 1);
    return [disk?.life ?? 0, round.number, count, sent.get(node)].join('.');
  });
}

/**
 * The `rank` of a node's reply: with `flower.order`, in the baseline run, and in later runs if that has shown that the
 * order changes only the rounding. Ranks are drawn for each round, since the order of partitions would hide weights
 * that are paired by position.
 */
export function rankReply({ state: { options } }: LinkStep, round: number, node: string): { rank?: number } {
  return ranksReplies(options) ? { rank: childKey(seedKey(options.order ?? 0, 0), `${round} ${node}`).low } : {};
}

/** Sorts the replies that have a `rank`, since another rounding would change all later calls. Errors keep their places. */
export function sortReplies(replies: readonly ToldReply[]): readonly ToldReply[] {
  // A later result for the same message replaces an earlier one.
  if (new Set(replies.map(({ to }) => to)).size < replies.length) return replies;

  const sorted = replies.filter((reply) => 'rank' in reply);
  sorted.sort((a, b) => Number(a['rank']) - Number(b['rank']));
  return replies.map((reply) => ('rank' in reply ? sorted.shift()! : reply));
}
