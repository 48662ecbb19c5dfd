/**
 * The child of a `WorkloadProcess` (workload-process.ts): prepares one workload, and repeats it whenever it is told to.
 *
 * A process of its own, so that no workload runs through code that another has warmed up, and so that
 * two revisions of the source can take turns. The file keeps its name because other revisions are started by it.
 */
import { profile } from './profile.ts';
import { repeatOnce, type Repetition } from './repetition.ts';
import { workloads } from './workloads.ts';

/** An order: repeat the workload, or write a profile of one run of it into a file. */
export type WorkloadOrder = { readonly order: 'repeat' } | { readonly order: 'profile'; readonly file: string };

export interface WorkloadAnswer {
  readonly repetition?: Repetition;
  /** The functions that took most time, with their shares. */
  readonly hottest?: readonly string[];
  /** Why there is no answer. */
  readonly refused?: string;
}

const [name, length] = process.argv.slice(2);
const prepared = workloads.find((workload) => workload.name === name)?.prepare(length === 'long');
prepared?.catch(() => {}); // The answer to the first order reports the error.

async function answerTo(order: WorkloadOrder): Promise<WorkloadAnswer> {
  try {
    const run = await prepared;
    if (run === undefined) return { refused: `there is no workload "${name}"` };
    if (order.order === 'repeat') return { repetition: await repeatOnce(run) };
    return { hottest: await profile(run, order.file) };
  } catch (error) {
    return { refused: error instanceof Error ? error.message : String(error) };
  }
}

process.on('message', (order: WorkloadOrder) => {
  void answerTo(order).then((answer) => process.send!(answer));
});
