/**
 * Lets a search change the future of a running world: it adds faults, moves their ends, and reseeds.
 *
 * Afterwards the world continues exactly like one that had these faults from its start. To achieve that, every event is
 * queued with the key that `SimWorld.begin` would have given it.
 */
import type { BasicEffect } from '../../faults/define.ts';
import type { FaultEngine } from '../../faults/fault-engine.ts';
import type { Fault, Reseed } from '../../faults/faults.ts';
import type { LinkEffect } from '../../faults/kinds/link.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimEvent, Timeline } from '../timeline.ts';

export interface SteeredParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly faults: FaultEngine;
  /** In id order. */
  readonly nodes: readonly SimNode[];
}

export type TimedFault = Fault & { readonly trigger: { readonly kind: 'time'; readonly atUs: Micros } };

/** When a fault ends, or its node has started again at the latest. */
export function endOfFault({ trigger, effect }: TimedFault): Micros {
  const { forUs = 0, restartAfterUs = 0 }: BasicEffect = effect;
  return trigger.atUs + forUs + restartAfterUs;
}

/** The latency that a fault adds. */
export const delayOf = ({ effect }: Fault): Micros => (effect.kind === 'link' ? (effect.link.delayUs ?? 0) : 0);

/** Adds a fault that begins later than the last event. */
export function addFault({ timeline, chance, faults }: SteeredParts, fault: TimedFault): void {
  const key = chance.fixedKey(`fault ${fault.id} faultBegin`);
  faults.define(fault);
  timeline.push(fault.trigger.atUs, key, { kind: 'faultBegin', fault: fault.id });
}

/** Adds a link fault that should have begun already. No frame that it concerns may have been sent since then. */
export function addBegunFault({ timeline, faults }: SteeredParts, fault: TimedFault, effect: LinkEffect): void {
  faults.define({ ...fault, effect: { ...effect, forUs: endOfFault(fault) - timeline.now } });
  faults.begin(fault.id);
}

export function addReseed({ timeline, chance }: SteeredParts, { atUs, salt }: Reseed): void {
  timeline.push(atUs, chance.fixedKey(`reseed ${salt}`), { kind: 'reseed', salt });
}

/**
 * Gives a fault that has begun another end, or another delay. `delayed` has the numbers of the datagrams that it has
 * delayed, none of which may have arrived.
 */
export function changeFault(
  parts: SteeredParts,
  before: TimedFault,
  after: TimedFault,
  delayed: readonly number[],
): void {
  const { id, effect } = before;
  const stopped =
    'restartAfterUs' in effect && effect.who.kind === 'nodes' ? parts.faults.withMates(effect.who.nodes) : [];
  const isEnd = (event: SimEvent): boolean =>
    event.kind === 'start' ? stopped.includes(event.node) : event.kind === 'faultEnd' && event.fault === id;
  const isDelayed = (event: SimEvent): boolean => event.kind === 'frame' && delayed.includes(event.frame.number!);
  parts.faults.define(after);
  shift(
    parts.timeline,
    endOfFault(after) - endOfFault(before),
    (event, at) => at === endOfFault(before) && isEnd(event),
  );
  shift(parts.timeline, delayOf(after) - delayOf(before), isDelayed);
}

function shift(timeline: Timeline, byUs: Micros, isMeant: (event: SimEvent, at: Micros) => boolean): void {
  if (byUs === 0) return;
  const meant = timeline.entries().filter(({ value, at }) => isMeant(value, at));
  const events = new Set(meant.map(({ value }) => value));
  for (const [slot] of [...timeline.waiting()].filter(([, event]) => events.has(event))) timeline.take(slot);
  for (const { at, key, value } of meant) timeline.push(at + byUs, key, value);
}
