/**
 * The causal past and future of an event (Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System",
 * 1978). On each node the past is a prefix of its events and the future a suffix, so a cone is two numbers per node.
 * One backward and one forward pass find them, since causes precede effects. A lost message has no effects.
 */
import { eventSources } from '../../src/explorer/event-columns.ts';
import { none, type TraceWindow } from './trace-window.ts';

export interface LightCone {
  /** For each node the place of its last event in the past, the event itself included; `none` where there is none. */
  readonly lastBefore: Int32Array;
  /**
   * For each node the place of its first event in the future, the event itself included; the count of events where
   * there is none.
   */
  readonly firstAfter: Int32Array;
}

const lost = eventSources.indexOf('lost');

/** The cone of the event at a place. */
export function lightCone({ columns, cause }: TraceWindow, nodes: number, about: number): LightCone {
  const { count, node, source } = columns;
  const lastBefore = new Int32Array(nodes).fill(none);
  const firstAfter = new Int32Array(nodes).fill(count);
  lastBefore[node[about]!] = about;
  for (let place = about; place >= 0; place -= 1) {
    if (place > lastBefore[node[place]!]! || (source[place] === lost && place !== about)) continue;
    const sender = cause[place]!;
    if (sender !== none && lastBefore[node[sender]!]! < sender) lastBefore[node[sender]!] = sender;
  }
  if (source[about] === lost) return { lastBefore, firstAfter };
  firstAfter[node[about]!] = about;
  for (let place = about + 1; place < count; place += 1) {
    const sender = cause[place]!;
    if (sender === none || source[place] === lost || place > firstAfter[node[place]!]!) continue;
    if (sender >= firstAfter[node[sender]!]!) firstAfter[node[place]!] = place;
  }
  return { lastBefore, firstAfter };
}

/** The event and what led to it step by step, nearest first, at most `countMax` in all. */
export function chainOfCauses({ cause }: TraceWindow, about: number, countMax: number): number[] {
  const chain: number[] = [];
  for (let place = about; place !== none && chain.length < countMax; place = cause[place]!) chain.push(place);
  return chain;
}

/** The direct effects of the event's step, in order, at most `countMax`. */
export function directEffects({ columns, cause }: TraceWindow, about: number, countMax: number): number[] {
  const effects: number[] = [];
  for (let place = about + 1; place < columns.count && effects.length < countMax; place += 1) {
    if (cause[place] === about) effects.push(place);
  }
  return effects;
}
