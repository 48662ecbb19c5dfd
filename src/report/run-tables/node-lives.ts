/**
 * The lives of nodes: when each was up, down, leading, cut off, paused or slow.
 *
 * Lives begin with the start in the trace and end with an observation of the world. The largest side of a
 * partition counts as the network, and the other nodes as separated from it.
 */
import type { LeadershipDefinition, SeenObservation } from '../../authoring/actors/system.ts';
import type { Selection } from '../../faults/faults.ts';
import { faultKindNamed, faultKindOf } from '../../faults/registry.ts';
import type { TraceRecord } from '../../judge/trace-reader.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { tableOf, type Table } from '../../kernel/text/table.ts';
import type { Micros } from '../../kernel/time.ts';
import type { FaultHit, FaultTime } from './fault-times.ts';
import { isMap, seconds, type RunReader } from './reading.ts';

export type NodeState = 'up' | 'adversary' | 'leader' | 'cut off' | 'paused' | 'slow' | 'down';

/** A period in which a node has one state. */
export interface LifeSpan {
  readonly node: NodeId;
  readonly state: NodeState;
  readonly beginUs: Micros;
  readonly endUs: Micros;
  readonly words: string;
}

/** Maximum number of rows in a chart of lives; a run with more nodes shows only those with events. */
export const lifeRowsMax = 60;

/** Additional data for `NodeLives` besides the run itself. */
export interface LivesContext {
  readonly nodes: readonly NodeId[];
  readonly byzantine: ReadonlySet<NodeId>;
  readonly endUs: Micros;
  /** How systems report their leader. */
  readonly leaderships: readonly LeadershipDefinition[];
}

interface Moment {
  readonly at: Micros;
  readonly node: NodeId;
  readonly change: 'start' | 'killed' | 'left' | 'leads' | 'follows';
  /** The file of the role that a start runs, after an upgrade. */
  readonly version?: string;
}

export class NodeLives implements RunReader {
  readonly #context: LivesContext;
  readonly #begun: ReadonlySet<string>;
  readonly #ended: ReadonlySet<string>;
  readonly #moments: Moment[] = [];

  constructor(context: LivesContext) {
    this.#context = context;
    this.#begun = new Set(context.leaderships.map(({ begun }) => begun));
    this.#ended = new Set(context.leaderships.map(({ ended }) => ended));
  }

