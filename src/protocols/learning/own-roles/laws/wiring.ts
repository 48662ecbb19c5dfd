/**
 * The *wiring* of a run: the jobs from which a delivered model descends, and which of them has read which result.
 *
 * Only these jobs *count*. So an abandoned attempt, or a return to a checkpoint, is never held against a protocol.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { Job, JobValue, Lineage } from '../lineage.ts';

/** A message of an honest node that states a round, with the values that have the bytes of one of its fields. */
export interface Label {
  readonly node: NodeId;
  readonly role: string;
  readonly kind: string;
  readonly field: string;
  readonly round: number;
  readonly values: readonly JobValue[];
}

/** A job `deliver`. `line` names the node and its model. */
type Delivered = { readonly job: Job; readonly line: string; isSaved: boolean };

/** A node has at most this many deliveries under way. */
const unsavedMax = 256;

/** The counted jobs of a run. */
export interface Wiring {
  /** Those of honest nodes, the earliest first. */
  readonly jobs: readonly Job[];
  readonly counted: ReadonlySet<Job>;
  readonly labels: readonly Label[];
  /** All values with these bytes, whether they count or not. */
  listValues(bytes: string): readonly JobValue[];
}

/** A delivery stands if it has reached the disk, unless its node has later gone back to that round or an earlier one. */
function listStanding(deliveries: readonly Delivered[]): Job[] {
  return [...Map.groupBy(deliveries, ({ line }) => line).values()].flatMap((ofLine) => {
    const standing: Job[] = [];
    for (const { job } of ofLine.filter((one) => one.isSaved || one === ofLine.at(-1))) {
      while ((standing.at(-1)?.round ?? -1) >= job.round) standing.pop();
      standing.push(job);
    }
    return standing;
  });
}

/** Follows the deliveries and messages of one run. */
export class WiringWatch {
  readonly #lineage: Lineage;
  readonly #entriesMax: number;
  readonly #deliveries: Delivered[] = [];
  /** By node, its deliveries that have not reached the disk yet. */
  readonly #unsaved = new Map<NodeId, Delivered[]>();
  #labels = new Map<string, Label>();

  /** Beyond `entriesMax` deliveries or labels, the older half is forgotten. */
  constructor(lineage: Lineage, entriesMax: number) {
    this.#lineage = lineage;
    this.#entriesMax = entriesMax;
  }

  noteDelivery(job: Job, name: string): void {
    const delivery = { job, line: `${job.node} ${name}`, isSaved: false };
    if (this.#deliveries.push(delivery) > this.#entriesMax) this.#deliveries.splice(0, this.#entriesMax / 2);
    this.#unsaved.set(job.node, [...(this.#unsaved.get(job.node) ?? []).slice(-unsavedMax), delivery]);
  }

  noteSaved(node: NodeId, round: number): void {
    const unsaved = this.#unsaved.get(node) ?? [];
    // A delivery of this round before a crash is another job than the one whose save has ended.
    for (const ofLine of Map.groupBy(unsaved, ({ line }) => line).values()) {
      const delivery = ofLine.findLast(({ job }) => job.round === round);
      if (delivery !== undefined) delivery.isSaved = true;
    }
    this.#unsaved.set(
      node,
      unsaved.filter(({ job }) => job.round !== round),
    );
  }

  /** A message to several nodes is noted once. */
  noteLabel(label: Omit<Label, 'values'>, bytes: string): void {
    const key = `${label.node} ${label.kind} ${label.field} ${label.round} ${bytes}`;
    const values = this.#lineage.listValues(bytes);
    if (values.length === 0 || this.#labels.has(key)) return;
    this.#labels.set(key, { ...label, values: [values[0]!, values.at(-1)!] });
    if (this.#labels.size > this.#entriesMax) this.#labels = new Map([...this.#labels].slice(this.#entriesMax / 2));
  }

  read(): Wiring {
    const counted = new Set(listStanding(this.#deliveries));
    for (const { reads } of counted) for (const { value } of reads) counted.add(this.#lineage.findLastMaker(value));
    const jobs = this.#lineage.listJobs().filter((job) => job.isHonest && counted.has(job));
    return {
      jobs,
      counted,
      labels: [...this.#labels.values()],
      listValues: (bytes) => this.#lineage.listValues(bytes),
    };
  }
}

/** Whether the node that has made a value computes on with it. Such a value is a state, and no increment. */
export const isKeptByMaker = ({ job, readers }: JobValue): boolean =>
  readers.some((read) => read.job.node === job.node && read.job.kind !== 'compress');

/** Whether a job trains on its node's rows. */
export const isTraining = ({ kind, note }: Job): boolean =>
  kind === 'train' ||
  kind === 'fit' ||
  note?.settings.some(([slot, value]) => slot === 'on' && value === 'train') === true;

/** The kind of a job with its tag, such as `sum(momentum)`. Digits are left out, because they name a round or a node. */
export function nameFamily({ kind, note }: Job): string {
  const tag = note?.tag.replaceAll(/[^\p{L}]+/gu, '').slice(0, 64) ?? '';
  return tag === '' ? kind : `${kind}(${tag})`;
}

/** `the job stepped of round 7 at server-00` */
export const describeJob = (job: Job): string => `the job ${nameFamily(job)} of round ${job.round} at ${job.node}`;

/** `"momentum" of the job stepped of round 7 at server-00` */
export const describeValue = ({ slot, job }: JobValue): string =>
  job.observation === undefined ? 'the first weights' : `"${slot}" of ${describeJob(job)}`;
