/**
 * The frames that adversaries overhear: those that their declared tap covers, at the moment when they are sent.
 *
 * A tap also hears frames that are lost on the way, and delays nothing. What it heard is an input of the adversary like
 * any other, so that it is in the trace and a fold needs no tap. The tap `traffic` differs: it sees a frame when it
 * arrives, so it misses lost ones.
 */
import type { TrafficSighting, Tap, AdversaryWrapping } from '../../authoring/actors/adversaries/define.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { ComputeCommand, Message } from '../../kernel/contract.ts';
import { childKey, seedKey, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { SimEvent } from '../timeline.ts';

/** Where the inputs of listeners are queued: the simulator's timeline, or the queue of the direct world. */
interface TapQueue {
  readonly now: Micros;
  push(at: Micros, key: DrawKey, event: Extract<SimEvent, { kind: 'overheard' }>): unknown;
}

interface Listener {
  readonly node: NodeId;
  readonly kinds: ReadonlySet<string>;
  /** The nodes whose frames it hears; undefined means all. */
  readonly senders: ReadonlySet<NodeId> | undefined;
  readonly colluders: readonly NodeId[];
}

export class Taps {
  readonly #listeners: readonly Listener[];
  readonly #trafficListeners: readonly Listener[];
  readonly #timeline: TapQueue;

  constructor(nodes: readonly NodeSpecification[], timeline: TapQueue) {
    this.#timeline = timeline;
    const withTap = (...taps: readonly Tap[]): Listener[] =>
      nodes.flatMap(({ id, wrapping }) =>
        wrapping !== undefined && taps.includes(wrapping.definition.tap) ? [listenerOf(id, wrapping)] : [],
      );
    this.#listeners = withTap('colluders', 'allHonest');
    this.#trafficListeners = withTap('traffic');
  }

  /** Tells every observer of traffic that a frame has arrived. */
  sight(frame: Frame, sentAt: Micros): void {
    if (this.#trafficListeners.length > 0) this.#show(frame, sentAt);
  }

  #show(frame: Frame, sentAt: Micros): void {
    for (const { node, kinds } of this.#trafficListeners) {
      if (!kinds.has(frame.kind)) continue;
      const { now } = this.#timeline;
      const sighting: TrafficSighting = {
        from: frame.from,
        to: frame.to,
        sentAt,
        arrivedAt: now,
        bytes: frame.sizeBytes,
      };
      const key = childKey(frame.drawKey, `tap ${node}`);
      this.#timeline.push(now, key, { kind: 'overheard', node, event: { type: 'overheard', ...sighting } });
    }
  }

  /** Tells every adversary whose tap covers this frame. */
  overhear(frame: Frame): void {
    if (this.#listeners.length > 0) this.#tell(frame);
  }

  /** Tells every adversary that overhears this task about its result at another node. */
  overhearResult(from: NodeId, { task, input }: ComputeCommand, result: Value, drawKey: DrawKey): void {
    for (const { node, kinds, senders } of this.#listeners) {
      if (!kinds.has(task) || from === node || senders?.has(from) === false) continue;
      const message = { ...(result as ValueMap), kind: task, round: (input as ValueMap)['round'] ?? 0 };
      const event = { type: 'overheard', from, to: from, message };
      this.#timeline.push(this.#timeline.now, childKey(drawKey, `tap ${node}`), { kind: 'overheard', node, event });
    }
  }

  /** Tells the colluders of `from` about a frame that it has announced (`announce` of authoring/actors/adversaries/define.ts). */
  overhearAnnounced(from: NodeId, announced: ValueMap): void {
    const { to, message } = announced as { readonly to: NodeId; readonly message: Message };
    for (const { node, kinds, colluders } of this.#listeners) {
      if (!kinds.has(message.kind) || from === node || !colluders.includes(from)) continue;
      const key = childKey(seedKey(0, 0), `tap ${node} ${from} ${to}`);
      const event = { type: 'overheard', from, to, message };
      this.#timeline.push(this.#timeline.now, key, { kind: 'overheard', node, event });
    }
  }

  #tell(frame: Frame): void {
    for (const { node, kinds, senders } of this.#listeners) {
      if (!kinds.has(frame.kind) || frame.from === node || senders?.has(frame.from) === false) continue;
      const { from, to, message } = frame;
      const key = childKey(frame.drawKey, `tap ${node}`);
      this.#timeline.push(this.#timeline.now, key, {
        kind: 'overheard',
        node,
        event: { type: 'overheard', from, to, message },
      });
    }
  }
}

function listenerOf(node: NodeId, { definition, liars }: AdversaryWrapping): Listener {
  const kinds = new Set(definition.overhears);
  return { node, kinds, colluders: liars, senders: definition.tap === 'colluders' ? new Set(liars) : undefined };
}
