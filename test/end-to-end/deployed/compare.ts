/** Trains once in the simulator and once on deployed nodes, each in a folder of its own. */
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { assert } from 'vitest';
import { parse } from 'yaml';
import { makeNodeId, parseNodeId } from '../../../src/kernel/ids.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import type { NamedTensor } from '../../../src/ml/models/safetensors.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { NodeProcess } from '../node-process.ts';
import { orrery, type Start } from '../orrery-process.ts';
import type { Training } from './drawn-trainings.ts';
import { projectFiles, rounds, scenarioFile, tableOfSite } from './project-files.ts';

export interface Project {
  readonly folder: string;
  /** The folder of an installed package; this checkout where it is left out. */
  readonly release?: string;
  /** Further variables for its commands and nodes. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Runs its commands. By default those of a package get a process each, and those of this checkout run here. */
  readonly run?: typeof orrery;
  /** Starts its nodes. By default each gets a process. */
  readonly start?: Start;
}

/** Runs a command that must succeed. */
export async function command(project: Project, ...words: string[]): Promise<void> {
  const { run = project.release === undefined ? orreryHere : orrery } = project;
  const { exitCode, stderr } = await run(words, project);
  assert.equal(exitCode, 0, `${words.join(' ')}\n${stderr}`);
}

const nodesMax = 16;

/** Deploys a scenario, and moves each node to a machine of its own. Gives the folders of the machines by node. */
export async function deployApart(
  project: Project,
  scenario: string,
  ...flags: string[]
): Promise<Map<string, string>> {
  const port = String(await freeRange(2 * nodesMax));
  await command(project, 'deploy', scenario, '--target', 'systemd', '--out', 'net', '--port', port, ...flags);
  const host = join(project.folder, 'net', '127.0.0.1');
  const machines = new Map(
    readdirSync(host)
      .filter((name) => parseNodeId(name))
      .map((id) => [id, temporaryFolder()]),
  );
  for (const [id, machine] of machines) renameSync(join(host, id), join(machine, id));
  for (const machine of machines.values()) cpSync(host, machine, { recursive: true });
  rmSync(dirname(host), { recursive: true });
  return machines;
}

export const startNode = ({ release, start, environment }: Project, id: string, machine: string): NodeProcess =>
  new NodeProcess(machine, `${id}/node`, ['--control', 'off'], environment, release, start);

/** The public data are divided evenly, so only the enrolled rows can give the simulator's model. */
function flagsOfDeployment({ rows, rowsOfSites }: Training): string[] {
  if (rows === 'dealt') return [];
  const rowsAt = Object.fromEntries(rowsOfSites.map((count, site) => [makeNodeId('worker', site), count]));
  const consent = { rows: 'enrolled', ...(rows === 'declared' && { rowsAt }) };
  return ['--set', 'training.partition=iid', '--set', `training.consent=${JSON.stringify(consent)}`];
}

async function enrolSites(project: Project, training: Training, machines: ReadonlyMap<string, string>): Promise<void> {
  await command(
    project,
    'privacy',
    'consent',
    'ada',
    '--from',
    '2020-01-01',
    '--until',
    '2999-01-01',
    '--out',
    'consent.jsonl',
  );
  for (const site of training.rowsOfSites.keys()) {
    const id = makeNodeId('worker', site);
    const flags = ['--consent', 'consent.jsonl', '--rows', tableOfSite(site), ...flagsOfDeployment(training)];
    await command(project, 'privacy', 'enrol', scenarioFile, join(machines.get(id)!, id, 'data'), ...flags);
  }
}

/** The owner of each worker with enrolled persons approves the scenario's code, if it has any. */
async function approveCode(project: Project, machines: ReadonlyMap<string, string>): Promise<void> {
  const { run = project.release === undefined ? orreryHere : orrery } = project;
  for (const [id, machine] of [...machines].filter(([node]) => node.startsWith('worker'))) {
    const config = join(machine, id, 'node.yaml');
    const flags = parse(readFileSync(config, 'utf8')).set.flatMap((override: string) => ['--set', override]);
    const { stdout } = await run(['privacy', 'review', join(machine, 'scenario.yaml'), ...flags], project);
    const [line] = /^roles: .*$/mu.exec(stdout) ?? [];
    if (line === undefined) return;
    writeFileSync(join(machine, id, 'approval.yaml'), line);
    appendFileSync(config, 'policy: approval.yaml\n');
  }
}

/** Waits until the client has finished, and stops the other nodes. Gives the folder of a node with the last model. */
async function trainOn(project: Project, machines: ReadonlyMap<string, string>): Promise<string> {
  const nodes = new Map(Array.from(machines, ([id, machine]) => [id, startNode(project, id, machine)]));
  await Promise.all(
    Array.from(nodes, async ([id, node]) => {
      const exitCode = await node.exited;
      const failures = node.lines.filter(({ level, message }) => level === 'error' || message === 'training-stopped');
      assert.deepEqual({ exitCode, failures }, { exitCode: 0, failures: [] }, `${id}: ${node.rest.join('\n')}`);
      if (id === 'client-00') await Promise.all(Array.from(nodes.values(), (other) => other.signal('SIGTERM')));
    }),
  );
  // A follower may be stopped before it has learned of the last round.
  const hasLastModel = ({ lines }: NodeProcess): boolean =>
    lines.some(({ message }) => message.startsWith(`wrote the model of round ${rounds} `));
  const [id] = [...nodes].find(([, node]) => hasLastModel(node)) ?? assert.fail('no node wrote the last model');
  return join(machines.get(id)!, id, 'data');
}

const tensorsIn = (...folder: string[]): readonly NamedTensor[] =>
  readSafetensors(readFileSync(join(...folder, 'model.safetensors'))).tensors;

/** The final weights of both trainings. */
export async function trainBothWays(
  training: Training,
  project: Project,
): Promise<Record<'simulated' | 'deployed', readonly NamedTensor[]>> {
  for (const [name, text] of Object.entries(projectFiles(training))) {
    mkdirSync(dirname(join(project.folder, name)), { recursive: true });
    writeFileSync(join(project.folder, name), text);
  }
  await command(project, 'run', scenarioFile, '--out', 'simulated', '--no-report', '--quiet');
  const machines = await deployApart(project, scenarioFile, ...flagsOfDeployment(training));
  for (const [id, machine] of machines) {
    if (!id.startsWith('aggregator')) continue;
    cpSync(join(project.folder, 'study', 'tables'), join(machine, 'tables'), { recursive: true });
  }
  if (training.rows !== 'dealt') {
    await enrolSites(project, training, machines);
    await approveCode(project, machines);
  }
  return { simulated: tensorsIn(project.folder, 'simulated'), deployed: tensorsIn(await trainOn(project, machines)) };
}
