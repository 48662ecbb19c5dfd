/** Starts a node inside a user's program, from a list of addresses or from the configuration of a deployment. */
import * as Schema from 'effect/Schema';
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { isObject } from '../../../kernel/user-code/user-calls.ts';
import { problemText } from '../../../scenario/problems.ts';
import { wrongWithRole } from '../../../scenario/roles/role-files.ts';
import { OtherIdentity } from '../../node/storage/refused.ts';
import { logNotes, NodeLog } from '../monitoring/node-log.ts';
import { newToken } from '../network/key-files.ts';
import { NodeRefused } from '../node-refused.ts';
import { prepareNode, type RunNodeOptions } from '../run-node.ts';
import { namedMemberOf } from '../supervisor/machine.ts';
import { EmbeddedNode } from './embedded-node.ts';
import { loadListedNode } from './listed-network.ts';
import type { RunningNode } from './running-node.ts';
import { decodeOptions, readStartOptions, refuseOption, type StartNodeOptions } from './start-options.ts';

/** The settings of `startNode` for a node of a deployment, which has a scenario, a roster and a key of its own. */
export interface DeployedNodeOptions
  extends Pick<RunNodeOptions, 'flags' | 'environment'>, Pick<StartNodeOptions, 'write'> {
  /** The path of the node's configuration file, as `orrery deploy` writes it. */
  readonly config: string;
}

/**
 * Starts a live node of a role in this process, and resolves once it listens and has read its records. It installs no
 * signal handlers, patches no globals, and logs only to `write`. Rejects with `NodeRefused` if a setting, the folder or
 * a port keeps the node from running, and with the role's error if that throws at its start.
 *
 * @example
 * ```ts
 * // Needs a folder that it may write.
 * import { protocol, role, Schema } from 'orrery';
 * import { startNode } from 'orrery/live';
 *
 * const greeter = role('greeter', {
 *   protocol: protocol('greeting', { messages: {} }),
 *   operations: { greet: { input: { name: Schema.String }, result: Schema.String } },
 *   serve: { greet: ({ name }, node) => node.answer(node.call, `Hello, ${name}.`) },
 * });
 *
 * const node = await startNode(greeter, { id: 'greeter-00', folder: 'data/greeter-00' });
 * console.log(await node.call('greet', { name: 'Ada' }));
 * await node.stop();
 * ```
 */
export function startNode<Role extends RoleDefinition>(
  role: Role,
  options: StartNodeOptions | DeployedNodeOptions,
): Promise<RunningNode<Role>>;
/** Starts a node of a deployment with the role that its scenario names, such as a built-in one. */
export function startNode(options: DeployedNodeOptions): Promise<RunningNode>;
export async function startNode(
  first: RoleDefinition | DeployedNodeOptions,
  options?: StartNodeOptions | DeployedNodeOptions,
): Promise<Omit<RunningNode, 'call' | 'observations'>> {
  if (isDeployed(first)) return startDeployed(undefined, first);
  if (wrongWithRole(first) !== undefined || !isObject(options)) {
    refuseOption('', 'expected a role from `role` or `defineRole`, and options: startNode(store, { id, folder })');
  }
  return isDeployed(options) ? startDeployed(first, options) : startListed(first, options);
}

const isDeployed = (given: unknown): given is DeployedNodeOptions => isObject(given) && 'config' in given;

const silent = (): void => {};

async function startListed(role: RoleDefinition, options: StartNodeOptions): Promise<EmbeddedNode> {
  const read = readStartOptions(role.name, options);
  const loaded = await loadListedNode(role, read, options);
  const { configuration } = read;
  const { id, write = silent, token = newToken() } = options;
  const level = write === silent ? 'error' : configuration.logLevel;
  const log = new NodeLog({ form: 'text', level, run: loaded.run, code: loaded.code, node: id, write });
  logNotes(log, loaded.notes);
  try {
    return await EmbeddedNode.start({ configuration, machine: { members: [{ configuration, loaded }] }, log, token });
  } catch (error) {
    if (!(error instanceof NodeRefused && error.cause instanceof OtherIdentity)) throw error;
    const advice = `give ${id} a folder of its own, or, if you have changed the secret, move identity.pem out of it`;
    return refuseOption('folder', `${configuration.data} has the key of another id or secret: ${advice}`);
  }
}

const anything = Schema.optionalKey(Schema.Unknown);
const deployedSchema = Schema.Struct({
  config: Schema.String,
  flags: anything,
  environment: anything,
  write: anything,
});

async function startDeployed(role: RoleDefinition | undefined, options: DeployedNodeOptions): Promise<EmbeddedNode> {
  decodeOptions(deployedSchema, options);
  const prepared = await prepareNode({ ...options, write: options.write ?? silent }, role && [role]);
  if (prepared.kind === 'refused') throw new NodeRefused(prepared.problems.map(problemText).join('\n'));
  const { id, role: configured } = namedMemberOf(prepared.node).loaded.specification;
  if (role !== undefined && role.name !== configured.name) {
    refuseOption('config', `${options.config} configures ${id}: give the role ${configured.name}, not ${role.name}`);
  }
  return EmbeddedNode.start(prepared.node);
}
