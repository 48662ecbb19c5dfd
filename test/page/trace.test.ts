/** What the page works out of a trace: causes, light cones, filters and steps. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { noFilter, shownEvents } from '../../page/trace/event-filter.ts';
import { chainOfCauses, directEffects, lightCone } from '../../page/trace/light-cone.ts';
import { nearestShown, nextShown } from '../../page/trace/steps.ts';
import {
  forEachMessage,
  isMessage,
  lowerBound,
  none,
  placeOf,
  traceWindow,
  type TraceWindow,
} from '../../page/trace/trace-window.ts';
import { eventColumnsFor, eventSources, noCause } from '../../src/explorer/event-columns.ts';
import { syntheticEvents, syntheticSummary } from './synthetic-run.ts';

const nodes = 4;

/** Each event by its node, and how many events before it its cause is; 0 for none. */
const smallTraces = fc.array(fc.record({ node: fc.nat(nodes - 1), back: fc.nat(6) }), { minLength: 1, maxLength: 40 });

function windowOf(events: readonly { readonly node: number; readonly back: number }[]): TraceWindow {
  const { columns } = eventColumnsFor(events.length, events.length);
  for (const [place, { node, back }] of events.entries()) {
    const cause = back === 0 || back > place ? noCause : place - back;
    columns.event.set([place * 3], place);
    columns.atUs.set([place * 10], place);
    columns.node.set([node], place);
    columns.source.set([eventSources.indexOf('message')], place);
    columns.cause.set([cause === noCause ? noCause : cause * 3], place);
    columns.causeAtUs.set([cause * 10], place);
    columns.causeNode.set([events[cause]?.node ?? 0], place);
  }
  return traceWindow(columns, 0, events.length * 10);
}

/** Happened-before by its definition: the order on a node, what was caused, and whatever follows from both. */
function happenedBefore({ columns, cause }: TraceWindow): boolean[][] {
  const before = Array.from({ length: columns.count }, () => Array.from({ length: columns.count }, () => false));
  for (let later = 0; later < columns.count; later += 1) {
    for (let earlier = 0; earlier < later; earlier += 1) {
      if (columns.node[earlier] !== columns.node[later] && cause[later] !== earlier) continue;
      before[earlier]![later] = true;
      for (let first = 0; first < earlier; first += 1) {
        if (before[first]![earlier] === true) before[first]![later] = true;
      }
    }
  }
  return before;
}

describe('past and future of an event', () => {
  it('are those of the definition', async () => {
    await fc.assert(
      fc.property(smallTraces, fc.nat(), (events, chosen) => {
        const window = windowOf(events);
        const about = chosen % events.length;
        const cone = lightCone(window, nodes, about);
        const before = happenedBefore(window);
        for (const [place, { node }] of events.entries()) {
          expect(place <= cone.lastBefore[node]!, `${place} before ${about}`).toBe(
            place === about || before[place]![about],
          );
          expect(place >= cone.firstAfter[node]!, `${place} after ${about}`).toBe(
            place === about || before[about]![place],
          );
        }
      }),
    );
  });

  it('lead from cause to cause, and to direct effects', () => {
    const window = windowOf([
      { node: 0, back: 0 },
      { node: 1, back: 1 },
      { node: 2, back: 2 },
      { node: 3, back: 2 },
    ]);
    expect(chainOfCauses(window, 3, 10)).toEqual([3, 1, 0]);
    expect(chainOfCauses(window, 3, 2)).toEqual([3, 1]);
    expect(directEffects(window, 0, 10)).toEqual([1, 2]);
  });
});

describe('a synthetic run of 5,000 events', () => {
  const { columns } = syntheticEvents(5_000);
  const window = traceWindow(columns, 0, columns.atUs[4_999]!);
  const summary = syntheticSummary(5_000, columns.atUs[4_999]!);

  it('gives every message whose arrow crosses a stretch of time, and no other', () => {
    const [from, until] = [3_100_000, 3_140_000];
    const found: number[] = [];
    forEachMessage(window, from, until, (place) => found.push(place));
    const places = Array.from({ length: 5_000 }, (_, place) => place);
    expect(found).toEqual(
      places.filter(
        (place) => isMessage(columns, place) && columns.atUs[place]! >= from && columns.causeAtUs[place]! < until,
      ),
    );
    expect(found.some((place) => columns.atUs[place]! >= until)).toBe(true);
  });

  it('is found by sequence number, in which other records have left gaps', () => {
    expect(placeOf(columns.event, 246)).toBe(123);
    expect(placeOf(columns.event, 247)).toBe(none);
    expect(lowerBound(columns.event, 247)).toBe(124);
  });

  it('is filtered by role, kind and text, and walked over accordingly', () => {
    const onlyLeaders = shownEvents(summary, columns, { ...noFilter, hiddenRoles: new Set(['worker']) });
    const first = nextShown(window, onlyLeaders.mask, none, 1);
    expect(summary.nodes[columns.node[first]!]!.role).toBe('leader');
    const opened = shownEvents(summary, columns, { ...noFilter, text: 'roundop' });
    const kinds = new Set([...columns.kind].filter((_, place) => opened.mask[place] === 1));
    expect([...kinds].map((kind) => summary.kinds[kind])).toEqual(['RoundOpened']);
    expect(opened.count).toBe(opened.before.at(-1));
    const oneNode = shownEvents(summary, columns, { ...noFilter, text: 'worker-07' });
    const next = nextShown(window, oneNode.mask, 2_000, 1);
    expect(summary.nodes[columns.node[next]!]!.id).toBe('worker-07');
    expect(nextShown(window, oneNode.mask, next, -1)).toBeLessThan(2_000);
    expect(shownEvents(summary, columns, { ...noFilter, hiddenKinds: new Set(summary.kinds) }).count).toBe(0);
  });

  it('gives the event nearest to a point, if it is near enough', () => {
    const { mask } = shownEvents(summary, columns, noFilter);
    const at = columns.atUs[3_000]!;
    const node = columns.node[3_000]!;
    const begin = lowerBound(columns.atUs, at - 500);
    expect(nearestShown(window, mask, node, at + 1, begin, 500)).toBe(3_000);
    expect(nearestShown(window, new Uint8Array(5_000), node, at, begin, 500)).toBe(none);
  });
});
