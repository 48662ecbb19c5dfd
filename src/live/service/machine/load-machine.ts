/** Derives the settings of each node of a machine from the one configuration of its process, and loads them all. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { MachineNodes } from '../../../kernel/network/machines.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import { isTcpAddress } from '../../node/address-form.ts';
import { readKey } from '../../node/storage/identity.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import { workOf } from '../control/work.ts';
import type { LoadedScenario } from '../data/node-needs.ts';
import { refusalOf } from '../node-refused.ts';
import type { LoadedNode } from '../start/load-node.ts';
import type { LoadedMember, LoadMember, MachineLoaded } from '../supervisor/member.ts';
import { hasRunIn, machineFolderOf, mountedKeyOf, movedPort } from './member-places.ts';

const journalBytesMin = 65_536;

/** Throws `NodeRefused` for an unusable key. */
export async function loadMachine(
  scenario: LoadedScenario,
  given: NodeConfiguration,
  machine: MachineNodes,
  loadMember: LoadMember,
): Promise<MachineLoaded> {
  const folder = machineFolderOf(given, machine);
  const isConfidential = machine.some((id) => roleOf(scenario, id).confidential === true);
  const shared = { ...given, data: folder, ...(isConfidential && { journal: 'off' as const }) };
  const problems = settingProblems(scenario, shared, machine);
  const carriers = new Set(scenario.scenario.carry?.flatMap((rule) => rule.carriers));
  const members: LoadedMember[] = [];
  const idsToLoad = problems.length > 0 ? [] : machine;
  for (const id of idsToLoad) {
    // A carrier's journal would hold each piece twice.
    const journal = carriers.has(id) && shared.journal === 'write' ? 'off' : shared.journal;
    const configuration = configurationOf(id, scenario, { ...shared, journal }, machine);
    const loading = await loadMember(configuration, scenario);
    if (loading.kind === 'refused') {
      problems.push(...loading.problems);
      continue;
    }
    const { member } = loading;
    members.push({ ...member, loaded: { ...member.loaded, ...mountedSecret(folder, machine.indexOf(id)) } });
  }
  const distinct = new Map(problems.map((problem) => [problemText(problem), problem]));
  if (distinct.size > 0) return { kind: 'refused', problems: [...distinct.values()] };
  return { kind: 'loaded', machine: { folder, members, carriers } };
}

function mountedSecret(folder: string, position: number): Pick<LoadedNode, 'secret'> {
  const file = join(folder, mountedKeyOf(position));
  try {
    return existsSync(file) ? { secret: readKey(file) } : {};
  } catch (error) {
    throw refusalOf(error) ?? error;
  }
}

const roleOf = ({ registry }: LoadedScenario, id: NodeId) => registry.roles.get(parseNodeId(id)!.role)!;

const readsSite = ({ scenario, registry }: LoadedScenario, id: NodeId): boolean =>
  Object.entries(scenario.sections).some(
    ([key, words]) => registry.sections.get(key)?.siteOf?.(words, id) !== undefined,
  );

function settingProblems(scenario: LoadedScenario, given: NodeConfiguration, machine: MachineNodes): Problem[] {
  const problems: Problem[] = [];
  const report = (file: string, message: string): void => void problems.push({ at: { file }, path: '', message });
  const nodes = machine.join(', ');
  if (hasRunIn(given.data)) {
    const remedy = `move its files into ${join(given.data, given.id)}, or name another folder`;
    report(
      given.data,
      `is the folder of a single node, but ${nodes} share a machine, with a folder for each: ${remedy}`,
    );
  }
  for (const key of ['listen', 'announce'] as const) {
    const last = given[key].find((address) => !isTcpAddress(movedPort(address, machine.length - 1)));
    if (last !== undefined) report(key, `${nodes} take ${machine.length} ports from that of ${last} on: begin lower`);
  }
  const sites = machine.filter((id) => readsSite(scenario, id));
  if (given.site !== undefined && sites.length > 1) {
    report('site', `${sites.join(' and ')} would read the same data: put each site on a machine of its own`);
  }
  return problems;
}

/** A setting for one kind of node goes to the nodes of that kind. Without any, it goes to the named one, which objects. */
function configurationOf(
  id: NodeId,
  scenario: LoadedScenario,
  given: NodeConfiguration,
  machine: MachineNodes,
): NodeConfiguration {
  const { site, policy, epsilonMax, masks, start, ...common } = given;
  const gets = (fits: (node: NodeId) => boolean): boolean => (machine.some(fits) ? fits(id) : id === given.id);
  const isSite = gets((node) => roleOf(scenario, node).whyUnwilling !== undefined);
  const isAsker = gets((node) => roleOf(scenario, node).name === workOf(scenario.registry.systems).asker.role);
  const movePorts = (addresses: readonly string[]): string[] =>
    addresses.map((one) => movedPort(one, machine.indexOf(id)));
  return {
    ...common,
    id,
    data: join(given.data, id),
    listen: movePorts(given.listen),
    announce: movePorts(given.announce),
    journalMax: Math.max(journalBytesMin, Math.floor(given.journalMax / machine.length)),
    start: start === 'demand' && !isAsker ? 'stay' : start,
    ...(site !== undefined && gets((node) => readsSite(scenario, node)) && { site }),
    ...(policy !== undefined && isSite && { policy }),
    ...(epsilonMax !== undefined && isSite && { epsilonMax }),
    ...(masks !== undefined && isSite && { masks }),
  };
}
