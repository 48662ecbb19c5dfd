/** Lists the cuts of a network, and runs it under faults until its goal is reached. */
import { TrialRunner, trialEnd } from '../../../src/run/trial.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../src/scenario/data/data-folders.ts';
import type { Witness } from '../../../src/simulator/watching/recorder.ts';
import { startLearning } from '../../../src/testing/learning.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';
import { testSeed } from '../seed.ts';
import type { CutNetwork } from './cut-networks.ts';

export interface Cut {
  readonly title: string;
  readonly faults: readonly object[];
}

/**
 * One victim against one role: both ways and each way alone. These cuts begin in turn from midway and from the start,
 * and the seed says which comes first.
 */
function cutsBetween(network: CutNetwork, victim: string, role: string, lasting: { for?: string }): Cut[] {
  const [victimRole = '', state] = victim.split(':');
  const near = state === undefined ? { id: victim } : { [victimRole]: state };
  const ids = Array.from({ length: network.words.nodes[role] ?? 0 }, (_, index) => `${role}-0${index}`);
  const far = { ids: ids.filter((id) => id !== victim) };
  const effects = {
    '|': { partition: [far, near] },
    '>': { gate: { from: near, to: far } },
    '<': { gate: { from: far, to: near } },
  };
  const moments = Object.entries({ midway: network.midway, ...(state === undefined && { 'the start': '0s' }) });
  return Object.entries(effects).map(([sign, effect], index) => {
    const [moment, at] = moments[(index + testSeed) % moments.length]!;
    return {
      title: `${victim} ${sign} ${role} from ${moment} for ${lasting.for ?? 'good'}`,
      faults: [{ id: 'cut', at, ...effect, ...lasting }],
    };
  });
}

export function cutsOf(network: CutNetwork): Cut[] {
  const listed = (cuts: CutNetwork['lasting'], lasting: { for?: string }): Cut[] =>
    Object.entries(cuts).flatMap(([victim, roles]) =>
      roles.flatMap((role) => cutsBetween(network, victim, role, lasting)),
    );
  return [...listed(network.lasting, {}), ...listed(network.healing, { for: network.healsAfter })];
}

const trials = new TrialRunner();

type Work = Pick<CutNetwork, 'name' | 'words' | 'goal'>;

export async function runCut({ name, words, goal }: Work, faults: readonly object[], seed: number) {
  const source = { name, network: { profile: 'wan' }, ...words, faults, expect: [{ sometimes: goal.kind }] };
  const { scenario, registry, place } = await scenarioOf(source, { seed });
  const data = await readDataFiles(scenario, registry, place, dataFoldersOf(process.env));
  if (data.kind === 'refused') throw new Error(data.problems.map(({ message }) => message).join('\n'));
  await startLearning(scenario, registry);
  const done = new AbortController();
  const observations: Parameters<Witness['observed']>[0][] = [];
  const tasks = new Map<string, number>();
  let missing = goal.count;
  const witness: Witness = {
    input() {},
    fate() {},
    hit() {},
    command(_step, node, command) {
      if (command.type !== 'compute') return;
      const work = `${node} ${command.task} ${JSON.stringify(command.input)}`;
      tasks.set(work, (tasks.get(work) ?? 0) + 1);
    },
    observed(observation) {
      if (missing === 0) return;
      observations.push(observation);
      const fits = Object.entries(goal.where ?? {}).every(([field, value]) => observation.data[field] === value);
      if (observation.kind === goal.kind && fits) missing -= 1;
      if (missing === 0) done.abort();
    },
  };
  const execution = await trials.execute(scenario, { registry, files: data.files, witness, signal: done.signal });
  const failures = trialEnd(execution).findings.filter((finding) => ['fail', 'crash'].includes(finding.class));
  return {
    missing,
    observations,
    failures: failures.map(({ property, message }) => `${property}: ${message}`),
    /** How often each node computed each task with one input. */
    tasks,
  };
}
