/**
 * Draws the kills of `chaos.midCall`. One falls between the statements of a request, and ends the workloads, because
 * later calls may cover what it left behind, as new rows push a broken one off the first page of a list.
 */
import { calledKind, operationsOf } from '../../faults/calls/plan.ts';
import type { Fault } from '../../faults/faults.ts';
import { observerSelection } from '../../faults/selector-words.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolveContext } from '../resolve-context.ts';
import { ChaosDraws } from './draw.ts';
import type { ChaosPlan } from './read.ts';

/** The id of such a kill. */
export const midCallId = 'chaos-kill-mid-call';

/** Its multiples cover the unit interval evenly, however few of them are taken. */
const goldenShare = 0.618_033_988_749_895;

/** The only fault of an odd seed; undefined for an even one. An operation is struck in proportion to its duration. */
export function drawMidCall(
  durationsUs: Readonly<Record<string, Micros>>,
  plan: ChaosPlan,
  context: ResolveContext,
  { seed, fromUs }: { readonly seed: number; readonly fromUs: Micros },
): Fault[] | undefined {
  const names = Object.keys(durationsUs).sort();
  const known = new Set(
    plan.roles.flatMap(({ role }) => Object.keys(operationsOf(context.vocabulary.roles.get(role)!))),
  );
  for (const name of names.filter((one) => !known.has(one) && one !== 'signUp')) {
    context.report(['chaos', 'midCall', name], 'is no operation of a role under chaos.atOnce: remove it');
  }
  if (seed % 2 === 0 || !plan.kinds.some(({ name }) => name === 'kill')) return undefined;

  const totalUs = names.reduce((sum, name) => sum + durationsUs[name]!, 0);
  let offsetUs = Math.floor(((((seed + 1) / 2) * goldenShare) % 1) * totalUs);
  for (const name of names) {
    if (offsetUs >= durationsUs[name]!) {
      offsetUs -= durationsUs[name]!;
      continue;
    }
    const restartAfterUs = plan.lastingUs.min;
    const beforeUs = plan.untilUs - offsetUs - restartAfterUs;
    if (beforeUs <= fromUs) return undefined;
    const sinceUs = new ChaosDraws(context.key).between(
      'mid-call since',
      fromUs + 1,
      Math.floor((fromUs + beforeUs) / 2),
    );
    // A caller signs up within its first call.
    const match: { where: ValueMap; sinceUs?: Micros } = known.has(name)
      ? { where: { name }, sinceUs }
      : { where: { call: 'c1-1' } };
    const trigger = { kind: 'record', record: calledKind, ...match, offsetUs, beforeUs } as const;
    return [{ id: midCallId, drawn: true, trigger, effect: { kind: 'kill', who: observerSelection, restartAfterUs } }];
  }
  return undefined;
}
