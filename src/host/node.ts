/**
 * One hosted node: the fold of its inputs, and its commands handed to the ports.
 *
 * The host stamps nothing itself and waits for nothing: a world gives it an input, it steps the
 * chart once and passes the commands on in order. State is snapshot, timers and occurrence counts;
 * records live in the world's store, and an incarnation lasts from a start to the next crash.
 */
import type { Wrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { bytesToSign } from '../authoring/protocols/signed-frames.ts';
import { ActRefused } from '../crypto/acts.ts';
import { signatureBytes } from '../crypto/identity.ts';
import { usesVault } from '../crypto/vault.ts';
import { assert, InvariantViolation, present, unreachable } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Input, InputEvent, Message, SendCommand, Stamp } from '../kernel/contract.ts';
import type { DrawKey } from '../kernel/draws.ts';
import { isEnabled } from '../kernel/editions.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { hasExitedIn } from '../kernel/user-code/program-chart.ts';
import { copyOfUnfrozen, handlerCharts, withOwnData, withOwnParts } from '../kernel/values/plain-values.ts';
import { sealedKind, sessionHandle, type SealedMessage, type VaultCommand, type VaultEvent } from '../kernel/vault.ts';
import {
  actorOf,
  chartsOf,
  isFinished,
  valuesOf,
  versionField,
  type Actor,
  type ActorState,
  type ActorStep,
} from './actor.ts';
import { contentOf, sealedContentOf, withRareFields } from './contents.ts';
import { Destinations, type Destination } from './destinations.ts';
import {
  envelopeBytes,
  signedLate,
  Vocabulary,
  type BlobBounds,
  type Frame,
  type ReceivedFrame,
  type SignStatement,
  type MessageType,
} from './frames.ts';
import { isWithinLimits } from './large-messages.ts';
import type { Content, NodeSpecification, Opened } from './node-types.ts';
import { endOperation, shownResult } from './operations.ts';
import { checkObservations, mistakeInCommands, ownCommands } from './own-commands.ts';
import type { HostPorts, SignerPort } from './ports.ts';
import { stepTwice } from './purity.ts';
import { blobsIn, openSealed, refusalOfFrame, sealedBlobBounds } from './reception.ts';
import { carrySave } from './saves.ts';
import { forgetReceived, sealMessage } from './sealing.ts';
import { RoleSteps, stampedEvent, type ChartPosition } from './step.ts';
import type { Snapshot, StampedEvent, StepCommand } from './stepper/stepper.ts';
import { TimerTable } from './timers.ts';

export type { NodeSpecification, Opened };

type SavedAnswers = { answers?: VaultEvent[]; inARow?: number; early?: boolean };

/** Signed frames keep this function, also in a saved start, so it holds nothing of the node's world. */
const signingAs =
  (node: NodeId, signer: SignerPort): SignStatement =>
  (statement) =>
    toHex(signer.sign(node, bytesToSign(statement)));

export class HostedNode implements ChartPosition {
  /** Set in place of `#held` while `step` takes the steps. */
  configuration: ChartPosition['configuration'];
  context: ChartPosition['context'];
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  readonly wrapping: Wrapping | undefined;
  readonly publicKeyOf: NodeSpecification['publicKeyOf'];
  readonly assignment: ValueMap | undefined;
  readonly timers = new TimerTable();
  readonly #actor: Actor;
  /** Undefined unless it is `plain`. */
  readonly #steps: RoleSteps | undefined;
  readonly #ports: HostPorts;
  readonly vocabulary: Vocabulary;
  readonly #destinations: Destinations;
  /** Whether `restored` may have `isDiskUnused`. Earlier editions keep their traces without it. */
  readonly asksIfDiskIsUnused: boolean;
  readonly #pure: boolean;
  /** Whether its code may change data in place, so that it must share none with its world. */
  readonly #isolated: boolean;
  readonly #runsOnlyHandlers: boolean;
  readonly #trustsHandlers: boolean;
  /** Whether a wrong observation of a user's chart is an error. Undefined where no check is needed. */
  readonly #throwsForObservations: boolean | undefined;
  #sign: SignStatement | undefined;
  /** Its index in its world, as of a `Destination`. */
  #index: number | undefined;
  #incarnation = -1;
  #held: ActorState | undefined;
  /** Answers of the vault that the actor has yet to get, and how many it has got since there were none. */
  #answers: VaultEvent[] | undefined;
  #answersInARow = 0;
  #awaitsRestored = false;

