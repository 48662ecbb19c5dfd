/**
 * Carries out the commands of one node's actor, in order, through the ports of the node's world.
 *
 * Each command is first reported to the observer, which writes the trace, and then handed to its port. A `send` takes
 * the most work: its message is encoded, sealed or signed if necessary, and put into a frame.
 */
import type { AdversaryWrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { frameBytesToSign } from '../authoring/protocols/signed-frames.ts';
import { ActRefused } from '../crypto/acts.ts';
import { signatureBytes } from '../crypto/identity.ts';
import { usesVault } from '../crypto/vault.ts';
import { assert, InvariantViolation, present, unreachable } from '../kernel/assert.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { Message, SaveCommand, SendCommand } from '../kernel/contract.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { CanonicalWriter } from '../kernel/encoding/canonical-writer.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { blobBytesIn } from '../kernel/storage/blobs.ts';
import { admitSave, listRecordChanges } from '../kernel/storage/saves.ts';
import { sealedKind, vaultRecord, type VaultCommand, type VaultEvent } from '../kernel/vault.ts';
import type { Destination, Destinations } from './destinations.ts';
import {
  envelopeBytes,
  signLazily,
  type DeclaredKey,
  type Frame,
  type MessageType,
  type SignStatement,
  type Vocabulary,
} from './frames.ts';
import { isWithinLimits } from './large-messages.ts';
import type { NodeSpecification } from './node-specification.ts';
import { endOperation, shownResult } from './operations.ts';
import { checkObservations, isolateCommands, mistakeInCommands } from './own-commands.ts';
import type { HostPorts, SignerPort } from './ports.ts';
import { surveyMessageBlobs } from './reception.ts';
import { sealMessage } from './sealing.ts';
import type { HostedCommand } from './stepper/stepper.ts';
import type { TimerTable } from './timers.ts';

/** What the executor needs of the node whose commands it carries out. */
export interface CommandingNode {
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  readonly wrapping: AdversaryWrapping | undefined;
  readonly vocabulary: Vocabulary;
  readonly timers: TimerTable;
  readonly incarnation: number;
  readonly running: boolean;
  readonly honest: boolean;
  /** Whether the role's code may change data in place, so that it must share no data with its world. */
  readonly isIsolated: boolean;
  /** Whether only handlers of `role()` issue its commands. They have checked their messages against the schemas. */
  readonly runsOnlyHandlers: boolean;
  queueVaultAnswer(answer: VaultEvent): void;
}

/** Signed frames keep this function, also in a checkpoint. It therefore must not hold on to the node or its world. */
function createSigner(node: NodeId, signer: SignerPort): SignStatement {
  return (statement) => toHex(signer.sign(node, frameBytesToSign(statement)));
}

/** The outgoing side of a `HostedNode`. */
export class CommandExecutor {
  readonly #node: CommandingNode;
  readonly #ports: HostPorts;
  readonly #destinations: Destinations;
  readonly #trustsHandlers: boolean;
  /** Whether observations are checked against their schemas, as those of a user's chart are. */
  readonly #checksObservations: boolean;
  #sign: SignStatement | undefined;
  /** The node's index in a simulated world, or −1 in any other. It is looked up for the first frame. */
  #index: number | undefined;

  constructor(node: CommandingNode, specification: NodeSpecification, ports: HostPorts, destinations: Destinations) {
    this.#node = node;
    this.#ports = ports;
    this.#destinations = destinations;
    this.#trustsHandlers = node.runsOnlyHandlers && specification.trustsHandlers === true;
    this.#checksObservations = specification.isOwn === true && node.honest && !node.runsOnlyHandlers;
  }

  /** Carries out the commands of one step. `mono` is the time of the step's input, and `cause` its number in the trace. */
  execute(commands: readonly HostedCommand[], mono: number, cause: number): void {
    const { id, role, isIsolated } = this.#node;
    try {
      if (this.#checksObservations) checkObservations(role, commands);
      this.#executeAll(isIsolated ? isolateCommands(role, commands, this.#trustsHandlers) : commands, mono, cause);
    } catch (error) {
      throw mistakeInCommands(id, commands) ?? error;
    }
  }

  /** Handles the three most frequent commands itself, and leaves the others to `#executeOther`. */
  #executeAll(commands: readonly HostedCommand[], mono: number, cause: number): void {
    const node = this.#node;
    const ports = this.#ports;
    let content: MessageContent | undefined;
    for (let index = 0; index < commands.length; index += 1) {
      const command = commands[index]!;
      const { type } = command;
      if (type === 'send') {
        // A message that goes to many receivers is encoded once.
        if (content === undefined || content.message !== command.message) {
          content = prepareContent(node.vocabulary, ports, command.message, node.runsOnlyHandlers);
        }
        if (command.session === undefined) this.#send(command, content, cause);
        else this.#sendSealed(command, command.session, content, cause);
      } else if (type === 'arm') {
        const timer = node.timers.arm(command.id, mono + command.delayUs, command.event);
        ports.observer.command(node.id, command, timer.generation, undefined);
        ports.timers.arm(node.id, timer, command.delayUs);
      } else if (type === 'cancel') {
        ports.observer.command(node.id, command, 0, undefined);
        node.timers.cancel(command.id);
        ports.timers.cancel(node.id, command.id);
      } else {
        const isStillRunning = this.#executeOther(command);
        if (!isStillRunning) return;
      }
    }
  }

  /** Returns false if the command has triggered a fault that stopped the node. */
  #executeOther(command: Exclude<HostedCommand, { type: 'send' | 'arm' | 'cancel' }>): boolean {
    const { id, role, wrapping } = this.#node;
    const { observer, compute } = this.#ports;
    switch (command.type) {
      case 'compute':
        observer.command(id, command, 0, undefined);
        compute.compute(id, command);
        return true;
      case 'save':
        this.#save(command);
        return true;
      case 'record': {
        const kind = role.goesBy?.observations.get(command.kind);
        return observer.record(id, kind === undefined ? command : { ...command, kind });
      }
      case 'act':
        observer.acted(id, present(wrapping, 'the wrapping of a node that lies').id, command.what);
        return true;
      case 'reject':
        observer.command(id, command, 0, undefined);
        observer.reject(id, command);
        return true;
      case 'vault':
        observer.command(id, command, 0, undefined);
        this.#askVault(command);
        return true;
      case 'answer':
      case 'decline':
        observer.command(id, command, 0, undefined);
        this.#ports.owner?.answered(command.id, endOperation(this.#ports.vault, command), shownResult(command));
        return this.#node.running;
      default:
        return unreachable(command, 'command');
    }
  }

  #save(command: SaveCommand): void {
    const node = this.#node;
    assert(
      listRecordChanges(command).every(([key]) => key !== vaultRecord) || !usesVault(node),
      'the record "$vault" belongs to the vault: save under another key',
    );
    const save = admitSave(command);
    this.#ports.observer.command(node.id, save, 0, undefined);
    this.#ports.store.save(node.id, save);
  }

  #askVault(command: VaultCommand): void {
    const node = this.#node;
    const { vault, compute } = this.#ports;
    if (vault === undefined) {
      // A journal is replayed without a vault, because the vault's answers are among its inputs.
      const remedy = 'give the role `acts`, or see its `needsVault`';
      assert(usesVault(node), `role ${node.role.name} issued a vault command, and has no vault: ${remedy}`);
      return;
    }

    const answer = vault.run(command);
    node.queueVaultAnswer(answer);
    if (vault.clearsCompute(command, answer)) compute.clear?.(node.id);
  }

  #send(command: SendCommand, content: MessageContent, cause: number): void {
    const { id } = this.#node;
    const { observer, transport } = this.#ports;
    const { definition, protocol } = content.messageType;
    const { kind, signed, sealed } = definition;
    if (sealed === true && this.#node.honest) {
      throw new InvariantViolation(`${id} sent a ${kind} in the clear: name a session in \`send\``);
    }

    // An adversary may send a sealed kind in the clear. The receiver must then check the frame, and refuses it.
    const sent = sealed === true ? { ...content, isValid: false } : content;
    const frame = this.#makeFrame(command.to, sent, protocol, cause);
    if (signed) signLazily(frame, (this.#sign ??= createSigner(id, this.#ports.signer)));
    observer.command(id, command, 0, frame);
    if (isWithinLimits(frame)) transport.send(frame);
    else transport.refuse(frame, 'tooLarge');
  }

  #sendSealed(command: SendCommand, session: string, content: MessageContent, cause: number): void {
    const { id, role } = this.#node;
    const { observer, transport, vault } = this.#ports;
    const { definition, protocol } = content.messageType;
    assert(role.ciphers !== undefined, () => `role ${role.name} sent under a session: give the role \`ciphers\``);
    assert(!definition.signed, () => `${id} sent the signed kind ${definition.kind} under a session: send it without`);

    const plain = { session, message: content.message, bytes: content.bytes };
    const lacksBlob = content.blobBytes > 0 && !surveyMessageBlobs(this.#ports, plain.message).areThere;
    let refusal = lacksBlob ? 'missingBlob' : undefined;
    let message: Message = { kind: sealedKind };
    try {
      if (vault !== undefined && refusal === undefined) {
        const form = { isLarge: definition.large === true, isData: content.isData };
        message = sealMessage(vault, command.to, plain, definition.private, form);
      }
    } catch (error) {
      if (!(error instanceof ActRefused)) throw error;
      refusal = error.message;
    }

    const outerProtocol = role.sealsByProtocol === true ? protocol : role.protocols[0]!;
    const frame = this.#makeFrame(command.to, prepareSealedContent(content, message), outerProtocol, cause);
    frame.plain = plain;
    observer.command(id, command, 0, frame);
    if (refusal === undefined && isWithinLimits(frame)) transport.send(frame);
    else transport.refuse(frame, refusal ?? 'tooLarge');
  }

  /** Makes the next frame to a receiver, and counts it as one more occurrence of its kind and key. */
  #makeFrame(to: NodeId, content: MessageContent, protocol: MessageType['protocol'], cause: number): Frame {
    const { message, messageType, key, bytes, blobBytes, urgent, isValid } = content;
    const { kind, signed } = messageType.definition;
    const destination = this.#destinations.of(to, kind);
    if (destination.receiver === undefined) this.#lookUpReceiver(destination, messageType);
    const occurrence = key.text === '' ? destination.nextWithoutKey() : destination.nextOfNumber(key.number);
    const frame = {
      from: this.#node.id,
      incarnation: this.#node.incarnation,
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
      isChecked: isValid && destination.checksAlike,
    };
    return withLargeMessageFields(frame, content);
  }

  #lookUpReceiver(destination: Destination, { definition }: MessageType): void {
    const { id, vocabulary } = this.#node;
    const { transport } = this.#ports;
    const peer = transport.peerOf?.(destination.to);
    this.#index ??= transport.peerOf?.(id)?.index ?? -1;
    destination.receiver = peer?.index ?? -1;
    destination.checksAlike = peer?.vocabulary === vocabulary || peer?.vocabulary.has(definition) === true;
  }
}

