/** When the drawn faults of a scenario act. */
import type { BasicEffect } from '../../faults/define.ts';
import type { Fault } from '../../faults/faults.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { delayOf } from '../../simulator/faults/steering.ts';

/** Before this time, a fault has not begun. */
export const earliestUs = ({ trigger }: Fault): Micros => (trigger.kind === 'time' ? trigger.atUs : 0);

/** Returns the time by which a fault is over and all frames that it delayed have arrived. */
function overUs(fault: Fault): Micros {
  const { trigger } = fault;
  const { forUs = 0, restartAfterUs = 0 }: BasicEffect = fault.effect;
  const beginUs = trigger.kind === 'time' ? trigger.atUs : (trigger.beforeUs ?? 0) + trigger.offsetUs;
  return beginUs + forUs + restartAfterUs + delayOf(fault);
}

/** Whether nothing undoes a fault, as with a death or the jump of a clock. */
export function isPermanent(fault: Fault): boolean {
  const { forUs, restartAfterUs }: BasicEffect = fault.effect;
  return forUs === undefined && restartAfterUs === undefined;
}

/** Whether a drawn fault may be active at some time of a span. */
export function isDisturbed({ faults }: ResolvedScenario, fromUs: Micros, toUs: Micros): boolean {
  return faults.some((fault) => fault.drawn && earliestUs(fault) <= toUs && fromUs < overUs(fault));
}

/** By when all drawn faults are over. */
export const healedUs = ({ faults }: ResolvedScenario): Micros =>
  Math.max(0, ...faults.filter(({ drawn }) => drawn).map(overUs));
