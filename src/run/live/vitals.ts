/**
 * The measurements that a process of a soak takes of itself, such as its memory and the duration of its steps. They are
 * not in its node's journal.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createHistogram } from 'node:perf_hooks';
import * as Schema from 'effect/Schema';
import { encode, type Value } from '../../kernel/codec.ts';
import type { Micros } from '../../kernel/time.ts';
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';
import type { NodeWatcher } from '../../live/node/host/watcher.ts';
import { collectGarbage } from '../../platform/memory.ts';

const Measured = Schema.NullOr(Schema.Finite);

/** Null where a figure was not measured. */
export const ProcessVitals = Schema.Struct({
  residentBytes: Schema.Finite,
  /** The heap and the buffers that it holds, after a full collection. */
  heapBytes: Measured,
  descriptors: Measured,
  processorSeconds: Schema.Finite,
});
export type ProcessVitals = typeof ProcessVitals.Type;

export const NodeVitals = Schema.Struct({
  ...ProcessVitals.fields,
  /** Since the incarnation began. */
  inputs: Schema.Finite,
  /** The median duration of the steps since the last sample. */
  stepMedianUs: Measured,
  stepMaxUs: Measured,
  /** The encoded size of the actor's latest snapshot. */
  snapshotBytes: Measured,
});
export type NodeVitals = typeof NodeVitals.Type;

/** Without a collection, the size of the heap says more about the collector's schedule than about leaks. */
export function processVitals(collects: boolean): ProcessVitals {
  const residentBytes = anonymousBytes() ?? process.memoryUsage.rss();
  const { user, system } = process.cpuUsage();
  const heapBytes = collects ? retainedBytes() : null;
  return { residentBytes, heapBytes, descriptors: descriptors(), processorSeconds: (user + system) / 1e6 };
}

function retainedBytes(): number {
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** Linux drops mapped files from the resident set when other programs need memory, which would hide growth. */
function anonymousBytes(): number | undefined {
  if (process.platform !== 'linux') return undefined;
  const kibibytes = /^RssAnon:\s*(?<size>\d+)/mu.exec(readFileSync('/proc/self/status', 'utf8'))?.groups?.['size'];
  return kibibytes === undefined ? undefined : Number(kibibytes) * 1_024;
}

function descriptors(): number | null {
  if (process.platform === 'win32') return null;
  return readdirSync(process.platform === 'linux' ? '/proc/self/fd' : '/dev/fd').length;
}

/** Whether judging needs a journal entry. Only a replay needs the others, and hours of them would fill the disk. */
export function isJudged({ entry }: JournalEntry): boolean {
  return entry !== 'input' && entry !== 'command' && entry !== 'sent' && entry !== 'state';
}

/** Counts and times the steps of the only node of a process. */
export class VitalsWatcher implements NodeWatcher {
  readonly #now: () => Micros;
  readonly #steps = createHistogram({ highest: 3_600_000_000, figures: 2 });
  #inputs = 0;
  #stepAt: Micros | undefined;
  #snapshot: Value | undefined;

  constructor(now: () => Micros) {
    this.#now = now;
  }

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry === 'state') this.#snapshot = entry.snapshot;
    if (entry.entry !== 'input') return;
    this.#inputs += 1;
    this.#stepAt = entry.at;
  };

  readonly settled = (): void => {
    if (this.#stepAt !== undefined) this.#steps.record(Math.max(1, this.#now() - this.#stepAt));
    this.#stepAt = undefined;
  };

  sample(collects: boolean): NodeVitals {
    const steps = this.#steps;
    const [stepMedianUs, stepMaxUs] = steps.count === 0 ? [null, null] : [steps.percentile(50), steps.max];
    steps.reset();
    const snapshotBytes = collects && this.#snapshot !== undefined ? encode(this.#snapshot).length : null;
    return { ...processVitals(collects), inputs: this.#inputs, stepMedianUs, stepMaxUs, snapshotBytes };
  }
}
