/** Runs the project `planted`. The runs of a file share one Python. */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeEach } from 'vitest';
import { observing, type Observation } from '../../../src/kernel/properties.ts';
import { stopIdlePrograms } from '../../../src/platform/subprocesses/program-pool.ts';
import { projectDefaults } from '../../../src/protocols/flower/defaults.ts';
import type { FlowerData } from '../../../src/protocols/flower/observations.ts';
import { TrialRunner, trialEnd } from '../../../src/run/trial.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../src/scenario/data/data-folders.ts';
import type { Witness } from '../../../src/simulator/watching/recorder.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';
import { needs } from '../../support/python.ts';

const project = fileURLToPath(new URL('planted', import.meta.url));
const trials = new TrialRunner();
/** By project. Opening one starts a Python, and every call carries its own configuration. */
const opened = new Map<string, Awaited<ReturnType<typeof readDataFiles>>>();
const { isKind } = observing<FlowerData>();

export type Words = { readonly flower?: object; readonly seed?: number; readonly [key: string]: unknown };

/** Skips the tests of a file without flwr, and stops Python after them. */
export function useFlower(): void {
  let isFound = false;
  beforeEach((context) => {
    if (!isFound) needs(context, 'flwr');
    isFound = true;
  });
  afterAll(stopIdlePrograms);
}

/** Three nodes, each of which takes 20 s for a message. Throws if the scenario is refused. */
export function loadPlanted({ flower, seed = 1, ...others }: Words): ReturnType<typeof scenarioOf> {
  const network = { nodes: { superlink: 1, supernode: 3 }, device: { spread: 0 } };
  const source = { name: 'planted', ...projectDefaults, ...network, flower: { project, ...flower }, ...others };
  return scenarioOf(source, { seed });
}

export async function runPlanted(words: Words, onObservation?: (observation: Observation) => void) {
  const { scenario, registry, place } = await loadPlanted(words);
  const folder = String(scenario.sections['flower']!['project']);
  const read = opened.get(folder) ?? (await readDataFiles(scenario, registry, place, dataFoldersOf(process.env)));
  opened.set(folder, read);
  if (read.kind === 'refused') throw new Error(read.problems.map(({ message }) => message).join('\n'));

  const observations: Observation[] = [];
  const observed: Witness['observed'] = (observation) => {
    observations.push(observation);
    onObservation?.(observation);
  };
  const witness: Witness = { input() {}, fate() {}, hit() {}, command() {}, observed };
  const { findings } = trialEnd(await trials.execute(scenario, { registry, files: read.files, witness }));

  const of = <Kind extends keyof FlowerData>(kind: Kind) => observations.filter((one) => isKind(one, kind));
  const repliesOf = (node: string): (string | number)[] =>
    of('flower-replied').flatMap(({ data }) =>
      data.node === node ? (data.code ?? data.summary.split(' ').at(-1)!) : [],
    );
  return { findings, broken: findings.map((one) => `${one.class}: ${one.property}`), of, repliesOf };
}
