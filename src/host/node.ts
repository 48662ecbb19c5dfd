/**
 * One hosted node: the fold of its inputs, and its commands handed to the ports.
 *
 * The host stamps nothing itself and waits for nothing: a world gives it an input, it steps the
 * chart once and passes the commands on in order. State is snapshot, timers and occurrence counts;
 * records live in the world's store, and an incarnation lasts from a start to the next crash.
 */
import type { Wrapping } from '../actors/adversaries/define.ts';
import type { RoleDefinition } from '../actors/define.ts';
import { assert, InvariantViolation, present } from '../kernel/assert.ts';
import { signatureBytes } from '../crypto/identity.ts';
import { forEachBlobRef, namesBlobs } from '../kernel/blobs.ts';
import { fromHex, toHex } from '../kernel/bytes.ts';
import { CanonicalWriter } from '../kernel/canonical-writer.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { ComputeCommand, Input, InputEvent, Message, SendCommand, Stamp } from '../kernel/contract.ts';
import type { DrawKey, DrawsVersion } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { bytesToSign, isSignatureText } from '../protocols/signed-frames.ts';
import { actorOf, chartsOf, isFinished, valuesOf } from './actor.ts';
import type { Actor, ActorState, ActorStep } from './actor.ts';
import { Destinations } from './destinations.ts';
import type { Destination } from './destinations.ts';
import { assertInline, envelopeBytes, isAsSigned, signedLate, Vocabulary } from './frames.ts';
import type { BlobBounds, DeclaredKey, Frame, ReceivedFrame, SignStatement, Word } from './frames.ts';
import type { HostPorts, SignerPort } from './ports.ts';
import { stepTwice } from './purity.ts';
import type { Snapshot, StepCommand } from './stepper/stepper.ts';
import { TimerTable } from './timers.ts';

export interface NodeSpecification {
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  /** Makes an adversary of the node. */
  readonly wrapping?: Wrapping;
  /** How the draws about its frames follow from their identities; 1 by default. */
  readonly draws?: DrawsVersion | undefined;
}

/** What all frames of one message have in common. A step that sends it to many receivers works this out once. */
interface Content {
  readonly message: Message;
  readonly word: Word;
  readonly key: DeclaredKey;
  readonly bytes: Uint8Array;
  readonly blobBytes: number;
  readonly urgent: boolean;
  /** Whether its schema accepts it and its blobs are there; false where receivers are not of this process, and check it themselves. */
  readonly isSound: boolean;
}

const noBlobs = { blobBytes: 0, areThere: true };
const messageWriter = new CanonicalWriter();

/** Signed frames keep this function, also in a saved start, so it holds nothing of the node's world. */
const signingAs = (node: NodeId, signer: SignerPort): SignStatement => (statement) => toHex(signer.sign(node, bytesToSign(statement)));

export class HostedNode {
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  readonly wrapping: Wrapping | undefined;
  readonly timers = new TimerTable();
  readonly #actor: Actor;
  readonly #ports: HostPorts;
  readonly vocabulary: Vocabulary;
  readonly #destinations: Destinations;
  readonly #pure: boolean;
  #sign: SignStatement | undefined;
  /** Its index in its world, as of a `Destination`. */
  #index: number | undefined;
  #incarnation = -1;
  #state: ActorState | undefined;

  /** With `pure` each input is stepped twice and the answers are compared. */
  constructor(specification: NodeSpecification, ports: HostPorts, root: DrawKey, pure = false) {
    this.id = specification.id;
    this.role = specification.role;
    this.config = specification.config;
    this.wrapping = specification.wrapping;
    this.#actor = actorOf(this.role, this.wrapping);
    this.#ports = ports;
    this.vocabulary = Vocabulary.of(specification.role);
    this.#destinations = new Destinations(specification.id, root, specification.draws);
    this.#pure = pure;
  }

  /** Counts the node's incarnations from 0; −1 before the first. */
  get incarnation(): number {
    return this.#incarnation;
  }

  get running(): boolean {
    return this.#state !== undefined;
  }

  /** Whether its observations may be believed: no adversary wraps it. */
  get honest(): boolean {
    return this.wrapping === undefined;
  }

  /** Whether its chart, or every copy of it, has reached a final state. */
  get finished(): boolean {
    return this.#state !== undefined && isFinished(this.#state);
  }

  /** Its charts as they stand: one, or those of an adversary's copies; none while it is down. */
  get charts(): readonly Snapshot[] {
    return this.#state === undefined ? [] : chartsOf(this.#state);
  }