  observation({ at, node, kind }: SeenObservation): void {
    if (kind === 'world-killed') this.#moments.push({ at, node, change: 'killed' });
    else if (kind === 'world-left') this.#moments.push({ at, node, change: 'left' });
    else if (this.#begun.has(kind)) this.#moments.push({ at, node, change: 'leads' });
    else if (this.#ended.has(kind)) this.#moments.push({ at, node, change: 'follows' });
  }

  record({ kind, at, node, value }: TraceRecord): void {
    if (kind !== 'input' || !Array.isArray(value) || value.length !== 4) return;
    const event = value[3];
    if (!isMap(event) || event['type'] !== 'start') return;
    this.#moments.push({ at, node, change: 'start', version: String(event['version'] ?? '') });
  }

  /** Every span of every node, in the order in which they are drawn over each other. */
  spans(faults: readonly FaultTime[], lasting: readonly FaultHit[]): LifeSpan[] {
    const { nodes } = this.#context;
    const byNode = new Map<NodeId, Moment[]>(nodes.map((node) => [node, []]));
    // A start at the same time as an end comes after it: that is a restart.
    const rank = (moment: Moment): number => (moment.change === 'start' ? 1 : 0);
    for (const moment of [...this.#moments].sort((a, b) => a.at - b.at || rank(a) - rank(b))) {
      byNode.get(moment.node)?.push(moment);
    }
    const own = nodes.flatMap((node) => this.#ownSpans(node, byNode.get(node)!));
    const [leading, living] = [true, false].map((leads) => own.filter(({ state }) => (state === 'leader') === leads));
    return [...living!, ...leading!, ...this.#pauses(faults, lasting), ...this.#cuts(faults, own)];
  }

  #ownSpans(node: NodeId, moments: readonly Moment[]): LifeSpan[] {
    const spans: LifeSpan[] = [];
    const { endUs, byzantine } = this.#context;
    let since: { state: NodeState; at: Micros; version?: string } | undefined;
    let leadsSince: Micros | undefined;
    const close = (at: Micros): void => {
      if (since !== undefined && at > since.at) {
        spans.push({ node, state: since.state, beginUs: since.at, endUs: at, words: since.version ?? '' });
      }
      since = undefined;
    };
    const follow = (at: Micros): void => {
      if (leadsSince !== undefined) spans.push({ node, state: 'leader', beginUs: leadsSince, endUs: at, words: '' });
      leadsSince = undefined;
    };
    for (const { at, change, version = '' } of moments) {
      if (change === 'leads') leadsSince ??= at;
      else follow(at);
      if (change === 'leads' || change === 'follows') continue;
      close(at);
      if (change === 'start') since = { state: byzantine.has(node) ? 'adversary' : 'up', at, version };
      else if (change === 'killed') since = { state: 'down', at };
    }
    follow(endUs);
    close(endUs);
    return spans;
  }

  #pauses(faults: readonly FaultTime[], lasting: readonly FaultHit[]): LifeSpan[] {
    return lasting.map(({ fault, what, node, at }) => {
      const endUs = faults.find(({ id }) => id === fault)?.endUs ?? this.#context.endUs;
      return { node, state: faultKindNamed(what)!.nodeState!, beginUs: at, endUs: Math.max(at, endUs), words: fault };
    });
  }

  #cuts(faults: readonly FaultTime[], own: readonly LifeSpan[]): LifeSpan[] {
    return faults.flatMap(({ id, fault, beginUs, endUs }) => {
      const frames = fault === undefined ? undefined : faultKindOf(fault.effect).frames?.(fault.effect);
      if (frames?.on !== 'cut') return [];
      const away = nodesCutOff(frames.sides, (selection) => this.#selected(selection, beginUs, own));
      return away.map((node): LifeSpan => ({ node, state: 'cut off', beginUs, endUs, words: id }));
    });
  }

  /** The nodes that a selection meant; of the states of charts, only leadership is known from observations. */
  #selected(selection: Selection, at: Micros, own: readonly LifeSpan[]): readonly NodeId[] {
    if (selection.kind === 'nodes') return selection.nodes;
    const leaders = own.filter(
      ({ node, state, beginUs, endUs }) =>
        state === selection.state && parseNodeId(node)?.role === selection.role && beginUs <= at && at < endUs,
    );
    return leaders.map(({ node }) => node);
  }

  /** Columns: node, order, state, begin_s, end_s, detail. */
  table(spans: readonly LifeSpan[]): Table {
    const shown = shownNodes(this.#context.nodes, spans);
    const order = new Map(shown.map((node, index) => [node, index]));
    const rows = spans
      .filter(({ node }) => order.has(node))
      .map(({ node, state, beginUs, endUs, words }) => ({
        node,
        order: order.get(node)!,
        state,
        begin_s: seconds(beginUs),
        end_s: seconds(endUs),
        detail: words,
      }));
    return tableOf(['node', 'order', 'state', 'begin_s', 'end_s', 'detail'], rows);
  }
}

function nodesCutOff(
  selections: readonly Selection[],
  selected: (selection: Selection) => readonly NodeId[],
): NodeId[] {
  const sides = selections.map(selected);
  const largest = sides.reduce((best, side) => (side.length > best.length ? side : best), []);
  return inIdOrder(sides.filter((side) => side !== largest).flat());
}

/** All nodes where they fit; otherwise those with events, as many as fit. */
export function shownNodes(nodes: readonly NodeId[], spans: readonly LifeSpan[]): readonly NodeId[] {
  if (nodes.length <= lifeRowsMax) return nodes;
  const eventful = new Set(spans.filter(({ state }) => state !== 'up').map(({ node }) => node));
  return nodes.filter((node) => eventful.has(node)).slice(0, lifeRowsMax);
}
