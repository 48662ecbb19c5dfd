/**
 * Runs for the tests of reports: small, real, stored in folders of their own.
 *
 * `storm` has everything that a report can show: deaths with and without return, a partition, a pause,
 * a leader that changes, and markup in its words.
 */
import { cpSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { systems } from '../../src/actors/systems.ts';
import { writeRunReport } from '../../src/report/report-files.ts';
import type { RunOptions, RunResult } from '../../src/run/result.ts';
import { simulateScenario } from '../../src/run/simulate.ts';
import { readDataFiles } from '../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { writeScenario } from '../end-to-end/scenario-files.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

export const storm = `name: storm
about: Six rounds in bad environment, told with <script>alert(1)</script> & "quotes".
nodes: { bootstrap: 1, aggregator: 3, worker: 8, client: 1 }
training: { dataset: digits, model: bowl, dimensions: 32, rounds: 6 }
network: { profile: wan, loss: 1% }
faults:
  - { id: nap, at: round 2, pause: { id: worker-01 }, for: 500ms }
  - { id: cut, at: 4500ms, partition: [{ worker: 2..3 }, rest], for: 1s }
  - { id: bounce, at: round 4, kill: { aggregator: leader }, restart: 1s }
  - { id: death, at: round 5, kill: { id: worker-07 } }
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
  - eventually: { accuracy: ">= 0.3", within: 6 rounds }
`;

export interface Recorded {
  readonly folder: string;
  readonly result: RunResult;
}

/** For runs whose own report nobody looks at. */
export const withoutReport: Partial<RunOptions> = { writeReport: () => Promise.resolve() };

/** Runs a scenario of built-in or own roles, with its report; the folder is gone when the test is over. */
export async function record(
  text: string,
  overrides: readonly string[] = [],
  options: Partial<RunOptions> = {},
  place: string = temporaryFolder(),
): Promise<Recorded> {
  const file = writeScenario(place, text);
  const folder = join(place, 'run');
  const loaded = await loadScenario({ file, overrides, systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const data = await readDataFiles(loaded.scenario, loaded.registry, loaded.place, undefined);
  if (data.kind === 'refused') throw new Error(data.problems.map(({ message }) => message).join('\n'));
  const result = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: data.files,
    signal: new AbortController().signal,
    onProgress: () => {},
    twice: false,
    threads: 1,
    folder,
    replayLine: 'npx orrery run storm.yaml --seed 1',
    writeReport: writeRunReport,
    ...options,
  });
  return { folder, result };
}

/** A training at four sites that misses its bound. One site has markup in its name, and dies in round 2. */
export function recordWards(place: string): Promise<Recorded> {
  const sites = join(place, 'hospitals');
  cpSync(join(repositoryRoot, 'scenarios/data/hospitals'), sites, { recursive: true });
  renameSync(join(sites, 'west'), join(sites, 'west <b>& co'));
  const text = `name: wards
nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 }
training:
  dataset: sites
  label: outcome
  sites:
    folder: hospitals
    classes: [well, ill]
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } }
  model: softmax
  rounds: 5
faults: [{ id: outage, at: round 2, kill: { id: worker-03 } }]
expect: [{ eventually: training finished }, { atEnd: { loss: "<= 0.001" } }]
`;
  return record(text, [], {}, place);
}
