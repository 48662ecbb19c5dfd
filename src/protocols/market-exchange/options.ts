/** What a scenario may set under `requesters`: their data, models and consents. Only requesters are configured with it. */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { encodeDataset } from '../../ml/data/dataset.ts';
import type { Dataset } from '../../ml/data/dataset.ts';
import { dataFiles, dataWords, loadParts, notesOnData } from '../data-options.ts';
import { between, SectionRefused } from '../define.ts';
import type { PrepareInput, SectionDefinition } from '../define.ts';
import { ledgerOptionsOf } from '../ledger/options.ts';
import { jobsPerSponsorMax } from '../market/jobs.ts';
import type { MarketParameters } from '../market/parameters.ts';
import { unitsOf } from '../market/prices.ts';
import { workloadOf } from '../market/workload.ts';
import type { Workload } from '../market/workload.ts';
import { Name } from '../personal-data/documents.ts';
import { described, DurationUs, withDefault } from '../quantities.ts';
import { simplexOptionsOf, simplexSection } from '../simplex/options.ts';
import { networkLimits } from '../work-proof/contracts.ts';
import { jobDefaults, JobRefused } from '../work-proof/kinds.ts';
import { bundleBytesMax } from './messages.ts';
import { jobFrom } from './tasks.ts';

const option = <S extends Schema.Top>(schema: S, usual: S['Encoded'], about: string) => described(withDefault(schema, usual), about);

/** A job's rows are drawn at random, so the words of partitions do not apply. */
const { partition: _partition, partitionBy: _partitionBy, alpha: _alpha, gamma: _gamma, ...readingWords } = dataWords;

const Words = Schema.Struct({
  ...readingWords,
  dataset: described(readingWords.dataset, 'The data set from which each job draws its rows. A surrogate needs none.'),
  seed: option(between(0, 0xffff_ffff), 1, 'Seed of the data, and of each job\'s rows and first weights.'),
  batch: option(between(1, networkLimits.batch), jobDefaults.batch, 'Samples of one step.'),
  hidden: option(between(1, networkLimits.hidden), jobDefaults.hidden, 'Width of the hidden layer of an mlp.'),
  rate: option(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: networkLimits.rate })), jobDefaults.rate, 'Learning rate.'),
  inFlight: option(between(1, jobsPerSponsorMax), 16, 'Jobs that one requester has open at a time. Later ones wait.'),
  purpose: option(Name, 'training', 'What the consents allow, and the jobs declare.'),
  retention: option(DurationUs, '24h', 'How long a consent is valid, by the requester\'s clock.'),
  revokeAt: option(
    Schema.NullOr(between(1, Number.MAX_SAFE_INTEGER)), null, 'The height at which requesters revoke their consents and stop posting.',
  ),
});

type Words = typeof Words.Type;

/** `train` and `test` are null for a surrogate. */
export type RequesterOptions = Pick<Words, 'seed' | 'batch' | 'hidden' | 'rate' | 'inFlight' | 'purpose' | 'retention' | 'revokeAt'> & {
  readonly train: BlobRef | null; readonly test: BlobRef | null;
};

const wordsOf = (section: ValueMap) => ({ ...(section as unknown as Words), partition: 'iid', alpha: 1, gamma: 1, model: null } as const);

function refuse(message: string): never {
  throw new SectionRefused(message, []);
}

/** Makes one job, since all have the same size, and refuses what the ledger or a provider would. */
function checkJob(words: Words, workload: Workload, parameters: MarketParameters, train: Dataset | undefined): void {
  let work;
  try {
    ({ work } = jobFrom({ ...workload, ...words }, train));
  } catch (error) {
    throw error instanceof JobRefused ? new SectionRefused(error.message, []) : error;
  }
  const [{ stepGasMax, unitsTarget }, { stepGas, code, batches }] = [parameters, work];
  const units = unitsOf(workload.steps, stepGas, parameters);
  // The encoding adds at most five bytes to a part.
  const bytes = [code, ...batches].reduce((sum, part) => sum + part.length + 5, 5);
  if (stepGas > stepGasMax) refuse(`a step takes ${stepGas} gas, and ledger.market.stepGasMax is ${stepGasMax}: raise that`);
  if (units > 2 * unitsTarget) refuse(`a job has ${units} units, and a block funds ${2 * unitsTarget}: raise ledger.market.unitsTarget`);
  if (bytes > bundleBytesMax) refuse(`a job has ${bytes} bytes of data, and a provider takes ${bundleBytesMax}: lower market.steps`);
}

function prepare(section: ValueMap, input: PrepareInput): RequesterOptions {
  const [words, { beside }] = [wordsOf(section), input];
  const [workload, market] = beside === undefined ? [] : [workloadOf(beside), ledgerOptionsOf(beside).market];
  if (beside !== undefined && market === undefined) refuse('the ledger has no market for them: write `market: {}` under `ledger`');
  const parts = workload?.kind === 'surrogate' ? undefined : loadParts(words, input);
  if (workload !== undefined && market !== undefined) checkJob(words, workload, market, parts?.train);
  const { seed, batch, hidden, rate, inFlight, purpose, retention, revokeAt } = words;
  const blobOf = (data: Dataset | undefined): BlobRef | null => (data === undefined ? null : input.write(encodeDataset(data)));
  return { seed, batch, hidden, rate, inFlight, purpose, retention, revokeAt, train: blobOf(parts?.train), test: blobOf(parts?.test) };
}

export const requestersSection: SectionDefinition = {
  key: 'requesters',
  about: 'The data, the models and the consents of the jobs that requesters post. The jobs themselves are under `market`.',
  schema: Words as unknown as SectionDefinition['schema'],
  files: (section) => dataFiles(wordsOf(section)),
  notesOnFiles: (section, input) => notesOnData(wordsOf(section), input),
  prepare,
  advise: (_, __, beside) => (beside?.[simplexSection.key] === undefined || simplexOptionsOf(beside).steadyBlocks === true ? []
    : ['The market\'s deadlines count blocks, and any sender can make blocks come faster: write simplex.steadyBlocks: true.']),
};

export const requesterOptionsOf = (config: ValueMap): RequesterOptions => config[requestersSection.key] as RequesterOptions;
