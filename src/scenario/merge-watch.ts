/**
 * Follows the merges of a training, to report what attackers have sent and how it affected the result.
 *
 * A watch only reads the inputs and the answers of tasks, and so changes no trace. The system that trains supplies the
 * watch.
 */
import type { TaskAnswer, TaskRunner } from '../host/task-runner.ts';
import type { Value } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { TaskContext, TaskDefinition } from '../kernel/node/tasks.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';

/** One merge of honest updates with attackers' updates. All lengths and distances are Euclidean. */
export interface MeasuredMerge {
  readonly round: number;
  readonly node: NodeId;
  /** The name of the rule or its file, or `sum` for the job of that name. */
  readonly rule: string;
  /**
   * How many different merges of this round had an attacker's update. The other fields describe the merge whose result
   * was furthest from its honest mean.
   */
  readonly merges: number;
  readonly honestUpdates: number;
  /** The median of the lengths of the honest updates. */
  readonly honestLength: number;
  /** The root mean square of the distances of the honest updates from their mean. */
  readonly spread: number;
  readonly attackerUpdates: number;
  readonly attackerLengthMin: number;
  readonly attackerLengthMax: number;
  /** The distance of the result from the honest mean. */
  readonly distance: number;
  /** The cosine of the angle between the result and the honest mean; null if either vector is 0. */
  readonly cosine: number | null;
  /** Present if an attacker has claimed another number of rows than it holds. Each number is a total. */
  readonly rows?: { readonly claimed: number; readonly held: number; readonly honest: number };
}

/** What a watch has seen of a whole run. */
export interface RunMerges {
  /** The number of rounds in which any merge has succeeded. */
  readonly mergedRounds: number;
  /** The reason of the first failed merge. */
  readonly firstFailure?: string;
  /** One merge for each round in which updates of attackers were merged, in the order of the rounds. */
  readonly rounds: readonly MeasuredMerge[];
  /** How many updates of attackers were refused before any rule saw them, by the reason. */
  readonly refused: readonly { readonly reason: string; readonly updates: number }[];
  /** One sentence for each thing that could not be measured. */
  readonly notes: readonly string[];
  /** The rule that the scenario names, if no role has applied it. */
  readonly unusedRule?: string;
}

/** A task whose answer a node has taken. */
export interface AnsweredTask {
  readonly node: NodeId;
  readonly task: TaskDefinition;
  readonly input: Value;
  readonly answer: TaskAnswer;
}

/** Follows one run. */
export interface MergeWatch {
  /** `read` gives the blobs of the task's input and of its answer, but only during this call. */
  see(answered: AnsweredTask, read: TaskContext['read']): void;
  end(): RunMerges;
}

/** The first round in which each attacker attacks. Before that round, its updates count as honest. */
export type FirstAttackRounds = ReadonlyMap<NodeId, number>;

/** A runner that shows each answer of `runner` to a watch, once. */
export function watchRunner(runner: TaskRunner, blobs: BlobStore, watch: MergeWatch): TaskRunner {
  return {
    clear: (node) => runner.clear?.(node),
    begin(task, input, caller, asker) {
      const job = runner.begin(task, input, caller, asker);
      let isSeen = false;
      return {
        ready: () => job.ready(),
        answer() {
          const answer = job.answer();
          if (answer === undefined || isSeen) return answer;
          isSeen = true;
          watch.see({ node: asker?.node ?? '', task, input, answer }, (ref) => blobs.get(ref));
          return answer;
        },
      };
    },
  };
}
