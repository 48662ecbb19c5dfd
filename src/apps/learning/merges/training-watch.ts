/**
 * Finds the merges of a training among the tasks of a run, and measures those that have an update of an attacker.
 *
 * Most tasks show their updates in their input, and the rule's result in their answer. The others are run again
 * (repeat-merge.ts). What an attacker merges itself is left out, because no honest node need use it.
 */
import { isOwnJob } from '../../../actors/learning/adversaries/own-training.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TaskContext } from '../../../kernel/node/tasks.ts';
import { forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { parameterCount, type Model } from '../../../ml/models/models.ts';
import { computeUpdate } from '../../../ml/models/tensor-kinds.ts';
import type { OwnJobInput } from '../../../ml/own-jobs/job-input.ts';
import { countRows } from '../../../ml/own-jobs/job-task.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { takesEachUpdate } from '../../../ml/strategies/strategy.ts';
import { readPart, type Combined, type CombineInput } from '../../../ml/tasks/combine-task.ts';
import { readUpdate } from '../../../ml/tasks/compressed-updates.ts';
import { readVector } from '../../../ml/tasks/task-blobs.ts';
import type { MergeInput, MergeSumsInput, UpdatesInput } from '../../../ml/tasks/task-inputs.ts';
import type { AnsweredTask, FirstAttackRounds, MergeWatch, RunMerges } from '../../../scenario/merge-watch.ts';
import { MergeLog } from './merge-log.ts';
import { repeatMerges } from './repeat-merge.ts';
import { findFalseRows, UpdateSums, type Sender } from './update-sums.ts';

/** A task that has succeeded. Orrery's own roles and jobs have made its input, and the task has checked it. */
interface Done<Input = ValueMap, Result = ValueMap> {
  readonly answered: AnsweredTask;
  readonly node: NodeId;
  readonly input: Input;
  readonly result: Result;
  readonly context: TaskContext;
}

type Inspected = {
  readonly sum?: BlobRef | null;
  readonly refused: readonly { readonly worker: NodeId; readonly reason: string }[];
};
type SumInput = { readonly model: Model; readonly terms: readonly { factor: number; vector: BlobRef }[] };
type Place = { readonly round: number; readonly node: NodeId; readonly rule: string };

/** A slow node may use what was made this many rounds before the latest. Older notes are dropped. */
const keptRounds = { metadata: 16, sums: 1 };

/** The tasks that merge, but for a user's own jobs. */
const mergingTasks: ReadonlySet<string> = new Set(
  ['merge', 'merge-sums', 'merge-totals', 'combine', 'apply-buffer', 'gossip-mix'].map((name) => `learning/${name}`),
);

const nameRule = (rule: AggregationRule): string => (rule.name === 'file' ? rule.file : rule.name);

/** Values by a key, each of which is dropped some rounds after its own. */
class RecentMap<Item extends { readonly round: number }> extends Map<string, Item> {
  dropBefore(round: number): void {
    for (const [key, item] of this) if (item.round < round) this.delete(key);
  }
}

/** Follows one run of a training. */
export class TrainingWatch implements MergeWatch {
  readonly #attackers: FirstAttackRounds;
  readonly #log = new MergeLog();
  readonly #heldRows = new Map<NodeId, number>();
  /** By sender and blob, the round of each update that an aggregator has inspected. Not every merge is told its round. */
  readonly #inspected = new RecentMap<{ readonly round: number }>();
  /** By the blob of a member's sum, the updates in it. */
  readonly #parts = new RecentMap<{ readonly round: number; readonly sums: UpdateSums }>();
  /** By its blob, who has computed a vector, and whether as an update. */
  readonly #made = new RecentMap<{ readonly round: number; readonly node: NodeId; readonly isUpdate: boolean }>();
  /** The merges that were seen. The members of a committee repeat their leader's. */
  readonly #seen = new RecentMap<{ readonly round: number }>();
  #latestRound = 0;

  constructor(attackers: FirstAttackRounds) {
    this.#attackers = attackers;
  }

  see(answered: AnsweredTask, read: TaskContext['read']): void {
    const { node, task, input, answer } = answered;
    if ('refused' in answer) {
      if (mergingTasks.has(task.name) && !this.#attackers.has(node)) this.#log.addFailure(answer.refused);
      return;
    }
    if (!task.name.startsWith('learning/') && !isOwnJob(task.name)) return;

    const write = (): never => {
      throw new Error('a watch writes no blob');
    };
    const done = { answered, node, input, result: answer.result ?? {}, context: { read, write } };
    try {
      this.#follow(done as unknown as Done<never, never>);
    } catch (error) {
      // These figures only explain a run, so trouble with them must not change its verdict.
      const reason = error instanceof Error ? error.message : String(error);
      this.#log.addNote(`The task ${task.name} could not be measured: ${reason.replace(/\.$/u, '')}.`);
    }
  }

  end(): RunMerges {
    return this.#log.end();
  }

  #follow(done: Done<never, never>): void {
    const { name } = done.answered.task;
    if (isOwnJob(name)) return this.#followOwnJob(done);
    switch (name) {
      case 'learning/train':
      case 'learning/train-privately':
        return this.#noteTraining(done);
      case 'learning/forge':
      case 'learning/forge-parts':
      case 'learning/forge-packed':
        return this.#noteMade(done, { givesUpdate: name === 'learning/forge' && !('origin' in (done as Done).input) });
      case 'learning/inspect-updates':
      case 'learning/sum-updates':
        return this.#followPart(done);
      case 'learning/merge-sums':
        return this.#followSums(done);
      case 'learning/merge':
        return this.#followMerge(done);
      case 'learning/merge-totals':
        return this.#followSecureSum(done);
      case 'learning/combine':
        return this.#followCombination(done);
      case 'learning/sum-vectors':
        return this.#followVectorSum(done);
      case 'learning/apply-buffer':
      case 'learning/gossip-mix':
        return this.#followBufferOrGossip(done);
      default:
    }
  }

  #enterRound(round: number): void {
    if (round <= this.#latestRound) return;
    this.#latestRound = round;
    this.#parts.dropBefore(round - keptRounds.sums);
    for (const recent of [this.#inspected, this.#made, this.#seen]) recent.dropBefore(round - keptRounds.metadata);
  }

  #attacks(node: NodeId, round: number): boolean {
    return round >= (this.#attackers.get(node) ?? Infinity);
  }

  /** Only the mean weighs an update by its rows, so only then is the honest mean weighted. */
  #makeSender(node: NodeId, rows: number | undefined, { round, rule }: Omit<Place, 'node'>): Sender {
    return { node, rows, isAttacker: this.#attacks(node, round), weight: rule === 'mean' ? (rows ?? 1) : 1 };
  }

  /** Counts a merge, and says whether to measure it: an honest node has made it, and nobody has before. */
  #admit({ round, node }: Omit<Place, 'rule'>, senders: readonly NodeId[], identity: Value): boolean {
    this.#enterRound(round);
    this.#log.countMerge(round);
    if (this.#attacks(node, round) || !senders.some((sender) => this.#attacks(sender, round))) return false;

    const key = JSON.stringify([round, identity]);
    const isNew = !this.#seen.has(key);
    this.#seen.set(key, { round });
    return isNew;
  }

  #measure(place: Place, sums: UpdateSums, result?: Float32Array): void {
    const { senders } = sums;
    if (!senders.some(({ isAttacker }) => isAttacker)) return;
    if (senders.every(({ isAttacker }) => isAttacker)) {
      return this.#log.addNote('Some merges had only updates of attackers, and so no honest mean to compare with.');
    }
    const figures = sums.compare(result);
    if (!Number.isFinite(figures.distance + figures.spread)) throw new Error('its result is not finite');
    const rows = findFalseRows(senders, this.#heldRows);
    this.#log.addMeasured({ ...place, ...figures, ...(rows && { rows }) });
  }

  // What the learners make.

  #noteTraining(done: Done): void {
    const { node, input, result } = done;
    // An attacker without data is told what to claim, and trains nothing.
    const rows = input['claimedSamples'] === undefined ? result['samples'] : 0;
    if (typeof rows === 'number') this.#heldRows.set(node, rows);
    this.#noteMade(done, { givesUpdate: true });
  }

  #noteMade({ node, input, result }: Done, { givesUpdate }: { readonly givesUpdate: boolean }): void {
    if (this.#attackers.size === 0) return;
    const round = Number(input['round'] ?? this.#latestRound);
    const update = givesUpdate ? (result['update'] as BlobRef | undefined) : undefined;
    if (givesUpdate && !this.#attackers.has(node)) this.#enterRound(round);
    forEachBlobRef(result, ({ blob }) => {
      // An attacker may send a copy of an honest update, which stays that of its honest maker.
      if (this.#attackers.has(node) && this.#made.get(blob)?.round === round) return;
      this.#made.set(blob, { round, node, isUpdate: blob === update?.blob });
    });
  }

  // The built-in rounds.

  #followPart({ input, result, context }: Done<typeof UpdatesInput.Type, Inspected>): void {
    const { round, model } = input;
    this.#enterRound(round);
    for (const { worker, update } of input.updates) this.#inspected.set(`${worker} ${update.blob}`, { round });
    for (const { worker, reason } of result.refused) {
      if (this.#attacks(worker, round)) this.#log.addRefusal(round, worker, reason);
    }
    if (!result.sum || ![...this.#attackers.keys()].some((node) => this.#attacks(node, round))) return;

    // The updates may be gone by the time at which the leader merges this sum.
    const refused = new Set(result.refused.map(({ worker }) => worker));
    const sums = new UpdateSums(parameterCount(model));
    for (const { worker, update, samples } of input.updates.filter((one) => !refused.has(one.worker))) {
      sums.add(this.#makeSender(worker, samples, { round, rule: 'mean' }), readUpdate(input, update, worker, context));
    }
    this.#parts.set(`${round} ${result.sum.blob}`, { round, sums });
  }

  #followSums({ node, input }: Done<typeof MergeSumsInput.Type>): void {
    const { round, model } = input;
    const parts = input.parts.flatMap(({ sum }) => this.#parts.get(`${round} ${sum.blob}`)?.sums ?? []);
    const senders = parts.flatMap((part) => part.senders.map((sender) => sender.node));
    if (!this.#admit({ round, node }, senders, input.parts.map(({ sum }) => sum.blob).sort())) return;
    if (parts.length < input.parts.length) throw new Error('the updates of one of its sums are unknown');

    const sums = new UpdateSums(parameterCount(model));
    for (const part of parts) sums.addPart(part);
    this.#measure({ round, node, rule: 'mean' }, sums);
  }

  #followMerge({ answered, node, input, result, context }: Done<typeof MergeInput.Type, { weights: BlobRef }>): void {
    const { model, strategy, updates } = input;
    const keys = updates.map(({ worker, update }) => `${worker} ${update.blob}`).sort();
    const rounds = keys.map((key) => this.#inspected.get(key)?.round ?? -1);
    const round = input.round ?? rounds.reduce((least, one) => Math.min(least, one));
    // A member that catches up repeats merges of long ago, which have been measured.
    if (round < Math.max(0, this.#latestRound - keptRounds.metadata)) return;
    const workers = updates.map(({ worker }) => worker);
    if (!this.#admit({ round, node }, workers, keys)) return;

    const isByStrategy = takesEachUpdate(strategy);
    const place = { round, node, rule: isByStrategy ? 'strategy' : nameRule(input.rule) };
    const sums = new UpdateSums(parameterCount(model));
    for (const { worker, update, samples } of updates) {
      sums.add(this.#makeSender(worker, samples, place), readUpdate(input, update, worker, context));
    }
    if (place.rule === 'mean') return this.#measure(place, sums);
    // A strategy takes its own step after the rule, so the new weights do not show the rule's result.
    if (strategy !== undefined && !isByStrategy) {
      return this.#measure(place, sums, repeatMerges(answered, context.read)[0]!.result);
    }
    const [before, after] = [input.weights, result.weights].map((ref) => readVector(model, ref, 'weights', context));
    this.#measure(place, sums, computeUpdate(model, before!, after!));
  }

  #followSecureSum({ input }: Done): void {
    this.#log.countMerge(Number(input['round'] ?? this.#latestRound));
    this.#log.addNote('Secure aggregation hides the single updates from the merge, so they are not measured.');
  }

  // A user's own roles, and the other ways of training.

  #followCombination({ node, input, result, context }: Done<CombineInput, Combined>): void {
    const { round, model, parts } = input;
    for (const { index, reason } of result.rejected) {
      if (this.#attacks(parts[index]!.from, round)) this.#log.addRefusal(round, parts[index]!.from, reason);
    }
    const counted = result.counted.map((index) => parts[index]!);
    const senders = counted.map(({ from }) => from);
    if (!this.#admit({ round, node }, senders, [senders, result.update.blob])) return;

    const place = { round, node, rule: nameRule(input.rule) };
    const sums = new UpdateSums(parameterCount(model));
    for (const part of counted) {
      sums.add(this.#makeSender(part.from, part.samples, place), readPart(input, part, context) as Float32Array);
    }
    this.#measure(place, sums, readVector(model, result.update, 'the result', context));
  }

  /** The job `sum` names no senders. Its terms that are updates count as a mean, weighted by their factors. */
  #followVectorSum({ node, input: { model, terms }, context }: Done<SumInput>): void {
    const updates = terms.flatMap((term) => {
      const made = this.#made.get(term.vector.blob);
      return made?.isUpdate === true ? [{ ...term, ...made }] : [];
    });
    if (updates.length < 2 || updates.some(({ factor }) => factor <= 0)) return;
    const round = updates.reduce((latest, one) => Math.max(latest, one.round), 0);
    const senders = updates.map((one) => one.node);
    const blobs = updates.map(({ vector }) => vector.blob);
    if (!this.#admit({ round, node }, senders, blobs)) return;

    const sums = new UpdateSums(parameterCount(model));
    for (const { node: sender, factor, vector } of updates) {
      const update = readVector(model, vector, sender, context);
      sums.add({ node: sender, rows: undefined, isAttacker: this.#attacks(sender, round), weight: factor }, update);
    }
    this.#measure({ round, node, rule: 'sum' }, sums);
  }

  /** Only a job that applies a rule says so. Another one may take the mean, if it is given an attacker's vector. */
  #followOwnJob(done: Done<OwnJobInput>): void {
    const { node, input, result } = done;
    const { round, on, given, rule } = input;
    if (on === 'train' && !this.#heldRows.has(node)) this.#heldRows.set(node, countRows(input));
    const makers: NodeId[] = [];
    forEachBlobRef(given, ({ blob }) => makers.push(this.#made.get(blob)?.node ?? ''));
    this.#noteMade(done as unknown as Done, { givesUpdate: false });

    if (result['appliedRule'] === true) this.#log.countMerge(round);
    const mayAverage =
      rule.name === 'mean' && on !== 'train' && done.answered.task.asksProgram?.(input as Value) !== true;
    const mayMerge = result['appliedRule'] === true || mayAverage;
    if (mayMerge && !this.#attacks(node, round) && makers.some((maker) => this.#attacks(maker, round))) {
      this.#measureAgain(done, { round, node, rule: nameRule(rule) });
    }
  }

  /** A parameter server weighs updates by their staleness, and a gossiping node takes differences, before the rule. */
  #followBufferOrGossip(done: Done): void {
    const { node, input, result } = done;
    if (typeof result['skipped'] === 'string') return this.#log.addFailure(result['skipped']);

    const round = Number(input['round']);
    const entries = (input['updates'] ?? input['neighbours']) as readonly ValueMap[];
    const senders = entries.map((entry) => String(entry['worker'] ?? entry['node']));
    if (!this.#admit({ round, node }, senders, [node, result['weights']!])) return;
    if (input['rows'] !== undefined) {
      throw new Error('sites that gossip mix their models by their rows, without a rule');
    }

    const rows = new Map(entries.map((entry, index) => [senders[index]!, entry['samples'] as number | undefined]));
    this.#measureAgain(done, { round, node, rule: nameRule(input['rule'] as AggregationRule) }, rows);
  }

  #measureAgain(
    { answered, context }: Pick<Done, 'answered' | 'context'>,
    place: Place,
    rows?: ReadonlyMap<NodeId, number | undefined>,
  ): void {
    for (const { updates, result } of repeatMerges(answered, context.read)) {
      const sums = new UpdateSums(result.length);
      for (const { worker, samples, delta } of updates) {
        sums.add(this.#makeSender(worker, rows === undefined ? samples : rows.get(worker), place), delta);
      }
      this.#measure(place, sums, place.rule === 'mean' ? undefined : result);
    }
  }
}
