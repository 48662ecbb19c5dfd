/**
 * `orrery deploy SCENARIO… --target kubernetes-job --out DIR`: files that hunt scenarios in a cluster.
 *
 * It starts nothing and connects to no cluster. src/deploy/kubernetes-target has the contents of the files.
 */
import { modelRequestOf } from '../../ml/transformer/model-names.ts';
import { dataFileNames } from '../../scenario/data/data-files.ts';
import { kubernetesFiles, objectName } from '../../deploy/kubernetes-target.ts';
import type { DeploymentFiles } from '../../deploy/kubernetes-target.ts';
import { seedsOf } from '../../analysis/study/seeds.ts';
import { CommandRefused } from '../command-refused.ts';
import type { DeployFlags, Surroundings } from '../surroundings.ts';
import { imageOf, isOwnRepository, loadForDeployment, pathInImage, refuseForeignFolder, writeDeployment } from './deployment-folder.ts';

/** The results of reading the scenarios. */
interface ReadScenarios {
  readonly files: readonly string[];
  readonly firstName: string;
  readonly needsData: boolean;
}

/** Writes the files of a hunt. */
export async function deployHunt(scenarios: readonly string[], flags: DeployFlags, surroundings: Surroundings): Promise<number> {
  const seeds = seedCount(flags.seeds);
  refuseForeignFolder(flags.out);
  const read = await readScenarios(scenarios, flags, surroundings);
  return writeDeployment(filesOf(read, seeds, flags), flags, surroundings);
}

function filesOf(read: ReadScenarios, seeds: number, flags: DeployFlags): DeploymentFiles {
  const { parallelism, processors, memory = '4Gi' } = flags;
  const image = imageOf(flags, 'orrery-hunt:latest');
  if (!/^\d+(?:\.\d+)?(?:[KMGT]i?)?$/u.test(memory)) throw new CommandRefused(`--memory ${memory} is not a quantity such as 4Gi`);
  // A pod without a seed would have no work.
  const completions = Math.min(seeds, flags.completions ?? parallelism);
  return kubernetesFiles({
    name: objectName(read.firstName),
    image, processors, memory, completions,
    parallelism: Math.min(parallelism, completions),
    scenarios: read.files,
    seeds: flags.seeds,
    overrides: flags.set,
    queueSecret: flags.queueSecret === undefined ? undefined : secretOf(flags.queueSecret),
    folder: flags.out,
    isCheckout: isOwnRepository(),
    needsData: read.needsData,
  });
}

/** The number of seeds in `1..10000` or `7`. */
function seedCount(text: string): number {
  const isValid = /^\d{1,15}(?:\.\.\d{1,15})?$/u.test(text);
  const seeds = isValid ? seedsOf(text.includes('..') ? text : Number(text)) : `expected seeds such as 1..10000, not "${text}"`;
  if (typeof seeds === 'string') throw new CommandRefused(`--seeds: ${seeds}`);
  return seeds.length;
}

/** The Secret in `NAME/KEY`; an address of a queue is refused, since it would be written to a file. */
function secretOf(text: string): { readonly name: string; readonly key: string } {
  const [, name, key = 'url'] = /^([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)(?:\/([\w.-]{1,253}))?$/u.exec(text) ?? [];
  if (name !== undefined) return { name, key };
  const form = 'the name of a Secret and of a key in it, such as orrery-queue/url';
  throw new CommandRefused(`--queue-secret is ${form}, and never the address itself`);
}

async function readScenarios(scenarios: readonly string[], flags: DeployFlags, surroundings: Surroundings): Promise<ReadScenarios> {
  const files: string[] = [];
  const names: string[] = [];
  let needsData = false;
  for (const file of scenarios) {
    const { scenario, registry } = await loadForDeployment(file, flags, surroundings);
    files.push(pathInImage(file));
    names.push(scenario.name);
    needsData ||= dataFileNames(scenario, registry).some((name) => modelRequestOf(name)?.model !== 'tiny');
  }
  return { files, firstName: names[0]!, needsData };
}
