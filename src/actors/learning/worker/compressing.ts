/**
 * A worker that compresses its updates. The residual of error feedback is part of the state that it saves with the
 * update.
 *
 * A round that closes without the update has lost it, as it would a plain one. The worker then returns to the residual
 * that it had before, so that the debt of earlier rounds is still paid, and nothing of the lost update is.
 */
import { act, compute, record } from '../../../authoring/actors/define.ts';
import { present } from '../../../kernel/assert.ts';
import { compressionName } from '../../../ml/compression/compression.ts';
import { compressUpdateTask, type CompressedUpdate } from '../../../ml/tasks/compressed-updates.ts';
import { updateFields } from '../../../protocols/learning/training/strategy.ts';
import type { WorkerArguments, WorkerContext, WorkerEvent } from './context.ts';

const keyOf = ({ round }: WorkerContext): string => `compress-${round}`;

export const hasUpdateToCompress = ({ context: { options, trained } }: WorkerArguments): boolean =>
  options.compression !== undefined && trained?.compressed === undefined;

export const isCompression = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === keyOf(context);

export const compress = act<WorkerContext, WorkerEvent>(({ context }) => {
  const { options, round, presence, trained, kept } = context;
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
  return { commands: [compute(compressUpdateTask.name, keyOf(context), input)] };
});

export const takeCompressed = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'computed') return {};
  const { update, residual } = event.result as CompressedUpdate;
  const plain = present(context.trained, 'the result of a training');
  const kept = residual === undefined ? plain.kept : { ...plain.kept, residual };
  const method = compressionName(context.options.compression ?? null);
  return {
    context: { trained: { ...plain, update, kept, compressed: { residualBefore: context.kept?.residual ?? null } } },
    commands: [
      record('update-compressed', { round: plain.round, method, bytes: update.bytes, plainBytes: plain.update.bytes }),
    ],
  };
});

/**
 * Runs before a receipt or a new round is taken. The update missed its round if the receipt says so, or if none came.
 */
export const restoreResidual = act<WorkerContext, WorkerEvent>(
  ({ context: { kept, trained, update, round, answered }, event }) => {
    if (kept?.residual === undefined || update === null || answered === round) return {};
    if (event.type === 'UpdateReceived' && event.message.late !== true) return {};
    const { residualBefore } = present(trained?.compressed, 'the compression of the update that was sent');
    const { residual: _, ...rest } = kept;
    return {
      context: { kept: residualBefore === null ? rest : { ...rest, residual: residualBefore } },
      commands: [record('residual-restored', { round })],
    };
  },
);