  /** What it holds in memory. */
  get values(): readonly Value[] {
    return this.#state === undefined ? [] : valuesOf(this.#state);
  }

  /** Its state as a plain value; undefined while it is down. */
  get persisted(): Value | undefined {
    return this.#state === undefined ? undefined : this.#actor.persist(this.#state);
  }

  /** Sets the number of earlier incarnations in other processes, so that numbering continues. */
  livedBefore(lives: number): void {
    assert(this.#incarnation === -1, `${this.id} has lived in this process already`);
    this.#incarnation = lives - 1;
  }

  reseed(root: DrawKey): void {
    this.#destinations.reseed(root);
  }

  /** Opens an incarnation and takes the first step. */
  start(stamp: Stamp): void {
    this.#incarnation += 1;
    this.timers.clear();
    this.#destinations.begin(this.#incarnation);
    const { at, mono, dice } = stamp;
    const event: InputEvent = { type: 'start', incarnation: this.#incarnation };
    const sequence = this.#ports.observer.input(this.id, { at, mono, dice, event }, undefined);
    const input = { self: this.id, incarnation: this.#incarnation, config: this.config, at, mono, dice };
    const result = this.#pure ? this.#takeTwice(event.type, undefined, () => this.#actor.start(input)) : this.#actor.start(input);
    this.#state = result.state;
    this.#carry(result.commands, stamp, sequence);
  }

  /** Ends the incarnation: everything in memory is gone. */
  stop(): void {
    this.#state = undefined;
    this.timers.clear();
  }

  /** Gives one input to the actor and passes its commands on. */
  handle(input: Input, messageBytes?: Uint8Array): void {
    const before = this.#state;
    if (before === undefined) throw new InvariantViolation(`${this.id} was given ${input.event.type} while it was down`);
    const sequence = this.#ports.observer.input(this.id, input, messageBytes);
    const result = this.#pure ? this.#stepTwice(before, input) : this.#actor.step(this.id, before, input);
    this.#state = result.state;
    this.#carry(result.commands, input, sequence);
  }

  #stepTwice(before: ActorState, input: Input): ActorStep {
    return this.#takeTwice(input.event.type, before, () => this.#actor.step(this.id, before, input));
  }

  #takeTwice(event: string, before: ActorState | undefined, take: () => ActorStep): ActorStep {
    return stepTwice({ actor: this.#actor, role: this.role, node: this.id, event }, before, take);
  }

  /** Why a frame from outside is refused; undefined when its message may be given to the actor. */
  refusalOf(frame: ReceivedFrame): string | undefined {
    const { message } = frame;
    const hasSignature = 'signature' in frame;
    // Check the signature first, so that a tampered frame is always rejected for that reason.
    if (hasSignature && !isAsSigned(frame) && !this.#isSigned(frame, frame.signature!)) return 'badSignature';
    const refusal = this.vocabulary.refusalOf(message.kind, message);
    if (refusal !== undefined) return refusal;
    if (this.vocabulary.isSigned(message.kind) !== hasSignature) return 'badSignature';
    return namesBlobs(message) && !this.#blobsIn(message).areThere ? 'missingBlob' : undefined;
  }

  /** Whether a message from outside passes those that wait for their blobs. */
  isUrgent(message: Message): boolean {
    return this.vocabulary.isUrgent(message);
  }

  /** The blob limits for an incoming message of this kind. Simulated links carry and charge for the referenced blobs. */
  blobsOf(kind: string): BlobBounds {
    return this.vocabulary.blobsOf(kind, this.config);
  }

  #blobsIn(message: Message): typeof noBlobs {
    const found = { blobBytes: 0, areThere: true };
    forEachBlobRef(message, (ref) => {
      found.blobBytes += ref.bytes;
      found.areThere &&= this.#ports.blobs.has(ref);
    });
    return found;
  }

  /** Whether the frame's bytes, as received, are signed by its claimed sender. */
  #isSigned(frame: ReceivedFrame, signature: string): boolean {
    if (!isSignatureText(signature)) return false;
    return this.#ports.signer.verify(frame.from, bytesToSign(frame, frame.bytes), fromHex(signature));
  }

  #carry(commands: readonly StepCommand[], stamp: Stamp, sequence: number): void {
    let content: Content | undefined;
    for (let index = 0; index < commands.length; index += 1) {
      const command = commands[index]!;
      if (command.type === 'send') {
        if (content === undefined || content.message !== command.message) content = this.#contentOf(command.message);
        this.#send(command, content, sequence);
      } else if (!this.#carryOne(command, stamp)) return;
    }
  }

  /** Carries one command out; false when the node was stopped by a fault that it triggered. */
  #carryOne(command: Exclude<StepCommand, SendCommand>, stamp: Stamp): boolean {
    const { observer, store, compute, timers } = this.#ports;
    switch (command.type) {
      case 'arm': {
        const timer = this.timers.arm(command.id, stamp.mono + command.delayUs, command.event);
        observer.command(this.id, command, timer.generation, undefined);
        timers.arm(this.id, timer, command.delayUs);
        return true;
      }
      case 'cancel':
        observer.command(this.id, command, 0, undefined);
        this.timers.cancel(command.id);
        timers.cancel(this.id, command.id);
        return true;
      case 'compute':
        this.#checkInput(command);
        observer.command(this.id, command, 0, undefined);
        compute.compute(this.id, command);
        return true;
      case 'save':
        observer.command(this.id, command, 0, undefined);
        store.save(this.id, command);
        return true;
      case 'record': {
        const kind = this.role.goesBy?.observations.get(command.kind);
        return observer.record(this.id, kind === undefined ? command : { ...command, kind });
      }
      case 'act':
        observer.acted(this.id, present(this.wrapping, 'the wrapping of a node that lies').id, command.what);
        return true;
      case 'reject':
        observer.command(this.id, command, 0, undefined);
        observer.reject(this.id, command);
        return true;
    }
  }

  #contentOf(message: Message): Content {
    const word = this.vocabulary.spoken(message);
    const key = word.keyOf(message);
    const bytes = messageWriter.begin().value(message).take();
    if (bytes.length > limits.inlineValueBytesMax) this.#checkMessage(message);
    const { blobBytes, areThere } = messageWriter.mayNameBlobs ? this.#blobsIn(message) : noBlobs;
    const isSound = areThere && this.#ports.transport.peerOf !== undefined && word.definition.accepts(message);
    return { message, word, key, bytes, blobBytes, urgent: blobBytes === 0 && word.definition.isUrgent(message), isSound };
  }