// A message is encoded and measured once, for all frames that carry it.

/** What all frames of one message have in common. */
interface MessageContent {
  readonly message: Message;
  readonly messageType: MessageType;
  readonly key: DeclaredKey;
  readonly bytes: Uint8Array;
  readonly blobBytes: number;
  readonly urgent: boolean;
  /**
   * Whether the schema accepts the message and its blobs exist, so that a receiver need not check it again. It is always
   * false on a live node, whose receivers are in other processes.
   */
  readonly isValid: boolean;
  /** See `Frame.isData`. */
  readonly isData: boolean;
}

const noBlobs = { blobBytes: 0, areThere: true };
const messageWriter = new CanonicalWriter();

/**
 * Prepares a message for sending. With `isSchemaChecked`, the sender has checked it, as the handlers of `role()` do.
 */
function prepareContent(
  vocabulary: Vocabulary,
  ports: HostPorts,
  message: Message,
  isSchemaChecked = false,
): MessageContent {
  const messageType = vocabulary.requireMessageType(message);
  const key = messageType.keyOf(message);
  const bytes = messageWriter.begin().value(message).take();
  const blobs = messageWriter.mayNameBlobs ? surveyMessageBlobs(ports, message) : noBlobs;
  const isData = !blobs.areThere && vocabulary.mayBeData(message.kind);
  const blobBytes = isData ? 0 : blobs.blobBytes;
  // Only the receiver knows which size its blobs must have.
  const isValid =
    messageType.definition.blobBytes === undefined &&
    blobs.areThere &&
    ports.transport.peerOf !== undefined &&
    (isSchemaChecked || messageType.definition.accepts(message));
  const urgent = blobBytes === 0 && messageType.definition.isUrgent(message);
  return { message, messageType, key, bytes, blobBytes, urgent, isValid, isData };
}

/** Prepares the `Sealed` message that travels in place of some plain content. */
function prepareSealedContent({ messageType, key }: MessageContent, message: Message): MessageContent {
  const bytes = messageWriter.begin().value(message).take();
  const blobBytes = blobBytesIn(message['blobs'] ?? null);
  return { message, messageType, key, bytes, blobBytes, urgent: false, isValid: false, isData: false };
}

/** Returns the frame with the fields that only some large messages need. All other frames keep one shape, for speed. */
function withLargeMessageFields(frame: Frame, { messageType, bytes, isData }: MessageContent): Frame {
  const marked = isData ? { ...frame, isData } : frame;
  if (bytes.length <= limits.frameBytesMax || messageType.definition.large !== true) return marked;
  return { ...marked, bulkBytes: bytes.length, blobBytes: frame.blobBytes + bytes.length, urgent: false };
}
