/**
 * The lineage of a run: which job has made each value, and which jobs have read it. The laws, `why` and the learners'
 * shares of a model all rest on it.
 *
 * A value is known by the job that made it. Roles pass values on by their bytes, and several jobs may give equal bytes,
 * as when two learners have equal rows. value-choice.ts then decides which of them a job has read.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import type { Counts, WiringNote } from './laws/notes.ts';
import type { JobDone, MadeVector, VectorTerm } from './observations.ts';
import { chooseTerms, chooseValue, type Wish } from './value-choice.ts';

/** A `Vector`, `Tensors` or `Packed` that a job has made. */
export interface JobValue {
  readonly id: number;
  /** The short name of its bytes. */
  readonly bytes: string;
  readonly job: Job;
  /** The field of the job's event. */
  readonly slot: string;
  /** The value is the sum of these terms. Undefined if the arithmetic is not Orrery's, or a term is unknown. */
  terms: readonly Term[] | undefined;
  /** Whether the value is an update that the job has trained. */
  readonly isTrained: boolean;
  /** The factor of the first weights: 1 for a model, and 0 for a change. Any result of an own job may be a model. */
  start: number;
  /** Whether `start` is open, because first weights of zeros give a model the bytes of a change. */
  isStartOpen: boolean;
  readers: Read[];
}

/** A value with its factor in a sum, and the node that is said to have sent it. */
export type Term = { readonly value: JobValue; readonly factor: number; readonly from: NodeId | null };

/** One input of a job. `slot` is the path of its field, with `[]` for a place in a list. */
export type Read = { readonly job: Job; readonly slot: string; readonly value: JobValue; readonly counts?: Counts };

/** A job that a node repeats with the same input is one job. */
export interface Job {
  /** Jobs are numbered in the order in which they first end. */
  readonly id: number;
  readonly node: NodeId;
  readonly role: string;
  readonly isHonest: boolean;
  readonly kind: string;
  readonly round: number;
  readonly note: WiringNote | undefined;
  /** Its first `job-done`. Undefined for first weights, which every node can have. */
  readonly observation: Observation | undefined;
  reads: readonly Read[];
  /** Whether it has read something that no job has made, such as the result of a user's own task. */
  readonly hasUnknownInput: boolean;
  /** The values under `made` of its `job-done` come first. */
  readonly results: JobValue[];
  times: number;
  /** Whether its node has since ended another attempt at the same step. */
  isSuperseded: boolean;
}

const nobody: Omit<Job, 'results'> = {
  id: -1,
  node: '',
  role: '',
  isHonest: true,
  kind: 'draw',
  round: 0,
  note: undefined,
  observation: undefined,
  reads: [],
  hasUnknownInput: false,
  times: 0,
  isSuperseded: false,
};

/** Of more values with equal bytes, the earliest are no longer found. That is two rounds of 1,000 learners. */
const equalValuesMax = 2_048;

/** The fields of the events of Orrery's jobs, in the order of `made`. */
const slotsOfMade: Readonly<Record<string, readonly string[]>> = {
  train: ['update'],
  fit: ['update', 'weights'],
  merge: ['update', 'weights'],
  compress: ['packed'],
};

type Input = Pick<Read, 'slot' | 'counts'> & { readonly bytes: string; readonly value: JobValue | undefined };

/** The factor of each input of a `sum` or a `merge`. The first input of a merge are its weights. */
function listFactors(kind: string, [result]: readonly MadeVector[]): number[] {
  if (kind === 'sum') return result!.terms.map(([, factor]) => factor);
  return kind === 'merge' ? [1, ...result!.terms.flatMap(([, factor, from]) => (from === null ? [] : factor))] : [];
}

/** The jobs and values of one run. */
export class Lineage {
  /** In the order of their ids. */
  #jobs = new Map<string, Job>();
  readonly #values = new Map<string, JobValue[]>();
  /** The last attempt at each step. */
  readonly #attempts = new Map<string, Job>();
  readonly #sizeMax: number;
  #size = 0;
  #jobCount = 0;
  #valueCount = 0;

  /** Beyond `sizeMax` inputs and results, the older half of the jobs is forgotten. */
  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  /** Whether the run has exceeded the bound, so that a value may be unknown although a job has made it. */
  get hasForgotten(): boolean {
    return this.#jobs.size < this.#jobCount;
  }

