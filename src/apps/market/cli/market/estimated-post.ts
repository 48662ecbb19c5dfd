/** Finds the post that `orrery market estimate` is asked about, and plans its job as a requester would. */

import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../../kernel/codec.ts';
import type { Dataset } from '../../../../ml/data/dataset.ts';
import { jobCountOf, workloadOf, workloadSection } from '../../../../protocols/market/economy/workload.ts';
import { loadTable, requesterOptionsOf, requestersSection } from '../../../../protocols/market/exchange/options.ts';
import type { LayerJob } from '../../../../protocols/market/posting/layer-job.ts';
import { requesterOperations, type PostInput } from '../../../../protocols/market/posting/operations.ts';
import { planTableJob, stepLimitsOf, type PlannedJob } from '../../../../protocols/market/posting/planning.ts';
import { adviseProviders, type Tuning } from '../../../../protocols/market/result/tuning.ts';
import { JobRefused } from '../../../../protocols/market/work-proof/kinds.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { EstimateFlags } from './estimate.ts';
import { loadRequesterData, type LoadedMarket } from './market-scenario.ts';
import { readTable } from './posting/material.ts';
import { settingsOf } from './posting/settings.ts';

/** A post with its job. `alone` is the job of the same post on one provider, if it asks for several. */
export type EstimatedPost = {
  readonly input: PostInput;
  readonly tuning: Tuning;
  readonly job: PlannedJob & LayerJob;
  readonly alone: PlannedJob | undefined;
  readonly advice: string | undefined;
};

type Post = { readonly input: PostInput; readonly data: Dataset };

const readingFlags = [
  'label',
  'predict',
  'ignore',
  'categories',
  'person',
  'meansYes',
  'meansNo',
  'ignoreColumn',
  'decimal',
  'missing',
  'imageSize',
  'colour',
  'testData',
] as const;
const trainingFlags = ['layers', 'rate', 'seed', 'providers', 'rounds'] as const;
const builtInFlags = ['kind', 'stepGas', 'features', 'classes', 'hidden', 'batch', 'steps'] as const;

const spellFlag = (name: string): string => `--${name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`)}`;

/** The input of the scenario's first call of `market.post` on a table. */
function findPostCall({ loaded }: LoadedMarket): PostInput | undefined {
  const calls = (loaded.words['operate'] ?? []) as readonly ValueMap[];
  return calls
    .filter(({ name }) => name === 'market.post')
    .map(({ input }) => input)
    .filter(Schema.is(requesterOperations['market.post'].input))
    .find(({ table }) => table !== undefined);
}

/**
 * The scenario's own post. It is estimated if a flag of posts, such as --layers, is given, or if neither the flags nor
 * the scenario describe a built-in job.
 */
async function readScenarioPost(
  market: LoadedMarket,
  flags: EstimateFlags,
  surroundings: Surroundings,
): Promise<Post | undefined> {
  const { sections } = market.loaded.scenario;
  const idle = readingFlags.find((name) => flags[name] !== undefined);
  if (idle !== undefined) throw new CommandRefused(`${spellFlag(idle)} says how a table is read: name one with --data`);

  const changed = trainingFlags.find((name) => flags[name] !== undefined);
  const hasWorkload = sections[workloadSection.key] !== undefined && jobCountOf(workloadOf(sections)) > 0;
  const meansBuiltIn = hasWorkload || builtInFlags.some((name) => flags[name] !== undefined);
  if (changed === undefined && meansBuiltIn) return undefined;

  const input = findPostCall(market);
  const requesters = sections[requestersSection.key];
  const table =
    input && requesters
      ? await loadRequesterData(market, surroundings, (files) => loadTable(requesters, input.table!, files))
      : undefined;
  if (input !== undefined && table !== undefined) return { input, data: table.train };
  if (changed === undefined) return undefined;
  throw new CommandRefused(`${spellFlag(changed)} applies to a post, and the scenario posts no table: add --data`);
}

/** A scenario without requesters stands for one that joins its market, which has the default tuning. */
function tuningOf({ loaded: { scenario } }: LoadedMarket): Tuning {
  if (scenario.sections[requestersSection.key] === undefined) return 'matched';
  return requesterOptionsOf(scenario.sections).tuning;
}

/** Undefined if the estimate is of a built-in contract, or of a stated gas. Throws `CommandRefused`. */
export async function planEstimatedPost(
  market: LoadedMarket,
  flags: EstimateFlags,
  surroundings: Surroundings,
): Promise<EstimatedPost | undefined> {
  // The estimate reads these two flags itself, and takes larger values than a post.
  const { reward: _reward, stepGas: _stepGas, ...ofPost } = flags;
  const stated = settingsOf(ofPost);
  const { terminal } = surroundings;
  const post =
    flags.data === undefined
      ? await readScenarioPost(market, flags, surroundings)
      : { input: {}, data: (await readTable({ flags, terminal }, flags.data, stated.seed ?? 1)).train };
  if (post === undefined) return undefined;

  const input = { ...post.input, ...stated };
  const { providers: _providers, rounds: _rounds, stepGas: _declared, ...ofOneProvider } = input;
  const tuning = tuningOf(market);
  const limits = stepLimitsOf(market.parameters);
  try {
    const job = planTableJob(post.data, input, tuning, limits);
    const alone = job.sharding && planTableJob(post.data, ofOneProvider, tuning, limits);
    return { input, tuning, job, alone, advice: adviseProviders(input, job.layers, tuning) };
  } catch (error) {
    throw error instanceof JobRefused ? new CommandRefused(error.message) : error;
  }
}
