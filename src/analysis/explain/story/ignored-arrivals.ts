/** Finds the messages that brought a disputed value to a node which lacked that value and still ignored it. */
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import type { Disputed, DisputedValue } from './disputed.ts';
import type { StepRemark } from './moments.ts';
import { isCounter, isGain, type Move } from './moves.ts';
import { hasEffect, type FullStep } from './step-watch.ts';

/**
 * What is known of a run. `moves` say where the disputed values were gained or lost, and `factNodes` are the nodes that
 * the failure names.
 */
export interface ValueHistory {
  readonly steps: readonly FullStep[];
  readonly disputed: Disputed;
  readonly moves: readonly Move[];
  readonly factNodes: ReadonlySet<NodeId>;
}

const roleOf = (node: NodeId): string | undefined => parseNodeId(node)?.role;

/** A remark on the first ignored arrival of each kind of message, for each node and value. */
export function findIgnoredArrivals(history: ValueHistory): StepRemark[] {
  const { steps, disputed } = history;
  const arrivals = steps
    .filter(({ from }) => from !== null)
    .flatMap((step) => Array.from(new Set(disputed.within(step.input.fields)), (value) => ({ step, value })));

  return [...Map.groupBy(arrivals, ({ value }) => value)].flatMap(([value, ofValue]) =>
    remarkOnValue(
      value,
      ofValue.map(({ step }) => step),
      history,
    ),
  );
}

function remarkOnValue(value: DisputedValue, arrivals: readonly FullStep[], history: ValueHistory): StepRemark[] {
  const { disputed, factNodes } = history;
  const moves = history.moves.filter((move) => move.value === value && move.isWhole && move.fields.length > 0);
  const movesByNode = Map.groupBy(moves, ({ step }) => step.node);
  const storingRoles = new Set(moves.filter(isGain).map(({ step }) => roleOf(step.node)));

  const isIgnored = (step: FullStep): boolean => {
    if (value.value === step.node && value.fields === undefined) return false;

    // A node that has the value, or has given it up on purpose, rightly ignores it.
    const latest = movesByNode.get(step.node)?.findLast((move) => move.step.sequence <= step.sequence);
    if (latest !== undefined && latest.verb !== 'loses') return false;

    // A reply to the sender does not count as using the value, but observing the value or passing it on does.
    const uses = [...step.observed, ...step.sent.filter(({ to }) => to !== step.from)];
    if (uses.some(({ fields }) => disputed.within(fields).includes(value))) return false;

    // A number may go into a sum, and a role may keep only a digest. Then any effect counts as taking the value.
    const isStoredByRole = storingRoles.has(roleOf(step.node));
    if (isStoredByRole && !isCounter(value)) return true;
    return !hasEffect(step) && (isStoredByRole || (factNodes.has(step.node) && step.sent.length === 0));
  };

  const groups = Map.groupBy(arrivals.filter(isIgnored), ({ node, input }) => `${node} ${input.kind}`);
  return [...groups.values()].flatMap((alike): StepRemark[] => {
    const { node, sequence } = alike[0]!;
    const isTakenLater = movesByNode.get(node)?.some((move) => move.step.sequence > sequence && isGain(move)) === true;
    // A counter is often announced before it applies, like the term of a pre-vote, so ignoring it at first is normal.
    if (isTakenLater && isCounter(value)) return [];

    const again = alike.length === 1 ? '' : ` here and in ${counted(alike.length - 1, 'later message')}`;
    const reason = isTakenLater ? 'related' : factNodes.has(node) ? 'value' : 'cause';
    return [{ sequence, reason, words: `IGNORES ${value.words}${again}` }];
  });
}
