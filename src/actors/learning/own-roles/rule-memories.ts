/**
 * The memories that a user's rule has left after the latest merges of one node. docs/compatibility.md lists the record.
 *
 * A role may repeat a round, go back to its last saved model after a restart, or merge several models side by side. So
 * the node keeps the memory after each merge, and a new merge continues from the merge that led to it.
 */
import type { JobContext, JobStep } from '../../../authoring/actors/jobs.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { warnOnce } from '../../../kernel/user-code/user-calls.ts';
import type { Vector } from '../../../protocols/learning/own-roles/vector.ts';
import { identifyTraining, refuseOtherTraining } from './delivery-records.ts';
import { changeMemory, readMemory, trainingOf, type SavedField } from './job-runner.ts';

/** One merge: the SHA-256 of the weights that it took and gave, and the memory after it, which is null if empty. */
type RememberedMerge = {
  readonly round: number;
  readonly took: string;
  readonly gave: string;
  readonly memory: BlobRef | null;
};

type RuleMemories = {
  readonly training: string;
  /** The lowest round that has left a memory. Before that round, the memory was empty. */
  readonly firstRound: number;
  readonly merges: readonly RememberedMerge[];
};

type Merge = { readonly round: number; readonly weights: Vector };

/** The 1 is the version of the record's format. */
const savedField: SavedField = { key: '1/rule-memories', field: 'ruleMemories' };

const mergesMax = 32;

const readRuleMemories = (context: JobContext): RuleMemories | undefined =>
  readMemory<{ readonly ruleMemories?: RuleMemories }>(context).ruleMemories;

/** The memory from which a merge continues; null if the memory is empty. */
export function findRuleMemory(context: JobContext, { round, weights }: Merge): BlobRef | null {
  const { firstRound = Infinity, merges = [] } = readRuleMemories(context) ?? {};
  // A merge of this round that took the same weights is an earlier attempt, which must not count twice.
  const earlierMerges = merges.filter(
    (merge) => merge.round < round || (merge.round === round && merge.took !== weights.blob),
  );
  const precedingMerge =
    earlierMerges.findLast(({ gave }) => gave === weights.blob) ??
    earlierMerges.findLast((merge) => merge.round < round);
  if (precedingMerge !== undefined || round <= firstRound) return precedingMerge?.memory ?? null;

  const oldestMerge = merges[0]!;
  const subject = "the rule's memory counts some rounds twice";
  warnOnce(
    `${subject}: ${context.self} merges round ${round} again, and its oldest memory is from after round ` +
      `${oldestMerge.round}. Save the model more often, so that the node goes back fewer rounds`,
    subject,
  );
  return oldestMerge.memory;
}

/** The latest merges whose memories together fit one record. */
function keepLatest(merges: readonly RememberedMerge[]): readonly RememberedMerge[] {
  const keptMerges = merges.slice(-mergesMax);
  const countBytes = (): number => keptMerges.reduce((sum, { memory }) => sum + (memory?.bytes ?? 0), 0);
  while (keptMerges.length > 2 && countBytes() > limits.recordBytesMax) keptMerges.shift();
  return keptMerges;
}

/**
 * Keeps the memory after a merge, and returns the field that the job must save; undefined for a rule without a memory.
 */
export function keepRuleMemory(
  step: JobStep,
  { round, weights }: Merge,
  result: { readonly weights: Vector; readonly memory?: BlobRef | undefined },
): SavedField | undefined {
  const previousMemories = readRuleMemories(step.state);
  if (previousMemories === undefined && result.memory === undefined) return undefined;
  const { firstRound = round, merges = [] } = previousMemories ?? {};
  const merge = { round, took: weights.blob, gave: result.weights.blob, memory: result.memory ?? null };
  const ruleMemories: RuleMemories = {
    training: identifyTraining(trainingOf(step.state)),
    firstRound: Math.min(firstRound, round),
    merges: keepLatest([...merges, merge]),
  };
  changeMemory(step, { ruleMemories });
  return savedField;
}

/** Restores the memories from a node's disk at its start. Throws if they belong to another training. */
export function recallRuleMemories(step: JobStep, records: ValueMap): void {
  const ruleMemories = records[savedField.key] as RuleMemories | undefined;
  if (ruleMemories === undefined) return;
  if (ruleMemories.training !== identifyTraining(trainingOf(step.state))) refuseOtherTraining("a rule's memory");
  changeMemory(step, { ruleMemories });
}