  /** With `pure` each input is stepped twice and the answers are compared. */
  constructor(specification: NodeSpecification, ports: HostPorts, root: DrawKey, pure = false) {
    this.id = specification.id;
    this.role = specification.role;
    this.config = specification.config;
    this.wrapping = specification.wrapping;
    this.publicKeyOf = specification.publicKeyOf;
    this.assignment = specification.assignment;
    this.#actor = actorOf(this.role, this.wrapping);
    this.#steps = this.honest && !pure && ports.vault === undefined ? RoleSteps.of(this.role) : undefined;
    this.#ports = ports;
    this.vocabulary = Vocabulary.of(specification.role);
    this.#destinations = new Destinations(specification.id, root, specification.draws);
    this.asksIfDiskIsUnused =
      this.role.recovery?.asksIfDiskIsUnused === true && isEnabled('unusedDiskIsReported', specification.draws);
    this.#pure = pure;
    this.#isolated = specification.isOwn === true && this.role.immutable !== true;
    this.#runsOnlyHandlers = this.honest && handlerCharts.has(this.role.machine);
    this.#trustsHandlers = this.#runsOnlyHandlers && specification.trustsHandlers === true;
    const isUsersChart = specification.isOwn === true && this.honest && !this.#runsOnlyHandlers;
    this.#throwsForObservations = isUsersChart
      ? isEnabled('chartObservationsAreChecked', specification.draws)
      : undefined;
  }

