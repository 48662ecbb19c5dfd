/** Hosts live nodes in this process: all nodes in the world `memory`, a subset in the world `tcp`. */
import { join } from 'node:path';
import { createAccelerator } from '../../compute/backends.ts';
import { inVersion } from '../../host/actor.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { TaskRunner } from '../../host/task-runner.ts';
import { present } from '../../kernel/assert.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { BlobStore } from '../../kernel/storage/blobs.ts';
import { findAbort } from '../../kernel/verdicts/aborts.ts';
import type { NodeOrder, NodeReport, Standing } from '../../live/node/host/orders.ts';
import { NodeFolderRefused } from '../../live/node/storage/refused.ts';
import { castOf, type LiveNetwork } from '../../live/service/network/live-network.ts';
import { MemberLinks } from '../../live/service/network/member-links.ts';
import { startRosterNode, type RosterNode, type RosterNodeOptions } from '../../live/service/start/roster-node.ts';
import type { Accelerator } from '../../scenario/services.ts';
import type { HearReport, Launcher } from './fault-injection/launcher.ts';

export interface LocalLauncherOptions {
  readonly network: LiveNetwork;
  /** The parent of the node folders. */
  readonly folder: string;
  /** Secret seeds of the nodes' keys. */
  readonly secrets: ReadonlyMap<NodeId, Uint8Array>;
  readonly runnerFor: (blobs: BlobStore) => TaskRunner;
  readonly hear: HearReport;
  readonly journaling?: Pick<RosterNodeOptions, 'watcher' | 'isJournaled'>;
  /** Called when all nodes have ended. */
  readonly closed?: () => Promise<void>;
}

export class LocalLauncher implements Launcher {
  readonly #options: LocalLauncherOptions;
  readonly #cast: ReadonlyMap<NodeId, NodeSpecification>;
  readonly #incarnations = new Map<NodeId, RosterNode>();
  readonly #links = new MemberLinks();
  /** Node starts in progress, each until it succeeds or fails. */
  readonly #beginning = new Set<Promise<void>>();
  /** The nodes that use WebGPU share one accelerator, which the first of them creates. */
  #accelerator: Promise<Accelerator> | undefined;

  constructor(options: LocalLauncherOptions) {
    this.#options = options;
    this.#cast = castOf(options.network);
  }

  start(id: NodeId, standing: Standing): Promise<void> {
    const begun = this.#begin(id, standing).finally(() => this.#beginning.delete(begun));
    this.#beginning.add(begun);
    return begun;
  }

  async #acceleratedRunners(id: NodeId): Promise<LocalLauncherOptions['runnerFor']> {
    const { runnerFor: exact, hear } = this.#options;
    this.#accelerator ??= createAccelerator();
    const accelerator = await this.#accelerator;
    accelerator.warmUp();
    return (blobs) => accelerator.beside(exact(blobs), blobs, (placement) => hear(id, { kind: 'trained', placement }));
  }

  async #begin(id: NodeId, standing: Standing): Promise<void> {
    const { network, folder, secrets, runnerFor: exact, hear } = this.#options;
    const usesWebGpu = network.webGpu?.includes(id) === true;
    const runnerFor = usesWebGpu ? await this.#acceleratedRunners(id) : exact;
    let started: NodeReport | undefined;
    const specification = inVersion(present(this.#cast.get(id), `the node ${id}`), standing.version);
    const incarnation = await startRosterNode(network, {
      specification,
      folder: join(folder, id),
      folderOptions: { secret: present(secrets.get(id), `the key of ${id}`) },
      runnerFor,
      standing,
      links: this.#links,
      ...this.#options.journaling,
      report: (report) => {
        if (report.kind === 'started') started = report;
        else hear(id, report.kind === 'ended' ? this.#ended(id, report) : report);
      },
      transportOptions: {
        listen: present(
          network.peers.find((peer) => peer.id === id),
          `the address of ${id}`,
        ).addresses,
      },
    });
    this.#incarnations.set(id, incarnation);
    // The listener may send orders at once, so the node must be registered first.
    hear(id, present(started, `the beginning of ${id}`));
  }

  /** The report for an incarnation that has ended: a full disk is not a clean exit. */
  #ended(id: NodeId, report: Extract<NodeReport, { kind: 'ended' }>): NodeReport {
    try {
      this.#forget(id);
    } catch (error) {
      if (!(error instanceof NodeFolderRefused)) throw error;
      const abort = findAbort(error);
      return { kind: 'ended', how: 'crashed', words: error.message, ...(abort && { abort }) };
    }
    return report;
  }

  #forget(id: NodeId): void {
    const incarnation = this.#incarnations.get(id);
    this.#incarnations.delete(id);
    incarnation?.folder.close();
  }

  order(id: NodeId, order: NodeOrder): void {
    this.#incarnations.get(id)?.node.obey(order);
  }

  /** Makes each node drop its unused blobs after its next step. */
  expectGarbage(): void {
    for (const { blobs } of this.#incarnations.values()) blobs.expectGarbage();
  }

  async kill(id: NodeId): Promise<void> {
    const dead = this.#incarnations.get(id)?.node.kill();
    this.#forget(id);
    await dead;
  }

  async stop(id: NodeId): Promise<void> {
    await this.#incarnations.get(id)?.node.stop();
  }

  pause(id: NodeId): void {
    this.order(id, { kind: 'pause' });
  }

  resume(id: NodeId): void {
    this.order(id, { kind: 'resume' });
  }

  async close(): Promise<void> {
    // Wait for pending starts: a node that came up later would keep running, with nothing to stop it.
    await Promise.allSettled(this.#beginning);
    await Promise.all([...this.#incarnations.keys()].map((id) => this.stop(id)));
    const accelerator = await this.#accelerator;
    await accelerator?.close();
    await this.#options.closed?.();
  }
}