  /** The jobs that are remembered, the earliest first. */
  listJobs(): Job[] {
    return [...this.#jobs.values()];
  }

  /** All remembered values with these bytes, the earliest first. */
  listValues(bytes: string): readonly JobValue[] {
    return this.#values.get(bytes) ?? [];
  }

  /** The job that counts for a value. An attempt that was repeated counts only for bytes that no other job has made. */
  findLastMaker({ bytes, slot, job }: JobValue): Job {
    // The tag of an own job may name its attempt, but that of a sum tells steps apart.
    const isAttempt = ({ job: other }: JobValue): boolean =>
      other.node === job.node &&
      other.round === job.round &&
      other.kind === job.kind &&
      (job.kind !== 'sum' || other.note?.tag === job.note?.tag);
    const equal = this.listValues(bytes);
    const last = equal.findLast((other) => other.slot === slot && isAttempt(other))?.job ?? job;
    return last.isSuperseded ? (equal.findLast((other) => !other.job.isSuperseded)?.job ?? last) : last;
  }

  /** Enters weights that hold no training of this run. */
  addFirstWeights(bytes: string): JobValue {
    const known = this.listValues(bytes).find(({ job }) => job.observation === undefined);
    return known ?? this.#addValue({ ...nobody, results: [] }, { bytes, slot: 'weights', terms: [], start: 1 });
  }

  /** Enters the job that an observation of `job-done` ends. */
  add(observation: Observation, { job: kind, round, made }: JobDone, note?: WiringNote): Job {
    if (kind === 'draw') return this.addFirstWeights(made[0]!.name).job;
    const { node, role, honest: isHonest } = observation;
    const inputs = this.#findInputs({ node, role, round, tag: note?.tag ?? '' }, kind, made, note);
    const given = note?.gives.filter(([, bytes]) => made.every(({ name }) => name !== bytes)) ?? [];
    const resultBytes = [...made.map(({ name }) => name), ...given.map(([, bytes]) => bytes)];

    // The order of a list is left out, so that a sum in another order is the same job, although it rounds otherwise.
    const factors = listFactors(kind, made);
    const sources = inputs.map(
      ({ slot, bytes, value, counts }, place) =>
        `${slot} ${value?.id ?? bytes} ${factors[place] ?? JSON.stringify(counts)}`,
    );
    const key = JSON.stringify([node, kind, round, sources.sort(), note?.tag, note?.settings ?? resultBytes]);
    const earlier = this.#jobs.get(key);
    if (earlier !== undefined) {
      earlier.times += 1;
      this.#noteAttempt(earlier);
      for (const [place, value] of earlier.results.entries()) this.#enter(resultBytes[place] ?? value.bytes, value);
      return earlier;
    }

    const hasUnknownInput = inputs.some(({ value }) => value === undefined);
    const facts = { node, role, isHonest, kind, round, note, observation, hasUnknownInput };
    const job: Job = { ...facts, id: this.#jobCount, reads: [], results: [], times: 1, isSuperseded: false };
    this.#noteAttempt(job);
    job.reads = inputs.flatMap(({ slot, value, counts = {} }) =>
      value === undefined ? [] : [{ job, slot, value, counts }],
    );
    for (const read of job.reads) read.value.readers.push(read);
    for (const [place, vector] of made.entries()) this.#addMade(job, vector, place, inputs);
    for (const [slot, bytes] of given) this.#addValue(job, { bytes, slot, terms: undefined, start: 1 });

    this.#jobs.set(key, job);
    this.#jobCount += 1;
    this.#size += 1 + job.reads.length + job.results.length;
    if (this.#size > this.#sizeMax) this.#forgetOlderHalf();
    return job;
  }

  /** Sums without tags may be different steps of one round. */
  #noteAttempt(job: Job): void {
    const { node, kind, round, note } = job;
    if (kind === 'sum' && !note?.tag) return;
    const step = `${node} ${kind} ${round} ${note?.tag}`;
    const before = this.#attempts.get(step);
    if (before !== undefined) before.isSuperseded = true;
    job.isSuperseded = false;
    this.#attempts.set(step, job);
  }

  /** The inputs of `merge` and `sum` are their terms, in that order. The parts that a rule has left out are none. */
  #findInputs(
    reader: Pick<Wish, 'node' | 'role' | 'round' | 'tag'>,
    kind: string,
    made: readonly MadeVector[],
    note?: WiringNote,
  ): Input[] {
    const taken = new Set<JobValue>();
    const read = (slot: string, bytes: string, wish: Pick<Wish, 'from' | 'beside' | 'isModel'>): Input => {
      const value = chooseValue(this.listValues(bytes), {
        ...reader,
        ...wish,
        kind,
        taken,
        isItem: slot.includes('[]'),
      });
      if (value === undefined) return { slot, bytes, value };
      taken.add(value);
      if (wish.isModel === true && value.isStartOpen) Object.assign(value, { start: 1, isStartOpen: false });
      return { slot, bytes, value };
    };

    if (kind === 'sum') {
      const { terms } = made[0]!;
      const candidates = terms.map(([bytes, factor]) => [this.listValues(bytes), factor] as const);
      return chooseTerms(candidates, reader).map((value, place) => ({
        slot: 'terms[]',
        bytes: terms[place]![0],
        value,
      }));
    }
    if (kind === 'merge') {
      const { terms } = made[0]!;
      // A whole model is followed by a term without a sender, which subtracts the weights of the merge.
      const readPart = ([bytes, , from]: VectorTerm, place: number): Input[] =>
        from === null ? [] : [read('updates[]', bytes, { from, isModel: terms[place + 1]?.[2] === null })];
      return [read('weights', made[1]!.terms[0]![0], { isModel: true }), ...terms.flatMap(readPart)];
    }
    const takesModel = ['train', 'fit', 'deliver'].includes(kind);
    const ofTerms = made.flatMap(({ terms }) =>
      terms.slice(0, 1).map(([bytes, , from]) => ['', bytes, from, {}] as const),
    );
    return (note?.takes ?? ofTerms).map(([slot, bytes, from, counts]) => ({
      ...read(slot, bytes, { beside: from, ...(takesModel && { isModel: true }) }),
      counts,
    }));
  }

  #addMade(job: Job, { name: bytes, terms: named, isTrained }: MadeVector, place: number, inputs: Input[]): void {
    const hasPlaces = place === 0 && (job.kind === 'sum' || job.kind === 'merge');
    const items = inputs.filter(({ slot }) => slot !== 'weights').values();
    const find = ([name, , from]: VectorTerm, index: number): JobValue | undefined => {
      if (hasPlaces) return job.kind === 'merge' && from === null ? inputs[0]!.value : items.next().value!.value;
      // The weights of a merge or a training are its input plus its own first result.
      return index > 0 ? job.results[0] : inputs.find((input) => input.bytes === name)?.value;
    };
    const terms = named.map((term, index) => ({ value: find(term, index), factor: term[1], from: term[2] }));
    const slot = slotsOfMade[job.kind]?.[place] ?? 'vector';
    if (!terms.every((term): term is Term => term.value !== undefined)) {
      return void this.#addValue(job, { bytes, slot, terms: undefined, start: NaN });
    }

    const start = terms.reduce((sum, { value, factor }) => sum + factor * value.start, 0);
    const isOpen = (value: JobValue): boolean =>
      value.isStartOpen || this.listValues(value.bytes).some((other) => other.start !== value.start);
    const isStartOpen = job.kind === 'sum' && terms.some(({ value }) => isOpen(value));
    this.#addValue(job, { bytes, slot, terms, start, isTrained, isStartOpen });
  }

