/** Reads the states of the nodes' charts, to detect and describe a stalled run, and to show them to properties. */
import type { HostedNode } from '../../host/node.ts';
import type { ChartSnapshot } from '../../host/stepper/stepper.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { chartLabelsOf } from '../../kernel/node/labels.ts';
import type { Micros } from '../../kernel/time.ts';
import { readNodeState, stateKindOf } from '../../kernel/verdicts/node-states.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { Recorder } from './recorder.ts';

/** The states of the nodes of some roles. */
export function* statesOfRoles(
  nodes: readonly SimNode[],
  roles: ReadonlySet<string> | undefined,
): Generator<readonly [node: NodeId, state: ValueMap]> {
  if (roles === undefined || roles.size === 0) return;
  for (const { id, hosted } of nodes) {
    if (!roles.has(hosted.role.name)) continue;
    const charts = hosted.charts.map(({ value, context }) => [value, context]);
    yield [id, { charts: charts as unknown as Value }];
  }
}

/** Whether a chart is in a state, or has a tag or label, of this name. */
export const isChartIn = (chart: ChartSnapshot, state: string): boolean =>
  chart.hasTag(state) || chartLabelsOf(chart).includes(state) || chart._nodes.some(({ key }) => key === state);

/** The innermost states that a chart is in, by their paths and in its own order. */
export function innermostStates({ _nodes: active }: ChartSnapshot): string[] {
  const innermost = active.filter(({ type }) => type === 'atomic' || type === 'final');
  return innermost.sort((a, b) => a.order - b.order).map(({ path }) => path.join('.'));
}

/** Shows the states of one node to the properties that read them, from the step that restores its disk. */
export class StateFeed {
  readonly #node: SimNode;
  readonly #recorder: Recorder;
  /**
   * The state that was shown last. This only saves work, because a property ignores a state that equals the one before.
   */
  #shown: ValueMap | undefined;

  private constructor(node: SimNode, recorder: Recorder) {
    this.#node = node;
    this.#recorder = recorder;
  }

  /** Undefined for an adversary, and if no property reads the states of the node's role. */
  static of(node: SimNode, recorder: Recorder): StateFeed | undefined {
    return node.hosted.honest && recorder.watches(stateKindOf(node.role)) ? new StateFeed(node, recorder) : undefined;
  }

  /** Call it after a step. A step that a fault cut short by stopping the node leaves no state. */
  showStep(): void {
    const [chart] = this.#node.hosted.charts;
    const state = chart && readNodeState(chart, this.#shown);
    if (state !== undefined && state !== this.#shown) this.#recorder.showState(this.#node, { state });
    this.#shown = state;
  }

  /** Call it before the node stops. */
  showStop(): void {
    if (this.#node.hosted.finished) this.showStep();
    else this.#recorder.showState(this.#node, { state: null });
    this.forget();
  }

  /** Call it when the node is set back to a checkpoint. */
  forget(): void {
    this.#shown = undefined;
  }
}

/** A node that is up, and the innermost states of its chart. */
export interface WaitingNode {
  readonly node: NodeId;
  readonly states: readonly string[];
  /** For whom it waits, if its role says so. */
  readonly waiting?: string | undefined;
}

/** Where a running node stands. */
export function describeWaitingNode(hosted: HostedNode): WaitingNode {
  return { node: hosted.id, states: hosted.charts.flatMap(innermostStates), waiting: hosted.describeWait() };
}

/** The shortest time without progress after which a living node is sure of a stall; Infinity if none is. */
export function findStallLimit(nodes: readonly SimNode[], endUs: Micros): Micros {
  const limitsUs = nodes.flatMap(({ up, hosted }) => {
    const [chart] = up && hosted.role.stalledAfter !== undefined ? hosted.charts : [];
    return (chart && hosted.role.stalledAfter!(chart.context, endUs)) ?? [];
  });
  return Math.min(...limitsUs);
}
