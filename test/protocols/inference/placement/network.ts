/**
 * Real placement modules on ordered links with a virtual clock. Tasks take time by a server's speed, and compute
 * nothing.
 */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { makeNodeId, type NodeId } from '../../../../src/kernel/ids.ts';
import { plainDevice, type DeviceReading } from '../../../../src/kernel/node/device.ts';
import type { Observation } from '../../../../src/kernel/properties.ts';
import type { Manifest } from '../../../../src/ml/transformer/manifest.ts';
import type { LoadInput } from '../../../../src/ml/transformer/task-inputs.ts';
import { DevicePolicyWords } from '../../../../src/protocols/device-policy/options.ts';
import { placementInvariants } from '../../../../src/protocols/inference/placement/invariants.ts';
import { placementMessages, type PlacementMessage } from '../../../../src/protocols/inference/placement/messages.ts';
import { placementSection, type PlacementOptions } from '../../../../src/protocols/inference/placement/options.ts';
import {
  servedSpan,
  startPlacement,
  stepPlacement,
  type PlacementInput,
} from '../../../../src/protocols/inference/placement/placement.ts';
import { includes, layerCostsOf } from '../../../../src/protocols/inference/placement/spans.ts';
import type { Placement } from '../../../../src/protocols/inference/placement/state.ts';
import {
  startWatch,
  stepWatch,
  type PlacementCommand,
  type Watch,
  type WatchSetup,
} from '../../../../src/protocols/inference/placement/view.ts';

export const second = 1_000_000;
/** What every layer needs. */
export const layerMemory = 2_048;
export const client = 'inference-client-00';
export const server = (index: number): NodeId => makeNodeId('layer-server', index);
export const digest = (number: number): string => String(number).padStart(64, '0');

export function manifestOf(layers: number): Manifest {
  const shape = {
    family: 'gpt2',
    blocks: layers - 2,
    width: 64,
    heads: 4,
    keyValueHeads: 4,
    headWidth: 16,
    hiddenWidth: 128,
    vocabulary: 512,
    contextTokens: 64,
    normEpsilon: 1e-5,
    rotaryFrequencies: [],
    isHeadTied: false,
  } as const;
  const pieces = Array.from({ length: layers }, (_, layer) =>
    [0, 1].map((half) => ({ sha256: digest(2 * layer + half), bytes: 512 })),
  );
  return { digest: digest(999), shape, precision: 'float32', layers: pieces, endTokens: [] };
}

export interface Machine {
  /** In layers. */
  readonly holds: number;
  readonly flopsPerSecond?: number;
  readonly device?: Partial<DeviceReading>;
  /** Why it fails to load so many layers, if it does. */
  readonly failsToLoad?: (layers: number) => string | undefined;
}

export class Network {
  now = 0;
  readonly servers = new Map<NodeId, Placement>();
  watch: Watch;
  readonly observations: Observation[] = [];
  readonly rejections: string[] = [];
  readonly sent: { from: NodeId; to: NodeId; message: PlacementMessage }[] = [];
  delayUs: (from: NodeId, to: NodeId) => number = () => 10_000;
  /** Changes or drops a message. */
  tamper: (from: NodeId, message: PlacementMessage) => PlacementMessage | null = (_from, message) => message;
  readonly #setup: Omit<WatchSetup, 'self'>;
  readonly #machines = new Map<NodeId, Machine>();
  readonly #agenda: { at: number; run: () => void }[] = [];
  readonly #arrivals = new Map<string, number>();
  readonly #judges = placementInvariants.map((property) => ({ property, state: property.start() }));
  #incarnations = 0;

