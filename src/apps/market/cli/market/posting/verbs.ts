/** Declares `orrery market post`, `cancel` and `model`. */
import { Option } from 'commander';
import { repeated, type Verb } from '../../../../chain/cli/commands.ts';
import { declarationOptions } from '../../../../learning/cli/data/commands.ts';
import { partyFlags } from '../party-flags.ts';

const personFlags = (): Option[] => [
  new Option('--person <column>', 'the column that names the person of each row, or off'),
  ...declarationOptions(),
];

/** The flags that say how a table is read and trained. */
export const tableFlags = (): Option[] => [
  repeated('--label <column>', 'the column to predict, or each of them for numbers'),
  new Option(
    '--layers <layers>',
    'hidden widths, such as 64,32, or all layers: "conv 8 5, relu, maxpool 2, dense 3" (default: 64)',
  ),
  new Option('--predict <what>', 'classification or regression').choices(['classes', 'numbers']),
  repeated('--ignore <column>', 'a column to exclude from the features'),
  repeated('--categories <column>', 'a column of names that look like numbers'),
  ...personFlags(),
  new Option('--decimal <mark>', 'the decimal separator').choices(['point', 'comma']),
  new Option('--missing <way>', 'how to handle incomplete rows and damaged images').choices(['skip', 'refuse', 'fill']),
  new Option('--image-size <size>', 'images: resize to this side length, or to HEIGHTxWIDTH'),
  new Option('--colour <mode>', 'images: one channel or three').choices(['grey', 'rgb']),
  new Option('--test-data <file>', 'rows on which the model is measured (default: a fifth of the table)'),
  new Option('--batch <rows>', 'the rows of a step (default: 32; more for a large table, fewer for a large model)'),
  new Option('--rate <number>', 'the first learning rate (default: 0.2; more for a linear model or several providers)'),
  new Option('--seed <n>', 'decides the test rows, the batches and the first weights (default: 1)'),
];

const contractFlags = (): Option[] => [
  repeated('--state <tensors>', 'for a contract: its first state, written as for --input of `orrery vm run`'),
  new Option('--batches <files...>', 'for a contract: files of tensors, or of text with one batch in each line'),
  new Option('--step-gas <n>', 'the gas that the job declares for a step (default: as measured)'),
];

const waitOption = (seconds: number): Option =>
  new Option('--timeout <seconds>', 'how long to wait').default(String(seconds));

/** For commands that ask no validator. */
const requesterFlags = (): Option[] => partyFlags().filter((option) => !['node', 'checkpoint'].includes(option.name()));

/** The flags that divide a job among providers. */
export const shardFlags = (): Option[] => [
  new Option('--providers <n>', 'divide the batches and steps into shards, which providers train side by side'),
  new Option(
    '--rounds <n>',
    'with --providers: how often the states of the shards are averaged (default: 2; 4 for layers under the tuning matched)',
  ),
];

const postFlags = (): Option[] => [
  ...tableFlags().map((option) => option.conflicts(['state', 'batches'])),
  ...contractFlags(),
  new Option(
    '--steps <n>',
    'training steps (default: 60 passes over the data, or 8 for a CNN, within 500 to 20000, and more for several providers; one for a contract)',
  ),
  ...shardFlags(),
  new Option('--reward <amount>', 'the pay for the whole job (default: by market.price, at least one token a step)'),
  new Option('--base-fee-max <amount>', 'the highest base fee at which it is funded (default: market.baseFeeMax)'),
  new Option(
    '--life-blocks <n>',
    "blocks within which its leases must begin (default: market.lifeBlocks and the work's)",
  ),
  new Option('--queue', 'post it although no provider could take it now'),
  new Option('--name <name>', 'a name for the job; another name posts the same job again'),
  waitOption(120),
  ...requesterFlags(),
];

const modelFlags = (): Option[] => [
  new Option('--out <path>', 'the file (default: model.safetensors); for a data lease, a folder (default: lease-ID)'),
  new Option('--state <file>', 'also write the state, whose SHA-256 the chain holds, for `orrery vm run`'),
  new Option('--test-data <file>', "for a data lease: a CSV file with the product's columns, to score the model on"),
  ...personFlags(),
  new Option('--unfinished', 'take the last model of a job that did not settle'),
  waitOption(600),
  ...partyFlags(),
];

export const postingVerbs = (): Verb[] => [
  {
    usage: 'post <file>',
    about: 'pay for the training of layers on a table or a folder of images, or for the steps of your own contract',
    example: 'fruit.csv --label kind --layers 32',
    flags: postFlags,
    load: async () => (await import('./post.ts')).post,
  },
  {
    usage: 'cancel <job>',
    about: 'end a data lease, or a job after its running lease, and take back the rest of its escrow',
    example: 'JOB',
    flags: () => [waitOption(600), ...requesterFlags()],
    load: async () => (await import('./cancel.ts')).cancel,
  },
  {
    usage: 'model <job>',
    about: 'wait for the end of a job or data lease, verify its model, and write that as safetensors',
    example: 'JOB',
    flags: modelFlags,
    load: async () => (await import('./model.ts')).fetchModel,
  },
];
