/**
 * The scenarios that ship, and how tests run one: as `orrery run` does, but for the folder of the run.
 *
 * With the surrogate a run takes a fraction of a second, and what is under test is the protocol; real
 * training takes seconds and shows that its timing breaks no promise either.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systems } from '../../../src/actors/systems.ts';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import type { RunOptions } from '../../../src/run/result.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** Too large to be run with many seeds and engines; test/scenarios/selection.long.test.ts runs it once. */
export const largeScenario = 'scenarios/ten-thousand-clients.yaml';
/** The same; test/actors/market/scenarios.long.test.ts runs it. */
export const largeMarket = 'scenarios/hundred-jobs.yaml';
/** The same; test/protocols/mesh/festival.long.test.ts runs it. */
export const largeMesh = 'scenarios/festival-without-internet.yaml';
/** The same; test/protocols/swarm/swarm.long.test.ts runs it. */
export const largeSwarm = 'scenarios/peers-come-and-go.yaml';

/**
 * Failures that were kept, soaks and the examples of settings have tests of their own (test/scenarios/found.test.ts,
 * test/run/soak and test/examples/settings.test.ts). The scenarios of real language models need a download.
 */
const setApart = /^(?:scenarios\/(?:found|soaks|models)|examples\/settings)\//u;

/** Paths of the files that match, from the root of the project, in the order of their names. */
export function scenarioFiles(...patterns: readonly string[]): readonly string[] {
  const isLarge = (file: string): boolean => [largeScenario, largeMarket, largeMesh, largeSwarm].includes(file);
  return globSync(patterns, { cwd: root })
    .filter((file) => !setApart.test(file) && !isLarge(file))
    .sort();
}

const textOf = (file: string): string => readFileSync(join(root, file), 'utf8');

/** Whether a scenario is there to show which promises break; test/scenarios/adversaries.test.ts runs those. */
function breaksPromises(file: string): boolean {
  return /^ +- breaks:/mu.test(textOf(file));
}

/** The scenarios that match and are to keep every promise. */
export function faithfulScenarioFiles(...patterns: readonly string[]): readonly string[] {
  return scenarioFiles(...patterns).filter((file) => !breaksPromises(file));
}

/** The scenarios that match and are to break what they say, and nothing else. */
export function breakingScenarioFiles(...patterns: readonly string[]): readonly string[] {
  return scenarioFiles(...patterns).filter(breaksPromises);
}

/** These examples bound the accuracy of real models, and some hold out rows, which a surrogate does not have. */
const isLearningExample = (file: string): boolean => file.startsWith('examples/learning/');

/** The setting by which a surrogate stands in for the model of a scenario that trains. */
function surrogateOf(file: string): readonly string[] {
  if (isLearningExample(file)) return [];
  // Its faults are timed for the length of the real training.
  if (file.endsWith('peers-come-and-go.yaml')) return [];
  // A surrogate has no rows that a private training could charge.
  if (/(?:invited-hospital|invited-swarm|private-swarm)\.yaml$/u.test(file)) return [];
  const section = /^(training|asynchronous|swarm):/mu.exec(textOf(file))?.[1];
  return section === undefined ? [] : [`${section}.model=bowl`];
}

/** Whether a scenario's own run differs from its run with the surrogate. */
export const hasSurrogate = (file: string): boolean => surrogateOf(file).length > 0;

/** What a run is judged to be, with its training or with the surrogate in its place. Throws when it is refused. */
export async function verdictOf(
  file: string,
  seed: number,
  learning: 'surrogate' | 'trained',
  {
    set = [],
    text = textOf(file),
    ...how
  }: { readonly set?: readonly string[]; readonly text?: string } & Pick<
    RunOptions,
    'pure' | 'stepper' | 'wire' | 'onObservation'
  > = {},
): Promise<VerdictFile> {
  const path = join(root, file);
  const surrogate = learning === 'surrogate' ? surrogateOf(file) : [];
  const overrides = [...surrogate, ...set];
  const loaded = await loadScenario({ file: path, text, overrides, systems, seed });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  // Of all data files, a run needs only its language model, or the tables of an example, of requesters or of sites.
  const { scenario, registry, place } = loaded;
  const hasSites = Object.values(scenario.sections).some((section) => section['dataset'] === 'sites');
  const needsFiles =
    hasSites ||
    isLearningExample(file) ||
    'inference' in scenario.sections ||
    'requesters' in scenario.sections ||
    scenario.invite !== undefined;
  const read = needsFiles ? await readDataFiles(scenario, registry, place, undefined) : undefined;
  const files = read?.kind === 'read' ? read.files : new Map<string, Uint8Array>();
  const { verdict } = await simulateScenario(scenario, registry, {
    scenarioFile: path,
    files,
    signal: new AbortController().signal,
    onProgress: () => {},
    twice: false,
    replayLine: '-',
    ...how,
  });
  return verdict;
}

/** The seeds from `first` to `last`. */
export function seedsFrom(first: number, last: number): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