  #addValue(job: Job, parts: Pick<JobValue, 'bytes' | 'slot' | 'terms' | 'start'> & Partial<JobValue>): JobValue {
    const value = { id: this.#valueCount, job, isTrained: false, isStartOpen: false, readers: [], ...parts };
    this.#valueCount += 1;
    job.results.push(value);
    this.#enter(value.bytes, value);
    return value;
  }

  #enter(bytes: string, value: JobValue): void {
    const equal = this.#values.get(bytes);
    if (equal === undefined) return void this.#values.set(bytes, [value]);
    // A repeated job has made its value again, which is then the latest.
    if (value.job.times > 1 && equal.includes(value)) equal.splice(equal.indexOf(value), 1);
    if (equal.push(value) > equalValuesMax) equal.splice(1, 1);
  }

  /** A value of a forgotten job stays known while a remembered job reads it. */
  #forgetOlderHalf(): void {
    const entries = [...this.#jobs];
    const forgotten = entries.splice(0, Math.ceil(entries.length / 2));
    const lastId = forgotten.at(-1)![1].id;
    this.#jobs = new Map(entries);
    for (const [step, { id }] of this.#attempts) if (id <= lastId) this.#attempts.delete(step);
    for (const [, job] of forgotten) {
      this.#size -= 1 + job.reads.length + job.results.length;
      job.reads = [];
      for (const value of job.results) value.terms = undefined;
    }
    for (const [bytes, values] of this.#values) {
      for (const value of values) value.readers = value.readers.filter(({ job }) => job.id > lastId);
      const kept = values.filter(({ job, readers }) => job.id > lastId || job.id < 0 || readers.length > 0);
      if (kept.length === 0) this.#values.delete(bytes);
      else this.#values.set(bytes, kept);
    }
  }
}
