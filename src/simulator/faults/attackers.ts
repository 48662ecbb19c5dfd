/**
 * Runs the attackers of the faults that target secrets (faults/attacker.ts). In a run that has one, all frames pass
 * through here on their way to the network, so that an attacker can read, withhold and inject them.
 */
import type { Attacker, AttackerWorld } from '../../faults/attacker.ts';
import type { Fault } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { envelopeBytes, type Frame } from '../../host/frames.ts';
import type { LocalPeer, TransportPort } from '../../host/ports.ts';
import { present } from '../../kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { WorldExtension } from '../extension.ts';
import { withoutConnection } from '../network/datagrams.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';

export interface AttackersParts extends Pick<AttackerWorld, 'primitives' | 'blobs'> {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly recorder: Recorder;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly network: TransportPort;
}

export const hasAttacker = (faults: readonly Fault[]): boolean =>
  faults.some(({ effect }) => faultKindOf(effect).attacker !== undefined);

export class Attackers implements TransportPort, WorldExtension {
  readonly name = 'attackers';
  readonly #parts: AttackersParts;
  readonly #byFault = new Map<string, Attacker>();
  /** How many events the attackers have queued, and when the last injected frame is due. */
  #queued = 0;
  #lastAt: Micros = 0;

  constructor(parts: AttackersParts) {
    this.#parts = parts;
  }

  /** Creates the attackers of these faults. Call it once the nodes exist. */
  add(faults: readonly Fault[]): void {
    for (const { id, effect } of faults) {
      const attacker = faultKindOf(effect).attacker?.(effect, this.#worldOf(id));
      if (attacker !== undefined) this.#byFault.set(id, attacker);
    }
  }

  #worldOf(fault: string): AttackerWorld {
    const { primitives, blobs, nodes, timeline, recorder } = this.#parts;
    return {
      primitives,
      blobs,
      nodes: [...nodes.keys()],
      now: () => timeline.now,
      roleOf: (node) => this.#node(node).hosted.role,
      entriesOf: (node) => this.#node(node).secrets?.vault.entries() ?? [],
      valuesOf: (node) => [...this.#node(node).values()],
      markedBy: (node) => this.#node(node).secrets?.marked ?? [],
      inject: (from, to, message) => this.#inject(from, to, message),
      wakeAfter: (delayUs) => void timeline.push(timeline.now + delayUs, this.#nextKey(), { kind: 'attacker', fault }),
      observe: (node, kind, data) => recorder.observe(node, kind, data),
      hit: (what, node) => recorder.hit(fault, what, node),
    };
  }

  #node(id: NodeId): SimNode {
    return present(this.#parts.nodes.get(id), `the node ${id}, which an attack names,`);
  }

  #nextAt(): Micros {
    return (this.#lastAt = Math.max(this.#lastAt, this.#parts.timeline.now) + 1);
  }

  #nextKey(): DrawKey {
    return this.#parts.chance.named(`attack ${(this.#queued += 1)}`);
  }

  #inject(from: NodeId, to: NodeId, message: Message): void {
    const { timeline, recorder, nodes } = this.#parts;
    const bytes = encode(message);
    const frame: Frame = {
      from,
      incarnation: 0,
      to,
      kind: message.kind,
      key: '',
      occurrence: this.#queued,
      drawKey: this.#nextKey(),
      protocol: '',
      transport: 'stream',
      message,
      bytes,
      sizeBytes: bytes.length + envelopeBytes,
      blobBytes: 0,
      urgent: false,
      cause: recorder.lastInput,
      sender: nodes.get(from)?.index ?? -1,
      receiver: this.#node(to).index,
    };
    timeline.push(this.#nextAt(), frame.drawKey, {
      kind: 'frame',
      frame,
      connection: withoutConnection,
      order: 0,
      blobBytes: 0,
      left: timeline.now,
      admitted: true,
    });
  }

  of(fault: string): Attacker | undefined {
    return this.#byFault.get(fault);
  }

  begin(): void {
    for (const attacker of this.#byFault.values()) attacker.begin?.();
  }

  /** Shows the attackers an observation of any node, honest or not. */
  showObservation(node: NodeId, kind: string, data: ValueMap): void {
    for (const attacker of this.#byFault.values()) attacker.observed?.(node, kind, data);
  }

  peerOf(node: NodeId): LocalPeer | undefined {
    return this.#parts.network.peerOf?.(node);
  }

  send(frame: Frame): void {
    let isWithheld = false;
    for (const attacker of this.#byFault.values()) if (attacker.heard?.(frame) === true) isWithheld = true;
    if (!isWithheld) this.#parts.network.send(frame);
    else if (frame.receiver! >= 0) this.#parts.recorder.fate(frame, 'withheld');
  }

  refuse(frame: Frame, reason: string): void {
    this.#parts.network.refuse(frame, reason);
  }

  roots(): Value[] {
    return [this.save()];
  }

  save(): Value {
    const states = Object.fromEntries(Array.from(this.#byFault, ([fault, attacker]) => [fault, attacker.save()]));
    return { queued: this.#queued, lastAt: this.#lastAt, states };
  }

  load(saved: Value): void {
    const { queued, lastAt, states } = saved as { queued: number; lastAt: Micros; states: ValueMap };
    this.#queued = queued;
    this.#lastAt = lastAt;
    for (const [fault, attacker] of this.#byFault) attacker.load(states[fault]!);
  }
}
