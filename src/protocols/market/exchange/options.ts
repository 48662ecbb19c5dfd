/**
 * What a scenario may set under `requesters`: their data, models and consents. Only requesters are configured with it.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput, type SectionDefinition } from '../../../authoring/protocols/define.ts';
import { between, numberBetween } from '../../../authoring/protocols/message-definitions.ts';
import { described, DurationUs, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import { idleIf, valueAtPath } from '../../../authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { consentDateIn } from '../../../kernel/consent-date.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused, encodeDataset, type Dataset } from '../../../ml/data/dataset.ts';
import { screenDataSet } from '../../../ml/data/persons/data-set-rows.ts';
import { openTableFile } from '../../../ml/data/table/table-file.ts';
import { ledgerOptionsOf } from '../../chain/ledger/options.ts';
import { simplexOptionsOf, simplexSection } from '../../chain/simplex/options.ts';
import { dataWords } from '../../data-sets/words.ts';
import { defined } from '../../learning/round-commit/carried.ts';
import { dataFiles, loadTrainAndTest, notesOnData, type LoadedParts } from '../../learning/training/data.ts';
import { idleReadingKeys } from '../../learning/training/idle-keys.ts';
import { Name } from '../../personal-data/documents.ts';
import { checkTrade, roleOfSide, tradeAdvice } from '../economy/trade.ts';
import { jobCountOf, providerStakeOf, workloadOf, type Workload } from '../economy/workload.ts';
import { jobsPerSponsorMax } from '../jobs/jobs.ts';
import { requestersMigration } from '../migration.ts';
import { packTable } from '../posting/material.ts';
import { networkLimits } from '../work-proof/contracts.ts';
import { jobDefaults, JobRefused } from '../work-proof/kinds.ts';
import { pickWitnessLimit, type WitnessLimit } from '../work-proof/referee.ts';
import { presentRequestersAreServed, scenarioJobsPhrase } from './liveness.ts';
import { bundleBatchesMax, bundleBytesMax } from './messages.ts';
import { jobFrom } from './tasks.ts';

const option = <S extends Schema.Top>(schema: S, usual: S['Encoded'], about: string) =>
  described(withDefault(schema, usual), about);

/** A job's rows are drawn at random, so the words of partitions do not apply. No job learns from text. */
const {
  partition: _partition,
  partitionBy: _partitionBy,
  alpha: _alpha,
  gamma: _gamma,
  text: _text,
  ...readingWords
} = dataWords;

const idleJobDataKeys = idleReadingKeys.filter(({ keys }) => keys.some((key) => key in readingWords));

const Words = Schema.Struct({
  ...readingWords,
  dataset: described(readingWords.dataset, 'The data set from which each job draws its rows. A surrogate needs none.'),
  tables: described(
    Schema.optionalKey(Schema.Record(Name, Schema.Struct(readingWords))),
    'By name, the data on which the operation `market.post` can make a job.',
  ),
  leaseTestData: readingWords.testData.annotateKey({
    description: "A CSV file of your own with a data product's columns, on which a run scores the leased model.",
  }),
  tuning: option(
    Schema.Literals(['matched', 'scaled']),
    'matched',
    'With matched, a job on several providers takes the steps and rounds that it needs to learn as on one, which raises its price. With scaled, it keeps the price, and learns less.',
  ),
  seed: option(between(0, 0xffff_ffff), 1, "Seed of the data, and of each job's rows and first weights."),
  batch: option(between(1, networkLimits.batch), jobDefaults.batch, 'Samples of one step.'),
  hidden: option(between(1, networkLimits.hidden), jobDefaults.hidden, 'Width of the hidden layer of an mlp.'),
  rate: option(numberBetween(0, networkLimits.rate), jobDefaults.rate, 'Learning rate.'),
  inFlight: option(between(1, jobsPerSponsorMax), 16, 'Jobs that one requester has open at a time. Later ones wait.'),
  purpose: option(Name, 'training', 'What the consents allow, and the jobs declare.'),
  retention: option(DurationUs, '24h', "How long a consent is valid, by the requester's clock."),
  revokeAt: option(
    Schema.NullOr(between(1, Number.MAX_SAFE_INTEGER)),
    null,
    'The height at which requesters revoke their consents and stop posting.',
  ),
});

type Words = typeof Words.Type;

/** `train` and `test` are null for a surrogate. */
export type RequesterOptions = Pick<
  Words,
  'seed' | 'batch' | 'hidden' | 'rate' | 'inFlight' | 'purpose' | 'retention' | 'revokeAt' | 'tuning'
> & {
  readonly train: BlobRef | null;
  readonly test: BlobRef | null;
  readonly leaseTest?: BlobRef;
  /** The day by which the consents in `leaseTest` are judged, if a table has their dates. */
  readonly consentDate?: string;
  readonly tables?: { readonly [name: string]: BlobRef };
};

