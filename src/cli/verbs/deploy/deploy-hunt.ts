/**
 * `orrery deploy SCENARIO… --target kubernetes-job --out DIR`: files that hunt scenarios in a cluster.
 *
 * It starts nothing and connects to no cluster. src/deploy/kubernetes-target has the contents of the files.
 */
import { dirname, resolve } from 'node:path';
import { seedsOf } from '../../../analysis/study/seeds.ts';
import type { Content } from '../../../deploy/edited-files.ts';
import {
  kubernetesFiles,
  nameLettersMax,
  objectName,
  type DeploymentFiles,
} from '../../../deploy/kubernetes-target.ts';
import { describeMisbehaviours } from '../../../scenario/misbehaviours.ts';
import { toAsciiName } from '../../../scenario/name.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import {
  imageOf,
  isOwnRepository,
  loadForDeployment,
  pathInImage,
  refuseForeignFolder,
  reportDeployment,
} from '../../../terminal/deployment-folder.ts';
import { changeFolder, readRecord } from '../../../terminal/deployment-record.ts';
import type { DeployFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { findData, isFromHub } from './deployment-data.ts';
import { imageContents, isInProject, type FoundContents, type ImagedScenario } from './image-contents.ts';

/** The results of reading the scenarios. */
interface ReadScenarios {
  readonly files: readonly string[];
  readonly firstName: string;
  readonly needsData: boolean;
  readonly image: FoundContents;
}

/** Writes the files of a hunt. */
export async function deployHunt(
  scenarios: readonly string[],
  flags: DeployFlags,
  surroundings: Surroundings,
): Promise<number> {
  const seeds = seedCount(flags.seeds);
  refuseForeignFolder(flags.out);
  const read = await readScenarios(scenarios, flags, surroundings);
  const files = new Map<string, Content>([...read.image.files, ...filesOf(read, seeds, flags)]);
  const changed = changeFolder(flags.out, readRecord(flags.out), files);
  return reportDeployment(files.size, [...changed, ...read.image.words], flags, surroundings);
}

function filesOf(read: ReadScenarios, seeds: number, flags: DeployFlags): DeploymentFiles {
  const { parallelism, processors, memory = '4Gi' } = flags;
  const image = imageOf(flags, 'orrery-hunt:latest');
  if (!/^\d+(?:\.\d+)?(?:[KMGT]i?)?$/u.test(memory)) {
    throw new CommandRefused(`--memory ${memory} is not a quantity such as 4Gi`);
  }
  // A pod without a seed would have no work.
  const completions = Math.min(seeds, flags.completions ?? parallelism);
  return kubernetesFiles({
    name: objectName(toAsciiName(read.firstName, nameLettersMax)),
    image,
    processors,
    memory,
    completions,
    parallelism: Math.min(parallelism, completions),
    scenarios: read.files,
    seeds: flags.seeds,
    overrides: flags.set,
    queueSecret: flags.queueSecret === undefined ? undefined : secretOf(flags.queueSecret),
    folder: flags.out,
    isCheckout: isOwnRepository(),
    needsData: read.needsData,
    contents: read.image.contents,
  });
}

/** The number of seeds in `1..10000` or `7`. */
function seedCount(text: string): number {
  const isValid = /^\d{1,15}(?:\.\.\d{1,15})?$/u.test(text);
  const seeds = isValid
    ? seedsOf(text.includes('..') ? text : Number(text))
    : `expected seeds such as 1..10000, not "${text}"`;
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

async function readScenarios(
  scenarios: readonly string[],
  flags: DeployFlags,
  surroundings: Surroundings,
): Promise<ReadScenarios> {
  const read: ImagedScenario[] = [];
  for (const file of scenarios) {
    const loaded = await loadForDeployment(file, flags, surroundings);
    for (const note of loaded.notes) surroundings.terminal.words(note);
    for (const sentence of describeMisbehaviours(loaded)) {
      surroundings.terminal.words(`${file}: ${sentence}, within the runs of the hunt.`);
    }
    const data = await findData(loaded, file, flags, surroundings.terminal);
    // Each pod simulates all nodes, so the image has the data that the scenario names.
    const inputs = data.items.flatMap(({ path }) => path ?? []).filter(isInProject);
    const { recording } = loaded.scenario;
    const recordings = recording === undefined ? [] : [resolve(dirname(file), recording)];
    read.push({ file, loaded, data, paths: [file, ...inputs, ...recordings] });
  }
  const local = read.flatMap(({ data }) => data.items).filter((item) => !isFromHub(item));
  return {
    files: scenarios.map(pathInImage),
    firstName: read[0]!.loaded.scenario.name,
    needsData: local.some(({ path }) => path === undefined || !isInProject(path)),
    image: imageContents(read, flags),
  };
}
