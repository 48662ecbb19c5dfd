/**
 * Tables of the numbers that each node records in each round. Those for charts do not grow with the number of nodes.
 */
import { quantile } from 'd3-array';
import type { NodeMetricsDefinition, SeenObservation, SystemDefinition } from '../../authoring/actors/system.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { inIdOrder } from '../../kernel/ids.ts';
import { tableOf, type Table } from '../../kernel/text/table.ts';
import { numberIn, type RunReader } from './reading.ts';

/** Observations that are held for the distributions of rounds, at about 200 bytes each. */
const heldMax = 1_000_000;
const fieldsMax = 64;
const binCount = 30;

export type Bin = { readonly from: number; readonly to: number; readonly nodes: number };

/** The last round in which a node recorded numbers, and in how many rounds it did. */
export interface LatestOfNode {
  readonly node: string;
  readonly round: number;
  readonly rounds: number;
  readonly data: ValueMap;
}

/** The round in a field, if valid; a stored run is untrusted. */
export function roundIn(data: ValueMap, field: string): number | undefined {
  const round = numberIn(data, field);
  return round !== undefined && Number.isSafeInteger(round) && round >= 0 ? round : undefined;
}

export class NodeMetrics implements RunReader {
  readonly definition: NodeMetricsDefinition;
  readonly byzantine: ReadonlySet<string>;
  readonly #fields = new Set<string>();
  readonly #latest = new Map<string, LatestOfNode>();
  readonly #rounds = new Map<number, Map<string, ValueMap>>();
  #held = 0;
  #stride = 1;

  constructor(definition: NodeMetricsDefinition, byzantine: ReadonlySet<string>) {
    this.definition = definition;
    this.byzantine = byzantine;
  }

  /** A node that restarts may record a round twice; the later observation counts. */
  observation({ node, kind, data }: SeenObservation): void {
    const { roundField } = this.definition;
    const round = kind === this.definition.kind ? roundIn(data, roundField) : undefined;
    if (round === undefined) return;
    for (const field in data) {
      if (field !== roundField && typeof data[field] === 'number' && this.#fields.size < fieldsMax) {
        this.#fields.add(field);
      }
    }
    const before = this.#latest.get(node) ?? { round: -1, rounds: 0 };
    if (round >= before.round) {
      this.#latest.set(node, { node, round, rounds: before.rounds + (round > before.round ? 1 : 0), data });
    }
    if (!this.byzantine.has(node) && round % this.#stride === 0) this.#hold(round, node, data);
  }

  /** When too much is held, every other round is dropped. */
  #hold(round: number, node: string, data: ValueMap): void {
    const nodes = this.#rounds.get(round) ?? new Map<string, ValueMap>();
    if (!nodes.has(node)) this.#held += 1;
    this.#rounds.set(round, nodes.set(node, data));
    if (this.#held <= heldMax) return;
    this.#stride *= 2;
    for (const [number, { size }] of this.#rounds) {
      if (number % this.#stride !== 0 && this.#rounds.delete(number)) this.#held -= size;
    }
  }

  /** The fields that had a number, by name. */
  get fields(): readonly string[] {
    return [...this.#fields].sort();
  }

  latest(): LatestOfNode[] {
    return inIdOrder([...this.#latest.keys()]).map((node) => this.#latest.get(node)!);
  }

  /** The finite values of honest nodes, in ascending order, for each round that has any. */
  distributions(field: string): { readonly round: number; readonly values: Float64Array }[] {
    return Array.from(this.#rounds, ([round, nodes]) => ({ round, values: sortedValues(nodes.values(), field) }))
      .filter(({ values }) => values.length > 0)
      .sort((a, b) => a.round - b.round);
  }

  spreadTable(field: string): Table {
    const rows = this.distributions(field).map(({ round, values }) => [
      round,
      values.length,
      ...[0, 0.1, 0.5, 0.9, 1].map((share) => quantile(values, share)!),
    ]);
    return { columns: ['round', 'nodes', 'min', 'p10', 'median', 'p90', 'max'], rows };
  }

  /** The histogram of the last value of each honest node. */
  histogramTable(field: string): Table {
    const honest = [...this.#latest.values()].filter(({ node }) => !this.byzantine.has(node));
    return tableOf(
      ['from', 'to', 'nodes'],
      binsOf(
        sortedValues(
          honest.map(({ data }) => data),
          field,
        ),
      ),
    );
  }

  latestTable(): Table {
    const { fields } = this;
    const rows = this.latest().map(({ node, round, rounds, data }) => [
      node,
      this.byzantine.has(node),
      rounds,
      round,
      ...fields.map((field) => numberIn(data, field) ?? null),
    ]);
    return { columns: ['node', 'byzantine', 'rounds', 'last_round', ...fields], rows };
  }
}

/** A reader for each system that defines such numbers. */
export function nodeMetricsReaders(
  systems: readonly SystemDefinition[],
  byzantine: ReadonlySet<string>,
): NodeMetrics[] {
  return systems.flatMap(({ report }) =>
    report?.nodeMetrics === undefined ? [] : [new NodeMetrics(report.nodeMetrics, byzantine)],
  );
}

function sortedValues(records: Iterable<ValueMap>, field: string): Float64Array {
  return Float64Array.from(records, (data) => numberIn(data, field) ?? Number.NaN)
    .filter((value) => Number.isFinite(value))
    .sort();
}

/** Bins of equal width from the least value to the greatest; a single one where all values are equal. */
export function binsOf(sorted: Float64Array): Bin[] {
  if (sorted.length === 0) return [];
  const min = sorted[0]!;
  const max = sorted.at(-1)!;
  const width = (max - min) / binCount;
  if (width === 0 || width === Infinity) return [{ from: min, to: max, nodes: sorted.length }];
  const counts = new Uint32Array(binCount);
  for (const value of sorted) counts[Math.min(binCount - 1, Math.floor((value - min) / width))]! += 1;
  return Array.from(counts, (nodes, bin) => ({
    from: min + bin * width,
    to: bin === binCount - 1 ? max : min + (bin + 1) * width,
    nodes,
  }));
}
