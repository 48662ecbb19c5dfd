/** The control server of a node's process. It stays open while the process goes from one scenario to the next. */
import { present } from '../../kernel/assert.ts';
import type { ControlledNode } from '../node/control/answers.ts';
import type { ControlServer } from '../node/control/control-server.ts';
import type { ServedOperations } from '../node/control/operation-requests.ts';
import type { NodeWatcher } from '../node/host/watcher.ts';
import { joinOperations } from './host-operations.ts';
import type { NodeConfiguration } from './node-configuration.ts';
import type { NodeLog } from './node-log.ts';
import { controlRefusalOf } from './node-refused.ts';
import type { Embedding } from './node-service.ts';
import type { ControlAddress } from './node-words.ts';
import { operationsOfRole } from './role-operations.ts';
import type { WatchedByMetrics, WatchedParts } from './watched-node.ts';

export interface NodeControlOptions {
  readonly configuration: NodeConfiguration;
  readonly log: NodeLog;
  /** The token of the control server. */
  readonly token: string | undefined;
  /** The operations that the process answers itself (host-operations.ts). */
  readonly operations?: readonly ServedOperations[];
  readonly embedding?: Embedding;
}

export class NodeControl {
  readonly #options: NodeControlOptions;
  #shown: (WatchedParts & WatchedByMetrics) | undefined;
  #server: ControlServer | undefined;

  constructor(options: NodeControlOptions) {
    this.#options = options;
  }

  /** Answers for this service from now on, and gives the watcher of its metrics. Throws `NodeRefused`. */
  async show(parts: WatchedParts): Promise<NodeWatcher | undefined> {
    const { control } = this.#options.configuration;
    if (control === undefined) return undefined;
    const { watchMetrics } = await import('./watched-node.ts');
    const before = this.#shown;
    before?.close();
    this.#shown = { ...parts, ...watchMetrics(parts) };
    // The routes of a server are fixed.
    if (before?.loaded.specification.role.operations !== parts.loaded.specification.role.operations) {
      await this.#server?.close();
      this.#server = undefined;
    }
    this.#server ??= await this.#listen(control);
    return this.#shown.watcher;
  }

  get #current(): WatchedParts & WatchedByMetrics {
    return present(this.#shown, 'the node of a control server');
  }

  async #listen(address: ControlAddress): Promise<ControlServer> {
    const { configuration, log, token, embedding } = this.#options;
    const { serveControl } = await import('../node/control/control-server.ts');
    const node: ControlledNode = {
      health: () => this.#current.node.health(),
      readiness: () => this.#current.node.readiness(),
      status: () => this.#current.node.status(),
      peers: () => this.#current.node.peers(),
      work: () => this.#current.node.work(),
      metrics: () => this.#current.node.metrics(),
      startWork: () => this.#current.node.startWork(),
      stopWork: () => this.#current.node.stopWork(),
    };
    const gating = {
      settings: configuration.httpLimits,
      count: (reason: string) => this.#current.countRefusal(reason),
      log: (line: string) => log.say('warn', line),
    };
    const ofRole = operationsOfRole(this.#current.loaded.specification, (...call) =>
      this.#current.service.operate(...call),
    );
    const operations = joinOperations([...(this.#options.operations ?? []), ...ofRole]);
    try {
      const server = await serveControl(node, { ...address, token, work: this.#current.work, operations, gating });
      log.say('info', `status, health and metrics at ${server.address}`);
      embedding?.served(server.address);
      return server;
    } catch (error) {
      throw controlRefusalOf(error, address) ?? error;
    }
  }

  async close(): Promise<void> {
    try {
      await this.#server?.close();
    } finally {
      this.#shown?.close();
    }
  }
}