  get #state(): ActorState | undefined {
    return this.configuration?.snapshotWith(this.context!) ?? this.#held;
  }

  set #state(state: ActorState | undefined) {
    this.#held = state;
    this.configuration = this.context = undefined;
  }

  /** Counts the node's incarnations from 0; −1 before the first. */
  get incarnation(): number {
    return this.#incarnation;
  }

  get running(): boolean {
    return this.configuration !== undefined || this.#held !== undefined;
  }

  /** Whether its observations may be believed: no adversary wraps it. */
  get honest(): boolean {
    return this.wrapping === undefined;
  }

  /** Whether its chart, or every copy of it, has reached a final state. */
  get finished(): boolean {
    return this.configuration?.isActive !== true && this.running && isFinished(this.#state!);
  }

  /** Whether the actor is a program that has not exited. A node that leaves waits for that. */
  get runsProgram(): boolean {
    return this.role.isProgram === true && !hasExitedIn(valuesOf(this.#state!)[0] as ValueMap);
  }

  /** Its charts as they stand: one, or those of an adversary's copies; none while it is down. */
  get charts(): readonly Snapshot[] {
    return this.#state === undefined ? [] : chartsOf(this.#state);
  }

  /** For whom it waits, if its role says so. */
  describeWait(): string | undefined {
    const [chart] = this.charts;
    return chart && this.role.describeWait?.(chart.context);
  }

  /** What it holds in memory. */
  get values(): readonly Value[] {
    const ofActor = this.#state === undefined ? [] : valuesOf(this.#state);
    const { vault } = this.#ports;
    return vault === undefined ? ofActor : [...ofActor, vault.entries(), this.#answers ?? []];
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
    const named = { ...versionField(this.role), ...(this.assignment && { assignment: this.assignment }) };
    const event: InputEvent = { type: 'start', incarnation: this.#incarnation, ...named };
    const sequence = this.#ports.observer.input(this.id, { at, mono, dice, event }, undefined);
    const input = { self: this.id, incarnation: this.#incarnation, config: this.config, at, mono, dice };
    const result = this.#pure
      ? this.#takeTwice(event.type, undefined, () => this.#actor.start(input))
      : this.#actor.start(input);
    this.#state = result.state;
    this.#carry(result.commands, mono, sequence);
    this.#awaitsRestored = this.#answers !== undefined;
  }

  /** Ends the incarnation: everything in memory is gone. */
  stop(): void {
    this.#state = undefined;
    this.#answers = undefined;
    this.#answersInARow = 0;
    this.timers.clear();
  }

  /** Gives one input to the actor and passes its commands on. */
  handle(input: Input, messageBytes?: Uint8Array): void {
    if (!this.running) throw new InvariantViolation(`${this.id} was given ${input.event.type} while it was down`);
    const sequence = this.#ports.observer.input(this.id, input, messageBytes);
    if (this.plain) return this.step(stampedEvent(input), input.event.type, input.mono, sequence);
    const before = this.#state!;
    const result = this.#pure ? this.#stepTwice(before, input) : this.#actor.step(this.id, before, this.#given(input));
    this.#state = result.state;
    this.#carry(result.commands, input.mono, sequence);
    if (this.#ports.vault === undefined) return;
    this.#awaitsRestored = false;
    forgetReceived(this.#ports.vault);
  }

  /** Whether an input is just one step of its chart: it has no adversary and no vault, and takes no step twice. */
  get plain(): boolean {
    return this.#steps !== undefined;
  }

  /** What `handle` does for a plain node that is running, after its world has recorded the input itself. */
  step(stamped: StampedEvent, type: string, mono: number, sequence: number): void {
    let event = stamped;
    if (this.#isolated) event = this.#runsOnlyHandlers ? withOwnParts(stamped) : withOwnData(stamped);
    const steps = this.#steps!;
    const { compiled } = steps;
    if (compiled !== undefined && this.configuration === undefined) {
      const snapshot = this.#held as Snapshot;
      this.configuration = compiled.configurationOf(snapshot);
      this.context = snapshot.context as object;
      this.#held = undefined;
    }
    const isCompiled = compiled !== undefined && this.configuration!.isActive;
    if (isCompiled) return this.#carry(steps.advance(this.id, this, event, type), mono, sequence);
    const { snapshot, commands } = steps.step(this.id, this.#state as Snapshot, event);
    this.#state = snapshot;
    this.#carry(commands, mono, sequence);
  }

  /** Whether an answer of the vault is due. Answers precede every other input but `restored`. */
  get hasAnswers(): boolean {
    return this.#answers !== undefined && this.#answers.length > 0 && !this.#awaitsRestored && !this.finished;
  }

  /** Takes the vault's oldest answer, if one is due. */
  nextAnswer(): VaultEvent | undefined {
    const answer = this.hasAnswers ? this.#answers!.shift() : undefined;
    this.#answersInARow = answer === undefined ? 0 : this.#answersInARow + 1;
    if (this.#answersInARow <= limits.vaultAnswersInARowMax) return answer;
    const words = `${this.id} got ${limits.vaultAnswersInARowMax} answers of its vault in a row: does each answer cause another command?`;
    throw new InvariantViolation(words, { node: this.id });
  }

  /** Whether a message has to go through `open`. */
  isSealed(message: Message): message is SealedMessage {
    return this.role.ciphers !== undefined && message.kind === sealedKind;
  }

  hasSession(peer: NodeId, session: string): boolean {
    return this.#ports.vault?.get(sessionHandle(peer, session)) !== undefined;
  }

  /**
   * Opens a frame that has passed `refusalOf`. Call it just before the step, because the input before may install its
   * session.
   */
  open(from: NodeId, sealed: SealedMessage, sent?: Frame['plain']): Opened {
    return openSealed(this, this.#ports, from, sealed, sent);
  }

  #stepTwice(before: ActorState, input: Input): ActorStep {
    return this.#takeTwice(input.event.type, before, () => this.#actor.step(this.id, before, this.#given(input)));
  }

  #given(input: Input): Input {
    return this.#isolated ? { ...input, event: withOwnData(input.event) } : input;
  }

  #takeTwice(event: string, before: ActorState | undefined, take: () => ActorStep): ActorStep {
    return stepTwice({ actor: this.#actor, role: this.role, node: this.id, event }, before, take);
  }

  /** Why a frame from outside is refused; undefined when its message may be given to the actor. */
  refusalOf(frame: ReceivedFrame): string | undefined {
    return refusalOfFrame(this, this.#ports, frame);
  }

  /** Whether a message from outside passes those that wait for their blobs. */
  isUrgent(message: Message): boolean {
    return this.vocabulary.isUrgent(message);
  }

  /** The blob limits for an incoming message of this kind. Simulated links carry and charge for its blobs. */
  blobsOf(kind: string): BlobBounds {
    if (kind !== sealedKind || this.role.ciphers === undefined) return this.vocabulary.blobsOf(kind, this.config);
    return sealedBlobBounds(this.role, this.config);
  }

  #carry(commands: readonly StepCommand[], mono: number, sequence: number): void {
    try {
      if (this.#throwsForObservations !== undefined) {
        checkObservations(this.role, commands, this.#throwsForObservations);
      }
      const own = this.#isolated ? ownCommands(this.role, commands, this.#trustsHandlers) : commands;
      this.#carryAll(own, mono, sequence);
    } catch (error) {
      throw mistakeInCommands(this.id, commands) ?? error;
    }
  }

  #carryAll(commands: readonly StepCommand[], mono: number, sequence: number): void {
    let content: Content | undefined;
    for (let index = 0; index < commands.length; index += 1) {
      const command = commands[index]!;
      const { type } = command;
      if (type === 'send') {
        if (content === undefined || content.message !== command.message) {
          content = contentOf(this.vocabulary, this.#ports, command.message, this.#runsOnlyHandlers);
        }
        if (command.session === undefined) this.#send(command, content, sequence);
        else this.#sendSealed(command, command.session, content, sequence);
      } else if (type === 'arm') {
        const timer = this.timers.arm(command.id, mono + command.delayUs, command.event);
        this.#ports.observer.command(this.id, command, timer.generation, undefined);
        this.#ports.timers.arm(this.id, timer, command.delayUs);
      } else if (type === 'cancel') {
        this.#ports.observer.command(this.id, command, 0, undefined);
        this.timers.cancel(command.id);
        this.#ports.timers.cancel(this.id, command.id);
      } else if (!this.#carryOne(command)) return;
    }
  }

  /** Carries one command out; false when the node was stopped by a fault that it triggered. */
  #carryOne(command: Exclude<StepCommand, { type: 'send' | 'arm' | 'cancel' }>): boolean {
    const { observer, compute } = this.#ports;
    switch (command.type) {
      case 'compute':
        observer.command(this.id, command, 0, undefined);
        compute.compute(this.id, command);
        return true;
      case 'save':
        carrySave(this, this.#ports, command);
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
      case 'vault':
        observer.command(this.id, command, 0, undefined);
        this.#askVault(command);
        return true;
      case 'answer':
      case 'decline':
        observer.command(this.id, command, 0, undefined);
        this.#ports.owner?.answered(command.id, endOperation(this.#ports.vault, command), shownResult(command));
        return this.running;
      default:
        return unreachable(command, 'command');
    }
  }

  #askVault(command: VaultCommand): void {
    const { vault } = this.#ports;
    const remedy = 'give the role `acts`, or see its `needsVault`';
    if (vault !== undefined) (this.#answers ??= []).push(vault.run(command));
    else assert(usesVault(this), `role ${this.role.name} issued a vault command, and has no vault: ${remedy}`);
    if (vault?.clearsCompute(command, this.#answers!.at(-1)!)) this.#ports.compute.clear?.(this.id);
  }

  #send(command: SendCommand, content: Content, cause: number): void {
    const { observer, transport } = this.#ports;
    const { kind, signed, sealed } = content.word.definition;
    if (sealed === true && this.honest) {
      throw new InvariantViolation(`${this.id} sent a ${kind} in the clear: name a session in \`send\``);
    }
    const sent = sealed === true ? { ...content, isSound: false } : content;
    const frame = this.#frameOf(command.to, sent, content.word.protocol, cause);
    if (signed) signedLate(frame, (this.#sign ??= signingAs(this.id, this.#ports.signer)));
    observer.command(this.id, command, 0, frame);
    if (isWithinLimits(frame)) transport.send(frame);
    else transport.refuse(frame, 'tooLarge');
  }

  #sendSealed(command: SendCommand, session: string, content: Content, cause: number): void {
    const { observer, transport, vault } = this.#ports;
    const { word, isData } = content;
    assert(
      this.role.ciphers !== undefined,
      () => `role ${this.role.name} sent under a session: give the role \`ciphers\``,
    );
    assert(
      !word.definition.signed,
      () => `${this.id} sent the signed kind ${word.definition.kind} under a session: send it without`,
    );
    const plain = { session, message: content.message, bytes: content.bytes };
    let message: Message = { kind: sealedKind };
    let refusal = content.blobBytes > 0 && !blobsIn(this.#ports, plain.message).areThere ? 'missingBlob' : undefined;
    try {
      if (vault !== undefined && refusal === undefined) {
        const isLarge = word.definition.large === true;
        message = sealMessage(vault, command.to, plain, word.definition.private, { isLarge, isData });
      }
    } catch (error) {
      if (!(error instanceof ActRefused)) throw error;
      refusal = error.message;
    }
    const carrier = this.role.sealsByProtocol === true ? word.protocol : this.role.protocols[0]!;
    const frame = this.#frameOf(command.to, sealedContentOf(content, message), carrier, cause);
    frame.plain = plain;
    observer.command(this.id, command, 0, frame);
    if (refusal === undefined && isWithinLimits(frame)) transport.send(frame);
    else transport.refuse(frame, refusal ?? 'tooLarge');
  }

  #frameOf(to: NodeId, content: Content, protocol: MessageType['protocol'], cause: number): Frame {
    const { message, word, key, bytes, blobBytes, urgent, isSound } = content;
    const { kind, signed } = word.definition;
    const destination = this.#destinations.of(to, kind);
    if (destination.receiver === undefined) this.#findReceiver(destination, word);
    const occurrence = key.text === '' ? destination.nextWithoutKey() : destination.nextOfNumber(key.number);
    const frame = {
      from: this.id,
      incarnation: this.#incarnation,
      to: destination.to,
      kind,
      key: key.text,
      occurrence,
      drawKey: this.#destinations.drawKeyOf(destination, key, occurrence),
      protocol: protocol.name,
      transport: protocol.transport,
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
    return withRareFields(frame, content);
  }

  #findReceiver(destination: Destination, { definition }: MessageType): void {
    const { transport } = this.#ports;
    const peer = transport.peerOf?.(destination.to);
    this.#index ??= transport.peerOf?.(this.id)?.index ?? -1;
    destination.receiver = peer?.index ?? -1;
    destination.checksAlike = peer?.vocabulary === this.vocabulary || peer?.vocabulary.has(definition) === true;
  }

  /** Many runs may go on from one saved state. */
  #unshared(actor: Value): Value {
    return this.#isolated && !this.#runsOnlyHandlers ? copyOfUnfrozen(actor) : actor;
  }

  /** The node's complete state as a plain value. */
  save(): Value {
    return {
      incarnation: this.#incarnation,
      actor: this.#state === undefined ? null : this.#unshared(this.#actor.persist(this.#state)),
      timers: this.timers.save(),
      occurrences: this.#destinations.save(),
      ...(this.#answers === undefined
        ? {}
        : { answers: [...this.#answers], inARow: this.#answersInARow, early: this.#awaitsRestored }),
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as { incarnation: number; actor: Value; timers: Value; occurrences: Value };
    const { answers, inARow = 0, early = false } = saved as SavedAnswers;
    this.#answers = answers?.slice();
    this.#answersInARow = inARow;
    this.#awaitsRestored = early;
    this.#incarnation = state.incarnation;
    this.#state = state.actor === null ? undefined : this.#actor.revive(this.#unshared(state.actor));
    this.timers.load(state.timers);
    this.#destinations.load(state.incarnation, state.occurrences);
  }
}
