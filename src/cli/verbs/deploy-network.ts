/**
 * `orrery deploy SCENARIO --target compose|kubernetes|systemd --out DIR`: files that run a scenario as a live
 * network, and the keys of its nodes.
 *
 * It starts nothing and connects to no cluster. src/deploy has the contents of the files; existing keys in
 * DIR are kept.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RoleDefinition } from '../../actors/define.ts';
import type { RoleDuties } from '../../actors/system.ts';
import { modelRequestOf } from '../../ml/transformer/model-names.ts';
import { dataFileNames, shownDataFiles } from '../../scenario/data/data-files.ts';
import { withKeptSettings } from '../../deploy/kept-settings.ts';
import { objectName } from '../../deploy/kubernetes-target.ts';
import type { NetworkPlan } from '../../deploy/network-plan.ts';
import { orRefuse } from '../../platform/refused.ts';
import { deploymentProblems } from '../../service/honoured.ts';
import { makeKeyFiles } from '../../service/key-files.ts';
import { nodeIdsOf } from '../../service/roster.ts';
import { readText } from '../../scenario/load.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { problemText } from '../../scenario/problems.ts';
import type { Registry } from '../../scenario/registry.ts';
import { withDrawsNamed } from '../../scenario/write.ts';
import { CommandRefused } from '../command-refused.ts';
import type { DeployFlags, Surroundings } from '../surroundings.ts';
import { codeOverrides } from './deployed-code.ts';
import { imageOf, isOwnRepository, keepSecretsOutOfGit, loadForDeployment, refuseForeignFolder, writeDeployment } from './deployment-folder.ts';
import { networkTarget } from './network-targets.ts';

/** A scenario's own role takes the duties of its namesake, unless that has operations: it is then not the same kind of node. */
function dutiesOf({ systems, own }: Registry): RoleDuties[] {
  const isReplaced = ({ name, operations }: RoleDefinition): boolean => own.has(name) && operations !== undefined;
  return systems.flatMap(({ duties, roles }) => (roles.some(isReplaced) ? [] : (duties ?? [])));
}

/** Writes the files of a live network, and the missing keys. */
export async function deployNetwork(scenarios: readonly string[], flags: DeployFlags, surroundings: Surroundings): Promise<number> {
  const [file, second] = scenarios;
  if (second !== undefined) throw new CommandRefused(`a live network runs one scenario: leave out ${second}, or deploy it by itself`);
  refuseForeignFolder(flags.out);
  const loaded = await loadForDeployment(file!, flags, surroundings);
  const [unsafe] = deploymentProblems(loaded);
  if (unsafe !== undefined) throw new CommandRefused(problemText(unsafe));
  const { scenario, registry } = loaded;
  const dataWords = [...dataWordsOf(shownDataFiles(scenario, registry), flags), ...modelWordsOf(dataFileNames(scenario, registry))];
  const plan = {
    name: nameOf(scenario, flags),
    scenario: file!,
    image: imageOf(flags, 'orrery-node:latest'),
    memoryMib: mebibytesOf(flags.memory ?? '1Gi'),
    nodes: scenario.nodes,
    duties: dutiesOf(registry),
    operated: [...registry.roles.values()].filter(({ operations }) => operations !== undefined).map(({ name }) => name),
    scenarioText: withDrawsNamed(await textOf(file!), registry),
    overrides: [...flags.set, ...codeOverrides(loaded, file!, flags.target)],
    folder: flags.out,
    isCheckout: isOwnRepository(),
    needsData: dataWords.length > 0,
    dataWords,
  };
  const target = networkTarget(plan, flags);
  keepSecretsOutOfGit(flags.out);
  const keys = join(flags.out, 'keys');
  const { files, words } = withKeptSettings(target.files(keysOf(scenario, keys, surroundings)), flags.out, oldTextOf);
  target.installKeys(keys);
  for (const line of [...words, ...dataWords]) surroundings.terminal.words(line);
  return writeDeployment(files, flags, surroundings);
}

const oldTextOf = (file: string): string | undefined =>
  (existsSync(file) ? orRefuse('read', file, () => readFileSync(file, 'utf8')) : undefined);

/** Which data files the user must bring where. They are not copied, because they may be private or large. */
function dataWordsOf({ own, published }: ReturnType<typeof shownDataFiles>, { target, out }: DeployFlags): string[] {
  const all = [...own, ...published];
  if (all.length === 0) return [];
  const head = 'Every node needs data files, which orrery deploy does not copy:';
  if (target !== 'systemd') return [head, `  put ${all.join(', ')} into the folder of the image that ORRERY_DATA names`];
  return [
    head,
    ...(own.length === 0 ? [] : [`  copy ${own.join(', ')} beside scenario.yaml in each ${join(out, 'HOST')}, keeping relative paths`]),
    ...(published.length === 0 ? [] : [`  get ${published.join(', ')} with orrery data fetch on each host, as the nodes' user`]),
  ];
}

function modelWordsOf(names: readonly string[]): string[] {
  return names.flatMap((name) => modelRequestOf(name)?.model ?? []).filter((model) => model !== 'tiny').map((model) =>
    `The model ${model} is not copied. Every node reads it, unless the scenario names a file from orrery manifest: `
    + 'then only the nodes that start with the weights do.');
}

/** Maximum length of a StatefulSet's name: a label of its pods contains it, with a dash and ten more letters. */
const setLettersMax = 52;
const roleLettersMax = 40;

/** A name that is short enough for every object's name to be a DNS label, with any of the roles in it. */
function nameOf({ name, nodes }: ResolvedScenario, { target }: DeployFlags): string {
  const longest = Object.keys(nodes).reduce((one, other) => (other.length > one.length ? other : one), '');
  if (longest.length > roleLettersMax) throw new CommandRefused(`the role ${longest} has a name of more than ${roleLettersMax} letters`);
  const lettersMax = setLettersMax - 1 - longest.length;
  const label = objectName(name, lettersMax);
  // The name of a Service begins with a letter (RFC 1035).
  return target === 'kubernetes' && /^\d/u.test(label) ? objectName(`orrery-${label}`, lettersMax) : label;
}

function mebibytesOf(memory: string): number {
  const [, number, unit] = /^(\d{1,6})([MG])i$/u.exec(memory) ?? [];
  if (number === undefined) throw new CommandRefused(`--memory ${memory} is not a quantity such as 512Mi or 1Gi`);
  return Number(number) * (unit === 'G' ? 1_024 : 1);
}

async function textOf(file: string): Promise<string> {
  const read = await readText(file);
  if (read.kind === 'refused') throw new CommandRefused(problemText(read.problems[0]!));
  return read.text;
}

function keysOf(scenario: ResolvedScenario, folder: string, { terminal }: Surroundings): NetworkPlan['publicKeys'] {
  const made = makeKeyFiles(folder, nodeIdsOf(scenario.nodes));
  if (made.kind === 'refused') {
    for (const problem of made.problems) terminal.words(problemText(problem));
    throw new CommandRefused(`the keys in ${folder} cannot be used as they are`);
  }
  terminal.words(`${folder} has the keys of ${made.publicKeys.size} nodes, ${made.added} of them new.`);
  return made.publicKeys;
}