  #send(command: SendCommand, { message, word, key, bytes, blobBytes, urgent, isSound }: Content, cause: number): void {
    const { observer, transport } = this.#ports;
    const { kind, signed } = word.definition;
    const destination = this.#destinations.of(command.to, kind);
    if (destination.receiver === undefined) this.#findReceiver(destination, word);
    const occurrence = key.text === '' ? destination.counts.next('') : destination.counts.nextOfNumber(key.number);
    const frame: Frame = {
      from: this.id,
      incarnation: this.#incarnation,
      to: destination.to,
      kind,
      key: key.text,
      occurrence,
      drawKey: this.#destinations.drawKeyOf(destination, key, occurrence),
      protocol: word.protocol.name,
      transport: word.protocol.transport,
      message,
      bytes,
      sizeBytes: bytes.length + blobBytes + envelopeBytes + (signed ? signatureBytes : 0),
      blobBytes,
      urgent,
      cause,
      sender: this.#index!,
      receiver: destination.receiver!,
      number: 0,
      isChecked: isSound && destination.checksAlike,
    };
    if (signed) signedLate(frame, (this.#sign ??= signingAs(this.id, this.#ports.signer)));
    observer.command(this.id, command, 0, frame);
    if (bytes.length > limits.frameBytesMax) transport.refuse(frame, 'tooLarge');
    else transport.send(frame);
  }

  #findReceiver(destination: Destination, { definition }: Word): void {
    const { transport } = this.#ports;
    const peer = transport.peerOf?.(destination.to);
    this.#index ??= transport.peerOf?.(this.id)?.index ?? -1;
    destination.receiver = peer?.index ?? -1;
    destination.checksAlike = peer?.vocabulary.has(definition) === true;
  }

  #checkInput({ input, task }: ComputeCommand): void {
    assertInline(input, () => `the input of the task ${task} of ${this.id}`);
  }

  #checkMessage(message: Message): void {
    assertInline(message, () => `the ${message.kind} that ${this.id} sent`);
  }

  /** The node's complete state as a plain value. */
  save(): Value {
    return {
      incarnation: this.#incarnation,
      actor: this.#state === undefined ? null : this.#actor.persist(this.#state),
      timers: this.timers.save(),
      occurrences: this.#destinations.save(),
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as { incarnation: number; actor: Value; timers: Value; occurrences: Value };
    this.#incarnation = state.incarnation;
    this.#state = state.actor === null ? undefined : this.#actor.revive(state.actor);
    this.timers.load(state.timers);
    this.#destinations.load(state.incarnation, state.occurrences);
  }
}
