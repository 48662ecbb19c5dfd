/**
 * A simulated proxy: every connection of its clients, in either direction, leads through its node, as with Tor and an
 * onion service.
 *
 * Such a connection has the latency of both legs. It stalls while a leg is partitioned or the proxy is paused, and ends
 * with the proxy.
 */
import type { FaultEngine } from '../../faults/fault-engine.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import type { WorldExtension } from '../extension.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { FrameEvent } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';

export interface ProxyingParts {
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly faults: FaultEngine;
  readonly recorder: Recorder;
  readonly ways?: MachineRoutes | undefined;
}

const pairOf = (a: NodeId, b: NodeId): string => (a < b ? `${a} ${b}` : `${b} ${a}`);

export class Proxying implements WorldExtension {
  readonly name = 'proxying';
  readonly node: NodeId;
  readonly #parts: ProxyingParts;
  readonly #clients: ReadonlySet<NodeId>;
  readonly #fallsBack: boolean;
  /** Pairs whose last dial went around the proxy. */
  #direct = new Set<string>();

  /** Undefined if no node is a proxy. */
  static of(specifications: readonly NodeSpecification[], parts: ProxyingParts): Proxying | undefined {
    const proxy = specifications.find(({ role }) => role.proxies !== undefined);
    return proxy && new Proxying(proxy, parts);
  }

  private constructor({ id, role, config }: NodeSpecification, parts: ProxyingParts) {
    const { clients, fallback } = role.proxies!(config);
    this.node = id;
    this.#parts = parts;
    this.#clients = new Set(clients);
    this.#fallsBack = fallback === 'direct';
  }

  /** Whether a pair is meant to talk through the proxy. */
  serves(a: NodeId, b: NodeId): boolean {
    if (this.#parts.ways?.areTogether(a, b) === true) return false;
    return (this.#clients.has(a) || this.#clients.has(b)) && a !== this.node && b !== this.node;
  }

  carries(a: NodeId, b: NodeId): boolean {
    return this.serves(a, b) && !this.#direct.has(pairOf(a, b));
  }

  /** The fault that holds up a pair's route through the proxy; empty if none does. */
  cutBy(a: NodeId, b: NodeId): string {
    const { faults, nodes } = this.#parts;
    const [pause = ''] = [...nodes.get(this.node)!.pausedBy.keys()].sort();
    return faults.cutBy(a, this.node) || faults.cutBy(this.node, b) || pause;
  }

  /** Chooses the route of a dial. Returns why the proxy fails it, in the terms of live nodes; empty if it does not. */
  route(a: NodeId, b: NodeId): string {
    if (!this.serves(a, b)) return '';
    const { up, status } = this.#parts.nodes.get(this.node)!;
    const isSilent = status === 'dark' || this.cutBy(a, b) !== '';
    this.#direct.delete(pairOf(a, b));
    if (up && !isSilent) return '';
    if (!this.#fallsBack) return isSilent ? 'proxyTimeout' : 'proxyUnreachable';
    this.#direct.add(pairOf(a, b));
    return '';
  }

  recordDialFailure(dialer: NodeId, reason: string): void {
    if (reason.startsWith('proxy')) this.#parts.recorder.observe(dialer, 'world-proxy-failed', { reason });
  }

  recordArrival({ frame: { from, to, kind }, left }: FrameEvent): void {
    if (!this.serves(from, to)) return;
    this.#parts.recorder.observe(to, 'world-frame-routed', {
      from,
      kind,
      sentAt: left,
      isDirect: !this.carries(from, to),
    });
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    return [...this.#direct].sort();
  }

  load(saved: Value): void {
    this.#direct = new Set(saved as string[]);
  }
}
