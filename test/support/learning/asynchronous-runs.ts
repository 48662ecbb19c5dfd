/** Small trainings without rounds, on the quadratic model unless they say otherwise. */
import { fileURLToPath } from 'node:url';
import { systems } from '../../../src/actors/systems.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

/** Paths in a scenario are relative to test/protocols/asynchronous. */
const file = fileURLToPath(new URL('../../protocols/asynchronous/small.yaml', import.meta.url));

interface Parts {
  readonly workers?: number;
  readonly asynchronous?: object;
  readonly givenRoles?: readonly RoleDefinition[];
  readonly seed?: number;
  /** Further keys of the scenario. */
  readonly [key: string]: unknown;
}

/** Throws if the scenario is refused. */
export async function asynchronousRun({ workers = 4, asynchronous, givenRoles = [], seed = 1, ...others }: Parts) {
  const text = JSON.stringify({
    name: 'small',
    nodes: { 'parameter-server': 1, 'async-worker': workers },
    network: { profile: 'wan' },
    asynchronous: { model: 'bowl', dimensions: 16, rounds: 12, buffer: 3, localSteps: 3, ...asynchronous },
    expect: [{ sometimes: 'buffer-applied' }, { eventually: 'the last buffer was applied' }],
    limits: { virtualTime: '20m' },
    ...others,
  });
  const loaded = await loadScenario({ file, text, overrides: [], systems, seed, givenRoles });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const observations: Observation[] = [];
  const { verdict, measures = {} } = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: new Map(),
    signal: new AbortController().signal,
    onProgress: () => {},
    twice: false,
    replayLine: '-',
    onObservation: (observation) => void observations.push(observation),
  });
  const of = (kind: string): Observation[] => observations.filter((observation) => observation.kind === kind);
  const dataOf = (kind: string): ValueMap[] => of(kind).map(({ data }) => data);
  return { verdict, measures, observations, of, dataOf, broken: verdict.findings.map(({ property }) => property) };
}
