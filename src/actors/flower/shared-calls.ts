/** Keeps the runs of a hunt alike where their differences do not matter, so that they share the calls of their clients. */
import { compareText } from '../../kernel/ids.ts';
import type { ToldReply } from '../../protocols/flower/history.ts';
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

/** Whether the baseline run has shown that the order of replies changes only the rounding. */
export function isOrderFree({ state: { options } }: LinkStep): boolean {
  const { baseline, rules } = options;
  return typeof baseline === 'object' && baseline.order === true && rules?.order !== false;
}

/** Sorts the replies that name a `sender`, since another rounding would change all later calls. Errors keep their places. */
export function sortReplies(replies: readonly ToldReply[]): readonly ToldReply[] {
  // A later result for the same message replaces an earlier one.
  if (new Set(replies.map(({ to }) => to)).size < replies.length) return replies;

  const sorted = replies.filter((reply) => 'sender' in reply);
  sorted.sort((a, b) => compareText(String(a['sender']), String(b['sender'])));
  return replies.map((reply) => ('sender' in reply ? sorted.shift()! : reply));
}
