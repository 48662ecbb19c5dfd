/**
 * Makes a model: inspects the updates, merges and evaluates them, and saves the result before any transaction names it.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { inspectUpdatesTask, mergeTask } from '../../../ml/tasks/merging-tasks.ts';
import { cutShardsTask } from '../../../ml/tasks/shard-tasks.ts';
import { evaluateTask, firstWeightsTask } from '../../../ml/tasks/training-tasks.ts';
import type { Happened, Own } from '../client/part.ts';
import type { ChainStep } from '../client/step.ts';
import { currentOf, jobIdOf, modelRecords, optionsOf, type Making, type State, type Update } from './state.ts';

const run = (step: ChainStep, { name }: TaskDefinition, input: object): void =>
  step.compute(name, 'making', input as Value);

function begin(own: Own<State>, round: number, updates: readonly Update[]): void {
  own.set({ making: { round, base: own.state.job?.model ?? '', updates, weights: null, isSaved: false } });
}

export function countShares(step: ChainStep, own: Own<State>): void {
  const { model, train, seed, partition } = optionsOf(own.state);
  const workers = own.state.contributors;
  begin(own, 0, []);
  run(step, cutShardsTask, { model, train, seed, partition, workers, owners: workers });
}

export function makeFirstModel(step: ChainStep, own: Own<State>): void {
  const { model, seed, start } = optionsOf(own.state);
  begin(own, 0, []);
  run(step, firstWeightsTask, { model, seed, start });
}

export function makeNextModel(step: ChainStep, own: Own<State>, round: number, updates: readonly Update[]): void {
  const { model, seed } = optionsOf(own.state);
  begin(own, round, updates);
  run(step, inspectUpdatesTask, { model, seed, round, updates });
}

export function declineToSponsor(step: ChainStep, own: Own<State>, node: NodeId, reason: string): void {
  own.set({ named: { ...own.state.named, [node]: null } });
  step.observe('update-declined', { round: own.state.job!.round + 1, contributor: node, reason });
}

export function giveUp(step: ChainStep, own: Own<State>): void {
  own.set({ making: null, restUntil: step.context.ticks + 1 });
}

function handleInspection(step: ChainStep, own: Own<State>, making: Making, result: ValueMap): void {
  const { counted, refused } = result as { counted: NodeId[]; refused: { worker: NodeId; reason: string }[] };
  for (const { worker, reason } of refused) declineToSponsor(step, own, worker, reason);
  const updates = making.updates.filter(({ worker }) => counted.includes(worker));
  if (updates.length === 0) return giveUp(step, own);
  own.set({ making: { ...making, updates } });
  const { model } = optionsOf(own.state);
  run(step, mergeTask, {
    model,
    weights: currentOf(own.state)!.weights,
    before: null,
    updates,
    rule: { name: 'mean' },
  });
}

function handleEvaluation(
  step: ChainStep,
  own: Own<State>,
  { round, base, updates, weights }: Making,
  accuracy: number,
): void {
  const { models, contributors } = own.state;
  const current = currentOf(own.state);
  const kept = [
    ...(current ? [current] : []),
    ...models.filter((one) => one.round === round).slice(2 - modelRecords.length),
  ];
  const record = modelRecords.find((free) => kept.every((one) => one.record !== free))!;
  const made = { record, round, weights: weights!, accuracy };
  own.set({ models: [...kept, made] });
  step.save(record, made);
  if (round === 0) return;
  step.observe('model-merged', {
    job: jobIdOf(step),
    round,
    base,
    model: weights!.blob,
    accuracy,
    updates: updates.map(({ update }) => update.blob),
    missing: contributors.length - updates.length,
  });
}

export function computed(step: ChainStep, own: Own<State>, event: Happened<'computed' | 'computeFailed'>): void {
  const making = own.state.making!;
  const { job } = own.state;
  if (event.type === 'computeFailed') {
    step.reject('taskFailed', { task: event.task, reason: event.reason });
    return giveUp(step, own);
  }
  const result = event.result as ValueMap;
  const { model, test, seed, samplesEach } = optionsOf(own.state);
  if (event.task === cutShardsTask.name) {
    const shares = result['shares'] as { worker: NodeId; samples: number }[];
    return own.set({
      shares: Object.fromEntries(shares.map(({ worker, samples }) => [worker, samplesEach ?? samples])),
      making: null,
    });
  }
  // An earlier transaction has closed the round meanwhile.
  if (job !== null && job.round >= making.round && making.round > 0) return own.set({ making: null });
  if (event.task === inspectUpdatesTask.name) return handleInspection(step, own, making, result);
  if (event.task === evaluateTask.name) return handleEvaluation(step, own, making, result['accuracy'] as number);
  const weights = result['weights'] as BlobRef;
  own.set({ making: { ...making, weights } });
  run(step, evaluateTask, { model, weights, test, seed });
}

export function saved(step: ChainStep, own: Own<State>, { type, key }: Happened<'saved' | 'saveFailed'>): void {
  if (type === 'saved') return own.set({ making: { ...own.state.making!, isSaved: true } });
  own.set({ models: own.state.models.filter(({ record }) => record !== key) });
  giveUp(step, own);
}