  /** All nodes know the first `known` servers. Server 0 has all weights. */
  constructor(layers: number, known: number, words: ValueMap = {}) {
    const manifest = manifestOf(layers);
    const options = Schema.decodeUnknownSync(placementSection.schema)(words) as PlacementOptions;
    this.#setup = {
      manifest,
      options,
      costs: layerCostsOf(manifest, 0),
      servers: Array.from({ length: known }, (_, at) => server(at)),
    };
    this.watch = startWatch({ ...this.#setup, self: client });
    this.#beat(client, 0);
  }

  static of(layers: number, holds: readonly (number | Machine)[], words: ValueMap = {}): Network {
    const network = new Network(layers, holds.length, words);
    for (const [index, one] of holds.entries()) network.start(index, typeof one === 'number' ? { holds: one } : one);
    return network;
  }

  start(index: number, machine: Machine): void {
    const [self, incarnation] = [server(index), (this.#incarnations += 1)];
    const devicePolicy = Schema.decodeUnknownSync(DevicePolicyWords)({});
    this.#machines.set(self, machine);
    const setup = {
      ...this.#setup,
      self,
      incarnation,
      clients: [client],
      hasAllWeights: index === 0,
      cacheTokens: 0,
      devicePolicy,
    };
    this.servers.set(self, startPlacement(setup));
    this.#observe(self, 'world-restored', {});
    this.#beat(self, incarnation);
    this.read(index, machine.device ?? {});
  }

  read(index: number, device: Partial<DeviceReading>): void {
    const memoryBytes = this.#machines.get(server(index))!.holds * layerMemory;
    this.give(server(index), { type: 'deviceRead', device: { ...plainDevice, memoryBytes, ...device } });
  }

  kill(index: number, how: 'loudly' | 'silently' = 'loudly'): void {
    this.servers.delete(server(index));
    this.#observe(server(index), 'world-killed', {});
    if (how === 'silently') return;
    for (const node of [client, ...this.servers.keys()]) {
      this.#carry(server(index), node, () => this.give(node, { type: 'linkDown', peer: server(index) }));
    }
  }

  /** Lets time pass, and calls `check` after every event. */
  run(durationUs: number, check?: () => void): this {
    const end = this.now + durationUs;
    while (this.#agenda[0]!.at <= end) {
      const { at, run } = this.#agenda.shift()!;
      this.now = at;
      run();
      check?.();
    }
    this.now = end;
    return this;
  }

  give(node: NodeId, input: PlacementInput): void {
    const state = this.servers.get(node);
    if (state !== undefined) {
      const stepped = stepPlacement(state, input, this.now);
      this.servers.set(node, stepped.state);
      this.carryOut(node, stepped.commands);
    } else if (node === client && input.type !== 'deviceRead' && !('key' in input)) {
      const stepped = stepWatch(this.watch, input, this.now);
      this.watch = stepped.state;
      this.carryOut(node, stepped.commands);
    }
  }

  carryOut(from: NodeId, commands: readonly PlacementCommand[]): void {
    for (const command of commands) {
      if (command.type === 'record') this.#observe(from, command.kind, command.data);
      else if (command.type === 'reject') this.rejections.push(command.reason);
      else if (command.type === 'send') this.#send(from, command.to, command.message as PlacementMessage);
      else this.#compute(from, command.task, command.key, command.input as Partial<LoadInput>);
    }
  }

  spanOf = (index: number): string => {
    const span = servedSpan(this.servers.get(server(index))!);
    return span === null ? 'none' : `${span.from}-${span.to}`;
  };

  /** How many living servers serve each layer. */
  holders(except?: NodeId): number[] {
    const spans = [...this.servers].filter(([node]) => node !== except).map(([, state]) => servedSpan(state));
    return this.#setup.manifest.layers.map((_, layer) => spans.filter((span) => includes(span, layer)).length);
  }

  seen(kind: string): ValueMap[] {
    return this.observations.filter((one) => one.kind === kind).map(({ node, at, data }) => ({ node, at, ...data }));
  }

  #observe(node: NodeId, kind: string, data: ValueMap): void {
    const observation = { sequence: this.observations.length, at: this.now, node, role: '', honest: true, kind, data };
    this.observations.push(observation);
    for (const { property, state } of this.#judges) {
      const because = property.watches.includes(kind) ? property.observe(state, observation).because : undefined;
      if (because !== undefined) throw new Error(because);
    }
  }

  #at(at: number, run: () => void): void {
    this.#agenda.splice(this.#agenda.findLastIndex((one) => one.at <= at) + 1, 0, { at, run });
  }

  #isAlive = (node: NodeId, incarnation: number): boolean =>
    node === client || this.servers.get(node)?.setup.incarnation === incarnation;

  #beat(node: NodeId, incarnation: number): void {
    if (!this.#isAlive(node, incarnation)) return;
    this.give(node, { type: 'beat' });
    this.#at((this.servers.get(node) ?? this.watch).beatAt, () => this.#beat(node, incarnation));
  }

  #carry(from: NodeId, to: NodeId, arrive: () => void): void {
    const at = Math.max(this.now + this.delayUs(from, to), this.#arrivals.get(from + to) ?? 0);
    this.#arrivals.set(from + to, at);
    this.#at(at, arrive);
  }

  #send(from: NodeId, to: NodeId, honest: PlacementMessage): void {
    if (!placementMessages.find(({ kind }) => kind === honest.kind)!.accepts(honest)) {
      throw new Error(`invalid: ${JSON.stringify(honest)}`);
    }
    const message = this.tamper(from, honest);
    if (message === null) return;
    this.sent.push({ from, to, message });
    this.#carry(from, to, () => this.give(to, { type: 'message', from, message }));
  }

  #compute(node: NodeId, task: string, key: string, { span }: Partial<LoadInput>): void {
    const { flopsPerSecond = 1e9, failsToLoad } = this.#machines.get(node)!;
    const {
      setup: { incarnation },
      pieces,
    } = this.servers.get(node)!;
    if (span?.layers.flat().some(({ blob }) => !(blob in pieces))) {
      throw new Error(`${node} loads weights that it lacks`);
    }
    const reason = failsToLoad?.(span?.layers.length ?? 1);
    const answer: PlacementInput =
      reason === undefined
        ? { type: 'computed', task, key, result: { flops: 1e6 } }
        : { type: 'computeFailed', task, key, reason };
    this.#at(
      this.now + Math.round(1e12 / flopsPerSecond),
      () => void (this.#isAlive(node, incarnation) && this.give(node, answer)),
    );
  }
}
