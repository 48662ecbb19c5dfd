/**
 * The server's step of a strategy that runs in the trainer's process, as Flower's do.
 *
 * The process keeps nothing: its state comes with the request and returns with the reply. So the state is agreed on and
 * recomputed with the model, and a new leader continues from it.
 */
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import { askProgram, type ProgramRequest } from '../../kernel/user-code/programs.ts';
import { bytesOfFloats } from '../floats.ts';
import { settleModel } from '../models/tensor-kinds.ts';
import { broadcastBytesMax, detach, stateBytesMax } from '../training/attachments.ts';
import { finiteWeightsOf, requestOf } from '../training/trainer-calls.ts';
import type { NextModel, StepInput } from './server-step.ts';
import { readVector } from './task-blobs.ts';

/** The update of one worker, or the aggregate of all. */
export interface ClientResult {
  readonly worker?: string;
  readonly samples: number;
  readonly delta: Float32Array | Float64Array;
  readonly note?: Uint8Array;
}

export function stepByProcess(input: StepInput, results: readonly ClientResult[], context: TaskContext): NextModel {
  const { model, round = 1, state } = input;
  const who = `strategy ${input.strategy?.name} in round ${round}`;
  if (model.name !== 'process') throw new TaskRefused(`${who} needs a trainer`);
  const weights = readVector(model, input.weights, 'weights', context);
  const request = (): ProgramRequest => {
    const parts: Record<string, Float32Array | Uint8Array> = { weights, ...(state && { state: context.read(state) }) };
    for (const [place, { delta, note }] of results.entries()) {
      const trained = weights.map((weight, at) => weight + delta[at]!);
      parts[`result-${place}`] = settleModel(model, weights, trained, () => delta);
      if (note !== undefined) parts[`note-${place}`] = note;
    }
    const senders = results.map(({ worker, samples }) => ({ samples, ...(worker !== undefined && { worker }) }));
    return requestOf({ call: 'aggregate', round, results: senders }, model, {}, parts);
  };
  // A failed merge ends the training, so a process that has died gets a second attempt.
  const first = askProgram(request);
  const answer = 'fault' in first ? askProgram(request) : first;
  if ('fault' in answer) throw new TaskRefused(`${who} ${answer.fault}`);
  const { reply, attached = {} } = detach(answer, who);
  const keepAttachment = (name: string, bytesMax: number): Partial<NextModel> => {
    const bytes = attached[name];
    if (bytes === undefined) return {};
    if (bytes.length <= bytesMax) return { [name]: context.write(bytes) };
    throw new TaskRefused(`${who} has a ${name} of ${bytes.length} bytes, and the limit is ${bytesMax}: keep less`);
  };
  return {
    weights: context.write(bytesOfFloats(finiteWeightsOf(reply, model, who).slice())),
    ...keepAttachment('state', stateBytesMax(weights.length)),
    ...keepAttachment('broadcast', broadcastBytesMax(weights.length)),
  };
}
