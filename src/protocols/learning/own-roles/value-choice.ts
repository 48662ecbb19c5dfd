/**
 * Decides which value a job has read, where several jobs have made the same bytes (lineage.ts). The choice is the one
 * that a sound protocol would have made, so equal bytes never look like a bug.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Job, JobValue } from './lineage.ts';

/** Two factors that differ by less than this count as equal. */
export const tolerance = 1e-6;

/** Whether a value is a model or a multiple of a model, and not a change. */
export const isModel = ({ start }: Pick<JobValue, 'start'>): boolean => Math.abs(start) > tolerance;

/** What is known of one input of a job. */
export interface Wish {
  readonly node: NodeId;
  readonly role: string;
  readonly round: number;
  /** The kind of the job. */
  readonly kind: string;
  readonly tag: string;
  /** The sender, if the role has named one. */
  readonly from?: NodeId | null;
  /** A node that an own job is given beside the input. It may be the sender, or only whom a kept value is about. */
  readonly beside?: NodeId | null;
  /** Whether the job uses the input as a model or as a change; absent if that is unknown. */
  readonly isModel?: boolean;
  /** Whether the input is an item of a list. Any other input is most likely the node's own state. */
  readonly isItem: boolean;
  /** The values that are other inputs of the same job. */
  readonly taken: ReadonlySet<JobValue>;
}

/** Whether its job has computed a value. A merge of one part, for example, only passes that part on. */
const isOriginal = ({ job, bytes }: JobValue): boolean => job.reads.every(({ value }) => value.bytes !== bytes);

/** Whether a job is an attempt at this step. */
const isSameStep = (job: Job, { node, round, kind, tag }: Pick<Wish, 'node' | 'round' | 'kind' | 'tag'>): boolean =>
  job.node === node && job.round === round && job.kind === kind && (job.note?.tag ?? '') === tag;

/** Each preference decides only among the values that the earlier ones have left. */
const preferences: readonly ((value: JobValue, wish: Wish) => boolean)[] = [
  ({ job }, { from }) => job.node === from,
  (value, wish) => isModel(value) === wish.isModel,
  // An earlier attempt at the same step may have passed its input on. Sums without tags may follow one another.
  ({ job }, wish) => !isSameStep(job, wish) || (wish.kind === 'sum' && wish.tag === ''),
  (value, { taken }) => !taken.has(value),
  ({ job }) => !job.isSuperseded,
  ({ job }, { node, isItem, beside = null }) => (!isItem || beside !== null) && job.node === node,
  ({ job }, { beside }) => job.node === beside,
  ({ job }, { round }) => job.round <= round,
  // Peers keep copies of each other's values, whereas a server that passes its model on has begun a new round with it.
  (value, { node, role }) =>
    value.job.node === node ||
    (value.job.role !== role && !['train', 'fit'].includes(value.job.kind)) ||
    isOriginal(value),
  ({ readers }, { node, round, isItem }) =>
    isItem && readers.every(({ job }) => job.node !== node || job.round === round),
];

/** `candidates` have equal bytes, and the one that was made last comes last. */
export function chooseValue(candidates: readonly JobValue[], wish: Wish): JobValue | undefined {
  let left = candidates;
  for (const prefers of preferences) {
    if (left.length <= 1) return left[0];
    const preferred = left.filter((value) => prefers(value, wish));
    if (preferred.length > 0) left = preferred;
  }
  const round = Math.max(...left.map(({ job }) => job.round));
  const newest = left.filter(({ job }) => job.round === round);
  const own = newest.filter(({ job }) => job.node === wish.node);
  const likeliest = own.length > 0 ? own : newest;
  return likeliest.findLast(isOriginal) ?? likeliest.at(-1);
}

/**
 * Chooses the terms of a sum. If the first weights are zeros, a term may be a model or a change. The sum is then read
 * as one of models, as a model plus changes, or as one of changes, whichever first gives a model or a change.
 */
export function chooseTerms(
  terms: readonly (readonly [candidates: readonly JobValue[], factor: number])[],
  reader: Pick<Wish, 'node' | 'role' | 'round' | 'tag'>,
): (JobValue | undefined)[] {
  const choose = (isModelAt: (place: number) => boolean): (JobValue | undefined)[] => {
    const taken = new Set<JobValue>();
    return terms.map(([candidates], place) => {
      const value = chooseValue(candidates, { ...reader, kind: 'sum', taken, isItem: true, isModel: isModelAt(place) });
      if (value !== undefined) taken.add(value);
      return value;
    });
  };
  const isWhole = (values: readonly (JobValue | undefined)[]): boolean => {
    const start = values.reduce((sum, value, place) => sum + terms[place]![1] * (value?.start ?? 0), 0);
    return Math.abs(start) < tolerance || Math.abs(start - 1) < tolerance;
  };

  const ofModels = choose(() => true);
  if (isWhole(ofModels)) return ofModels;
  const base = terms.findIndex(([, factor]) => factor === 1);
  const ofOneModel = choose((place) => place === base);
  return isWhole(ofOneModel) ? ofOneModel : choose(() => false);
}
