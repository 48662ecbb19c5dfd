/** The default hunt of a project, with its baseline run, in this process and with one Python. */
import { join } from 'node:path';
import { assert } from 'vitest';
import { flowerLearner } from '../../../src/actors/flower/baseline.ts';
import { planFromBaseline } from '../../../src/analysis/hunt/baseline.ts';
import { planScenario, type Planned } from '../../../src/analysis/hunt/plan.ts';
import { trialEnd, TrialRunner } from '../../../src/run/trial.ts';
import { resolverOfSeeds } from '../../../src/scenario/resolve.ts';
import { systemsOnDemand } from '../../../src/scenario/systems-on-demand.ts';

/** Keys of a project's configuration. */
export type Config = Readonly<Record<string, string | number | boolean>>;

interface Hunt {
  /** The last seed. */
  readonly seeds: number;
  readonly firstSeed?: number;
  readonly overrides?: readonly string[];
  readonly isSought?: (signature: string) => boolean;
}

interface Hunted {
  /** What the hunt printed before its runs. */
  readonly notes: string;
  /** The first failure of each signature or property. That of the baseline run has the seed 0. */
  readonly failures: Map<string, { readonly seed: number; readonly message: string }>;
}

/** By project and commands of scripts. Reading them starts a Python, and every call carries its own configuration. */
const opened = new Map<string, Pick<Planned['subject'], 'files'>>();

function planProject(project: string, overrides: readonly string[], tell: (note: string) => void): Promise<Planned> {
  const request = { overrides, seeds: [1], systems: systemsOnDemand, dataFolder: undefined };
  const program = [project, ...overrides.filter((one) => /^flower\.(?:server|clients|simulation)=/u.test(one))].join();
  const plan = async (learned: readonly string[]): Promise<Planned> => {
    const fitting = { learned, ...opened.get(program) };
    const planned = await planScenario(join(project, 'pyproject.toml'), request, undefined, fitting);
    if (planned.kind === 'refused') assert.fail(JSON.stringify(planned.problems));
    opened.set(program, { files: planned.subject.files });
    return planned;
  };
  const isWritten = (path: string): boolean =>
    overrides.some((override) => override.startsWith(`${path}=`) || override === `${path.split('.')[0]}=false`);
  const options = { secondsMax: 600, signal: new AbortController().signal, tell, onProgress() {} };
  return planFromBaseline({ learner: flowerLearner, isWritten, plan }, options);
}

/** Stops at a failure that is sought. */
export async function huntProject(project: string, config: Config, hunt: Hunt): Promise<Hunted> {
  const { seeds, firstSeed = 1, overrides = [], isSought = () => false } = hunt;
  const notes: string[] = [];
  const given = [`flower.config=${JSON.stringify(config)}`, ...overrides];
  const { subject, scenario, baselineFinding } = await planProject(project, given, (note) => notes.push(note));
  const hunted: Hunted = { notes: notes.join('\n'), failures: new Map() };
  const { failures } = hunted;
  if (scenario.failedBaseline !== undefined) {
    const { property, message } = scenario.failedBaseline.findings[0]!;
    failures.set(baselineFinding?.signature || property, { seed: 0, message });
    return hunted;
  }

  const [resolve, trials] = [resolverOfSeeds(subject.root, subject.registry), new TrialRunner()];
  for (let seed = firstSeed; seed <= seeds && ![...failures.keys()].some(isSought); seed++) {
    const resolved = resolve(seed);
    assert(resolved.kind === 'resolved');
    const { findings } = trialEnd(await trials.execute(resolved.scenario, { ...subject, quick: true }));
    for (const { signature, property, message } of findings) {
      if (!failures.has(signature || property)) failures.set(signature || property, { seed, message });
    }
  }
  return hunted;
}
