/**
 * A run that never was, as large as a test wants it: rounds that one node opens and many answer, and heartbeats
 * between.
 *
 * For tests of what the page computes and draws, where the simulator would only take its time.
 */
import type { RunSummary } from '../../src/explorer/api.ts';
import { eventColumnsFor, eventSources, noCause, type EventColumns } from '../../src/explorer/event-columns.ts';

const kinds = ['RoundOpened', 'UpdateSubmitted', 'Heartbeat', 'trained', 'start'] as const;
const [leaders, workers] = [5, 45];

interface Happening {
  readonly atUs: number;
  readonly node: number;
  readonly kind: (typeof kinds)[number];
  readonly source: (typeof eventSources)[number];
  readonly cause: Happening | undefined;
}

/** Numbers in [0, 1) that are the same each time (Park and Miller 1988). */
function chance(): () => number {
  let state = 42;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}

function happenings(count: number): Happening[] {
  const draw = chance();
  const all: Happening[] = [];
  const add = (
    atUs: number,
    node: number,
    kind: Happening['kind'],
    source: Happening['source'],
    cause?: Happening,
  ): Happening => {
    const happening = { atUs: Math.round(atUs), node, kind, source, cause };
    all.push(happening);
    return happening;
  };
  const delay = (): number => 20_000 + draw() * 60_000;
  for (let node = 0; node < leaders + workers; node += 1) add(0, node, 'start', 'start');
  for (let round = 0; all.length < count; round += 1) {
    const begin = 100_000 + round * 1_000_000;
    const opening = add(begin, round % leaders, 'Heartbeat', 'timer');
    for (let worker = leaders; worker < leaders + workers; worker += 1) {
      const opened = add(begin + delay(), worker, 'RoundOpened', 'message', opening);
      const trained = add(opened.atUs + 200_000 + draw() * 300_000, worker, 'trained', 'task', opened);
      add(trained.atUs + delay(), round % leaders, 'UpdateSubmitted', draw() < 0.01 ? 'lost' : 'message', trained);
    }
    for (let beat = 0; beat < leaders; beat += 1) {
      const ticked = add(begin + beat * 170_000, beat, 'Heartbeat', 'timer');
      for (let peer = 0; peer < leaders; peer += 1) {
        if (peer !== beat) add(ticked.atUs + delay(), peer, 'Heartbeat', 'message', ticked);
      }
    }
  }
  return all.toSorted((a, b) => a.atUs - b.atUs).slice(0, count);
}

/** The events of such a run. Every second sequence number is one of something else, as in real traces. */
export function syntheticEvents(count: number): {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly columns: EventColumns;
} {
  const all = happenings(count);
  const places = new Map(all.map((happening, place) => [happening, place]));
  const { bytes, columns } = eventColumnsFor(count, count);
  for (const [place, { atUs, node, kind, source, cause }] of all.entries()) {
    columns.event[place] = place * 2;
    columns.atUs[place] = atUs;
    columns.node[place] = node;
    columns.kind[place] = kinds.indexOf(kind);
    columns.source[place] = eventSources.indexOf(source);
    columns.cause[place] = cause === undefined ? noCause : places.get(cause)! * 2;
    columns.causeAtUs[place] = cause?.atUs ?? 0;
    columns.causeNode[place] = cause?.node ?? 0;
  }
  return { bytes, columns };
}

/** What is known of such a run. */
export function syntheticSummary(count: number, endUs: number): RunSummary {
  const life = { startUs: 0, endUs, end: 'lives' } as const;
  const nodes = Array.from({ length: leaders + workers }, (_, place) => {
    const [role, number] = place < leaders ? ['leader', place] : ['worker', place - leaders];
    return { id: `${role}-${String(number).padStart(2, '0')}`, role: String(role), lie: null, lives: [life] };
  });
  return {
    run: 'synthetic/1',
    scenario: 'synthetic',
    seed: 1,
    world: 'sim',
    verdict: 'fail',
    isPartial: false,
    branchOf: null,
    about: 'Rounds that one node opens and many answer.',
    edits: [],
    notes: [],
    replay: 'npx orrery run synthetic',
    events: count,
    endUs,
    messages: count,
    nodes,
    kinds: [...kinds],
    faults: [
      {
        id: 'slow-link',
        words: 'a link is slow',
        beginUs: endUs * 0.2,
        endUs: endUs * 0.3,
        nodes: ['worker-03'],
        hits: 4,
      },
      {
        id: 'cut',
        words: 'a partition',
        beginUs: endUs * 0.5,
        endUs: endUs * 0.56,
        nodes: ['worker-10', 'worker-11'],
        hits: 9,
      },
    ],
    findings: [
      {
        class: 'fail',
        property: 'one model per round',
        atUs: endUs * 0.55,
        node: 'leader-02',
        event: Math.round(count * 0.55) * 2,
        message: 'Two models.',
        facts: [],
      },
    ],
  };
}
