/** Finds the result of a run's last job in the ledger's events and the scenario's calls. */
import type { BlobReader } from '../../../authoring/protocols/results/result.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import { decodeDataset, type Dataset } from '../../../ml/data/dataset.ts';
import type { TrainingResult } from '../../learning/result/training-result.ts';
import type { MarketEvents } from '../events.ts';
import type { RequesterOptions } from '../exchange/options.ts';
import { materialIn, type TableMaterial } from '../posting/material.ts';
import { fileOfState, marketMarks } from '../posting/model-file.ts';
import { identifyPost, type Form, type PostInput } from '../posting/operations.ts';
import { makeForm } from '../posting/planning.ts';
import { builtInForm } from '../posting/tasks.ts';
import { makeJobResult, scoreJobFile, type LeaseShare } from './job-result.ts';
import { adviseProviders } from './tuning.ts';

type Concluded = { job: string; name?: string | null; status: string; done: number | null; state: string | null };

const { isKind } = observing<
  MarketEvents & {
    'job-concluded': Concluded;
    'post-accepted': { job: string; name: string };
    'piece-posted': { job: string; piece: string };
  }
>();

/** A job of the ledger. Every validator reports its events, so they are kept by the number of their lease. */
type LedgerJob = { readonly first: string; readonly leases: Map<number, LeaseShare>; readonly rewinds: Set<number> };

/** A model's file with its result. */
export type Delivery = { readonly file: Uint8Array; readonly result: TrainingResult };

/** Follows the jobs of all requesters. */
export class ObservedJobs {
  readonly #nodes = new Map<string, NodeId>();
  readonly #jobs = new Map<string, LedgerJob>();
  readonly #pieces = new Map<string, Set<string>>();
  readonly #posts = new Map<string, PostInput | undefined>();
  #last: Concluded | undefined;

  /** `listPosts` gives the inputs of the calls of `market.post` at a node that it has not declined. */
  observe(observation: Observation, listPosts: (node: NodeId) => readonly PostInput[]): void {
    if (isKind(observation, 'post-accepted')) {
      const { job, name } = observation.data;
      const post = listPosts(observation.node).findLast((input) => identifyPost(input).name === name);
      this.#posts.set(job, post);
    } else if (isKind(observation, 'piece-posted')) {
      const { job, piece } = observation.data;
      this.#pieces.set(job, (this.#pieces.get(job) ?? new Set<string>()).add(piece));
    } else if (isKind(observation, 'job-concluded')) {
      const { state, done, status, job, name } = observation.data;
      // A crash between the save and the observation hides that a post was accepted.
      const isNamed = (input: PostInput): boolean => identifyPost(input).name === name;
      if (!this.#posts.has(job)) this.#posts.set(job, listPosts(observation.node).find(isNamed));
      const isWorse = status !== 'settled' && this.#last?.status === 'settled';
      if (state !== null && (done ?? 0) > 0 && !isWorse) this.#last = observation.data;
    } else this.#followLedger(observation);
  }

  #followLedger(observation: Observation): void {
    if (isKind(observation, 'member-joined')) this.#nodes.set(observation.data.account, observation.data.node);
    else if (isKind(observation, 'job-drafted')) {
      const { job, artifact: first } = observation.data;
      if (!this.#jobs.has(job)) this.#jobs.set(job, { first, leases: new Map(), rewinds: new Set() });
    } else if (isKind(observation, 'lease-ended')) {
      const { job, lease, worker, outcome, steps } = observation.data;
      const leases = this.#jobs.get(job)?.leases;
      if (leases?.has(lease) !== false) return;
      leases.set(lease, { provider: this.#nodes.get(worker) ?? worker, steps: outcome === 'paid' ? steps : 0 });
    } else if (isKind(observation, 'job-rewound')) {
      const { job, lease: first } = observation.data;
      const known = this.#jobs.get(job);
      if (known === undefined || known.rewinds.has(first)) return;
      known.rewinds.add(first);
      for (const [number, lease] of known.leases) if (number >= first) known.leases.set(number, { ...lease, steps: 0 });
    }
  }

  /** The state of the last job that has ended with steps. A settled job goes before any other. */
  get model(): string | null {
    return this.#last?.state ?? null;
  }

  /** Whether any provider's steps still count. */
  get hasContribution(): boolean {
    return [...this.#jobs.values()].some(({ leases }) => [...leases.values()].some(({ steps }) => steps > 0));
  }

  /** Undefined without such a job, and for a surrogate. */
  deliver(options: RequesterOptions, read: BlobReader): Delivery | undefined {
    const state = read(this.model ?? '');
    if (this.#last === undefined || state === undefined) return undefined;
    const { job, status, done, name } = this.#last;
    const post = this.#posts.get(job);
    const rows = name === undefined ? readWorkloadRows(state, options, read) : readPostedRows(post, options, read);
    const file = rows && fileOfState(state, rows.form, { [marketMarks.job]: job, [marketMarks.state]: this.model! });
    if (rows === undefined || file === undefined) return undefined;

    const pieces = [...(this.#pieces.get(job) ?? [job])].flatMap((id) => this.#jobs.get(id) ?? []);
    const advice = post && adviseProviders(post, rows.form.layers, options.tuning);
    const facts = {
      status,
      done: done!,
      hasMoved: pieces[0]?.first !== this.model,
      leases: pieces.flatMap(({ leases }) => [...leases.values()]),
      ...(advice && { advice }),
    };
    return { file, result: makeJobResult(facts, scoreJobFile(file, rows.test)) };
  }
}

type Rows = { readonly form: Form; readonly test: Dataset };

function readWorkloadRows(state: Uint8Array, options: RequesterOptions, read: BlobReader): Rows | undefined {
  const form = builtInForm(state);
  const bytes = read(options.test?.blob ?? '');
  if (form === null || bytes === undefined) return undefined;
  const test = decodeDataset(bytes, 'the test rows');
  // A cheater may have left a state of other shapes.
  const fits = form.inputs === test.channels * test.height * test.width && form.outputs === test.classes;
  return fits ? { form, test } : undefined;
}

function readPostedRows(post: PostInput | undefined, { tables }: RequesterOptions, read: BlobReader): Rows | undefined {
  const bytes = read(tables?.[post?.table ?? '']?.blob ?? '');
  if (post === undefined || bytes === undefined) return undefined;
  const material = materialIn(bytes) as TableMaterial;
  const test = decodeDataset(material.test.slice(), 'the test rows');
  return { form: makeForm(test, post, material.encoding), test };
}
