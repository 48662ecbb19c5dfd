/**
 * Bounds of what a scenario may ask for together, so that no virtual time leaves the safe integers.
 *
 * Single values have bounds, and so have sums and products that faults make when they are in force
 * at one moment: drifts add up, slow-downs multiply. Which of them meet is not known before the run,
 * so all that could meet on a node are counted. What lies outside is a problem of the file and never
 * a crash in mid-run.
 */
import type { BasicEffect, NodeLoad } from '../faults/define.ts';
import { selectionsOf } from '../faults/effects.ts';
import type { Environment } from '../faults/environment.ts';
import type { Fault, Selection } from '../faults/faults.ts';
import { faultKindOf } from '../faults/registry.ts';
import { isObserver } from '../faults/selector-words.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { dimensions, writeQuantity } from '../kernel/text/units.ts';
import { allNodes, waysOf, type ResolveContext } from './resolve-context.ts';

/** A clock that would stand still or run backwards; all rate errors of a clock together stay below. */
const driftSumPpmMax = 1_000_000;
/** Farthest that all skews and jumps of a clock together may lead: 1,000,000 h. */
const shiftSumUsMax = 3_600_000_000_000_000;

const spanText = (us: number): string => writeQuantity(us, dimensions.duration);

/** Checks when nodes start, and the combined effect of all faults. */
export function checkTogether(
  environment: Environment,
  faults: readonly Fault[],
  virtualTimeMaxUs: number,
  context: ResolveContext,
): void {
  const nodes = allNodes(context);
  const lastStartUs = environment.startStaggerUs * Math.max(0, nodes.length - 1);
  if (lastStartUs > virtualTimeMaxUs) {
    const end = `after the end of the run: limits.virtualTime is ${spanText(virtualTimeMaxUs)}`;
    context.report(['start', 'stagger'], `makes the last of ${nodes.length} nodes start ${end}`);
  }
  checkClocks(environment, faults, context);
  checkSlowness(environment, faults, context);
}

/** When a fault may be in force; one that waits for an observation may be at any time. */
function spanOf({ trigger, effect }: Fault): { readonly fromUs: number; readonly toUs: number } {
  if (trigger.kind === 'record') return { fromUs: 0, toUs: Infinity };
  const { forUs }: BasicEffect = effect;
  return { fromUs: trigger.atUs, toUs: forUs === undefined ? Infinity : trigger.atUs + forUs };
}

interface Weight {
  readonly fault: Fault;
  readonly who: Selection;
  readonly size: number;
}

/** The largest combined weight on any node at any moment, and that node; `add` joins two of them. */
function heaviest(
  weights: readonly Weight[],
  start: number,
  add: (sum: number, size: number) => number,
  context: ResolveContext,
) {
  const weightsByNode = new Map<NodeId, Weight[]>();
  const ways = waysOf(context);
  for (const weight of weights) {
    const { who } = weight;
    const named = who.kind === 'nodes' ? who.nodes : (context.nodes.get(who.role) ?? []);
    for (const node of isObserver(who) ? [...context.nodes.values()].flat() : ways.withMates(named)) {
      weightsByNode.set(node, [...(weightsByNode.get(node) ?? []), weight]);
    }
  }
  let worst = { node: '', size: start };
  for (const [node, own] of weightsByNode) {
    const spans = own.map(({ fault, size }) => ({ ...spanOf(fault), size }));
    // The most are in force at the moment in which one of them begins.
    for (const { fromUs: moment } of spans) {
      const meeting = spans.filter(({ fromUs, toUs }) => fromUs <= moment && moment < toUs);
      const size = meeting.reduce((sum, one) => add(sum, one.size), start);
      if (size > worst.size) worst = { node, size };
    }
  }
  return worst;
}

/** The load that each fault adds, with the nodes that it affects. */
function loadsOf(faults: readonly Fault[], what: keyof NodeLoad): Weight[] {
  return faults.flatMap((fault) => {
    const size = faultKindOf(fault.effect).load?.(fault.effect)[what];
    return size === undefined ? [] : selectionsOf(fault.effect).map((who) => ({ fault, who, size }));
  });
}

function checkClocks({ clock }: Environment, faults: readonly Fault[], context: ResolveContext): void {
  const drifts = loadsOf(faults, 'driftPpm').map((drift) => ({ ...drift, size: Math.abs(drift.size) }));
  if (heaviest(drifts, clock.driftMaxPpm, (sum, ppm) => sum + ppm, context).size >= driftSumPpmMax) {
    context.report(
      ['faults'],
      `the drifts of the clocks and of all clock faults must add up to less than ${driftSumPpmMax}ppm`,
    );
  }
  const shiftUs = loadsOf(faults, 'jumpUs').reduce((sum, { size }) => sum + Math.abs(size), clock.skewMaxUs);
  if (shiftUs > shiftSumUsMax) {
    context.report(['faults'], `the clock skew and all clock jumps must add up to at most ${spanText(shiftSumUsMax)}`);
  }
}

function checkSlowness({ device, disk }: Environment, faults: readonly Fault[], context: ResolveContext): void {
  const slowed = (what: keyof NodeLoad): Weight[] =>
    loadsOf(faults, what).map((load) => ({ ...load, size: Math.max(1, load.size) }));
  reportTooSlow(slowed('slowFactor'), device.serviceUs, 'with all "slow" together', 'for one event', context);
  reportTooSlow(slowed('slowDiskFactor'), disk.saveUs, 'with all "slowFactor" together', 'to save', context);
}

/** Reports a node whose factors make a span longer than any run. */
function reportTooSlow(
  weights: readonly Weight[],
  spanUs: number,
  when: string,
  what: string,
  context: ResolveContext,
): void {
  const { node, size } = heaviest(weights, 1, (product, factor) => product * factor, context);
  if (size * spanUs <= limits.virtualTimeUsMax) return;
  context.report(['faults'], `${when}, ${node} takes longer than ${spanText(limits.virtualTimeUsMax)} ${what}`);
}
