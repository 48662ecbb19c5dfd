/** Calls a function of the trainer as a user's job. docs/reference/topics/trainers.md describes the request `job`. */
import type { ValueMap } from '../../kernel/codec.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { askProgram, type ProgramRequest } from '../../kernel/user-code/programs.ts';
import { isObject } from '../../kernel/user-code/user-calls.ts';
import { hasText } from '../data/texts.ts';
import { floatsOfBytes } from '../floats.ts';
import { sizeOf } from '../models/layers.ts';
import type { ProcessModel } from '../models/models.ts';
import { requestOf } from '../training/trainer-calls.ts';
import { requireBase } from '../training/trainer-statements.ts';
import { listBatches, listInputsOfJob, selectRows } from './job-rows.ts';
import type { ToolSource } from './job-tools.ts';
import { isOfModel, readStored, replaceStored, type Path, type VectorPlaces } from './job-values.ts';
import { mapNamed, mapTensors, type PlainTensor } from './tensors.ts';

/** A tensor in the head of a reply. `$tensor` is its offset among the float32 numbers of the body. */
type ListedTensor = { readonly $tensor: number; readonly shape: readonly number[]; readonly isInteger?: boolean };

/** A function of the trainer. */
export interface TrainerFunction {
  readonly name: string;
  /** Where its result has the tensors of the model. */
  readonly vectors: VectorPlaces;
  /** Set for a function of the trainer's strategy: the names that the training takes it to declare. */
  readonly declaredNames?: readonly string[];
}

function makeRequest(called: TrainerFunction, model: ProcessModel, source: ToolSource): ProgramRequest {
  const { name, input, data, whyNoLabels, context } = source;
  const arrays: Record<string, Float32Array | Int32Array | Uint8Array> = {};
  let count = 0;
  const attach = ({ shape, values, isInteger = false }: PlainTensor): ValueMap => {
    const arrayName = `tensor-${count}`;
    arrays[arrayName] = values;
    count += 1;
    return { $tensor: arrayName, shape, isInteger };
  };
  const vectorPaths: Path[] = [];
  const fields = replaceStored(input.given, (stored, path) => {
    if (isOfModel(stored)) vectorPaths.push(path);
    return mapNamed(readStored(stored, path, input, context), attach);
  });
  const given = { ...(mapTensors(source.values, attach) as ValueMap), ...(fields as ValueMap) };
  // The trainer adds its base to each Vector that it gets, and takes the base out of each that it returns.
  const vectors = { given: vectorPaths, result: called.vectors };

  const all = data && selectRows(data);
  const rows = all === undefined ? null : { x: attach(all.x), y: whyNoLabels === undefined ? attach(all.y) : null };
  if (data !== undefined && hasText(data)) arrays['text'] = data.text;
  const batches = listBatches(input, data?.labels.length ?? 0);
  arrays['order'] = Int32Array.from(batches.flatMap((batch) => Array.from(batch)));
  arrays['batchSizes'] = Int32Array.from(batches, ({ length }) => length);
  if (input.party !== undefined) arrays['inputIndices'] = Int32Array.from(listInputsOfJob(input));

  const { seed, worker, round, tag } = input;
  const { steps, optimizer = 'sgd', weightDecay = 0, ...others } = input.settings;
  const settings = { ...others, optimizer, weightDecay, ...(steps !== undefined && { localSteps: steps }) };
  const call = { call: 'job', function: called.name, job: name, given, vectors, rows, seed, worker, round, tag };
  const { head, body } = requestOf(
    { ...call, ...settings, ...(called.declaredNames && { declaredNames: called.declaredNames }) },
    model,
    {},
    arrays,
  );
  const partyFields = input.party?.hasLabels === false && whyNoLabels !== undefined && { whyNoLabels };
  // A node without rows builds the same model as the others.
  return { head: { ...head, data: input.data ?? {}, ...partyFields }, body };
}

/** A copy of a reply's result, with the numbers of the body in place of each listed tensor. */
function readResult(value: unknown, numbers: Float32Array): unknown {
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map((item) => readResult(item, numbers));
  if (!('$tensor' in value) || !Array.isArray(value['shape'])) {
    return mapNamed(value, (item) => readResult(item, numbers));
  }
  const { $tensor: offset, shape, isInteger = false } = value as ListedTensor;
  return { shape, values: numbers.subarray(offset, offset + sizeOf(shape)), isInteger };
}

/** What the trainer's function has returned, and where that function is defined. Throws `TaskRefused`. */
export function callTrainerFunction(
  called: TrainerFunction,
  source: ToolSource,
): { readonly result: unknown; readonly place: string | undefined } {
  const { model } = source.input;
  const who = `the trainer, asked for its function ${called.name},`;
  if (model.name !== 'process') {
    throw new TaskRefused(
      `${called.name} is to be a function of the trainer, and there is none: write training.trainer`,
    );
  }
  const reply = askProgram(() => makeRequest(called, model, source));
  if ('fault' in reply) throw new TaskRefused(`${who} ${reply.fault}`);
  requireBase(reply, model.base, who);

  const { head, body } = reply;
  const numbers = floatsOfBytes(body.subarray(0, body.length - (body.length % 4)));
  const place = typeof head['place'] === 'string' ? head['place'] : undefined;
  return { result: readResult(head['result'], numbers), place };
}
