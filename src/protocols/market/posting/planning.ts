/** Turns a post into a job that has been tried and divided. A requester and `orrery market estimate` share this. */
import type { Sha256 } from '../../../kernel/storage/blobs.ts';
import { featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import { hasRules5, type MarketParameters } from '../parameters.ts';
import { tunePost, type PostedTuning } from '../result/tuning.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import { pickWitnessLimit } from '../work-proof/referee.ts';
import { termsOf, type Terms } from '../work-proof/terms.ts';
import type { StepLimits } from './batch-size.ts';
import { fitLayers, layerJob, type LayerJob } from './layer-job.ts';
import type { ContractMaterial } from './material.ts';
import type { Form, PostInput } from './operations.ts';
import { divideJob } from './shard-tasks.ts';
import { bundleOfPiece, placesOf, prologueGas, type Sharding } from './shards.ts';
import { triedStepGas, type Tried } from './trial.ts';

/** A job with the gas that it declares for a step. Only a job on several providers has a `sharding`. */
export type PlannedJob = Tried & { readonly stepGas: number; readonly sharding?: Sharding };

/** What the ledger knows of a job's contract and data. */
export type WorkDigests = Pick<Terms, 'contract' | 'data'>;

/** The trial of an owner's contract takes each batch once, and at least this many steps. */
const triedStepsMin = 64;

/** The limits for which the jobs of a market are made. Undefined before version 5 of the rules. */
export const stepLimitsOf = (parameters: MarketParameters): StepLimits | undefined =>
  hasRules5(parameters)
    ? { witnessBytesMax: parameters.witnessBytesMax, stepGasMax: parameters.stepGasMax }
    : undefined;

/** The form of the job that `input` asks for, on samples like `data`. */
export function makeForm(data: Dataset, input: PostInput, encoding: string | null): Form {
  const { words: layers, shape, spatial } = fitLayers(data, input);
  return { layers, inputs: featuresPerSample(data), outputs: data.classes, encoding, ...(spatial && { shape }) };
}

function tryAndDivide(job: Tried, triedSteps: number, input: PostInput, defaultRounds?: number): PlannedJob {
  const contractGas = triedStepGas(job, triedSteps, input.stepGas);
  const sharding = divideJob(job, input, defaultRounds);
  if (sharding === undefined) return { ...job, stepGas: contractGas };
  return { ...job, stepGas: contractGas + prologueGas, sharding };
}

/** Plans the training of layers on `data`. Throws `JobRefused`. */
export function planTableJob(
  data: Dataset,
  input: PostInput,
  tuning: PostedTuning,
  limits: StepLimits | undefined,
): PlannedJob & LayerJob {
  const settings = tunePost(input, makeForm(data, input, null), tuning);
  const job = { ...layerJob(data, { ...settings, limits }), ...pickWitnessLimit(limits ?? {}) };
  return { ...job, ...tryAndDivide(job, 1, input, settings.matching?.rounds) };
}

/** Plans the steps of an owner's contract. Throws `JobRefused`. */
export function planContractJob(
  contract: ContractMaterial,
  input: PostInput,
  limits: StepLimits | undefined,
): PlannedJob {
  const idle = (['layers', 'batch', 'rate', 'seed'] as const).find((field) => input[field] !== undefined);
  if (idle !== undefined) throw new JobRefused(`${idle} applies to a table, and this is a contract: leave it out`);
  const { code, batches, state } = contract;
  const job = { code, batches, state, steps: input.steps ?? batches.length, ...pickWitnessLimit(limits ?? {}) };
  return tryAndDivide(job, Math.max(triedStepsMin, batches.length), input);
}

/** Whether the job, or a piece of any of its rounds, is one of these jobs of the ledger. */
export function isAmong(job: PlannedJob, posted: readonly WorkDigests[], sha256: Sha256 | undefined): boolean {
  const { sharding } = job;
  const bundles = sharding ? placesOf(sharding).map((place) => bundleOfPiece(job, sharding, place)) : [job];
  return bundles.some((bundle) => {
    const { contract, data } = termsOf({ ...bundle, stepGas: 0 }, sha256);
    return posted.some((other) => other.contract === contract && other.data === data);
  });
}
