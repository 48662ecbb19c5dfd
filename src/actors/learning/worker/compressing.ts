/**
 * How a worker compresses its update. With error feedback, what the compression drops (the residual) is added to the
 * next update. The residual is part of the state that the worker saves with the update, so a round that
 * does not count the update also undoes the change of the residual (settling.ts).
 */
import { present } from '../../../kernel/assert.ts';
import { compressionName } from '../../../ml/compression/compression.ts';
import { compressUpdateTask, type CompressedUpdate } from '../../../ml/tasks/compressed-updates.ts';
import { updateFields } from '../../../protocols/learning/training/strategy.ts';
import type { WorkerArguments, WorkerContext } from './context.ts';
import type { EventOf, WorkerStep } from './step.ts';

const compressionKey = ({ round }: WorkerContext): string => `compress-${round}`;

export const hasUpdateToCompress = ({ context: { options, trained } }: WorkerArguments): boolean =>
  options.compression !== undefined && trained?.compressed === undefined;

export const isCompressionTask = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === compressionKey(context);

function compress(step: WorkerStep): void {
  const { options, round, presence, trained, kept } = step.state;
  const { model, seed } = options;
  const input = {
    model,
    seed,
    round,
    ...updateFields(options),
    compression: present(options.compression, 'the method of compression'),
    worker: presence.self,
    update: present(trained, 'the result of a training').update,
    residual: kept?.residual ?? null,
  };
  step.compute(compressUpdateTask.name, compressionKey(step.state), input);
}

function useCompressedUpdate(step: WorkerStep, { result }: EventOf<'computed'>): void {
  const { update, residual } = result as CompressedUpdate;
  const plain = present(step.state.trained, 'the result of a training');
  const kept = residual === undefined ? plain.kept : { ...plain.kept, residual };
  step.set({ trained: { ...plain, update, kept, compressed: true } });
  const method = compressionName(step.state.options.compression ?? null);
  step.observe('update-compressed', {
    round: plain.round,
    method,
    bytes: update.bytes,
    plainBytes: plain.update.bytes,
  });
}

/** The actions of this file, under their names in the chart. */
export const compressionActions = { compress, useCompressedUpdate };
