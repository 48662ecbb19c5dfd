/**
 * The control server that all nodes of a machine share. It opens once each node has begun its first scenario, and
 * outlasts their changes of scenario.
 */
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { ControlledMember, ControlServer, ServedApi } from '../../node/control/control-server.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import type { ControlAddress } from '../configuration/node-words.ts';
import { operationsOfRole } from '../control/role-operations.ts';
import type { WatchedNode } from '../control/watched-node.ts';
import { controlRefusalOf } from '../node-refused.ts';
import type { MachineOptions } from './machine.ts';
import type { Play } from './play.ts';

interface RegisteredMember extends ControlledMember {
  readonly node: WatchedNode;
  readonly work: Play['work'];
  readonly ofSteward: readonly ServedOperations[];
}

/** Does nothing, and loads no server, if the configuration has no `control`. */
export class MachineControl {
  readonly #options: MachineOptions;
  readonly #registered = new Map<NodeId, RegisteredMember>();
  readonly #allRegistered = Promise.withResolvers<void>();
  /** The last change of the server. Each waits for the one before. */
  #updated: Promise<void> = this.#allRegistered.promise;
  #server: ControlServer | undefined;

  constructor(options: MachineOptions) {
    this.#options = options;
  }

  /** Answers for this play of a member from now on. Resolves when the server listens. Throws `NodeRefused`. */
  async register(play: Play, stewardOperations: readonly ServedOperations[]): Promise<void> {
    const { control } = this.#options.configuration;
    if (control === undefined) return;
    const { WatchedNode } = await import('../control/watched-node.ts');
    const { specification } = play.loaded;
    const operations = joinOperations([...stewardOperations, ...operationsOfRole(specification, play.operate)]);
    this.#registered.get(specification.id)?.node.close();
    this.#registered.set(specification.id, {
      node: new WatchedNode(play),
      operations,
      ofSteward: stewardOperations,
      work: play.work,
    });

    if (this.#isComplete) this.#allRegistered.resolve();
    this.#updated = this.#updated.then(() => this.#update(control));
    await this.#updated;
  }

  /** A member has ended, so the others no longer wait for its first play. */
  stopWaiting(): void {
    this.#allRegistered.resolve();
  }

  get #isComplete(): boolean {
    return this.#registered.size === this.#options.machine.members.length;
  }

  async #update(address: ControlAddress): Promise<void> {
    if (!this.#isComplete) return;
    const { configuration, log, token, embedding } = this.#options;
    const { main, api } = await this.#describe();
    if (this.#server?.replace(api) === true) return;
    await this.#server?.close();
    this.#server = undefined;

    const { serveControl } = await import('../../node/control/control-server.ts');
    const gating = {
      settings: configuration.httpLimits,
      count: (reason: string) => this.#registered.get(main)!.node.countRefusal(reason),
      log: (line: string) => log.say('warn', line),
    };
    this.#server = await serveControl(api.node, { ...api, ...address, token, gating }).catch((error: unknown) => {
      throw controlRefusalOf(error, address) ?? error;
    });
    log.say('info', `status, health and metrics at ${this.#server.address}`);
    embedding?.served(this.#server.address);
  }

  /** The status of `main` stands for the machine. */
  async #describe(): Promise<{ readonly main: NodeId; readonly api: ServedApi }> {
    const { machine } = this.#options;
    const ids = machine.members.map(({ configuration }) => configuration.id);
    const members = new Map(ids.map((id) => [id, this.#registered.get(id)!]));
    const askers = ids.filter((id) => parseNodeId(id)!.role === members.get(id)!.work.asker.role);
    const main = askers[0] ?? ids.find((id) => machine.carriers?.has(id) !== true) ?? ids[0]!;
    if (ids.length === 1) return { main, api: members.get(main)! };

    const { machineOf, soleOperationsOf } = await import('../../node/control/machine-answers.ts');
    const { work } = members.get(main)!;
    const node = machineOf(members, { main, askers, workName: work.name });
    // All stewards have the same operations. The registrar's answers them, or else that of `main`.
    const { ofSteward } =
      members.get(machine.members[0]!.loaded.network.membership?.registrar ?? main) ?? members.get(main)!;
    const sole = soleOperationsOf(members);
    const operations = joinOperations(sole === undefined ? ofSteward : [sole, ...ofSteward]);
    return { main, api: { node, work, members, operations } };
  }

  async close(): Promise<void> {
    try {
      await this.#server?.close();
    } finally {
      for (const { node } of this.#registered.values()) node.close();
    }
  }
}

/** Serves several sets of operations as one. Of two operations with one name, the later counts. */
function joinOperations(sets: readonly ServedOperations[]): ServedOperations | undefined {
  if (sets.length <= 1) return sets[0];
  return {
    definitions: Object.fromEntries(sets.flatMap(({ definitions }) => Object.entries(definitions))),
    takesLarge: sets.some(({ takesLarge }) => takesLarge === true),
    operate: (name, input, signal) =>
      sets.findLast(({ definitions }) => Object.hasOwn(definitions, name))!.operate(name, input, signal),
  };
}
