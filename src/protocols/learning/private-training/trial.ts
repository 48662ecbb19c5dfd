/**
 * A trial training on made-up rows. Its failure reveals nothing about a site's own rows, so the site may tell others
 * the reason.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import type { TaskContext, TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset, encodeDataset, featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import { labelsOf } from '../../../ml/data/labels.ts';
import { hasText, makeUpTexts } from '../../../ml/data/texts.ts';
import { streamOf } from '../../../ml/streams.ts';
import type { TrainInput } from '../../../ml/tasks/task-inputs.ts';
import { trainTask } from '../../../ml/tasks/training-tasks.ts';
import { keepInMemory, trainOnOrder } from '../learner/training.ts';

/** The reason that aggregators hear after a failed trial. */
export const failedTrialReason = 'the trainer fails even on made-up rows (the log of its site says why)';

const rowsMin = 64;
const valuesMax = 16 * 1024 * 1024;

/**
 * Whole batches that have every class. Their values are 0 or 1, which are valid as numbers, categories and tokens. Of
 * `like`, only the shape is read, which the scenario has declared.
 */
function makeUpRows(like: Dataset, batch: number): Dataset {
  const { channels, height, width, classes } = like;
  const features = featuresPerSample(like);
  const wanted = batch * Math.ceil(Math.max(rowsMin, 2 * classes) / batch);
  const rows = [...Array(Math.min(wanted, Math.ceil(valuesMax / features))).keys()];

  const random = streamOf(childKey(seedKey(0, 0), 'made-up rows'));
  const drawBits = (each: number): Float32Array => new Float32Array(rows.length * each).map(() => Math.round(random()));
  return {
    channels,
    height,
    width,
    classes,
    labels: labelsOf(classes, rows, (row) => (like.targets === undefined ? row % classes : 0)),
    values: drawBits(features),
    ...(like.targets && { targets: drawBits(classes) }),
    ...('vocabulary' in like && like.vocabulary !== undefined && { vocabulary: like.vocabulary }),
    ...(hasText(like) && makeUpTexts(rows.length * features)),
  };
}

type TrialInput = ValueMap & typeof TrainInput.Type & { readonly shard: BlobRef };

/** `learning/train` with made-up rows in place of the shard. It gives nothing. */
export const tryTrainerTask: TaskDefinition = {
  name: 'learning/try-trainer',
  version: 1,
  small: () => false,
  asksProgram: () => true,
  work: (input: TrialInput) => trainTask.work({ ...input, shard: null }),
  run(input: TrialInput, context: TaskContext) {
    const { shard, batch } = input;
    const rows = encodeDataset(makeUpRows(decodeDataset(context.read(shard), 'shard'), batch));
    const memory = keepInMemory(context);
    trainOnOrder({ ...input, shard: memory.write(rows) }, memory);
    return {};
  },
};