const wordsOf = (section: ValueMap) =>
  ({ ...(section as unknown as Words), partition: 'iid', alpha: 1, gamma: 1, model: null }) as const;

/** The words of each of `tables`. */
function tablesOf(section: ValueMap) {
  const { tables = {}, seed } = wordsOf(section);
  return Object.entries(tables).map(([name, table]) => ({ name, words: wordsOf({ ...table, seed }) }));
}

const allWordsOf = (section: ValueMap) => [wordsOf(section), ...tablesOf(section).map(({ words }) => words)];

function packedTables(section: ValueMap, input: PrepareInput): Pick<RequesterOptions, 'tables'> {
  const tables = tablesOf(section).map(({ name, words }) => {
    try {
      return [name, input.write(packTable(loadTrainAndTest(words, input)))];
    } catch (error) {
      throw error instanceof SectionRefused
        ? new SectionRefused(error.message, ['tables', name, ...error.path])
        : error;
    }
  });
  return tables.length === 0 ? {} : { tables: Object.fromEntries(tables) };
}

function keepLeaseTest({ leaseTestData }: Words, input: PrepareInput): BlobRef | undefined {
  const bytes = input.files.get(leaseTestData ?? '');
  if (bytes === undefined) return undefined;
  const isCompressed = bytes[0] === 0x1f && bytes[1] === 0x8b;
  if (isCompressed) throw new SectionRefused('the file is compressed: unpack it', ['leaseTestData']);
  return input.write(bytes);
}

/** Who is left out of the rows that score a lease. Asking that here gives the run its day, if the rows have dates. */
function notesOnLeaseTest(
  { leaseTestData: name = '' }: Words,
  { files, gunzip }: Pick<PrepareInput, 'files' | 'gunzip'>,
): readonly string[] {
  const bytes = files.get(name);
  if (bytes === undefined) return [];
  try {
    const table = openTableFile({ name, bytes, isTest: false }, null, gunzip);
    const { notes } = screenDataSet([table], {
      learned: [],
      isLabelGuessed: false,
      declarations: undefined,
      keys: [],
      at: consentDateIn(files),
    });
    return notes.map((note) => printable(`${name}: ${note}`));
  } catch (error) {
    // The result of the lease says why the rows cannot be read.
    if (error instanceof DatasetRefused) return [];
    throw error;
  }
}

function refuse(message: string): never {
  throw new SectionRefused(message, []);
}

/** Makes one job, since all have the same size, and refuses what a provider would. Returns the gas of a step. */
function checkJob(words: Words, workload: Workload, train: Dataset | undefined, limit: WitnessLimit): number {
  let work;
  try {
    ({ work } = jobFrom({ ...workload, ...words, ...pickWitnessLimit(limit) }, train));
  } catch (error) {
    throw error instanceof JobRefused ? new SectionRefused(error.message, []) : error;
  }
  const { stepGas, code, batches } = work;
  // The encoding adds at most five bytes to a part.
  const bytes = [code, ...batches].reduce((sum, part) => sum + part.length + 5, 5);
  if (batches.length > bundleBatchesMax) {
    refuse(`a job has ${batches.length} batches, and a provider takes ${bundleBatchesMax}: lower market.steps`);
  }
  if (bytes > bundleBytesMax) {
    refuse(`a job has ${bytes} bytes of data, and a provider takes ${bundleBytesMax}: lower market.steps`);
  }
  return stepGas;
}

function checkMarketOf(
  words: Words,
  beside: ValueMap,
  counts: PrepareInput['counts'],
  train: Dataset | undefined,
): void {
  const workload = workloadOf(beside);
  const ledger = ledgerOptionsOf(beside);
  const parameters = ledger.market ?? refuse('the ledger has no market for them: write `market: {}` under `ledger`');
  // Parties may join later, and `market.post` judges each job by the market of its day.
  if (jobCountOf(workload) === 0) return;
  // The jobs of the workload are those of the roster's requesters. A stranger posts none of them.
  if (counts['requester'] === 0) return;
  checkTrade({
    workload,
    ledger,
    parameters,
    stepGas: checkJob(words, workload, train, parameters),
    heads: (side) => ({ count: counts[roleOfSide[side]] ?? 0, key: `nodes.${roleOfSide[side]}` }),
    workerStake: (balance) => providerStakeOf(workload, parameters, balance),
  });
}

/** The data from which the jobs draw their rows. Throws `SectionRefused`. */
export const requesterDataOf = (section: ValueMap, input: Pick<PrepareInput, 'files' | 'gunzip'>) =>
  loadTrainAndTest(wordsOf(section), input);

