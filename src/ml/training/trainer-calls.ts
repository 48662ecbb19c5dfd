/**
 * Training and evaluation by a trainer process: the requests of docs/learning/trainers.md, and the checks of its
 * replies.
 */
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../kernel/codec.ts';
import { printable } from '../../kernel/plain-words.ts';
import { askProgram, type ProgramReply, type ProgramRequest } from '../../kernel/programs.ts';
import { TaskRefused } from '../../kernel/tasks.ts';
import { featuresPerSample, normalisedPixels, type Dataset } from '../data/dataset.ts';
import { floatsOfBytes } from '../floats.ts';
import { sizeOf } from '../models/layers.ts';
import { parameterCount, ProcessModel, tensorsOf } from '../models/models.ts';
import { faultOfTensors, untrainedTensorsOf } from '../models/tensor-kinds.ts';
import type { Evaluation } from './evaluation.ts';
import { limitStatistics, type TrainingOptions, type TrainingResult } from './training.ts';

const Share = Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 }));
const Initialized = Schema.Struct({ tensors: ProcessModel.fields.tensors, operations: ProcessModel.fields.operations });
const Evaluated = Schema.Struct({ loss: Schema.Finite, accuracy: Share });
const Trained = Schema.Struct({
  loss: Schema.Finite,
  accuracy: Schema.optionalKey(Share),
  lossRms: Schema.optionalKey(Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0))),
  steps: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
  applied: Schema.optionalKey(Schema.Array(Schema.String)),
});

export const initializeRequest = (data: Dataset, seed: number): ProgramRequest => ({
  head: { call: 'initialize', seed, data: aboutData(data) },
  body: [],
});

/**
 * The model that a trainer has described, and its first weights in name order. Optional tensors that are not among
 * those of an `earlier` model file stay with the trainer. Throws `TaskRefused`.
 */
export function initializedModel(
  reply: ProgramReply,
  data: Dataset,
  earlier?: ReadonlySet<string>,
): { readonly model: ProcessModel; readonly weights: Float32Array } {
  const who = 'the trainer';
  const described = checked(Initialized, reply, who);
  const whole: ProcessModel = { name: 'process', ...described, inputs: featuresPerSample(data), classes: data.classes };
  const names = new Set(whole.tensors.map(({ name }) => name));
  if (names.size < whole.tensors.length) throw new TaskRefused(`${who} gave two tensors the same name`);
  const model = {
    ...whole,
    tensors: whole.tensors.filter(({ name, optional }) => !optional || (earlier ?? names).has(name)),
  };
  const fault = faultOfTensors(model.tensors);
  if (fault !== undefined) throw new TaskRefused(`${who} gave wrong tensors: ${printable(fault)}`);
  const given = weightsOf(reply, whole, who);
  const offsets = new Map(tensorsOf(model).map(({ name, offset }) => [name, offset]));
  const weights = new Float32Array(parameterCount(model));
  let at = 0;
  for (const { name, shape } of whole.tensors) {
    const values = given.subarray(at, (at += sizeOf(shape)));
    if (offsets.has(name)) weights.set(values, offsets.get(name));
  }
  return { model, weights: finite(weights, model, who) };
}

/** The returned weights may share memory with the stored reply, and must not be modified. */
export function trainByProcess(
  model: ProcessModel,
  weights: Float32Array,
  data: Dataset,
  options: TrainingOptions,
): TrainingResult {
  const {
    seed,
    worker,
    round,
    epochs,
    batch,
    rate,
    momentum,
    optimizer = 'sgd',
    weightDecay = 0,
    proximal = 0,
    correction,
  } = options;
  const head = { call: 'train', seed, worker, round, epochs, batch, rate, momentum, optimizer, weightDecay, proximal };
  const who = `the trainer of ${worker} in round ${round}`;
  const reply = ask(
    () => requestOf(head, model, data, { weights, ...(correction === undefined ? {} : { correction }) }),
    who,
  );
  const { loss, accuracy = 0, lossRms = Math.abs(loss), steps, applied = [] } = checked(Trained, reply, who);
  const terms = [...(proximal === 0 ? [] : ['proximal']), ...(correction === undefined ? [] : ['correction'])];
  const ignored = terms.find((term) => !applied.includes(term));
  if (ignored !== undefined) {
    throw new TaskRefused(
      `${who} did not apply the strategy's term "${ignored}": in Python, job.step and job.adjust do`,
    );
  }
  const given = finite(weightsOf(reply, model, who), model, who);
  const untrained = untrainedTensorsOf(model);
  const thawed = untrained.find(
    ({ kind, offset, length }) =>
      kind === 'frozen' && given.subarray(offset, offset + length).some((value, at) => value !== weights[offset + at]),
  );
  if (thawed !== undefined) {
    throw new TaskRefused(
      `${who} changed ${printable(thawed.name)}, which is frozen: leave it as it is, or give it another kind`,
    );
  }
  const trained = untrained.length > 0 ? given.slice() : given;
  limitStatistics(untrained, weights, trained);
  return { weights: trained, loss, accuracy, lossRms, steps: steps ?? epochs * Math.ceil(data.labels.length / batch) };
}

