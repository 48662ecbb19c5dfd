/** One node of the direct world (world.ts): a hosted actor that never fails, and whose steps take no time. */
import { announcementKind } from '../../authoring/actors/adversaries/define.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { scenarioSignatures } from '../../crypto/scenario-keys.ts';
import { Vault } from '../../crypto/vault.ts';
import type { Vocabulary } from '../../host/frames.ts';
import { HostedNode, type NodeSpecification } from '../../host/node.ts';
import type { HostPorts, LocalPeer, ObserverPort, TimerPort } from '../../host/ports.ts';
import type { Timer } from '../../host/timers.ts';
import { seededBytes } from '../../host/vault-ports.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { EventQueue } from '../../kernel/collections/queue.ts';
import type { Input, InputEvent, RecordCommand, RejectCommand, Stamp } from '../../kernel/contract.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import { firingOf } from '../../kernel/node/timer-names.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import { hasVault } from '../node/sim-node.ts';
import type { RecordedNode, Recorder } from '../watching/recorder.ts';

/** A timer in the world's queue. */
export interface ArmedTimer {
  readonly node: DirectNode;
  readonly timer: Timer;
}

/** The parts of the world that a node uses. All nodes share one such object. */
export interface DirectDependencies {
  readonly ports: Omit<HostPorts, 'timers' | 'observer' | 'vault'>;
  readonly cryptography: { readonly primitives: Primitives; readonly blobs: TaskContext };
  readonly pure: boolean;
  readonly chance: Chance;
  readonly recorder: Recorder;
  readonly timers: EventQueue<ArmedTimer>;
  /** What the clocks of all nodes show. */
  readonly readClock: () => Micros;
  readonly onHonestObservation: (kind: string, data: ValueMap) => void;
  /** Is told of a frame that an adversary has announced to its colluders. */
  readonly onAnnouncement: (node: NodeId, data: ValueMap) => void;
}

/** A vault with the entropy of the same node in the simulator, so that both worlds draw the same noise. */
function createVault({ id, role }: NodeSpecification, { cryptography, pure, chance }: DirectDependencies): Vault {
  const entropy = chance.fixedKey(`${id} vault`);
  let draws = 0;
  return new Vault(role, {
    ...cryptography,
    pure,
    signatures: scenarioSignatures(cryptography.primitives, id),
    random: (bytes) => seededBytes(numberedKey(entropy, (draws += 1)), bytes),
    markSecret: () => {},
    write: () => undefined,
  });
}

/** A node, which also serves its host as the port for timers and for the trace. */
export class DirectNode implements ObserverPort, TimerPort, RecordedNode, LocalPeer {
  readonly id: NodeId;
  readonly index: number;
  readonly role: string;
  readonly hosted: HostedNode;
  readonly vocabulary: Vocabulary;
  readonly #dependencies: DirectDependencies;
  readonly #drawKey: DrawKey;
  /** The places of the armed timers in the world's queue, by timer id. */
  readonly #timerSlots = new Map<string, number>();
  #steps = 0;

  constructor(specification: NodeSpecification, index: number, dependencies: DirectDependencies) {
    const { ports, chance, pure } = dependencies;
    this.id = specification.id;
    this.index = index;
    this.role = specification.role.name;
    this.#dependencies = dependencies;
    this.#drawKey = chance.named(`${this.id} steps`);
    const vault = hasVault(specification) ? createVault(specification, dependencies) : undefined;
    this.hosted = new HostedNode(specification, { ...ports, vault, timers: this, observer: this }, chance.root, pure);
    this.vocabulary = this.hosted.vocabulary;
  }

  /** Starts the actor with an empty disk. */
  start(): void {
    this.hosted.start(this.#nextStamp());
    this.handle({ type: 'restored', records: {}, damaged: [] });
  }

  /** Gives the actor an input, and then the answers of its vault. A node that has finished takes no more inputs. */
  handle(event: InputEvent): void {
    const { hosted } = this;
    if (hosted.finished) return;
    for (let next: InputEvent | undefined = event; next !== undefined; next = hosted.nextAnswer()) {
      const { at, mono, dice } = this.#nextStamp();
      hosted.handle({ at, mono, dice, event: next });
    }
  }

  /** Fires a timer that the world has taken out of its queue. */
  fire(timer: Timer): void {
    this.#timerSlots.delete(timer.id);
    this.hosted.timers.fire(timer.id, timer.generation);
    this.handle(firingOf(timer));
  }

  #nextStamp(): Stamp {
    const { chance, readClock } = this.#dependencies;
    this.#steps += 1;
    const now = readClock();
    return { at: now, mono: now, dice: chance.dice(numberedKey(this.#drawKey, this.#steps)) };
  }

  // `ObserverPort` and `TimerPort`, which the node's host calls.

  /** The trace holds only the answers of tasks. They name every model, so its hash still identifies the result. */
  input(_: NodeId, input: Input): number {
    const { recorder } = this.#dependencies;
    const { type } = input.event;
    return type === 'computed' || type === 'computeFailed' ? recorder.input(this, input, null) : recorder.lastInput;
  }

  command(): void {}

  record(id: NodeId, { kind, data }: RecordCommand): boolean {
    const { recorder, onHonestObservation, onAnnouncement } = this.#dependencies;
    const { honest } = this.hosted;
    recorder.observeBy(this, kind, data, honest, undefined);
    if (honest) onHonestObservation(kind, data);
    else if (kind === announcementKind) onAnnouncement(id, data);
    return true;
  }

  reject(id: NodeId, { reason }: RejectCommand): void {
    this.#dependencies.recorder.reject(id, reason);
  }

  acted(id: NodeId, wrapping: string, what: string): void {
    this.#dependencies.recorder.hit(wrapping, what, id);
  }

  arm(id: NodeId, timer: Timer): void {
    this.cancel(id, timer.id);
    const slot = this.#dependencies.timers.push(Math.ceil(timer.dueMono), this.#drawKey, { node: this, timer });
    this.#timerSlots.set(timer.id, slot);
  }

  cancel(_: NodeId, timerId: string): void {
    const slot = this.#timerSlots.get(timerId);
    if (slot === undefined) return;
    this.#dependencies.timers.take(slot);
    this.#timerSlots.delete(timerId);
  }
}
