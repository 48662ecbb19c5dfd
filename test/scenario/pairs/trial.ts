/** Runs a combination of features in its world, until its result is complete. */
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, onTestFailed } from 'vitest';
import { onChain, type Combination } from '../../../tools/reference/features.ts';
import { NodeProcess } from '../../end-to-end/node-process.ts';
import type { Ended } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { freePort, freeRange } from '../../support/ports.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { networks } from './networks.ts';
import { plain, Result, scenarioFor } from './scenario.ts';

const portsMax = 64;

/** Makes a project whose pair.yaml has the combination, and gives its folder. */
export function writeProject(combination: Combination): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'pair.yaml'), JSON.stringify(scenarioFor(combination)));

  const { nodes, sites, table } = networks[combination.system];
  if (table === undefined) return folder;
  mkdirSync(join(folder, 'sites'));
  for (let index = 0; index < nodes[sites]!; index += 1) writeFileSync(join(folder, `sites/site-${index}.csv`), table);
  return folder;
}

/** A machine without a site only warns of this flag. */
const siteFlagsOf = ({ system }: Combination, project: string): string[] =>
  networks[system].table === undefined ? [] : ['--site', join(project, 'sites/site-0.csv')];

/** A mixnet with few packets, which takes no busy mix for a dead one. */
const lightMixnet = 'mixnet={ size: 8 KiB, sendEvery: 400ms, loopEvery: 10s, mixLoopEvery: 10s, patience: 30s }';

function overridesOf({ system, carrier, world }: Combination): readonly string[] {
  if (world === 'sim') return [];
  return [...(networks[system].patience ?? []), ...([system, carrier].includes('mixnet') ? [lightMixnet] : [])];
}

const setFlagsOf = (combination: Combination) => overridesOf(combination).flatMap((override) => ['--set', override]);

/** Deploys a project into its folder net. A chain gets its keys first. */
export async function deploy(combination: Combination, folder: string, ...flags: string[]): Promise<Ended> {
  const hasChain = onChain.some((system) => system === combination.system);
  if (hasChain) {
    const founded = await orreryHere(['chain', 'init', 'pair.yaml', '--net', 'net'], { folder });
    if (founded.exitCode !== 0) return founded;
  }

  const file = hasChain ? 'net/chain.yaml' : 'pair.yaml';
  const set = setFlagsOf(combination);
  return orreryHere(['deploy', file, '--target', 'systemd', '--out', 'net', ...set, ...flags], { folder });
}

/** Roles that keep confidences log their observations only at the level debug. */
function startMachine(folder: string, ...flags: string[]): NodeProcess {
  const machine = new NodeProcess(folder, 'node', ['--log', 'json', '--log-level', 'debug', ...flags]);
  onTestFailed(() =>
    console.error(folder, machine.lines.filter(({ level }) => level !== 'debug').slice(-6), machine.rest),
  );
  return machine;
}

async function joinSite(invitation: string, project: string, combination: Combination): Promise<NodeProcess> {
  const { system, carrier } = combination;
  const folder = join(project, basename(invitation, '.invitation'));
  mkdirSync(folder);
  // Only a network of submitted trainings sends its scenario.
  const getsScenario = /rounds|swarm|gossip averaging|private/u.test(system);
  const flags = getsScenario ? [] : ['--scenario', join(project, 'net/127.0.0.1/scenario.yaml')];
  if (carrier === 'none') flags.push('--listen', `/ip4/127.0.0.1/tcp/${await freePort()}`);
  const joined = await orreryHere(['node', 'join', invitation, ...flags, ...siteFlagsOf(combination, project)], {
    folder,
  });
  expect(joined.exitCode, joined.stderr).toBe(0);
  return startMachine(folder, '--control', 'off', ...(getsScenario ? [] : setFlagsOf(combination)));
}

async function runDeployed(combination: Combination, folder: string, result: Result): Promise<void> {
  const deployed = await deploy(combination, folder, '--port', String(await freeRange(portsMax)));
  expect(deployed.exitCode, deployed.stderr).toBe(0);

  const machines = globSync(join(folder, 'net/127.0.0.1/*/node.yaml')).map((file) =>
    startMachine(dirname(file), ...siteFlagsOf(combination, folder)),
  );
  await Promise.all(machines.map((machine) => machine.says(({ message }) => message.endsWith(' begins'))));
  for (const file of globSync(join(folder, 'net/invitations/*.invitation'))) {
    machines.push(await joinSite(file, folder, combination));
  }

  const complete = Promise.any(machines.map((one) => one.says((line) => result.add({ ...line, kind: line.message }))));
  const ended = Promise.all(machines.map(async ({ exited }) => expect(await exited).toBe(0)));
  await Promise.race([complete, ended]);
  await Promise.all(machines.map((machine) => machine.signal('SIGKILL')));
}

async function resultOf(combination: Combination): Promise<string[]> {
  const { system, world } = combination;
  const [folder, result] = [writeProject(combination), new Result(networks[system])];
  if (world === 'deployed') await runDeployed(combination, folder, result);
  else {
    const request = { world, pack: 8, set: overridesOf(combination), until: result.add };
    expect(endOf(await runInWorld(join(folder, 'pair.yaml'), request))).toMatch(/^(?:pass|interrupted)/u);
  }
  return result.lines;
}

const plainResults = new Map<string, string[]>();

export async function expectPlainResult(combination: Combination): Promise<void> {
  const { system } = combination;
  const expected = plainResults.get(system) ?? (await resultOf(plain(system)));
  plainResults.set(system, expected);

  expect(expected).toHaveLength(networks[system].result.count);
  expect(await resultOf(combination)).toEqual(expected);
}