/** The data of one of `tables`, or undefined if none has this name. Throws `SectionRefused`. */
export function loadTable(
  section: ValueMap,
  name: string,
  input: Pick<PrepareInput, 'files' | 'gunzip'>,
): LoadedParts | undefined {
  const table = tablesOf(section).find((one) => one.name === name);
  return table && loadTrainAndTest(table.words, input);
}

const needsData = (workload: Workload): boolean => workload.kind !== 'surrogate' && jobCountOf(workload) > 0;

function prepare(section: ValueMap, input: PrepareInput): RequesterOptions {
  const words = wordsOf(section);
  const { beside, counts } = input;
  const parts = beside === undefined || needsData(workloadOf(beside)) ? requesterDataOf(section, input) : undefined;
  if (beside !== undefined) checkMarketOf(words, beside, counts, parts?.train);
  const { seed, batch, hidden, rate, inFlight, purpose, retention, revokeAt, tuning } = words;
  const blobOf = (data: Dataset | undefined): BlobRef | null =>
    data === undefined ? null : input.write(encodeDataset(data));
  return {
    seed,
    batch,
    hidden,
    rate,
    inFlight,
    purpose,
    retention,
    revokeAt,
    tuning,
    train: blobOf(parts?.train),
    test: blobOf(parts?.test),
    ...packedTables(section, input),
    ...defined({ leaseTest: keepLeaseTest(words, input), consentDate: consentDateIn(input.files) }),
  };
}

/** A requester observes `requester-finished` only if the scenario has jobs, and the expectation waits for that. */
function adviseOnExpectations(workload: Workload, expectedPhrases: readonly string[]): string[] {
  if (jobCountOf(workload) > 0 || !expectedPhrases.includes(scenarioJobsPhrase)) return [];
  return [
    `market.jobs is 0, so "${scenarioJobsPhrase}" cannot hold: it waits for the scenario's own jobs. ` +
      `Write "eventually: ${presentRequestersAreServed.name}", which needs only those of market.post.`,
  ];
}

const advise: NonNullable<SectionDefinition['advise']> = (_section, counts, beside, _speed, phrases = []) => {
  if (beside === undefined) return [];
  const { market } = ledgerOptionsOf(beside);
  const isSteady = beside[simplexSection.key] === undefined || simplexOptionsOf(beside).steadyBlocks === true;
  return [
    ...(isSteady
      ? []
      : [
          "The market's deadlines count blocks, and any sender can make blocks come faster: write simplex.steadyBlocks: true.",
        ]),
    ...(market === undefined || jobCountOf(workloadOf(beside)) === 0
      ? []
      : tradeAdvice(workloadOf(beside), market, counts['provider'] ?? 0)),
    ...(market === undefined ? [] : adviseOnExpectations(workloadOf(beside), phrases)),
  ];
};

export const requestersSection: SectionDefinition = {
  key: 'requesters',
  about:
    'The data, the models and the consents of the jobs that requesters post. The jobs themselves are under `market`.',
  schema: Words as unknown as SectionDefinition['schema'],
  trainingSeedKey: () => 'seed',
  migration: requestersMigration,
  judgesConsents: true,
  files: (section) => [
    ...new Set([...allWordsOf(section).map(dataFiles), wordsOf(section).leaseTestData ?? []].flat()),
  ],
  notesOnFiles: (section, input) => [
    ...allWordsOf(section).flatMap((words) => notesOnData(words, input)),
    ...notesOnLeaseTest(wordsOf(section), input),
  ],
  prepare,
  advise,
  deploymentWarning: ({ leaseTestData }) =>
    leaseTestData === undefined
      ? undefined
      : 'Only a run reads requesters.leaseTestData. Give that file to `orrery market model --test-data`.',
  idleKeys: [
    idleIf(
      [...Object.keys(readingWords), 'batch', 'rate', 'hidden', 'inFlight'],
      ({ sections }) => valueAtPath(sections, 'market.jobs') === 0 && valueAtPath(sections, 'market.surge.jobs') === 0,
      'market.jobs is 0, and market.post takes its data from requesters.tables',
    ),
    ...idleJobDataKeys.map((rule) => ({ ...rule, each: 'tables' })),
    idleIf(
      [...Object.keys(readingWords), 'batch', 'rate'],
      ({ sections }) => valueAtPath(sections, 'market.kind') === 'surrogate',
      'a surrogate learns from no data',
      'set market.kind to softmax or mlp',
    ),
    idleIf(
      ['hidden'],
      ({ sections }) => valueAtPath(sections, 'market.kind') !== 'mlp',
      'market.kind is not mlp',
      'set market.kind to mlp',
    ),
    ...idleJobDataKeys,
  ],
};

export const requesterOptionsOf = (config: ValueMap): RequesterOptions =>
  config[requestersSection.key] as RequesterOptions;
