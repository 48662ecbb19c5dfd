/**
 * Reads the market of a scenario. Parameters under which cheating pays are read too, so that a verb can say what is
 * wrong with them.
 */
import { SectionRefused, type PrepareInput } from '../../../../authoring/protocols/define.ts';
import { featuresPerSample } from '../../../../ml/data/dataset.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { ledgerOptionsOf } from '../../../../protocols/chain/ledger/options.ts';
import { workloadOf, workloadSection, type Workload } from '../../../../protocols/market/economy/workload.ts';
import {
  requesterDataOf,
  requesterOptionsOf,
  requestersSection,
} from '../../../../protocols/market/exchange/options.ts';
import type { MarketOptions } from '../../../../protocols/market/options.ts';
import { readDataFiles } from '../../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../../scenario/data/data-folders.ts';
import { loadScenario, type Loaded } from '../../../../scenario/load.ts';
import { problemText, type Problem } from '../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { scenarioFile } from '../../../../terminal/scenario-names.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';

export interface MarketFlags {
  readonly set: readonly string[];
  readonly json?: boolean;
}

/**
 * The job that a scenario posts. `shape` is missing where it has no requesters, and `data` where they need no data set.
 */
export interface ScenarioJob {
  readonly workload: Workload;
  readonly shape?: { readonly batch: number; readonly hidden: number };
  readonly data?: { readonly features: number; readonly classes: number; readonly rows: number };
}

export type LoadedMarket = { readonly loaded: Extract<Loaded, { kind: 'loaded' }>; readonly parameters: MarketOptions };

const refused = (problems: readonly Problem[]): CommandRefused =>
  new CommandRefused(problems.map(problemText).join('\n'));

/** Loads a scenario with its market's parameters. Throws `CommandRefused` if it is invalid or has no market. */
export async function loadMarket(
  argument: string,
  { set }: MarketFlags,
  { engine, terminal }: Surroundings,
): Promise<LoadedMarket> {
  const file = await scenarioFile(argument);
  const loaded = await loadScenario({ file, overrides: set, systems: (await engine()).systems });
  if (loaded.kind === 'refused') throw refused(loaded.problems);
  for (const note of loaded.notes) terminal.words(note);
  const { sections } = loaded.scenario;
  const parameters = sections['ledger'] === undefined ? undefined : ledgerOptionsOf(sections).market;
  if (parameters === undefined) {
    throw new CommandRefused(`${file} has no market: give it validators and \`ledger: { market: {} }\``);
  }
  return { loaded, parameters };
}

/** Reads the data files of the scenario's requesters, and gives them to `load`. Throws `CommandRefused`. */
export async function loadRequesterData<Data>(
  { loaded: { scenario, registry, place } }: LoadedMarket,
  { terminal }: Surroundings,
  load: (input: Pick<PrepareInput, 'files' | 'gunzip'>) => Data,
): Promise<Data> {
  const read = await readDataFiles(scenario, registry, place, dataFoldersOf(terminal.environment));
  if (read.kind === 'refused') throw refused(read.problems);
  try {
    return load({ files: read.files, gunzip: gunzipData });
  } catch (error) {
    throw error instanceof SectionRefused
      ? refused([{ ...place([requestersSection.key, ...error.path]), message: error.message }])
      : error;
  }
}

/**
 * Describes the job of a scenario. Returns undefined if the scenario has no section `market`. Throws `CommandRefused`.
 */
export async function jobOfScenario(
  market: LoadedMarket,
  surroundings: Surroundings,
): Promise<ScenarioJob | undefined> {
  const { sections } = market.loaded.scenario;
  if (sections[workloadSection.key] === undefined) return undefined;
  const workload = workloadOf(sections);
  const requesters = sections[requestersSection.key];
  if (requesters === undefined) return { workload };
  const shape = requesterOptionsOf(sections);
  if (workload.kind === 'surrogate') return { workload, shape };
  const { train } = await loadRequesterData(market, surroundings, (input) => requesterDataOf(requesters, input));
  return {
    workload,
    shape,
    data: { features: featuresPerSample(train), classes: train.classes, rows: train.labels.length },
  };
}
