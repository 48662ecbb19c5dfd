/**
 * Draws the kill of `chaos.midCall`, which falls between two statements of one request.
 *
 * The kill also ends the workloads, because later calls could hide the damage. For example, new rows may push a broken
 * one off the first page of a list.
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

/** Multiples of these cover the unit square evenly, however few of them are taken. */
const strides = { operation: 0.707_106_781, offset: 0.381_966_011 };

/**
 * The operation at a share from 0 to 1. A long one has more statements that must agree, so its weight is the square of
 * its duration. The longest comes first, and a sign-up, whose duration includes a call, last.
 */
function chooseOperation(durationsUs: Readonly<Record<string, Micros>>, share: number): string | undefined {
  const weightOf = (name: string): number => durationsUs[name]! * durationsUs[name]!;
  const names = Object.keys(durationsUs)
    .sort()
    .sort((a, b) => Number(a === 'signUp') - Number(b === 'signUp') || weightOf(b) - weightOf(a));
  let left = share * names.reduce((sum, name) => sum + weightOf(name), 0);
  return names.find((name) => (left -= weightOf(name)) < 0);
}

/** The only fault of an odd seed; undefined for an even one. */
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

  const turn = (seed - 1) / 2;
  const name = chooseOperation(durationsUs, (turn * strides.operation) % 1);
  if (name === undefined) return undefined;
  const offsetUs = Math.floor((((turn + 1) * strides.offset) % 1) * durationsUs[name]!);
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