/** A new process builds its model from the training's `seed`. */
export function evaluateByProcess(
  model: ProcessModel,
  weights: Float32Array,
  data: Dataset,
  seed?: number,
): Evaluation {
  const who = 'the trainer, asked to evaluate,';
  const head = { call: 'evaluate', ...(seed !== undefined && { seed }) };
  return checked(
    Evaluated,
    ask(() => requestOf(head, model, data, { weights }), who),
    who,
  );
}

function ask(request: () => ProgramRequest, who: string): ProgramReply {
  const answer = askProgram(request);
  if ('fault' in answer) throw new TaskRefused(`${who} ${answer.fault}`);
  return answer;
}

const shapeOf = ({ channels, height, width }: Dataset): number[] =>
  channels * height === 1 ? [width] : [channels, height, width];

function aboutData(data: Dataset): ValueMap {
  const tokens = 'vocabulary' in data && data.vocabulary !== undefined ? { vocabulary: data.vocabulary } : {};
  return {
    shape: shapeOf(data),
    classes: data.classes,
    predict: data.targets === undefined ? 'classes' : 'numbers',
    ...tokens,
  };
}

/** Samples as the built-in models see them. */
function featuresOf(data: Dataset): Float32Array {
  if ('values' in data) return data.values;
  const [{ pixels }, table] = [data, normalisedPixels(data)];
  const features = new Float32Array(pixels.length);
  for (let at = 0; at < pixels.length; at += 1) features[at] = table[pixels[at]!]!;
  return features;
}

function requestOf(
  head: ValueMap,
  model: ProcessModel,
  data: Dataset,
  vectors: Readonly<Record<string, Float32Array>>,
): ProgramRequest {
  const { labels, targets, classes } = data;
  const arrays = [
    ...Object.entries(vectors).map(([name, values]) => ({ name, shape: [values.length], values })),
    { name: 'x', shape: [labels.length, ...shapeOf(data)], values: featuresOf(data) },
    {
      name: 'y',
      shape: targets === undefined ? [labels.length] : [labels.length, classes],
      values: targets ?? new Int32Array(labels),
    },
  ];
  return {
    head: {
      ...head,
      data: aboutData(data),
      tensors: tensorsOf(model).map(({ name, shape }) => ({ name, shape })),
      arrays: arrays.map(({ name, shape, values }) => ({
        name,
        shape,
        dtype: values instanceof Int32Array ? 'int32' : 'float32',
      })),
    },
    body: arrays.map(({ values }) => new Uint8Array(values.buffer, values.byteOffset, values.byteLength)),
  };
}

function checked<Head>(schema: Schema.Codec<Head, unknown>, { head }: ProgramReply, who: string): Head {
  const decoded = Schema.decodeUnknownResult(schema)(head);
  if (Result.isSuccess(decoded)) return decoded.success;
  const words = decoded.failure.message.slice(0, 300).replaceAll(/\s+/gu, ' ').toWellFormed();
  throw new TaskRefused(`${who} gave a wrong answer: ${printable(words)}`);
}

function weightsOf({ body }: ProgramReply, model: ProcessModel, who: string): Float32Array {
  const count = parameterCount(model);
  if (body.length === 4 * count) return floatsOfBytes(body);
  throw new TaskRefused(
    `${who} answered with ${body.length} bytes, and its ${count} weights are ${4 * count} as float32`,
  );
}

function finite(weights: Float32Array, model: ProcessModel, who: string): Float32Array {
  const at = firstNotFinite(weights);
  if (at < 0) return weights;
  const { name } = tensorsOf(model).findLast(({ offset }) => offset <= at)!;
  throw new TaskRefused(
    `${who} answered with ${weights[at]} in ${printable(name)}; if training diverged, lower the learning rate`,
  );
}

function firstNotFinite({ buffer, byteOffset, length }: Float32Array): number {
  const [bits, exponent] = [new Int32Array(buffer, byteOffset, length), 0x7f80_0000];
  for (let at = 0; at < length; at += 1) if ((bits[at]! & exponent) === exponent) return at;
  return -1;
}
