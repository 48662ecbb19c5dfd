/** The registry of benchmarks. `--only` accepts these names, and test/tools/bench gives each a tiny run. */
import { coldCommands } from './cold-commands.ts';
import { committeeName } from './committee/name.ts';
import { figures } from './figures.ts';
import { firstFailureNames } from './first-failure.ts';
import { guidedEventsName } from './guided-events.ts';
import { workloads } from './workloads.ts';

const listed = [...workloads, ...figures, ...coldCommands].map(({ name }) => name);

/** The name of each benchmark. */
export const benchmarkNames: readonly string[] = [
  ...new Set([...listed, committeeName, guidedEventsName, ...firstFailureNames]),
];

/** Names that stand for several benchmarks. */
export const groups: ReadonlyMap<string, readonly string[]> = new Map([
  ['commands', coldCommands.map(({ name }) => name)],
  ['workloads', workloads.filter(({ byNameOnly }) => byNameOnly !== true).map(({ name }) => name)],
]);
