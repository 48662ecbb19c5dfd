/** Compares the result of a merge with its honest updates. It keeps sums of the updates, and never the updates. */
import { median } from 'd3-array';
import type { NodeId } from '../../../kernel/ids.ts';
import type { MeasuredMerge } from '../../../scenario/merge-watch.ts';

/** One update of a merge, without its numbers. */
export interface Sender {
  readonly node: NodeId;
  readonly isAttacker: boolean;
  /** The number of rows that came with the update; undefined if the merge was told none. */
  readonly rows: number | undefined;
  /** What the update counts for in a mean. */
  readonly weight: number;
}

type MeasuredSender = Sender & { readonly squaredLength: number };

/** The figures of a merge that follow from its vectors. */
export type MergeFigures = Omit<MeasuredMerge, 'round' | 'node' | 'rule' | 'merges' | 'rows'>;

/** A variance below this share of the mean's squared length is what rounding to float32 leaves of equal updates. */
const roundingShare = 1e-14;

const addUp = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** The weighted sums of the honest updates and of the attackers' updates of one merge, or of a part of one. */
export class UpdateSums {
  readonly senders: MeasuredSender[] = [];
  readonly #honest: Float64Array;
  readonly #attackers: Float64Array;

  /** Only the first `length` numbers of an update count, because a strategy may append a report. */
  constructor(length: number) {
    this.#honest = new Float64Array(length);
    this.#attackers = new Float64Array(length);
  }

  add(sender: Sender, update: Float32Array): void {
    const sum = sender.isAttacker ? this.#attackers : this.#honest;
    const { weight } = sender;
    let squaredLength = 0;
    for (let index = 0; index < sum.length; index += 1) {
      const value = update[index]!;
      sum[index]! += weight * value;
      squaredLength += value * value;
    }
    this.senders.push({ ...sender, squaredLength });
  }

  addPart(part: UpdateSums): void {
    for (let index = 0; index < this.#honest.length; index += 1) {
      this.#honest[index]! += part.#honest[index]!;
      this.#attackers[index]! += part.#attackers[index]!;
    }
    for (const sender of part.senders) this.senders.push(sender);
  }

  /** Needs an update of each kind. Without a `result`, the weighted mean of all updates is the result. */
  compare(result?: Float32Array): MergeFigures {
    const honest = this.senders.filter(({ isAttacker }) => !isAttacker);
    const attackers = this.senders.filter(({ isAttacker }) => isAttacker);
    const honestWeight = addUp(honest.map(({ weight }) => weight));
    const totalWeight = addUp(this.senders.map(({ weight }) => weight));
    const squares = { mean: 0, result: 0, distance: 0 };
    let product = 0;
    for (let index = 0; index < this.#honest.length; index += 1) {
      const mean = this.#honest[index]! / honestWeight;
      const value = result?.[index] ?? (this.#honest[index]! + this.#attackers[index]!) / totalWeight;
      squares.mean += mean * mean;
      squares.result += value * value;
      squares.distance += (value - mean) * (value - mean);
      product += value * mean;
    }

    const meanSquare = addUp(honest.map(({ weight, squaredLength }) => weight * squaredLength)) / honestWeight;
    const variance = meanSquare - squares.mean;
    const lengths = attackers.map(({ squaredLength }) => Math.sqrt(squaredLength)).sort((a, b) => a - b);
    const productOfLengths = Math.sqrt(squares.mean) * Math.sqrt(squares.result);
    return {
      honestUpdates: honest.length,
      honestLength: median(honest, ({ squaredLength }) => Math.sqrt(squaredLength)) ?? Number.NaN,
      spread: variance > roundingShare * squares.mean ? Math.sqrt(variance) : 0,
      attackerUpdates: attackers.length,
      attackerLengthMin: lengths[0]!,
      attackerLengthMax: lengths.at(-1)!,
      distance: Math.sqrt(squares.distance),
      cosine: productOfLengths === 0 ? null : Math.max(-1, Math.min(1, product / productOfLengths)),
    };
  }
}

/**
 * The rows of a merge in which an attacker has claimed another number than it holds. A protocol may also weigh updates
 * by steps or by mixing weights, so the numbers count as claims only if each honest sender has stated its rows.
 */
export function findFalseRows(senders: readonly Sender[], held: ReadonlyMap<NodeId, number>): MeasuredMerge['rows'] {
  const honest = senders.filter(({ node, isAttacker }) => !isAttacker && held.has(node));
  const attackers = senders.filter(({ node, isAttacker }) => isAttacker && held.has(node));
  const isTrue = ({ node, rows }: Sender): boolean => rows === held.get(node);
  if (honest.length === 0 || !honest.every(isTrue) || attackers.every(isTrue)) return undefined;
  return {
    claimed: addUp(attackers.map(({ rows = 0 }) => rows)),
    held: addUp(attackers.map(({ node }) => held.get(node)!)),
    honest: addUp(honest.map(({ rows = 0 }) => rows)),
  };
}
