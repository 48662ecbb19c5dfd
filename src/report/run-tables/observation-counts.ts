/** Tables of observations by kind, for any roles. */
import type { SeenObservation } from '../../authoring/actors/system.ts';
import { compareText } from '../../kernel/ids.ts';
import { tableOf, type Table } from '../../kernel/text/table.ts';
import type { Micros } from '../../kernel/time.ts';
import { judgeNotePrefix } from '../../kernel/verdicts/notes.ts';
import { seconds, type RunReader } from './reading.ts';
import { bucketWidthUs } from './traffic.ts';

/** Observations of worlds; the kinds of roles are described by their protocols. */
const worldKinds: Readonly<Record<string, string>> = {
  'world-save-acknowledged': 'a disk acknowledged a save',
  'world-restored': 'a node came back and read its disk',
  'world-killed': 'a life of a node ended',
  'world-left': 'a node shut down cleanly',
  'world-fault-hit': 'a fault changed something',
  'world-frame-fate': 'a frame was not delivered normally',
  'world-frame-routed': 'a frame from or to a client of a proxy arrived',
  'world-operation-called': 'an operation of a node was called',
  'world-operation-ended': 'a call was answered, declined or left open',
  'world-operation-retried': 'a call was not answered, and is made again',
  'world-proxy-failed': 'a dial failed at the proxy',
  'world-rejected': 'a node rejected an input',
};

interface KindCount {
  count: number;
  readonly firstUs: Micros;
  lastUs: Micros;
  readonly byBucket: Map<number, number>;
}

export class ObservationCounts implements RunReader {
  /** For each kind, the node that made the first observation. */
  readonly firstObservers = new Map<string, string>();
  readonly #descriptions: ReadonlyMap<string, string>;
  readonly #widthUs: Micros;
  readonly #kinds = new Map<string, KindCount>();

  constructor(descriptions: ReadonlyMap<string, string>, endUs: Micros) {
    this.#descriptions = descriptions;
    this.#widthUs = bucketWidthUs(endUs);
  }

  observation({ at, node, kind }: SeenObservation): void {
    if (kind.startsWith(judgeNotePrefix)) return;
    let known = this.#kinds.get(kind);
    if (known === undefined) {
      this.#kinds.set(kind, (known = { count: 0, firstUs: at, lastUs: at, byBucket: new Map() }));
      this.firstObservers.set(kind, node);
    }
    known.count += 1;
    known.lastUs = at;
    const bucket = Math.floor(at / this.#widthUs);
    known.byBucket.set(bucket, (known.byBucket.get(bucket) ?? 0) + 1);
  }

  #inOrder(): [string, KindCount][] {
    return [...this.#kinds].sort(([a, left], [b, right]) => left.firstUs - right.firstUs || compareText(a, b));
  }

  /** Columns: kind, count, first_s, last_s, about. One row for each kind, in the order of their first times. */
  byKind(): Table {
    const rows = this.#inOrder().map(([kind, { count, firstUs, lastUs }]) => ({
      kind,
      count,
      first_s: seconds(firstUs),
      last_s: seconds(lastUs),
      about: this.#descriptions.get(kind) ?? worldKinds[kind] ?? '',
    }));
    return tableOf(['kind', 'count', 'first_s', 'last_s', 'about'], rows);
  }

  /** Columns: kind, order, start_s, end_s, count. One row for each kind and bucket in which it was observed. */
  byTime(): Table {
    const rows = this.#inOrder().flatMap(([kind, { byBucket }], order) =>
      [...byBucket].map(([bucket, count]) => ({
        kind,
        order,
        start_s: seconds(bucket * this.#widthUs),
        end_s: seconds((bucket + 1) * this.#widthUs),
        count,
      })),
    );
    return tableOf(['kind', 'order', 'start_s', 'end_s', 'count'], rows);
  }
}
