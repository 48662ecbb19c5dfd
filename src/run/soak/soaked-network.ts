/** One network of a soak: its processes, its faults, and the samples of its nodes. */
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { seedKey } from '../../kernel/draws.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes } from '../../kernel/network/machines.ts';
import type { Micros } from '../../kernel/time.ts';
import type { NodeReport } from '../../live/node/host/orders.ts';
import type { LiveNetwork } from '../../live/service/network/live-network.ts';
import { writeNetwork } from '../../live/service/network/network-file.ts';
import { rosterText } from '../../live/service/network/roster.ts';
import { orRefuse } from '../../platform/refused.ts';
import { nodesFolder, runFiles } from '../folder/place.ts';
import { keepInputs } from '../keep-inputs.ts';
import { conductedFile, noteConducted } from '../live/conducted-file.ts';
import { FaultInjector } from '../live/fault-injection/fault-injector.ts';
import { NodeBackups } from '../live/fault-injection/node-backups.ts';
import { ProcessLauncher } from '../live/process-launcher.ts';
import { networkOnThisMachine } from '../live/run-live.ts';
import type { NodeVitals } from '../live/vitals.ts';
import type { StoredScenario } from '../stored-scenario.ts';
import type { SoakLine } from './soak-files.ts';

export interface SoakedNetworkOptions extends StoredScenario {
  readonly folder: string;
  readonly ports: readonly number[];
  readonly originNs: bigint;
  readonly write: (line: SoakLine) => void;
}

const networkFileName = 'network.cbor';

export class SoakedNetwork {
  readonly nodes: readonly NodeId[];
  readonly injector: FaultInjector;
  readonly #options: SoakedNetworkOptions;
  readonly #network: LiveNetwork;
  readonly #place: string;
  readonly #ways: MachineRoutes;
  readonly #launcher: ProcessLauncher;
  readonly #incarnations = new Map<NodeId, number>();
  /** When each node was asked for the sample that it still owes. */
  readonly #asked = new Map<NodeId, Micros>();
  #closing: Promise<void> | undefined;

  /** Writes its folder, and starts nothing yet. Throws `FolderRefused` or `SectionRefused`. */
  constructor(options: SoakedNetworkOptions) {
    const { scenario, registry, files, folder, ports, originNs } = options;
    const { network, secrets } = networkOnThisMachine(scenario, registry, { files }, ports, originNs);
    const place = join(folder, nodesFolder);
    [this.#options, this.#network, this.#place, this.nodes] = [options, network, place, [...secrets.keys()]];
    this.#ways = new MachineRoutes(scenario);
    this.#keepInputs();
    const networkFile = join(place, networkFileName);
    const launcher = (this.#launcher = new ProcessLauncher({
      networkFile,
      secrets,
      folder: place,
      pack: 1,
      machines: scenario.machines,
      faults: scenario.faults,
      closed: writeNetwork(networkFile, network, join(folder, runFiles.scenario), originNs),
      hear: (node, report) => this.#hear(node, report),
      measured: (node, { heardAt, vitals }) => this.#measured(node, heardAt, vitals),
    }));
    const roleOf = (id: NodeId) => registry.roles.get(parseNodeId(id)!.role)!;
    this.injector = new FaultInjector({
      launcher,
      nodes: this.nodes,
      machines: scenario.machines,
      faults: scenario.faults,
      root: seedKey(scenario.seed, scenario.salt),
      now: network.now,
      concluding: this.nodes.filter((id) => roleOf(id).concludes === true),
      backups: new NodeBackups(place, (id) => roleOf(id).recovery),
      calling: { network, place },
      note: (event) => noteConducted(join(place, conductedFile), event),
    });
  }

  get name(): string {
    return this.#options.scenario.name;
  }

  #keepInputs(): void {
    const { scenario, registry, file, files, folder } = this.#options;
    const write = (name: string, content: string | Uint8Array): void =>
      orRefuse('write', join(folder, name), () => {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        writeFileSync(join(folder, name), content, { mode: 0o600 });
      });
    orRefuse('make', this.#place, () => mkdirSync(this.#place, { recursive: true }));
    keepInputs(
      {
        path: folder,
        writtenPath: folder,
        writeInput: write,
        writeScenario: (text) => write(runFiles.scenario, text),
        writeRecording: (bytes) => write(runFiles.recording, bytes),
      },
      scenario,
      registry,
      { scenarioFile: file, files },
    );
    write(runFiles.roster, rosterText(this.#network.peers.map((peer) => ({ ...peer, addresses: [] }))));
  }

  /** Starts the processes. Their actors wait for the injector's `begin`. */
  async start(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.injector.start(node)));
  }

  #hear(node: NodeId, report: NodeReport): void {
    if (report.kind === 'started') {
      this.#incarnations.set(node, report.incarnation);
      this.#asked.delete(node);
    }
    this.injector.hear(node, report);
  }

  /** Asks a node for a sample, unless it still owes one. The first node of a machine answers for its process. */
  measure(node: NodeId, collects: boolean): void {
    if (this.#asked.has(node) || this.#ways.firstOf(node) !== node) return;
    this.#asked.set(node, this.#network.now());
    this.#launcher.measure(node, collects);
  }

  #measured(first: NodeId, at: Micros, vitals: NodeVitals): void {
    const askedAt = this.#asked.get(first);
    this.#asked.delete(first);
    if (askedAt === undefined || askedAt > at) return;
    for (const node of this.#ways.machineOf(first)) {
      const incarnation = this.#incarnations.get(node);
      if (incarnation === undefined) continue;
      const own = { node, incarnation, probeUs: at - askedAt, diskBytes: bytesOfFiles(join(this.#place, node)) };
      this.#options.write({ kind: 'node', at, network: this.name, ...vitals, ...own });
    }
  }

  /** Stops all nodes and deletes their keys. */
  close(): Promise<void> {
    this.injector.close();
    return (this.#closing ??= this.#launcher.close().then(() => {
      for (const node of this.nodes) rmSync(join(this.#place, node, 'identity.pem'), { force: true });
      rmSync(join(this.#place, networkFileName), { force: true });
    }));
  }
}

/** The total size of the files directly in a node's folder, which leaves out its journals. */
function bytesOfFiles(folder: string): number {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { name }) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}
