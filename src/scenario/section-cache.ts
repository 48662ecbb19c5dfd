/**
 * Keeps the prepared sections of the latest run for the next one.
 *
 * Preparing draws or parses data sets and hashes them, which can take longer than the run. It depends on neither the
 * seed nor the faults, so the runs of a hunt or of a shrinking mostly share it.
 */
import { allNewcomersOf } from '../faults/members.ts';
import { encode, type ValueMap } from '../kernel/codec.ts';
import { equalBytes } from '../kernel/encoding/bytes.ts';
import type { BlobRef, BlobStore } from '../kernel/storage/blobs.ts';
import { figuresOf } from './machines/carry.ts';
import { prepareSections, type Supplies } from './prepare.ts';
import type { Registry } from './registry.ts';
import { listRowClaimers, listWithoutData, type ResolvedScenario } from './resolved.ts';

type Sections = Record<string, ValueMap>;
type Files = Pick<Supplies, 'files' | 'gunzip'>;
type WrittenBlob = readonly [BlobRef, Uint8Array];

interface Entry {
  /** The canonical bytes of what `prepareSections` reads in a scenario. */
  readonly key: Uint8Array;
  readonly registry: Registry;
  readonly files: Supplies['files'];
  readonly sections: Sections;
  readonly written: readonly WrittenBlob[];
}

export class SectionCache {
  #latest: Entry | undefined;

  /** As `prepareSections`. Each run has its own copy, so a role that changes its configuration affects no other run. */
  prepare(scenario: ResolvedScenario, registry: Registry, supplies: Files, blobs: BlobStore): Sections {
    // A user's code may also change the blobs that it reads.
    const hasOwnCode = registry.own.size > 0 || registry.modules.size > 0;
    const guarded = (bytes: Uint8Array): Uint8Array => (hasOwnCode ? new Uint8Array(bytes) : bytes);
    const newcomers = [...allNewcomersOf(scenario)];
    const { machines = [], carry } = scenario;
    const carried = carry?.map((rule) => ({ ...rule, machines, ...figuresOf(rule, scenario, registry) })) ?? [];
    const { latency, bandwidthBitsPerSecond } = scenario.weather.network;
    const lines =
      scenario.lines === undefined ? null : { ...scenario.lines, machines, latency, bandwidthBitsPerSecond };
    const key = encode([
      Object.entries(scenario.nodes),
      Object.entries(scenario.sections),
      newcomers,
      carried,
      lines,
      listWithoutData(scenario),
      listRowClaimers(scenario),
    ]);
    const known = this.#find(key, registry, supplies);
    if (known !== undefined) {
      for (const [ref, bytes] of known.written) blobs.putHashed(ref, guarded(bytes));
      return structuredClone(known.sections);
    }
    this.#latest = undefined; // Two data sets may not fit into memory.
    const written: WrittenBlob[] = [];
    const put = (bytes: Uint8Array): BlobRef => {
      const ref = blobs.put(bytes);
      written.push([ref, guarded(bytes)]);
      return ref;
    };
    const sections = prepareSections(scenario, registry, supplies, { put });
    this.#latest = { key, registry, files: supplies.files, sections: structuredClone(sections), written };
    return sections;
  }

  #find(key: Uint8Array, registry: Registry, { files }: Files): Entry | undefined {
    const latest = this.#latest;
    if (latest?.registry !== registry || latest.files !== files) return undefined;
    return equalBytes(latest.key, key) ? latest : undefined;
  }
}
