/** Finds the control server that a subcommand of `orrery node` asks, and turns its errors into refusals. */
import { existsSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { OperationDefinitions } from '../authoring/actors/define.ts';
import { answerBytesMax, ControlClient } from '../live/client/control-client.ts';
import { NoAnswer, NodeApiError, Refused } from '../live/client/errors.ts';
import { membersPath } from '../live/node/control/answers.ts';
import { readNodeConfiguration, type NodeConfiguration } from '../live/service/configuration/node-configuration.ts';
import { configVariable } from '../live/service/configuration/node-keys.ts';
import type { Environment } from '../live/service/configuration/node-layers.ts';
import { readToken } from '../live/service/configuration/secret-file.ts';
import { configurationsIn, readControlAddresses } from '../live/service/control/control-addresses.ts';
import { membersIn } from '../live/service/machine/member-places.ts';
import { readStoredRoster } from '../live/service/membership/roster-store.ts';
import { tokenFile as tokenFileName } from '../live/service/network/key-files.ts';
import { problemText, type Problem } from '../scenario/problems.ts';
import { CommandRefused } from './command-refused.ts';

export interface RegistrarFlags {
  readonly config?: string | undefined;
  readonly control?: string | undefined;
  readonly tokenFile?: string | undefined;
}

export const refusalOfProblems = (problems: readonly Problem[]): Error =>
  new CommandRefused(problems.map((problem) => problemText(problem)).join('\n'));

const unsignedWords = 'has no signed roster: orrery deploy --invite ROLE makes one';

/** Reads a node's configuration file. Throws `CommandRefused`. */
export async function configurationAt(file: string, environment: Environment): Promise<NodeConfiguration> {
  const read = await readNodeConfiguration({ file, flags: {}, environment, hostname: hostname() });
  if (read.kind === 'refused') throw refusalOfProblems(read.problems);
  return read.configuration;
}

/** The node of a file, or the registrar among the nodes of a folder. */
async function nodeAt(place: string, environment: Environment): Promise<NodeConfiguration> {
  if (statSync(place, { throwIfNoEntry: false })?.isDirectory() !== true) return configurationAt(place, environment);
  let refusal: Error = new CommandRefused(
    `${place} has no node.yaml of a registrar: name the folder of the deployment, or restore the registrar's lost data`,
  );
  for (const file of configurationsIn(place)) {
    const configuration = await configurationAt(file, environment);
    const read = await readStoredRoster(configuration);
    if (read.kind === 'refused') refusal = refusalOfProblems(read.problems);
    else if (read.stored === undefined) refusal = new CommandRefused(`${place} ${unsignedWords}`);
    else if ([configuration.id, ...membersIn(configuration.data)].includes(read.stored.newest.registrar)) {
      return configuration;
    }
  }
  throw refusal;
}

function addressOf({ id, control }: NodeConfiguration): string {
  if (control === undefined) throw new CommandRefused(`${id} has no control server: give it one with the key control`);
  return `${control.host.includes(':') ? `[${control.host}]` : control.host}:${control.port}`;
}

/** All nodes of a machine answer for the roster, so a request names one: the registrar, if it is there. */
async function pathWithin(node: NodeConfiguration): Promise<string> {
  const members = membersIn(node.data);
  if (members.length === 0) return '';
  const read = await readStoredRoster(node);
  const registrar = read.kind === 'refused' ? undefined : read.stored?.newest.registrar;
  return membersPath + (members.find((member) => member === registrar) ?? node.id);
}

/** Where a request goes, and the file with its token. */
interface Endpoint {
  readonly url: string;
  readonly tokenFile: string | undefined;
}

function urlOf(address: string): string {
  const read = readControlAddresses(address);
  if (read.kind === 'refused') throw new CommandRefused(read.words);
  return read.nodes[0]!.address;
}

/** Whether `orrery deploy` has written a network of containers into a folder. */
export const hasContainers = (place: string): boolean =>
  ['Dockerfile.dockerignore', 'roster.json'].every((name) => existsSync(join(place, name)));

/** Compose publishes the registrar's control port. In Kubernetes the user forwards it, and names it as `control`. */
async function containerEndpoint(folder: string, control: string | undefined): Promise<Endpoint> {
  const roster = await readStoredRoster({ roster: join(folder, 'roster.json'), data: folder });
  if (roster.kind === 'refused') throw refusalOfProblems(roster.problems);
  if (roster.stored === undefined) throw new CommandRefused(`${folder} ${unsignedWords}`);

  const tokenFile = join(folder, 'keys', tokenFileName);
  if (control !== undefined) return { url: urlOf(control), tokenFile };

  const { registrar } = roster.stored.newest;
  const published = readControlAddresses(folder);
  const place = published.kind === 'read' ? published.nodes.find(({ node }) => node === registrar) : undefined;
  if (place !== undefined) return { url: place.address, tokenFile };

  const advice = `forward it, and name it with --control; see ${join(folder, 'README.txt')}`;
  throw new CommandRefused(`${folder} does not publish the control port of ${registrar}: ${advice}`);
}

async function findEndpoint({ config, control }: RegistrarFlags, environment: Environment): Promise<Endpoint> {
  const place = config ?? (environment[configVariable] || undefined);
  if (place !== undefined && hasContainers(place)) return containerEndpoint(place, control);

  const node = place === undefined ? undefined : await nodeAt(place, environment);
  if (control !== undefined) return { url: urlOf(control), tokenFile: node?.tokenFile };
  if (node === undefined) throw new CommandRefused("name the deployment's folder with --config, or give --control");
  return { url: urlOf(addressOf(node)) + (await pathWithin(node)), tokenFile: node.tokenFile };
}

export async function registrarClient<Operations extends OperationDefinitions>(
  operations: Operations,
  flags: RegistrarFlags,
  environment: Environment,
): Promise<ControlClient<Operations>> {
  const endpoint = await findEndpoint(flags, environment);
  const tokenFile = flags.tokenFile ?? endpoint.tokenFile;
  const token = tokenFile === undefined ? undefined : readToken(tokenFile);
  if (token?.kind === 'refused') throw refusalOfProblems([token.problem]);
  return new ControlClient(endpoint.url, {
    operations,
    resultBytesMax: answerBytesMax,
    token: token?.text,
  });
}

/** Runs requests to the node that the flags name. Throws `CommandRefused`. */
export async function withRegistrar<Operations extends OperationDefinitions, Result>(
  operations: Operations,
  flags: RegistrarFlags,
  environment: Environment,
  use: (client: ControlClient<Operations>) => Promise<Result>,
): Promise<Result> {
  const client = await registrarClient(operations, flags, environment);
  try {
    return await use(client);
  } catch (error) {
    if (!(error instanceof NodeApiError)) throw error;
    if (error instanceof Refused && error.status === 404) {
      throw new CommandRefused(`${client.address} ${unsignedWords}. Trainings also need the built-in role client`);
    }
    const advice = error instanceof NoAnswer ? '. Start the node, and run this command on its machine' : '';
    throw new CommandRefused(error.message + advice);
  }
}
