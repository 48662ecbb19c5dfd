/** The one control server of a machine. It opens when all nodes of the machine are known to it. */
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { ControlServer } from '../../node/control/control-server.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import type { NodeWatcher } from '../../node/host/watcher.ts';
import { joinOperations } from '../host-operations.ts';
import type { NodeControlOptions } from '../node-control.ts';
import { controlRefusalOf } from '../node-refused.ts';
import type { ControlAddress } from '../node-words.ts';
import { operationsOfRole } from '../role-operations.ts';
import type { WatchedByMetrics, WatchedParts } from '../watched-node.ts';
import type { LoadedMachine } from './load-machine.ts';

type Shown = WatchedParts & WatchedByMetrics & { readonly operations: ServedOperations | undefined };

export class MachineControl {
  readonly #options: NodeControlOptions;
  readonly #machine: LoadedMachine;
  readonly #shown = new Map<NodeId, Shown>();
  /** Whether all nodes came, or one of them failed before. */
  readonly #isComplete = Promise.withResolvers<boolean>();
  #server: Promise<ControlServer | undefined> | undefined;

  constructor(options: NodeControlOptions, machine: LoadedMachine) {
    this.#options = options;
    this.#machine = machine;
  }

  /** Gives the watcher of a node's metrics once the server listens. Throws `NodeRefused`. */
  async show(parts: WatchedParts, ofProcess: readonly ServedOperations[] = []): Promise<NodeWatcher | undefined> {
    const { control } = this.#options.configuration;
    if (control === undefined) return undefined;
    const { watchMetrics } = await import('../watched-node.ts');
    const { specification } = parts.loaded;
    const ofRole = operationsOfRole(specification, (...call) => parts.service.operate(...call));
    const shown = { ...parts, ...watchMetrics(parts), operations: joinOperations([...ofProcess, ...ofRole]) };
    this.#shown.set(specification.id, shown);
    if (this.#shown.size === this.#machine.members.length) this.#isComplete.resolve(true);
    await (this.#server ??= this.#isComplete.promise.then((isComplete) =>
      isComplete ? this.#listen(control) : undefined,
    ));
    return shown.watcher;
  }

  /** A node has failed, so the others no longer wait for it. */
  abandon(): void {
    this.#isComplete.resolve(false);
  }

  async #listen(address: ControlAddress): Promise<ControlServer> {
    const { configuration, log, token, embedding } = this.#options;
    const { serveControl } = await import('../../node/control/control-server.ts');
    const { machineOf, soleOperationsOf } = await import('../../node/control/machine-answers.ts');
    const ids = this.#machine.members.map((member) => member.configuration.id);
    const members = new Map(ids.map((id) => [id, this.#shown.get(id)!]));
    const { work } = members.get(ids[0]!)!;
    const askers = ids.filter((id) => parseNodeId(id)!.role === work.asker.role);
    const main = askers[0] ?? ids.find((id) => !this.#machine.carriers.has(id)) ?? ids[0]!;
    const gating = {
      settings: configuration.httpLimits,
      count: members.get(main)!.countRefusal,
      log: (line: string) => log.say('warn', line),
    };
    const whole = machineOf(members, { main, askers, workName: work.name });
    const operations = soleOperationsOf(members);
    try {
      const server = await serveControl(whole, { ...address, token, work, operations, members, gating });
      log.say('info', `status, health and metrics at ${server.address}`);
      embedding?.served(server.address);
      return server;
    } catch (error) {
      throw controlRefusalOf(error, address) ?? error;
    }
  }

  async close(): Promise<void> {
    try {
      // The nodes have reported a server that could not listen.
      await (await this.#server?.catch(() => {}))?.close();
    } finally {
      for (const shown of this.#shown.values()) shown.close();
    }
  }
}
