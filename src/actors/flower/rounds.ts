/** The rounds and metrics of a ServerApp. Flower's runtime has no rounds, so they are read from its messages. */
import type { Pushed, ServerResult } from '../../protocols/flower/tasks.ts';
import { findNode, type LinkContext, type LinkStep } from './link-context.ts';

/** Where a message names no round, each batch opens one, except for set-up and an evaluation after training. */
function roundOf({ round, group, type }: Pushed, open: LinkContext['round']): number {
  if (round !== undefined) return round;
  if (/^\d{1,9}$/u.test(group)) return Number(group);

  const endsTraining = type.startsWith('evaluate') && open.type.startsWith('train');
  return endsTraining || type.startsWith('get_') ? open.number : open.number + 1;
}

/** Opens the round of a batch's first message, unless it is open. */
export function advanceRound(step: LinkStep, first: Pushed): void {
  const { round } = step.state;
  const number = roundOf(first, round);
  if (number <= round.number) return step.set({ round: { ...round, type: first.type } });

  closeRound(step);
  step.set({ round: { number, type: first.type, replies: 0 } });
  step.observe('flower-round-opened', { round: number });
}

/** Closes the open round, if there is one. */
export function closeRound(step: LinkStep): void {
  const { number: round, replies } = step.state.round;
  if (round === 0) return;

  step.observe('flower-measured', { round, metrics: {}, replies });
  step.observe('flower-round-closed', { round });
}

/** Observes the metrics of a result as `SOURCE.NAME`, and whether its arrays are finite. */
export function observeResult(step: LinkStep, { metrics, contents, finite }: ServerResult): void {
  for (const { source, round = step.state.round.number, values } of metrics) {
    const named = Object.entries(values).flatMap(([name, value]) =>
      value === null ? [] : [[`${source}.${name}`, value] as const],
    );
    step.observe('flower-measured', { round, metrics: Object.fromEntries(named) });
  }

  if (step.state.options.arraysMayBeNonFinite) return;
  const isFinite = finite && !contents.some((content) => content.finite === false);
  if (!isFinite || contents.length > 0) step.observe('flower-weights', { round: step.state.round.number, isFinite });
}

/** Observes what Python has judged or learned of the training. */
export function observeRules(step: LinkStep, { judged = [], sent = [], learned, probed }: ServerResult): void {
  for (const { nodes, ...judgement } of judged) {
    // Outside a hunt, Python is not told which rules are off.
    if (judgement.rule === 'movement' && step.state.options.rules?.movement === false) continue;
    const name = nodes?.map((nodeId) => nameLiveNode(step.state, nodeId)).find((one) => one !== undefined);
    const namedBreach = name === undefined ? null : `${name} ${judgement.breach}`;
    step.observe('flower-judged', nodes === undefined ? judgement : { ...judgement, breach: namedBreach });
  }
  for (const model of sent) step.observe('flower-model-sent', model);
  if (learned !== undefined) step.observe('flower-learned', learned);
  if (probed !== undefined) step.observe('flower-probed', probed);
}

/**
 * The name of the online node with this id. Undefined also for the former id of a restarted node, which stays online
 * for up to a minute.
 */
function nameLiveNode(context: LinkContext, nodeId: number): string | undefined {
  const known = findNode(context, nodeId);
  if (known?.status !== 'online') return undefined;
  return context.nodes.some(({ node, life }) => node === known.node && life > known.life) ? undefined : known.node;
}

/** Observes short waits and a lack of replies, unless a single run has asked for expired messages or errors. */
export function observePatience(step: LinkStep, { patience }: ServerResult): void {
  if (patience === undefined) return;

  const { baseline, ttl, clientsMayRaise } = step.state.options;
  const isMeant = ttl !== null || (clientsMayRaise && patience.missed === 0);
  if (baseline === true || !isMeant) step.observe('flower-patience', patience);
}
