/**
 * The role `peer` consists of parts, such as chat. A part addresses peers by name and receives only messages that
 * arrived sealed in a session with an accepted peer. It takes no part in handshakes.
 */
import type * as Schema from 'effect/Schema';
import type { ProtocolDefinition } from '../../authoring/protocols/define.ts';
import type { ActDefinition } from '../../crypto/acts.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { HostEvent, Message, StartInput } from '../../kernel/contract.ts';
import type { Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import type { Micros } from '../../kernel/time.ts';
import type { VaultCall } from '../../kernel/vault.ts';
import type { Contact, Encryption, PeerName } from '../../protocols/peers/sessions/contacts.ts';

export type { PeerName };

/** Identifies a session. The session's entry in the vault is `sessionHandle(link, id)`. */
export type SessionName = { readonly link: string; readonly id: string };

/**
 * What a handler can read and do. Its calls become the context and the commands of one step. Call the methods on the
 * object.
 */
export interface PartNode<State> {
  readonly self: NodeId;
  readonly incarnation: number;
  /** This node's X25519 public key, in hexadecimal. */
  readonly key: string;
  readonly encryption: Encryption;
  /** `mono` of this step. */
  readonly now: Micros;
  readonly dice: Dice;
  /** Immutable plain values: assign a new state to change it. */
  state: State;
  /** The accepted peers, ordered by name. */
  contacts(): readonly Contact[];
  contact(peer: PeerName): Contact | undefined;
  contactByKey(key: string): Contact | undefined;
  /**
   * Adds an `introduced` contact, unless the key is known. Undefined if the admission policy or a limit forbids it.
   * `introducer` is the key of the contact that told the address.
   */
  introduce(key: string, address: string | null, introducer?: string): Contact | undefined;
  /** Drops a contact that was only introduced, with its sessions. */
  dismiss(key: string): void;
  isConnected(peer: PeerName): boolean;
  /** The session in which `send` would seal now. */
  session(peer: PeerName): SessionName | undefined;
  /** The session of the message that is being handled. */
  readonly arrivedIn: SessionName | undefined;
  /** Opens a session unless a session is already open; `sessionUp` or `sessionDown` then follows. */
  connect(peer: PeerName): void;
  /** Seals and sends, connecting first if necessary. A message arrives at most once, and may be lost. */
  send(peer: PeerName, message: Message): void;
  vault(ticket: Value, ...calls: VaultCall[]): void;
  compute(task: string, key: string, input: Value): void;
  /** Each part has its own namespace for the keys of records and tasks. */
  save(key: string, value: Value, ticket?: string): void;
  /**
   * Asks for `wake` at this `mono`. Only the earliest request is kept, so `wake` asks again for the deadlines that
   * remain.
   */
  wakeAt(mono: Micros): void;
  observe(kind: string, data: ValueMap): void;
  reject(reason: string, data?: ValueMap): void;
  /** Rejects a message that no honest peer sends, and counts it towards a ban of that peer. */
  blame(peer: PeerName, reason: string): void;
  /** Ends an operation, in this step or a later one. */
  answer(id: string, result: ValueMap): void;
  decline(id: string, reason: string): void;
  /**
   * Issues an operation of any part, as the owner would, after this handler. `operated` gets the outcome with the
   * `ticket`.
   */
  operate(name: string, input: ValueMap, ticket?: string): void;
}

/** What the owner of a node can ask for. The HTTP routes and the command line are derived from it. */
export interface PeerOperation {
  /** `area.verb`. */
  readonly name: string;
  readonly about: string;
  /**
   * The input as the owner writes it in JSON, without transformations or defaults. The role checks all fields that are
   * not private.
   */
  readonly input: Schema.Struct<Schema.Struct.Fields>;
  readonly result: Schema.Struct<Schema.Struct.Fields>;
  /** Input fields that reach the handler as `PrivateRef`s. */
  readonly privateFields?: readonly string[];
  /** Whether the operation changes nothing. */
  readonly readOnly?: boolean;
  /**
   * Whether the input names code to run. Only the peer's own API accepts such an operation; scenarios and the control
   * API do not.
   */
  readonly runsCode?: boolean;
}

export interface Operation<State> extends PeerOperation {
  readonly run: (node: PartNode<State>, input: never, id: string) => void;
}

export type Outcome = { readonly result: ValueMap } | { readonly reason: string };

type HostEventOf<Type extends HostEvent['type']> = Extract<HostEvent, { type: Type }>;

/** One part of the role `peer`. Its handlers never run inside each other. */
export interface Part<State = unknown> {
  /** One word in lower case. */
  readonly name: string;
  /** The part's protocol, all of whose messages are declared `sealed`. */
  readonly protocol: ProtocolDefinition;
  readonly acts?: readonly ActDefinition[];
  readonly tasks?: readonly TaskDefinition[];
  readonly operations?: readonly Operation<State>[];
  /** The handler of each kind of message. */
  readonly on: Readonly<Record<string, (node: PartNode<State>, message: never, from: PeerName) => void>>;
  /** `config.known.peer` lists the peers of a scenario. */
  initial(start: StartInput): State;
  /**
   * Runs first, once identity and contacts are loaded. A part without work does nothing here, which keeps model
   * checking small.
   */
  start?(node: PartNode<State>, records: ValueMap, damaged: readonly string[]): void;
  /**
   * A session has opened. Also called when a new session replaces an old session, whose messages in flight may be lost.
   */
  sessionUp?(node: PartNode<State>, peer: PeerName): void;
  /**
   * The last session has ended, a dial has failed and its waiting messages are dropped, or the contact was `removed`.
   * The next `send` dials again and may fail within its step, so retry from `wake`.
   */
  sessionDown?(node: PartNode<State>, peer: PeerName, reason: string): void;
  /** The owner has removed the contact with this key. */
  contactRemoved?(node: PartNode<State>, key: string): void;
  wake?(node: PartNode<State>): void;
  vaultDone?(node: PartNode<State>, ticket: never, results: readonly Value[]): void;
  vaultRefused?(node: PartNode<State>, ticket: never, reason: string, call: number): void;
  saved?(node: PartNode<State>, event: HostEventOf<'saved'>): void;
  saveFailed?(node: PartNode<State>, event: HostEventOf<'saveFailed'>): void;
  computed?(node: PartNode<State>, event: HostEventOf<'computed'>): void;
  computeFailed?(node: PartNode<State>, event: HostEventOf<'computeFailed'>): void;
  operated?(node: PartNode<State>, ticket: string, outcome: Outcome): void;
}

/** Hides the type of the state, so that parts fit into one list. */
export function definePart<State>(part: Part<State>): Part {
  return part as unknown as Part;
}
