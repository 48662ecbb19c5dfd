/**
 * Layer servers, a client and an endpoint as processes on loopback, made by the commands of
 * docs/systems/inference/serving-models.md.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import OpenAI from 'openai';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { ControlClient } from '../../../src/live/client/control-client.ts';
import { readControlAddresses } from '../../../src/live/service/control/control-addresses.ts';
import { freeRange } from '../ports.ts';

const launcher = fileURLToPath(new URL('../../../bin/orrery.mjs', import.meta.url));

export interface ClusterPlan {
  readonly model: string;
  /** The layers `[from, to)` of each server. The first server starts with all weights. */
  readonly spans: readonly (readonly [number, number])[];
  /** Further keys of the section `inference`. */
  readonly inference: Readonly<Record<string, unknown>>;
  /** These nodes run in the caller's process, which saves their start. `kill` shuts them down gracefully. */
  readonly nodesHere?: readonly NodeId[];
}

export const serverAt = (index: number): NodeId => makeNodeId('layer-server', index);
export const clientNode = 'inference-client-00';

/** The standard output of a command that succeeds. */
export async function outputOf(folder: string, ...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [launcher, ...words], { cwd: folder })).stdout;
}

export class LayerCluster {
  readonly processes = new Map<string, ChildProcess>();
  readonly #stopsHere = new Map<string, () => Promise<void>>();
  readonly #folder: string;
  readonly #plan: ClusterPlan;
  /** The log of a process that ended by itself. */
  #failure: string | undefined;

  constructor(folder: string, plan: ClusterPlan) {
    this.#folder = folder;
    this.#plan = plan;
  }

  readonly folderOf = (node: NodeId): string => join(this.#folder, 'cluster', '127.0.0.1', node);

  /** Resolves when every server serves its layers, and the endpoint is ready. */
  async start(): Promise<OpenAI> {
    const { model, spans, inference } = this.#plan;
    writeFileSync(
      join(this.#folder, 'cluster.yaml'),
      JSON.stringify({
        name: 'cluster',
        nodes: { 'layer-server': spans.length, 'inference-client': 1 },
        inference: { model, ...inference },
        placement: { servers: Object.fromEntries(spans.map((layers, index) => [serverAt(index), { layers }])) },
        expect: [{ sometimes: 'a dead server was replaced' }],
      }),
    );
    writeFileSync(join(this.#folder, 'package.json'), '{}');
    const port = await freeRange(2 * spans.length + 2);
    await outputOf(
      this.#folder,
      'deploy',
      'cluster.yaml',
      '--target',
      'systemd',
      '--out',
      'cluster',
      '--port',
      String(port),
    );
    this.#startNode(clientNode, () => {});
    await Promise.all(spans.map((_, index) => this.startServer(serverAt(index))));
    const endpoint = this.#spawn('endpoint', 'serve', model, '--node', 'cluster', '--port', '0');
    let [baseURL, isReady] = ['', false];
    createInterface(endpoint.stdout!).once('line', (line) => (baseURL = line.replace('endpoint=', '')));
    createInterface(endpoint.stderr!).on('line', (line) => (isReady ||= line.startsWith('Ready.')));
    await this.until(() => isReady && baseURL !== '');
    return new OpenAI({ baseURL, apiKey: 'unused', maxRetries: 0 });
  }

  /** Resolves when the server serves its layers. */
  async startServer(node: NodeId): Promise<void> {
    let isServing = false;
    this.#startNode(node, (line) => (isServing ||= /"layers-served".*"to":[1-9]/u.test(line)));
    await this.until(() => isServing);
  }

  #startNode(node: NodeId, write: (line: string) => void): void {
    const config = join(this.folderOf(node), 'node.yaml');
    if (this.#plan.nodesHere?.includes(node) !== true) {
      createInterface(this.#spawn(node, 'node', '--config', config).stderr!).on('line', write);
      return;
    }

    const stopping = new AbortController();
    const noteEnd = (words: string): void => {
      if (!stopping.signal.aborted) this.#failure ??= `${node} ended: ${words}`;
    };
    const ended = import('../../../src/live/service/run-node.ts')
      .then(({ runNode }) => runNode({ config, write, signal: stopping.signal }))
      .then(({ words }) => words, String)
      .then(noteEnd);
    this.#stopsHere.set(node, () => {
      stopping.abort();
      return ended;
    });
  }

  #spawn(name: string, ...words: readonly string[]): ChildProcess {
    const child = spawn(process.execPath, [launcher, ...words], {
      cwd: this.#folder,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let log = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-4_000)));
    child.on('close', () => (this.#failure ??= child.killed ? undefined : `${name} ended: ${log}`));
    this.processes.set(name, child);
    return child;
  }

  async until(holds: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await holds())) {
      if (this.#failure !== undefined) throw new Error(this.#failure);
      await sleep(100);
    }
  }

  /** The inputs of a kind that a node has handled. */
  async inputsOf(node: NodeId, kind: string): Promise<number> {
    const read = readControlAddresses(this.folderOf(node));
    if (read.kind === 'refused') throw new Error(read.words);
    const text = await new ControlClient(read.nodes[0]!.address, { timeoutMs: 60_000 }).metrics();
    return Number(new RegExp(String.raw`^orrery_inputs_total\{kind="${kind}"\} (\d+)`, 'mu').exec(text)?.[1] ?? 0);
  }

  /** A function that kills the one of these servers that has taken the most steps since this call, and names it. */
  async aimAtBusiest(servers: readonly NodeId[]): Promise<() => Promise<NodeId>> {
    const count = (): Promise<number[]> => Promise.all(servers.map((server) => this.inputsOf(server, 'LayerStep')));
    const before = await count();
    return async () => {
      const steps = (await count()).map((now, index) => now - before[index]!);
      const busiest = servers[steps.indexOf(Math.max(...steps))]!;
      await this.kill(busiest);
      return busiest;
    };
  }

  async kill(name: string): Promise<void> {
    const stopHere = this.#stopsHere.get(name);
    if (stopHere !== undefined) return stopHere();
    const child = this.processes.get(name)!;
    this.processes.delete(name);
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }

  async close(): Promise<void> {
    await Promise.all([...this.processes.keys(), ...this.#stopsHere.keys()].map((name) => this.kill(name)));
  }
}
