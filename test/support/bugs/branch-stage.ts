/** The world in which a guided hunt makes its branches, for tests of checkpoints. */
import { Simulation } from '../../../src/analysis/search/simulation.ts';
import { ProgramRunner } from '../../../src/compute/program-runner.ts';
import { AnswersInMemory } from '../../../src/platform/subprocesses/kept-answers.ts';
import { ownerFor } from '../../../src/run/execute.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import type { ScenarioRun } from '../../../src/testing/run-scenario.ts';

/** Simulates a run again up to a checkpoint, and then goes on from that in a new world. */
export async function resumeAt({ scenario, registry, files }: ScenarioRun, atUs: number) {
  const machine = new TrialRunner().machineFor(files, new ProgramRunner(undefined, new AnswersInMemory()));
  const calls = scenario.calls && (await ownerFor(scenario.calls, scenario, registry, { pure: false }));
  const observed: string[] = [];
  const makeSimulation = (): Simulation =>
    new Simulation(scenario, {
      registry,
      machine,
      calls,
      witness: {
        input() {},
        command() {},
        fate() {},
        hit() {},
        observed: ({ node, kind }) => observed.push(`${node} ${kind}`),
      },
    });

  const [before, after] = [makeSimulation(), makeSimulation()];
  before.load(undefined);
  before.world.advance(Infinity, atUs);
  observed.length = 0;
  after.load(before.save());
  after.world.advance(Infinity);
  return { simulation: after, observed };
}
